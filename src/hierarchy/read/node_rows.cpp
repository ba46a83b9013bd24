// Reads tables without a column of parents. A node's parent follows from its path, from its code,
// or from its depth and the order of the records.
#include <algorithm>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/code_tree.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/rows.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether a name is a rank prefix alone, such as "s__" in a lineage that ends above the species.
bool is_rank_alone(std::string_view name) { return name.size() == 3 && name.ends_with("__"); }

}  // namespace

std::pair<std::string_view, std::string_view> split_code(std::string_view cell) {
  const std::string_view code = cell.substr(0, cell.find(' '));
  std::string_view title = stripped(cell.substr(code.size()));
  if (title.starts_with("- ")) title.remove_prefix(2);
  if (!has_digit(code) && code.size() > 1) return {cell, {}};
  return {code, title};
}

std::optional<std::size_t> depth_of(std::string_view cell) {
  if (const std::string_view whole = whole_part(cell); !whole.empty()) cell = whole;
  const std::size_t first = std::min(cell.find_first_of("0123456789"), cell.size());
  if (first > 0 && cell[first - 1] == '-') return {};
  return io::integer_of<std::size_t>(cell.substr(first));
}

std::size_t indent_of(std::string_view cell) {
  const std::string_view name = stripped(cell);
  return name.empty() ? 0 : static_cast<std::size_t>(name.data() - cell.data());
}

void CodeRows::take(const io::Table& record) {
  if (!is_data(record)) return;
  std::pair<std::string_view, std::string_view> node{names_(record, layout_.child), label(record)};
  if (record.size() == 1 && !layout_.label) node = split_code(node.first);
  if (node.first.empty()) return;
  const std::int32_t code = builder_.node(node.first);
  if (!definition(record).empty()) builder_.names().definitions.emplace(code, definition(record));
  if (layout_.has_statements()) take_statements(code, record);
  if (node.second.empty()) return;
  check_label(record, code, node.first, node.second);
  builder_.names().set_label(code, node.second);
}

HierarchyBuilder CodeRows::finish() {
  const CodeTree tree = find_code_tree(builder_.names().names(), true);
  for (std::int32_t code = 0; code < std::ssize(tree.parents); ++code) {
    const std::int32_t parent = tree.parents[at(code)];
    begin_record();
    parent == CodeTree::kRoot ? builder_.root(code) : builder_.distinct_edge(code, parent);
  }
  if (!tree.doubtful.empty()) {
    builder_.add_warning(tree.doubtful.size(), " of ", tree.parents.size(), " codes, such as '",
                         shown(builder_.names()[tree.doubtful[0]]),
                         "', skip a level or have neither a parent nor children");
  }
  finish_statements();
  return std::move(builder_);
}

void DepthRows::take(const io::Table& record) {
  if (!is_data(record)) return;
  const std::string_view title = label(record), id = names_(record, layout_.child);
  if (id.empty() && title.empty()) return;
  const auto depth = layout_.depth ? depth_of(stripped(record.text(*layout_.depth)))
                                   : indent_of(record.text(layout_.child));
  if (!depth) {
    record.refuse(text("'", shown(record.text(*layout_.depth)), "'"), "a depth such as 0, 1 or 2",
                  layout_.depth);
  }
  if (std::exchange(last_part_, file_index) != file_index && spelling().restates_root)
    open_.clear();
  while (!open_.empty() && open_.back().first >= *depth) open_.pop_back();
  const std::int32_t parent = open_.empty() ? TreeNames::kNoParent : open_.back().second;
  // Ids may count within each parent, so only files are compared, at the same place.
  if (file_index && parent != TreeNames::kNoParent && !id.empty()) {
    check_label(record, places_.intern(text(parent, '\n', id)), id, title);
  }
  open_.emplace_back(*depth, id.empty() ? nodes_.path(parent, title) : node(parent, id, title));
  describe(open_.back().second, record);
}

