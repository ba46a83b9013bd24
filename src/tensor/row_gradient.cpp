#include "spiraltorch/tensor/row_gradient.hpp"

#include <array>
#include <vector>

#include "runtime/calls/data.hpp"
#include "runtime/row_groups.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/leaf_gradients.hpp"
#include "tensor/listed_rows.hpp"

namespace spiraltorch::detail {
namespace {

KernelOperand as_row(const IndexTensor& rows) {
  return operand(*rows.buffer(), {1, rows.size()}, rows.type());
}

void scatter(const Tensor& values, const IndexTensor& rows, Tensor& to) {
  const KernelOperand table = operand_of(to);
  const std::array in{table, operand_of(values), as_row(rows)};
  launch(OpId::scatter_add_rows, {.in = in, .out = {&table, 1}, .scalars = {}, .ints = {}});
}

// Joins the parts' rows on their device. They fit 32 bits, and the kernel copies words bit for bit.
IndexTensor joined_rows(std::span<const RowGradient> parts, std::int64_t count, DeviceId device) {
  if (parts.size() == 1) return parts.front().rows.to(device);
  const IndexTensor out = IndexTensor::empty(1, count, ElementType::i32, device);
  std::int64_t first = 0;
  for (const RowGradient& part : parts) {
    const std::int64_t n = part.rows.size(), step = part.rows.type() == ElementType::i64 ? 2 : 1;
    if (n == 0) continue;
    const IndexTensor rows = part.rows.to(device);
    const KernelOperand words = operand(*rows.buffer(), {n, step});
    const KernelOperand column = operand(*out.buffer(), {count, 1});
    launch(OpId::strided_copy, {&words, 1}, {&column, 1},
           StridedCopyCall{.to_first = first}.add_axis({n, step, 1}));
    first += n;
  }
  return out;
}

// The host would have to wait for the number of distinct rows, so the result keeps all entries.
RowGradient merged_on_gpu(std::span<const RowGradient> parts, DeviceId device) {
  std::vector<Tensor> values;
  for (const RowGradient& part : parts) {
    if (!part.empty()) values.push_back(part.values);
  }
  if (values.empty()) {
    return {IndexTensor::empty(1, 0, ElementType::i32, device), parts.front().values};
  }
  const Tensor source = values.size() == 1 ? values.front() : Tensor::cat_rows(values);
  const IndexTensor rows = joined_rows(parts, source.rows(), device);
  RowGradient sum{IndexTensor::empty(1, source.rows(), ElementType::i32, device),
                  Tensor::empty(source.rows(), source.cols(), device)};
  launch(OpId::group_rows, std::array{operand_of(source), as_row(rows)},
         std::array{operand_of(sum.values), sum.rows.operand()});
  return sum;
}

}  // namespace

RowGradient merged(std::span<const RowGradient> parts) {
  const NoGrad guard;
  const DeviceId device = parts.front().values.device();
  if (!device.is_cpu()) return merged_on_gpu(parts, device);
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
  if (shape.size() == 0) return Tensor::empty(shape.rows, shape.cols, device);
  Tensor dense(shape.rows, shape.cols, {.requires_grad = false, .device = device});
  for (const RowGradient& part : parts) {
    add_rows(part, dense);
  }
  return dense;
}

Tensor listed_rows(const Tensor& table, const IndexTensor& rows) {
  Tensor out = Tensor::empty(rows.size(), table.cols(), table.device());
  launch(OpId::gather_rows, std::array{operand_of(table), as_row(rows)},
         std::array{operand_of(out)});
  return out;
}

void put_rows(const IndexTensor& rows, const Tensor& values, Tensor& table) {
  launch(OpId::put_rows, std::array{operand_of(values), as_row(rows)},
         std::array{operand_of(table)});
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
