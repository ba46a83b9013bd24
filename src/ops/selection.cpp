#include "ops/selection.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "ops/range.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

using detail::Region;
using Offsets = std::vector<std::int64_t>;

// Calls visit(offset) for each element of a region, in row-major order.
template <class Visit>
void each_offset(const Region& region, const Visit& visit, int axis = 0, std::int64_t offset = 0) {
  if (axis == region.sizes.ndim()) return visit(region.offset + offset);
  const std::int64_t size = region.sizes[axis], stride = region.strides[axis];
  if (axis + 1 == region.sizes.ndim()) {
    for (std::int64_t i = 0; i < size; ++i) visit(region.offset + offset + i * stride);
    return;
  }
  for (std::int64_t i = 0; i < size; ++i) each_offset(region, visit, axis + 1, offset + i * stride);
}

Region axes_of(const Region& region, int first, int last) {
  return {region.sizes.part(first, last), region.strides.part(first, last)};
}

[[noreturn]] void refuse_position(const Sizes& sizes, int axis, std::int64_t i) {
  const std::int64_t length = sizes[axis];
  const std::string name = sizes.ndim() > 2    ? text("axis ", axis, ",")
                           : sizes.ndim() == 1 ? "element"
                           : axis == 0         ? "row"
                                               : "column";
  fail(Errc::out_of_range, "index",
       text(name, " index: got ", i, ", expected -", length, " to ", length - 1));
}

std::int64_t checked_position(const Sizes& sizes, int axis, std::int64_t i) {
  const std::int64_t length = sizes[axis];
  if (i < -length || i >= length) refuse_position(sizes, axis, i);
  return i < 0 ? i + length : i;
}

int axes_named_by(const Index& part) {
  if (const auto* mask = std::get_if<Mask>(&part)) return mask->ndim();
  return std::holds_alternative<NewAxis>(part) || std::holds_alternative<Ellipsis>(part) ? 0 : 1;
}

// Returns the number of axes that an ellipsis stands for.
int unnamed_axes(const Sizes& sizes, List<Index> key) {
  int named = 0, ellipses = 0;
  for (const Index& part : key) {
    named += axes_named_by(part);
    ellipses += std::holds_alternative<Ellipsis>(part) ? 1 : 0;
  }
  require(ellipses <= 1, Errc::out_of_range, "index", "got `...` twice, expected it at most once");
  if (named <= sizes.ndim()) return sizes.ndim() - named;
  fail(Errc::out_of_range, "index",
       text("indices: got ", named, " for a tensor of shape ", to_text(sizes),
            ", expected at most ", sizes.ndim(),
            sizes.ndim() == 0   ? ". Its number is `x.item()`"
            : sizes.ndim() == 1 ? ". An element of a vector is `v[j]`"
                                : ""));
}

struct ListedOffsets {
  Sizes sizes;
  Offsets offsets;
};

ListedOffsets offsets_of(const Region& all, int axis, const IndexTensor& positions) {
  Offsets out = positions.data();
  for (std::int64_t& i : out) i = checked_position(all.sizes, axis, i) * all.strides[axis];
  return {positions.sizes(), std::move(out)};
}

ListedOffsets offsets_of(const Region& all, int axis, const Mask& mask) {
  const Region masked = axes_of(all, axis, axis + mask.ndim());
  if (mask.sizes() != masked.sizes) {
    fail(Errc::shape_mismatch, "index",
         text("got a mask of shape ", to_text(mask.sizes()), " for axes of ", to_text(masked.sizes),
              ", expected as many truth values. A column selects rows as `mask.flatten()`"));
  }
  Offsets out;
  const std::uint8_t* is_true = mask.span().data();
  each_offset(masked, [&](std::int64_t offset) {
    if (*is_true++ != 0) out.push_back(offset);
  });
  return {{std::ssize(out)}, std::move(out)};
}

// Lists broadcast to tuples of positions, whose offsets add up.
ListedOffsets paired(const ListedOffsets& a, const ListedOffsets& b) {
  ListedOffsets out{broadcast_sizes("index", a.sizes, b.sizes), {}};
  out.offsets.resize(static_cast<std::size_t>(out.sizes.numel()));
  for (const ListedOffsets* list : {&a, &b}) {
    std::int64_t* next = out.offsets.data();
    each_offset(Region::of(list->sizes).expanded(out.sizes),
                [&](std::int64_t i) { *next++ += list->offsets.data()[i]; });
  }
  return out;
}

// The axes of lists stand where the numbers and lists do, or in front if those are apart.
bool are_lists_apart(List<Index> key) {
  const auto is_listed = [](const Index& part) {
    return std::holds_alternative<std::int64_t>(part) || !detail::is_basic({&part, 1});
  };
  const auto first = std::ranges::find_if(key, is_listed);
  return std::any_of(std::find_if_not(first, key.end(), is_listed), key.end(), is_listed);
}

}  // namespace

