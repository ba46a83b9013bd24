// Selects regions, and gives tensors other axes.
#include "spiraltorch/ops/axes.hpp"

#include <algorithm>
#include <utility>

#include "ops/broadcast.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/indexing.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_copy.hpp"
#include "tensor/gradient_parts.hpp"
#include "tensor/index_ranges.hpp"

namespace spiraltorch {
namespace {

using detail::Region;

// Returns the region without its repetitions.
Region distinct_part(Region region) {
  for (int axis = 0; axis < region.sizes.ndim(); ++axis) {
    if (region.strides[axis] == 0) region.sizes[axis] = 1;
  }
  return region;
}

// A region of all elements writes its gradient without clearing the memory first.
Tensor recorded_selection(Tensor out, const Tensor& x, const Region& region) {
  const Region distinct = region.repeats() ? distinct_part(region) : region;
  const auto summed = [sizes = region.sizes, distinct](const Tensor& gradient) {
    return ops::sum_to_sizes(detail::viewed(gradient, sizes), distinct.sizes);
  };
  if (distinct.sizes.numel() != x.size()) {
    return detail::record_parts(
        std::move(out), "slice", {x}, {distinct}, {},
        [summed](const BackwardContext& c) { return ops::Gradients{summed(c.gradient)}; });
  }

  const auto backward = [summed, distinct, all = Sizes(x.shape())](const BackwardContext& c) {
    Tensor gradient = summed(c.gradient);
    if (distinct.is_contiguous()) return ops::Gradients{detail::relabelled(gradient, all)};
    Tensor moved = detail::empty_tensor(all, gradient.device());
    detail::copy_region(gradient, Region::of(distinct.sizes), moved, distinct);
    return ops::Gradients{std::move(moved)};
  };
  return record(std::move(out), "transpose", {x}, {}, backward);
}

int existing_axis(std::string_view op, const Sizes& sizes, std::int64_t axis) {
  require(sizes.ndim() > 0, Errc::invalid_shape, op, "got a number, expected a tensor with axes");
  return detail::axis_position(op, axis, sizes.ndim());
}

template <class T>
T tiled(const T& x, const Sizes& counts) {
  if (counts.ndim() < x.ndim()) {
    fail(Errc::shape_mismatch, "repeat",
         text("counts: got ", to_text(counts), ", expected one for each axis of ",
              to_text(x.sizes()),
              ". To repeat each element of an axis, index it with repeated "
              "positions"));
  }
  Sizes sizes = x.sizes();
  while (sizes.ndim() < counts.ndim()) sizes = sizes.replaced(0, 0, {1});

  T out = ops::reshape(x, sizes);
  for (int axis = 0; axis < counts.ndim(); ++axis) {
    if (counts[axis] == 1) continue;
    const std::int64_t inner = sizes.product(axis, sizes.ndim());
    const Region copies{{sizes.product(0, axis), counts[axis], inner}, {inner, 0, 1}};
    detail::check_sizes("repeat", copies.sizes);
    sizes[axis] *= counts[axis];
    out = detail::relabelled(detail::selected(out, copies), sizes);
  }
  return out;
}

// Returns the mask of the elements (i, j) with j − i ≤ `diagonal`, or ≥ if not `is_lower`.
Mask triangle(std::string_view op, const Sizes& sizes, std::int64_t diagonal, bool is_lower,
              DeviceId device) {
  if (sizes.ndim() < 2) {
    fail(Errc::invalid_shape, op, text("shape: got ", to_text(sizes), ", expected matrices"));
  }
  const std::int64_t shift = std::clamp(diagonal, -sizes[-2], sizes[-1]);
  const Tensor cols = ops::to_tensor(ops::arange(0, sizes[-1], 1, device));
  const Tensor limits =
      ops::to_tensor(ops::arange(shift, shift + sizes[-2], 1, device)).reshape(sizes[-2], 1);
  return is_lower ? cols <= limits : cols >= limits;
}

Tensor triangular(std::string_view op, const Tensor& x, std::int64_t diagonal, bool is_lower) {
  const Mask kept = triangle(op, x.sizes(), diagonal, is_lower, x.device());
  return ops::where(kept, x, ops::zeros(Sizes(), {.device = x.device()}));
}

}  // namespace

Tensor detail::selected(const Tensor& x, const Region& region) {
  Tensor out = deferrable_copy(x, region);
  if (region.has_whole_rows(x.cols())) out = marked(flat_like(std::move(out), x), mark_of(x));
  return is_recorded({&x}) ? recorded_selection(std::move(out), x, region) : out;
}

IndexTensor detail::selected(const IndexTensor& x, const Region& region) {
  const Shape shape = region.sizes.matrix();
  const IndexTensor out = IndexTensor::empty(shape.rows, shape.cols, x.type(), x.device());
  copy_region(x, region, out, Region::of(region.sizes));
  set_known_range(out, known_range(x));
  return relabelled(out, region.sizes);
}

Mask detail::selected(const Mask& x, const Region& region) {
  return copy_of_region(flags_of(x), region) > 0.0;
}

Sizes detail::flattened_sizes(const Sizes& sizes, std::int64_t start, std::int64_t end) {
  const int first = axis_position("flatten", start, sizes.ndim());
  const int last = axis_position("flatten", end, sizes.ndim());
  require(first <= last, Errc::invalid_value, "flatten", "start_dim must not come after end_dim");
  if (sizes.ndim() == 0) return {1};
  return sizes.replaced(first, last + 1, {sizes.product(first, last + 1)});
}

Sizes detail::squeezed_sizes(const Sizes& sizes, const Axes& axes) {
  const auto is_named = named_axes("squeeze", axes, sizes.ndim());
  Sizes out;
  for (std::size_t axis = 0; const std::int64_t size : sizes) {
    if (!is_named.at(axis++) || size != 1) out.push_back(size);
  }
  return out;
}

Sizes detail::unsqueezed_sizes(const Sizes& sizes, std::int64_t axis) {
  const int place = axis_position("unsqueeze", axis, sizes.ndim() + 1);
  return sizes.replaced(place, place, {1});
}

std::vector<std::int64_t> detail::split_lengths(const Sizes& sizes, std::int64_t size,
                                                std::int64_t axis) {
  std::int64_t rest = sizes[existing_axis("split", sizes, axis)];
  if (size < 1) fail(Errc::invalid_value, "split", text("size: got ", size, ", expected >= 1"));
  std::vector<std::int64_t> out;
  for (; rest > size; rest -= size) out.push_back(size);
  out.push_back(rest);
  return out;
}

std::int64_t detail::chunk_length(const Sizes& sizes, std::int64_t chunks, std::int64_t axis) {
  const std::int64_t length = sizes[existing_axis("chunk", sizes, axis)];
  if (chunks < 1) {
    fail(Errc::invalid_value, "chunk", text("chunks: got ", chunks, ", expected >= 1"));
  }
  return std::max<std::int64_t>(length - 1, 0) / chunks + 1;
}

std::vector<Region> detail::split_regions(const Region& all, List<std::int64_t> lengths,
                                          std::int64_t axis) {
  const int along = existing_axis("split", all.sizes, axis);
  std::vector<Region> out;
  out.reserve(lengths.size());
  std::int64_t start = 0;
  for (const std::int64_t length : lengths) {
    if (length < 0 || length > all.sizes[along] - start) break;
    out.push_back(all.narrowed(along, std::exchange(start, start + length), length));
  }
  if (out.size() != lengths.size() || start != all.sizes[along]) {
    fail(Errc::shape_mismatch, "split",
         text("sizes: expected lengths that add up to ", all.sizes[along]));
  }
  return out;
}

std::vector<Region> detail::unbound_regions(const Region& all, std::int64_t axis) {
  const int along = existing_axis("unbind", all.sizes, axis);
  Region part{all.sizes.replaced(along, along + 1, {}), all.strides.replaced(along, along + 1, {})};
  std::vector<Region> out;
  for (std::int64_t i = 0; i < all.sizes[along]; ++i) {
    part.offset = all.offset + i * all.strides[along];
    out.push_back(part);
  }
  return out;
}

Tensor ops::reshape(const Tensor& x, const Sizes& sizes) {
  const Sizes found = detail::inferred_sizes(x.size(), sizes);
  Tensor out = detail::marked(detail::reshaped(x, found), detail::mark_with_sizes(x, found));
  if (!is_recorded({&x})) return out;
  return record(std::move(out), "reshape", {x}, {}, [before = x.shape()](const BackwardContext& c) {
    return Gradients{detail::viewed(c.gradient, before)};
  });
}

IndexTensor ops::reshape(const IndexTensor& x, const Sizes& sizes) {
  return detail::relabelled(x, detail::inferred_sizes(x.size(), sizes));
}

Mask ops::reshape(const Mask& x, const Sizes& sizes) {
  return detail::relabelled(x, detail::inferred_sizes(x.size(), sizes));
}

Tensor ops::repeat(const Tensor& x, const Sizes& counts) { return tiled(x, counts); }
IndexTensor ops::repeat(const IndexTensor& x, const Sizes& counts) { return tiled(x, counts); }
Mask ops::repeat(const Mask& x, const Sizes& counts) { return tiled(x, counts); }

Tensor ops::pad(const Tensor& x, List<std::int64_t> widths, double value) {
  if (widths.size() % 2 != 0 || std::ssize(widths) > std::int64_t{2} * x.ndim()) {
    fail(Errc::invalid_value, "pad",
         text("pad: got ", widths.size(), " widths, expected a pair for each of at most ", x.ndim(),
              " axes, beginning with the last"));
  }

  // Find what remains of x, and where it lies in the result.
  Region kept = Region::of(x.sizes());
  Sizes sizes = x.sizes();
  std::vector<Index> place(static_cast<std::size_t>(x.ndim()), Slice{});
  for (std::size_t pair = 0; pair < widths.size() / 2; ++pair) {
    const int axis = x.ndim() - 1 - static_cast<int>(pair);
    const auto added = [](std::int64_t width) { return std::max<std::int64_t>(width, 0); };
    const std::int64_t before = widths[2 * pair], after = widths[2 * pair + 1];
    detail::check_sizes("pad", {added(before), 0});
    detail::check_sizes("pad", {added(after), 0});
    require(
        std::min(before, after) >= -sizes[axis] && added(-before) + added(-after) <= sizes[axis],
        Errc::invalid_value, "pad", "negative widths remove more elements than the axis has");
    kept = kept.narrowed(axis, added(-before), sizes[axis] - added(-before) - added(-after));
    sizes[axis] += before + after;
    place[static_cast<std::size_t>(axis)] = Slice{added(before), added(before) + kept.sizes[axis]};
  }

  Tensor out = full(sizes, value, {.device = x.device()});
  const Tensor remainder = kept.sizes == x.sizes() ? x : detail::selected(x, kept);
  index_put(out, place, remainder);
  if (remainder.size() > 0) return out;
  return out + detail::with_ndim(remainder.sum(), 0);  // an empty write is not recorded
}

Tensor ops::tril(const Tensor& x, std::int64_t diagonal) {
  return triangular("tril", x, diagonal, true);
}
Tensor ops::triu(const Tensor& x, std::int64_t diagonal) {
  return triangular("triu", x, diagonal, false);
}
Mask ops::tril(const Mask& x, std::int64_t diagonal) {
  return tril(detail::flags_of(x), diagonal) > 0.0;
}
Mask ops::triu(const Mask& x, std::int64_t diagonal) {
  return triu(detail::flags_of(x), diagonal) > 0.0;
}

}  // namespace spiraltorch
