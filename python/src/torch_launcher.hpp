#pragma once

#include "bind.hpp"

/// The part of `bind_torch_kernels` that launches the GPU kernels of spiraltorch.torch.
void bind_torch_launcher(nb::module_& m);
