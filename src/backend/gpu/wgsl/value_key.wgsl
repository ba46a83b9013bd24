// The key of order_key.wgsl, but the same for both zeros.
fn value_key(bits: u32) -> u32 {
  return order_key(select(bits, 0u, bits == 0x80000000u));
}
