// Checks that a GPU, its driver and the installed libraries are compatible.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "runtime/offer.hpp"
#include "spiraltorch/runtime/library.hpp"

namespace spiraltorch {

/// Why a library cannot be used; empty if it can.
using LibraryObjection = std::function<std::string(const Library& library)>;

/// `open_library`, which skips the candidates that `objection` rejects.
[[nodiscard]] Library open_fitting_library(std::string_view name,
                                           const LibraryObjection& objection);

/// For `offer_of`: why a device that its driver lists cannot compute; empty if it can.
using DeviceObstacle = std::string (*)(DeviceId device);

}  // namespace spiraltorch
