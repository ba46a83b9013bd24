// Ranks of true rows among all rows of a table, a batch of queries at a time.
#include <algorithm>
#include <limits>
#include <span>
#include <vector>

#include "base/checks.hpp"
#include "ops/sampled_pairs.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampled.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"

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

// `known` is sorted and has no duplicates.
float rank_of(Example example, std::span<const float> scores, const std::vector<Example>& known) {
  const float own = scores.data()[example.back()];
  const auto halves = [own](float other) { return (other > own ? 1 : 0) + (other >= own ? 1 : 0); };
  std::int64_t ahead = -halves(own);
  for (const float other : scores) ahead += halves(other);
  const auto [first, last] = std::equal_range(known.begin(), known.end(), example, has_lower_query);
  for (const Example same : std::span(first, last)) {
    if (same.back() != example.back()) ahead -= halves(scores.data()[same.back()]);
  }
  return 1.0F + 0.5F * static_cast<float>(ahead);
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
    std::vector<std::int64_t> queries;
    for (const Example test : std::span(tests.data() + first, tests.data() + first + n)) {
      queries.insert(queries.end(), test.begin(), test.end() - 1);
    }
    const Tensor scores =
        score(IndexTensor::from_values(n, cols - 1, queries, examples.type(), examples.device()));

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

    const auto values = scores.host();
    parallel_for(n, 1 + 65536 / count, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) {
        const float* row = values.get() + i * count;
        elements_of(ranks)[first + i] =
            rank_of(tests.data()[first + i], {row, row + count}, filter);
      }
    });
  }
  return ranks;
}

}  // namespace spiraltorch::ops
