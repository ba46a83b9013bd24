#include "hierarchy/read/cell_name.hpp"

#include <cmath>

#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

constexpr double kExact = 9007199254740992.0;  // 2^53, beyond which doubles skip integers

}  // namespace

std::string_view whole_part(std::string_view text) noexcept {
  const std::size_t point = text.find_first_of(".,");
  if (point == std::string_view::npos || !is_whole(text.substr(0, point))) return {};
  const std::string_view zeros = text.substr(point + 1);
  const bool comma = text[point] == ',' && zeros.size() > 1;  // "1,00" may be a price, or a hundred
  if (zeros.empty() || zeros.size() == 3 || comma) return {};
  return zeros.find_first_not_of('0') == std::string_view::npos ? text.substr(0, point)
                                                                : std::string_view{};
}

bool is_number(std::string_view text) noexcept {
  if (const std::size_t e = text.find_first_of("eE"); e != std::string_view::npos) {
    const std::string_view exponent = text.substr(e + 1);
    if (exponent.size() < 2 || (exponent[0] != '-' && exponent[0] != '+') ||
        !std::all_of(exponent.begin() + 1, exponent.end(), is_digit) || exponent.size() > 4) {
      return false;
    }
    text = text.substr(0, e);
    if (std::min(text.find_first_of(".,"), text.size()) != (text.starts_with('-') ? 2U : 1U))
      return false;
  }
  const std::string_view digits = text.substr(0, text.find_last_of(".,"));
  return !text.empty() && is_digit(text.back()) &&
         (is_whole(text) || (is_whole(digits) && is_whole(text.substr(digits.size() + 1)) &&
                             text[digits.size() + 1] != '-'));
}

// Typed numbers of JSON and Arrow are compared by value, so 1.0 is always the node 1.
std::string_view CellNames::convert_typed(const io::Table& record, std::size_t cell) {
  const io::Cell& c = record[cell];
  switch (c.kind) {
    case io::Cell::Kind::null:
    case io::Cell::Kind::absent:
      return {};
    case io::Cell::Kind::truth:
      record.refuse("a truth value", "a string or an integer", cell);
    case io::Cell::Kind::nested:
      record.refuse("a list or an object", "a string or an integer", cell);
    default:
      break;
  }
  if (is_whole(c.text)) return c.text == "-0" ? c.text.substr(1) : c.text;
  const double value = io::number_of(c.text).value_or(NAN);
  if (std::isnan(value)) return {};
  if (std::isinf(value)) record.refuse("a number beyond double", "a finite one", cell);
  if (value != std::floor(value)) {
    if (record.format() == "Excel") return c.text;  // it stores the code "1.1" as a number
    record.refuse(text("the number ", c.text, ", which is not whole"), "a string or an integer",
                  cell);
  }
  if (std::abs(value) > kExact) {
    record.refuse(text("the number ", c.text, ", too large to be exact"),
                  "a string or a smaller integer", cell);
  }
  turn_ = 1 - turn_;
  numbers_[turn_] = to_text(static_cast<long long>(value));
  return numbers_[turn_];
}

}  // namespace spiraltorch::read
