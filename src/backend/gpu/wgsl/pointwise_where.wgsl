// Selects the second operand where the first is not 0, and else the third. −0 becomes +0.
fn visit(at: At) {
  let word = select(third_words[at.c], second_words[at.b], first_words[at.a] != 0u);
  result[at.to] = select(word, 0u, word == 0x80000000u);
}
