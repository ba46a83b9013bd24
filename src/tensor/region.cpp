#include "spiraltorch/tensor/region.hpp"

#include <cstring>
#include <utility>

#include "runtime/calls/data.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

// The kernel moves words of four bytes, of which an element has one or two.
void copy_words(Buffer& from, const Region& source, Buffer& to, const Region& target,
                std::int64_t words, bool accumulate) {
  constexpr std::int64_t kMostDirect = 4096;  // a launch would take longer than the copy
  const std::int64_t count = source.sizes.numel();
  if (count == 0) return;
  if (count <= kMostDirect && !accumulate && from.device().is_cpu() && to.device().is_cpu() &&
      source.is_contiguous() && target.is_contiguous()) {
    std::memmove(static_cast<float*>(host_view(to)) + target.offset * words,
                 static_cast<const float*>(host_view(from)) + source.offset * words,
                 static_cast<std::size_t>(count * words) * sizeof(float));
    return;
  }

  StridedCopyCall call{.accumulate = accumulate,
                       .from_first = source.offset * words,
                       .to_first = target.offset * words};
  for (int axis = 0; axis < source.sizes.ndim(); ++axis) {
    call.add_axis({source.sizes[axis], source.strides[axis] * words, target.strides[axis] * words});
  }
  call.add_axis({words, 1, 1});

  const auto all_words = [](Buffer& buffer) {
    return operand(buffer, {1, static_cast<std::int64_t>(buffer.bytes() / sizeof(float))});
  };
  const KernelOperand in = all_words(from), out = all_words(to);
  launch(OpId::strided_copy, {&in, 1}, {&out, 1}, call);
}

}  // namespace

Region Region::of(const Sizes& sizes) {
  Region out{sizes, sizes};
  std::int64_t stride = 1;
  for (int axis = sizes.ndim() - 1; axis >= 0; --axis) {
    out.strides[axis] = std::exchange(stride, stride * sizes[axis]);
  }
  return out;
}

bool Region::is_contiguous() const noexcept {
  std::int64_t stride = 1;
  for (int axis = sizes.ndim() - 1; axis >= 0; stride *= sizes[axis--]) {
    if (sizes[axis] > 1 && strides[axis] != stride) return sizes.numel() == 0;
  }
  return true;
}

bool Region::repeats() const noexcept {
  for (int axis = 0; axis < sizes.ndim(); ++axis) {
    if (sizes[axis] > 1 && strides[axis] == 0) return sizes.numel() > 0;
  }
  return false;
}

bool Region::has_whole_rows(std::int64_t cols) const noexcept {
  if (sizes.ndim() == 0 || cols == 0 || sizes[-1] != cols) return false;
  for (int axis = 0; axis + 1 < sizes.ndim(); ++axis) {
    if (strides[axis] % cols != 0) return false;
  }
  return cols == 1 || (strides[-1] == 1 && offset % cols == 0);
}

Region Region::permuted(const Axes& order) const {
  const int ndim = sizes.ndim();
  if (!order.listed() || std::ssize(*order.listed()) != ndim) {
    fail(Errc::invalid_value, "permute",
         text("dims: expected each of the ", ndim, " axes of the shape ", to_text(sizes), " once"));
  }
  (void)named_axes("permute", order, ndim);

  Region out{.offset = offset};
  for (const std::int64_t given : *order.listed()) {
    const int axis = axis_position("permute", given, ndim);
    out.add_axis(sizes[axis], strides[axis]);
  }
  return out;
}

Region Region::transposed(std::int64_t first, std::int64_t second) const {
  const int a = axis_position("transpose", first, sizes.ndim());
  const int b = axis_position("transpose", second, sizes.ndim());
  Region out = *this;
  std::swap(out.sizes[a], out.sizes[b]);
  std::swap(out.strides[a], out.strides[b]);
  return out;
}

Region Region::flipped(const Axes& axes) const {
  const auto is_named = named_axes("flip", axes, sizes.ndim());
  Region out = *this;
  for (int axis = 0; axis < sizes.ndim(); ++axis) {
    if (!is_named.at(static_cast<std::size_t>(axis))) continue;
    out.offset += (sizes[axis] - 1) * strides[axis];
    out.strides[axis] = -strides[axis];
  }
  return out;
}

Region Region::expanded(const Sizes& to) const {
  const auto refuse = [&] {
    fail(Errc::shape_mismatch, "expand",
         text("shape: got ", to_text(to), " for a tensor of ", to_text(sizes),
              ", expected one that changes only axes of length 1, and adds axes only in front"));
  };
  const int added = to.ndim() - sizes.ndim();
  if (added < 0) refuse();

  Region out{.offset = offset};
  for (int axis = 0; axis < to.ndim(); ++axis) {
    const int own = axis - added;
    if (own >= 0 && (to[axis] == -1 || to[axis] == sizes[own])) {
      out.add_axis(sizes[own], strides[own]);
    } else {
      if (own >= 0 && sizes[own] != 1) refuse();
      out.add_axis(to[axis], 0);
    }
  }
  check_sizes("expand", out.sizes);
  return out;
}

Region Region::narrowed(int axis, std::int64_t start, std::int64_t count) const noexcept {
  Region out = *this;
  out.offset += start * strides[axis];
  out.sizes[axis] = count;
  return out;
}

std::optional<Region> Region::reshaped(const Sizes& to) const {
  Region out = of(to);
  out.offset = offset;
  if (is_contiguous()) return out;

  // From the end, each new axis divides a run of evenly spaced elements.
  int next = sizes.ndim() - 1;
  std::int64_t run = 1, stride = 1;
  for (int axis = to.ndim() - 1; axis >= 0; --axis) {
    for (; run % to[axis] != 0; run *= sizes[next--]) {
      if (run == 1) stride = strides[next];
      if (sizes[next] > 1 && strides[next] != stride * run) return {};
    }
    out.strides[axis] = std::exchange(stride, stride * to[axis]);
    run /= to[axis];
  }
  return out;
}

void copy_region(const Tensor& from, const Region& source, const Tensor& to, const Region& target,
                 bool accumulate) {
  copy_words(*from.buffer(), source, *to.buffer(), target, 1, accumulate);
}

void copy_region(const IndexTensor& from, const Region& source, const IndexTensor& to,
                 const Region& target) {
  const std::int64_t words = from.type() == ElementType::i64 ? 2 : 1;
  copy_words(*from.buffer(), source, *to.buffer(), target, words, false);
}

Tensor copy_of_region(const Tensor& x, const Region& region) {
  Tensor out = empty_tensor(region.sizes, x.device());
  copy_region(x, region, out, Region::of(region.sizes));
  return out;
}

}  // namespace spiraltorch::detail
