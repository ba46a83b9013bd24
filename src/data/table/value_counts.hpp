// Counts the distinct texts of a column.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

namespace spiraltorch::table {

/// A hash table with open addressing. Unlike `std::unordered_map`, it allocates no node for each
/// text, which matters for measurements, where nearly all texts differ.
class ValueCounts {
 public:
  using Values = std::vector<std::pair<std::string_view, std::size_t>>;

  /// At most `most` texts may be added.
  explicit ValueCounts(std::size_t most) : slots_(std::bit_ceil(2 * most + 1)) {}

  void add(std::string_view text) {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = std::hash<std::string_view>()(text) & mask;
    while (slots_[at] != 0 && values_[slots_[at] - 1].first != text) at = (at + 1) & mask;
    if (slots_[at] == 0) {
      values_.emplace_back(text, 0);
      slots_[at] = static_cast<std::uint32_t>(values_.size());
    }
    ++values_[slots_[at] - 1].second;
  }

  /// Returns the texts in order of first appearance, each with its count.
  [[nodiscard]] Values values() && { return std::move(values_); }

 private:
  std::vector<std::uint32_t> slots_;  // an index into `values_` plus 1, or 0 for a free slot
  Values values_;
};

}  // namespace spiraltorch::table
