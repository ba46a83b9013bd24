// Removes the blur from an entropic barycenter of images.
#pragma once

#include "zspace/transport_plan.hpp"

namespace spiraltorch::zspace {

/// Returns the barycenter on the cells of `plan.target()`, up to a factor. `plan` is solved at ε.
[[nodiscard]] Numbers deblurred(const TransportCells& cells, const TransportPlan& plan,
                                double epsilon);

}  // namespace spiraltorch::zspace
