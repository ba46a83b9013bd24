#include "io/graph/newick_facts.hpp"

namespace spiraltorch::io {
namespace {

// The end of the first value: the next comma outside quotes and braces.
std::size_t end_of_newick_value(std::string_view text) {
  bool quoted = false;
  int open = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') quoted = !quoted;
    if (quoted) continue;
    if (text[i] == '{') ++open;
    if (text[i] == '}') --open;
    if (text[i] == ',' && open == 0) return i;
  }
  return text.size();
}

}  // namespace

void add_newick_facts(std::string_view comment, NewickFacts& facts) {
  constexpr std::string_view kLabel = "label=\"", kWeight = "weight=";
  if (!comment.starts_with('&')) return;
  while (!comment.empty()) {
    comment.remove_prefix(1);
    const std::string_view fact = comment.substr(0, end_of_newick_value(comment));
    comment.remove_prefix(fact.size());
    if (fact.starts_with(kLabel) && fact.ends_with('"') && fact.size() > kLabel.size()) {
      facts.label = fact.substr(kLabel.size(), fact.size() - kLabel.size() - 1);
    } else if (fact.starts_with(kWeight)) {
      facts.weight = fact.substr(kWeight.size());
    }
  }
}

}  // namespace spiraltorch::io
