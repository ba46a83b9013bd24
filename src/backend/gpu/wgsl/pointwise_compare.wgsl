// Writes 1.0 where the relation s0 holds, and else 0.0. Integer keys keep subnormal numbers apart.
fn visit(at: At) {
  let a = value_key(first_words[at.a]);
  let b = value_key(second_words[at.b]);
  var outcome = select(select(4u, 2u, a == b), 1u, a < b);
  if (max(a, b) == 0xFFFFFFFFu) { outcome = 8u; }
  result[at.to] = select(0u, 0x3F800000u, (outcome & p.s0) != 0u);
}
