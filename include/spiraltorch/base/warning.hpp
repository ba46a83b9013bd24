#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// A function that gets the text of each warning.
using WarningHandler = void (*)(std::string_view message);

/// Receives every warning; null discards them. At the start they go to the standard error, and in
/// Python they are RuntimeWarnings. Returns the former handler. Thread-safe.
SPIRALTORCH_API WarningHandler set_warning_handler(WarningHandler handler) noexcept;

/// While it lives, `handler` gets the warnings of all threads, from whichever gives one, unless a
/// later scope does; then the former handler gets them again. What the handler itself warns of goes
/// to the standard error.
class SPIRALTORCH_API WarningScope {
 public:
  [[nodiscard]] explicit WarningScope(std::function<void(std::string_view message)> handler);
  ~WarningScope();
  WarningScope(const WarningScope&) = delete;
  WarningScope& operator=(const WarningScope&) = delete;

 private:
  std::shared_ptr<void> listener_;
};

/// Passes `message` to the handler.
SPIRALTORCH_API void warn(std::string_view message);

/// The same, but only the first time a process gives this message. Returns whether it did.
SPIRALTORCH_API bool warn_once(std::string_view message);

}  // namespace spiraltorch
