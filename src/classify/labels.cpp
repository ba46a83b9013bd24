#include "classify/labels.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_set>
#include <utility>

#include "base/json.hpp"
#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "classify/words.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "io/graph/paths_dialect.hpp"
#include "io/number.hpp"
#include "io/spellings.hpp"
#include "io/split.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {

namespace {

// Whether the '>' is part of a substitution's name, as in "C>T" and "c.76A>T".
bool joins_letters(std::string_view label, std::size_t sign) {
  const auto is_letter = [label](std::size_t i) {
    return i < label.size() && ((label[i] & 0x80) != 0 || io::is_letter(label[i]));
  };
  return is_letter(sign - 1) && is_letter(sign + 1) && !is_letter(sign - 2) && !is_letter(sign + 2);
}

// The position of a '>' that separates levels, or npos. In "->", ">=", "<b>" and "age >50" it is
// part of a name.
std::size_t find_level_sign(std::string_view label) {
  if (label.find('<') != std::string_view::npos) return std::string_view::npos;
  for (std::size_t i = 1; i + 1 < label.size(); ++i) {
    const char before = label[i - 1], after = label[i + 1];
    const bool compares = after == '=' || (io::is_digit(after) && !io::is_digit(before));
    const bool is_arrow = before == '-' || before == '=' || before == '>' || after == '>';
    if (label[i] == '>' && !compares && !is_arrow && !joins_letters(label, i)) return i;
  }
  return std::string_view::npos;
}

bool is_list(std::string_view cell) { return cell.starts_with('[') && cell.ends_with(']'); }

using LabelList = std::vector<std::vector<std::string>>;  // each label with its levels

// Drops a trailing ".0", because a column with missing values stores the number 3 as 3.0.
std::string level_name(const Json& level) {
  if (level.is_null()) return {};
  if (!level.is_number() && !level.is_boolean()) return level.string();
  std::string out = level.dump();
  if (out.ends_with(".0")) out.resize(out.size() - 2);
  return out;
}

// Decodes the escapes that Python writes into a string, such as \xa0 for a no-break space, by way
// of JSON. A string with an unknown escape is returned as it is.
std::string unescaped(std::string_view word) try {
  std::string json;
  for (std::size_t i = 0; i < word.size(); ++i) {
    const std::string_view token = word.substr(i, word[i] == '\\' ? 2 : 1);
    i += token.size() - 1;
    if (token == "\\b" || token == "\\f" || token == "\\/") return std::string(word);
    json += token == "\\x" ? "\\u00" : token == "\"" ? "\\\"" : token;
  }
  return Json::parse(text('"', json, '"')).string();
} catch (const JsonError&) {
  return std::string(word);
}

// Parses a JSON list, or a list, tuple or set of strings as Python and NumPy print it. Returns
// nullopt for any other cell.
std::optional<LabelList> parsed_list(std::string_view cell) {
  if (cell == "set()") return LabelList();
  if ((cell.starts_with('(') && cell.ends_with(')')) ||
      (cell.starts_with('{') && cell.ends_with('}'))) {
    const std::string_view items = cell.substr(1, cell.size() - 2);
    if (!items.empty() && items[0] != '\'' && items[0] != '"') return {};
    return parsed_list(text('[', items, ']'));
  }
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
    if (is_quoted) out.push_back({unescaped(word.substr(1))});
    at = end + (is_quoted ? 1 : 0);
  }
  return out;
}

// By default labels are separated by ';' or '|', unless that sign separates their levels.
LabelList listed_labels(std::string_view cell, std::string_view between,
                        std::string_view separator) {
  if (auto list = parsed_list(cell)) return std::move(*list);
  if (between.empty() && io::trimmed(separator) == "|") between = ";";
  if (between.empty() && io::trimmed(separator) == ";") between = "|";
  LabelList out;
  for (const std::string_view part : io::split(cell, between.empty() ? ";" : between)) {
    for (const std::string_view label : io::split(part, between.empty() ? "|" : between)) {
      out.push_back({std::string(label)});
    }
  }
  return out;
}

