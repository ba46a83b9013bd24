#include "filing/labels.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_set>
#include <utility>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/number.hpp"
#include "io/spellings.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/near_names.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/unicode.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::filing {

namespace {

// "C>T" and "c.76A>T" name substitutions.
bool joins_letters(std::string_view label, std::size_t sign) {
  const auto is_letter = [label](std::size_t i) {
    return i < label.size() &&
           ((label[i] & 0x80) != 0 || ((label[i] | ' ') >= 'a' && (label[i] | ' ') <= 'z'));
  };
  return is_letter(sign - 1) && is_letter(sign + 1) && !is_letter(sign - 2) && !is_letter(sign + 2);
}

// The place of a '>' that separates levels, or npos. That of "->", ">=", "<b>" and "age >50" is a
// part of a name.
std::size_t find_level_sign(std::string_view label) {
  if (label.find('<') != std::string_view::npos) return std::string_view::npos;
  for (std::size_t i = 1; i + 1 < label.size(); ++i) {
    const char before = label[i - 1], after = label[i + 1];
    const bool compares =
        after == '=' || (after >= '0' && after <= '9' && (before < '0' || before > '9'));
    const bool is_arrow = before == '-' || before == '=' || before == '>' || after == '>';
    if (label[i] == '>' && !compares && !is_arrow && !joins_letters(label, i)) return i;
  }
  return std::string_view::npos;
}

bool is_list(std::string_view cell) { return cell.starts_with('[') && cell.ends_with(']'); }

using LabelList = std::vector<std::vector<std::string>>;  // each label with its levels

// A column with missing values holds the number 3 as 3.0.
std::string level_name(const Json& level) {
  if (level.is_null()) return {};
  if (!level.is_number() && !level.is_boolean()) return level.string();
  std::string out = level.dump();
  if (out.ends_with(".0")) out.resize(out.size() - 2);
  return out;
}

// Of a JSON list, or of strings as Python and NumPy print them. Nothing for another cell.
std::optional<LabelList> parsed_list(std::string_view cell) {
  if (!is_list(cell)) return {};
  LabelList out;
  try {
    for (const Json& label : Json::parse(cell)) {
      std::vector<std::string>& levels = out.emplace_back();
      for (const Json& level : label.is_array() ? label : Json::array({label}))
        levels.push_back(level_name(level));
    }
    return out;
  } catch (const JsonError&) {
    out.clear();
  }
  for (std::size_t at = 1; (at = cell.find_first_not_of(", \r\n", at)) + 1 < cell.size();) {
    const bool is_quoted = cell[at] == '\'' || cell[at] == '"';
    const std::size_t end = is_quoted ? cell.find(cell[at], at + 1) : cell.find_first_of(", ]", at);
    const std::string_view word = cell.substr(at, end - at);
    if (end == cell.npos || !(is_quoted || word == "None" || word == "nan" || word == "NaN"))
      return {};
    if (is_quoted) out.push_back({std::string(word.substr(1))});
    at = end + (is_quoted ? 1 : 0);
  }
  return out;
}

LabelList listed_labels(std::string_view cell, std::string_view between) {
  if (auto list = parsed_list(cell)) return std::move(*list);
  LabelList out;
  while (!cell.empty()) {
    const auto label =
        cell.substr(0, between.empty() ? cell.find_first_of(";|") : cell.find(between));
    out.push_back({std::string(label)});
    cell.remove_prefix(
        std::min(cell.size(), label.size() + std::max<std::size_t>(between.size(), 1)));
  }
  return out;
}

// The nodes that a label may mean. A '/' separates levels only where the hierarchy has that path.
NodeIds nodes_of_label(const Hierarchy& hierarchy, const std::string& label) {
  constexpr std::size_t kMostSlashes = 8;
  const auto slashes =
      std::min(static_cast<std::size_t>(std::ranges::count(label, '/')), kMostSlashes);
  NodeIds out;
  for (unsigned splits = 0; splits < 1U << slashes && out.empty(); ++splits) {
    std::string path = label;
    std::size_t slash = 0;
    for (char& c : path) {
      if (c == '/' && (splits >> std::min(slash++, kMostSlashes - 1) & 1U) != 0) c = '>';
    }
    out = nodes_called(hierarchy, path);
  }
  return out;
}

}  // namespace

