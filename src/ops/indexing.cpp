#include "spiraltorch/ops/indexing.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "ops/index_parts.hpp"
#include "ops/selection.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/origins.hpp"
#include "tensor/index_ranges.hpp"

namespace spiraltorch {
namespace {

using detail::Region;

Tensor rows_at(const Tensor& x, const IndexTensor& rows) { return ops::index_select(x, rows); }
IndexTensor rows_at(const IndexTensor& x, const IndexTensor& rows) {
  return ops::select_index_rows(x, rows);
}

// The positions that the first part of a key lists on so many leading axes.
struct LeadingPositions {
  IndexTensor positions;
  int axes = 1;
};

// Returns them if they need no pass over a GPU's elements on the host, and no other part is a list.
std::optional<LeadingPositions> leading_positions(const Sizes& sizes, DeviceId device,
                                                  List<Index> key) {
  if (!detail::is_basic(key.subspan(1)) || sizes.ndim() == 0) return {};
  if (const auto* mask = std::get_if<Mask>(key.data())) {
    const int axes = mask->ndim();
    if (axes > sizes.ndim() || mask->sizes() != sizes.part(0, axes)) return {};
    return LeadingPositions{detail::with_ndim(ops::true_positions(*mask, device), 1), axes};
  }
  const auto& positions = std::get<IndexTensor>(key.front());
  if (!detail::lies_within(positions, {0, sizes[0] - 1})) return {};
  return LeadingPositions{positions.to(device)};
}

// Returns the selected elements' positions if the same columns are listed in many evenly spaced
// rows, as by x[:, columns]. A kernel computes them on the tensor's device.
std::optional<IndexTensor> column_positions(const ops::Selection& selection, std::int64_t count,
                                            DeviceId device) {
  constexpr std::int64_t kFewestRows = 32;
  const Region& region = selection.region;
  const std::int64_t rows = region.sizes.numel();
  if (selection.place < region.sizes.ndim() || selection.offsets.empty() || rows < kFewestRows ||
      !std::in_range<std::int32_t>(count)) {
    return {};
  }
  const std::optional<Region> line = region.reshaped({rows});
  if (!line || line->strides[0] < 0) return {};

  std::vector<std::int64_t> first_row = selection.offsets;
  for (std::int64_t& offset : first_row) offset += region.offset;
  const IndexTensor repeated =
      ops::expand(ops::row_indices(first_row, count, device), Sizes{rows, std::ssize(first_row)});
  return detail::flat_positions(repeated, {.row_step = line->strides[0], .index_step = 1}, count);
}

template <class T>
T indexed(const T& x, List<Index> key) {
  const Sizes& sizes = x.sizes();
  const Region all = Region::of(sizes);
  if (detail::is_basic(key)) return detail::selected(x, detail::sliced(all, key));

  // Select whole items first, so that a table's gradient stays sparse.
  if (const auto leading = leading_positions(sizes, x.device(), key)) {
    const auto& [positions, axes] = *leading;
    const Sizes item = sizes.part(axes, sizes.ndim());
    const Region part = detail::sliced(Region::of(item), key.subspan(1));
    T items = rows_at(detail::viewed(x, Shape{sizes.product(0, axes), item.numel()}),
                      detail::with_ndim(positions, 1));
    if (part.sizes.numel() != item.numel() || !part.is_contiguous()) {
      const Region parts{part.sizes.replaced(0, 0, {positions.size()}),
                         part.strides.replaced(0, 0, {item.numel()}), part.offset};
      items = detail::selected(items, parts);
    }
    return detail::relabelled(std::move(items), part.sizes.replaced(0, 0, positions.sizes()));
  }

  const ops::Selection selection = ops::selection_of(all, key);
  if (const auto positions = column_positions(selection, x.size(), x.device())) {
    return detail::relabelled(rows_at(detail::viewed(x, Shape{x.size(), 1}), *positions),
                              selection.sizes());
  }
  const auto [rows, width] = ops::selected_rows(selection, x.size());
  const Shape table{x.size() / width, width};
  return detail::relabelled(
      rows_at(detail::viewed(x, table), ops::row_indices(rows, table.rows, x.device())),
      selection.sizes());
}

// Returns the places of the last mention of each row, or nothing if no row is repeated.
std::optional<std::vector<std::int64_t>> last_mentions(const std::vector<std::int64_t>& rows,
                                                       std::int64_t count) {
  if (std::ranges::adjacent_find(rows, std::greater_equal()) == rows.end()) return {};
  std::vector<std::int64_t> places;
  if (count / 512 <= std::ssize(rows)) {  // a bit for each row costs less than sorting
    std::vector<bool> is_seen(static_cast<std::size_t>(count));
    for (std::int64_t i = std::ssize(rows) - 1; i >= 0; --i) {
      const auto row = static_cast<std::size_t>(rows.data()[i]);
      if (!is_seen[row]) places.push_back(i);
      is_seen[row] = true;
    }
  } else {
    places.resize(rows.size());
    std::iota(places.rbegin(), places.rend(), 0);
    const auto row_at = [&rows](std::int64_t i) { return rows.data()[i]; };
    std::ranges::stable_sort(places, {}, row_at);
    places.erase(std::ranges::unique(places, {}, row_at).begin(), places.end());
  }
  return places.size() == rows.size() ? std::nullopt : std::optional(std::move(places));
}

void put_listed(Tensor& x, const ops::Selection& selection, const Tensor& value) {
  const Region repeated = ops::repeated_value(value.sizes(), selection.sizes());
  auto [rows, width] = ops::selected_rows(selection, x.size());
  const std::int64_t count = x.size() / width;
  Tensor source = detail::relabelled(detail::selected(value.to(x.device()), repeated),
                                     {std::ssize(rows), width});

  if (const auto kept = last_mentions(rows, count)) {
    source = ops::index_select(source, ops::row_indices(*kept, std::ssize(rows), x.device()));
    std::vector<std::int64_t> distinct;
    distinct.reserve(kept->size());
    for (const std::int64_t i : *kept) distinct.push_back(rows.data()[i]);
    rows = std::move(distinct);
  }
  ops::assign_rows(x, ops::row_indices(rows, count, x.device()), source);
}

void put_within(Tensor& x, const Region& within, List<Index> key, const Tensor& value) {
  if (detail::is_basic(key)) return ops::assign_region(x, detail::sliced(within, key), value);

  // A mask of all elements is applied on their device.
  const Mask* mask = key.size() == 1 ? std::get_if<Mask>(key.data()) : nullptr;
  if (mask != nullptr && mask->sizes() == x.sizes() && within.sizes == x.sizes() &&
      within.is_contiguous()) {
    return ops::masked_assign(x, *mask, value);
  }
  put_listed(x, ops::selection_of(within, key), value);
}

// Writes to x and its origins, after checking that all of them may change.
void put_everywhere(const Tensor& x, std::vector<detail::WriteTarget> targets, List<Index> key,
                    const Tensor& value) {
  targets.push_back({x, Region::of(x.sizes())});
  const detail::WritingThrough allowed;
  bool is_among_targets = false;
  for (const auto& [tensor, region] : targets) {
    const bool is_whole = region.sizes.numel() == tensor.size() && key.empty();
    check_change("assign", tensor, is_whole ? Extent::whole : Extent::part);
    is_among_targets = is_among_targets || tensor.impl()->storage == value.impl()->storage;
  }

  const Tensor source = is_among_targets ? value.clone() : value;
  for (auto& [tensor, region] : targets) put_within(tensor, region, key, source);
}

}  // namespace

Tensor ops::index(const Tensor& x, List<Index> key) { return indexed(x, key); }
IndexTensor ops::index(const IndexTensor& x, List<Index> key) { return indexed(x, key); }
Mask ops::index(const Mask& x, List<Index> key) { return indexed(detail::flags_of(x), key) > 0.0; }

void ops::index_put(Tensor& x, List<Index> key, const Tensor& value) {
  put_within(x, Region::of(x.sizes()), key, value);
}

void detail::put_through(Tensor& x, List<Index> key, const Tensor& value) {
  std::vector<WriteTarget> origins = origins_of(x);
  if (origins.empty()) return ops::index_put(x, key, value);
  put_everywhere(x, std::move(origins), key, value);
}

Tensor detail::present_values(const Tensor& x) {
  const std::vector<WriteTarget> origins = origins_of(x);
  return origins.empty() ? x.clone() : selected(origins.front().tensor, origins.front().region);
}

void detail::change_through(Tensor& x, const std::function<void(Tensor&)>& change) {
  std::vector<WriteTarget> origins = origins_of(x);
  if (origins.empty()) return change(x);
  Tensor present = present_values(x);
  change(present);
  put_everywhere(x, std::move(origins), {}, present);
}

}  // namespace spiraltorch
