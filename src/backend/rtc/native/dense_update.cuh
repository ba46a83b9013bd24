// Computes the weight gradients, and applies the same optimiser update as optim_flat.wgsl.
struct Entries {
  vec4f planes[PLANES];
};

// The update direction of entry j; also advances its moments.
DEVICE f32 direction(const Step& step, Entries& entries, i32 j, f32 h) {
  const Settings& s = step.settings;
  if (PLANES == 1) return h;
  f32& first = entries.planes[1 % PLANES][j];
  first = s.beta1 * first + s.rest1 * h;
  if (PLANES == 2) return NESTEROV ? h + s.beta1 * first : first;
  f32& second = entries.planes[2 % PLANES][j];
  second = s.beta2 * second + (s.rest2 * h) * h;
  f32& most = entries.planes[PLANES - 1][j];  // aliases `second` without AMSGrad
  most = max(most, second);
  return (first * step.batch.inverse1) / (sqrt(most * step.batch.inverse2) + s.eps);
}

template <i32 L>
DEVICE Entries entries_at(const Step& step, i32 row, i32 col) {
  Entries out;
#pragma unroll
  for (i32 p = 0; p < PLANES; ++p)
    out.planes[p] = weights_in<L>(step.state + p * PLANE, true).four(row, col);
  return out;
}

template <i32 L>
DEVICE void update(const Step& step, i32 row, i32 col, vec4f gradient, Entries entries) {
  constexpr Layer layer = layer_at(L);
  const Settings& s = step.settings;
#pragma unroll
  for (i32 j = 0; j < 4; ++j) {
    if (layer.out % 4 != 0 && col + j >= layer.out) continue;
    f32& x = entries.planes[0][j];
    x = s.keep * x - s.rate * direction(step, entries, j, gradient[j] + s.decay * x);
  }
#pragma unroll
  for (i32 p = 0; p < PLANES; ++p) {
    four_at(step.next + p * PLANE + layer.weights + row * layer.stride + col) = entries.planes[p];
  }
}

// Updates the weights of the layers from L on, or with CLIPS only stores their gradients. A column
// of ones after the inputs yields the bias gradient. Returns this thread's part of the squared
// gradient norm.
template <i32 L>
DEVICE double weight_gradients(const Step& step, i32 first_tile) {
  constexpr Layer layer = layer_at(L);
  constexpr i32 kFirst = layer.weights, kStride = layer.stride;
  double squares = 0.0;
  const i32 passed = multiply<WEIGHT_TILE, false, false, layer.in>(
      step.shared, step.input<L>(), step.matrix<L>(step.gradients),
      {layer.in + layer.has_bias, layer.out, step.settings.rows, first_tile},
      [&](i32 row, i32 col) { return CLIPS ? Entries{} : entries_at<L>(step, row, col); },
      [&](i32 row, i32 col, vec4f gradient, const Entries& entries) {
        if (CLIPS) {
          four_at(step.next + kFirst + row * kStride + col) = gradient;
        } else {
          update<L>(step, row, col, gradient, entries);
        }
#pragma unroll
        for (i32 j = 0; j < 4; ++j)
          squares = fma(double(gradient[j]), double(gradient[j]), squares);
      });
  if constexpr (L + 1 < DEPTH) squares += weight_gradients<L + 1>(step, passed);
  return squares;
}

template <i32 L>
DEVICE void update_clipped(const Step& step, f32 factor) {
  constexpr Layer layer = layer_at(L);
  constexpr i32 kAcross = parts_of(layer.out, 4);
  for (i32 i = blockIdx.x * WG + threadIdx.x; i < (layer.in + layer.has_bias) * kAcross;
       i += gridDim.x * WG) {
    const i32 row = i / kAcross, col = i % kAcross * 4;
    const vec4f gradient = weights_in<L>(step.next, true).four(row, col);
    update<L>(step, row, col, gradient * factor, entries_at<L>(step, row, col));
  }
  if constexpr (L + 1 < DEPTH) update_clipped<L + 1>(step, factor);
}
