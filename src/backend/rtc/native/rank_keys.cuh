// Definitions shared by the kernels of rank_select. Keys ascend from the best element to the worst,
// so that topk and bottomk both seek the k smallest pairs of key and column.
using u64 = unsigned long long;
constexpr u32 kNone = 0xFFFFFFFFU;
constexpr u32 kAllLanes = 0xFFFFFFFFU;
constexpr u32 kWarps = WG / 32;

DEVICE u32 lane() { return threadIdx.x % 32; }
DEVICE u32 warp() { return threadIdx.x / 32; }

// The bits of an input element, by RankElement: float32, float16 or bfloat16.
#if ELEMENT == 0
using Bits = u32;
using Quad = float4;
constexpr Bits kNanBits = 0x7FC00000U;
DEVICE f32 ordered_like(Bits bits) { return bitcast<f32>(bits); }
DEVICE float4 ordered_like(Quad quad) { return quad; }
#else
using Bits = unsigned short;
using Quad = u64;
constexpr Bits kNanBits = 0x7FFF;
// Returns a float32 that sorts like the element. Even a float16 keeps its order when its bits
// become the upper half of a float32, so only NaN needs special handling.
DEVICE f32 ordered_like(Bits bits) {
  const bool is_half_nan = ELEMENT == 1 && (bits & 0x7FFFU) > 0x7C00U;
  return bitcast<f32>(static_cast<u32>(is_half_nan ? kNanBits : bits) << 16);
}
DEVICE float4 ordered_like(Quad quad) {
  return {ordered_like(static_cast<Bits>(quad)), ordered_like(static_cast<Bits>(quad >> 16)),
          ordered_like(static_cast<Bits>(quad >> 32)), ordered_like(static_cast<Bits>(quad >> 48))};
}
#endif

// The kernel's arguments, in the order in which rank.cpp passes them.
struct Selection {
  const Bits* x;
  Bits* values;
  void* indices;
  u32* maxima;
  u32 rows, cols, k;
  f32 sign;  // −1: the largest come first
  u32 nan_key;
  bool takes_nan, is_sorted;
  u32 chunk_shift;  // log₂ of the number of columns per chunk
  u32 pitch;        // row stride of the maxima
  u32 pieces;
  bool has_int64_indices;

  DEVICE explicit Selection(const Arguments& a)
      : x(static_cast<const Bits*>(a.bindings[0])),
        values(static_cast<Bits*>(a.bindings[1])),
        indices(a.bindings[2]),
        maxima(static_cast<u32*>(a.bindings[3])),
        rows(a.words[0]),
        cols(a.words[1]),
        k(a.words[2]),
        sign(bitcast<f32>(a.words[3])),
        nan_key(a.words[4]),
        takes_nan(a.words[5] != 0),
        is_sorted(a.words[6] != 0),
        chunk_shift(a.words[7]),
        pitch(a.words[8]),
        pieces(a.words[9]),
        has_int64_indices(a.words[10] != 0) {}

  // Negates the value if the largest come first. Adding 0 turns −0 into +0.
  DEVICE f32 turned(f32 value) const { return fmaf(value, sign, 0.0F); }

  DEVICE u32 key_of_turned(f32 value) const {
    const i32 bits = bitcast<i32>(value);
    return value != value ? nan_key : bits ^ ((bits >> 31) | 0x80000000U);
  }

  DEVICE u32 key_of(f32 value) const { return key_of_turned(turned(value)); }
  DEVICE vec4u keys_of(float4 v) const {
    return {key_of(v.x), key_of(v.y), key_of(v.z), key_of(v.w)};
  }

  // `min` ignores NaN, which is correct unless NaN ranks first.
  DEVICE u32 least_key_of(float4 v) const {
    const f32 a = turned(v.x), b = turned(v.y), c = turned(v.z), d = turned(v.w);
    const u32 key = key_of_turned(min(min(a, b), min(c, d)));
    const f32 size = (abs(a) + abs(b)) + (abs(c) + abs(d));
    return size != size ? key & nan_key : key;
  }

  // An ignored NaN is ranked last like any element, and then gets an index beyond the columns.
  DEVICE u32 column_to_report(u32 key, u32 column, u32 rank) const {
    return key == kNone && !takes_nan ? cols + rank : column;
  }

  DEVICE void report(u32 row, u32 slot, u32 column) const {
    const Bits* bits = x + static_cast<u64>(row) * cols;
    const u64 at = static_cast<u64>(row) * k + slot;
    values[at] = column < cols ? __ldg(bits + column) : kNanBits;
    const i32 index = column < cols ? static_cast<i32>(column) : -1;
    if (has_int64_indices) {
      static_cast<long long*>(indices)[at] = index;
    } else {
      static_cast<i32*>(indices)[at] = index;
    }
  }
};
