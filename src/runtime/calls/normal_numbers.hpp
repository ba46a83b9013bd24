// Normal random numbers, which the CPU draws for all devices.
#pragma once

#include <span>

#include "runtime/offer.hpp"
#include "spiraltorch/base/philox.hpp"

namespace spiraltorch {

/// An optional feature (see `offer_of`) that writes normal numbers, rounded to float32. They are
/// `normals_from_words` of the Philox stream that starts at `first`.
using DrawNormals = void (*)(PhiloxState first, std::span<float> out);

}  // namespace spiraltorch
