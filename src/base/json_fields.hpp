#pragma once

// Converts structs to and from JSON by one list of their fields. `Fields::each(value, visit)` calls
// `visit(name, member)` for each field, or `visit.later(name, member)` if older files lack it.

#include <cmath>
#include <concepts>
#include <optional>
#include <tuple>
#include <type_traits>
#include <vector>

#include "base/json.hpp"

namespace spiraltorch {

/// `T` or `const T`, so that one list serves writing and reading.
template <class S, class T>
concept MaybeConst = std::same_as<std::remove_const_t<S>, T>;

template <class T>
inline constexpr bool kIsVector = false;
template <class T>
inline constexpr bool kIsVector<std::vector<T>> = true;
template <class T>
inline constexpr bool kIsOptional = false;
template <class T>
inline constexpr bool kIsOptional<std::optional<T>> = true;

/// Writes a struct as JSON. A struct is stored as a list if `Fields::items(value)` exists to tie
/// its members. Non-finite doubles and empty optionals become null.
template <class Fields = void>
struct FieldWriter {
  Json& out;

  template <class T>
  void operator()(const char* name, const T& value) const {
    out.set(name, json_of(value));
  }
  template <class T>
  void later(const char* name, const T& value) const {
    (*this)(name, value);
  }

  template <class T>
  [[nodiscard]] static Json json_of(const T& value) {
    if constexpr (std::same_as<T, double>) {
      return std::isfinite(value) ? Json(value) : Json();
    } else if constexpr (kIsOptional<T>) {
      return value ? json_of(*value) : Json();
    } else if constexpr (kIsVector<T>) {
      Json list = Json::array();
      for (const auto& item : value) list.push_back(json_of(item));
      return list;
    } else if constexpr (std::is_constructible_v<Json, T>) {
      return Json(value);
    } else if constexpr (requires { Fields::items(value); }) {
      return std::apply([](const auto&... item) { return Json::array({json_of(item)...}); },
                        Fields::items(value));
    } else {
      Json object = Json::object();
      Fields::each(value, FieldWriter{object});
      return object;
    }
  }
};

/// Throws JsonError for a missing field or a wrong type.
template <class Fields = void>
struct FieldReader {
  const Json& from;

  template <class T>
  void operator()(const char* name, T& value) const {
    read(from.at(name), value);
  }
  template <class T>
  void later(const char* name, T& value) const {
    if (const Json* found = from.find(name)) read(*found, value);
  }

  template <class T>
  static void read(const Json& json, T& value) {
    if constexpr (std::same_as<T, double>) {
      value = json.is_null() ? std::nan("") : json.get<double>();
    } else if constexpr (kIsOptional<T>) {
      if (!json.is_null()) read(json, value.emplace());
    } else if constexpr (kIsVector<T>) {
      value.clear();
      for (const Json& item : json) read(item, value.emplace_back());
    } else if constexpr (requires { json.get_to(value); }) {
      json.get_to(value);
    } else if constexpr (requires { Fields::items(value); }) {
      std::size_t i = 0;
      std::apply([&](auto&... item) { (read(json.at(i++), item), ...); }, Fields::items(value));
    } else {
      Fields::each(value, FieldReader{json});
    }
  }
};

}  // namespace spiraltorch
