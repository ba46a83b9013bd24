// The operands of a metric's kernel. An element of `probe` is NaN if its part of the batch is
// invalid, and otherwise 0. Needs bits.wgsl and pair.wgsl.
@group(0) @binding(1) var<storage, read_write> predictions: array<f32>;
@group(0) @binding(2) var<storage, read_write> targets: array<f32>;
@group(0) @binding(3) var<storage, read_write> weights: array<f32>;
@group(0) @binding(4) var<storage, read_write> records: array<u32>;
@group(0) @binding(5) var<storage, read_write> probe: array<u32>;

const INVALID: u32 = 0x7fc00000u;

fn weight_of(row: u32) -> f32 {
  if (p.has_weights == 0u) { return 1.0; }
  return weights[row];
}

fn is_negative(x: f32) -> bool { return bitcast<u32>(x) > 0x80000000u; }
fn is_weight(w: f32) -> bool { return is_finite(w) && !is_negative(w); }

// Keys are ordered as their numbers are, and both zeros have the same key.
fn key_of(x: f32) -> u32 {
  let bits = bitcast<u32>(x);
  return select(bits | 0x80000000u, ~bits, is_negative(x));
}
fn number_of_key(key: u32) -> f32 {
  return bitcast<f32>(select(~key, key & 0x7fffffffu, key >= 0x80000000u));
}

// Stores value·2^power as a float64 in two words.
fn store_double(at: u32, value: Pair, power: i32) {
  let bits = f64_bits(value.x, value.y);
  let is_zero = (bits.y & 0x7ff00000u) == 0u;
  records[at] = bits.x;
  records[at + 1u] = bits.y + select(bitcast<u32>(power) << 20u, 0u, is_zero);
}
