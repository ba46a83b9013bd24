// Selects and assigns elements by NumPy's rules of indexing.
#pragma once

#include <cstdint>
#include <functional>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/region.hpp"

namespace spiraltorch {

/// Inserts an axis of length 1, as `None` does in Python.
struct NewAxis {};
/// Stands for all axes that a key does not name, as `...` does in Python.
struct Ellipsis {};

/// A part of a key. An integer selects one position and removes its axis. An index tensor puts its
/// own axes in place of one. A mask selects from as many axes as it has, and leaves one.
using Index = std::variant<std::int64_t, Slice, NewAxis, Ellipsis, IndexTensor, Mask>;

namespace ops {

/// Returns a copy of what `x[key]` selects in NumPy. That of a tensor is differentiable. Throws
/// `OutOfRange` for a position that x lacks, and `InvalidArgument` if a mask does not fit, or index
/// tensors do not broadcast.
///
/// @code
///   const Tensor tokens = Tensor::randn(6, 8).reshape({2, 3, 8});
///   const Tensor last = ops::index(tokens, {Slice{}, -1});  // tokens[:, -1]
/// @endcode
[[nodiscard]] SPIRALTORCH_API Tensor index(const Tensor& x, List<Index> key);
[[nodiscard]] SPIRALTORCH_API IndexTensor index(const IndexTensor& x, List<Index> key);
[[nodiscard]] SPIRALTORCH_API Mask index(const Mask& x, List<Index> key);

/// Assigns a value that broadcasts to the selection, as `x[key] = value` does. An element that is
/// listed several times gets its last value. Autograd records it, as it does `Tensor::assign`.
SPIRALTORCH_API void index_put(Tensor& x, List<Index> key, const Tensor& value);

}  // namespace ops

namespace detail {

/// Returns whether a key has no index tensor and no mask.
[[nodiscard]] SPIRALTORCH_API bool is_basic(List<Index> key) noexcept;
/// Returns what such a key selects of a region.
[[nodiscard]] SPIRALTORCH_API Region sliced(const Region& all, List<Index> key);

/// Works like `ops::index_put`, and also writes to the origins of x (tensor/origins.hpp).
SPIRALTORCH_API void put_through(Tensor& x, List<Index> key, const Tensor& value);
/// Returns a copy of x that is read again from its origin, if it has one.
[[nodiscard]] SPIRALTORCH_API Tensor present_values(const Tensor& x);
/// Changes x in place. If it has origins, `change` gets their present elements, and its result is
/// written to them too.
SPIRALTORCH_API void change_through(Tensor& x, const std::function<void(Tensor&)>& change);

}  // namespace detail
}  // namespace spiraltorch
