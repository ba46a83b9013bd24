#include "spiraltorch/base/text.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <ostream>

#include "spiraltorch/base/escape_xml.hpp"
#include "spiraltorch/base/print.hpp"

namespace spiraltorch {
namespace {

template <class T>
std::string convert(T value) {
  std::array<char, 64> buffer;
  const auto end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value).ptr;
  return {buffer.data(), end};
}

}  // namespace

std::string to_text(double value) { return std::isnan(value) ? "nan" : convert(value); }
std::string to_text(float value) { return std::isnan(value) ? "nan" : convert(value); }
std::string to_text(long long value) { return convert(value); }
std::string to_text(unsigned long long value) { return convert(value); }

namespace detail {
void append_string(std::string& out, const void* value) {
  out.append(*static_cast<const std::string*>(value));
}
void append_view(std::string& out, const void* value) {
  out.append(*static_cast<const std::string_view*>(value));
}
void append_chars(std::string& out, const void* value) {
  out.append(static_cast<const char*>(value));
}
void append_char(std::string& out, const void* value) {
  out.push_back(*static_cast<const char*>(value));
}
void append_number(std::string& out, double value) { out.append(to_text(value)); }
void append_number(std::string& out, float value) { out.append(to_text(value)); }
void append_number(std::string& out, long long value) { out.append(to_text(value)); }
void append_number(std::string& out, unsigned long long value) { out.append(to_text(value)); }

std::string joined(std::initializer_list<TextPart> parts) {
  std::string out;
  for (const TextPart& part : parts) part.append(out, part.value);
  return out;
}
}  // namespace detail

std::ostream& detail::put(std::ostream& out, std::string_view text) { return out << text; }

std::string detail::escape_xml(std::string_view plain, std::string_view special) {
  std::string out;
  for (std::size_t i = 0; (i = plain.find_first_of(special)) != std::string_view::npos;) {
    const char c = plain[i];
    out.append(plain.substr(0, i));
    out += c == '<'   ? "&lt;"
           : c == '>' ? "&gt;"
           : c == '&' ? "&amp;"
           : c == '"' ? "&quot;"
                      : "&#" + std::to_string(c) + ';';
    plain.remove_prefix(i + 1);
  }
  return out.append(plain);
}

}  // namespace spiraltorch
