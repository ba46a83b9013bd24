#include "base/json.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <nlohmann/json.hpp>

#include "base/checksum.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Parsing and writing of JSON text. The JSON library parses, and its events are turned into values
// here. Numbers are written in the library's format.
namespace spiraltorch {
namespace {

using Library = nlohmann::json;

// Returns the 1-based position of the first list or object that is nested too deeply.
std::size_t place_too_deep(std::string_view text) {
  int level = 0;
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') quoted = !quoted;
    if (quoted) {
      i += c == '\\' ? 1 : 0;
    } else if (c == '[' || c == '{') {
      if (++level > Json::kDepth) return i + 1;
    } else if (c == ']' || c == '}') {
      --level;
    }
  }
  return text.size();
}

// Extracts the reason, such as "unexpected end of input", from the library's longer message, which
// also quotes the last input read.
std::string_view reason(std::string_view message) {
  constexpr std::string_view kBefore = " - ";
  const std::size_t at = message.find(kBefore);
  if (at == std::string_view::npos) return {};
  message.remove_prefix(at + kBefore.size());
  return message.substr(0, message.find(';'));
}

// An iterator that feeds text to the JSON library and periodically checks for interrupts.
class Characters {
 public:
  using iterator_category = std::forward_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  Characters() = default;
  explicit Characters(const char* at) : at_(at) {}
  reference operator*() const { return *at_; }
  Characters& operator++() {
    constexpr std::uintptr_t kBetweenLooks = 65536;
    if (reinterpret_cast<std::uintptr_t>(++at_) % kBetweenLooks == 0) check_interrupt();
    return *this;
  }
  Characters operator++(int) {
    const Characters before = *this;
    ++*this;
    return before;
  }
  bool operator==(const Characters&) const = default;

 private:
  const char* at_ = nullptr;
};

// Returns a name that occurs twice, or null.
const std::string* repeated(const std::vector<JsonMember>& members) {
  constexpr std::size_t kFew = 16;
  if (members.size() <= kFew) {
    for (std::size_t i = 1; i < members.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        if (members[i].name == members[j].name) return &members[i].name;
      }
    }
    return nullptr;
  }
  std::vector<const std::string*> names;
  names.reserve(members.size());
  for (const JsonMember& member : members) names.push_back(&member.name);
  std::sort(names.begin(), names.end(), [](const auto* a, const auto* b) { return *a < *b; });
  const auto twice = std::adjacent_find(names.begin(), names.end(),
                                        [](const auto* a, const auto* b) { return *a == *b; });
  return twice == names.end() ? nullptr : *twice;
}

// Merges duplicate names, keeping the last value at the position of the first.
void merge(std::vector<JsonMember>& members) {
  std::map<std::string, std::size_t> positions;
  std::vector<JsonMember> retained;
  for (JsonMember& member : members) {
    const auto [position, is_new] = positions.emplace(member.name, retained.size());
    if (is_new) {
      retained.push_back(std::move(member));
    } else {
      retained[position->second].value = std::move(member.value);
    }
  }
  members = std::move(retained);
}

void append_number(std::string& out, double value) {
  if (!std::isfinite(value)) {
    out += "null";
    return;
  }
  // Format as the library's dump() does, but without its allocation for every number.
  std::array<char, 64> buffer;
  char* end = nlohmann::detail::to_chars(buffer.data(), buffer.data() + buffer.size(), value);
  out.append(buffer.data(), end);
}

void append_checked(std::string& out, const std::string& value, bool repair) {
  const auto invalid = find_invalid_utf8(value);
  if (!invalid) return append_json(out, value);
  if (!repair) {
    fail(Errc::invalid_value, "Json",
         text("string '", shown(value), "': got invalid UTF-8 at byte ", *invalid,
              ", expected UTF-8 text"));
  }
  out += Library(value).dump(-1, ' ', false, Library::error_handler_t::replace);
}

}  // namespace

JsonTextError::JsonTextError(std::string_view fault, std::size_t byte, std::string_view detail)
    : JsonError(detail.empty() ? text(fault, " at byte ", byte)
                               : text(fault, " at byte ", byte, " (", detail, ")")),
      fault_(fault),
      byte_(byte) {}

// Builds values from the parser's events; a handler returns true to continue. Lists and objects
// stay on a stack until they end, then move into their parent.
class Json::Builder {
 public:
  Builder(std::string_view text, JsonNames rule) : text_(text), rule_(rule) {}

  [[nodiscard]] Json take() { return std::move(result_); }

