// Converts Python objects to hierarchies and node names.
#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/hierarchy/hierarchy.hpp>
#include <string>

#include "bind.hpp"

/// Builds a hierarchy from in-memory edges: an iterable of pairs or triples, a NetworkX graph or
/// its edges, or a data frame or other Arrow stream.
[[nodiscard]] st::Hierarchy hierarchy_of(nb::handle edges, bool reverse);
/// Reads a data frame, a dict or an open file as `Hierarchy.read` does; nullopt for other objects.
[[nodiscard]] std::optional<st::Hierarchy> read_object(nb::handle source,
                                                       const st::ReadOptions& options);

/// A node's name: a string, or a whole number as text. TypeError for anything else.
[[nodiscard]] std::string node_name(const char* op, nb::handle name);
/// Like `node_name`, for the operator `in`: nullopt instead of a TypeError.
[[nodiscard]] std::optional<std::string> name_looked_for(nb::handle name);

/// An argument that names a node.
struct NodeArgument {
  nb::object object{};
  [[nodiscard]] std::string text(const char* op) const { return node_name(op, object); }
};

template <>
struct nanobind::detail::type_caster<NodeArgument> {
  NB_TYPE_CASTER(NodeArgument, const_name("str | int"))
  // In the implicit conversion pass, accepts any object, so that `text` raises a precise TypeError.
  bool from_python(handle source, std::uint32_t flags, cleanup_list*) noexcept {
    const bool is_name = PyUnicode_Check(source.ptr()) != 0 || PyLong_Check(source.ptr()) != 0;
    if (!is_name && (flags & cast_flags::convert) == 0) return false;
    value.object = borrow(source);
    return true;
  }
};
