// Sums the ranks and average precisions, excluding each node itself, its linked nodes and filtered
// nodes.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Real* table = static_cast<const Real*>(arguments.bindings[0]);
  const long long* offsets = static_cast<const long long*>(arguments.bindings[1]);
  const i32* linked = static_cast<const i32*>(arguments.bindings[2]);
  const double* gaps = static_cast<const double*>(arguments.bindings[3]);
  const double* hits = static_cast<const double*>(arguments.bindings[4]);
  i32* counts = static_cast<i32*>(arguments.bindings[5]);
  long long* sums = static_cast<long long*>(arguments.bindings[6]);
  double* precisions = static_cast<double*>(arguments.bindings[7]);
  const u32 nodes = arguments.words[0], node = workgroup() * WG + threadIdx.x;
  if (node >= nodes) return;
  const long long first = offsets[node];
  const i32 count = static_cast<i32>(offsets[node + 1] - first);
  const Real* u = table + static_cast<u64>(node) * DIM;
  const auto leave_out = [&](i32 v) {
    const double order = order_of(u, table + static_cast<u64>(v) * DIM, gaps[v]);
    const i32 at = place_of(hits + first, count, order);
    if (at < count) --counts[first + at];
  };
  long long sum = 0, closer = 0;
  double precision = 0.0;
  if (count > 0 && hits[first + count - 1] > 0) {
    leave_out(static_cast<i32>(node));
    for (i32 k = 0; k < count; ++k) leave_out(linked[first + k]);
    const long long* known = offsets + nodes + 1;
    if (arguments.words[1] != 0) {
      for (long long k = known[node]; k < known[node + 1]; ++k) leave_out(linked[k]);
    }
  }
  for (i32 i = 0; i < count; ++i) {
    closer += counts[first + i];
    sum += closer + 1;
    precision += static_cast<double>(i + 1) / static_cast<double>(closer + i + 1);
  }
  sums[node] = sum;
  precisions[node] = count == 0 ? 0.0 : precision / count;
}
