// Tables for negative sampling on a GPU, which are computed once per training.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

// The largest number of links of any node.
namespace spiraltorch {

[[nodiscard]] inline std::int64_t most_linked_of(std::span<const std::int64_t> offsets) {
  std::int64_t most = 0;
  for (std::size_t i = 1; i < offsets.size(); ++i) {
    most = std::max(most, offsets[i] - offsets[i - 1]);
  }
  return most;
}

/// Returns how many 32-bit random words fall below `bound` when they are scaled to [0, `total`).
[[nodiscard]] inline std::uint64_t words_below(double bound, double total) {
  std::uint64_t low = 0;
  std::uint64_t high = std::uint64_t{1} << 32U;
  while (low < high) {
    const std::uint64_t middle = (low + high) / 2;
    if (static_cast<double>(middle) * 0x1p-32 * total < bound) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

/// Returns integer thresholds for inverse transform sampling that match the CPU's search in
/// doubles. Entry i is the largest random word that selects node i or an earlier node. The last
/// entry is an exception: it holds the first node that can be selected.
[[nodiscard]] inline std::vector<std::uint32_t> last_words_of(std::span<const double> cumulative) {
  std::vector<std::uint32_t> out(cumulative.size());
  for (std::size_t i = 0; i + 1 < out.size(); ++i) {
    const std::uint64_t below = words_below(cumulative[i], cumulative.back());
    out[i] = static_cast<std::uint32_t>(below - 1);
    if (below == 0) out.back() = static_cast<std::uint32_t>(i + 1);
  }
  return out;
}

}  // namespace spiraltorch
