#include "io/arrow_values.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstring>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

using Type = ArrowValues::Type;

struct ArrowFormat {
  std::string_view format;
  Type type;
  std::string_view element;  // the element type, as elements.hpp names it
};
constexpr ArrowFormat kArrowFormats[] = {
    {"n", Type::nothing, ""},    {"b", Type::truth, ""},      {"c", Type::whole, "i1"},
    {"C", Type::whole, "u1"},    {"s", Type::whole, "i2"},    {"S", Type::whole, "u2"},
    {"i", Type::whole, "i4"},    {"I", Type::whole, "u4"},    {"l", Type::whole, "i8"},
    {"L", Type::whole, "u8"},    {"e", Type::real, "f2"},     {"f", Type::real, "f4"},
    {"g", Type::real, "f8"},     {"u", Type::text, ""},       {"U", Type::text, ""},
    {"vu", Type::text, ""},      {"tdD", Type::moment, "i4"}, {"tdm", Type::moment, "i8"},
    {"tts", Type::moment, "i4"}, {"ttm", Type::moment, "i4"}, {"ttu", Type::moment, "i8"},
    {"ttn", Type::moment, "i8"}, {"tDs", Type::span, "i8"},   {"tDm", Type::span, "i8"},
    {"tDu", Type::span, "i8"},   {"tDn", Type::span, "i8"}};

// Returns whether a format is a timestamp. Its time zone follows the colon, and if it has one, the
// values are in UTC.
bool is_timestamp(std::string_view format) {
  return format.size() > 3 && format.starts_with("ts") && format[3] == ':';
}

// The scale of a 128-bit decimal type such as "d:9,2"; nothing for other types.
std::optional<int> scale_of(std::string_view format) {
  const std::size_t comma = format.find(',');
  if (!format.starts_with("d:") || comma == std::string_view::npos) return {};
  int scale = 0;
  const char* end = format.data() + format.size();
  const auto [stop, code] = std::from_chars(format.data() + comma + 1, end, scale);
  if (code != std::errc() || (stop != end && std::string_view(stop, end) != ",128")) return {};
  return scale;
}

// The units per second of a timestamp or time type.
std::int64_t units_of(std::string_view format) {
  switch (format[2]) {
    case 'n':
      return 1'000'000'000;
    case 'u':
      return 1'000'000;
    case 'm':
      return 1'000;
    default:
      return 1;
  }
}

// The decimal digits of high · 2⁶⁴ + low.
std::string digits_of(std::uint64_t high, std::uint64_t low) {
  constexpr std::uint64_t kHalf = 0xFFFFFFFFU;
  std::string last;
  while (high != 0) {  // long division by ten, 32 bits at a time
    const std::uint64_t upper = (high % 10) << 32U | low >> 32U;
    const std::uint64_t lower = (upper % 10) << 32U | (low & kHalf);
    high /= 10;
    low = (upper / 10) << 32U | lower / 10;
    last.insert(last.begin(), static_cast<char>('0' + lower % 10));
  }
  return std::to_string(low) + last;
}

// Formats digits · 10^−scale. It uses an exponent only if more than 38 digits, the precision of a
// 128-bit decimal, would be needed.
std::string scaled(std::string digits, std::int64_t scale) {
  constexpr std::int64_t kDigits = 38;
  if (digits == "0") return digits;
  for (; scale > 0 && digits.back() == '0'; --scale) digits.pop_back();
  if (scale == 0) return digits;
  if (scale > kDigits || (scale < 0 && std::ssize(digits) - scale > kDigits)) {
    return text(digits, 'e', -scale);
  }
  if (scale < 0) return digits.append(static_cast<std::size_t>(-scale), '0');
  const auto fraction = static_cast<std::size_t>(scale);
  digits.insert(0, fraction + 1 - std::min(digits.size(), fraction + 1), '0');
  return digits.insert(digits.size() - fraction, 1, '.');
}

template <class T>
T load(const unsigned char* from, std::int64_t i) {
  T out;
  std::memcpy(&out, from + i * static_cast<std::int64_t>(sizeof(T)), sizeof(T));
  return out;
}

}  // namespace

ArrowValues::ArrowValues(const char* op, std::string label, const ArrowSchema& field)
    : op_(op), label_(std::move(label)), format_(field.format == nullptr ? "" : field.format) {
  for (const ArrowFormat& known : kArrowFormats) {
    if (known.format != format_) continue;
    type_ = known.type;
    if (known.element.empty()) return;
    read_ = element_reader(known.element);
    bytes_ = known.element[1] - '0';
  }
  if (const auto scale = scale_of(format_)) {
    type_ = Type::decimal;
    scale_ = *scale;
  }
  if (!is_timestamp(format_)) return;
  type_ = Type::moment;
  read_ = element_reader("i8");
  bytes_ = sizeof(std::int64_t);
}

