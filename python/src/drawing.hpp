// Bindings shared by the classes that draw themselves as SVG.
#pragma once

#include "arrays.hpp"
#include "bind.hpp"

/// Binds `svg` and `view`, and makes notebooks display the image.
template <class T, class... Bases>
void def_drawing(nb::class_<T, Bases...>& c, const char* doc,
                 const char* view_doc = "Writes the image of svg() to the file at `path`.") {
  c.def("svg", &T::svg, doc).def("_repr_svg_", &T::svg);
  c.def(
      "view", [](const T& self, GivenPath path) { self.view(path_of(path)); }, nb::arg("path"),
      view_doc);
}
