#include "spiraltorch/ops/statistics.hpp"

#include <cmath>
#include <limits>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"

namespace spiraltorch::ops {
namespace {

// A strided view of elements in memory.
struct Elements {
  const float* first;
  std::int64_t count;
  std::int64_t step;
  [[nodiscard]] float operator[](std::int64_t i) const { return first[i * step]; }
};

template <class Better>
std::int64_t best_of(const Elements& x, Better better) {
  std::int64_t best = 0;
  float value = x[0];  // not read again through `best`, which would chain the iterations
  for (std::int64_t i = 0; i < x.count; ++i) {
    const float next = x[i];
    if (std::isnan(next)) return i;
    best = better(next, value) ? i : best;
    value = better(next, value) ? next : value;
  }
  return best;
}

template <class Better>
IndexTensor extreme(const char* op, const Tensor& x, Axis axis, Better better) {
  const bool down = axis == Axis::rows;
  const std::int64_t count = axis == Axis::all ? x.size() : down ? x.rows() : x.cols();
  if (count == 0) {
    fail(Errc::invalid_shape, op,
         text("tensor: got shape ", to_text(x.shape()), ", expected an element"));
  }
  const std::int64_t results = axis == Axis::all ? 1 : down ? x.cols() : x.rows();
  const auto values = x.host();
  std::vector<std::int64_t> out;
  out.reserve(static_cast<std::size_t>(results));
  for (std::int64_t i = 0; i < results; ++i) {
    const float* first = values.get() + (down ? i : i * x.cols());
    out.push_back(best_of({first, count, down ? x.cols() : 1}, better));
  }
  const bool narrow = count <= std::numeric_limits<std::int32_t>::max();
  return IndexTensor::from_values(down ? 1 : results, down ? results : 1, out,
                                  narrow ? ElementType::i32 : ElementType::i64, x.device());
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

IndexTensor argmax(const Tensor& x, Axis axis) {
  return extreme("argmax", x, axis, [](float a, float b) { return a > b; });
}

IndexTensor argmin(const Tensor& x, Axis axis) {
  return extreme("argmin", x, axis, [](float a, float b) { return a < b; });
}

Tensor var(const Tensor& x, Axis axis, double ddof) {
  const Tensor spread = centred(x, axis);
  return per_element(sum(mul(spread, spread), axis), x, axis, ddof, false);
}

Tensor stddev(const Tensor& x, Axis axis, double ddof) {
  return per_element(norm(centred(x, axis), axis), x, axis, ddof, true);
}

}  // namespace spiraltorch::ops
