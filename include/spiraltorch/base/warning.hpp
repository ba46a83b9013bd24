#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// What a warning is about. Python has a subclass of `SpiralTorchWarning` for each category.
enum class WarningCategory : std::uint8_t {
  other,   ///< a warning of `warn`, which the library does not call
  usage,   ///< an argument or operation has no effect, or another one than it seems to have
  data,    ///< input is left out, rounded or ambiguous, or a file cannot hold all of it
  model,   ///< a model's parts do not fit, or its training or results are impaired
  device,  ///< the work runs on another device or with other settings than were requested
};

/// A function that gets the text of each warning. `warning_category` gives its category.
using WarningHandler = void (*)(std::string_view message);

/// Sets the function that receives every warning, repeated ones too; null discards them. The
/// default handler writes each distinct message to the standard error once, and Python's passes
/// them to `warnings`. Returns the former handler. Thread-safe.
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

/// Returns the category of the warning that this thread's handler is receiving, and `other`
/// outside a handler.
[[nodiscard]] SPIRALTORCH_API WarningCategory warning_category() noexcept;

/// Passes `message` to the handler, in the category `usage`.
SPIRALTORCH_API void warn_usage(std::string_view message);
/// Passes `message` to the handler, in the category `data`.
SPIRALTORCH_API void warn_data(std::string_view message);
/// Passes `message` to the handler, in the category `model`.
SPIRALTORCH_API void warn_model(std::string_view message);
/// Passes `message` to the handler, in the category `device`.
SPIRALTORCH_API void warn_device(std::string_view message);
/// Passes `message` to the handler, in the category `other`.
SPIRALTORCH_API void warn(std::string_view message);

}  // namespace spiraltorch
