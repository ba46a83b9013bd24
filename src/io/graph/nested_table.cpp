#include "io/graph/nested_table.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

std::int32_t NestedTable::begin_node(std::int32_t parent) {
  if (nodes_.size() == std::numeric_limits<std::int32_t>::max()) refuse("too many nodes", "fewer");
  if (parent != kNoNode) nodes_[static_cast<std::size_t>(parent)].has_children = true;
  nodes_.emplace_back().parent = parent;
  nodes_.back().line = place().line;
  return static_cast<std::int32_t>(nodes_.size()) - 1;
}

GraphTable::ChildKeys NestedTable::child_keys() const {
  ChildKeys out{.read = {child_keys_.begin(), child_keys_.end()}};
  const auto has_children = [this](std::int32_t node) {
    return nodes_[static_cast<std::size_t>(node)].has_children;
  };
  for (const auto& [key, nodes] : holders_) {
    if (std::ranges::none_of(nodes, has_children)) out.lost.push_back(key);
  }
  return out;
}

void NestedTable::refer(std::int32_t parent, std::string_view text) {
  const std::int32_t node = begin_node(parent);
  nodes_[static_cast<std::size_t>(node)].is_reference = true;
  set_id(node, text, 0);
}

void NestedTable::set_text(Text& of, std::string_view text, std::size_t rank) {
  text = strip(text, " \t\r\n");
  if (text.empty() || (of.size > 0 && of.rank <= rank)) return;
  of = {texts_.size(), static_cast<std::uint32_t>(text.size()), static_cast<std::uint32_t>(rank)};
  texts_ += text;
}

// Returns whether a node duplicates its parent, as in a block with a single category. The two nodes
// are then merged.
bool NestedTable::same_as_parent(const Node& node) const {
  return node.parent != kNoNode &&
         text(node.id) == text(nodes_[static_cast<std::size_t>(node.parent)].id);
}

// Returns whether every node has a unique id. An entry with an id but no name or children is a
// reference to the node with that id.
bool NestedTable::ids_name_nodes() const {
  // each id, and whether it is only a reference
  std::vector<std::pair<std::string_view, bool>> ids;
  for (const Node& node : nodes_) {
    if (is_nameless(node)) continue;
    if (node.id.size == 0) return false;
    if (!same_as_parent(node))
      ids.emplace_back(text(node.id), node.name.size == 0 && !node.has_children);
  }
  std::sort(ids.begin(), ids.end());  // references come last among equal ids
  for (std::size_t first = 0, i = 1; i < ids.size(); ++i) {
    if (ids[i].first != ids[first].first) {
      first = i;
    } else if ((ids[first].second && !has_references_) || !ids[i].second) {
      return false;
    }
  }
  return true;
}

// Checks that every node has an id under the key that the user gave. A root may use its name as its
// id.
void NestedTable::check_given_ids() {
  Texts ids;
  for (const Node& node : nodes_) ids.insert(text(node.id));
  for (Node& node : nodes_) {
    if (node.id.size > 0 || is_nameless(node)) continue;
    if (node.parent != kNoNode || !node.has_children || !ids.insert(text(node.name)).second) {
      set_line(node.line);
      refuse("a node without an id", "an id for each, or no option id");
    }
    node.id = node.name;
  }
}

// Warns of an id that recurs with the same name, which is probably one node with several parents.
// Ids that merely number siblings recur with different names.
void NestedTable::warn_of_recurring_ids() {
  std::unordered_map<std::string_view, std::string_view> names;
  std::vector<std::string_view> same, other;
  for (const Node& node : nodes_) {
    if (node.id.size == 0 || node.name.size == 0 || same_as_parent(node)) continue;
    const auto [first, is_new] = names.emplace(text(node.id), text(node.name));
    if (!is_new) (first->second == text(node.name) ? same : other).push_back(first->first);
  }
  if (needs_ids_ && !other.empty()) {
    warning_ = spiraltorch::text(
        "ids with several names, such as '", shown(other[0]),
        "', are read as one node each: leave out id if they only number siblings");
  } else if (!needs_ids_ && !id_key_.empty() && !same.empty() && same.size() >= other.size()) {
    warning_ = spiraltorch::text(
        "ids recur with the same name, such as '", shown(same[0]),
        "', and each occurrence is read as a node of its own. If they are one node, pass id='",
        shown(id_key_), "' (--id-column)");
  }
}

