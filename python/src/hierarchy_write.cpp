#include <nanobind/stl/optional.h>
#include <nanobind/stl/string.h>

#include <spiraltorch/hierarchy/hierarchy.hpp>

#include "arrays.hpp"

using namespace nb::literals;
using st::Hierarchy;

void bind_hierarchy_write(nb::module_&) {
  nb::borrow<nb::class_<Hierarchy>>(nb::type<Hierarchy>())
      .def(
          "write",
          [](const Hierarchy& h, GivenPath path, const std::optional<std::string>& format,
             bool guard_formulas) {
            const std::string file = path_of(path);
            const Unlock unlock;
            h.write(file, format, guard_formulas);
          },
          "path"_a, "format"_a = nb::none(), "guard_formulas"_a = false,
          "A file for other programs, which read reads too: .csv, .tsv, .json, .dot, .graphml, "
          ".nwk, .parquet or .feather. format, such as 'newick', for a path that ends otherwise. "
          "JSON has objects in "
          "objects for one tree ('jsontree'), else lists of nodes and edges ('jsongraph'). "
          "guard_formulas=True, for csv and tsv, puts a single quote before names and labels that "
          "spreadsheets would run, such as '=1+1'; read takes it for a part of the name.");
}
