// Definitions shared by the parts of the fused training kernel for dense networks. dense_steps.cpp
// defines the macros and the memory layout.
enum Activation { kNone, kRelu, kTanh, kSigmoid };
enum Loss { kSquares, kClasses, kProbabilities };

struct Layer {
  i32 in, out, activation, has_bias;
  i32 stride;   // length of a row of weights; the bias is row `in`
  i32 weights;  // offset of the weights in a plane of the state
  i32 before;   // padded columns of the preceding layers
  i32 tile;     // tile size for the layer's output and for the output's gradient
};
DEVICE constexpr Layer layer_at(i32 l) {
  constexpr Layer all[] = {LAYERS};
  return all[l];
}
DEVICE constexpr i32 parts_of(i32 n, i32 size) { return (n + size - 1) / size; }
DEVICE constexpr i32 padded(i32 n) { return parts_of(n, 4) * 4; }

constexpr i32 kWarps = WG / 32;
constexpr u32 kWholeWarp = ~0U;

struct Settings {
  i32 steps, rows;
  f32 rate, decay, beta1, rest1, beta2, rest2, eps, keep, clip;
};
struct Batch {
  const f32* input;
  const f32* target;
  f32 inverse1, inverse2;  // 1/(1 − βᵗ)
};
struct Control {
  u32 arrivals;
  u32 sound_steps;  // number of steps before the first with a non-finite value
};

// A matrix of COLS columns. If STRIDE is a multiple of four, each row is padded with zeros to a
// multiple of four.
template <i32 COLS, i32 STRIDE>
struct Matrix {
  const f32* values;
  i32 rows;

  // Reads zeros outside the matrix. Other workgroups write it, so loads bypass the L1 cache.
  DEVICE vec4f four(i32 row, i32 col) const {
    vec4f out(0.0F);
    const f32* at = values + row * STRIDE + col;
    if constexpr (STRIDE % 4 == 0) {
      if (row < rows && col < COLS) {
        const float4 loaded = __ldcg(reinterpret_cast<const float4*>(at));
        out = {loaded.x, loaded.y, loaded.z, loaded.w};
      }
    } else {
#pragma unroll
      for (i32 j = 0; j < 4; ++j) {
        if (row < rows && col + j < COLS) out[j] = __ldcg(at + j);
      }
    }
    return out;
  }
};
DEVICE vec4f& four_at(f32* at) { return *reinterpret_cast<vec4f*>(at); }

// A block of a matrix on its way to shared memory. All loads are issued before any is awaited.
template <i32 ROWS, i32 COLS>
struct Fetched {
  static constexpr i32 kAcross = (COLS + 3) / 4, kFours = ROWS * kAcross;
  static constexpr i32 kEach = (kFours + WG - 1) / WG;
  vec4f held[kEach > 0 ? kEach : 1];

  template <class Visit>
  DEVICE void each(Visit visit) {
#pragma unroll
    for (i32 n = 0; n < kEach; ++n) {
      const u32 i = n * WG + threadIdx.x;
      if ((n + 1) * WG <= kFours || i < kFours) visit(held[n], i / kAcross, i % kAcross * 4);
    }
  }
  template <class From>
  DEVICE void load(const From& from, i32 first_row, i32 first_col) {
    each([&](vec4f& v, i32 row, i32 col) { v = from.four(first_row + row, first_col + col); });
  }
  DEVICE void store(f32* to, i32 stride = 4 * kAcross) {
    each([&](vec4f& v, i32 row, i32 col) { four_at(to + row * stride + col) = v; });
  }
};

// One training step. The state consists of PLANES arrays (planes) of PLANE numbers each: the
// weights, then the optimiser's moments.
struct Step {
  Settings settings;
  Batch batch;
  f32* state;
  f32* next;  // the state after the step
  f32* outputs;
  f32* gradients;  // gradients with respect to the layers' pre-activations
  f32* shared;

  template <i32 L>
  DEVICE f32* of_layer(f32* all, i32 row = 0, i32 col = 0) const {
    constexpr Layer layer = layer_at(L);
    return all + settings.rows * layer.before + row * padded(layer.out) + col;
  }
  template <i32 L>
  DEVICE auto matrix(f32* all) const {
    return Matrix<layer_at(L).out, padded(layer_at(L).out)>{of_layer<L>(all), settings.rows};
  }
  template <i32 L>
  DEVICE auto input() const {
    if constexpr (L == 0) {
      return Matrix<layer_at(0).in, layer_at(0).in>{batch.input, settings.rows};
    } else {
      return matrix<L - 1>(outputs);
    }
  }
};

template <i32 L>
DEVICE auto weights_in(const f32* plane, bool with_bias) {
  constexpr Layer layer = layer_at(L);
  return Matrix<layer.out, layer.stride>{plane + layer.weights, layer.in + with_bias};
}

template <i32 L>
DEVICE vec4f activated(vec4f sums, i32 col) {
  constexpr Layer layer = layer_at(L);
#pragma unroll
  for (i32 j = 0; j < 4; ++j) {
    f32& x = sums[j];
    if (layer.activation == kRelu) x = x < 0.0F ? 0.0F : x;
    if (layer.activation == kTanh) x = tanh(x);
    if (layer.activation == kSigmoid) x = 1.0F / (1.0F + exp(-x));
    if (layer.out % 4 != 0 && col + j >= layer.out) x = 0.0F;
  }
  return sums;
}

// Converts the gradient with respect to an activation y into that of its pre-activation.
template <i32 L>
DEVICE f32 pulled_back(f32 gradient, f32 y) {
  constexpr i32 activation = layer_at(L).activation;
  if (activation == kRelu) return y > 0.0F ? gradient : 0.0F;
  if (activation == kTanh) return gradient * fmaf(-y, y, 1.0F);
  if (activation == kSigmoid) return gradient * (y * (1.0F - y));
  return gradient;
}

// Sums `value` over a group of LANES adjacent threads, each of which receives the sum.
template <i32 LANES, class T>
DEVICE T sum_of_lanes(T value) {
  if constexpr (LANES > 1) {
    return sum_of_lanes<LANES / 2>(value + __shfl_xor_sync(kWholeWarp, value, LANES / 2));
  } else {
    return value;
  }
}