void ArrowValues::refuse(std::string_view message) const {
  throw FormatError(op_, spiraltorch::text(label_, ": ", message));
}

void ArrowValues::bind(const ArrowArray& array, std::int64_t needed) {
  const bool views = format_ == "vu";
  const std::int64_t expected = type_ == Type::nothing ? 0 : type_ == Type::text ? 3 : 2;
  const bool unused = type_ == Type::nothing && array.n_buffers == 1;  // how Polars exports Null
  const bool buffers = views ? array.n_buffers >= expected : array.n_buffers == expected || unused;
  if (!buffers || array.offset < 0 || array.length < needed ||
      (array.buffers == nullptr && expected > 0)) {
    refuse(spiraltorch::text("got an array of ", array.length, " elements, ", array.n_buffers,
                             " buffers, expected ", needed, " or more, ", expected, " buffers"));
  }
  offset_ = array.offset;
  length_ = array.length;
  if (expected == 0) return;
  const auto buffer = [&](std::int64_t i) {
    return static_cast<const unsigned char*>(array.buffers[i]);
  };
  valid_ = array.null_count == 0 ? nullptr : buffer(0);
  if (buffer(0) == nullptr && array.null_count > 0) {
    refuse("got nulls without a validity map, expected one");
  }
  first_ = buffer(1);
  if (first_ == nullptr && array.length > 0) refuse("the buffer of values is missing");
  text_ = expected == 3 && !views ? buffer(2) : nullptr;
  buffers_ = array.buffers;
  buffer_count_ = array.n_buffers;
}

std::int64_t ArrowValues::whole(std::int64_t i) const {
  const std::int64_t at = offset_ + i;
  return format_ == "l" || format_ == "L" ? load<std::int64_t>(first_, at)
                                          : static_cast<std::int64_t>(number(i));
}

std::string_view ArrowValues::text(std::int64_t i, std::int64_t row) {
  const std::int64_t at = offset_ + i;
  const auto written = [this](auto value) {
    char* end = std::to_chars(digits_.data(), digits_.data() + digits_.size(), value).ptr;
    return std::string_view(digits_.data(), static_cast<std::size_t>(end - digits_.data()));
  };
  switch (type_) {
    case Type::truth:
      return number(i) != 0.0 ? "true" : "false";
    case Type::whole:
      return format_ == "L" ? written(load<std::uint64_t>(first_, at)) : written(whole(i));
    case Type::real: {
      const std::string_view digits = format_ == "g" ? written(load<double>(first_, at))
                                                     : written(static_cast<float>(number(i)));
      if (digits.find_first_not_of("-0123456789") != std::string_view::npos) return digits;
      digits_[digits.size()] = '.';
      digits_[digits.size() + 1] = '0';
      return {digits_.data(), digits.size() + 2};
    }
    case Type::decimal:
      return decimal(at);
    case Type::span:
      return written(static_cast<double>(load<std::int64_t>(first_, at)) /
                     static_cast<double>(units_of(format_)));
    case Type::text:
      return format_ == "vu" ? viewed(at, row) : ranged(at, row);
    case Type::moment:
      return moment(bytes_ == sizeof(std::int32_t) ? load<std::int32_t>(first_, at)
                                                   : load<std::int64_t>(first_, at),
                    row);
    default:
      return {};
  }
}

// Formats a decimal element exactly, without trailing zeros in the fraction.
std::string_view ArrowValues::decimal(std::int64_t at) {
  auto low = load<std::uint64_t>(first_, 2 * at);
  auto high = load<std::uint64_t>(first_, 2 * at + 1);
  const bool negative = high >> 63U != 0;
  if (negative) {
    low = ~low + 1;
    high = ~high + (low == 0 ? 1 : 0);
  }
  const std::string out = (negative ? "-" : "") + scaled(digits_of(high, low), scale_);
  return {digits_.data(), out.copy(digits_.data(), digits_.size())};
}

