#include "tensor/gradient_parts.hpp"

#include <array>
#include <limits>
#include <utility>

#include "runtime/calls/call.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/leaf_gradients.hpp"

namespace spiraltorch::detail {
namespace {

// A slice of a table becomes a list of rows only where that costs much less than a dense gradient,
// which an optimiser may still need. Merging lists takes microseconds on the CPU and waits for a
// GPU, and each listed row costs as much as some further columns.
constexpr std::int64_t kLeastSlicedTableOnCpu = std::int64_t{1} << 20;
constexpr std::int64_t kLeastSlicedTableOnGpu = std::int64_t{1} << 22;
constexpr std::int64_t kListingColumns = 64;
constexpr std::int64_t kSlicedShare = 64;

bool has_short_row_numbers(Shape shape) {
  return shape.rows <= std::numeric_limits<std::int32_t>::max();
}

bool is_worth_listing(std::int64_t sliced_rows, Shape table, DeviceId device) {
  return table.size() >= (device.is_cpu() ? kLeastSlicedTableOnCpu : kLeastSlicedTableOnGpu) &&
         sliced_rows * (table.cols + kListingColumns) <= table.size() / kSlicedShare &&
         has_short_row_numbers(table);
}

IndexTensor rows_of(const Region& block, std::int64_t cols, DeviceId device) {
  const std::int64_t count = block.sizes.matrix().rows;
  std::vector<std::int64_t> rows;
  rows.reserve(static_cast<std::size_t>(count));
  for (std::int64_t i = 0; i < count; ++i) {
    rows.push_back((block.offset + i * block.strides[0]) / cols);
  }
  return IndexTensor::from_values(1, count, rows, ElementType::i32, device);
}

void add_elements(const Tensor& values, const IndexTensor& positions, const Tensor& to) {
  const KernelOperand column = operand(*to.buffer(), {to.size(), 1});
  const std::array in{column, operand(*values.buffer(), {values.size(), 1}), positions.operand()};
  launch(OpId::scatter_add_rows, in, {&column, 1});
}

void add_part(const Tensor& values, const GradientPlace& place, Tensor& to, bool is_zero) {
  if (const auto* listed = std::get_if<ListedRows>(&place)) {
    add_rows({listed->rows, values}, to);
  } else if (const auto* elements = std::get_if<ListedElements>(&place)) {
    add_elements(values, elements->positions, to);
  } else {
    const auto& block = std::get<Region>(place);
    copy_region(values, Region::of(block.sizes), to, block, !is_zero);
  }
}

}  // namespace

void GradientSum::add(Tensor whole) {
  if (!dense_) {
    dense_ = std::move(whole);
  } else if (is_exclusive(*dense_)) {
    dense_->add_scaled_inplace(whole, 1.0);
  } else {
    dense_ = dense_->add(whole);
  }
}

void GradientSum::add(Tensor values, const GradientPlace& place, Shape shape, bool is_of_leaf) {
  const bool stays_sparse = is_of_leaf && std::holds_alternative<ListedRows>(place) &&
                            values.rows() * kRowGradientShare <= shape.rows &&
                            has_short_row_numbers(shape);
  shape_ = shape;
  pending_size_ += stays_sparse ? 0 : values.size();
  if (pending_size_ * kRowGradientShare > shape.size() || (dense_ && is_exclusive(*dense_))) {
    const bool is_zero = add_pending(values.device());
    add_part(values, place, *dense_, is_zero);
  } else {
    pending_.push_back({std::move(values), place});
  }
}

bool GradientSum::add_pending(DeviceId device) {
  bool is_zero = !dense_;
  if (!dense_) {
    dense_ = Tensor::empty(shape_.rows, shape_.cols, device);
    const KernelOperand all = operand_of(*dense_);
    constexpr double kZero = 0.0;
    launch(OpId::fill, {.in = {}, .out = {&all, 1}, .scalars = {&kZero, 1}, .ints = {}});
  } else if (!is_exclusive(*dense_)) {
    dense_ = dense_->clone();
  }
  for (const Part& part : pending_) {
    add_part(part.values, part.place, *dense_, std::exchange(is_zero, false));
  }
  pending_.clear();
  pending_size_ = 0;
  return is_zero;
}

std::vector<RowGradient> GradientSum::take_rows() {
  if (dense_) return {};
  std::int64_t sliced_rows = 0;
  for (const auto& [values, place] : pending_) {
    if (std::holds_alternative<ListedRows>(place)) continue;
    const auto* block = std::get_if<Region>(&place);
    if (block == nullptr || block->sizes.ndim() > 2 || !block->has_whole_rows(shape_.cols)) {
      return {};
    }
    sliced_rows += values.rows();
    if (!is_worth_listing(sliced_rows, shape_, values.device())) return {};
  }

  std::vector<RowGradient> out;
  for (const auto& [values, place] : std::exchange(pending_, {})) {
    const auto* block = std::get_if<Region>(&place);
    out.push_back({block != nullptr ? rows_of(*block, shape_.cols, values.device())
                                    : std::get<ListedRows>(place).rows,
                   values});
  }
  return out;
}

Tensor GradientSum::take_dense() {
  if (!pending_.empty()) add_pending(pending_.front().values.device());
  return *std::exchange(dense_, std::nullopt);
}

}  // namespace spiraltorch::detail
