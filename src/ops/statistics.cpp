#include "spiraltorch/ops/statistics.hpp"

#include <cmath>
#include <limits>

#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "tensor/index_ranges.hpp"

namespace spiraltorch::ops {
namespace {

IndexTensor extreme(const char* op, const Tensor& x, Axis axis, bool is_least) {
  if (axis != Axis::all) detail::check_matrices(op, x);
  const bool down = axis == Axis::rows;
  const std::int64_t count = axis == Axis::all ? x.size() : down ? x.rows() : x.cols();
  if (count == 0) {
    fail(Errc::invalid_shape, op,
         text("tensor: got shape ", to_text(x.shape()), ", expected an element"));
  }
  const std::int64_t results = axis == Axis::all ? 1 : down ? x.cols() : x.rows();
  const bool narrow = count <= std::numeric_limits<std::int32_t>::max();
  if (!narrow && !x.device().is_cpu()) {  // a GPU's kernel writes only int32
    return extreme(op, x.detach().to(DeviceId()), axis, is_least).to(x.device());
  }

  IndexTensor out = IndexTensor::empty(down ? 1 : results, down ? results : 1,
                                       narrow ? ElementType::i32 : ElementType::i64, x.device());
  if (results == 0) return out;
  const std::int64_t along = axis == Axis::all ? -1 : down ? 0 : 1;
  run(OpId::extremum_index, {operand_of(x)}, out.operand(), {}, {along, is_least ? 1 : 0});
  detail::set_known_range(out, detail::IndexRange{0, count - 1});
  return out;
}

// Subtracts the mean in two passes. The second removes the float32 rounding error of the first.
Tensor centred(const Tensor& x, Axis axis) {
  const Tensor rest = sub(x, mean(x.detach(), axis));
  return sub(rest, mean(rest, axis));
}

// Divides sums by the number of elements minus ddof, or by the square root of that.
Tensor per_element(const Tensor& sums, const Tensor& x, Axis axis, double ddof, bool root) {
  const std::int64_t n = axis == Axis::all ? x.size() : axis == Axis::rows ? x.rows() : x.cols();
  const double left = static_cast<double>(n) - ddof;
  const double count = left > 0 ? left : std::numeric_limits<double>::quiet_NaN();
  return div(sums, Tensor::full(1, 1, root ? std::sqrt(count) : count, {.device = x.device()}));
}

}  // namespace

IndexTensor argmax(const Tensor& x, Axis axis) { return extreme("argmax", x, axis, false); }

IndexTensor argmin(const Tensor& x, Axis axis) { return extreme("argmin", x, axis, true); }

Tensor var(const Tensor& x, Axis axis, double ddof) {
  const Tensor spread = centred(x, axis);
  return per_element(sum(mul(spread, spread), axis), x, axis, ddof, false);
}

Tensor stddev(const Tensor& x, Axis axis, double ddof) {
  return per_element(norm(centred(x, axis), axis), x, axis, ddof, true);
}

}  // namespace spiraltorch::ops
