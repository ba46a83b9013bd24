// Uniform numbers u on [0, 1), or bound·(2u − 1) if s0 is not 0. The bound is then the 64-bit
// fraction (s0, s1) times 2^s2.

// Multiplies in integers, and rounds to 53 bits and then to 24, as the CPU's doubles do.
fn symmetric(k: u32) -> f32 {
  let is_negative = k < 0x800000u;
  let size = select(k - 0x800000u, 0x800000u - k, is_negative);
  if (size == 0u) { return 0.0; }

  // The product has the 96 bits (top, middle, bottom), and is shifted until its first bit is set.
  var shift = countLeadingZeros(size);
  let upper = wide_product(p.s0, size << shift);
  let lower = wide_product(p.s1, size << shift);
  var bottom = lower.x;
  var middle = upper.x + lower.y;
  var top = upper.y + u32(middle < upper.x);
  if (top < 0x80000000u) {
    top = (top << 1u) | (middle >> 31u);
    middle = (middle << 1u) | (bottom >> 31u);
    bottom = bottom << 1u;
    shift += 1u;
  }

  // Both roundings take a tie to the even neighbour.
  let tail = middle & 0x7FFu;
  let is_up = tail > 0x400u || (tail == 0x400u && (bottom != 0u || (middle & 0x800u) != 0u));
  let rest = ((top & 0xFFu) << 21u) + (middle >> 11u) + u32(is_up);
  let is_up_again = rest > 0x10000000u || (rest == 0x10000000u && (top & 0x100u) != 0u);
  let bits = ((p.s2 + 134u - shift) << 23u) + (top >> 8u) + u32(is_up_again);
  return bitcast<f32>(bits | select(0u, 0x80000000u, is_negative));
}

fn put(i: u32, k: u32) {
  if (p.s0 == 0u) { out[i] = f32(k) * 0x1p-24f; } else { out[i] = symmetric(k); }
}
