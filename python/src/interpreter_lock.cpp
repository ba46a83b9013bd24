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

// Python also ends a thread inside a callback, with the library's frames below it. A handler whose
// buffer lies outside the stack runs before glibc unwinds any frame, so one per thread covers all
// callbacks.
void guard_callbacks() {
#if defined(__GLIBC__)
  thread_local _pthread_cleanup_buffer buffer{};
  const auto sleep_during_finalisation = [](void*) {
    while (Py_IsInitialized() == 0) {
      pause();
    }
  };
  if (buffer.__routine == nullptr) {
    _pthread_cleanup_push(&buffer, sleep_during_finalisation, nullptr);
  }
#endif
}

// Elsewhere, a thread ends without unwinding.
template <class F>
void sleep_on_thread_exit(const F& take_lock) {
  guard_callbacks();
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
}

}  // namespace

void restore_thread(PyThreadState* state) noexcept {
  sleep_on_thread_exit([state] { PyEval_RestoreThread(state); });
}

PyGILState_STATE ensure_thread_state() noexcept {
  PyGILState_STATE state{};
  sleep_on_thread_exit([&state] { state = PyGILState_Ensure(); });
  return state;
}
