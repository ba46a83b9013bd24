// Checks that a GPU, its driver and the installed libraries are compatible.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/library.hpp"

namespace spiraltorch {

/// Returns why a library cannot be used, or an empty string if it can.
using LibraryObjection = std::function<std::string(const Library& library)>;

/// Works like `open_library`, but skips the candidates that `objection` rejects.
[[nodiscard]] Library open_fitting_library(std::string_view name,
                                           const LibraryObjection& objection);

/// An optional feature (see `offer_of`) that returns why a device listed by its driver is unusable,
/// or an empty string.
using DeviceObstacle = std::string (*)(DeviceId device);

}  // namespace spiraltorch