std::vector<std::string> labelled_path(const NodeLabels& labels, std::vector<std::string> path) {
  for (std::string& name : path) {
    if (const auto label = labels.find(name); label != labels.end()) name = label->second;
  }
  return path;
}

std::string shown_node(const NodeLabels& labels, const std::string& name) {
  return label_and_name(labelled_path(labels, {name})[0], name);
}

std::size_t LabelTree::classes() const {
  return static_cast<std::size_t>(std::count(is_class.begin() + 1, is_class.end(), 1));
}

std::vector<std::string> LabelTree::path(Node node) const {
  std::vector<std::string> out(depths[node]);
  for (; node != kTop; node = parents[node]) out[depths[node] - 1] = names[node];
  return out;
}

Node LabelTree::common(Node a, Node b) const {
  while (a != b) {
    Node& later = a > b ? a : b;
    later = parents[later];
  }
  return a;
}

std::string joined(const std::vector<std::string>& names, std::string_view between) {
  std::string out;
  for (const std::string& name : names) {
    if (&name != names.data()) out += between;
    out += name;
  }
  return out;
}

LabelReader::LabelReader(const char* op, LabelTree& tree, std::string separator)
    : op_(op), tree_(tree), separator_(std::move(separator)) {
  for (Node node = 1; node < tree.size(); ++node) {
    nodes_[key_of(tree.parents[node], tree.names[node])] = node;
  }
}

const std::string& LabelReader::key_of(Node parent, std::string_view name) {
  key_ = name;
  if (may_compose(name) && !find_invalid_utf8(name)) key_ = composed(name);
  if (!tree_.by_name) key_.append(reinterpret_cast<const char*>(&parent), sizeof parent);
  return key_;
}

Node LabelReader::child(Node parent, std::string_view name) {
  const auto [at, is_new] =
      nodes_.try_emplace(key_of(parent, name), static_cast<Node>(tree_.size()));
  if (is_new) {
    if (find_invalid_utf8(name) || tree_.depths[parent] == kDeepest) {
      fail(Errc::invalid_value, op_,
           text("label: got '", shown(name), "' at level ", tree_.depths[parent] + 1,
                ", expected UTF-8 and at most ", kDeepest, " levels"));
    }
    tree_.names.emplace_back(name);
    tree_.parents.push_back(parent);
    tree_.depths.push_back(tree_.depths[parent] + 1);
    tree_.is_class.push_back(0);
  } else if (tree_.parents[at->second] != parent) {
    fail(Errc::invalid_value, op_,
         text("hierarchy: got '", shown(name),
              "' under another parent, expected it under the parent that it was trained with, or a "
              "new training"));
  }
  return at->second;
}

std::vector<std::pair<Node, std::string>> LabelReader::add(const Hierarchy& hierarchy) {
  require(tree_.by_name || tree_.size() == 1, Errc::invalid_value, op_,
          "this classifier was trained without a hierarchy: pass whole paths as labels instead");
  tree_.by_name = true;
  hierarchy_ = hierarchy;
  const std::vector<std::int64_t> depths = hierarchy.depths();
  const std::size_t count = depths.size();
  std::vector<std::size_t> parents(count, count), order(count);
  std::vector<bool> is_leaf(count + 1, true);
  for (const Edge& edge : hierarchy.edges()) {
    const auto parent = static_cast<std::size_t>(edge.parent);
    std::size_t& kept = parents[static_cast<std::size_t>(edge.child)];
    if (kept == count || depths[parent] > depths[kept]) kept = parent;
  }
  for (const std::size_t parent : parents) is_leaf[parent] = false;
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::stable_sort(order.begin(), order.end(),
                   [&](std::size_t a, std::size_t b) { return depths[a] < depths[b]; });
  std::vector<Node> nodes(count + 1, kTop);
  std::vector<std::pair<Node, std::string>> leaves;
  for (const std::size_t i : order) {
    nodes[i] = child(nodes[parents[i]], hierarchy.nodes()[i]);
    const std::string& name = tree_.names[nodes[i]];
    const std::string label(short_label(hierarchy, static_cast<std::int32_t>(i)));
    if (label != name && !name.ends_with('/' + label)) tree_.labels[name] = label;
    if (is_leaf[i]) leaves.emplace_back(nodes[i], hierarchy.label(static_cast<std::int32_t>(i)));
  }
  return leaves;
}

