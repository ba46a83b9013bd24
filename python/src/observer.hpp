// Lets the recorder of `Module.save` observe the calls that one thread makes to the core.
#pragma once

#include "bind.hpp"

/// Installs the hook in every function of the module. Call it after all other bindings.
void bind_observer(nb::module_& m);

/// Returns this thread's recorder, even while it is not observing, or null if there is none.
[[nodiscard]] nb::handle thread_recorder() noexcept;

/// Notifies this thread's recorder, if it is observing, that an object exports its memory.
void observe_export(PyObject* object) noexcept;
