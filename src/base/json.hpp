#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// JSON for every layer; json.cpp alone knows the JSON library.
namespace spiraltorch {

struct JsonField;
struct JsonMember;
template <class T>
concept JsonScalar = std::is_arithmetic_v<T>;

/// A JSON value of the wrong type, or a missing member. `what()` is a phrase for "got …, expected
/// …", such as "no 'rows'" or "string instead of number".
class JsonError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// The error for a text that is not valid JSON.
class JsonTextError : public JsonError {
 public:
  /// `fault` must be a string literal.
  JsonTextError(std::string_view fault, std::size_t byte, std::string_view detail = {});
  /// Returns the kind of error: "a syntax error", "a number beyond double" or `Json::kTooDeep`.
  [[nodiscard]] std::string_view fault() const noexcept { return fault_; }
  /// Returns the 1-based byte position of the error.
  [[nodiscard]] std::size_t byte() const noexcept { return byte_; }

 private:
  std::string_view fault_;
  std::size_t byte_;
};

struct JsonStyle {
  int indent = -1;      ///< spaces per level; below 0: a single line
  bool spaced = false;  ///< in a single line, spaces after commas and colons
  bool sorted = false;  ///< sorts members by name
  bool repair = false;  ///< replaces invalid UTF-8 by U+FFFD instead of throwing
};

/// How duplicate names in an object are treated: the last value wins, or the text is refused.
enum class JsonNames : std::uint8_t { last, unique };

/// A JSON value: null, a boolean, a number, a string, a list or an object. Object members keep
/// their order.
class Json {
 public:
  /// The maximum nesting depth of values and texts. It bounds all recursion, including the
  /// destructor's.
  static constexpr int kDepth = 512;
  static constexpr std::string_view kTooDeep = "nesting deeper than 512 levels";

  Json() noexcept = default;
  template <JsonScalar T>
  Json(T value) noexcept {
    if constexpr (std::same_as<T, bool>) {
      type_ = Type::boolean;
      value_.boolean = value;
    } else if constexpr (std::floating_point<T>) {
      type_ = Type::floating;
      value_.floating = value;
    } else {
      if constexpr (std::signed_integral<T>) type_ = value < 0 ? Type::negative : Type::natural;
      if constexpr (std::unsigned_integral<T>) type_ = Type::natural;
      value_.whole = static_cast<std::uint64_t>(value);
    }
  }
  Json(const char* value);
  Json(std::string_view value);
  Json(std::string value);
  /// An object: {{"rows", 3}, {"cols", 4}}.
  Json(std::initializer_list<JsonField> fields);
  template <class T>
  Json(const std::vector<T>& items) : Json(list_of(items)) {}
  template <class T, std::size_t N>
  Json(const std::array<T, N>& items) : Json(list_of(items)) {}
  template <class T>
  Json(const std::map<std::string, T>& members);

  Json(const Json& other);
  Json(Json&& other) noexcept
      : type_(std::exchange(other.type_, Type::null)),
        levels_(std::exchange(other.levels_, 0)),
        value_(other.value_) {}
  Json& operator=(Json other) noexcept {
    std::swap(type_, other.type_);
    std::swap(levels_, other.levels_);
    std::swap(value_, other.value_);
    return *this;
  }
  ~Json() {
    if (type_ >= Type::string) release();
  }

  [[nodiscard]] static Json array(std::initializer_list<Json> items = {});
  [[nodiscard]] static Json object();
  /// Parses a text. Throws `JsonTextError` for invalid JSON, and `JsonError` for a duplicate name
  /// if names must be unique.
  [[nodiscard]] static Json parse(std::string_view text, JsonNames names = JsonNames::last);
  /// Serialises the value. Finite numbers round-trip exactly, and others become null. Throws
  /// `invalid_value` for a string that is not UTF-8.
  [[nodiscard]] std::string dump(const JsonStyle& style = {}) const;

  [[nodiscard]] bool is_null() const noexcept { return type_ == Type::null; }
  [[nodiscard]] bool is_boolean() const noexcept { return type_ == Type::boolean; }
  [[nodiscard]] bool is_number() const noexcept {
    return is_number_integer() || type_ == Type::floating;
  }
  /// Whether it is a number that was written without a point or an exponent.
  [[nodiscard]] bool is_number_integer() const noexcept {
    return type_ == Type::negative || type_ == Type::natural;
  }
  [[nodiscard]] bool is_number_unsigned() const noexcept { return type_ == Type::natural; }
  [[nodiscard]] bool is_string() const noexcept { return type_ == Type::string; }
  [[nodiscard]] bool is_array() const noexcept { return type_ == Type::array; }
  [[nodiscard]] bool is_object() const noexcept { return type_ == Type::object; }
  /// "null", "boolean", "number", "string", "array" or "object".
  [[nodiscard]] const char* type_name() const noexcept { return name_of(type_); }

