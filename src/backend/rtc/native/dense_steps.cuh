// Runs consecutive training steps in one launch. All workgroups are resident and synchronise at a
// grid barrier between the phases of a step. The state is double-buffered, so a step with a
// non-finite value leaves the previous state intact.
struct GridBarrier {
  u32* arrivals;
  u32 expected;

  DEVICE void arrive() {
    expected += gridDim.x;
    __syncthreads();
    if (threadIdx.x != 0) return;
#ifdef __CUDA_ARCH__
    asm volatile("red.release.gpu.global.add.u32 [%0], 1;" ::"l"(arrivals) : "memory");
#else
    atomicAdd(arrivals, 1U);
#endif
  }
  DEVICE void wait() const {
    for (u32 seen = 0; threadIdx.x == 0 && seen < expected;) {
#ifdef __CUDA_ARCH__
      asm volatile("ld.acquire.gpu.global.u32 %0, [%1];" : "=r"(seen) : "l"(arrivals) : "memory");
#else
      seen = atomicLoad(arrivals);
      if (seen < expected) __nanosleep(0);
#endif
    }
    __syncthreads();
  }
  DEVICE void sync() {
    arrive();
    wait();
  }
};

// Computes the forward pass of the layers before TAIL as tiled matrix products.
template <i32 L>
DEVICE void front_forward(const Step& step, GridBarrier& barrier) {
  if constexpr (L < TAIL) {
    constexpr Layer layer = layer_at(L);
    constexpr i32 kBiasRow = layer.in;
    multiply<layer.tile, true, false>(
        step.shared, step.input<L>(), weights_in<L>(step.state, false),
        {step.settings.rows, layer.out, layer.in, i32(blockIdx.x)},
        [&](i32, i32 col) { return weights_in<L>(step.state, true).four(kBiasRow, col); },
        [&](i32 row, i32 col, vec4f sums, vec4f bias) {
          four_at(step.of_layer<L>(step.outputs, row, col)) = activated<L>(sums + bias, col);
        });
    barrier.sync();
    front_forward<L + 1>(step, barrier);
  }
}

template <i32 L>
DEVICE void front_backward(const Step& step, GridBarrier& barrier) {
  if constexpr (L > 0) {
    constexpr Layer layer = layer_at(L);
    multiply<layer_at(L - 1).tile, true, true>(
        step.shared, step.matrix<L>(step.gradients), weights_in<L>(step.state, false),
        {step.settings.rows, layer.in, layer.out, i32(blockIdx.x)},
        [&](i32 row, i32 col) { return step.input<L>().four(row, col); },
        [&](i32 row, i32 col, vec4f sums, vec4f y) {
#pragma unroll
          for (i32 j = 0; j < 4; ++j) sums[j] = pulled_back<L - 1>(sums[j], y[j]);
          four_at(step.of_layer<L - 1>(step.gradients, row, col)) = sums;
        });
    barrier.sync();
    front_backward<L - 1>(step, barrier);
  }
}

// Copies the tensors (a weight and a bias for each layer and plane) into the state if IN is set,
// and otherwise back. IN fills both copies of the state, since no step writes the zero padding.
template <i32 L, bool IN>
DEVICE void move_state(const Step& step, f32* const* tensors) {
  constexpr Layer layer = layer_at(L);
  for (i32 p = 0; p < PLANES; ++p) {
    f32* weight = tensors[2 * (L * PLANES + p)];
    f32* bias = tensors[2 * (L * PLANES + p) + 1];
    for (i32 i = blockIdx.x * WG + threadIdx.x; i < (layer.in + 1) * layer.stride;
         i += gridDim.x * WG) {
      const i32 row = i / layer.stride, col = i % layer.stride, at = p * PLANE + layer.weights + i;
      const bool exists = col < layer.out && row < layer.in + layer.has_bias;
      f32* of_row = row < layer.in ? weight + row * layer.out : bias;
      if (IN) step.state[at] = step.next[at] = exists ? of_row[col] : 0.0F;
      if (!IN && exists) of_row[col] = __ldcg(step.state + at);
    }
  }
  if constexpr (L + 1 < DEPTH) move_state<L + 1, IN>(step, tensors);
}

