// Converts Python objects to points in double precision.
#pragma once

#include <spiraltorch/search/points.hpp>

#include "bind.hpp"

/// Points from a Tensor, an array or a sequence. A one-dimensional input is a single point.
[[nodiscard]] st::search::PointRows points_of(const char* op, nb::handle object);
