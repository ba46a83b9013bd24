#pragma once

#include <spiraltorch/geometry/poincare_ball.hpp>

#include "bind.hpp"

/// The geometry bindings that have their own source files.
void bind_group_means(nb::class_<st::PoincareBall>& c);
void bind_wrapped_normal(nb::module_& m);
