#pragma once

// During finalisation, Python calls pthread_exit in a thread that requests the GIL, and unwinding
// through a destructor then crashes. With these functions, the thread sleeps until the process ends
// instead, as in Python 3.14. This also covers its later callbacks into Python.
#include <Python.h>

/// `PyEval_RestoreThread`, which never returns during finalisation.
void restore_thread(PyThreadState* state) noexcept;

/// `PyGILState_Ensure`, which never returns during finalisation.
[[nodiscard]] PyGILState_STATE ensure_thread_state() noexcept;
