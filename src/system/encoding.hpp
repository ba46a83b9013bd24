// Text encodings, through the operating system's converters.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace spiraltorch::system {

/// A decoder for an encoding such as Windows-1252, UTF-16LE or Shift JIS.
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
  /// Appends a last letter that the converter has held back in case a combining mark follows.
  void finish(std::string& out);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace spiraltorch::system
