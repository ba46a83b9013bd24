#include "spiraltorch/ops/matrix.hpp"

#include "base/subnormals.hpp"
#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "runtime/calls/data.hpp"
#include "runtime/calls/matmul.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "tensor/gradient_parts.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

Tensor run_matmul(const Tensor& a, const Tensor& b, bool ta, bool tb) {
  const Shape out_shape{ta ? a.cols() : a.rows(), tb ? b.rows() : b.cols()};
  return run_new(OpId::matmul, out_shape, a.device(), {operand_of(a), operand_of(b)},
                 MatmulCall{.trans_a = ta, .trans_b = tb});
}

SliceAssignCall block_of(const Range& rows, const Range& cols) {
  return {.row0 = rows.start,
          .row_step = rows.step,
          .rows = rows.length,
          .col0 = cols.start,
          .col_step = cols.step,
          .cols = cols.length};
}

Range whole(std::int64_t length) { return {0, 1, length}; }

std::vector<Tensor> parts_on(std::string_view op, DeviceId gpu, List<Tensor> parts) {
  std::vector<Tensor> out;
  out.reserve(parts.size());
  for (const Tensor& part : parts) out.push_back(detail::brought_to(op, gpu, part));
  return out;
}

// A sharp softmax has many subnormal weights, which are slow and negligible beside its others.
Tensor forward_product(const Tensor& a, const Tensor& b, bool transpose_a, bool transpose_b) {
  const bool has_weights = detail::mark_of(a).content == detail::Content::softmax;
  if (!has_weights || !a.device().is_cpu()) return run_matmul(a, b, transpose_a, transpose_b);
  const SubnormalScope flush(SubnormalMode::flush);
  return run_matmul(a, b, transpose_a, transpose_b);
}

}  // namespace

Tensor select(const Tensor& x, const Range& rows, const Range& cols) {
  return run_new(OpId::slice, {rows.length, cols.length}, x.device(), {operand_of(x)},
                 SliceCall{rows.start, rows.step, cols.start, cols.step});
}

