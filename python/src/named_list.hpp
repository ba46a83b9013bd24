// Lists whose items have names are returned as a NamedList, in which `in` also finds the names.
#pragma once

#include <nanobind/nanobind.h>
#include <nanobind/stl/pair.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/vector.h>

#include <concepts>
#include <string>
#include <utility>
#include <vector>

/// An empty one, for a binding that fills it itself.
[[nodiscard]] inline nanobind::list named_list() {
  static PyObject* kind = nullptr;  // guarded by the interpreter's lock, which an import gives up
  if (kind == nullptr) {
    nanobind::object found =
        nanobind::module_::import_("spiraltorch._named_list").attr("NamedList");
    kind = found.release().ptr();
  }
  return nanobind::borrow<nanobind::list>(nanobind::handle(kind)());
}

/// A record with a name, or a name with a value. A pair of two names, such as an edge, has none.
template <class T>
concept NamedItem = std::same_as<decltype(T::name), std::string> ||
    (std::same_as<decltype(T::first), std::string> &&
     !std::same_as<decltype(T::second), std::string>);

template <NamedItem T>
struct nanobind::detail::type_caster<std::vector<T>> : list_caster<std::vector<T>, T> {
  template <class Items>
  static handle from_cpp(Items&& items, rv_policy policy, cleanup_list* cleanup) noexcept {
    const object plain = steal(
        list_caster<std::vector<T>, T>::from_cpp(std::forward<Items>(items), policy, cleanup));
    if (!plain.is_valid()) return {};
    try {
      list out = named_list();
      out.extend(plain);
      return out.release();
    } catch (python_error& error) {
      error.restore();
      return {};
    }
  }
};
