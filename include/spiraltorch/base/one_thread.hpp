// A guard against concurrent use of an object.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// A reentrant lock that lets one thread at a time use an object.
class SPIRALTORCH_API OneThread {
 public:
  /// Holds the lock until it is destroyed.
  class SPIRALTORCH_API Use {
   public:
    Use(Use&& other) noexcept : door_(std::exchange(other.door_, nullptr)) {}
    Use& operator=(Use&&) = delete;
    ~Use();

   private:
    friend class OneThread;
    explicit Use(OneThread* door) : door_(door) {}
    OneThread* door_;
  };

  /// Acquires the lock, or throws `InvalidArgument` if another thread holds it. `what` names the
  /// object.
  [[nodiscard]] Use enter(std::string_view op, std::string_view what);
  /// Blocks until it acquires the lock. Use it for short critical sections.
  [[nodiscard]] Use take_turn();

 private:
  [[nodiscard]] bool try_enter();
  // the owning thread, or 0; an integer avoids including <thread>
  std::atomic<std::uintptr_t> inside_{0};
  int depth_ = 0;                          // the owner's recursion depth
  std::atomic<std::uint32_t> process_{0};  // the owner's process, to detect forks
};

}  // namespace spiraltorch
