// The kernel select_chunks, with one workgroup for each row. A row's k best elements lie in the k
// chunks with the best maxima, and are at least as good as the k-th best maximum. So only those
// chunks are read again, and their elements within that bound are sorted. With SPLIT, an earlier
// launch has found the maxima.

struct Maxima {
  const vec4u* keys;
  u32 size;

  template <class Visit>
  DEVICE void each(Visit visit) const {
    constexpr u32 kAtOnce = SPLIT ? 4 : 1;
    const u32 last = (size - 1) / 4;
#pragma unroll 1
    for (u32 first = threadIdx.x; first <= last; first += kAtOnce * WG) {
      vec4u loaded[kAtOnce];
#pragma unroll
      for (u32 j = 0; j < kAtOnce; ++j) loaded[j] = keys[min(first + j * WG, last)];
#pragma unroll
      for (u32 j = 0; j < kAtOnce; ++j) {
        if (first + j * WG <= last) visit(loaded[j], 4 * (first + j * WG));
      }
    }
  }
};

// The elements of the chosen chunks.
struct Elements {
  const Selection& s;
  const Row& row;
  u32 quads;
  u32 size;

  template <class Visit>
  DEVICE void each(Visit visit) const {
    constexpr u32 kAtOnce = SPLIT ? 4 : 2;
    const u32 shift = row.quad_shift;
#pragma unroll 1
    for (u32 first = threadIdx.x; first < quads; first += kAtOnce * WG) {
      float4 loaded[kAtOnce];
      u32 quad[kAtOnce];
#pragma unroll
      for (u32 j = 0; j < kAtOnce; ++j) {
        const u32 i = min(first + j * WG, quads - 1);
        quad[j] = memory.chosen[i >> shift] << shift | (i & ((1U << shift) - 1));
        loaded[j] = row.load(quad[j]);
      }
#pragma unroll
      for (u32 j = 0; j < kAtOnce; ++j) {
        if (first + j * WG < quads) visit(s.keys_of(loaded[j]), row.first_column(quad[j]));
      }
    }
  }
};

struct Listed {
  u32 count;
  Range keys;
};

// Lists the row's k best elements and a few more.
DEVICE Listed list_best(const Selection& s, const Row& row, const Maxima& maxima) {
  const u32 spare = s.k * (CHOSEN - MOST_K) / MOST_K;
  const bool has_bound = maxima.size >= s.k;
  Range keys{0, kNone};
  u64 bound = entry_of(kNone, kNone);
  if (has_bound) {
    keys = range_of(maxima, s.k <= WG && 4 * s.k <= maxima.size);
    bound = bound_of(maxima, keys, s.k, spare);
  }
  const u32 chunks = collect(maxima, bound, memory.counts[0], memory.chosen);
  const Elements elements{s, row, chunks << row.quad_shift, s.cols};
  if (has_bound) {
    keys.high = key_in(bound);
    bound = entry_of(keys.high, row.first_column((place_in(bound) + 1) << row.quad_shift) - 1);
    const u32 count = collect(elements, bound, memory.counts[1], memory.list);
    if (count <= LISTED) return {count, keys};
  } else {
    keys = range_of(elements, false);
  }
  // The chunk maxima gave no useful bound, as in a sorted row, so compute one from the elements.
  bound = bound_of(elements, keys, s.k, LISTED - MOST_K);
  return {collect(elements, bound, memory.counts[2], memory.list), {keys.low, key_in(bound)}};
}

extern "C" __global__ void __launch_bounds__(WG, 1024 / WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Selection s(arguments);
  const u32 number = workgroup();
  if (number >= s.rows) return;
  const Row row(s, number);
  if (threadIdx.x < 4) memory.counts[threadIdx.x] = 0;
  u32* maxima =
      SPLIT ? s.maxima + static_cast<u64>(number) * s.pitch : reinterpret_cast<u32*>(memory.maxima);
  if (!SPLIT) find_maxima(s, row, 0, 1, maxima);
  __syncthreads();
  const Listed best = list_best(s, row, {reinterpret_cast<const vec4u*>(maxima), row.chunks()});
  rank_list(s, best.count, best.keys, kSpareBits);
  if (!s.is_sorted) {
    for (u32 i = threadIdx.x; i < s.k; i += WG) {
      memory.list[i] = entry_of(memory.chosen[i], memory.chosen[i]);
    }
    rank_list(s, s.k, {0, s.cols + s.k}, 0);
  }
#pragma unroll 1
  for (u32 i = threadIdx.x; i < s.k; i += WG) s.report(number, i, memory.chosen[i]);
}