// The one that was given, else that of the classifier's nodes.
const Hierarchy& LabelReader::hierarchy() {
  if (hierarchy_) return *hierarchy_;
  HierarchyParts parts{{tree_.names.begin() + 1, tree_.names.end()}};
  parts.labels = labelled_path(tree_.labels, parts.nodes);
  for (Node node = 1; node < tree_.size(); ++node) {
    if (tree_.parents[node] == kTop) continue;
    parts.edges.push_back(
        {static_cast<std::int32_t>(node - 1), static_cast<std::int32_t>(tree_.parents[node] - 1)});
  }
  return hierarchy_.emplace(Hierarchy::from_parts(std::move(parts)));
}

Node LabelReader::resolved(std::int64_t row) {
  const std::string label = joined({levels_.begin(), levels_.end()}, " > ");
  const NodeIds nodes = find_invalid_utf8(label) ? NodeIds() : nodes_of_label(hierarchy(), label);
  const auto name = [&](std::size_t i) {
    return hierarchy().nodes()[static_cast<std::size_t>(nodes[i])];
  };
  if (nodes.size() == 1) return nodes_.at(key_of(kTop, name(0)));
  // Where names repeat, a hierarchy calls its nodes by their paths: "Hats/Women".
  for (auto first = levels_.begin(); first != levels_.end(); ++first) {
    const auto found = nodes_.find(key_of(kTop, joined({first, levels_.end()}, "/")));
    if (found != nodes_.end()) return found->second;
  }
  if (nodes.size() > 1) {
    fail(Errc::invalid_value, op_,
         text("label of row ", row, ": '", shown(label), "' names ", nodes.size(),
              " nodes; use an id or a path, such as ", path_and_name(hierarchy(), nodes[0]), " or ",
              path_and_name(hierarchy(), nodes[1])));
  }
  const std::string last(levels_.back());
  const std::vector<std::string> known = labelled_path(tree_.labels, tree_.names);
  fail(Errc::invalid_value, op_,
       text("label of row ", row, ": got '", shown(label), "', expected a node of the hierarchy",
            did_you_mean(last, std::span(known).subspan(1))));
}

Node LabelReader::named(std::int64_t row) {
  const auto [known, is_new] =
      resolved_.try_emplace(joined({levels_.begin(), levels_.end()}, "\n"));
  if (is_new) known->second = resolved(row);
  return known->second;
}

// The default separator may have any spacing, unless the classifier has a class of that name.
Node LabelReader::descend(Node parent, std::string_view level) {
  for (std::size_t sign = find_level_sign(level);
       sign != std::string_view::npos && !nodes_.contains(key_of(parent, level));
       sign = find_level_sign(level)) {
    parent = child(parent, io::trimmed(level.substr(0, sign)));
    level = io::trimmed(level.substr(sign + 1));
  }
  return child(parent, level);
}

