// The layers from TAIL on (the tail) fit into shared memory. A workgroup runs their forward pass,
// the loss and their backward pass for TAIL_ROWS samples, without waiting for other workgroups.
constexpr i32 kOutputs = layer_at(DEPTH - 1).out;
constexpr i32 kTargets = LOSS == kClasses ? 1 : kOutputs;
constexpr i32 kTailBegin = TAIL < DEPTH ? layer_at(TAIL % DEPTH).weights : TAIL_END;
constexpr i32 kTailWeights = TAIL_END - kTailBegin;

DEVICE constexpr i32 inputs_of(i32 l) { return l < DEPTH ? layer_at(l).in : kOutputs; }

// Shared memory holds the weights, the targets, then each layer's inputs. In the backward pass a
// gradient overwrites its input.
DEVICE constexpr i32 inputs_at(i32 l) {
  i32 columns = padded(kTargets);
  for (i32 i = TAIL; i < l; ++i) columns += padded(inputs_of(i));
  return kTailWeights + TAIL_ROWS * columns;
}
static_assert(inputs_at(DEPTH + 1) <= SHARED, "the tail fits");

template <i32 L>
DEVICE f32* tail_row(const Step& step, i32 row) {
  constexpr i32 first = inputs_at(L), stride = padded(inputs_of(L));
  return step.shared + first + row * stride;
}

// Returns how many threads share each of `sums` sums. Short sums get few threads, because adding a
// term costs less than a shuffle.
DEVICE constexpr i32 lanes_for(i32 sums, i32 terms) {
  i32 lanes = 1;
  while (lanes < 32 && 2 * lanes * sums <= WG && 8 * lanes <= terms) lanes *= 2;
  return lanes;
}

template <i32 L>
DEVICE void tail_forward(const Step& step, i32 first_row) {
  constexpr Layer layer = layer_at(L);
  constexpr i32 kFours = parts_of(layer.out, 4), kSums = TAIL_ROWS * kFours;
  constexpr i32 kLanes = lanes_for(kSums, layer.in);
  const i32 lane = threadIdx.x % kLanes;
  for (i32 first = 0; first < kSums; first += WG / kLanes) {
    if (first + threadIdx.x / 32 * (32 / kLanes) >= kSums) break;  // the whole warp exits
    const u32 own = first + threadIdx.x / kLanes;
    const i32 row = own % kSums / kFours, col = own % kFours * 4;
    f32* weights = step.shared + (layer.weights - kTailBegin) + col;
    const f32* x = tail_row<L>(step, row);
    vec4f sums = lane == 0 ? four_at(weights + layer.in * layer.stride) : vec4f(0.0F);
#pragma unroll 16
    for (i32 begin = 0; begin < layer.in; begin += kLanes) {
      const i32 k = begin + lane;
      if (layer.in % kLanes == 0 || k < layer.in)
        sums = fma_(vec4f(x[k]), four_at(weights + k * layer.stride), sums);
    }
#pragma unroll
    for (i32 j = 0; j < 4; ++j) sums[j] = sum_of_lanes<kLanes>(sums[j]);
    if (lane != 0 || own >= kSums) continue;
    const vec4f y = activated<L>(sums, col);
    four_at(tail_row<L + 1>(step, row) + col) = y;
    if (L + 1 < DEPTH && first_row + row < step.settings.rows) {
      four_at(step.of_layer<L>(step.outputs, first_row + row, col)) = y;
    }
  }
}

// Stores the pre-activation gradient, given the gradient of an output of layer L.
template <i32 L>
DEVICE void put_gradient(const Step& step, i32 first_row, i32 row, i32 col, f32 gradient) {
  constexpr i32 kCols = layer_at(L).out;
  f32& y = tail_row<L + 1>(step, row)[col];
  const f32 by_sum = col < kCols ? pulled_back<L>(gradient, y) : 0.0F;
  y = by_sum;
  if (first_row + row < step.settings.rows)
    *step.of_layer<L>(step.gradients, first_row + row, col) = by_sum;
}

template <i32 L>
DEVICE void tail_backward(const Step& step, i32 first_row) {
  constexpr Layer layer = layer_at(L);
  constexpr i32 kCols = padded(layer.in), kSums = TAIL_ROWS * kCols;
  constexpr i32 kLanes = lanes_for(kSums, parts_of(layer.out, 4));
  const i32 lane = threadIdx.x % kLanes;
#pragma unroll 4
  for (i32 first = 0; first < kSums; first += WG / kLanes) {
    const u32 own = first + threadIdx.x / kLanes;
    const i32 row = own % kSums / kCols, col = own % kCols;
    f32* weights = step.shared + (layer.weights - kTailBegin) + min(col, layer.in) * layer.stride;
    f32* gradient = tail_row<L + 1>(step, row);
    vec4f sums(0.0F);
#pragma unroll 8
    for (i32 k = 4 * lane; k < layer.out; k += 4 * kLanes)
      sums = fma_(four_at(gradient + k), four_at(weights + k), sums);
    const f32 sum = sum_of_lanes<kLanes>((sums.x + sums.y) + (sums.z + sums.w));
    if (lane == 0 && own < kSums) put_gradient<L - 1>(step, first_row, row, col, sum);
  }
}

