#include "ops/sparse_pattern.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/index.hpp"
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

// Checks that the row offsets, eight bytes even for an empty row, fit in a quarter of the memory.
void check_offsets_fit(std::int64_t rows) {
  static const std::int64_t most = usable_memory() / 4 / 8;
  if (rows <= most) return;
  fail(Errc::out_of_memory, "SparseMatrix",
       text("got an axis of ", rows, ", expected at most ", most,
            " for this machine's memory: number the nodes from 0 without gaps"));
}

}  // namespace

std::shared_ptr<const SparsePattern> compress_positions(Shape shape, const Positions& positions,
                                                        DeviceId device) {
  check_offsets_fit(shape.rows);
  auto pattern = std::make_shared<SparsePattern>();
  pattern->shape = shape;
  pattern->offsets = IndexTensor::empty(1, shape.rows + 1, ElementType::i64);
  const auto offsets = host_elements<std::int64_t>(pattern->offsets);

  // Group the columns by row with a counting sort. Then offsets[i] is the end of row i.
  std::ranges::fill(offsets, 0);
  positions([&](std::int64_t row, std::int64_t) { ++offsets[at(row) + 1]; });
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  require(offsets.back() <= INT32_MAX, Errc::invalid_shape, "SparseMatrix",
          "a sparse matrix holds fewer than 2^31 entries: split the graph");
  std::vector<std::int32_t> columns(at(offsets.back()));
  positions([&](std::int64_t row, std::int64_t col) {
    columns[at(offsets[at(row)]++)] = static_cast<std::int32_t>(col);
  });

  // Sort each row, and move its distinct columns directly after those of the previous rows.
  auto first = columns.begin(), end = columns.begin();
  for (std::int64_t row = 0; row < shape.rows; ++row) {
    if (row % 4096 == 0) check_interrupt();
    const auto last = columns.begin() + std::exchange(offsets[at(row)], end - columns.begin());
    std::sort(first, last);
    for (const std::int32_t col : std::span(first, std::unique(first, last))) *end++ = col;
    first = last;
  }
  const std::int64_t count = offsets.back() = end - columns.begin();

  pattern->host_columns = new_index_row(count);
  std::copy(columns.begin(), end, host_elements<std::int32_t>(pattern->host_columns).begin());
  columns = std::vector<std::int32_t>();
  const IndexTensor rows = new_index_row(count);
  const auto entries = host_elements<std::int32_t>(rows).begin();
  for (std::int32_t row = 0; row < shape.rows; ++row)
    std::fill(entries + offsets[at(row)], entries + offsets[at(row) + 1], row);
  pattern->columns = pattern->host_columns.to(device);
  pattern->rows = rows.to(device);
  return pattern;
}

std::int64_t SparsePattern::entry_at(std::int64_t row, std::int64_t col) const {
  const auto own = columns_of(row);
  return host_elements<const std::int64_t>(offsets)[at(row)] +
         (std::ranges::lower_bound(own, col) - own.begin());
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
    const Positions turned = [this](const auto& put) {
      for (std::int64_t row = 0; row < shape.rows; ++row) {
        for (const std::int32_t col : columns_of(row)) put(col, row);
      }
    };
    auto pattern = compress_positions({shape.cols, shape.rows}, turned, rows.device());
    const IndexTensor order = new_index_row(entries());
    const auto inverse = host_elements<std::int32_t>(order);
    std::vector<std::int64_t> next = pattern->offsets.data();
    std::int32_t original = 0;
    turned([&](std::int64_t row, std::int64_t) { inverse[at(next[at(row)]++)] = original++; });
    return Transposed{std::move(pattern), order.to(rows.device())};
  });
}

const std::vector<IndexTensor>& SparsePattern::rotations() const {
  return rotations_.get([this] {
    std::int64_t longest = 0;
    for (std::int64_t i = 0; i < shape.rows; ++i)
      longest = std::max<std::int64_t>(longest, std::ssize(columns_of(i)));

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
