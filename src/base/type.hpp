// Type tests that are safe for users' classes compiled without RTTI.
#pragma once

#include <type_traits>
#include <typeinfo>

namespace spiraltorch {

/// Whether an object's class has type information. A class compiled with -fno-rtti has none, and
/// `dynamic_cast` and `typeid` would crash on it.
template <class T>
[[nodiscard]] bool has_type(const T& object) noexcept {
  static_assert(std::is_polymorphic_v<T>);
  // The Itanium C++ ABI stores the type_info pointer just before the vtable's function pointers.
  const void* const* virtuals = *reinterpret_cast<const void* const* const*>(&object);
  return virtuals[-1] != nullptr;
}

/// A `dynamic_cast` that returns null for an object without type information, which cannot be of a
/// library class.
template <class To, class From>
[[nodiscard]] To* find_type(From* object) noexcept {
  return object != nullptr && has_type(*object) ? dynamic_cast<To*>(object) : nullptr;
}

/// Works like `find_type` for a final class, at a tenth of the cost.
template <class To, class From>
[[nodiscard]] const To* exact_type(const From& object) noexcept {
  static_assert(std::is_final_v<To>);
  const bool is_one = has_type(object) && typeid(object) == typeid(To);
  return is_one ? static_cast<const To*>(&object) : nullptr;
}

}  // namespace spiraltorch
