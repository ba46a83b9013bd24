// Divides the first complex number by the second, or the other way round if s0 is set. If s1 is
// set, the second is (s2 + i·s3)·2^s4 instead of an operand.

fn size_bits(z: vec2<f32>) -> u32 {
  return max(bitcast<u32>(z.x) & 0x7FFFFFFFu, bitcast<u32>(z.y) & 0x7FFFFFFFu);
}

// Returns u times the conjugate of v. The products are exact, so their sums may cancel.
fn with_conjugate(u: vec2<f32>, v: vec2<f32>) -> vec2<f32> {
  let none = vec2<f32>(0.0);
  return vec2<f32>(sum_value(sum_add_product(sum_add_product(none, u.x, v.x), u.y, v.y)),
                   sum_value(sum_add_product(sum_add_product(none, u.y, v.x), -u.x, v.y)));
}

fn times_infinity(x: f32, sign: u32) -> f32 {
  if (is_nan(x) || x == 0.0) { return nan_value(); }
  return with_sign(inf_value(), sign_bit(x) ^ sign);
}

// Replaces the infinite parts of a number by ±1, and the others by ±0.
fn direction(z: vec2<f32>) -> vec2<f32> {
  return vec2<f32>(with_sign(select(0.0, 1.0, is_inf(z.x)), sign_bit(z.x)),
                   with_sign(select(0.0, 1.0, is_inf(z.y)), sign_bit(z.y)));
}

// Divides by zero and with infinities as Annex G of the C standard does.
fn special_quotient(u: vec2<f32>, v: vec2<f32>) -> vec2<f32> {
  if (size_bits(v) == 0u) {
    return vec2<f32>(times_infinity(u.x, sign_bit(v.x)), times_infinity(u.y, sign_bit(v.x)));
  }
  if ((is_inf(u.x) || is_inf(u.y)) && size_bits(v) < 0x7F800000u) {
    let w = with_conjugate(direction(u), v);
    return vec2<f32>(times_infinity(w.x, 0u), times_infinity(w.y, 0u));
  }
  if ((is_inf(v.x) || is_inf(v.y)) && size_bits(u) < 0x7F800000u) {
    let w = with_conjugate(u, direction(v));
    return vec2<f32>(with_sign(0.0, sign_bit(w.x)), with_sign(0.0, sign_bit(w.y)));
  }
  return vec2<f32>(nan_value());
}

// Returns 2^exponent·u/v. Both numbers are scaled to about 1 first, so that no square overflows.
fn quotient(u: vec2<f32>, v: vec2<f32>, exponent: i32) -> vec2<f32> {
  if (size_bits(v) == 0u || max(size_bits(u), size_bits(v)) >= 0x7F800000u) {
    return special_quotient(u, v);
  }
  let of_u = i32(size_bits(u) >> 23u) - 127;
  let of_v = i32(size_bits(v) >> 23u) - 127;
  let below = vec2<f32>(scaled(v.x, -of_v), scaled(v.y, -of_v));
  let above = with_conjugate(vec2<f32>(scaled(u.x, -of_u), scaled(u.y, -of_u)), below);
  let square = with_conjugate(below, below).x;
  let power = exponent + of_u - of_v;
  return vec2<f32>(scaled(above.x / square, power), scaled(above.y / square, power));
}

fn visit(at: At) {
  let u = vec2<f32>(bitcast<f32>(first_words[at.a]), bitcast<f32>(first_words[at.a + 1u]));
  var v = vec2<f32>(bitcast<f32>(p.s2), bitcast<f32>(p.s3));
  if (p.s1 == 0u) {
    v = vec2<f32>(bitcast<f32>(second_words[at.b]), bitcast<f32>(second_words[at.b + 1u]));
  }
  let exponent = bitcast<i32>(p.s4);
  var z = vec2<f32>(0.0);
  if (p.s0 == 0u) { z = quotient(u, v, -exponent); } else { z = quotient(v, u, exponent); }
  result[at.to] = bitcast<u32>(z.x);
  result[at.to + 1u] = bitcast<u32>(z.y);
}
