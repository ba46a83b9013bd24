#pragma once

// Arguments and results of the queries that hierarchies and embeddings share.

#include <memory>
#include <spiraltorch/hierarchy/hierarchy.hpp>
#include <string>
#include <utility>
#include <vector>

#include "hierarchy_edges.hpp"

using GivenNodeList = Given<"collections.abc.Iterable[str | int] | str | int">;
using GivenHierarchy = Given<"Hierarchy | spiraltorch.typing.AnyPath | typing.Any">;
using ScoredNames = Result<"list[tuple[str, float]]">;

/// Returns a Hierarchy unchanged. A list of edges is loaded with `from_edges`, and anything else
/// with `read`.
[[nodiscard]] std::shared_ptr<const st::Hierarchy> hierarchy_in(nb::handle given);

[[nodiscard]] bool is_one_node(nb::handle nodes);
/// Returns the elements of an iterable, or a list that holds the single given node.
[[nodiscard]] nb::list elements_of(nb::handle nodes);
/// Reads one node name or several.
[[nodiscard]] std::vector<std::string> names_in(const char* op, nb::handle nodes);
/// Returns a name whose repr shows its label, if the label differs from the name.
[[nodiscard]] nb::object labelled_name(const std::string& name, const std::string& label);
/// A NumPy array if `a` or `b` is an array, else a list. `format` is that of the struct module.
[[nodiscard]] nb::object array_like(nb::handle a, nb::handle b, const nb::bytes& values,
                                    const char* format);
template <class T>
[[nodiscard]] nb::object array_like(nb::handle a, nb::handle b, const std::vector<T>& values) {
  const char* format = sizeof(T) == 1 ? "?" : std::is_integral_v<T> ? "i" : "d";
  return array_like(a, b, nb::bytes(values.data(), values.size() * sizeof(T)), format);
}
