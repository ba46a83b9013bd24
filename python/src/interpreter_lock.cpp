// This file is compiled without exceptions, so that glibc reaches a cleanup handler by longjmp. A
// catch block would crash in a wheel that has its own C++ library: glibc unwinds with libgcc, whose
// context that library cannot read.
#include "interpreter_lock.hpp"

#if defined(__linux__)
#include <pthread.h>
#include <unistd.h>
#endif

namespace {

// Elsewhere, a thread ends without unwinding.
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