void LabelReader::warn_of_labels() const {
  if (tree_.by_name) return;
  std::vector<std::vector<std::string>> siblings(tree_.size());
  for (Node node = 1; node < tree_.size(); ++node) {
    siblings[tree_.parents[node]].push_back(tree_.names[node]);
  }
  for (const std::vector<std::string>& names : siblings) {
    if (const auto warning = io::find_spellings(names, "classes"))
      return warn(text(op_, ": ", *warning));
  }
  if (const auto list = std::ranges::find_if(siblings[kTop], is_list);
      list != siblings[kTop].end()) {
    return warn(text(op_, ": '", shown(*list),
                     "' is read as one label; for lists, pass multilabel=True (--multilabel) and "
                     "write them as JSON"));
  }
  if (siblings[kTop].size() + 1 < tree_.size()) return;
  std::unordered_set<std::string_view> tops;
  for (const std::string& name : siblings[kTop]) {
    const std::size_t slash = name.find_first_of("/>", 1);
    if (slash == std::string::npos || tops.insert({name.data(), slash}).second) continue;
    return warn(text(op_, ": labels such as '", shown(name),
                     "' are read as single names; if they are paths, pass separator='", name[slash],
                     "' (--separator)"));
  }
}

Node LabelReader::node_of(std::span<const std::string_view> cells, std::int64_t row) {
  levels_.clear();
  for (std::string_view rest : cells) {
    while (!rest.empty()) {
      const std::string_view level =
          cells.size() == 1 ? rest.substr(0, rest.find(separator_)) : rest;
      if (!io::trimmed(level).empty()) levels_.push_back(io::trimmed(level));
      rest.remove_prefix(std::min(rest.size(), level.size() + separator_.size()));
    }
  }
  if (tree_.by_name && !levels_.empty()) return named(row);
  Node node = kTop;
  const bool is_path = cells.size() == 1 && separator_ == " > ";
  for (const std::string_view level : levels_)
    node = is_path ? descend(node, level) : child(node, level);
  return node;
}

std::vector<Node> LabelReader::nodes_of(std::span<const std::string_view> cells,
                                        std::string_view between, std::int64_t row) {
  std::vector<Node> all;
  for (const std::string_view cell : cells) {
    for (const auto& levels : listed_labels(io::trimmed(cell), between)) {
      all.push_back(node_of(std::vector<std::string_view>(levels.begin(), levels.end()), row));
    }
  }
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  std::unordered_set<Node> above{kTop};
  for (Node node : all) {
    while (above.insert(node = tree_.parents[node]).second) continue;
  }
  std::erase_if(all, [&](Node node) { return above.contains(node); });
  return all;
}

Head::Head(const LabelTree& tree, bool is_flat)
    : flat(is_flat), below(tree.size()), stay_rows(tree.size(), kNoRow), way_rows(stay_rows) {
  below[kTop].size = tree.is_class[kTop];
  for (std::size_t node = tree.size() - 1; node > 0; --node) {
    if (flat || below[node].size > 0) below[node].size += tree.is_class[node];
    below[tree.parents[node]].size += flat ? below[node].size : 1;
  }
  std::vector<std::uint32_t> next(tree.size());  // of each node's rows, the first free one
  choices.resize(below[kTop].size);
  widest = choices.size();
  if (tree.is_class[kTop] != 0) choices[stay_rows[kTop] = next[kTop]++] = {kTop, true};
  for (Node node = 1; node < tree.size(); ++node) {
    Range& range = below[node];
    std::uint32_t& free = next[tree.parents[node]];
    if (flat) {
      range.begin = std::exchange(free, free + range.size);
    } else {
      way_rows[node] = free++;
      choices[way_rows[node]] = {node, false};
      range.begin = static_cast<std::uint32_t>(choices.size());
      choices.resize(choices.size() + range.size);
    }
    next[node] = range.begin;
    if (tree.is_class[node] != 0 && range.size > 0) {
      stay_rows[node] = next[node]++;
      choices[stay_rows[node]] = {node, true};
    }
    widest = std::max<std::size_t>(widest, range.size);
  }
}

}  // namespace spiraltorch::filing
