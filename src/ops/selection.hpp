// What a key selects: a region, and listed elements that stand in place of some of its axes.
#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/ops/indexing.hpp"

namespace spiraltorch::ops {

struct Selection {
  detail::Region region;                ///< the axes that no index tensor or mask names
  Sizes listed{};                       ///< the common sizes of the index tensors
  int place = 0;                        ///< the axis of the region before which they stand
  std::vector<std::int64_t> offsets{};  ///< of each listed position, from the region's elements

  [[nodiscard]] Sizes sizes() const { return region.sizes.replaced(place, place, listed); }
};

/// Checks a key, and applies it to a region. It reads index tensors and masks on the host.
[[nodiscard]] Selection selection_of(const detail::Region& all, List<Index> key);

/// The selected elements, as rows of a tensor that is viewed with `width` columns.
struct SelectedRows {
  std::vector<std::int64_t> rows;
  std::int64_t width = 1;
};
/// Returns rows that are as wide as possible, in a tensor of `count` elements.
[[nodiscard]] SelectedRows selected_rows(const Selection& selection, std::int64_t count);

/// Returns rows of a tensor with `count` of them as one row of indices, in the narrowest type.
[[nodiscard]] IndexTensor row_indices(const std::vector<std::int64_t>& rows, std::int64_t count,
                                      DeviceId device);

/// Returns `mask.positions(device)`. A GPU that has the mask's flags compacts them itself.
[[nodiscard]] IndexTensor true_positions(const Mask& mask, DeviceId device);

/// Assigns a value that broadcasts to a region of x without repetitions.
void assign_region(Tensor& x, const detail::Region& region, const Tensor& value);
/// Assigns to distinct rows of x, which is viewed with the value's columns.
void assign_rows(Tensor& x, const IndexTensor& rows, const Tensor& value);
/// Returns where each element of a target with these sizes finds its value. Throws
/// `shape_mismatch` if the value does not broadcast to them.
[[nodiscard]] detail::Region repeated_value(const Sizes& value, const Sizes& target);

}  // namespace spiraltorch::ops
