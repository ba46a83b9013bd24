// Starts an epoch: reorders rows, links and branches by depth-first position, and zeroes the sums.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Real* table = static_cast<const Real*>(arguments.bindings[0]);
  const long long* offsets = static_cast<const long long*>(arguments.bindings[1]);
  const i32* linked = static_cast<const i32*>(arguments.bindings[2]);
  const i32* preorder = static_cast<const i32*>(arguments.bindings[3]);
  const i32* sizes = static_cast<const i32*>(arguments.bindings[4]);
  const i32* places = static_cast<const i32*>(arguments.bindings[5]);
  char* work = static_cast<char*>(arguments.bindings[6]);
  const u32 nodes = arguments.words[0];
  Branch* branches = reinterpret_cast<Branch*>(work);
  Real* rows = reinterpret_cast<Real*>(work + 256ULL * arguments.words[1]);
  Sum* sums = reinterpret_cast<Sum*>(work + 256ULL * arguments.words[2]);
  i32* links = reinterpret_cast<i32*>(work + 256ULL * arguments.words[3]);
  i32* owners = reinterpret_cast<i32*>(work + 256ULL * arguments.words[4]);
  const u32 number = workgroup() * WG + threadIdx.x;
  if (number == 0) sums[static_cast<u64>(nodes) * (DIM + 1)] = 0;  // the loss
  if (number >= nodes) return;
  const i32 place = static_cast<i32>(number);
  const i32 node = preorder[place];
  const i32 first = static_cast<i32>(offsets[node]);
  const i32 end = static_cast<i32>(offsets[node + 1]);
  i32 above = -1, smallest = static_cast<i32>(nodes) + 1;
  for (i32 k = first; k < end; ++k) {
    const i32 to = places[linked[k]];
    links[k] = to;
#if !GROUPED
    owners[k] = place;
#endif
    if (to < place && place < to + sizes[to] && sizes[to] < smallest) {
      above = to;
      smallest = sizes[to];
    }
  }
  branches[place] = {above, place + sizes[place], first, end - first};
  Real row[DIM + 1];
  const Real unit = bitcast<f32>(arguments.words[5]);  // a power of two, so scaling is exact
  for (i32 j = 0; j < DIM; ++j) row[j] = table[static_cast<u64>(node) * DIM + j] * unit;
  settle(row);
  for (i32 j = 0; j <= DIM; ++j) {
    rows[static_cast<u64>(place) * kStride + j] = row[j];
    sums[static_cast<u64>(place) * (DIM + 1) + j] = 0;
  }
}
