// `to_pandas` and `to_columns` of the results that are tables.
#pragma once

#include <spiraltorch/base/result_table.hpp>

#include "bind.hpp"

using ColumnDict = Result<"dict[str, list[typing.Any]]">;
inline constexpr const char* kColumnsDoc =
    "The table of `to_pandas` as a dict of lists, with None for missing values. It\n"
    "needs no pandas. For a hierarchy, `layout` is as in `to_pandas`.";

[[nodiscard]] ColumnDict columns_of(const st::ResultTable& table);
[[nodiscard]] AnyResult frame_of(const st::ResultTable& table, nb::handle index = nb::none());

/// Binds `to_pandas` and `to_columns` for a class that has `table()`.
template <class T>
void def_table(nb::class_<T> c, const char* doc) {
  c.def("to_pandas", [](const T& self) { return frame_of(self.table()); }, doc);
  c.def("to_columns", [](const T& self) { return columns_of(self.table()); }, kColumnsDoc);
}
