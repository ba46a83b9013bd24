// Each workgroup computes a partial sum of squared float32 values in double. With OF_PARTS it adds
// up such partial sums instead.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  __shared__ double sums[WG];
  const u32 count = arguments.words[0], first_result = arguments.words[1];
  const u32 own = blockIdx.x * WG + threadIdx.x, threads = gridDim.x * WG;
  double sum = 0.0;
  const auto add = [&](double x) { sum = fma(x, x, sum); };
  if (OF_PARTS) {
    for (u32 i = own; i < count; i += threads)
      sum += static_cast<double*>(arguments.bindings[0])[i];
  } else {
#pragma unroll 4
    for (u32 i = own; i < count / 4; i += threads) {
      const vec4f four = static_cast<vec4f*>(arguments.bindings[0])[i];
      for (i32 j = 0; j < 4; ++j) add(four[j]);
    }
    if (own < count % 4) add(static_cast<f32*>(arguments.bindings[0])[count - 1 - own]);
  }
  sums[threadIdx.x] = sum;
  for (u32 half = WG / 2; half > 0; half /= 2) {
    __syncthreads();
    if (threadIdx.x < half) sums[threadIdx.x] += sums[threadIdx.x + half];
  }
  if (threadIdx.x == 0)
    static_cast<double*>(arguments.bindings[1])[first_result + blockIdx.x] = sums[0];
}
