#include "ops/sparse_pattern.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/process_limits.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::detail {
namespace {

template <class T>
std::span<T> host_elements(const IndexTensor& x) {
  return {static_cast<T*>(host_view(*x.buffer())), static_cast<std::size_t>(x.size())};
}

IndexTensor new_index_row(std::int64_t length) {
  return IndexTensor::empty(1, length, ElementType::i32);
}

// Every row has an offset of eight bytes, even an empty one. They may take a quarter of the memory.
void check_offsets_fit(std::int64_t rows) {
  static const std::int64_t most = usable_memory() / 4 / 8;
  if (rows <= most) return;
  fail(Errc::out_of_memory, "SparseMatrix",
       text("got an axis of ", rows, ", expected at most ", most,
            " for this machine's memory: number the nodes from 0 without gaps"));
}

}  // namespace

CompressedPositions compress_positions(Shape shape, std::span<const std::int64_t> rows,
                                       std::span<const std::int64_t> cols, DeviceId device) {
  check_offsets_fit(shape.rows);
  auto pattern = std::make_shared<SparsePattern>();
  pattern->shape = shape;
  pattern->offsets = IndexTensor::empty(1, shape.rows + 1, ElementType::i64);
  const auto offsets = host_elements<std::int64_t>(pattern->offsets);

  // Group (column, given position) by row, by counting. Then offsets[i] is the end of row i.
  std::ranges::fill(offsets, 0);
  for (const std::int64_t row : rows) ++offsets[static_cast<std::size_t>(row) + 1];
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  std::vector<std::pair<std::int32_t, std::int32_t>> grouped(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto place = static_cast<std::size_t>(offsets[static_cast<std::size_t>(rows[i])]++);
    grouped[place] = {static_cast<std::int32_t>(cols[i]), static_cast<std::int32_t>(i)};
  }

  // Sort each row, and give one entry to each of its distinct columns.
  const IndexTensor entry_of = new_index_row(std::ssize(rows));
  const auto entries = host_elements<std::int32_t>(entry_of);
  std::vector<std::int64_t> entry_rows;
  std::vector<std::int64_t> entry_cols;
  auto first = grouped.begin();
  for (std::int64_t row = 0; row < shape.rows; ++row) {
    if (row % 4096 == 0) check_interrupt();
    std::int64_t& offset = offsets[static_cast<std::size_t>(row)];
    const auto last = grouped.begin() + std::exchange(offset, std::ssize(entry_cols));
    std::sort(first, last);
    for (auto at = first; at != last; ++at) {
      if (at == first || at->first != entry_cols.back()) {
        entry_rows.push_back(row);
        entry_cols.push_back(at->first);
      }
      entries[static_cast<std::size_t>(at->second)] =
          static_cast<std::int32_t>(entry_cols.size() - 1);
    }
    first = last;
  }
  const std::int64_t count = offsets.back() = std::ssize(entry_cols);

  pattern->host_columns = IndexTensor::from_values(1, count, entry_cols, ElementType::i32, {});
  pattern->columns = pattern->host_columns.to(device);
  pattern->rows = IndexTensor::from_values(1, count, entry_rows, ElementType::i32, device);
  return {std::move(pattern), entry_of};
}

std::span<const std::int32_t> SparsePattern::columns_of(std::int64_t row) const {
  const auto ends =
      host_elements<const std::int64_t>(offsets).subspan(static_cast<std::size_t>(row));
  const auto all = host_elements<const std::int32_t>(host_columns);
  return {all.begin() + ends[0], all.begin() + ends[1]};
}

std::shared_ptr<const SparsePattern> SparsePattern::to(DeviceId device) const {
  auto out = std::make_shared<SparsePattern>();
  out->shape = shape;
  out->offsets = offsets;
  out->host_columns = host_columns;
  out->rows = rows.to(device);
  out->columns = host_columns.to(device);
  return out;
}

const SparsePattern::Transposed& SparsePattern::transposed() const {
  return transposed_.get([this] {
    auto [pattern, entry_of] = compress_positions({shape.cols, shape.rows}, host_columns.data(),
                                                  rows.data(), rows.device());
    const IndexTensor order = new_index_row(entries());
    const auto inverse = host_elements<std::int32_t>(order);
    std::int32_t original = 0;
    for (const std::int32_t entry : host_elements<const std::int32_t>(entry_of)) {
      inverse[static_cast<std::size_t>(entry)] = original++;
    }
    return Transposed{std::move(pattern), order.to(rows.device())};
  });
}

const std::vector<IndexTensor>& SparsePattern::rotations() const {
  return rotations_.get([this] {
    std::int64_t longest = 0;
    for (std::int64_t i = 0; i < shape.rows; ++i)
      longest = std::max(longest, std::ssize(columns_of(i)));

    std::vector<IndexTensor> tables;
    for (std::int64_t step = 1; step < longest; step *= 2) {
      std::vector<std::int64_t> table;
      for (std::int64_t i = 0; i < shape.rows; ++i) {
        const std::int64_t first = std::ssize(table);
        const std::int64_t length = std::ssize(columns_of(i));
        for (std::int64_t j = 0; j < length; ++j) table.push_back(first + (j + step) % length);
      }
      tables.push_back(
          IndexTensor::from_values(1, entries(), table, ElementType::i32, rows.device()));
    }
    return tables;
  });
}

}  // namespace spiraltorch::detail
