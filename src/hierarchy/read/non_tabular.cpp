#include <algorithm>
#include <array>
#include <unordered_set>

#include "hierarchy/read/layout_rules.hpp"

// The rule for files that parse as a table but hold a hierarchy in another format. Its errors name
// that format and suggest what to pass instead.
namespace spiraltorch::read {
namespace {

using std::string_view;

// Whether a column that is named for children holds lists or objects, and none names a parent.
bool holds_children(const io::TableHead& sample) {
  constexpr std::array<string_view, 6> kKeys{"children", "_children", "nodes",
                                             "items",    "child",     "subcategories"};
  if (std::ranges::any_of(sample.names(), is_parent_title)) return false;
  for (std::size_t c = 0; c < sample.names().size(); ++c) {
    if (std::find(kKeys.begin(), kKeys.end(), sample.names()[c]) == kKeys.end()) continue;
    for (std::size_t r = 0; r < sample.rows(); ++r) {
      if (sample.nested(r, c)) return true;
    }
  }
  return false;
}

// Whether it is NetworkX's multiline adjacency list: a node's line ends with a count, and a
// neighbour's with its data.
bool is_multiline_adjacency(const io::TableHead& sample) {
  std::size_t neighbours = 0;
  for (std::size_t r = 0; r < sample.rows(); ++r) neighbours += sample.value(r, 1) == "{}" ? 1 : 0;
  return neighbours > 0 && neighbours < sample.rows();
}

// Whether lines such as "animal: mammal bird" list single words that are parents on other lines.
bool may_list_words(const io::TableHead& sample) {
  if (sample.delimiter() != ':') return false;
  std::unordered_set<string_view> named;
  for (std::size_t r = 0; r < sample.rows(); ++r) named.insert(sample.value(r, 0));
  bool linked = false, words = false;
  for (std::size_t r = 0; r < sample.rows(); ++r) {
    string_view rest = sample.value(r, 1);
    if (named.contains(rest)) {
      linked = true;
      continue;
    }
    for (std::size_t end = rest.find(' '); end != string_view::npos; end = rest.find(' ')) {
      if (named.contains(rest.substr(0, end))) return true;  // "sea mammal" is a mammal
      rest.remove_prefix(end + 1);
    }
    words = words || named.contains(rest);
  }
  return words && !linked;
}

// Whether lines look like "dog: mammal, pet", with the comma mistaken for the delimiter.
bool may_list_names(const io::TableHead& sample) {
  const char sign = sample.delimiter();
  if (sign != ',' && sign != ';') return false;
  for (std::size_t r = 0; r < sample.rows(); ++r) {
    const string_view line = sample.line(r);
    const std::size_t colon = line.find(": "), end = line.find(sign);
    if (colon == string_view::npos || line.find(':') != colon || end < colon ||
        (end != string_view::npos && !line.substr(end + 1).starts_with(' '))) {
      return false;
    }
  }
  return true;
}

}  // namespace

Match reject_non_tabular(const Evidence& e) {
  const io::TableHead& sample = e.sample;
  if (sample.rows() == 0) return {};
  if (!sample.names().empty()) {
    if (!holds_children(sample)) return {};
    sample.refuse_file("objects that hold their children (nested JSON)",
                       "objects with the keys child and parent, one for each pair");
  }
  const string_view line = sample.line(0);
  if (line.starts_with('(') && (line.ends_with(';') || line.ends_with(','))) {
    sample.refuse_file(
        "what begins like a tree in Newick format and is none",
        "format='newick' (--format), which reports the position of the error, or a table");
  }
  if (is_multiline_adjacency(sample)) {
    sample.refuse_file("networkx's multiline adjacency list", "what write_edgelist writes");
  }
  if (may_list_words(sample) || may_list_names(sample)) {
    sample.refuse_file(
        "several words or names behind a colon, which may be one name, children or parents",
        "a child and its parent a line, 'child,parent', or columns= to read the cells as they are");
  }
  return {};
}

}  // namespace spiraltorch::read
