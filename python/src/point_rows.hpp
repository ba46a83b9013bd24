// Converts Python objects to points in double precision.
#pragma once

#include <spiraltorch/search/points.hpp>
#include <string>
#include <utility>

#include "bind.hpp"
#include "stated.hpp"

/// Points from a Tensor, an array or a sequence. A one-dimensional input is a single point.
[[nodiscard]] st::search::PointRows points_of(const char* op, nb::handle object);

/// Returns the space of a ManifoldParameter of PyTorch, and nothing for other objects.
[[nodiscard]] st::detail::KnownSpace space_in_pytorch(nb::handle object);
