#include "spiraltorch/tensor/row_gradient.hpp"

#include <array>
#include <vector>

#include "runtime/row_groups.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/leaf_gradients.hpp"

namespace spiraltorch::detail {
namespace {

void scatter(const Tensor& values, const IndexTensor& rows, Tensor& to) {
  const KernelOperand table = operand_of(to);
  const std::array in{table, operand_of(values),
                      operand(*rows.buffer(), {1, rows.size()}, rows.type())};
  launch(OpId::scatter_add_rows, {.in = in, .out = {&table, 1}, .scalars = {}, .ints = {}});
}

}  // namespace

RowGradient merged(std::span<const RowGradient> parts) {
  const NoGrad guard;
  const DeviceId device = parts.front().values.device();
  std::vector<std::int64_t> all;
  std::vector<Tensor> values;
  for (const RowGradient& part : parts) {
    const auto rows = part.rows.data();
    all.insert(all.end(), rows.begin(), rows.end());
    values.push_back(part.values);
  }
  const std::int64_t n = std::ssize(all);
  const RowGroups groups = group_by_row(all.data(), n);
  const std::int64_t k = groups.size();
  for (std::int64_t group = 0; group < k; ++group) {
    for (const std::int64_t i : groups.positions(group)) all[static_cast<std::size_t>(i)] = group;
  }
  Tensor sums = Tensor::empty(k, values.front().cols(), device);  // k is 0 where no row was read
  sums.fill_(0.0);
  scatter(values.size() == 1 ? values.front() : Tensor::cat_rows(values),
          IndexTensor::from_values(1, n, all, ElementType::i32, device), sums);
  return {IndexTensor::from_values(1, k, groups.rows, ElementType::i32, device), std::move(sums)};
}

void add_rows(const RowGradient& part, Tensor& to) {
  if (!part.empty()) {
    scatter(part.values, part.rows, to);
  }
}

Tensor dense_gradient(std::span<const RowGradient> parts, Shape shape, DeviceId device) {
  Tensor dense(shape.rows, shape.cols, {.requires_grad = false, .device = device});
  for (const RowGradient& part : parts) {
    add_rows(part, dense);
  }
  return dense;
}

// Two scatters replace the rows exactly: the first leaves zeros.
void replace_rows(const IndexTensor& rows, const Tensor& before, const Tensor& after, Tensor& in) {
  scatter(before.scale(-1.0), rows, in);
  scatter(after, rows, in);
}

std::shared_ptr<const RowGradient> row_gradient(const Tensor& leaf) {
  return has_sink(*leaf.impl()) ? sink_rows(*leaf.impl()) : stored_gradient(*leaf.impl()).rows;
}

void set_row_gradient(const Tensor& leaf, RowGradient gradient) {
  if (has_sink(*leaf.impl())) {
    return assign_rows_to_sink(*leaf.impl(), gradient);
  }
  store_gradient(*leaf.impl(), {{}, std::make_shared<const RowGradient>(std::move(gradient))});
}

void make_gradient_dense(const Tensor& leaf) {
  TensorImpl& impl = *leaf.impl();
  while (const auto rows = stored_gradient(impl).rows) {  // other threads may add to them meanwhile
    replace_gradient(impl, rows, dense_gradient({rows.get(), 1}, impl.shape, leaf.device()));
  }
}

}  // namespace spiraltorch::detail
