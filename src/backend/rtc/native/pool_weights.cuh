// Computes the cumulative weights by position in one workgroup.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  __shared__ double parts[WG];
  const double* weights = static_cast<const double*>(arguments.bindings[0]);
  const i32* preorder = static_cast<const i32*>(arguments.bindings[1]);
  double* cumulative = static_cast<double*>(arguments.bindings[2]);
  const u32 nodes = arguments.words[0], part = (nodes + WG - 1) / WG;
  const u32 begin = min(nodes, threadIdx.x * part), end = min(nodes, begin + part);
  double sum = 0.0;
  for (u32 i = begin; i < end; ++i) sum += weights[preorder[i]];
  parts[threadIdx.x] = sum;
  __syncthreads();
  sum = 0.0;
  for (u32 i = 0; i < threadIdx.x; ++i) sum += parts[i];
  for (u32 i = begin; i < end; ++i) {
    sum += weights[preorder[i]];
    cumulative[i] = sum;
  }
}
