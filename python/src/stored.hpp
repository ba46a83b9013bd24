// Bindings shared by the classes that are saved to a file and loaded.
#pragma once

#include <string>

#include "arrays.hpp"

/// `save(path)` of a class that has this method.
template <class T, class... Bases>
void def_save(nb::class_<T, Bases...>& c, const char* doc) {
  const auto save = [](const T& self, GivenPath path) {
    const std::string file = path_of(path);
    const Unlock unlock;
    self.save(file);
  };
  c.def("save", save, "path"_a, doc);
}

/// The static `load(path)` of a class that has this function.
template <class T>
void def_load(nb::class_<T>& c, const char* doc) {
  const auto load = [](GivenPath path) {
    const std::string file = path_of(path);
    const Unlock unlock;
    return T::load(file);
  };
  c.def_static("load", load, "path"_a, doc);
}
