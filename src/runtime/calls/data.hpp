// The arguments of the kernel that copies strided elements.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// An axis of a strided copy: its length, and its strides in the source and in the result.
struct CopiedAxis {
  std::int64_t size = 1;
  std::int64_t from = 0;
  std::int64_t to = 0;
};

/// `strided_copy`
struct StridedCopyCall {
  bool accumulate = false;  ///< adds to the result's elements instead of replacing them
  std::int64_t from_first = 0;
  std::int64_t to_first = 0;
  std::size_t count = 0;
  std::array<CopiedAxis, 7> axes{};  ///< those of a tensor, and the two words of an int64

  /// Appends an axis. It is merged with the previous one if their elements are evenly spaced.
  StridedCopyCall& add_axis(const CopiedAxis& axis) {
    if (axis.size == 1) return *this;
    CopiedAxis& last = axes[count > 0 ? count - 1 : 0];
    if (count > 0 && last.from == axis.from * axis.size && last.to == axis.to * axis.size) {
      last = {last.size * axis.size, axis.from, axis.to};
    } else {
      axes.at(count++) = axis;
    }
    return *this;
  }

  auto fields() {
    const auto tied = [this](auto&... axis) {
      return std::tuple_cat(std::tie(accumulate, from_first, to_first, count),
                            std::tie(axis.size, axis.from, axis.to)...);
    };
    return std::apply(tied, axes);
  }
};

}  // namespace spiraltorch
