#include "hierarchy/read/tree_names.hpp"

#include <array>
#include <bit>
#include <cstring>
#include <set>

#include "base/index.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/statements.hpp"
#include "io/spellings.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {

std::int32_t TreeNames::add(std::int32_t parent, std::string_view text, std::string_view label,
                            double weight) {
  nodes_.push_back({parent, texts_.intern(text), label.empty() ? -1 : texts_.intern(label), false,
                    false, weight});
  return static_cast<std::int32_t>(nodes_.size()) - 1;
}

std::int32_t TreeNames::path(std::int32_t parent, std::string_view text, std::string_view label) {
  const std::int32_t path[2]{parent, texts_.intern(text)};
  char bytes[sizeof path];
  std::memcpy(bytes, path, sizeof path);
  const std::size_t number = at(paths_.intern({bytes, sizeof bytes}));
  if (number == path_nodes_.size()) path_nodes_.push_back(add(parent, text, label));
  return path_nodes_[number];
}

std::int32_t TreeNames::find(std::int32_t parent, std::string_view text) const {
  const std::array path{parent, texts_.find(text)};
  const auto bytes = std::bit_cast<std::array<char, sizeof path>>(path);
  const std::int32_t number = paths_.find({bytes.data(), bytes.size()});
  return number < 0 ? kNoParent : path_nodes_[at(number)];
}

bool TreeNames::set_id(std::int32_t node, std::string_view id) {
  Node& n = nodes_[at(node)];
  if (n.has_id) return texts_[n.text] == id;
  n = {n.parent, texts_.intern(id), n.label >= 0 ? n.label : n.text, true, n.has_record, n.weight};
  id_labels_.resize(at(texts_.size()), -1);
  const std::int32_t former = std::exchange(id_labels_[at(n.text)], n.label);
  return former < 0 || former == n.label;
}

bool TreeNames::is_padding(std::int32_t parent, std::string_view label) const {
  const std::int32_t above = parent == kNoParent ? -1 : nodes_[at(parent)].label;
  if (above < 0 || !holds_name(label) || !holds_name(texts_[above])) return true;
  const std::string one = io::without_case_and_spaces(texts_[above]);
  const std::string other = io::without_case_and_spaces(label);
  return one.starts_with(other) || other.starts_with(one);
}

void TreeNames::merge_padding(bool restarts_numbers) {
  const auto repeats_label = [&](const Node& n, std::int32_t parent) {
    if (!restarts_numbers) return n.label < 0 || is_padding(parent, texts_[n.label]);
    const std::int32_t above = nodes_[at(parent)].label;
    if (above < 0 || n.label < 0 || !holds_name(texts_[n.label])) return above >= 0;
    return n.label == above || texts_[n.label].starts_with(texts_[above] + " (");
  };

  std::vector<std::int32_t> children(nodes_.size(), 0), into(nodes_.size());
  for (const Node& n : nodes_) {
    if (n.parent >= 0) ++children[at(n.parent)];
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    Node& n = nodes_[i];
    into[i] = static_cast<std::int32_t>(i);
    if (n.parent < 0) continue;
    const bool again = n.text == nodes_[at(n.parent)].text && children[at(n.parent)] == 1 &&
                       repeats_label(n, into[at(n.parent)]);
    n.parent = into[at(n.parent)];
    if (again) into[i] = n.parent;
    if (again && n.has_record) mark_record(n.parent);
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (into[i] != static_cast<std::int32_t>(i)) nodes_[i].text = -1;
  }
}

void TreeNames::put_roots_below(std::int32_t top) {
  for (Node& n : nodes_) {
    if (n.parent == kNoParent) n.parent = top;
  }
  nodes_[at(top)].parent = kNoParent;
}

// Joins the last `names` names of a node's path. If the names are long, only two or one are used,
// since full paths would take quadratic space in a deep tree.
std::string TreeNames::join_path(std::int32_t node, std::size_t names) const {
  constexpr std::size_t kLong = 1000;  // bytes
  std::vector<std::int32_t> texts;
  std::size_t bytes = 0;
  for (std::int32_t up = node; up >= 0 && texts.size() < names; up = nodes_[at(up)].parent) {
    bytes += texts_[nodes_[at(up)].text].size() + 1;
    if (bytes > kLong && !texts.empty()) {
      if (texts.size() > 2) texts.erase(texts.begin() + 2, texts.end());
      break;
    }
    texts.push_back(nodes_[at(up)].text);
  }
  std::string out = texts_[texts.back()];
  for (std::size_t i = texts.size() - 1; i > 0; --i) {
    out.append(out == "/" ? "" : "/").append(texts_[texts[i - 1]]);
  }
  return out;
}

