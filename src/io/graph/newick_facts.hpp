// Node annotations in Newick comments.
#pragma once

#include <string>
#include <string_view>

namespace spiraltorch::io {

/// The annotations of a comment such as [&label="Dog",weight=2].
struct NewickFacts {
  std::string label{};   ///< in addition to the node's name
  std::string weight{};  ///< of the edge to its parent
};

/// Parses a comment, given without its brackets. Other keys are ignored, and so are unquoted
/// labels, which BEAST and others use for support values.
void add_newick_facts(std::string_view comment, NewickFacts& facts);

}  // namespace spiraltorch::io
