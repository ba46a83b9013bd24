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

/// Returns the manifold and the curvature in which points are read, and warns if they carry others.
/// It removes their record, so that the library takes a stated default as it is.
[[nodiscard]] std::pair<std::string, double> settle_space(const char* op,
                                                          st::search::PointRows& points,
                                                          const st::detail::StatedSpace& stated);
