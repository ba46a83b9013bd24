// Lets the recorder of `Module.save` observe the calls that one thread makes to the core.
#pragma once

#include "bind.hpp"

/// Gives every function of the module its hook. It comes after all other bindings.
void bind_observer(nb::module_& m);

/// The recorder of this thread, also while it does not observe. It is null if there is none.
[[nodiscard]] nb::handle thread_recorder() noexcept;

/// Tells the recorder of this thread, if it observes, that an object exports its memory.
void observe_export(PyObject* object) noexcept;