// Returns a record's node. A part that recurs with the same id and label is one node with several
// parents.
std::int32_t DepthRows::node(std::int32_t parent, std::string_view id, std::string_view title) {
  if (title.empty()) return nodes_.path(parent, id);
  const std::size_t item = at(items_.intern(text(id, '\n', title)));
  if (item == item_nodes_.size()) {
    item_nodes_.push_back(nodes_.add(parent, id, title));
  } else if (parent != TreeNames::kNoParent) {
    further_edges_.push_back({item_nodes_[item], parent});
  }
  return item_nodes_[item];
}

void TreeRows::describe(std::int32_t node, const io::Table& record) {
  nodes_.mark_record(node);
  add_amount(node, record);
  const std::string_view id = layout_.id ? names_(record, *layout_.id) : "";
  if (!id.empty() && !nodes_.set_id(node, id)) {
    record.refuse(text("the id '", shown(id), "' for a path that has another, or for two names"),
                  "one id for each path; if the records are leaves, make them the last level",
                  layout_.id);
  }
  const std::string_view alias = layout_.alias ? names_(record, *layout_.alias) : "";
  if (!alias.empty()) aliases_.emplace_back(node, alias);
  if (!definition(record).empty()) definitions_.emplace_back(node, definition(record));
  if (layout_.has_statements()) take_statements(node, record);
}

HierarchyBuilder TreeRows::finish() {
  if (layout_.kind == TableLayout::Kind::levels) nodes_.merge_padding(layout_.restarts_numbers);
  if (top_ != TreeNames::kNoParent) nodes_.put_roots_below(top_);
  const std::vector<std::int32_t> ids = nodes_.finish(builder_);
  for (const Edge& e : further_edges_) {
    begin_record();
    builder_.edge(ids[at(e.child)], ids[at(e.parent)]);
  }
  NodeNames& names = builder_.names();
  for (const auto& [node, alias] : aliases_) names.add_alias(ids[at(node)], alias);
  for (const auto& [node, meaning] : definitions_)
    names.definitions.emplace(ids[at(node)], meaning);
  builder_.trace().amounts.resize(amounts_.empty() ? 0 : at(names.size()));
  for (std::size_t i = 0; i < amounts_.size(); ++i)
    builder_.trace().amounts[at(ids[i])] += amounts_[i];
  finish_statements(ids);
  return std::move(builder_);
}

void LevelRows::take(const io::Table& record) {
  left_out_.titles += is_title_ ? 1 : 0;
  if (std::exchange(is_title_, false) || !is_data(record)) return;
  const bool has_path = layout_.kind == TableLayout::Kind::paths;
  const std::int32_t node = has_path ? follow_path(record) : follow_levels(record);
  if (node == TreeNames::kNoParent) return;
  const std::string_view title = label(record);
  if (has_path && check_label(record, node, names_(record, layout_.child), title)) {
    aliases_.emplace_back(node, title);
  } else if (!title.empty()) {
    nodes_.set_label(node, title);
  }
  describe(node, record);
}

std::int32_t LevelRows::follow_path(const io::Table& record) {
  const std::string_view path = names_(record, layout_.child);
  const bool is_absolute = spelling().dialect.separator == "/" && path.starts_with('/');
  io::split_path(path, spelling().dialect, path_);
  if (!layout_.levels.empty()) return follow_parent_path(names_(record, layout_.levels[0].id));

  std::int32_t last = TreeNames::kNoParent;
  if (is_absolute && path_.empty() && layout_.prefix.empty()) return top_ = nodes_.path(last, "/");
  for (const std::size_t column : layout_.prefix) {
    const std::string_view name = record.missing(column) ? "" : stripped(record.text(column));
    if (!name.empty()) last = nodes_.path(last, name);
  }
  for (const std::string_view name : path_) last = nodes_.path(last, name);
  return last;
}

