// Multi-byte text encodings, through the operating system's converters.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace spiraltorch::system {

/// A decoder for an encoding such as Shift JIS or GB 18030.
class Encoding {
 public:
  explicit Encoding(const std::string& name);
  ~Encoding();
  Encoding(const Encoding&) = delete;
  Encoding& operator=(const Encoding&) = delete;

  [[nodiscard]] bool is_known() const noexcept { return state_ != nullptr; }
  /// Appends UTF-8 to `out`, and returns the number of bytes consumed. It stops before a truncated
  /// or invalid sequence.
  std::size_t decode(std::string_view in, std::string& out);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace spiraltorch::system
