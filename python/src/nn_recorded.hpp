#pragma once

#include "bind.hpp"

/// Binds `RecordedModule`, `ManifoldMap` and what the recorder needs.
void bind_nn_recorded(nb::module_& m);