// Separators other than '>' apply only if the hierarchy has the resulting path.
NodeIds nodes_of_label(const Hierarchy& hierarchy, std::string_view label,
                       std::string_view separator) {
  return nodes_meant(hierarchy, label, {separator == " > " ? ">" : separator, ">", "/"});
}

// Warns of top-level names that share a prefix up to a separator, and so look like unsplit paths.
// Stays silent unless they outnumber the `deeper` nodes that came from split labels.
void warn_of_unsplit_paths(const char* op, const std::vector<std::string>& names,
                           std::size_t deeper) {
  std::string_view separator, example;
  std::size_t most = deeper;
  for (const std::string_view candidate : io::path_separators()) {
    std::unordered_set<std::string_view> tops;
    std::vector<std::string_view> sharing;
    for (const std::string_view name : names) {
      const std::size_t end = name.find(candidate, 1);
      if (end != name.npos && !tops.insert(name.substr(0, end)).second) sharing.push_back(name);
    }
    if (sharing.size() <= most) continue;
    most = sharing.size();
    separator = candidate;
    example = sharing[0];
  }
  if (separator.empty()) return;
  const bool may_list = separator == "|" || separator == ";";
  warn_data(text(op, ": labels such as '", shown(example),
                 "' are read as single names; if they are paths, pass separator='",
                 separator == "\\" ? "\\\\" : separator, "' (--separator)",
                 may_list ? ", and if they are lists, multilabel=True (--multilabel)" : ""));
}

// Rebuilds the hierarchy for a file of an earlier release, which stores only the tree. The result
// lacks the labels of derived names such as "Hats/Women".
Hierarchy hierarchy_of_tree(const LabelTree& tree) {
  HierarchyParts parts{{tree.names.begin() + 1, tree.names.end()}};
  parts.labels = labelled_path(tree.labels, parts.nodes);
  for (Node node = 1; node < tree.size(); ++node) {
    const Node parent = tree.parents[node];
    if (parent == kTop) continue;
    parts.edges.push_back(
        {static_cast<std::int32_t>(node - 1), static_cast<std::int32_t>(parent - 1)});
    const std::string &name = tree.names[node], above = parts.labels[parent - 1] + '/';
    if (const std::size_t position = name.rfind(above);
        position != name.npos && !tree.labels.contains(name))
      parts.labels[node - 1] = name.substr(position + above.size());
  }
  return Hierarchy::from_parts(std::move(parts));
}

[[noreturn]] void refuse_move(const char* op, std::string_view name) {
  fail(Errc::invalid_value, op,
       text("hierarchy: got '", shown(name),
            "' under another parent, expected it under the parent that it was trained with, or a "
            "new training"));
}

std::string first_three(const std::vector<std::string>& all, std::string_view between) {
  return join({all.begin(), all.begin() + std::min<std::ptrdiff_t>(3, std::ssize(all))}, between);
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

bool has_plain_comma(std::string_view cell) {
  return cell.find(',') != cell.npos && !parsed_list(io::trimmed(cell));
}

std::size_t LabelTree::classes() const {
  return static_cast<std::size_t>(std::count(is_class.begin() + 1, is_class.end(), 1));
}

std::vector<std::string> LabelTree::path(Node node) const {
  std::vector<std::string> out(depths[node]);
  for (; node != kTop; node = parents[node]) out[depths[node] - 1] = names[node];
  return out;
}

std::string LabelTree::path_text(Node node, std::string_view separator, bool labelled) const {
  std::string out = join(labelled ? labelled_path(labels, path(node)) : path(node), separator);
  if (!hierarchy || !hierarchy->contains(names[node])) return out;
  const std::int32_t meant = hierarchy->index(names[node]);
  if (nodes_of_label(*hierarchy, out, separator) == NodeIds{meant}) return out;
  return labelled ? hierarchy->path_text(meant) : names[node];
}

Node LabelTree::common(Node a, Node b) const {
  while (a != b) {
    Node& later = a > b ? a : b;
    later = parents[later];
  }
  return a;
}

LabelReader::LabelReader(const char* op, LabelTree& tree, std::string separator)
    : op_(op), tree_(tree), separator_(std::move(separator)) {
  index_nodes();
  if (tree.by_name && !tree.hierarchy) tree.hierarchy = hierarchy_of_tree(tree);
}

void LabelReader::index_nodes() {
  nodes_.clear();
  for (Node node = 1; node < tree_.size(); ++node) {
    nodes_[key_of(tree_.parents[node], tree_.names[node])] = node;
  }
}

const std::string& LabelReader::key_of(Node parent, std::string_view name) {
  key_ = name;
  if (may_compose(name)) key_ = composed(name);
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
    refuse_move(op_, name);
  }
  return at->second;
}

