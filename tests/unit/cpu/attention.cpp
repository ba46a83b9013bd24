#include "spiraltorch/ops/attention.hpp"

#include <algorithm>
#include <cmath>

#include "kernel_test.hpp"

using namespace spiraltorch;
using namespace kernel_test;

namespace {

constexpr std::int64_t kHeads = 6, kKeyHeads = 3, kWidth = 50;

// The softmax of one head's scores over the keys [first, end), times the values, in double.
std::vector<double> attended(const float* query, const Matrix& k, const Matrix& v,
                             std::array<std::int64_t, 2> keys, std::int64_t column) {
  std::vector<double> scores, out(kWidth);
  for (std::int64_t j = keys[0]; j < keys[1]; ++j) {
    double score = 0;
    for (std::int64_t c = 0; c < kWidth; ++c) score += double{query[c]} * k.at(j, column + c);
    scores.push_back(score / std::sqrt(double{kWidth}));
  }
  const double top = std::ranges::max(scores);
  double sum = 0;
  for (const double score : scores) sum += std::exp(score - top);
  for (std::int64_t j = keys[0]; j < keys[1]; ++j) {
    const double weight = std::exp(scores.data()[j - keys[0]] - top) / sum;
    for (std::int64_t c = 0; c < kWidth; ++c) out.data()[c] += weight * v.at(j, column + c);
  }
  return out;
}

void check_single_queries(const std::vector<std::int64_t>& lengths, const Matrix& q,
                          const Matrix& k) {
  const Matrix v = random_matrix(k.rows, k.cols, 3);
  const auto tensor = [](const Matrix& m) { return Tensor(m.rows, m.cols, std::span(m.values)); };
  const SequenceScope queries(Sequences::uniform(q.rows, 1));
  const ops::AttentionOptions options{
      .heads = kHeads, .key_lengths = Sequences(lengths), .kv_heads = kKeyHeads};
  every_level([&] { return ops::attention(tensor(q), tensor(k), tensor(v), options).data(); },
              [&](const std::vector<float>& got) {
                for (std::int64_t s = 0, first = 0; s < q.rows; first += lengths.data()[s++]) {
                  for (std::int64_t h = 0; h < kHeads; ++h) {
                    const std::int64_t at = s * q.cols + h * kWidth;
                    const auto wanted =
                        attended(q.values.data() + at, k, v, {first, first + lengths.data()[s]},
                                 h / 2 * kWidth);
                    for (std::int64_t c = 0; c < kWidth; ++c) {
                      REQUIRE(std::abs(got.data()[at + c] - wanted.data()[c]) < 2e-5);
                    }
                  }
                }
              });
}

}  // namespace

TEST_CASE("single queries attend to blocks of keys as to all of them, on any number of threads") {
  const Matrix q = random_matrix(4, kHeads * kWidth, 1, 3);
  check_single_queries({1, 128, 129, 700}, q, random_matrix(958, kKeyHeads * kWidth, 2));
  check_single_queries({500}, random_matrix(1, q.cols, 1), random_matrix(500, q.cols / 2, 2));
}

TEST_CASE("blocks of keys with equal huge scores count by their sizes") {
  const auto filled = [](std::int64_t rows, std::int64_t cols) {
    return Matrix{rows, cols, std::vector<float>(static_cast<std::size_t>(rows * cols), 4096)};
  };
  check_single_queries({257}, filled(1, kHeads * kWidth), filled(257, kKeyHeads * kWidth));
}
