#pragma once

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Hierarchies read from texts, as pairs of names.
namespace formats {

using spiraltorch::Hierarchy;
using spiraltorch::ReadOptions;
using Edges = std::set<std::pair<std::string, std::string>>;  // child, parent

inline Edges edges(const Hierarchy& h) {
  Edges out;
  for (const auto& e : h.edges()) {
    out.emplace(h.nodes()[static_cast<std::size_t>(e.child)],
                h.nodes()[static_cast<std::size_t>(e.parent)]);
  }
  return out;
}

inline Edges edges(std::string_view text, const ReadOptions& options = {}) {
  return edges(Hierarchy::read_text(text, options));
}

/// What `read_text` says of a text that it refuses.
inline std::string failure(std::string_view text, const ReadOptions& options = {}) {
  try {
    (void)Hierarchy::read_text(text, options);
  } catch (const spiraltorch::Error& e) {
    return e.what();
  }
  return "nothing thrown";
}

}  // namespace formats
