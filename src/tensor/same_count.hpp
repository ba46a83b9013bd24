// Guards the functions that give a tensor other sizes without moving its elements.
#pragma once

#include <cstdint>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/sizes.hpp"

namespace spiraltorch::detail {

/// Throws `shape_mismatch` unless the sizes have `count` elements. Others would exceed the memory.
inline void check_same_count(std::int64_t count, const Sizes& sizes) {
  if (count == sizes.numel()) return;
  fail(Errc::shape_mismatch, "reshape",
       text("a result has ", count, " elements, expected the shape ", to_text(sizes)));
}

}  // namespace spiraltorch::detail
