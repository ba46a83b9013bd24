// A registry of optional back-end features, by their function type.
#pragma once

#include <array>
#include <cstddef>

#include "spiraltorch/base/device.hpp"

namespace spiraltorch {

/// A back end's implementation of an optional feature, or null. Back ends register theirs when they
/// are enumerated, before any device is used.
template <class Way>
[[nodiscard]] Way& offer_of(DeviceType type) noexcept {
  static std::array<Way, static_cast<std::size_t>(DeviceType::hip) + 1> by_type{};
  return by_type[static_cast<std::size_t>(type)];
}

}  // namespace spiraltorch
