#include "backend/wgpu/survive.hpp"

#include <dlfcn.h>
#include <unwind.h>

#include <bit>
#include <csetjmp>
#include <csignal>
#include <cstdint>
#include <mutex>
#include <string_view>

#include "backend/wgpu/native.hpp"
#include "base/non_copyable.hpp"

// A Rust panic ends in abort(), and POSIX lets a SIGABRT handler jump out of it. These panics come
// after the library's functions have returned, so no lock is held.
namespace spiraltorch::wgpu {
namespace {

thread_local sigjmp_buf* way_back = nullptr;

// Our SIGABRT handler is installed while any thread is in a guarded call. Otherwise the program's
// handler is.
struct Handler {
  std::mutex mutex;
  int users = 0;
  struct sigaction before{};
};

Handler& handler() {
  static auto& only = *new Handler;
  return only;
}

const void* module_of(const void* address) {
  Dl_info info{};
  return dladdr(address, &info) != 0 ? info.dli_fbase : nullptr;
}

struct Walk {
  bool in_abort = false;
  const void* caller = nullptr;  // the caller of abort()
};

_Unwind_Reason_Code step(_Unwind_Context* context, void* to) {
  auto& walk = *static_cast<Walk*>(to);
  const auto* at = std::bit_cast<const void*>(std::uintptr_t{_Unwind_GetIP(context)} - 1);
  Dl_info info{};
  const bool known = dladdr(at, &info) != 0 && info.dli_sname != nullptr;
  const bool is_abort =  // sanitizers interpose their own abort
      known && std::string_view(info.dli_sname).ends_with("abort");
  if (walk.in_abort && !is_abort) {
    walk.caller = at;
    return _URC_END_OF_STACK;
  }
  walk.in_abort = is_abort;
  return _URC_NO_REASON;
}

// Whether the WebGPU library called abort(). The C library does so for a corrupt heap, which must
// stay fatal.
bool library_aborts() {
  Walk walk;
  _Unwind_Backtrace(step, &walk);
  return walk.caller != nullptr &&
         module_of(walk.caller) == module_of(reinterpret_cast<const void*>(api().DevicePoll));
}

// Whether the signal has been forwarded to the program's own handler, which may reinstall ours and
// raise the signal again, as faulthandler does.
thread_local bool is_passed_on = false;

void on_abort(int) {
  if (way_back != nullptr && library_aborts()) siglongjmp(*way_back, 1);
  struct sigaction next{};
  next.sa_handler = SIG_DFL;
  if (!is_passed_on) next = handler().before;
  is_passed_on = true;
  sigaction(SIGABRT, &next, nullptr);
  raise(SIGABRT);
  is_passed_on = false;
}

class Guard : NonCopyable {
 public:
  explicit Guard(sigjmp_buf& back) {
    way_back = &back;
    Handler& h = handler();
    const std::lock_guard lock(h.mutex);
    if (h.users++ > 0) return;
    struct sigaction ours{};
    ours.sa_handler = on_abort;
    ours.sa_flags = SA_NODEFER;  // so that the signal is not left blocked after the jump
    struct sigaction found{};
    sigaction(SIGABRT, &ours, &found);
    if (found.sa_handler != on_abort) h.before = found;
  }
  ~Guard() {
    way_back = nullptr;
    Handler& h = handler();
    const std::lock_guard lock(h.mutex);
    if (--h.users > 0) return;
    struct sigaction found{};
    sigaction(SIGABRT, &h.before, &found);
    // Keep a handler that the program installed in the meantime.
    if (found.sa_handler != on_abort) sigaction(SIGABRT, &found, nullptr);
  }
};

// Catches all exceptions, because a panic unwinds only if it finds an exception handler.
bool run(void (*call)(void*), void* context) {
  try {
    call(context);
    return true;
  } catch (...) {
    return false;
  }
}

}  // namespace

bool survives(void (*call)(void*), void* context) {
  sigjmp_buf back;
  const Guard guard(back);
  if (sigsetjmp(back, 0) != 0) return false;
  return run(call, context);
}

}  // namespace spiraltorch::wgpu
