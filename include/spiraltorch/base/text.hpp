#pragma once

#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Shortest decimal that reads back as the same number ("0.1", "-1", "inf", "nan").
[[nodiscard]] SPIRALTORCH_API std::string to_text(double value);
[[nodiscard]] SPIRALTORCH_API std::string to_text(float value);
[[nodiscard]] SPIRALTORCH_API std::string to_text(long long value);
[[nodiscard]] SPIRALTORCH_API std::string to_text(unsigned long long value);

namespace detail {
/// A part of a text and how it is written. Calls of text() are many, so each one only lists its
/// parts, and one function that is compiled once joins them.
struct TextPart {
  const void* value;
  void (*append)(std::string& out, const void* value);
};

SPIRALTORCH_API void append_string(std::string& out, const void* value);
SPIRALTORCH_API void append_view(std::string& out, const void* value);
SPIRALTORCH_API void append_chars(std::string& out, const void* value);
SPIRALTORCH_API void append_char(std::string& out, const void* value);
SPIRALTORCH_API void append_number(std::string& out, double value);
SPIRALTORCH_API void append_number(std::string& out, float value);
SPIRALTORCH_API void append_number(std::string& out, long long value);
SPIRALTORCH_API void append_number(std::string& out, unsigned long long value);
[[nodiscard]] SPIRALTORCH_API std::string joined(std::initializer_list<TextPart> parts);

template <class T>
void append_any(std::string& out, const void* value) {
  const T number = *static_cast<const T*>(value);
  if constexpr (std::floating_point<T>) {
    append_number(out, number);
  } else if constexpr (std::signed_integral<T>) {
    append_number(out, static_cast<long long>(number));
  } else {
    append_number(out, static_cast<unsigned long long>(number));
  }
}

inline TextPart part(const std::string& value) { return {&value, &append_string}; }
inline TextPart part(const std::string_view& value) { return {&value, &append_view}; }
inline TextPart part(const char* value) { return {value, &append_chars}; }
inline TextPart part(const char& value) { return {&value, &append_char}; }
template <class T>
  requires std::integral<T> || std::floating_point<T>
TextPart part(const T& value) {
  return {&value, &append_any<T>};
}
}  // namespace detail

/// Joins strings and numbers: text("got ", 3, ", expected ", 4).
template <class... Parts>
[[nodiscard]] std::string text(const Parts&... parts) {
  return detail::joined({detail::part(parts)...});
}

}  // namespace spiraltorch
