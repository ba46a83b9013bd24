// Lists of row numbers: grouping them by row in linear time, and prefetching their rows.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

namespace spiraltorch {

/// Prefetches the beginning of a row. The hardware prefetcher loads the rest.
inline void prefetch_row(const float* row, std::int64_t cols) {
  __builtin_prefetch(row);
  __builtin_prefetch(row + std::min<std::int64_t>(cols, 32) - 1);
  __asm__ volatile("");  // otherwise GCC removes calls of functions that only prefetch
}

/// The indices into a list of rows, sorted by row and then by index.
struct RowGroups {
  std::vector<std::int64_t> rows;    ///< the distinct rows
  std::vector<std::int64_t> starts;  ///< each group's offset in `order`, then the final end
  std::vector<std::int64_t> order;

  [[nodiscard]] std::int64_t size() const { return std::ssize(rows); }
  [[nodiscard]] std::span<const std::int64_t> positions(std::int64_t group) const {
    const std::int64_t* start = starts.data() + group;
    return {order.data() + start[0], order.data() + start[1]};
  }
};

/// Groups by radix sort, with a radix of about the list's length. Rows must not be negative.
template <class Index>
[[nodiscard]] RowGroups group_by_row(const Index* rows, std::int64_t count) {
  const auto length = static_cast<std::size_t>(count);
  RowGroups out{.rows = {}, .starts = {}, .order = std::vector<std::int64_t>(length)};
  std::iota(out.order.begin(), out.order.end(), std::int64_t{0});

  if (!std::is_sorted(rows, rows + count)) {
    const auto width = [](auto n) { return 64 - std::countl_zero(static_cast<std::uint64_t>(n)); };
    const int bits = width(*std::max_element(rows, rows + count));
    const int passes = (bits + width(count) + 1) / (width(count) + 2);
    const int digit = (bits + passes - 1) / passes;
    std::vector<std::int64_t> sorted(length);
    for (int shift = 0; shift < bits; shift += digit) {
      std::vector<std::size_t> next((std::size_t{1} << digit) + 1);
      const auto key = [rows, shift, mask = next.size() - 2](std::int64_t i) {
        return static_cast<std::size_t>(rows[i] >> shift) & mask;
      };
      for (std::int64_t i = 0; i < count; ++i) ++next[key(i) + 1];
      std::partial_sum(next.begin(), next.end(), next.begin());
      for (const std::int64_t i : out.order) sorted[next[key(i)]++] = i;
      out.order.swap(sorted);
    }
  }

  // Write every entry, but advance only if it begins a group. A branch would be mispredicted.
  out.rows.resize(length);
  out.starts.resize(length + 1);
  std::size_t groups = 0;
  std::int64_t last = -1;
  for (std::size_t i = 0; i < length; ++i) {
    const std::int64_t row = rows[out.order[i]];
    out.rows[groups] = row;
    out.starts[groups] = static_cast<std::int64_t>(i);
    groups += row != last ? 1 : 0;
    last = row;
  }
  out.starts[groups] = count;
  out.rows.resize(groups);
  return out;
}

}  // namespace spiraltorch