// Follows a record's parent path. A name such as "AC/DC" is not split in later records' paths.
std::int32_t LevelRows::follow_parent_path(std::string_view name) {
  if (name.empty()) return TreeNames::kNoParent;

  // Descend the parent's path, joining parts that an earlier record gave as one name.
  std::int32_t parent = TreeNames::kNoParent;
  for (std::size_t i = 0; i < path_.size();) {
    std::pair<std::size_t, std::int32_t> longest{1, TreeNames::kNoParent};  // parts, and their node
    std::string parts;
    for (std::size_t j = i; j < std::min(i + most_parts_, path_.size()); ++j) {
      const auto found = split_names_.find({parent, parts.append(path_[j]) += '\n'});
      if (found != split_names_.end()) longest = {j + 1 - i, found->second};
    }
    parent = longest.second >= 0 ? longest.second : nodes_.path(parent, path_[i]);
    i += longest.first;
  }
  const std::int32_t node = nodes_.path(parent, name);
  if (name.find(spelling().dialect.separator) == std::string_view::npos) return node;

  // If the name contains the separator, compare it with the paths of earlier records.
  io::split_path(name, spelling().dialect, name_parts_);
  if (name_parts_.size() < 2) return node;
  std::string parts;
  std::int32_t split = parent;
  bool was_split = true;
  for (const std::string_view part : name_parts_) {
    parts.append(part) += '\n';
    was_split = was_split && (split = nodes_.find(split, part)) >= 0;
  }
  split_names_.emplace(std::pair(parent, parts), node);
  most_parts_ = std::max(most_parts_, name_parts_.size());
  if (was_split && !std::exchange(has_split_name_, true)) {
    builder_.add_warning("the name '", shown(name),
                         "' contains the separator, and earlier paths were split inside it: "
                         "list it before its children");
  }
  return node;
}

// Counts a record's levels. Lineages of unequal length have no header, so further columns continue
// the path.
std::size_t LevelRows::count_levels(const io::Table& record) const {
  const auto& levels = layout_.levels;
  if (!layout_.has_further_levels()) return levels.size();
  return levels.size() + record.size() - std::min(record.size(), levels.back().id + 1);
}

// The cell of a level. Levels beyond the layout's are in the columns after its last.
std::string_view LevelRows::level_name(const io::Table& record, std::size_t level) {
  const std::size_t known = std::min(level, layout_.levels.size() - 1);
  return names_(record, layout_.levels[known].id + level - known);
}

// Whether `name`, the cell of `level`, marks a missing level. If a name follows it, "NA" is read as
// a real name (North America) at the top level, or when the table uses another marker.
bool LevelRows::is_marker(const io::Table& record, std::size_t level, std::string_view name) {
  if (spelling().missing_level.empty() || !is_missing_level(name)) return false;
  return level + 1 == count_levels(record) || (level > 0 && name == spelling().missing_level) ||
         is_missing_level(level_name(record, level + 1));
}

std::int32_t LevelRows::follow_levels(const io::Table& record) {
  // Find the first level that the record names.
  const std::size_t depth = count_levels(record);
  std::size_t first = 0;
  while (first < depth && level_name(record, first).empty()) ++first;
  std::int32_t last = TreeNames::kNoParent;
  if (first == depth) return last;

  // The empty levels above it may repeat those of earlier records.
  const bool keeps_cells = layout_.fill_down || !layout_.spellings.empty();
  above_.resize(std::max(above_.size(), depth));
  if (spelling().fill_down) {
    for (std::size_t i = 0; i < first; ++i) {
      if (!above_[i].empty()) last = nodes_.path(last, above_[i]);
    }
  }

  // Descend by each cell that is a name: not empty, a marker, or padding that repeats its parent.
  for (std::size_t i = first; i < depth; ++i) {
    const std::string_view name = level_name(record, i);
    if (keeps_cells) above_[i] = name;
    if (name.empty() || (is_rank_alone(name) && !layout_.is_verbatim)) continue;
    if (is_marker(record, i, name)) {
      ++left_out_.levels;
      continue;
    }
    const auto column = i < layout_.levels.size() ? layout_.levels[i].label : std::nullopt;
    const std::string_view title = column ? stripped(record.text(*column)) : std::string_view{};
    if (layout_.padded && i > first && name == level_name(record, i - 1)) {
      const bool is_last = i + 1 == depth || level_name(record, i + 1).empty();
      if (nodes_.is_padding(last, !column && is_last ? label(record) : title)) continue;
    }
    last = nodes_.path(last, name, title);
    if (check_label(record, last, name, title)) aliases_.emplace_back(last, title);
  }
  return last;
}

}  // namespace spiraltorch::read
