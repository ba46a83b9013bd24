// Arguments whose defaults are overridden by the manifold and curvature attached to the points.
#pragma once

#include <optional>
#include <set>
#include <spiraltorch/tensor/recorded_space.hpp>

#include "bind.hpp"

/// An argument that is empty if the caller omitted it. The default value comes from `unstated` and
/// is recognised by object identity, so that the signature can still show it.
template <class T>
struct Stated {
  std::optional<T> value{};
};

inline std::set<PyObject*> unstated_defaults;  // filled on import, and never released

template <class T>
nb::object unstated(const T& value) {
  nb::object made = nb::cast(value);
  unstated_defaults.insert(made.inc_ref().ptr());
  return made;
}

template <class T>
struct nanobind::detail::type_caster<Stated<T>> {
  NB_TYPE_CASTER(Stated<T>, make_caster<T>::Name)

  bool from_python(handle source, std::uint32_t flags, cleanup_list* cleanup) noexcept {
    make_caster<T> inner;
    if (!inner.from_python(source, flags, cleanup)) {
      return false;
    }
    if (!unstated_defaults.contains(source.ptr())) {
      value.value = std::move(inner.value);
    }
    return true;
  }
};
