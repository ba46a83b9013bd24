// A shared pointer for option structs that also accepts a value.
#pragma once

#include <concepts>
#include <memory>
#include <type_traits>
#include <utility>

namespace spiraltorch {

/// A shared pointer that can also be initialised from an object: `.optimizer =
/// optim::Adam(parameters)`.
template <class T>
class Shared : public std::shared_ptr<T> {
 public:
  Shared() noexcept = default;
  template <class Pointer>
    requires(!std::derived_from<Pointer, Shared> &&
             std::convertible_to<Pointer, std::shared_ptr<T>>)
  Shared(Pointer pointer)  // NOLINT(google-explicit-constructor)
      : std::shared_ptr<T>(std::move(pointer)) {}
  template <class Object>
    requires(std::derived_from<Object, std::remove_const_t<T>> && std::move_constructible<Object>)
  Shared(Object object)  // NOLINT(google-explicit-constructor)
      : std::shared_ptr<T>(std::make_shared<Object>(std::move(object))) {}
};

}  // namespace spiraltorch
