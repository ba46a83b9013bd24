// What a slice, a transpose or a reshaped tensor was copied from. Python's writes to such a copy
// reach its origins, as they would in NumPy. Not part of the API.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/region.hpp"

namespace spiraltorch::detail {

/// Returns where the selected elements lie, given where those of the source lie. It returns nothing
/// if a write has no single place to go.
using Selector = std::function<std::optional<Region>(const Region&)>;

/// Links a new copy to its source, and to that one's origins. It keeps none of them alive, unless
/// another library has its memory.
SPIRALTORCH_API void link_to_origin(const Tensor& copy, const Tensor& source,
                                    const Selector& select);
/// Makes a copy a tensor of its own.
SPIRALTORCH_API void end_link(const Tensor& copy) noexcept;

/// Returns whether a write to x alone would be lost: it is a value of a module's state, or a copy
/// whose origin still exists.
[[nodiscard]] SPIRALTORCH_API bool is_dependent_copy(const Tensor& x) noexcept;
/// Returns whether other libraries may only read x.
[[nodiscard]] SPIRALTORCH_API bool is_read_only(const Tensor& x) noexcept;

/// A tensor that a write must reach, and the place of the written tensor's elements in it.
struct WriteTarget {
  Tensor tensor;
  Region region;
};
/// Returns the origins of x that still exist, the oldest first. Throws `invalid_value` if a write
/// cannot reach one.
[[nodiscard]] std::vector<WriteTarget> origins_of(const Tensor& x);

/// While it lives, this thread may change linked copies, because it also changes their origins.
class WritingThrough {
 public:
  WritingThrough() noexcept;
  ~WritingThrough();
  WritingThrough(const WritingThrough&) = delete;
  WritingThrough& operator=(const WritingThrough&) = delete;

  [[nodiscard]] static bool is_active() noexcept;
};

}  // namespace spiraltorch::detail