// Grid-wide sums: a step's loss and its squared gradient norm.
struct Totals {
  double* of_warps;

  DEVICE void add(i32 number, double part) const {
    const double sum = sum_of_lanes<32>(part);
    if (threadIdx.x % 32 == 0)
      of_warps[(number * gridDim.x + blockIdx.x) * kWarps + threadIdx.x / 32] = sum;
  }
  DEVICE double read(i32 number) const {
    const i32 warps = gridDim.x * kWarps;
    double sum = 0.0;
#pragma unroll 8
    for (i32 i = threadIdx.x % 32; i < warps; i += 32) sum += __ldcg(of_warps + number * warps + i);
    return sum_of_lanes<32>(sum);
  }
};

// Runs step n. Returns false in all threads if the previous step was not finite.
DEVICE bool take_step(const Step& step, u32 n, Control* control, GridBarrier& barrier,
                      const Totals& totals) {
  const u32 sound_steps = __ldcg(&control->sound_steps);
  front_forward<0>(step, barrier);
  const f32 loss = run_tail(step);
  if (sound_steps < n) return false;
  barrier.arrive();
  totals.add(2 * n, loss);
  barrier.wait();
  front_backward<TAIL - 1>(step, barrier);
  const double squares = weight_gradients<0>(step, blockIdx.x);
  // The bounds are low enough that the sums over all threads cannot overflow.
  if (!(loss < 1e30F && squares < 1e60)) atomicMin(&control->sound_steps, n);
  if (CLIPS) {
    totals.add(2 * n + 1, squares);
    barrier.sync();
    const double norm = sqrt(totals.read(2 * n + 1));
    update_clipped<0>(step, norm > step.settings.clip ? f32(step.settings.clip / norm) : 1.0F);
  }
  barrier.arrive();
  if (!CLIPS) totals.add(2 * n + 1, squares);
  barrier.wait();
  return true;
}

extern "C" __global__ void __launch_bounds__(WG, 1)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  __shared__ vec4f shared[SHARED / 4];
  auto* control = static_cast<Control*>(arguments.bindings[0]);
  const auto* tensors = static_cast<f32* const*>(arguments.bindings[1]);
  const auto* batches = static_cast<const Batch*>(arguments.bindings[2]);
  auto* states = static_cast<f32*>(arguments.bindings[3]);
  const Totals totals{static_cast<double*>(arguments.bindings[6])};
  auto* results = static_cast<double*>(arguments.bindings[7]);
  const auto state_before = [&](u32 n) { return states + n % 2 * (PLANES * PLANE); };
  Step step{*reinterpret_cast<const Settings*>(arguments.words),
            batches[0],
            state_before(0),
            state_before(1),
            static_cast<f32*>(arguments.bindings[4]),
            static_cast<f32*>(arguments.bindings[5]),
            &shared[0].x};
  GridBarrier barrier{&control->arrivals, 0};
  move_state<0, true>(step, tensors);
  barrier.sync();
  for (i32 n = 0; n < step.settings.steps; ++n) {
    const Batch coming = batches[min(n + 1, step.settings.steps - 1)];
    step.state = state_before(n);
    step.next = state_before(n + 1);
    if (!take_step(step, n, control, barrier, totals)) break;
    step.batch = coming;
  }
  barrier.arrive();
  const u32 done = __ldcg(&control->sound_steps);
  step.state = state_before(done);
  move_state<0, false>(step, tensors);
  barrier.wait();
  if (blockIdx.x == 0 && threadIdx.x == 0) results[0] = done;
  for (u32 number = blockIdx.x * kWarps + threadIdx.x / 32; number < 2 * done;
       number += gridDim.x * kWarps) {
    const double total = totals.read(number);
    if (threadIdx.x % 32 == 0) results[1 + number] = total;
  }
}
