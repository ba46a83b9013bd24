// Radix selection of a threshold: a workgroup finds a bound that admits k entries of a source and
// only a few more. An entry is a key followed by its index, so no two are equal. `source.each(f)`
// calls f(four keys, index of the first) for the keys that this thread reads. Indices from
// `source.size` on are ignored.

// The workgroup's shared memory. Its size is the plan's shared_bytes (src/rank/native_rules.cpp).
struct Memory {
  union {
    u64 list[LISTED];
    vec4u maxima[HELD / 4];
  };
  vec4u bins[WG + 1];
  u32 chosen[CHOSEN];  // the chosen chunks, later overwritten by the result's columns
  u32 of_warps[2][32];
  u32 found_bin, found_before, found_count;
  u32 is_crowded;
  u32 counts[4];
};
static_assert(sizeof(Memory) == SHARED, "the plan counts these bytes");
#if SHARED > 49152 && defined(__CUDACC_RTC__)  // larger shared memory must be dynamic
extern __shared__ Memory requested_memory[];
#define memory (*requested_memory)
#else
__shared__ Memory memory;
#endif

DEVICE u64 entry_of(u32 key, u32 place) { return static_cast<u64>(key) << 32 | place; }
DEVICE u32 key_in(u64 entry) { return entry >> 32; }
DEVICE u32 place_in(u64 entry) { return static_cast<u32>(entry); }
DEVICE u32& bin(u32 number) { return reinterpret_cast<u32*>(memory.bins)[number]; }

// A closed interval of keys.
struct Range {
  u32 low, high;
  // Returns log₂ of the smallest bin width at which the histogram covers this range.
  DEVICE u32 bin_shift() const { return max(0, __clz(4 * WG) + 1 - __clz(high - low)); }
};

template <class Source, class Visit>
DEVICE void each_entry(const Source& source, Visit visit) {
  source.each([&](vec4u keys, u32 first) {
#pragma unroll
    for (u32 j = 0; j < 4; ++j) {
      if (first + j < source.size) visit(keys[j], first + j);
    }
  });
}

// Returns a range that contains the k smallest keys. If at least k threads have entries, the
// largest of the threads' minima serves as its upper end.
template <class Source>
DEVICE Range range_of(const Source& source, bool has_k_threads) {
  Range own{kNone, 0};
  each_entry(source, [&](u32 key, u32) { own = {min(own.low, key), max(own.high, key)}; });
  if (has_k_threads) own.high = min(own.low, own.high);
  own = {__reduce_min_sync(kAllLanes, own.low), __reduce_max_sync(kAllLanes, own.high)};
  if (kWarps == 1) return own;
  if (lane() < 2) memory.of_warps[lane()][warp()] = lane() == 0 ? own.low : own.high;
  __syncthreads();
  return {__reduce_min_sync(kAllLanes, memory.of_warps[0][lane() % kWarps]),
          __reduce_max_sync(kAllLanes, memory.of_warps[1][lane() % kWarps])};
}

DEVICE void clear_bins() {
  memory.bins[threadIdx.x] = vec4u(0);
  __syncthreads();
}

// The exclusive prefix sums of a thread's four bins.
DEVICE vec4u sums_before(vec4u counts) {
  const u32 own = counts.x + counts.y + counts.z + counts.w;
  u32 sum = own;
#pragma unroll
  for (u32 step = 1; step < 32; step *= 2) {
    const u32 earlier = __shfl_up_sync(kAllLanes, sum, step);
    if (lane() >= step) sum += earlier;
  }
  if (kWarps > 1) {
    if (lane() == 31) memory.of_warps[0][warp()] = sum;
    __syncthreads();
    sum += __reduce_add_sync(kAllLanes, lane() < warp() ? memory.of_warps[0][lane()] : 0U);
  }
  return {sum - own, sum - own + counts.x, sum - counts.w - counts.z, sum - counts.w};
}

// Records the bin in which the cumulative count reaches `wanted`.
DEVICE void find_bin(u32 wanted) {
  __syncthreads();
  const vec4u counts = memory.bins[threadIdx.x];
  const vec4u before = sums_before(counts);
#pragma unroll
  for (u32 j = 0; j < 4; ++j) {
    if (wanted - 1 - before[j] >= counts[j]) continue;
    memory.found_bin = 4 * threadIdx.x + j;
    memory.found_before = before[j];
    memory.found_count = counts[j];
  }
  __syncthreads();
}

struct Cut {
  u32 number;
  u32 wanted_ties;  // 0 means that all ties are taken
};

// Finds a threshold on the entries' numbers, `number_of(key, place)`. Each histogram narrows the
// range, until `wanted` to `wanted + spare` numbers are at most its upper end, or until the range
// is a single value.
template <class Source, class NumberOf>
DEVICE Cut cut_of(const Source& source, NumberOf number_of, Range range, u32 wanted, u32 spare) {
  for (;;) {
    const u32 shift = range.bin_shift();
    clear_bins();
    each_entry(source, [&](u32 key, u32 place) {
      const u32 offset = number_of(key, place) - range.low;
      if (offset <= range.high - range.low) atomicAdd(&bin(offset >> shift), 1U);
    });
    find_bin(wanted);
    range.low += memory.found_bin << shift;
    range.high = range.low + min(range.high - range.low, (1U << shift) - 1);
    wanted -= memory.found_before;
    if (memory.found_count - wanted <= spare) return {range.high, 0};
    if (shift == 0) return {range.high, wanted};
  }
}

// Returns a bound that admits between k and k + spare entries. Ties are broken by index.
template <class Source>
DEVICE u64 bound_of(const Source& source, Range keys, u32 k, u32 spare) {
  const Cut cut = cut_of(
      source, [](u32 key, u32) { return key; }, keys, k, spare);
  const Range places{0, source.size - 1};
  if (cut.wanted_ties == 0) return entry_of(cut.number, places.high);
  const auto place_of_tie = [&](u32 key, u32 place) { return key == cut.number ? place : kNone; };
  return entry_of(cut.number, cut_of(source, place_of_tie, places, cut.wanted_ties, spare).number);
}

// Counts the entries up to the bound, and lists them in any order if they fit. A list of 32-bit
// items receives their indices. `counter` must be 0 on entry.
template <class Source, class Item, u32 kRoom>
DEVICE u32 collect(const Source& source, u64 bound, u32& counter, Item (&list)[kRoom]) {
  source.each([&](vec4u keys, u32 first) {
    if (min(min(keys.x, keys.y), min(keys.z, keys.w)) > key_in(bound)) return;
    bool passes[4];
    u32 count = 0;
#pragma unroll
    for (u32 j = 0; j < 4; ++j) {
      passes[j] = first + j < source.size && entry_of(keys[j], first + j) <= bound;
      count += passes[j];
    }
    if (count == 0) return;
    u32 at = atomicAdd(&counter, count);
    if (at + count > kRoom) return;
#pragma unroll
    for (u32 j = 0; j < 4; ++j) {
      if (passes[j]) list[at++] = static_cast<Item>(entry_of(keys[j], first + j));
    }
  });
  __syncthreads();
  return counter;
}
