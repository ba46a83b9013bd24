// Writes i·s0 + j·s1 + index·s2, which is below 2^32. The result has two words if s3 is set.
fn visit(at: At) {
  result[at.to] = at.i * p.s0 + at.j * p.s1 + first_words[at.a] * p.s2;
  if (p.s3 != 0u) { result[at.to + 1u] = 0u; }
}
