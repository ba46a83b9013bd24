// The attributes of DOT nodes and edges that matter to a hierarchy.
#pragma once

#include <string>
#include <string_view>

namespace spiraltorch::io {

/// A parsed attribute list, such as [label="is a", weight=2].
struct DotAttributes {
  bool hidden = false;
  bool back = false;  ///< dir=back: the arrow points to the first node
  std::string label{};
  std::string relation{};
  std::string key{};  ///< distinguishes parallel edges, and may name their relation
  std::string weight{};

  /// Stores an attribute, or ignores an unknown one. `value` is the raw text, and `node` replaces
  /// "\N" in a label.
  void set(std::string_view name, std::string_view value, bool html, std::string_view node);
  /// The edge's relation; empty if its label is a number or a long text.
  [[nodiscard]] std::string_view edge_name() const;
};

}  // namespace spiraltorch::io