// Makes a taken name unique: "x" becomes "x'", then "x (3)".
std::string TreeNames::make_unique_name(const std::string& name, const NameTable& taken) {
  const auto is_taken = [&](const std::string& n) {
    return texts_.find(n) >= 0 || taken.find(n) >= 0;
  };
  std::string out = name;
  while (is_taken(out)) {
    const std::int64_t again = ++repeats_[name];
    out = again == 1 ? name + "'" : spiraltorch::text(name, " (", again + 1, ")");
  }
  return out;
}

std::vector<std::int32_t> TreeNames::finish(HierarchyBuilder& builder) {
  constexpr std::size_t kWhole = 1000;  // the most names in a path

  // Count the nodes that have each text.
  std::vector<std::int32_t> uses(at(texts_.size()), 0);
  std::vector<bool> is_id(uses.size(), false);
  for (const Node& n : nodes_) {
    if (n.text >= 0) ++uses[at(n.text)];
    if (n.text >= 0 && n.has_id) is_id[at(n.text)] = true;
  }

  // Where a text is shared, count the nodes that share their parent's text too.
  NameTable pairs;  // the last two names of paths
  std::vector<std::int32_t> pair_uses;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i].text < 0 || uses[at(nodes_[i].text)] == 1) continue;
    const std::int32_t pair = pairs.intern(join_path(static_cast<std::int32_t>(i), 2));
    pair_uses.resize(at(pairs.size()));
    ++pair_uses[at(pair)];
  }

  // Name each node by the first unique choice: its text, its parent and text, or its whole path.
  std::vector<std::int32_t> ids(nodes_.size(), -1);
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const Node& n = nodes_[i];
    if (n.text < 0) continue;
    const auto node = static_cast<std::int32_t>(i);
    std::string name = join_path(node, 1);
    const bool is_shared = uses[at(n.text)] > 1 && !n.has_id;
    if (is_shared && n.parent >= 0) {
      name = join_path(node, 2);
      const std::int32_t pair = pairs.find(name);
      if (pair_uses[at(pair)] > 1 || texts_.find(name) >= 0) name = join_path(node, kWhole);
      name = make_unique_name(name, builder.names());
    } else if (is_shared && (is_id[at(n.text)] || builder.names().find(name) >= 0)) {
      name = make_unique_name(name, builder.names());  // a second root of that name
    }
    ids[i] = builder.node(name);
    const std::string& shown = texts_[n.label >= 0 ? n.label : n.text];
    if (shown != name) builder.names().set_label(ids[i], shown);
    builder.names().set_has_id(ids[i], n.label >= 0 && name == texts_[n.text]);
  }

  // Add the roots and edges. A node without a text was merged into its parent.
  std::set<std::pair<std::int32_t, std::int32_t>> joined;  // the edges of ids with several paths
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const Node& n = nodes_[i];
    builder.trace().source =
        n.has_record ? RecordTrace::Source::new_record : RecordTrace::Source::implied;
    if (n.text < 0) {
      ids[i] = ids[at(n.parent)];
    } else if (n.parent < 0) {
      builder.root(ids[i]);
    } else if (!n.has_id || uses[at(n.text)] == 1 ||
               joined.emplace(ids[i], ids[at(n.parent)]).second) {
      builder.edge(ids[i], ids[at(n.parent)], n.weight);
    }
  }
  set_trait(builder.names(), &Statements::Traits::names_are_paths);
  return ids;
}

void record_ids(HierarchyBuilder& builder) {
  NodeNames& names = builder.names();
  if (names.has_id_record() || !names.has_labels()) return;
  std::vector<bool> is_derived(at(names.size()));
  for (std::int32_t node = 0; node < names.size(); ++node) {
    const std::string_view name = names[node], label = names.label(node);
    is_derived[at(node)] = name.starts_with(label) &&
                           name.find_first_not_of("' (0123456789)", label.size()) == name.npos;
  }
  for (const auto& [child, parent, weight] : builder.edges()) {
    if (names.is_spelled_as_id(child)) continue;
    if (names[child].find(names.label(parent) + '/' + names.label(child)) != std::string::npos)
      is_derived[at(child)] = true;
  }
  bool are_ids = false;
  for (std::int32_t node = 0; node < names.size() && !are_ids; ++node)
    are_ids = !is_derived[at(node)] || names.is_spelled_as_id(node);
  for (std::int32_t node = 0; node < names.size(); ++node) names.set_has_id(node, are_ids);
}

}  // namespace spiraltorch::read
