// This file is compiled without exceptions, so that glibc reaches a cleanup handler by longjmp. A
// catch block would crash in a wheel that has its own C++ library: glibc unwinds with libgcc, whose
// context that library cannot read.
#include "interpreter_lock.hpp"

#if defined(__linux__)
#include <pthread.h>
#include <unistd.h>
#endif

#if defined(__GLIBC__)
// glibc exports the cleanup handlers of LinuxThreads, but no longer declares them.
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" void _pthread_cleanup_push(_pthread_cleanup_buffer*, void (*)(void*), void*) noexcept;
#endif

namespace {

#if defined(__GLIBC__)
// Whether this thread may be running Python code. A host that embeds Python may end other threads.
thread_local bool is_in_python = false;

// Runs when a thread's Python state is cleared, and records that the thread has left Python. It
// does nothing if the finalising thread clears the state, as happens when Python ends a thread.
void leave_python(PyObject* capsule) {
  if (PyCapsule_GetPointer(capsule, nullptr) == &is_in_python) {
    is_in_python = false;
  }
}

void enter_python() {
  PyObject *type = nullptr, *value = nullptr, *traceback = nullptr;
  PyErr_Fetch(&type, &value, &traceback);
  PyObject* state = PyThreadState_GetDict();
  PyObject* capsule = PyCapsule_New(&is_in_python, nullptr, leave_python);
  is_in_python = state != nullptr && capsule != nullptr &&
                 PyDict_SetItemString(state, "spiraltorch.thread", capsule) == 0;
  Py_XDECREF(capsule);
  PyErr_Restore(type, value, traceback);
}
#endif

// On other platforms, a thread ends without unwinding.
template <class F>
void sleep_on_thread_exit(const F& take_lock) {
#if defined(__linux__)
  const auto sleep_forever = [](void*) {
    while (true) pause();
  };
  pthread_cleanup_push(sleep_forever, nullptr);
  take_lock();
  pthread_cleanup_pop(0);
#else
  take_lock();
#endif
  guard_callbacks();
}

}  // namespace

// Python may also end a thread inside a callback, while the library's frames are on its stack. A
// cleanup handler whose buffer is not on the stack runs before glibc unwinds any frame, so one
// handler per thread covers all callbacks.
void guard_callbacks() {
#if defined(__GLIBC__)
  thread_local _pthread_cleanup_buffer buffer{};
  const auto sleep_during_finalisation = [](void*) {
    while (is_in_python && Py_IsInitialized() == 0) {
      pause();
    }
  };
  if (buffer.__routine == nullptr) {
    _pthread_cleanup_push(&buffer, sleep_during_finalisation, nullptr);
  }
  if (!is_in_python && Py_IsInitialized() != 0) {
    enter_python();
  }
#endif
}

void restore_thread(PyThreadState* state) noexcept {
  sleep_on_thread_exit([state] { PyEval_RestoreThread(state); });
}

PyGILState_STATE ensure_thread_state() noexcept {
  PyGILState_STATE state{};
  sleep_on_thread_exit([&state] { state = PyGILState_Ensure(); });
  return state;
}
