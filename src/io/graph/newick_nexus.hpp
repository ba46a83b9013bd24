// The NEXUS commands around Newick trees.
#pragma once

#include <string>
#include <unordered_map>

#include "io/graph/newick_tokens.hpp"

namespace spiraltorch::io {

/// Skips to the trees of a NEXUS file, and translates their taxon numbers to names.
class NexusCommands {
 public:
  /// Advances to the next tree. Returns `open`, or `finished` if there is none, or `wrong` for a
  /// syntax error.
  Newick next_tree(NewickTokens& tokens);
  /// The name that a leaf's number or label is translated to.
  [[nodiscard]] const std::string& name_of(const std::string& leaf) const;

 private:
  Newick read_taxa(NewickTokens& tokens);
  Newick read_translation(NewickTokens& tokens);

  std::unordered_map<std::string, std::string> names_;
};

}  // namespace spiraltorch::io