// Adds a node of the hierarchy below its deepest parent, with the ancestors that the tree lacks.
Node LabelReader::tree_node(std::int32_t node) {
  const Hierarchy& h = *tree_.hierarchy;
  NodeIds path{node};
  for (auto up = graph_of(h)[node].up; up >= 0; up = graph_of(h)[up].up) {
    if (nodes_.contains(key_of(kTop, h.nodes()[at(up)]))) break;
    path.push_back(up);
  }
  const std::int32_t known = graph_of(h)[path.back()].up;
  Node out = known < 0 ? kTop : nodes_.at(key_of(kTop, h.nodes()[at(known)]));
  for (; !path.empty(); path.pop_back()) {
    out = child(out, h.nodes()[at(path.back())]);
    const std::string &name = tree_.names[out], label(short_label(h, path.back()));
    const bool shows_label = !has_id(h, path.back()) && name.ends_with('/' + label);
    if (label != name && !shows_label) tree_.labels[name] = label;
  }
  return out;
}

// A name derived from a path changes when another node with that name is added or removed: "Cables"
// becomes "Tools/Cables". A node with an unchanged path is the same node, and is renamed.
void LabelReader::follow_derived_names(const Hierarchy& given) {
  const Hierarchy& former = *tree_.hierarchy;
  const NodeIds old_of = match_nodes(former, given, false);
  for (const std::int32_t i : graph_of(given).order) {
    const std::int32_t old = old_of[at(i)], up = graph_of(given)[i].up;
    if (old < 0 || former.nodes()[at(old)] == given.nodes()[at(i)]) continue;
    const auto known = nodes_.find(key_of(kTop, former.nodes()[at(old)]));
    const bool has_stayed = (up < 0 ? -1 : old_of[at(up)]) == graph_of(former)[old].up;
    if (known == nodes_.end() || !has_stayed) continue;
    tree_.labels.erase(std::exchange(tree_.names[known->second], given.nodes()[at(i)]));
  }

  // A new name must not collide with a class that remains elsewhere in the tree.
  index_nodes();
  for (Node node = 1; node < tree_.size(); ++node) {
    if (nodes_.at(key_of(kTop, tree_.names[node])) != node) refuse_move(op_, tree_.names[node]);
  }
}

std::vector<bool> LabelReader::nodes_in(const Hierarchy& hierarchy) {
  follow_derived_names(hierarchy);
  std::vector<bool> out(tree_.size(), false);
  for (const std::string& name : hierarchy.nodes()) {
    if (const auto known = nodes_.find(key_of(kTop, name)); known != nodes_.end())
      out[known->second] = true;
  }
  return out;
}

