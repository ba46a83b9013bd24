#include "conformance.hpp"

using namespace conformance;
using spiraltorch::OpId;

namespace {

void check_attention(const Words& offsets, std::int64_t heads, std::int64_t width) {
  CAPTURE(width);
  const std::int64_t rows = offsets.back(), dim = heads * width, count = std::ssize(offsets);
  std::int64_t longest = 0;
  for (std::size_t s = 1; s < offsets.size(); ++s) {
    longest = std::max<std::int64_t>(longest, offsets[s] - offsets[s - 1]);
  }
  std::vector<In> in{normal(rows, 3 * dim, 1),
                     {1, count, offsets, count, 1, spiraltorch::ElementType::i32}};
  for (const std::int64_t causal : {0, 1}) {
    CAPTURE(causal);
    const auto compare = [&](OpId op, const std::vector<Out>& out) {
      auto want = run(kCpu, op, in, out, {}, {heads, causal, longest});
      const auto got = run(kGpu, op, in, out, {}, {heads, causal, longest});
      for (std::size_t i = 0; i < out.size(); ++i) {
        check_close(as_floats(got[i]), as_floats(want[i]), 5e-6, 5e-6);
      }
      return want;
    };
    in.resize(2);
    const auto saved = compare(OpId::attention, {{{rows, dim}}, {{heads, rows}}});
    in.insert(in.end(),
              {{rows, dim, saved[0], dim}, {heads, rows, saved[1], rows}, normal(rows, dim, 2)});
    compare(OpId::attention_grad, {{{rows, 3 * dim}}});
  }
}

}  // namespace

TEST_CASE("attention: ragged sequences in small and large tiles") {
  if (!adapter_here()) return;
  check_attention({0, 1, 4, 36, 69, 70}, 2, 5);
  check_attention({0, 67, 70}, 1, 66);
}

TEST_CASE("attention: other keys than queries, and appending to a cache") {
  if (!adapter_here()) return;
  constexpr auto kIndex = spiraltorch::ElementType::i32;
  const Words offsets{0, 1, 36, 39, 0, 40, 77, 80, 40, 77, 80, 0};
  const std::int64_t rows = 39, keys = 80, heads = 2, dim = 10;
  for (const std::int64_t causal : {0, 1}) {
    CAPTURE(causal);
    const auto compare = [&](OpId op, const std::vector<In>& in, const std::vector<Out>& out) {
      auto want = run(kCpu, op, in, out, {}, {heads, causal, 35});
      const auto got = run(kGpu, op, in, out, {}, {heads, causal, 35});
      for (std::size_t i = 0; i < out.size(); ++i) {
        check_close(as_floats(got[i]), as_floats(want[i]), 5e-6, 5e-6);
      }
      return want;
    };
    const In q = normal(rows, dim, 1), kv = normal(keys, 2 * dim, 2);
    const In spans{3, 4, offsets, 4, 1, kIndex};
    const auto saved = compare(OpId::attention, {q, spans, kv}, {{{rows, dim}}, {{heads, rows}}});
    compare(OpId::attention_grad,
            {q,
             spans,
             {rows, dim, saved[0], dim},
             {heads, rows, saved[1], rows},
             normal(rows, dim, 3),
             kv},
            {{{rows, dim}}, {{keys, 2 * dim}}});
    compare(OpId::attention_append, {normal(rows, 3 * dim, 4), spans}, {{{keys, 2 * dim}}});
  }
}
