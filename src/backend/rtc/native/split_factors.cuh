// Splits both factors of a product into three bfloat16 parts, whose sum is exact. The parts are
// written six times along the inner dimension, so that one product sums the terms
//   high·low + middle·middle + low·high + high·middle + middle·high + high·high.
// Tensor cores round their sums towards zero, so the small terms come first.

// A window of a factor, in units of four adjacent numbers. It is padded with zeros.
struct Window {
  u32 first, stride;                 // in the factor
  u32 lines, fours;                  // that the factor has there
  u32 padded_lines, padded_fours;
  u32 line_stride, term_stride;      // in the result
};
struct Parts {
  u32 high, middle, low;  // in the small terms
  u32 leading;            // in the last term
};

// Parts are truncated, so they have the number's sign, and none overflows. An infinity or a NaN
// takes part only in the last term, where it meets 0 only if the other number is 0.
DEVICE Parts parts_of(f32 x) {
  const u32 bits = bitcast<u32>(x), size = bits & 0x7FFFFFFFU;
  const u32 high = bits >> 16;
  if (size >= 0x7F800000U) return {0, 0, 0, size > 0x7F800000U ? 0x7FC0U : high};
  if (size < 0x10000U) return {0, 0, 0, high | (size != 0)};
  const f32 rest = x - bitcast<f32>(high << 16);
  const u32 middle = bitcast<u32>(rest) >> 16;
  return {high, middle, bitcast<u32>(rest - bitcast<f32>(middle << 16)) >> 16, high};
}

template <bool kIsFirst>
DEVICE void split(const vec4f* factor, vec2u* out, const Window& w, u32 i) {
  const u32 line = i / w.padded_fours, four = i % w.padded_fours;
  if (line >= w.padded_lines) return;
  const bool is_inside = line < w.lines && four < w.fours;
  const vec4f v = is_inside ? factor[w.first + line * w.stride + four] : vec4f(0.0F);
  const Parts a = parts_of(v.x), b = parts_of(v.y), c = parts_of(v.z), d = parts_of(v.w);
#define PACKED(part) vec2u(a.part | b.part << 16, c.part | d.part << 16)
  const vec2u high = PACKED(high), middle = PACKED(middle), low = PACKED(low);
  out += line * w.line_stride + four;
  out[0] = kIsFirst ? high : low;
  out[w.term_stride] = middle;
  out[2 * w.term_stride] = kIsFirst ? low : high;
  out[3 * w.term_stride] = kIsFirst ? high : middle;
  out[4 * w.term_stride] = kIsFirst ? middle : high;
  out[5 * w.term_stride] = PACKED(leading);
}

DEVICE Window window_at(const u32* words) {
  return {words[0], words[1], words[2], words[3], words[4], words[5], words[6], words[7]};
}

// The bindings are each factor and its parts. The words are both windows, and the number of
// workgroups for the first.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const u32 of_first = arguments.words[16];
  if (workgroup() < of_first) {
    split<true>(static_cast<const vec4f*>(arguments.bindings[0]),
                static_cast<vec2u*>(arguments.bindings[1]), window_at(arguments.words),
                workgroup() * WG + threadIdx.x);
  } else {
    split<false>(static_cast<const vec4f*>(arguments.bindings[2]),
                 static_cast<vec2u*>(arguments.bindings[3]), window_at(arguments.words + 8),
                 (workgroup() - of_first) * WG + threadIdx.x);
  }
}