std::vector<std::pair<Node, std::string>> LabelReader::add(const Hierarchy& hierarchy) {
  require(tree_.by_name || tree_.size() == 1, Errc::invalid_value, op_,
          "this classifier was trained without a hierarchy: pass whole paths as labels instead");
  const std::vector<std::int64_t> depths = hierarchy.depths();
  tree_.by_name = true;
  if (tree_.hierarchy) follow_derived_names(hierarchy);
  const NodeLabels former_labels = tree_.labels;
  tree_.hierarchy = hierarchy;
  const NodeGraph& graph = graph_of(hierarchy);
  NodeIds order(depths.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](std::int32_t node) { return depths[at(node)]; });
  // In a DAG, all children of a node may be placed under their other parents. Such a node is added
  // only later, by an example or by `inner_nodes`.
  std::vector<bool> has_leaf(depths.size());
  for (std::size_t i = order.size(); i-- > 0;) {
    const std::int32_t node = order[i], up = graph[node].up;
    if (graph.children.size(node) == 0) has_leaf[at(node)] = true;
    if (up >= 0 && has_leaf[at(node)]) has_leaf[at(up)] = true;
  }
  std::vector<std::pair<Node, std::string>> leaves;
  for (const std::int32_t i : order) {
    if (!has_leaf[at(i)] && !nodes_.contains(key_of(kTop, hierarchy.nodes()[at(i)]))) continue;
    const Node node = tree_node(i);
    if (graph.children.size(i) == 0) leaves.emplace_back(node, hierarchy.label(i));
  }

  // Note the classes whose label has changed.
  for (Node node = 1; node < tree_.size(); ++node) {
    const auto former = former_labels.find(tree_.names[node]);
    if (former == former_labels.end() || !tree_.has_class(node)) continue;
    const std::string& label = tree_.labels.at(former->first);
    if (composed(label) == composed(former->second)) continue;
    relabelled_.push_back(
        text(shown(former->first), " from '", shown(former->second), "' to '", shown(label), "'"));
  }
  return leaves;
}

std::vector<Node> LabelReader::inner_nodes(const Hierarchy& hierarchy) {
  const NodeGraph& graph = graph_of(hierarchy);
  std::vector<Node> out;
  for (const std::int32_t i : graph.order) {
    if (graph.children.size(i) > 0) out.push_back(tree_node(i));
  }
  return out;
}

// `cell` is the whole label; it is empty if the label was given as its levels.
Node LabelReader::resolved(std::string_view cell, std::int64_t row) {
  const Hierarchy& h = *tree_.hierarchy;
  const std::string path = join({levels_.begin(), levels_.end()}, " > ");
  const std::string label = cell.empty() ? path : std::string(cell);
  NodeIds nodes;
  if (!find_invalid_utf8(label)) {
    nodes = cell.empty() ? nodes_at_path(h, levels_) : nodes_of_label(h, cell, separator_);
    // Clean up as the hierarchy reader does: drop empty levels, outer spaces and padding repeats.
    std::vector<std::string> steps;
    for (const std::string_view level : levels_) steps.emplace_back(io::stripped(level));
    while (nodes.empty()) {
      nodes = nodes_of_label(h, join(steps, " > "), separator_);
      const auto repeat = std::adjacent_find(steps.rbegin(), steps.rend());
      if (!cell.empty() || repeat == steps.rend()) break;
      steps.erase(std::next(repeat).base());
    }
  }
  if (nodes.size() == 1) {
    const std::vector<NodeMatch> matches = h.resolve(label);
    if (matches.size() > 1 && matches[0].kind == MatchKind::id && has_id(h, nodes[0]))
      id_and_label_ = label;
    if (!matches.empty() && matches[0].kind == MatchKind::label) label_alone_ = label;
    return tree_node(nodes[0]);
  }
  if (nodes.size() > 1) {
    constexpr std::size_t kShown = 8;
    std::vector<std::string> paths;
    for (const auto node : std::span(nodes).first(std::min(kShown, nodes.size())))
      paths.push_back(path_and_name(h, node));
    fail(Errc::invalid_value, op_,
         text("label of row ", row, ": '", shown(label), "' names ", nodes.size(),
              " nodes; use an id or a path, such as ", join(paths, " or ")));
  }
  const std::string last(levels_.back());
  const std::vector<std::string>& known = labels_of(h).labels.names();
  const NodeIds elsewhere = find_invalid_utf8(last) ? NodeIds() : nodes_meant(h, last);
  fail(Errc::invalid_value, op_,
       text("label of row ", row, ": got '", shown(label), "', expected a node of the hierarchy",
            elsewhere.empty() ? did_you_mean(last, known)
                              : "; it has only " + listed_candidates(h, elsewhere)));
}

