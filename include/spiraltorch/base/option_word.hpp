// Named constants for options whose values are strings.
#pragma once

#include <string>
#include <string_view>

namespace spiraltorch {

/// A valid value of a string option, as a constant that converts to the string.
class OptionWord {
 public:
  explicit constexpr OptionWord(std::string_view word) noexcept : word_(word) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  [[nodiscard]] operator std::string() const { return std::string(word_); }
  [[nodiscard]] constexpr std::string_view text() const noexcept { return word_; }
  friend constexpr bool operator==(OptionWord, OptionWord) noexcept = default;
  friend constexpr bool operator==(OptionWord a, std::string_view b) noexcept {
    return a.word_ == b;
  }

 private:
  std::string_view word_;
};

}  // namespace spiraltorch
