#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/hierarchy/hierarchy.hpp>
#include <string>

#include "bind.hpp"

/// A hierarchy of what people have in memory: pairs or triples from any iterable, networkx graphs
/// and their edges, data frames and whatever else exports an Arrow stream.
[[nodiscard]] st::Hierarchy hierarchy_of(nb::handle edges, bool reverse);
/// What `read` makes of a data frame or a dict; nothing for any other object.
[[nodiscard]] std::optional<st::Hierarchy> read_object(nb::handle source,
                                                       const st::ReadOptions& options);

/// A node's name: a string, or a whole number as text. TypeError for anything else.
[[nodiscard]] std::string node_name(const char* op, nb::handle name);
/// The same for `in`, where anything else is a name that nothing has.
[[nodiscard]] std::optional<std::string> name_looked_for(nb::handle name);

/// An argument that names a node.
struct NodeArgument {
  nb::object object{};
  [[nodiscard]] std::string text(const char* op) const { return node_name(op, object); }
};

template <>
struct nanobind::detail::type_caster<NodeArgument> {
  NB_TYPE_CASTER(NodeArgument, const_name("str | int"))
  // Takes everything, once other overloads have had their turn: `text` says what is wrong with it.
  bool from_python(handle source, std::uint32_t flags, cleanup_list*) noexcept {
    const bool is_name = PyUnicode_Check(source.ptr()) != 0 || PyLong_Check(source.ptr()) != 0;
    if (!is_name && (flags & cast_flags::convert) == 0) return false;
    value.object = borrow(source);
    return true;
  }
};
