#pragma once

#include "spiraltorch/base/device.hpp"

namespace spiraltorch::rtc {

/// Lets bindings run kernels of their own on the devices of this type.
void offer_source_kernels(DeviceType type);

}  // namespace spiraltorch::rtc
