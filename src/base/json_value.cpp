#include <algorithm>
#include <cmath>

#include "base/json.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

Json::Json(const char* value) : Json(std::string_view(value)) {}

Json::Json(std::string_view value) : type_(Type::string) { value_.string = new std::string(value); }

Json::Json(std::string value) : type_(Type::string) {
  value_.string = new std::string(std::move(value));
}

Json::Json(std::initializer_list<JsonField> fields) : Json(object()) {
  value_.object->reserve(fields.size());
  for (const JsonField& field : fields) add(std::string(field.name), std::move(field.value));
}

Json::Json(const Json& other) : type_(other.type_), levels_(other.levels_), value_(other.value_) {
  if (type_ == Type::string) value_.string = new std::string(*other.value_.string);
  if (type_ == Type::array) value_.array = new std::vector<Json>(*other.value_.array);
  if (type_ == Type::object) value_.object = new std::vector<JsonMember>(*other.value_.object);
}

void Json::release() noexcept {
  if (type_ == Type::string) delete value_.string;
  if (type_ == Type::array) delete value_.array;
  if (type_ == Type::object) delete value_.object;
}

Json Json::array(std::initializer_list<Json> items) {
  Json out;
  out.value_.array = new std::vector<Json>();
  out.type_ = Type::array;
  out.levels_ = 1;
  out.reserve(items.size());
  for (const Json& item : items) out.push_back(item);
  return out;
}

Json Json::object() {
  Json out;
  out.value_.object = new std::vector<JsonMember>();
  out.type_ = Type::object;
  out.levels_ = 1;
  return out;
}

const char* Json::name_of(Type type) noexcept {
  switch (type) {
    case Type::null:
      return "null";
    case Type::boolean:
      return "boolean";
    case Type::string:
      return "string";
    case Type::array:
      return "array";
    case Type::object:
      return "object";
    default:
      return "number";
  }
}

void Json::need(Type type) const {
  if (type_ != type) throw JsonError(text(type_name(), " instead of ", name_of(type)));
}

std::size_t Json::size() const noexcept {
  if (type_ == Type::array) return value_.array->size();
  return type_ == Type::object ? value_.object->size() : 0;
}

const Json* Json::begin() const {
  need(Type::array);
  return value_.array->data();
}

const Json* Json::end() const { return begin() + value_.array->size(); }

const std::vector<JsonMember>& Json::items() const {
  need(Type::object);
  return *value_.object;
}

std::vector<const JsonMember*> Json::sorted_items() const {
  std::vector<const JsonMember*> out;
  out.reserve(size());
  for (const JsonMember& member : items()) out.push_back(&member);
  std::sort(out.begin(), out.end(), [](const auto* a, const auto* b) { return a->name < b->name; });
  return out;
}

const Json& Json::at(std::size_t index) const {
  need(Type::array);
  if (index < size()) return (*value_.array)[index];
  throw JsonError(text("no item ", index, " in an array of ", size()));
}

const Json& Json::at(std::string_view name) const {
  need(Type::object);
  if (const Json* found = find(name)) return *found;
  throw JsonError(text("no '", name, "'"));
}

const Json* Json::find(std::string_view name) const noexcept {
  if (type_ != Type::object) return nullptr;
  for (const JsonMember& member : *value_.object) {
    if (member.name == name) return &member.value;
  }
  return nullptr;
}

void Json::get_to(bool& out) const {
  need(Type::boolean);
  out = value_.boolean;
}

const std::string& Json::string() const {
  need(Type::string);
  return *value_.string;
}

double Json::number() const {
  if (type_ == Type::natural) return static_cast<double>(value_.whole);
  if (type_ == Type::negative) {
    return static_cast<double>(static_cast<std::int64_t>(value_.whole));
  }
  need(Type::floating);
  return value_.floating;
}

std::uint64_t Json::whole(std::int64_t least, std::uint64_t most) const {
  if (type_ == Type::natural && value_.whole <= most) return value_.whole;
  if (type_ == Type::negative && static_cast<std::int64_t>(value_.whole) >= least) {
    return value_.whole;
  }
  const double value = number();
  if (type_ == Type::floating && value == std::trunc(value)) {  // some writers emit integers as 3.0
    if (value >= 0 && value < 0x1p64) {
      return Json(static_cast<std::uint64_t>(value)).whole(least, most);
    }
    if (value < 0 && value >= -0x1p63) {
      return Json(static_cast<std::int64_t>(value)).whole(least, most);
    }
  }
  throw JsonError(text(dump(), " instead of an integer from ", least, " to ", most));
}

void Json::reserve(std::size_t items) { value_.array->reserve(items); }

void Json::hold(const Json& part) {
  if (part.levels_ >= kDepth) throw JsonError(std::string(kTooDeep));
  levels_ = std::max(levels_, part.levels_ + 1);
}

void Json::push_back(Json item) {
  need(Type::array);
  hold(item);
  value_.array->push_back(std::move(item));
}

void Json::add(std::string name, Json value) {
  hold(value);
  value_.object->push_back({std::move(name), std::move(value)});
}

void Json::set(std::string_view name, Json value) {
  need(Type::object);
  for (JsonMember& member : *value_.object) {
    if (member.name != name) continue;
    hold(value);
    member.value = std::move(value);
    return;
  }
  add(std::string(name), std::move(value));
}

bool operator==(const Json& a, const Json& b) {
  using Type = Json::Type;
  if (a.is_number() && b.is_number()) {
    const bool exact = a.is_number_integer() && b.is_number_integer();
    return exact ? a.type_ == b.type_ && a.value_.whole == b.value_.whole
                 : a.number() == b.number();
  }
  if (a.type_ != b.type_) return false;
  if (a.type_ == Type::boolean) return a.value_.boolean == b.value_.boolean;
  if (a.type_ == Type::string) return *a.value_.string == *b.value_.string;
  if (a.type_ == Type::array) return *a.value_.array == *b.value_.array;
  if (a.type_ != Type::object) return true;
  const auto left = a.sorted_items();
  const auto right = b.sorted_items();
  return std::equal(left.begin(), left.end(), right.begin(), right.end(),
                    [](const JsonMember* x, const JsonMember* y) {
                      return x->name == y->name && x->value == y->value;
                    });
}

}  // namespace spiraltorch
