// Sorts a workgroup's list of entries.

// The bin size beyond which all-pairs comparison costs more than a sorting network.
constexpr u32 kCrowd = 64;
constexpr u32 kListedEach = (LISTED + WG - 1) / WG;

// Batcher's bitonic network with every comparison ascending, so that any count will do.
DEVICE void sort_list(u32 count) {
  for (u32 run = 1; run < count; run *= 2) {
    for (u32 step = run; step > 0; step /= 2) {
      for (u32 pair = threadIdx.x;; pair += WG) {
        const u32 left = 2 * pair - (pair & (step - 1));
        if (left >= count) break;
        const u32 right = left ^ (step == run ? 2 * run - 1 : step);
        if (right >= count) continue;
        const u64 a = memory.list[left], b = memory.list[right];
        if (a < b) continue;
        memory.list[left] = b;
        memory.list[right] = a;
      }
      __syncthreads();
    }
  }
}

// Groups the list's entries by bin, and stores each group's offset in its bin. Returns false if a
// bin has more than kCrowd entries.
template <class BinOf>
DEVICE bool group_list(u32 count, BinOf bin_of) {
  if (threadIdx.x == 0) {
    memory.is_crowded = 0;
    bin(4 * WG) = count;
  }
  clear_bins();
  u64 entries[kListedEach];
  u32 slots[kListedEach];
#pragma unroll
  for (u32 j = 0; j < kListedEach; ++j) {
    if (j * WG + threadIdx.x >= count) break;
    entries[j] = memory.list[j * WG + threadIdx.x];
    slots[j] = atomicAdd(&bin(bin_of(entries[j])), 1U);
    if (slots[j] == kCrowd) atomicOr(&memory.is_crowded, 1U);
  }
  __syncthreads();
  if (memory.is_crowded != 0) return false;
  const vec4u before = sums_before(memory.bins[threadIdx.x]);
  memory.bins[threadIdx.x] = before;
  __syncthreads();
#pragma unroll
  for (u32 j = 0; j < kListedEach; ++j) {
    if (j * WG + threadIdx.x >= count) break;
    memory.list[bin(bin_of(entries[j])) + slots[j]] = entries[j];
  }
  __syncthreads();
  return true;
}

// The lowest bits of an element's key, which do not affect its order.
constexpr u32 kSpareBits = ELEMENT == 0 ? 0 : 0xFFFFU;

// Writes the columns of the list's k least entries to `memory.chosen`, in order. Elements of 16 bits
// have many ties, so the leading bits of the column replace `spare_bits` to spread them over bins.
DEVICE void rank_list(const Selection& s, u32 count, Range keys, u32 spare_bits) {
  keys = {keys.low & ~spare_bits, keys.high | spare_bits};
  const u32 shift = keys.bin_shift();
  const auto bin_of = [&](u64 entry) {
    const u32 leading_bits = place_in(entry) << __clz(s.cols) >> 16;
    return (((key_in(entry) & ~spare_bits) | (leading_bits & spare_bits)) - keys.low) >> shift;
  };
  const bool is_grouped = group_list(count, bin_of);
  if (!is_grouped) sort_list(count);
  for (u32 i = threadIdx.x; i < count; i += WG) {
    const u64 entry = memory.list[i];
    u32 rank = i;
    if (is_grouped) {
      const u32 begin = bin(bin_of(entry)), end = bin(bin_of(entry) + 1);
      rank = begin;
#pragma unroll 1
      for (u32 other = begin; other < end; ++other) rank += memory.list[other] < entry;
    }
    if (rank < s.k) memory.chosen[rank] = s.column_to_report(key_in(entry), place_in(entry), rank);
  }
  __syncthreads();
}