  bool null() { return add({}); }
  bool boolean(bool value) { return add(value); }
  bool number_integer(std::int64_t value) { return add(value); }
  bool number_unsigned(std::uint64_t value) { return add(value); }
  bool number_float(double value, const std::string& /*text*/) { return add(value); }
  // Copies the string, because the library's strings have excess capacity.
  bool string(std::string& value) { return add(std::string_view(value)); }
  bool binary(Library::binary_t& /*value*/) { return false; }  // never occurs in JSON text
  bool key(std::string& name) {
    names_.emplace_back(std::string_view(name));
    return true;
  }
  bool start_object(std::size_t /*size*/) { return enter(Json::object()); }
  bool start_array(std::size_t /*size*/) { return enter(Json::array()); }
  bool end_object() {
    check_names(*open_.back().value_.object);
    return end_array();
  }
  bool end_array() {
    Json done = std::move(open_.back());
    open_.pop_back();
    return add(std::move(done));
  }
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const Library::exception& error) {
    if (dynamic_cast<const Library::out_of_range*>(&error) != nullptr) {
      throw JsonTextError("a number beyond double", position);
    }
    throw JsonTextError("a syntax error", position, reason(error.what()));
  }

 private:
  bool add(Json item) {
    if (open_.empty()) {
      result_ = std::move(item);
    } else if (open_.back().is_array()) {
      open_.back().push_back(std::move(item));
    } else {
      open_.back().add(std::move(names_.back()), std::move(item));
      names_.pop_back();
    }
    return true;
  }
  bool enter(Json empty) {
    if (std::ssize(open_) == kDepth) throw JsonTextError(kTooDeep, place_too_deep(text_));
    open_.push_back(std::move(empty));
    return true;
  }
  void check_names(std::vector<JsonMember>& members) const {
    const std::string* twice = repeated(members);
    if (twice == nullptr) return;
    if (rule_ == JsonNames::unique) {
      throw JsonError(text("a duplicate name '", shown(*twice), "'"));
    }
    merge(members);
  }

  std::string_view text_;
  JsonNames rule_;
  Json result_;
  std::vector<Json> open_;
  std::vector<std::string> names_;  // names of members whose value is incomplete
};

Json Json::parse(std::string_view text, JsonNames names) {
  Builder builder(text, names);
  Library::sax_parse(Characters(text.data()), Characters(text.data() + text.size()), &builder);
  // The library treats NUL as the end of input, so make sure that no content follows one.
  constexpr std::string_view kPadding{" \t\r\n\0", 5};
  const std::size_t lost = text.find_first_not_of(kPadding, text.find('\0'));
  if (lost != std::string_view::npos) {
    throw JsonTextError("a syntax error", lost + 1, "text after a NUL");
  }
  return builder.take();
}

void append_json(std::string& out, std::string_view string) {
  constexpr std::string_view kPlain = "\"\\\b\t\n\f\r";
  constexpr std::string_view kEscape = "\"\\btnfr";
  out += '"';
  std::size_t done = 0;
  for (std::size_t i = 0; i < string.size(); ++i) {
    const auto byte = static_cast<unsigned char>(string[i]);
    if (byte >= 0x20 && byte != '"' && byte != '\\') continue;
    out.append(string, done, i - done);
    done = i + 1;
    const std::size_t at = kPlain.find(string[i]);
    if (at == std::string_view::npos) {
      out.append("\\u").append(hex_digits(byte, 4));
    } else {
      out.append({'\\', kEscape[at]});
    }
  }
  out.append(string, done);
  out += '"';
}

std::string Json::dump(const JsonStyle& style) const {
  std::string out;
  write(out, style, 0);
  return out;
}

void Json::write(std::string& out, const JsonStyle& style, std::size_t indent) const {
  switch (type_) {
    case Type::null:
      out += "null";
      return;
    case Type::boolean:
      out += value_.boolean ? "true" : "false";
      return;
    case Type::negative:
      out += text(static_cast<std::int64_t>(value_.whole));
      return;
    case Type::natural:
      out += text(value_.whole);
      return;
    case Type::floating:
      return append_number(out, value_.floating);
    case Type::string:
      return append_checked(out, *value_.string, style.repair);
    default:
      return write_parts(out, style, indent);
  }
}

void Json::write_parts(std::string& out, const JsonStyle& style, std::size_t indent) const {
  const bool lines = style.indent >= 0;
  const std::size_t inner = indent + (lines ? static_cast<std::size_t>(style.indent) : 0);
  const auto new_line = [&](std::size_t spaces) {
    if (lines) out.append(1, '\n').append(spaces, ' ');
  };
  auto next = [&, first = true, count = 0U]() mutable {
    if (++count % 1024 == 0) check_interrupt();
    if (!first) out += style.spaced && !lines ? ", " : ",";
    first = false;
    new_line(inner);
  };
  const auto write_member = [&](const JsonMember& member) {
    next();
    append_checked(out, member.name, style.repair);
    out += style.spaced || lines ? ": " : ":";
    member.value.write(out, style, inner);
  };
  out += is_array() ? '[' : '{';
  if (is_array()) {
    for (const Json& item : *this) {
      next();
      item.write(out, style, inner);
    }
  } else if (style.sorted) {
    for (const JsonMember* member : sorted_items()) write_member(*member);
  } else {
    for (const JsonMember& member : items()) write_member(member);
  }
  if (!empty()) new_line(indent);
  out += is_array() ? ']' : '}';
}

}  // namespace spiraltorch
