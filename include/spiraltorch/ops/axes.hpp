// Rearranges and joins tensors, index tensors and masks along any of their axes.
#pragma once

#include <concepts>
#include <cstdint>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/region.hpp"

namespace spiraltorch::detail {

template <class T>
concept Dense =
    std::derived_from<T, Tensor> || std::same_as<T, IndexTensor> || std::derived_from<T, Mask>;

// The sizes of the results of the functions below.
[[nodiscard]] SPIRALTORCH_API Sizes flattened_sizes(const Sizes& sizes, std::int64_t start,
                                                    std::int64_t end);
[[nodiscard]] SPIRALTORCH_API Sizes squeezed_sizes(const Sizes& sizes, const Axes& axes);
[[nodiscard]] SPIRALTORCH_API Sizes unsqueezed_sizes(const Sizes& sizes, std::int64_t axis);

/// Returns the lengths of the parts that `split` makes of an axis.
[[nodiscard]] SPIRALTORCH_API std::vector<std::int64_t> split_lengths(const Sizes& sizes,
                                                                      std::int64_t size,
                                                                      std::int64_t axis);
/// Returns the length of the parts that `chunk` makes of an axis.
[[nodiscard]] SPIRALTORCH_API std::int64_t chunk_length(const Sizes& sizes, std::int64_t chunks,
                                                        std::int64_t axis);
/// Returns consecutive parts of an axis, whose length must be the sum of theirs.
[[nodiscard]] SPIRALTORCH_API std::vector<Region> split_regions(const Region& all,
                                                                List<std::int64_t> lengths,
                                                                std::int64_t axis);
/// Returns each position of an axis, without that axis.
[[nodiscard]] SPIRALTORCH_API std::vector<Region> unbound_regions(const Region& all,
                                                                  std::int64_t axis);

template <Dense T>
[[nodiscard]] auto each_selected(const T& x, const std::vector<Region>& regions) {
  std::vector<decltype(selected(x, regions.front()))> out;
  out.reserve(regions.size());
  for (const Region& region : regions) out.push_back(selected(x, region));
  return out;
}

}  // namespace spiraltorch::detail

