// Joins tensors, index tensors and masks along an axis.
#include <algorithm>
#include <utility>
#include <vector>

#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/index_ranges.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

using detail::Region;

// How the axes of a part become those of its place in the result.
enum class Joining : std::uint8_t { along_axis, along_new_axis, as_matrices };

struct Join {
  Sizes sizes;
  int axis = 0;
  std::vector<Region> places{};
};

[[noreturn]] void refuse_part(std::string_view op, std::size_t i, const Sizes& got,
                              const Sizes& first, int axis, Joining joining) {
  const std::string expected =
      got.ndim() != first.ndim() ? text("equally many axes as in ", to_text(first),
                                        ". `v[None, :]` is a row, and `v[:, None]` a column")
      : joining == Joining::along_new_axis ? to_text(first)
      : got.ndim() == 2 ? text(first[1 - axis], axis == 0 ? " columns" : " rows")
                        : text("the shape ", to_text(first), " except on axis ", axis);
  fail(Errc::shape_mismatch, op,
       text("tensor ", i, ": got ", to_text(got), ", expected ", expected));
}

template <class T>
Join planned_join(std::string_view op, List<T> parts, std::int64_t axis, Joining joining) {
  require(!parts.empty(), Errc::empty_input, op, "tensors must not be empty");
  const bool adds_axis = joining == Joining::along_new_axis;
  const auto sizes_of = [joining](const T& x) {
    return joining == Joining::as_matrices ? Sizes(x.shape()) : x.sizes();
  };
  const Sizes first = sizes_of(parts[0]);
  require(first.ndim() > 0 || adds_axis, Errc::invalid_shape, op,
          "tensors: got numbers, expected tensors with axes. `st.stack` joins numbers");
  const int along = detail::axis_position(op, axis, first.ndim() + (adds_axis ? 1 : 0));

  std::vector<std::int64_t> lengths;
  lengths.reserve(parts.size());
  Join out{adds_axis ? first.replaced(along, along, {0}) : first, along};
  out.sizes[along] = 0;
  for (const T& part : parts) {
    Sizes own = sizes_of(part);
    const bool has_axis = !adds_axis && own.ndim() == first.ndim();
    lengths.push_back(has_axis ? std::exchange(own[along], first[along]) : 1);
    if (own != first) refuse_part(op, lengths.size() - 1, sizes_of(part), first, along, joining);
    out.sizes[along] += lengths.back();
  }
  detail::check_sizes(op, out.sizes);
  out.places = detail::split_regions(Region::of(out.sizes), lengths, along);
  return out;
}

Tensor joined_tensors(std::string_view op, List<Tensor> parts, std::int64_t axis, Joining joining) {
  if (parts.size() > 1 && !parts[0].defined()) {  // as a sum begins
    return joined_tensors(op, parts.subspan(1), axis, joining);
  }
  for (const Tensor& part : parts.subspan(parts.empty() ? 0 : 1)) {
    const auto gpu = detail::gpu_to_follow(op, {parts.data(), &part});
    if (!gpu) continue;
    std::vector<Tensor> moved;
    for (const Tensor& x : parts) moved.push_back(detail::brought_to(op, *gpu, x));
    return joined_tensors(op, moved, axis, joining);
  }

  Join join = planned_join(op, parts, axis, joining);
  Tensor out = detail::empty_tensor(join.sizes, parts[0].device());
  for (std::size_t i = 0; i < parts.size(); ++i) {
    detail::copy_region(parts[i], Region::of(join.places[i].sizes), out, join.places[i]);
  }
  if (join.axis + 1 < join.sizes.ndim()) {  // whole rows keep their mark
    detail::Mark mark = detail::mark_of(parts[0]);
    for (const Tensor& part : parts.subspan(1)) mark = mark.joined(detail::mark_of(part));
    out = detail::marked(std::move(out), mark);
  }
  out = detail::flat_like(std::move(out), parts[0]);
  if (std::ranges::none_of(parts, [](const Tensor& part) { return is_recorded({&part}); }))
    return out;

  std::vector<Sizes> matrices;
  for (const Tensor& part : parts) matrices.emplace_back(part.shape());
  auto backward = [places = std::move(join.places), matrices](const BackwardContext& c) {
    Gradients gradients(places.size());
    for (std::size_t i = 0; i < places.size(); ++i) {
      if (!c.needed[i]) continue;
      gradients[i] = detail::relabelled(detail::copy_of_region(c.gradient, places[i]), matrices[i]);
    }
    return gradients;
  };
  return record(std::move(out), op, {parts.begin(), parts.end()}, {}, std::move(backward));
}

IndexTensor joined_indices(std::string_view op, List<IndexTensor> parts, std::int64_t axis,
                           Joining joining) {
  const Join join = planned_join(op, parts, axis, joining);
  DeviceId device = parts[0].device();
  ElementType type = ElementType::i32;
  for (const IndexTensor& part : parts) {
    device = detail::gpu_to_follow(op, {device, part.device()}).value_or(device);
    if (part.type() == ElementType::i64) type = ElementType::i64;
  }

  const Shape shape = join.sizes.matrix();
  const IndexTensor out = IndexTensor::empty(shape.rows, shape.cols, type, device);
  std::optional<detail::IndexRange> range = detail::known_range(parts[0]);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const IndexTensor part =
        parts[i].type() == type
            ? parts[i].to(device)
            : IndexTensor::from_values(1, parts[i].size(), parts[i].data(), type, device);
    detail::copy_region(part, Region::of(join.places[i].sizes), out, join.places[i]);
    const std::optional<detail::IndexRange> own = detail::known_range(part);
    if (!own) range.reset();
    if (own && range) range = {std::min(range->low, own->low), std::max(range->high, own->high)};
  }
  detail::set_known_range(out, range);
  return detail::relabelled(out, join.sizes);
}

Mask joined_masks(std::string_view op, List<Mask> parts, std::int64_t axis, Joining joining) {
  std::vector<Tensor> flags;
  for (const Mask& part : parts) flags.push_back(detail::flags_of(part));
  return joined_tensors(op, flags, axis, joining) > 0.0;
}

}  // namespace

Tensor cat(List<Tensor> parts, Axis axis) {
  const std::string_view op = axis == Axis::rows ? "cat_rows" : "cat_cols";
  for (const Tensor& part : parts) detail::check_matrices(op, part);
  return joined_tensors(op, parts, axis == Axis::rows ? 0 : 1, Joining::as_matrices);
}

Tensor cat(List<Tensor> parts, std::int64_t axis) {
  return joined_tensors("cat", parts, axis, Joining::along_axis);
}
IndexTensor cat(List<IndexTensor> parts, std::int64_t axis) {
  return joined_indices("cat", parts, axis, Joining::along_axis);
}
Mask cat(List<Mask> parts, std::int64_t axis) {
  return joined_masks("cat", parts, axis, Joining::along_axis);
}

Tensor stack(List<Tensor> parts, std::int64_t axis) {
  return joined_tensors("stack", parts, axis, Joining::along_new_axis);
}
IndexTensor stack(List<IndexTensor> parts, std::int64_t axis) {
  return joined_indices("stack", parts, axis, Joining::along_new_axis);
}
Mask stack(List<Mask> parts, std::int64_t axis) {
  return joined_masks("stack", parts, axis, Joining::along_new_axis);
}

}  // namespace spiraltorch::ops
