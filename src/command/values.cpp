#include "command/values.hpp"

#include <charconv>
#include <cmath>
#include <string_view>
#include <system_error>

#include "base/strings.hpp"
#include "command/outcome.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::command {
namespace {

[[noreturn]] void refuse(const std::string& got, std::string_view expected) {
  throw Usage(text("got '", got, "', expected ", expected));
}

// Prepares a number for from_chars by removing a plus sign and underscores between digits.
std::string plain(std::string_view number) {
  if (number.size() > 1 && number[0] == '+' && number[1] != '-') number.remove_prefix(1);
  std::string out;
  for (std::size_t i = 0; i < number.size(); ++i) {
    const bool between = i > 0 && i + 1 < number.size() && io::is_digit(number[i - 1]);
    if (number[i] != '_' || !between || !io::is_digit(number[i + 1])) out += number[i];
  }
  return out;
}

template <class T>
std::errc parse(const std::string& given, T& value) {
  const std::string number = plain(std::string(strip(given)));
  const char* end = number.data() + number.size();
  const auto [stop, error] = std::from_chars(number.data(), end, value);
  return error == std::errc() && stop != end ? std::errc::invalid_argument : error;
}

// Splits at commas and trims the parts. Empty parts are not allowed.
std::vector<std::string> parts(const std::string& text, std::string_view expected) {
  std::vector<std::string> out;
  for (const std::string_view part : io::split(text, ",")) {
    if (out.emplace_back(strip(part)).empty()) refuse(text, expected);
  }
  return out;
}

}  // namespace

std::int64_t whole(const std::string& text) {
  std::int64_t value = 0;
  const std::errc error = parse(text, value);
  if (error == std::errc::result_out_of_range) refuse(text, "a number of at most 64 bits");
  if (error != std::errc()) refuse(text, "an integer");
  return value;
}

std::optional<std::int64_t> whole_or_auto(const std::string& text) {
  if (text == "auto") return {};
  std::int64_t value = 0;
  if (parse(text, value) == std::errc::invalid_argument) refuse(text, "an integer or auto");
  return whole(text);
}

std::uint64_t seed(const std::string& text) {
  std::uint64_t value = 0;
  if (parse(text, value) != std::errc()) refuse(text, "an integer from 0 to 2^64 - 1");
  return value;
}

int threads(const std::string& text) {
  int value = 0;
  if (parse(text, value) != std::errc() || value < 1 || value > 1024) refuse(text, "1 to 1024");
  return value;
}

double real(const std::string& text) {
  double value = 0.0;
  if (parse(text, value) != std::errc()) refuse(text, "a number");
  return value;
}

std::string word(const std::string& text) { return text; }

std::vector<std::string> words(const std::string& text) {
  return parts(text, "a comma-separated list of names");
}

Interval interval(const std::string& text) {
  constexpr std::string_view kExpected = "epochs (20) or seconds (30s)";
  Interval out;
  if (text.ends_with('s')) {
    const std::errc error = parse(text.substr(0, text.size() - 1), out.seconds);
    if (error != std::errc() || !std::isfinite(out.seconds) || out.seconds <= 0) {
      refuse(text, kExpected);
    }
  } else if (parse(text, out.epochs) != std::errc() || out.epochs <= 0) {
    refuse(text, kExpected);
  }
  return out;
}

std::vector<Column> columns(const std::string& text) {
  constexpr std::string_view kExpected =
      "child,parent or child,parent,weight or one column per level, by name or number";
  std::vector<Column> out;
  for (const std::string& column : parts(text, kExpected)) {
    const auto number = io::integer_of<std::int64_t>(column);
    if (number && *number < 0) refuse(text, kExpected);
    out.push_back(number ? Column(*number) : Column(column));
  }
  return out;
}

char delimiter(const std::string& text) {
  if (text == "tab" || text == "\\t") return '\t';
  if (text == "space") return ' ';
  if (text.size() != 1 || static_cast<unsigned char>(text[0]) >= 0x80) {
    refuse(text, "one ASCII character, tab or space");
  }
  return text[0];
}

}  // namespace spiraltorch::command
