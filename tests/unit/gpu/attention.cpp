#include "conformance.hpp"

using namespace conformance;
using spiraltorch::OpId;

namespace {

void check_attention(const Words& offsets, std::int64_t heads, std::int64_t width,
                     std::int64_t kv_heads) {
  CAPTURE(width);
  const std::int64_t rows = offsets.back(), dim = heads * width, count = std::ssize(offsets);
  const std::int64_t all = dim + 2 * kv_heads * width;
  std::int64_t longest = 0;
  for (std::size_t s = 1; s < offsets.size(); ++s) {
    longest = std::max<std::int64_t>(longest, offsets[s] - offsets[s - 1]);
  }
  std::vector<In> in{normal(rows, all, 1),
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
    compare(OpId::attention_grad, {{{rows, all}}});
  }
}

}  // namespace

TEST_CASE("attention: ragged sequences in small and large tiles") {
  if (!adapter_here()) return;
  check_attention({0, 1, 4, 36, 69, 70}, 2, 5, 2);
  check_attention({0, 67, 70}, 1, 66, 1);
}

TEST_CASE("attention: heads that share their keys") {
  if (!adapter_here()) return;
  check_attention({0, 1, 36, 39}, 6, 5, 2);
}

TEST_CASE("attention: rotated halves, beside columns that stay") {
  if (!adapter_here()) return;
  for (const std::int64_t half : {1, 11}) {
    const std::int64_t rows = 29, cols = 6 * half + 3;
    const std::vector<In> in{normal(rows, cols, 1), normal(rows, half, 2), normal(rows, half, 3)};
    const auto on = [&](auto device) {
      return as_floats(run(device, OpId::rotate_halves, in, {{{rows, cols}}}, {}, {4 * half})[0]);
    };
    check_close(on(kGpu), on(kCpu), 1e-6, 1e-6);
  }
}

TEST_CASE("attention: other keys than queries, and appending to a cache") {
  if (!adapter_here()) return;
  constexpr auto kIndex = spiraltorch::ElementType::i32;
  const Words offsets{0, 1, 36, 39, 0, 40, 77, 80, 40, 77, 80, 0};
  const std::int64_t rows = 39, keys = 80, heads = 2, dim = 10;
  for (const std::int64_t causal : {0, 1}) {
    const std::int64_t kv_cols = causal == 1 ? 2 * dim : dim;  // the heads may share their keys
    CAPTURE(causal);
    const auto compare = [&](OpId op, const std::vector<In>& in, const std::vector<Out>& out) {
      auto want = run(kCpu, op, in, out, {}, {heads, causal, 35});
      const auto got = run(kGpu, op, in, out, {}, {heads, causal, 35});
      for (std::size_t i = 0; i < out.size(); ++i) {
        check_close(as_floats(got[i]), as_floats(want[i]), 5e-6, 5e-6);
      }
      return want;
    };
    const In q = normal(rows, dim, 1), kv = normal(keys, kv_cols, 2);
    const In spans{3, 4, offsets, 4, 1, kIndex};
    const auto saved = compare(OpId::attention, {q, spans, kv}, {{{rows, dim}}, {{heads, rows}}});
    compare(OpId::attention_grad,
            {q,
             spans,
             {rows, dim, saved[0], dim},
             {heads, rows, saved[1], rows},
             normal(rows, dim, 3),
             kv},
            {{{rows, dim}}, {{keys, kv_cols}}});
    compare(OpId::attention_append, {normal(rows, dim + kv_cols, 4), spans}, {{{keys, kv_cols}}});
  }
}