// Checks for unnamed elements. Those without children are not nodes, and the children of an unnamed
// root become roots. Other unnamed parents are an error, unless `skips_unnamed_` is set.
void NestedTable::check_names() {
  for (Node& node : nodes_) {
    if (node.parent == kNoNode) continue;
    const Node& parent = nodes_[static_cast<std::size_t>(node.parent)];
    if (skips_unnamed_ && is_nameless(parent)) node.parent = parent.parent;
    if (skips_unnamed_ && is_nameless(node)) node.has_children = false;
    if (!is_nameless(node) || !node.has_children) continue;
    set_line(node.line);
    refuse("a node without a name that holds others", "one with a name or an id");
  }
}

bool NestedTable::names_root(const Node& node, const Texts& ids, const Texts& names) const {
  if (!node.is_reference || node.parent == kNoNode) return false;
  const Node& parent = nodes_[static_cast<std::size_t>(node.parent)];
  const std::string_view name = text(node.id);
  return name != text(parent.id) && name != text(parent.name) &&
         (ids.contains(name) || names.contains(name));
}

// Resolves children that refer to objects defined elsewhere, by id or by name.
void NestedTable::resolve_references() {
  Texts ids, names;
  for (const Node& node : nodes_) {
    if (node.parent != kNoNode) continue;
    if (node.id.size > 0) ids.insert(text(node.id));
    if (node.name.size > 0) names.insert(text(node.name));
  }
  bool by_name = false;
  for (const Node& node : nodes_) {
    if (!names_root(node, ids, names)) continue;
    has_references_ = true;
    by_name = by_name || !ids.contains(text(node.id));
  }
  if (!by_name) return;
  for (Node& node : nodes_) {
    if (node.name.size > 0) node.id = node.name;
  }
}

void NestedTable::add_record(std::size_t i) {
  const Node& node = nodes_[i];
  set_line(node.line);
  if (is_nameless(node)) {
    if (!node.has_children) leave_out("elements without a name");
    return;
  }
  const bool keys = names_ == Names::keys;
  const auto key = [&](std::size_t n) {
    return keys ? std::string(text(nodes_[n].id)) : spiraltorch::text(n);
  };
  const std::string_view label = text(keys || node.name.size > 0 ? node.name : node.id);
  const auto parent = static_cast<std::size_t>(std::max(node.parent, 0));
  if (node.parent == kNoNode || is_nameless(nodes_[parent])) {
    add_node(key(i), label);
  } else {
    add_child(key(i), key(parent), label);
  }
  if (!keys && node.id.size > 0 && node.name.size > 0) add_synonym(key(i), text(node.id));
  if (const auto found = further_texts_.find(i); found != further_texts_.end()) {
    for (const auto& [name, value] : found->second) add_cell(key(i), name, value);
  }
}

bool NestedTable::read() {
  if (!is_parsed_) {
    read_nodes();
    check_names();
    resolve_references();
    if (needs_ids_) check_given_ids();
    const bool are_unique = ids_name_nodes();
    if (!are_unique) warn_of_recurring_ids();
    if (are_unique || needs_ids_) {
      names_ = Names::keys;
    } else if (has_references_) {
      refuse("lists that name children of which some have no id, or the same one",
             "an id or a name of its own for each object, or id= if equal ids are one node");
    }
    is_parsed_ = true;
  }
  for (std::size_t i = 0; i < kBatchRecords && next_ < nodes_.size(); ++i) add_record(next_++);
  return next_ < nodes_.size();
}

}  // namespace spiraltorch::io
