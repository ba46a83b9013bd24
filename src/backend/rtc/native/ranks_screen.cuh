// Compares each node with a block of other nodes. Each thread has one query u, and the workgroup
// shares the block. A node that passes the float32 test increments the count of the first linked
// node of u that is farther away.
constexpr i32 kTile = 128;

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  __shared__ vec4<f32> tile[kTile * kRow / 4];
  const Real* table = static_cast<const Real*>(arguments.bindings[0]);
  const long long* offsets = static_cast<const long long*>(arguments.bindings[1]);
  const vec4<f32>* rows = static_cast<const vec4<f32>*>(arguments.bindings[2]);
  const double* gaps = static_cast<const double*>(arguments.bindings[3]);
  const double* hits = static_cast<const double*>(arguments.bindings[4]);
  i32* counts = static_cast<i32*>(arguments.bindings[5]);
  const f32* limits = static_cast<const f32*>(arguments.bindings[6]);
  const u32 nodes = arguments.words[0], groups = arguments.words[1], part = arguments.words[2];
  const u32 group = arguments.words[3] + workgroup();
  const u32 node = group % groups * WG + threadIdx.x;
  const u32 begin = group / groups * part, end = min(nodes, begin + part);
  const bool asks = node < nodes && offsets[node] < offsets[node + 1];
  const Real* u = table + static_cast<u64>(asks ? node : 0) * DIM;
  const long long first = asks ? offsets[node] : 0;
  const i32 count = asks ? static_cast<i32>(offsets[node + 1] - first) : 0;
  const f32 limit = asks ? limits[node] : -1e38F;
  f32 weights[DIM + 1];
  for (i32 j = 0; j < DIM; ++j) weights[j] = static_cast<f32>(-2 * u[j]);
  weights[DIM] = static_cast<f32>(1.0 + (asks ? hits[first + count - 1] : 0.0));
  for (u32 from = begin; from < end; from += kTile) {
    const i32 here = static_cast<i32>(min(static_cast<u32>(kTile), end - from));
    __syncthreads();
    for (i32 i = threadIdx.x; i < here * kRow / 4; i += WG) {
      tile[i] = rows[static_cast<u64>(from) * (kRow / 4) + i];
    }
    __syncthreads();
#pragma unroll 4
    for (i32 i = 0; i < here; ++i) {
      f32 v[kRow];
#pragma unroll
      for (i32 k = 0; k < kRow / 4; ++k) {
        const vec4<f32> four = tile[i * (kRow / 4) + k];
        v[4 * k] = four.x;
        v[4 * k + 1] = four.y;
        v[4 * k + 2] = four.z;
        v[4 * k + 3] = four.w;
      }
      f32 sum = 0;
#pragma unroll
      for (i32 j = 0; j <= DIM; ++j) sum = fma(weights[j], v[j], sum);
      if (sum >= limit) continue;
      const u32 other = from + i;
      const double order = order_of(u, table + static_cast<u64>(other) * DIM, gaps[other]);
      const i32 at = place_of(hits + first, count, order);
      if (at < count) atomicAdd(counts + first + at, 1);
    }
  }
}
