// Converts elements of type s0 to type s1, in the numbers of ElementType. If s2 is set, an element
// that is not an integer from s3 to s4 becomes s5. If s6 is set, the third operand receives NaN for
// such an element, and else 0.
const TYPE_F32: u32 = 0u;
const TYPE_I64: u32 = 3u;

fn visit(at: At) {
  var word = first_words[at.a];
  var fits = true;
  if (p.s0 == TYPE_F32) {
    let x = bitcast<f32>(word);
    let size = word & 0x7FFFFFFFu;  // the bits of 1 and 2^24 follow
    fits = size == 0u || (size >= 0x3F800000u && size <= 0x4B800000u && x == floor(x));
    word = bitcast<u32>(i32(select(0.0, x, fits)));
  }

  if (p.s2 != 0u) {
    let number = bitcast<i32>(word);
    fits = fits && number >= bitcast<i32>(p.s3) && number <= bitcast<i32>(p.s4);
    word = select(p.s5, word, fits);
  }
  if (p.s6 != 0u) { third_words[at.c] = select(0x7FC00000u, 0u, fits); }

  if (p.s1 == TYPE_F32) { word = bitcast<u32>(f32(bitcast<i32>(word))); }
  result[at.to] = word;
  if (p.s1 == TYPE_I64) { result[at.to + 1u] = first_words[at.a + 1u]; }
}