  /// Returns the number of items of a list or members of an object, and 0 for other types.
  [[nodiscard]] std::size_t size() const noexcept;
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  [[nodiscard]] const Json* begin() const;  ///< a list's items
  [[nodiscard]] const Json* end() const;
  [[nodiscard]] const std::vector<JsonMember>& items() const;  ///< an object's members
  [[nodiscard]] std::vector<const JsonMember*> sorted_items() const;

  [[nodiscard]] const Json& at(std::size_t index) const;
  /// Finds a member by linear search, as `find` and `contains` do.
  [[nodiscard]] const Json& at(std::string_view name) const;
  [[nodiscard]] const Json& operator[](std::size_t index) const { return at(index); }
  [[nodiscard]] const Json& operator[](std::string_view name) const { return at(name); }
  /// Returns the member, or null if there is none.
  [[nodiscard]] const Json* find(std::string_view name) const noexcept;
  [[nodiscard]] bool contains(std::string_view name) const noexcept {
    return find(name) != nullptr;
  }

  /// Converts to a bool, a number, a std::string, or a vector, array or map of these. Throws
  /// `JsonError` for a wrong type, and rather than truncate or wrap an integer.
  template <class T>
  [[nodiscard]] T get() const {
    T out{};
    get_to(out);
    return out;
  }
  void get_to(bool& out) const;
  void get_to(std::string& out) const { out = string(); }
  template <std::integral T>
  void get_to(T& out) const {
    using Range = std::numeric_limits<T>;
    out = static_cast<T>(whole(Range::min(), Range::max()));
  }
  template <std::floating_point T>
  void get_to(T& out) const {
    out = static_cast<T>(number());
  }
  template <class T>
  void get_to(std::vector<T>& out) const;
  template <class T, std::size_t N>
  void get_to(std::array<T, N>& out) const;
  template <class T>
  void get_to(std::map<std::string, T>& out) const;
  /// The member's value, or `otherwise` where there is none.
  template <class T>
  [[nodiscard]] T value(std::string_view name, T otherwise) const {
    const Json* found = find(name);
    return found == nullptr ? otherwise : found->get<T>();
  }
  [[nodiscard]] const std::string& string() const;

  void push_back(Json item);
  /// Replaces the member, or adds one.
  void set(std::string_view name, Json value);

  /// Compares numbers by value, and objects regardless of their members' order.
  friend bool operator==(const Json& a, const Json& b);

 private:
  // The types from `string` onwards own heap memory.
  enum class Type : std::uint8_t {
    null,
    boolean,
    negative,
    natural,
    floating,
    string,
    array,
    object
  };
  union Value {
    bool boolean;
    std::uint64_t whole;  // two's complement if the number is negative
    double floating;
    std::string* string;
    std::vector<Json>* array;
    std::vector<JsonMember>* object;
  };
  class Builder;

  template <class List>
  static Json list_of(const List& items) {
    Json out = array();
    out.reserve(items.size());
    for (const auto& item : items) out.push_back(item);
    return out;
  }
  static const char* name_of(Type type) noexcept;
  void need(Type type) const;
  void reserve(std::size_t items);
  void add(std::string name, Json value);
  void hold(const Json& part);
  void release() noexcept;
  [[nodiscard]] double number() const;
  [[nodiscard]] std::uint64_t whole(std::int64_t least, std::uint64_t most) const;
  void write(std::string& out, const JsonStyle& style, std::size_t indent) const;
  void write_parts(std::string& out, const JsonStyle& style, std::size_t indent) const;

  Type type_ = Type::null;
  int levels_ = 0;  // the nesting depth, including this level
  Value value_{};
};

struct JsonMember {
  std::string name;
  Json value;
};

/// A member in an initializer list. Its value is moved into the object.
struct JsonField {
  std::string_view name;
  mutable Json value;
};

template <class T>
Json::Json(const std::map<std::string, T>& members) : Json(object()) {
  for (const auto& [name, value] : members) add(name, value);
}

template <class T>
void Json::get_to(std::vector<T>& out) const {
  need(Type::array);
  out.clear();
  out.reserve(size());
  for (const Json& item : *this) out.push_back(item.get<T>());
}

template <class T, std::size_t N>
void Json::get_to(std::array<T, N>& out) const {
  need(Type::array);
  if (size() != N) throw JsonError("an array of another length");
  for (std::size_t i = 0; i < N; ++i) at(i).get_to(out[i]);
}

template <class T>
void Json::get_to(std::map<std::string, T>& out) const {
  out.clear();
  for (const JsonMember& member : items()) out[member.name] = member.value.get<T>();
}

/// Appends a string of UTF-8 between quotes, escaped where JSON demands it.
void append_json(std::string& out, std::string_view string);

}  // namespace spiraltorch
