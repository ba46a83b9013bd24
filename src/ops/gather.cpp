#include "spiraltorch/ops/gather.hpp"

#include <cstdint>

#include "ops/index_parts.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "tensor/gradient_parts.hpp"

namespace spiraltorch::ops {
namespace {

// The indices as (1,m), each in [0, length).
KernelOperand checked(std::string_view op, const IndexTensor& rows, std::int64_t length) {
  detail::check_row_numbers(op, rows, length);
  return operand(*rows.buffer(), {1, rows.size()}, rows.type());
}

void check_rows(std::string_view op, const Tensor& x, const IndexTensor& rows) {
  if (rows.rows() != 1 && rows.cols() != 1) {
    fail(Errc::shape_mismatch, op,
         text("rows: got shape ", to_text(rows.shape()), ", expected (1, m) or (m, 1)"));
  }
  if (rows.device() != x.device()) {
    fail(Errc::device, op,
         text("rows: got device ", to_text(rows.device()), ", expected ", to_text(x.device())));
  }
}

Tensor gathered(const Tensor& x, const IndexTensor& rows) {
  const KernelOperand numbers = checked("index_select", rows, x.rows());
  return run_new(OpId::gather_rows, {rows.size(), x.cols()}, x.device(), {operand_of(x), numbers});
}

}  // namespace

Tensor index_select(const Tensor& x, const IndexTensor& rows) {
  check_rows("index_select", x, rows);
  Tensor out = detail::marked(gathered(x, rows), detail::mark_of(x));
  if (!is_recorded({&x})) return out;
  auto backward = [rows, length = x.rows()](const BackwardContext& c) {
    (void)checked("index_select", rows, length);  // the indices may have changed since
    return Gradients{c.gradient};
  };
  return detail::record_parts(std::move(out), "index_select", {x}, {detail::ListedRows{rows}}, {},
                              std::move(backward));
}

Tensor index_add(const Tensor& x, const IndexTensor& rows, const Tensor& source) {
  check_same_device("index_add", {&x, &source});
  check_rows("index_add", x, rows);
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
