// Each workgroup finds the shortest paths from one sampled node, and adds up that node's terms of
// the scale. Each round relaxes the edges of the nodes whose distance fell (Bellman-Ford-Moore).
// The result does not depend on the threads' order. Positive lengths are compared by their bit
// patterns.
constexpr u32 kLanes = 4;  // threads that share a node's edges

__shared__ u32 queued;

// `work` has three words for each node: two queues, and the last round that queued it.
DEVICE void find_paths(const Epoch& epoch, i32 start, u64* lengths, u32* work) {
  u32* last_round = work + 2 * epoch.places;
  for (i64 i = threadIdx.x; i < epoch.places; i += WG) {
    lengths[i] = i == start ? 0 : ~0ULL;
    last_round[i] = ~0U;
  }
  if (threadIdx.x == 0) work[0] = start;
  for (u32 round = 0, count = 1; count > 0; ++round, count = workgroupUniformLoad(&queued)) {
    if (threadIdx.x == 0) queued = 0;
    __syncthreads();
    const u32* open = work + round % 2 * epoch.places;
    u32* next = work + (round + 1) % 2 * epoch.places;
    for (u32 i = threadIdx.x / kLanes; i < count; i += WG / kLanes) {
      const u32 from = open[i];
      const double length = reinterpret_cast<volatile double*>(lengths)[from];
      const i64 end = epoch.begins[from + 1];
      for (i64 e = epoch.begins[from] + threadIdx.x % kLanes; e < end; e += kLanes) {
        const Near to = epoch.entries[e];
        const u64 found = bitcast<u64>(length + to.length);
        if (atomicMin(lengths + to.place, found) <= found) continue;
        if (atomicExch(last_round + to.place, round) != round)
          next[atomicAdd(&queued, 1U)] = to.place;
      }
    }
  }
}

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Epoch epoch(arguments);
  const i64 own = blockIdx.x, stride = epoch.scale_stride;
  double* lengths = epoch.lengths + own * epoch.places;
  find_paths(epoch, epoch.drawn_places[own], reinterpret_cast<u64*>(lengths),
             static_cast<u32*>(arguments.bindings[6]) + 3 * own * epoch.places);
  const Point x = Point::of(epoch.points, epoch.drawn_places[own]);
  Quotient scale{0.0, 0.0};
  for (i64 i = own % stride + threadIdx.x * stride; i < epoch.nodes; i += WG * stride) {
    const double length = f32(static_cast<volatile double*>(lengths)[i]);
    const double counted = max(length, epoch.shortest);
    Point way;
    const double ratio = towards(x, Point::of(epoch.points, i), way) / counted;
    scale = {scale.above + ratio * ratio, scale.below + ratio * (length / counted)};
  }
  put_sum_of_workgroup(scale, epoch.sums[own]);
}