ops::Selection ops::selection_of(const Region& all, List<Index> key) {
  int axis = 0, unnamed = unnamed_axes(all.sizes, key);
  Selection out{{.offset = all.offset}};
  std::optional<ListedOffsets> lists;
  const auto take_unnamed = [&] {
    for (; unnamed > 0; --unnamed, ++axis) out.region.add_axis(all.sizes[axis], all.strides[axis]);
  };
  const auto add_list = [&](ListedOffsets list) {
    out.place = out.region.sizes.ndim();
    lists = lists ? paired(*lists, list) : std::move(list);
  };

  for (const Index& part : key) {
    if (const auto* i = std::get_if<std::int64_t>(&part)) {
      out.region.offset += checked_position(all.sizes, axis, *i) * all.strides[axis];
    } else if (const auto* slice = std::get_if<Slice>(&part)) {
      // The step of a single position may be too large to multiply.
      const Range range = resolve("index", *slice, all.sizes[axis]);
      out.region.offset += range.start * all.strides[axis];
      out.region.add_axis(range.length, (range.length > 1 ? range.step : 1) * all.strides[axis]);
    } else if (const auto* positions = std::get_if<IndexTensor>(&part)) {
      add_list(offsets_of(all, axis, *positions));
    } else if (const auto* mask = std::get_if<Mask>(&part)) {
      add_list(offsets_of(all, axis, *mask));
    } else {
      std::holds_alternative<NewAxis>(part) ? out.region.add_axis(1, 0) : take_unnamed();
    }
    axis += axes_named_by(part);
  }
  take_unnamed();

  if (!lists) return out;
  out.listed = lists->sizes;
  out.offsets = std::move(lists->offsets);
  if (are_lists_apart(key)) out.place = 0;
  detail::check_sizes("index", out.sizes());
  return out;
}

ops::SelectedRows ops::selected_rows(const Selection& selection, std::int64_t count) {
  const Region& region = selection.region;
  if (selection.sizes().numel() == 0) return {};

  // The last axes form a row if they are contiguous, and all rows begin at multiples of its width.
  std::int64_t width = 1;
  int end = region.sizes.ndim();
  while (end > selection.place &&
         (region.sizes[end - 1] == 1 || region.strides[end - 1] == width)) {
    width *= region.sizes[--end];
  }
  const auto is_aligned = [width](std::int64_t offset) { return offset % width == 0; };
  if (width > 1 && !(is_aligned(count) && is_aligned(region.offset) &&
                     std::ranges::all_of(region.strides.part(0, end), is_aligned) &&
                     std::ranges::all_of(selection.offsets, is_aligned))) {
    width = 1;
    end = region.sizes.ndim();
  }

  Offsets listed = selection.offsets, inner;
  if (width > 1) {
    for (std::int64_t& offset : listed) offset /= width;
  }
  each_offset(axes_of(region, selection.place, end),
              [&](std::int64_t offset) { inner.push_back(offset / width); });
  if (region.sizes.ndim() == 0 && region.offset == 0) return {std::move(listed), width};
  SelectedRows out{Offsets(static_cast<std::size_t>(selection.sizes().numel() / width)), width};
  std::int64_t* next = out.rows.data();
  each_offset(axes_of(region, 0, selection.place), [&](std::int64_t outer) {
    const std::int64_t first = (region.offset + outer) / width;
    for (const std::int64_t row : listed) {
      for (const std::int64_t step : inner) *next++ = first + row + step;
    }
  });
  return out;
}

IndexTensor ops::row_indices(const Offsets& rows, std::int64_t count, DeviceId device) {
  const ElementType type = std::in_range<std::int32_t>(count) ? ElementType::i32 : ElementType::i64;
  return IndexTensor::from_values(1, std::ssize(rows), rows, type, device);
}

Region ops::repeated_value(const Sizes& value, const Sizes& target) {
  const int extra = std::max(value.ndim() - target.ndim(), 0);
  bool fits = value.product(0, extra) == 1;
  for (int axis = extra - value.ndim(); axis < 0; ++axis) {
    fits = fits && (value[axis] == 1 || value[axis] == target[axis]);
  }
  if (fits) return Region::of(value.part(extra, value.ndim())).expanded(target);
  const bool is_turned = target.ndim() == 2 && value == Sizes{target[1], target[0]};
  fail(Errc::shape_mismatch, "assign",
       text("value: got shape ", to_text(value), ", expected one that broadcasts to ",
            to_text(target), is_turned ? ": transpose it, as in v.T" : ""));
}

bool detail::is_basic(List<Index> key) noexcept {
  return std::ranges::none_of(key, [](const Index& part) {
    return std::holds_alternative<IndexTensor>(part) || std::holds_alternative<Mask>(part);
  });
}

Region detail::sliced(const Region& all, List<Index> key) {
  return ops::selection_of(all, key).region;
}

}  // namespace spiraltorch
