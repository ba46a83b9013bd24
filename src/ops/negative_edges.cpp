// Samples the positions that a sparse matrix lacks: the negative examples of link prediction.
#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/checks.hpp"
#include "ops/sparse_pattern.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/ops/sparse.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

// If fewer than one position in this many is free, the free positions are listed instead of found
// by rejection sampling.
constexpr std::int64_t kMostTries = 8;

// A number below `bound` from 64 random bits; the bias is below bound/2⁶⁴.
std::int64_t uniform_below(std::uint32_t high, std::uint32_t low, std::int64_t bound) {
  const auto n = static_cast<std::uint64_t>(bound);
  return static_cast<std::int64_t>((high * n + ((low * n) >> 32U)) >> 32U);
}

bool is_free_position(const detail::SparsePattern& pattern, std::int64_t row, std::int64_t col) {
  if (row == col && pattern.shape.rows == pattern.shape.cols) return false;
  const auto columns = pattern.columns_of(row);
  return !std::binary_search(columns.begin(), columns.end(), col);
}

// Lists all free positions of a nearly full matrix, and none if rejection sampling is fast enough.
std::vector<SparseMatrix::NodePair> listed_free_positions(const detail::SparsePattern& pattern) {
  const Shape shape = pattern.shape;
  const std::int64_t taken = pattern.entries() + (shape.rows == shape.cols ? shape.rows : 0);
  std::vector<SparseMatrix::NodePair> free;
  if (shape.size() - taken > shape.size() / kMostTries) return free;

  for (std::int64_t i = 0; i < shape.rows; ++i) {
    for (std::int64_t j = 0; j < shape.cols; ++j) {
      if (is_free_position(pattern, i, j)) free.emplace_back(i, j);
    }
  }
  require(!free.empty(), Errc::invalid_value, "sample_negative_edges",
          "the graph is complete: every pair of nodes has an edge");
  return free;
}

}  // namespace

std::uint64_t detail::seed_or_drawn(std::optional<std::uint64_t> seed) {
  if (seed) return *seed;
  const PhiloxState start = reserve_random_words(4);
  const PhiloxBlock words = philox_block(start.seed, start.block);
  return std::uint64_t{words[0]} << 32U | words[1];
}

IndexTensor SparseMatrix::sample_negative_edges(std::int64_t count,
                                                std::optional<std::uint64_t> seed) const {
  check_count("sample_negative_edges", "count", count, 0);
  const std::vector<NodePair> listed = listed_free_positions(*pattern_);
  const IndexTensor out = IndexTensor::empty(count, 2, ElementType::i32);
  auto* const pairs = static_cast<std::int32_t*>(host_view(*out.buffer()));

  // Each sample and attempt has its own Philox counter, so results do not depend on threads.
  const PhiloxState start =
      seed ? PhiloxState{*seed, 0} : reserve_random_words(4 * static_cast<std::uint64_t>(count));
  const auto draw = [&, shape = shape()](std::int64_t i) -> NodePair {
    for (std::uint32_t attempt = 0;; ++attempt) {
      const PhiloxBlock words =
          philox_block(start.seed, start.block + static_cast<std::uint64_t>(i), attempt);
      if (!listed.empty()) {
        return listed[static_cast<std::size_t>(
            uniform_below(words[0], words[1], std::ssize(listed)))];
      }
      const std::int64_t row = uniform_below(words[0], words[1], shape.rows);
      const std::int64_t col = uniform_below(words[2], words[3], shape.cols);
      if (is_free_position(*pattern_, row, col)) return {row, col};
    }
  };

  parallel_for(count, 4096, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const auto [row, col] = draw(i);
      pairs[2 * i] = static_cast<std::int32_t>(row);
      pairs[2 * i + 1] = static_cast<std::int32_t>(col);
    }
  });
  return out.to(device());
}

}  // namespace spiraltorch
