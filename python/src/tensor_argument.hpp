// The nanobind type casters that let arrays and lists be passed wherever a Tensor is expected.
#pragma once

#include <nanobind/nanobind.h>
#include <nanobind/stl/optional.h>

#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <spiraltorch/tensor/tensor.hpp>
#include <type_traits>

/// An array or list argument, with the tensor that it was converted to or the conversion's error.
struct ImportedTensor {
  nanobind::handle source;
  spiraltorch::Tensor tensor;
  std::exception_ptr error;
};

/// Converts an argument; null if it is not array-like, such as a number or a string.
[[nodiscard]] std::unique_ptr<ImportedTensor> import_argument(nanobind::handle object) noexcept;
/// The tensor of an argument that is modified in place. Throws `no_copy` unless it shares the
/// array's memory.
[[nodiscard]] spiraltorch::Tensor& changed_argument(ImportedTensor& argument);

/// Returns a flat column (tensor/dimensions.hpp) as a new Python vector. For any other tensor it
/// returns nothing, and after an error a null handle.
[[nodiscard]] std::optional<nanobind::handle> vector_object(const spiraltorch::Tensor& x) noexcept;

/// A tensor argument that the function modifies in place.
struct ChangedTensor {
  spiraltorch::Tensor& tensor;
  operator spiraltorch::Tensor&() const { return tensor; }  // NOLINT(google-explicit-constructor)
};

/// The `self` of a tensor's constructor, which must not be converted from an array.
struct NewTensor {
  spiraltorch::Tensor* place;
};

template <>
struct nanobind::detail::type_caster<NewTensor> {
  NB_TYPE_CASTER(NewTensor, const_name<spiraltorch::Tensor>())

  bool from_python(handle src, std::uint32_t flags, cleanup_list* cleanup) noexcept {
    type_caster_base<spiraltorch::Tensor> inner;
    if (!inner.from_python(src, flags, cleanup)) return false;
    value.place = inner.operator spiraltorch::Tensor*();
    return true;
  }
};

/// Accepts tensors, like nanobind's default caster, and also arrays. If an array cannot be
/// converted, its conversion error is raised when the overload is called.
template <>
struct nanobind::detail::type_caster<spiraltorch::Tensor> : type_caster_base_tag {
  using Type = spiraltorch::Tensor;
  using Base = type_caster_base<Type>;
  // NOLINTBEGIN(readability-identifier-naming): what nanobind calls them
  static constexpr auto Name = io_name("spiraltorch.typing.TensorLike", "Tensor");
  template <class T>
  static constexpr bool kChanges =
      std::is_lvalue_reference_v<T> && !std::is_const_v<std::remove_reference_t<T>>;
  template <class T>
  using Cast = std::conditional_t<
      is_pointer_v<T>, Type*,
      std::conditional_t<std::is_rvalue_reference_v<T>, Type&&,
                         std::conditional_t<kChanges<T>, ChangedTensor, const Type&>>>;
  // NOLINTEND(readability-identifier-naming)

  bool from_python(handle src, std::uint32_t flags, cleanup_list* cleanup) noexcept {
    if (base_.from_python(src, flags, cleanup)) return true;
    if ((flags & cast_flags::convert) == 0) return false;
    imported_ = import_argument(src);
    return imported_ != nullptr;
  }
  template <class T>
  static handle from_cpp(T&& value, rv_policy policy, cleanup_list* cleanup) noexcept {
    if constexpr (!is_pointer_v<T>) {
      if (const auto vector = vector_object(value)) return *vector;
    }
    return Base::from_cpp(std::forward<T>(value), policy, cleanup);
  }
  template <class T>
  [[nodiscard]] bool can_cast() const noexcept {
    return imported_ != nullptr ? imported_->error == nullptr : base_.template can_cast<T>();
  }

  explicit operator Type*() { return imported_ != nullptr ? &checked() : base_.operator Type*(); }
  explicit operator const Type&() {
    return imported_ != nullptr ? checked() : base_.operator Type&();
  }
  explicit operator ChangedTensor() {
    return {imported_ != nullptr ? changed_argument(*imported_) : base_.operator Type&()};
  }
  explicit operator Type&&() {
    return std::move(imported_ != nullptr ? checked() : base_.operator Type&());
  }

 private:
  Type& checked() {
    if (imported_->error != nullptr) std::rethrow_exception(imported_->error);
    return imported_->tensor;
  }

  Base base_;
  std::unique_ptr<ImportedTensor> imported_;
};

/// Accepts arrays for an optional tensor. nanobind's own caster would hide the conversion error.
template <>
struct nanobind::detail::type_caster<std::optional<spiraltorch::Tensor>> {
  using Type = spiraltorch::Tensor;
  using Value = std::optional<Type>;
  using Caster = type_caster<Type>;
  // NOLINTBEGIN(readability-identifier-naming): what nanobind calls them
  static constexpr auto Name = optional_name(Caster::Name);
  template <class T>
  using Cast = Value;
  // NOLINTEND(readability-identifier-naming)

  bool from_python(handle src, std::uint32_t flags, cleanup_list* cleanup) noexcept {
    is_none_ = src.is_none();
    return is_none_ || caster_.from_python(src, flags_for_local_caster<Type>(flags), cleanup);
  }
  template <class T>
  static handle from_cpp(T&& value, rv_policy policy, cleanup_list* cleanup) noexcept {
    return value ? Caster::from_cpp(*std::forward<T>(value), policy, cleanup) : none().release();
  }
  template <class T>
  [[nodiscard]] bool can_cast() const noexcept {
    return is_none_ || caster_.template can_cast<Type>();
  }
  explicit operator Value() { return is_none_ ? Value() : Value(caster_.operator const Type&()); }

 private:
  Caster caster_;
  bool is_none_ = false;
};
