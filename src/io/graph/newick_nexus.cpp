#include "io/graph/newick_nexus.hpp"

#include <utility>
#include <vector>

#include "base/small_letters.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

const std::string& NexusCommands::name_of(const std::string& leaf) const {
  const auto found = names_.find(leaf);
  return found == names_.end() ? leaf : found->second;
}

Newick NexusCommands::next_tree(NewickTokens& tokens) {
  for (;;) {
    Newick piece = tokens.next_word();
    if (piece == Newick::finished || piece == Newick::wrong) return piece;
    if (piece != Newick::label) continue;
    const std::string command = small_letters(tokens.text());
    if (command == "tree" || command == "utree") {
      while (piece == Newick::label && tokens.text() != "=") piece = tokens.next_word();
      if (piece == Newick::wrong) return piece;
      if (piece == Newick::label) return Newick::open;
    } else if (command == "taxlabels") {
      piece = read_taxa(tokens);
    } else if (command == "translate") {
      piece = read_translation(tokens);
    } else {
      tokens.skip_command();
    }
    if (piece == Newick::wrong) return piece;
  }
}

// Trees may refer to taxa by number. A numeric label takes precedence over these numbers.
Newick NexusCommands::read_taxa(NewickTokens& tokens) {
  std::vector<std::string> labels;
  Newick piece = tokens.next_word();
  for (; piece == Newick::label; piece = tokens.next_word()) labels.push_back(tokens.text());
  for (std::size_t i = 0; i < labels.size(); ++i) names_[text(i + 1)] = labels[i];
  for (const std::string& label : labels) names_[label] = label;
  return piece;
}

// "1 dog, 2 cat;"
Newick NexusCommands::read_translation(NewickTokens& tokens) {
  for (;;) {
    std::string written, name;
    Newick piece = tokens.next_word();
    if (piece == Newick::label) {
      written = tokens.text();
      piece = tokens.next_word();
    }
    for (; piece == Newick::label; piece = tokens.next_word()) {
      name.append(name.empty() ? "" : " ").append(tokens.text());
    }
    if (!name.empty()) names_[written] = std::move(name);
    if (piece != Newick::comma) return piece;
  }
}

}  // namespace spiraltorch::io