// Returns this thread's part of a row's squared error. One warp handles each row.
DEVICE f32 squared_error(const Step& step, i32 first_row, i32 row, const f32* target) {
  const f32* output = tail_row<DEPTH>(step, row);
  const f32 scale = 2.0F / f32(step.settings.rows * kOutputs);
  f32 loss = 0.0F;
  for (i32 j = threadIdx.x % 32; j < padded(kOutputs); j += 32) {
    const f32 difference = output[j] - target[j];
    loss = fmaf(difference, difference, loss);
    put_gradient<DEPTH - 1>(step, first_row, row, j, scale * difference);
  }
  return loss;
}

// Returns this thread's part of a row's cross-entropy, or NaN if the target is not a valid class
// index or probability distribution.
DEVICE f32 cross_entropy(const Step& step, i32 first_row, i32 row, const f32* target) {
  const f32* output = tail_row<DEPTH>(step, row);
  const i32 lane = threadIdx.x % 32;
  const auto share = [&](i32 j) { return LOSS == kClasses ? f32(target[0] == f32(j)) : target[j]; };
  f32 top = output[0];
  for (i32 j = lane; j < kOutputs; j += 32) top = max(top, output[j]);
#pragma unroll
  for (i32 n = 0; n < 5; ++n) top = max(top, __shfl_xor_sync(kWholeWarp, top, 1 << n));
  // Sum the terms of the largest logits separately, because the loss of a confident prediction is
  // far below float32's epsilon.
  f32 tops = 0.0F, others = 0.0F, mass = 0.0F;
  for (i32 j = lane; j < kOutputs; j += 32) {
    tops += f32(output[j] == top);
    others += output[j] == top ? 0.0F : exp(output[j] - top);
    mass += share(j) >= 0.0F ? share(j) : 2.0F;
  }
  const f32 excess = sum_of_lanes<32>(others) + (sum_of_lanes<32>(tops) - 1.0F);
  mass = sum_of_lanes<32>(mass);
  const f32 log_sum = log1p(excess), scale = 1.0F / ((1.0F + excess) * f32(step.settings.rows));
  f32 loss = abs(mass - 1.0F) <= 1e-4F ? 0.0F : bitcast<f32>(~0U);
  for (i32 j = lane; j < padded(kOutputs); j += 32) {
    const f32 below = output[j] - top, own = share(j);
    if (own > 0.0F) loss = fmaf(own, log_sum - below, loss);
    put_gradient<DEPTH - 1>(step, first_row, row, j,
                            scale * (fmaf(exp(below), mass, -own) - own * excess));
  }
  return loss;
}

template <i32 L>
DEVICE f32 there_and_back(const Step& step, i32 first_row) {
  __syncthreads();
  if constexpr (L == DEPTH) {
    const i32 row = threadIdx.x / 32;
    if (row >= TAIL_ROWS || first_row + row >= step.settings.rows) return 0.0F;
    const f32* target = step.shared + kTailWeights + row * padded(kTargets);
    return LOSS == kSquares ? squared_error(step, first_row, row, target)
                            : cross_entropy(step, first_row, row, target);
  } else {
    tail_forward<L>(step, first_row);
    const f32 loss = there_and_back<L + 1>(step, first_row);
    if constexpr (L > 0) {
      __syncthreads();
      tail_backward<L>(step, first_row);
    }
    return loss;
  }
}

// Runs the layers from TAIL on, and returns this thread's part of the total loss.
DEVICE f32 run_tail(const Step& step) {
  f32 loss = 0.0F;
  for (i32 row = blockIdx.x * TAIL_ROWS; row < step.settings.rows; row += gridDim.x * TAIL_ROWS) {
    Fetched<TAIL_ROWS, inputs_of(TAIL)> inputs;
    Fetched<TAIL_ROWS, kTargets> targets;
    Fetched<kTailWeights / 4, 4> weights;
    inputs.load(step.input<TAIL>(), row, 0);
    targets.load(Matrix<kTargets, kTargets>{step.batch.target, step.settings.rows}, row, 0);
    weights.load(Matrix<4, 4>{step.state + kTailBegin, kTailWeights / 4}, 0, 0);
    __syncthreads();
    weights.store(step.shared);
    targets.store(step.shared + kTailWeights);
    inputs.store(tail_row<TAIL>(step, 0));
    loss += there_and_back<TAIL>(step, row);
  }
  return loss;
}
