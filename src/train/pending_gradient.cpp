#include "train/pending_gradient.hpp"

#include <cstdint>
#include <vector>

#include "nn/parameter_history.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/row_gradient.hpp"
#include "zspace/tape_rows.hpp"

namespace spiraltorch::train {
namespace {

Tensor column_of_rows(const IndexTensor& rows, std::int64_t count) {
  std::vector<float> column(static_cast<std::size_t>(count));
  for (const std::int64_t row : rows.data()) {
    column[static_cast<std::size_t>(row)] = 1.0F;
  }
  return {count, 1, std::span<const float>(column), {.device = DeviceId{}}};
}

IndexTensor rows_in_column(const Tensor& column, DeviceId device) {
  const std::vector<float> marks = column.data();
  std::vector<std::int64_t> rows;
  for (std::size_t row = 0; row < marks.size(); ++row) {
    if (marks[row] != 0) {
      rows.push_back(static_cast<std::int64_t>(row));
    }
  }
  return IndexTensor::from_values(1, std::ssize(rows), rows, ElementType::i32, device);
}

}  // namespace

bool has_gradient(const nn::Parameter& parameter) {
  if (const auto& tape = parameter.tape()) return !detail::TapeRows::is_blank(*tape);
  return detail::row_gradient(parameter) != nullptr || parameter.grad().has_value();
}

bool has_targets(const nn::Parameter& parameter) {
  return parameter.tape() != nullptr && !parameter.tape()->targets().empty();
}

std::optional<PendingGradient> pending_gradient(const nn::Parameter& parameter) {
  if (parameter.tape() != nullptr && detail::TapeRows::is_blank(*parameter.tape())) {
    return {};
  }
  if (nn::is_gradient_used(parameter)) {
    return {};
  }
  if (const auto few = detail::row_gradient(parameter)) {
    return PendingGradient{
        detail::dense_gradient({few.get(), 1}, parameter.shape(), few->values.device()),
        column_of_rows(few->rows, parameter.rows())};
  }
  if (const auto dense = parameter.grad()) {
    return PendingGradient{*dense};
  }
  return {};
}

void set_pending_gradient(nn::Parameter& parameter, const PendingGradient& gradient) {
  if (gradient.rows) {
    const IndexTensor rows = rows_in_column(*gradient.rows, parameter.device());
    const Tensor values = rows.size() > 0 ? ops::index_select(gradient.values, rows)
                                          : Tensor::empty(0, parameter.cols(), parameter.device());
    detail::set_row_gradient(parameter, {rows, values});
  } else {
    parameter.set_grad(gradient.values);
  }
}

}  // namespace spiraltorch::train