Node LabelReader::named(std::string_view cell, std::int64_t row) {
  const std::string key =
      cell.empty() ? '\0' + join({levels_.begin(), levels_.end()}, {"\0", 1}) : std::string(cell);
  const auto [known, is_new] = resolved_.try_emplace(key);
  if (is_new) known->second = resolved(cell, row);
  return known->second;
}

// Splits at '>' with any spacing around it, unless the classifier has a class of the unsplit name.
Node LabelReader::descend(Node parent, std::string_view level) {
  for (std::size_t sign = find_level_sign(level);
       sign != std::string_view::npos && !nodes_.contains(key_of(parent, level));
       sign = find_level_sign(level)) {
    parent = child(parent, io::trimmed(level.substr(0, sign)));
    level = io::trimmed(level.substr(sign + 1));
  }
  return child(parent, level);
}

void LabelReader::warn_of_changed_classes() const {
  if (!relabelled_.empty()) {
    warn_data(
        text('[', op_, "] the hierarchy changes the label of ", relabelled_.size(),
             " of the classifier's classes, such as ", first_three(relabelled_, ", "),
             ". They keep what they have learnt under the old label. If an id has a new meaning, "
             "train again without update"));
  }
}

void LabelReader::warn_of_labels() const {
  if (!id_and_label_.empty() && !label_alone_.empty()) {
    warn_data(text(op_, ": '", shown(id_and_label_),
                   "' is read as an id, although it is also the label of another node and '",
                   shown(label_alone_), "' is read as a label; use only ids, or paths"));
  }
  warn_of_changed_classes();
  if (tree_.by_name) return;
  std::vector<std::vector<std::string>> siblings(tree_.size());
  for (Node node = 1; node < tree_.size(); ++node) {
    siblings[tree_.parents[node]].push_back(tree_.names[node]);
  }
  for (const std::vector<std::string>& names : siblings) {
    if (const auto warning = io::find_spellings(names, "classes")) {
      warn_data(text(op_, ": ", *warning));
      break;
    }
  }
  const auto has_items = [](std::string_view name) {  // unlike "[unknown]"
    return is_list(name) && name.find_first_of("\"',") != name.npos;
  };
  if (const auto list = std::ranges::find_if(siblings[kTop], has_items);
      list != siblings[kTop].end()) {
    fail(Errc::invalid_value, op_,
         text("the label '", shown(*list),
              "' is a list. For several labels, pass multilabel=True (--multilabel) and write "
              "them as JSON. If a list is a path, join its levels by '",
              shown(separator_), "'"));
  }
  warn_of_unsplit_paths(op_, siblings[kTop], tree_.size() - 1 - siblings[kTop].size());
}

Node LabelReader::node_of(std::span<const std::string_view> cells, std::int64_t row) {
  levels_.clear();
  const auto path = io::split(cells.size() == 1 ? cells[0] : "", separator_);
  for (const std::string_view level : cells.size() == 1 ? std::span(path) : cells) {
    if (!io::trimmed(level).empty()) levels_.push_back(io::trimmed(level));
  }
  if (tree_.by_name && !levels_.empty())
    return named(cells.size() == 1 ? io::trimmed(cells[0]) : "", row);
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
    for (const auto& levels : listed_labels(io::trimmed(cell), between, separator_)) {
      all.push_back(node_of(std::vector<std::string_view>(levels.begin(), levels.end()), row));
    }
  }
  sort_distinct(all);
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
  std::vector<std::uint32_t> next(tree.size());  // the first free row of each node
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

}  // namespace spiraltorch::classify