void put(const Tensor& x, const Tensor& to, const Range& rows, const Range& cols) {
  run(OpId::slice_assign, {operand_of(x, {rows.length, cols.length})}, operand_of(to),
      block_of(rows, cols));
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

Tensor matmul(const Tensor& a, const Tensor& b, bool transpose_a, bool transpose_b) {
  if (const auto gpu = detail::gpu_to_follow("matmul", {&a, &b})) {
    return matmul(a.to(*gpu), b.to(*gpu), transpose_a, transpose_b);
  }
  const std::int64_t inner_a = transpose_a ? a.rows() : a.cols();
  const std::int64_t inner_b = transpose_b ? b.cols() : b.rows();
  if (inner_a != inner_b) {
    fail(Errc::shape_mismatch, "matmul",
         text("cannot multiply ", to_text(a.shape()), transpose_a ? " transposed" : "", " by ",
              to_text(b.shape()), transpose_b ? " transposed" : "", ": a has ", inner_a,
              inner_a == 1 ? " column" : " columns", ", b has ", inner_b,
              inner_b == 1 ? " row" : " rows"));
  }
  const bool ta = transpose_a;
  const bool tb = transpose_b;
  Tensor result = forward_product(a, b, ta, tb);
  if (!is_recorded({&a, &b})) return result;
  std::vector<Tensor> saved;  // each factor for the other's gradient
  if (is_recorded({&a})) saved.push_back(b);
  if (is_recorded({&b})) saved.push_back(a);
  return record(std::move(result), "matmul", {a, b}, saved, [ta, tb](const BackwardContext& c) {
    const Tensor& g = c.gradient;
    const Tensor& x = c.saved.back();
    const Tensor& y = c.saved.front();
    Gradients out(2);
    if (c.needed[0]) {
      out[0] = ta ? run_matmul(y, g, tb, true) : run_matmul(g, y, false, !tb);
    }
    if (c.needed[1]) {
      out[1] = tb ? run_matmul(g, x, true, ta) : run_matmul(x, g, !ta, false);
    }
    return out;
  });
}

Tensor transpose(const Tensor& x) {
  Tensor out = run_new(OpId::transpose, {x.cols(), x.rows()}, x.device(), {operand_of(x)});
  return record(std::move(out), "transpose", {x}, {},
                [](const BackwardContext& c) { return Gradients{transpose(c.gradient)}; });
}

Shape inferred_shape(std::int64_t size, Shape sides) {
  const auto [rows, cols] = sides;
  const auto refuse = [&] {
    fail(Errc::shape_mismatch, "reshape",
         text("shape: got ", to_text(sides), ", expected ", size, " elements in all"));
  };
  Shape shape = sides;
  if (rows == -1 && cols == -1) refuse();
  if (rows == -1 && cols > 0) shape.rows = size / cols;
  if (cols == -1 && rows > 0) shape.cols = size / rows;
  if (size > 0) check_shape("reshape", shape.rows, shape.cols);
  check_axes("reshape", shape.rows, shape.cols);
  if (shape.size() != size) refuse();
  return shape;
}

Tensor reshape(const Tensor& x, std::int64_t rows, std::int64_t cols) {
  const Shape shape = inferred_shape(x.size(), {rows, cols});
  const detail::Mark mark = shape == x.shape() ? detail::mark_of(x) : detail::Mark{};
  if (!is_recorded({&x})) {  // constants are often exported or written, so sharing would not last
    Tensor out = detail::marked(x.detach().clone(), mark);
    out.impl()->shape = shape;
    out.impl()->ndim = 2;
    return out;
  }
  const Shape before = x.shape();
  Tensor out = detail::marked(detail::reshaped(x, shape), mark);
  return record(std::move(out), "reshape", {x}, {}, [before](const BackwardContext& c) {
    Tensor same = c.gradient.detach();  // a gradient with several handles is never changed
    same.impl()->shape = before;
    return Gradients{std::move(same)};
  });
}

Tensor slice(const Tensor& x, Slice rows, Slice cols) {
  const Range r = resolve("slice", rows, x.rows());
  const Range k = resolve("slice", cols, x.cols());
  const bool has_whole_rows = k.length == x.cols() && k.step == 1;
  Tensor out = detail::marked(detail::flat_like(select(x, r, k), x),
                              has_whole_rows ? detail::mark_of(x) : detail::Mark{});
  if (!is_recorded({&x})) return out;
  return detail::record_parts(std::move(out), "slice", {x}, {block_of(r, k)}, {},
                              [](const BackwardContext& c) { return Gradients{c.gradient}; });
}

Tensor cat(List<Tensor> parts, Axis axis) {
  const bool down = axis == Axis::rows;
  const std::string_view name = down ? "cat_rows" : "cat_cols";
  require(!parts.empty(), Errc::empty_input, name, "tensors must not be empty");
  if (!parts[0].defined() && parts.size() > 1)
    return cat(parts.subspan(1), axis);  // as a sum begins
  Shape shape = parts[0].shape();
  std::vector<Range> ranges{whole(down ? shape.rows : shape.cols)};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const Shape part = parts[i].shape();
    if (const auto gpu = detail::gpu_to_follow(name, {&parts[0], &parts[i]})) {
      return cat(parts_on(name, *gpu, parts), axis);
    }
    if (down ? part.cols != shape.cols : part.rows != shape.rows) {
      fail(Errc::shape_mismatch, name,
           text("tensor ", i, ": got ", to_text(part), ", expected ",
                down ? text(shape.cols, " columns") : text(shape.rows, " rows")));
    }
    std::int64_t& total = down ? shape.rows : shape.cols;
    const std::int64_t length = down ? part.rows : part.cols;
    ranges.push_back({total, 1, length});
    total += length;
  }
  check_axes(name, shape.rows, shape.cols);
  Tensor out = Tensor::empty(shape.rows, shape.cols, parts[0].device());
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Range& r = ranges[i];
    const Shape part = parts[i].shape();
    put(parts[i], out, down ? r : whole(part.rows), down ? whole(part.cols) : r);
  }
  detail::Mark mark = down ? detail::mark_of(parts[0]) : detail::Mark{};
  for (std::size_t i = 1; down && i < parts.size(); ++i) {
    mark = mark.joined(detail::mark_of(parts[i]));
  }
  out = detail::marked(detail::flat_like(std::move(out), parts[0]), mark);
  return record(std::move(out), name, {parts.begin(), parts.end()}, {},
                [ranges, down, shape](const BackwardContext& c) {
                  Gradients gradients(ranges.size());
                  for (std::size_t i = 0; i < ranges.size(); ++i) {
                    if (!c.needed[i]) continue;
                    gradients[i] = down ? select(c.gradient, ranges[i], whole(shape.cols))
                                        : select(c.gradient, whole(shape.rows), ranges[i]);
                  }
                  return gradients;
                });
}

Tensor clone(const Tensor& x) {
  Tensor out = detail::flat_like(Tensor::empty(x.rows(), x.cols(), x.device()), x);
  copy_bytes(*x.buffer(), 0, *out.buffer(), 0, static_cast<std::size_t>(x.size()) * sizeof(float));
  return record(detail::marked(std::move(out), detail::mark_of(x)), "clone", {x}, {},
                [](const BackwardContext& c) { return Gradients{c.gradient}; });
}

Tensor to_device(const Tensor& x, DeviceId device) {
  if (x.device() == device) return x;
  const auto values = x.host();
  Tensor out = detail::marked(detail::flat_like(Tensor::empty(x.rows(), x.cols(), device), x),
                              detail::mark_of(x));
  upload(*out.buffer(), 0, values.get(), static_cast<std::size_t>(x.size()) * sizeof(float));
  const DeviceId home = x.device();
  return record(std::move(out), "to", {x}, {}, [home](const BackwardContext& c) {
    return Gradients{to_device(c.gradient, home)};
  });
}

}  // namespace spiraltorch::ops
