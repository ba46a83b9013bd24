// Independent launches that a GPU may run as one.
#pragma once

#include <memory>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// While it lives, this thread's launches must not depend on each other, and their operands must
/// stay alive. A GPU collects the optimisers' kernels among them, and `finish` launches those
/// together. Without that call they are dropped.
class LaunchList : NonCopyable {
 public:
  /// The work that a back end has collected.
  class Pending : NonCopyable {
   public:
    virtual ~Pending() = default;
    virtual void run() = 0;
  };

  LaunchList();
  ~LaunchList();
  /// Returns this thread's innermost list, or null.
  [[nodiscard]] static LaunchList* current() noexcept;
  [[nodiscard]] std::unique_ptr<Pending>& pending() noexcept { return pending_; }
  void finish();

 private:
  LaunchList* outer_;
  std::unique_ptr<Pending> pending_;
};

}  // namespace spiraltorch
