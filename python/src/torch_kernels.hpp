#pragma once

#include "bind.hpp"

void bind_torch_kernels(nb::module_& m);
