// Ranks of true rows among all rows of a table, a batch of queries at a time.
#include <algorithm>
#include <cmath>
#include <limits>
#include <span>
#include <vector>

#include "base/checks.hpp"
#include "ops/sampled_pairs.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampled.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/device_mask.hpp"

namespace spiraltorch::ops {
namespace {

constexpr std::string_view kFilteredRanks = "filtered_ranks";

using Example = std::span<const std::int64_t>;  // a query, and then its true row

bool has_lower_query(Example a, Example b) {
  return std::ranges::lexicographical_compare(a.first(a.size() - 1), b.first(b.size() - 1));
}

std::vector<Example> examples_in(const std::vector<std::int64_t>& numbers, std::int64_t cols) {
  std::vector<Example> out;
  for (auto at = numbers.begin(); at != numbers.end(); at += cols) out.emplace_back(at, at + cols);
  return out;
}

void check_true_rows(std::string_view what, std::span<const Example> examples, std::int64_t count) {
  for (const Example example : examples) {
    if (example.back() >= 0 && example.back() < count) continue;
    fail(Errc::out_of_range, kFilteredRanks,
         text(what, ", last column: got ", example.back(), ", expected one of the ", count,
              " rows that have a score"));
  }
}

// Counts 2 for a score above `own`, and 1 for a tie.
std::int64_t halves(float other, float own) {
  return (other > own ? 1 : 0) + (other >= own ? 1 : 0);
}

// Calls `visit` with the example's true row, and then with the other known rows of its query.
// `known` is sorted and has no duplicates.
template <class Visit>
void each_left_out(Example example, const std::vector<Example>& known, const Visit& visit) {
  visit(example.back());
  const auto [first, last] = std::equal_range(known.begin(), known.end(), example, has_lower_query);
  for (const Example same : std::span(first, last)) {
    if (same.back() != example.back()) visit(same.back());
  }
}

float rank_after(std::int64_t halves_ahead) {
  return 1.0F + 0.5F * static_cast<float>(halves_ahead);
}

void rank_on_host(std::span<const Example> tests, const Tensor& scores,
                  const std::vector<Example>& known, float* ranks) {
  const std::int64_t count = scores.cols();
  parallel_for(scores.rows(), 1 + 65536 / count, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const float* row = elements_of(scores) + i * count;
      const float own = row[tests.data()[i].back()];
      std::int64_t ahead = 0;
      for (const float other : std::span(row, row + count)) ahead += halves(other, own);
      each_left_out(tests.data()[i], known, [&](std::int64_t k) { ahead -= halves(row[k], own); });
      ranks[i] = rank_after(ahead);
    }
  });
}

// The GPU counts the scores ahead. The host reads these counts and the scores that are left out.
void rank_on_gpu(std::span<const Example> tests, const Tensor& scores,
                 const std::vector<Example>& known, float* ranks) {
  const std::int64_t n = scores.rows();
  std::vector<std::int64_t> positions;  // first those of the true rows
  std::vector<std::int64_t> owners;
  positions.reserve(static_cast<std::size_t>(n));
  for (std::int64_t i = 0; i < n; ++i) {
    positions.push_back(i * scores.cols() + tests.data()[i].back());
  }
  for (std::int64_t i = 0; i < n; ++i) {
    each_left_out(tests.data()[i], known, [&](std::int64_t k) {
      positions.push_back(i * scores.cols() + k);
      owners.push_back(i);
    });
  }

  const DeviceId device = scores.device();
  const Tensor picked = take(scores, IndexTensor::from_values(1, std::ssize(positions), positions,
                                                              ElementType::i64, device))
                            .reshape(-1, 1);
  const Tensor own = picked.slice({.stop = n}, {});
  const Tensor above = sum(detail::flags_on(greater(scores, own), device), Axis::cols);
  const Tensor not_below = sum(detail::flags_on(greater_equal(scores, own), device), Axis::cols);
  const std::vector<float> all = Tensor::cat_rows({above, not_below, picked}).data();

  const float* own_scores = all.data() + 2 * n;
  const float* left_out = own_scores + n;
  std::vector<std::int64_t> ahead(tests.size());
  for (const std::int64_t i : owners) ahead.data()[i] -= halves(*left_out++, own_scores[i]);
  for (std::int64_t i = 0; i < n; ++i) {
    ranks[i] =
        rank_after(ahead.data()[i] + std::llround(all.data()[i]) + std::llround(all.data()[n + i]));
  }
}

}  // namespace

Tensor filtered_ranks(const ScoreRows& score, const IndexTensor& examples, const IndexTensor& known,
                      std::int64_t batch_size) {
  const std::int64_t cols = examples.cols();
  check_count(kFilteredRanks, "batch_size", batch_size, 1,
              std::numeric_limits<std::int32_t>::max());
  require(score != nullptr, Errc::invalid_value, kFilteredRanks, "score: got no function");
  if (cols < 2 || (known.size() > 0 && known.cols() != cols)) {
    fail(Errc::shape_mismatch, kFilteredRanks,
         text("examples and known: got shapes ", to_text(examples.shape()), " and ",
              to_text(known.shape()), ", expected rows of a query and then its true row in both"));
  }

  // Sort the known examples, so that those of one query are adjacent.
  const std::vector<std::int64_t> numbers = examples.data();
  const std::vector<std::int64_t> known_numbers = known.data();
  const std::vector<Example> tests = examples_in(numbers, cols);
  std::vector<Example> filter = examples_in(known_numbers, cols);
  std::ranges::sort(filter, std::ranges::lexicographical_compare);
  filter.erase(std::unique(filter.begin(), filter.end(), std::ranges::equal), filter.end());

  const NoGrad guard;
  Tensor ranks = Tensor::empty(examples.rows(), 1);
  for (std::int64_t first = 0, count = 0; first < examples.rows(); first += batch_size) {
    const std::int64_t n = std::min(batch_size, examples.rows() - first);
    const std::span batch(tests.data() + first, tests.data() + first + n);
    std::vector<std::int64_t> queries;
    for (const Example test : batch) {
      queries.insert(queries.end(), test.begin(), test.end() - 1);
    }
    const Tensor scores =
        score(IndexTensor::from_values(n, cols - 1, queries, examples.type(), examples.device()));

    detail::check_matrices(kFilteredRanks, scores);

    // The first batch determines how many rows the table has.
    if (first == 0) count = scores.cols();
    check_same_shape(kFilteredRanks, "the result of score", scores.shape(), {n, count});
    if (first == 0) check_true_rows("examples", tests, count);
    if (first == 0) check_true_rows("known", filter, count);
    if (const std::int64_t bad = first_non_finite(scores, true); bad >= 0) {
      fail(Errc::non_finite, kFilteredRanks,
           text("score of example ", first + bad / count, " and row ", bad % count,
                ": got nan, expected a number"));
    }

    const auto rank = scores.device().is_cpu() ? rank_on_host : rank_on_gpu;
    rank(batch, scores, filter, elements_of(ranks) + first);
  }
  return ranks;
}

}  // namespace spiraltorch::ops
