#pragma once

// During finalisation, Python calls pthread_exit in any thread that requests the GIL, and unwinding
// through a destructor then crashes. These functions instead make the thread sleep until the
// process ends, as Python 3.14 does. The thread's later callbacks into Python are protected too.
#include <Python.h>

/// `PyEval_RestoreThread`, which never returns during finalisation.
void restore_thread(PyThreadState* state) noexcept;

/// `PyGILState_Ensure`, which never returns during finalisation.
[[nodiscard]] PyGILState_STATE ensure_thread_state() noexcept;

/// Protects this thread's callbacks into Python without releasing the GIL, which the caller holds.
void guard_callbacks();
