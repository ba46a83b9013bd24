#include "spiraltorch/ops/gather.hpp"

#include <cstdint>

#include "ops/index_parts.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "tensor/gradient_parts.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

// The indices as (1,m), each in [0, length).
KernelOperand checked(std::string_view op, const IndexTensor& rows, std::int64_t length) {
  detail::check_row_numbers(op, rows, length);
  return operand(*rows.buffer(), {1, rows.size()}, rows.type());
}

void check_rows(std::string_view op, const IndexTensor& rows) {
  if (rows.rows() != 1 && rows.cols() != 1) {
    fail(Errc::shape_mismatch, op,
         text("rows: got shape ", to_text(rows.shape()), ", expected (1, m) or (m, 1)"));
  }
}

Tensor gathered(const Tensor& x, const IndexTensor& rows) {
  const KernelOperand numbers = checked("index_select", rows, x.rows());
  return run_new(OpId::gather_rows, {rows.size(), x.cols()}, x.device(), {operand_of(x), numbers});
}

}  // namespace

Tensor index_select(const Tensor& x, const IndexTensor& rows) {
  detail::check_matrices("index_select", x, rows);
  check_rows("index_select", rows);
  if (const auto gpu = detail::gpu_to_follow("index_select", {x.device(), rows.device()})) {
    return index_select(x.to(*gpu), rows.to(*gpu));
  }
  Tensor out = detail::marked(detail::flat_like(gathered(x, rows), x), detail::mark_of(x));
  if (!is_recorded({&x})) return out;
  auto backward = [rows, length = x.rows()](const BackwardContext& c) {
    (void)checked("index_select", rows, length);  // the indices may have changed since
    return Gradients{c.gradient};
  };
  return detail::record_parts(std::move(out), "index_select", {x}, {detail::ListedRows{rows}}, {},
                              std::move(backward));
}

Tensor index_add(const Tensor& x, const IndexTensor& rows, const Tensor& source) {
  detail::check_devices("index_add", {&x, &source});
  detail::check_matrices("index_add", x, rows, source);
  check_rows("index_add", rows);
  if (const auto gpu =
          detail::gpu_to_follow("index_add", {x.device(), rows.device(), source.device()})) {
    return index_add(x.to(*gpu), rows.to(*gpu), source.to(*gpu));
  }
  check_same_shape("index_add", "source", source.shape(), {rows.size(), x.cols()});
  if (rows.size() == 0) return clone(x);
  const KernelOperand numbers = checked("index_add", rows, x.rows());
  Tensor out = run_new(OpId::scatter_add_rows, x.shape(), x.device(),
                       {operand_of(x), operand_of(source), numbers});
  return record(std::move(out), "index_add", {x, source}, {}, [rows](const BackwardContext& c) {
    Gradients gradients(2);
    if (c.needed[0]) gradients[0] = c.gradient;
    if (c.needed[1]) gradients[1] = gathered(c.gradient, rows);
    return gradients;
  });
}

}  // namespace spiraltorch::ops
