// Computes the sorted keys of a node's linked nodes, and the threshold of the float32 test in
// ranks_screen.cuh. There is one workgroup for each node.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  __shared__ double farthest[WG];
  const Real* table = static_cast<const Real*>(arguments.bindings[0]);
  const long long* offsets = static_cast<const long long*>(arguments.bindings[1]);
  const i32* linked = static_cast<const i32*>(arguments.bindings[2]);
  const double* gaps = static_cast<const double*>(arguments.bindings[3]);
  const u32* most = static_cast<const u32*>(arguments.bindings[4]);
  double* hits = static_cast<double*>(arguments.bindings[5]);
  i32* counts = static_cast<i32*>(arguments.bindings[6]);
  f32* limits = static_cast<f32*>(arguments.bindings[7]);
  const u32 node = workgroup();
  if (node >= arguments.words[0]) return;
  const Real* u = table + static_cast<u64>(node) * DIM;
  const long long first = offsets[node];
  const i32 count = static_cast<i32>(offsets[node + 1] - first);
  double* unsorted = hits + arguments.words[1];
  double far = -1.0;
  for (i32 i = threadIdx.x; i < count; i += WG) {
    const i32 v = linked[first + i];
    const double order = order_of(u, table + static_cast<u64>(v) * DIM, gaps[v]);
    unsorted[first + i] = order;
    counts[first + i] = 0;
    far = max(far, order);
  }
  farthest[threadIdx.x] = far;
  __threadfence_block();
  __syncthreads();
  for (i32 i = threadIdx.x; i < count; i += WG) {
    const double mine = unsorted[first + i];
    i32 before = 0;
    for (i32 k = 0; k < count; ++k) {
      const double other = unsorted[first + k];
      before += other < mine || (other == mine && k < i) ? 1 : 0;
    }
    hits[first + before] = mine;
  }
  if (threadIdx.x != 0) return;
  for (i32 i = 1; i < WG; ++i) far = max(far, farthest[i]);
  if (far <= 0) {  // nothing is closer than 0
    limits[node] = -1e38F;
    return;
  }
  // A float32 sum of n terms errs by at most n·eps/(1 − n·eps) times the sum of their magnitudes,
  // 2|u||v| + (1+far)|v|². Here n = DIM + 1, plus two more roundings of each factor. Rounding the
  // sort keys adds at most (DIM + 8)·2⁻⁵¹·(1 + far).
  const double square = square_of(u), largest = bitcast<f32>(*most) * (1 + 0x1p-23);
  const double size = 2.0 * sqrt(square * largest) + (1 + far) * largest;
  const double slack = 1.1 * (DIM + 12.0) * 0x1p-24 * size + (DIM + 8.0) * 0x1p-51 * (1.0 + far);
  const f32 limit = static_cast<f32>(far - square + slack);
  limits[node] = limit + abs(limit) * 0x1p-22F + 1e-30F;
}