std::string_view ArrowValues::moment(std::int64_t value, std::int64_t row) {
  using namespace std::chrono;
  constexpr std::int64_t kDay = 86400;  // seconds
  const std::int64_t units = format_ == "tdD" ? 1 : units_of(format_);
  const std::int64_t day = format_ == "tdD" ? 1 : kDay * units;
  const std::int64_t days = value / day - (value % day < 0 ? 1 : 0);
  constexpr std::int64_t kFirst = -719162, kLast = 2932896;  // the days of the years 1 to 9999
  if (days < kFirst || days > kLast) {
    refuse(spiraltorch::text("row ", row,
                             ": got a date of another age, expected the years 1 to 9999"));
  }
  char* to = digits_.data();
  const auto put = [&to](std::int64_t number, int count) {
    for (int i = count; i-- > 0; number /= 10) to[i] = static_cast<char>('0' + number % 10);
    to += count;
  };
  const bool has_day = !format_.starts_with("tt");
  if (has_day) {
    const year_month_day date{sys_days{std::chrono::days{days}}};
    put(static_cast<int>(date.year()), 4);
    *to++ = '-';
    put(static_cast<unsigned>(date.month()), 2);
    *to++ = '-';
    put(static_cast<unsigned>(date.day()), 2);
  }
  if (!format_.starts_with("td")) {
    const std::int64_t rest = value - days * day;
    const std::int64_t seconds = rest / units;
    if (has_day) *to++ = 'T';
    put(seconds / 3600, 2);
    *to++ = ':';
    put(seconds / 60 % 60, 2);
    *to++ = ':';
    put(seconds % 60, 2);
    if (rest % units != 0) {
      *to++ = '.';
      put(rest % units, units == 1'000 ? 3 : units == 1'000'000 ? 6 : 9);
    }
  }
  return {digits_.data(), static_cast<std::size_t>(to - digits_.data())};
}

std::string_view ArrowValues::ranged(std::int64_t at, std::int64_t row) const {
  const auto place = [&](std::int64_t k) {
    return format_ == "U" ? load<std::int64_t>(first_, k)
                          : std::int64_t{load<std::int32_t>(first_, k)};
  };
  const std::int64_t begin = place(at);
  const std::int64_t end = place(at + 1);
  if (begin < 0 || end < begin || (text_ == nullptr && end > begin)) {
    refuse(spiraltorch::text("row ", row,
                             ": got a malformed string, expected bytes within its buffer"));
  }
  if (begin == end) return {};
  return {reinterpret_cast<const char*>(text_) + begin, static_cast<std::size_t>(end - begin)};
}

// A string view has 16 bytes: the length, then either the bytes or their prefix, buffer index and
// offset.
std::string_view ArrowValues::viewed(std::int64_t at, std::int64_t row) const {
  constexpr std::int32_t kInline = 12;
  const unsigned char* view = first_ + 16 * at;
  const auto length = load<std::int32_t>(view, 0);
  if (length >= 0 && length <= kInline) {
    return {reinterpret_cast<const char*>(view + 4), static_cast<std::size_t>(length)};
  }
  const std::int64_t buffer = load<std::int32_t>(view, 2);
  const std::int64_t begin = load<std::int32_t>(view, 3);
  const std::int64_t variadic = buffer_count_ - 3;
  const auto* sizes = static_cast<const unsigned char*>(buffers_[buffer_count_ - 1]);
  if (length < 0 || buffer < 0 || buffer >= variadic || begin < 0 || sizes == nullptr ||
      buffers_[2 + buffer] == nullptr || begin + length > load<std::int64_t>(sizes, buffer)) {
    refuse(spiraltorch::text("row ", row,
                             ": got a malformed string, expected bytes within its buffer"));
  }
  return {static_cast<const char*>(buffers_[2 + buffer]) + begin, static_cast<std::size_t>(length)};
}

// The metadata is a count of pairs, followed by each key and value with its length.
std::string_view field_metadata(const ArrowSchema& field, std::string_view key) {
  const char* at = field.metadata;
  const auto next_integer = [&] {
    std::int32_t value = 0;
    std::memcpy(&value, std::exchange(at, at + sizeof value), sizeof value);
    return static_cast<std::size_t>(std::max(value, 0));
  };
  const auto next_text = [&] {
    const std::size_t size = next_integer();
    return std::string_view(std::exchange(at, at + size), size);
  };
  for (std::size_t pairs = at == nullptr ? 0 : next_integer(); pairs > 0; --pairs) {
    const bool is_wanted = next_text() == key;
    if (const std::string_view value = next_text(); is_wanted) return value;
  }
  return {};
}

std::string arrow_label(const ArrowSchema& field, std::int64_t index) {
  return field.name == nullptr ? text("column ", index)
                               : text("column ", index, " '", shown(field.name), "'");
}

}  // namespace spiraltorch::io
