#pragma once

#include "bind.hpp"

/// The part of `bind_torch_kernels` that spiraltorch.torch.nn calls.
void bind_torch_layers(nb::module_& m);
