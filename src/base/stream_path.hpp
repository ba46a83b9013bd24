// Passing a stream to functions that take a path.
#pragma once

#include <iosfwd>
#include <string>
#include <string_view>

#include "base/non_copyable.hpp"

namespace spiraltorch {

/// Registers a stream under a placeholder path for its lifetime. `read_safetensors`, `write_file`
/// and `io::open_file` on this thread then use the stream for that path.
class StreamPath : NonCopyable {
 public:
  explicit StreamPath(std::istream& in) noexcept;
  explicit StreamPath(std::ostream& out) noexcept;
  ~StreamPath();

  // NOLINTNEXTLINE(google-explicit-constructor)
  [[nodiscard]] operator const std::string&() const noexcept { return name(); }

  /// Returns the stream that is registered for a path, or null.
  [[nodiscard]] static std::istream* input(std::string_view path) noexcept;
  [[nodiscard]] static std::ostream* output(std::string_view path) noexcept;

 private:
  [[nodiscard]] static const std::string& name();  // the placeholder path, also shown in messages
  std::istream* in_ = nullptr;
  std::ostream* out_ = nullptr;
  StreamPath* outer_;
};

}  // namespace spiraltorch
