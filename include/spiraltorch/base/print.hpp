// `operator<<` for the library's types.
#pragma once

#include <concepts>
#include <iosfwd>
#include <string>
#include <string_view>
#include <type_traits>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Detects the library's types and classes derived from them: argument-dependent lookup finds this
/// function only for those.
template <class T>
void is_printed_here(const T&);

namespace detail::printing {
void is_printed_here() = delete;  // hides the template from ordinary lookup
template <class T>
concept Ours = requires(const T& x) { is_printed_here(x); };
}  // namespace detail::printing

namespace detail {
SPIRALTORCH_API std::ostream& put(std::ostream& out, std::string_view text);

template <class T>
concept HasRepr = requires(const T& x) {
  { x.repr() } -> std::convertible_to<std::string>;
};
template <class T>
concept HasText = requires(const T& x) {
  { x.text() } -> std::convertible_to<std::string_view>;
};
template <class T>
concept HasToText = !std::convertible_to<T, double> && requires(const T& x) {
  { to_text(x) } -> std::convertible_to<std::string_view>;
};
}  // namespace detail

/// Matches classes that print as their base class. If a program defines its own `operator<<` for
/// that base, it is then used for these classes too.
template <class T>
concept PrintsAsBase = requires { typename T::PrintedBase; };

/// Prints an object by the first of `repr()`, `text()` and `to_text` that it has.
template <class T>
  requires((std::is_class_v<T> || std::is_enum_v<T>) && detail::printing::Ours<T> &&
           !PrintsAsBase<T> && (detail::HasRepr<T> || detail::HasText<T> || detail::HasToText<T>))
std::ostream& operator<<(std::ostream& out, const T& x) {
  if constexpr (detail::HasRepr<T>) {
    return detail::put(out, x.repr());
  } else if constexpr (detail::HasText<T>) {
    return detail::put(out, x.text());
  } else {
    return detail::put(out, to_text(x));
  }
}

// Makes the operator visible to argument-dependent lookup in the nested namespaces.
namespace dataset {
using spiraltorch::is_printed_here;
using spiraltorch::operator<<;
}  // namespace dataset
namespace nn {
using spiraltorch::is_printed_here;
using spiraltorch::operator<<;
}  // namespace nn
namespace optim {
using spiraltorch::is_printed_here;
using spiraltorch::operator<<;
}  // namespace optim

}  // namespace spiraltorch
