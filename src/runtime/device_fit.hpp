// Checks that a GPU and its driver are compatible.
#pragma once

#include <string>

#include "runtime/offer.hpp"

namespace spiraltorch {

/// An optional feature (see `offer_of`) that returns why a device listed by its driver is unusable,
/// or an empty string.
using DeviceObstacle = std::string (*)(DeviceId device);

}  // namespace spiraltorch