/// The functions have PyTorch's names and meanings. A negative axis counts from the end. Results
/// are copies, and those of tensors are differentiable. An axis that the operand lacks throws
/// `OutOfRange`, and sizes that do not fit throw `InvalidArgument`.
///
/// @code
///   const Tensor tokens = Tensor::randn(6, 8).reshape({2, 3, 8});
///   const Tensor heads = ops::transpose(tokens.reshape({2, 3, 4, -1}), 1, 2);
/// @endcode
namespace spiraltorch::ops {

/// Returns the same elements with other sizes, of which one may be −1 and is inferred. On the CPU a
/// large result shares the memory of x until either is changed.
[[nodiscard]] SPIRALTORCH_API Tensor reshape(const Tensor& x, const Sizes& sizes);
[[nodiscard]] SPIRALTORCH_API IndexTensor reshape(const IndexTensor& x, const Sizes& sizes);
[[nodiscard]] SPIRALTORCH_API Mask reshape(const Mask& x, const Sizes& sizes);

/// Joins the axes from `start` to `end` inclusive.
template <detail::Dense T>
[[nodiscard]] auto flatten(const T& x, std::int64_t start = 0, std::int64_t end = -1) {
  return reshape(x, detail::flattened_sizes(x.sizes(), start, end));
}

/// Removes those of the given axes whose length is 1.
template <detail::Dense T>
[[nodiscard]] auto squeeze(const T& x, const Axes& axes = Axes::all()) {
  return reshape(x, detail::squeezed_sizes(x.sizes(), axes));
}

/// Inserts an axis of length 1.
template <detail::Dense T>
[[nodiscard]] auto unsqueeze(const T& x, std::int64_t axis) {
  return reshape(x, detail::unsqueezed_sizes(x.sizes(), axis));
}

/// Reorders the axes: axis i of the result is axis `order[i]` of x.
template <detail::Dense T>
[[nodiscard]] auto permute(const T& x, const Axes& order) {
  return detail::selected(x, detail::Region::of(x.sizes()).permuted(order));
}

/// Exchanges two axes. On the CPU, `matmul` reads an exchange of the last two without a copy.
template <detail::Dense T>
[[nodiscard]] auto transpose(const T& x, std::int64_t first, std::int64_t second) {
  return detail::selected(x, detail::Region::of(x.sizes()).transposed(first, second));
}

/// Reverses the order along axes.
template <detail::Dense T>
[[nodiscard]] auto flip(const T& x, const Axes& axes) {
  return detail::selected(x, detail::Region::of(x.sizes()).flipped(axes));
}

/// Repeats axes of length 1, and adds axes in front, as broadcasting does. −1 keeps a length.
template <detail::Dense T>
[[nodiscard]] auto expand(const T& x, const Sizes& sizes) {
  return detail::selected(x, detail::Region::of(x.sizes()).expanded(sizes));
}

/// Tiles x so many times along each axis. Further counts add axes in front.
[[nodiscard]] SPIRALTORCH_API Tensor repeat(const Tensor& x, const Sizes& counts);
[[nodiscard]] SPIRALTORCH_API IndexTensor repeat(const IndexTensor& x, const Sizes& counts);
[[nodiscard]] SPIRALTORCH_API Mask repeat(const Mask& x, const Sizes& counts);

/// Cuts an axis into parts of these lengths, and returns them in a vector.
template <detail::Dense T>
[[nodiscard]] auto split_with_sizes(const T& x, List<std::int64_t> lengths, std::int64_t axis = 0) {
  return detail::each_selected(x,
                               detail::split_regions(detail::Region::of(x.sizes()), lengths, axis));
}

/// Cuts an axis into parts of the length `size`. The last one may be shorter.
template <detail::Dense T>
[[nodiscard]] auto split(const T& x, std::int64_t size, std::int64_t axis = 0) {
  return split_with_sizes(x, detail::split_lengths(x.sizes(), size, axis), axis);
}

/// Cuts an axis into at most `chunks` parts of equal length. The last one may be shorter.
template <detail::Dense T>
[[nodiscard]] auto chunk(const T& x, std::int64_t chunks, std::int64_t axis = 0) {
  return split(x, detail::chunk_length(x.sizes(), chunks, axis), axis);
}

/// Returns the part at each position of an axis, without that axis.
template <detail::Dense T>
[[nodiscard]] auto unbind(const T& x, std::int64_t axis = 0) {
  return detail::each_selected(x, detail::unbound_regions(detail::Region::of(x.sizes()), axis));
}

/// Joins parts along an axis. Their other axes must agree.
[[nodiscard]] SPIRALTORCH_API Tensor cat(List<Tensor> parts, std::int64_t axis);
[[nodiscard]] SPIRALTORCH_API IndexTensor cat(List<IndexTensor> parts, std::int64_t axis);
[[nodiscard]] SPIRALTORCH_API Mask cat(List<Mask> parts, std::int64_t axis);

/// Joins parts of equal sizes along a new axis.
[[nodiscard]] SPIRALTORCH_API Tensor stack(List<Tensor> parts, std::int64_t axis = 0);
[[nodiscard]] SPIRALTORCH_API IndexTensor stack(List<IndexTensor> parts, std::int64_t axis = 0);
[[nodiscard]] SPIRALTORCH_API Mask stack(List<Mask> parts, std::int64_t axis = 0);

/// Surrounds x with a value. `widths` has the numbers of elements before and after the last axis,
/// then those of the axis before it, and so on. A negative width removes elements.
[[nodiscard]] SPIRALTORCH_API Tensor pad(const Tensor& x, List<std::int64_t> widths,
                                         double value = 0.0);

/// Keeps the elements (…, i, j) with j − i ≤ `diagonal`, and makes the others 0.
[[nodiscard]] SPIRALTORCH_API Tensor tril(const Tensor& x, std::int64_t diagonal = 0);
[[nodiscard]] SPIRALTORCH_API Mask tril(const Mask& x, std::int64_t diagonal = 0);
/// Keeps the elements (…, i, j) with j − i ≥ `diagonal`, and makes the others 0.
[[nodiscard]] SPIRALTORCH_API Tensor triu(const Tensor& x, std::int64_t diagonal = 0);
[[nodiscard]] SPIRALTORCH_API Mask triu(const Mask& x, std::int64_t diagonal = 0);

}  // namespace spiraltorch::ops
