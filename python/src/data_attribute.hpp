// Lets `x.data` be PyTorch's detached tensor, while `x.data()` remains the list of elements.
#pragma once

#include "bind.hpp"

/// Binds the classes of `x.data` for Tensor and IndexTensor.
void bind_data_aliases(nb::module_& m);
/// Replaces their methods `data` by the attribute. Call it after `bind_observer`, which must find
/// these methods.
void install_data_attributes();
