// A function of a GPU's driver.
#pragma once

namespace spiraltorch {

template <class Function>
class DriverCall;

/// A function that returns 0 for success. From ROCm 7 on, HIP keeps a thread's last error until
/// somebody reads it. PyTorch shares the runtime and reads it after each launch, so it would take
/// our failure for its own. A call therefore clears the error that it has caused.
template <class... Arguments>
class DriverCall<int(Arguments...)> {
 public:
  /// Takes the address of the function, which may be null, and that of `hipGetLastError`, if any.
  void set(void* function, void* clear_error = nullptr) noexcept {
    function_ = reinterpret_cast<int (*)(Arguments...)>(function);
    clear_error_ = reinterpret_cast<int (*)()>(clear_error);
  }
  explicit operator bool() const noexcept { return function_ != nullptr; }

  int operator()(Arguments... arguments) const noexcept {
    const int code = function_(arguments...);
    if (code != 0 && clear_error_ != nullptr) {
      clear_error_();
    }
    return code;
  }

 private:
  int (*function_)(Arguments...) = nullptr;
  int (*clear_error_)() = nullptr;
};

}  // namespace spiraltorch
