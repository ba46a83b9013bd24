#pragma once

// Python ends a thread that requests the interpreter's lock during finalisation by pthread_exit,
// whose unwinding no destructor survives. With these functions, the thread sleeps until the process
// ends instead, as in Python 3.14. So does a thread that has called them and is inside a callback.
#include <Python.h>

/// `PyEval_RestoreThread`, which never returns during finalisation.
void restore_thread(PyThreadState* state) noexcept;

/// `PyGILState_Ensure`, which never returns during finalisation.
[[nodiscard]] PyGILState_STATE ensure_thread_state() noexcept;
