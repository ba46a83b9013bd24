// The k nearest nodes of each query, with one thread for each query. The sorted lists of all
// queries are interleaved in memory. A distance in the table's own precision rejects most nodes.
constexpr i32 kAtOnce = 4;  // nodes whose loads overlap

struct Nearest {
  double* orders;
  i32* nodes;
  u64 stride;
  i32 room, count;

  DEVICE double farthest() const { return orders[(room - 1) * stride]; }
  // Inserts after equal keys, whose node indices are smaller.
  DEVICE void offer(double order, i32 node) {
    if (count == room && !(order < farthest())) return;
    i32 at = count < room ? count++ : room - 1;
    for (; at > 0 && order < orders[(at - 1) * stride]; --at) {
      orders[at * stride] = orders[(at - 1) * stride];
      nodes[at * stride] = nodes[(at - 1) * stride];
    }
    orders[at * stride] = order;
    nodes[at * stride] = node;
  }
};

DEVICE Real rough_square(const Real* u, const Real* v) {
  Real sum = 0;
#pragma unroll
  for (i32 j = 0; j < DIM; ++j) sum = fma(u[j] - v[j], u[j] - v[j], sum);
  return sum;
}

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Real* table = static_cast<const Real*>(arguments.bindings[0]);
  const i32* queries = static_cast<const i32*>(arguments.bindings[1]);
  const double* gaps = static_cast<const double*>(arguments.bindings[2]);
  const u32 nodes = arguments.words[0], asked = arguments.words[1];
  const bool inner = arguments.words[3] != 0;
  const u32 query = workgroup() * WG + threadIdx.x;
  if (query >= asked) return;
  Nearest best{static_cast<double*>(arguments.bindings[3]) + query,
               static_cast<i32*>(arguments.bindings[4]) + query, asked,
               static_cast<i32>(arguments.words[2]), 0};
  const u32 self = queries[query];
  const Real* own = table + static_cast<u64>(self) * DIM;
  Real u[DIM];
#pragma unroll
  for (i32 j = 0; j < DIM; ++j) u[j] = own[j];
  // `rough_square` errs by at most DIM + 5 roundings, or by float32 underflow.
  constexpr double kSlack = 1 + (DIM + 8) * 0x1p-23;
  Real limit = bitcast<f32>(0x7F800000U);
  for (u32 first = 0; first < nodes; first += kAtOnce) {
    u32 passed = 0;
#pragma unroll
    for (u32 i = 0; i < kAtOnce; ++i) {
      const u64 v = min(first + i, nodes - 1);
      const Real most = fma(limit, static_cast<Real>(gaps[v]), Real(1e-36F));
      passed |= rough_square(u, table + v * DIM) > most ? 0U : 1U << i;
    }
    for (; passed != 0; passed &= passed - 1) {
      const u32 v = first + firstTrailingBit(passed);
      if (v >= nodes || v == self) continue;
      const Real* row = table + static_cast<u64>(v) * DIM;
      if (inner && !(square_of(row) < square_of(own))) continue;
      best.offer(order_of(own, row, gaps[v]), static_cast<i32>(v));
      if (best.count == best.room) limit = static_cast<Real>(best.farthest() * kSlack);
    }
  }
  i32* found = static_cast<i32*>(arguments.bindings[5]) + static_cast<u64>(query) * best.room;
  for (i32 i = 0; i < best.room; ++i) found[i] = i < best.count ? best.nodes[i * best.stride] : -1;
}
