#include "spiraltorch/ops/matrix.hpp"

#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/mark.hpp"

namespace spiraltorch::ops {

detail::Region block_of(std::string_view op, const Sizes& sizes, Slice rows, Slice cols) {
  if (sizes.ndim() > 2) detail::refuse_axes(op, sizes);
  const Shape shape = sizes.matrix();
  const Range r = resolve(op, rows, shape.rows);
  const Range k = resolve(op, cols, shape.cols);

  // The step of a single row or column may be too large to multiply.
  return {{r.length, k.length},
          {(r.length > 1 ? r.step : 1) * shape.cols, k.length > 1 ? k.step : 1},
          r.start * shape.cols + k.start};
}

Range resolve(std::string_view op, const Slice& slice, std::int64_t length) {
  require(slice.step != 0, Errc::invalid_value, op, "slice step: got 0, expected another number");
  const bool forward = slice.step > 0;
  // Python's rules: negative positions count from the end, then both ends are clipped.
  const auto clip = [&](std::int64_t i) {
    if (i < 0) i += length;
    return forward ? std::min(std::max<std::int64_t>(i, 0), length)
                   : std::min(std::max<std::int64_t>(i, -1), length - 1);
  };
  const std::int64_t start = slice.start ? clip(*slice.start) : (forward ? 0 : length - 1);
  const std::int64_t stop = slice.stop ? clip(*slice.stop) : (forward ? length : -1);
  const std::int64_t span = forward ? stop - start : start - stop;
  const std::int64_t step = forward ? slice.step : -slice.step;
  return {start, slice.step, span <= 0 ? 0 : (span - 1) / step + 1};
}

Slice index_slice(std::string_view op, std::string_view axis, std::int64_t i, std::int64_t length) {
  const std::int64_t position = i < 0 ? i + length : i;
  if (position < 0 || position >= length) {
    fail(Errc::out_of_range, op,
         text(axis, " index: got ", i, ", expected -", length, " to ", length - 1));
  }
  return {.start = position, .stop = position + 1, .step = 1};
}

Tensor transpose(const Tensor& x) {
  detail::check_matrices("transpose", x);
  Tensor out = run_new(OpId::transpose, {x.cols(), x.rows()}, x.device(), {operand_of(x)});
  return record(std::move(out), "transpose", {x}, {},
                [](const BackwardContext& c) { return Gradients{transpose(c.gradient)}; });
}

Tensor reshape(const Tensor& x, std::int64_t rows, std::int64_t cols) {
  return reshape(x, Sizes{rows, cols});
}

Tensor slice(const Tensor& x, Slice rows, Slice cols) {
  return detail::selected(x, block_of("slice", x.sizes(), rows, cols));
}

Tensor clone(const Tensor& x) {
  Tensor out = detail::flat_like(detail::empty_tensor(x.sizes(), x.device()), x);
  copy_bytes(*x.buffer(), 0, *out.buffer(), 0, static_cast<std::size_t>(x.size()) * sizeof(float));
  return record(detail::marked(std::move(out), detail::mark_of(x)), "clone", {x}, {},
                [](const BackwardContext& c) { return Gradients{c.gradient}; });
}

Tensor to_device(const Tensor& x, DeviceId device) {
  if (x.device() == device) return x;
  const auto values = x.host();
  Tensor out = detail::marked(detail::flat_like(detail::empty_tensor(x.sizes(), device), x),
                              detail::mark_of(x));
  upload(*out.buffer(), 0, values.get(), static_cast<std::size_t>(x.size()) * sizeof(float));
  const DeviceId home = x.device();
  return record(std::move(out), "to", {x}, {}, [home](const BackwardContext& c) {
    return Gradients{to_device(c.gradient, home)};
  });
}

}  // namespace spiraltorch::ops
