#include <algorithm>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/text.hpp"

// Reads a table with one column per level. Each record is a path from a root; empty cells may
// repeat the record above, and short paths may repeat their last name.
namespace spiraltorch::read {
namespace {

// Whether a name is a rank prefix alone, such as "s__" in a lineage that ends above the species.
bool is_rank_alone(std::string_view name) { return name.size() == 3 && name.ends_with("__"); }

}  // namespace

void TreeRows::describe(std::int32_t node, const io::Table& record) {
  count_record(node);
  const std::string_view id = layout_.id ? names_(record, *layout_.id) : "";
  if (!id.empty() && !nodes_.set_id(node, id)) {
    record.refuse(text("the id '", shown(id), "' for a path that has another"),
                  "one id for each path; if the records are leaves, make them the last level",
                  layout_.id);
  }
  const std::string_view alias = layout_.alias ? names_(record, *layout_.alias) : "";
  if (!alias.empty()) aliases_.emplace_back(node, alias);
  if (!definition(record).empty()) definitions_.emplace_back(node, definition(record));
}

HierarchyBuilder TreeRows::finish() {
  if (layout_.kind == TableLayout::Kind::levels) nodes_.merge_padding();
  const std::vector<std::int32_t> ids = nodes_.finish(builder_);
  for (const Edge& e : further_edges_) builder_.edge(ids[at(e.child)], ids[at(e.parent)]);
  NodeNames& names = builder_.names();
  for (const auto& [node, alias] : aliases_) names.add_alias(ids[at(node)], alias);
  for (const auto& [node, meaning] : definitions_)
    names.definitions.emplace(ids[at(node)], meaning);
  return std::move(builder_);
}

void LevelRows::take(const io::Table& record) {
  if (std::exchange(is_title_, false) || !is_data(record)) return;
  const bool has_path = layout_.kind == TableLayout::Kind::paths;
  const std::int32_t node = has_path ? follow_path(record) : follow_levels(record);
  if (node == TreeNames::kNoParent) {
    ++left_out_.empty;
    return;
  }
  if (const std::string_view title = label(record); !title.empty()) nodes_.set_label(node, title);
  describe(node, record);
}

std::int32_t LevelRows::follow_path(const io::Table& record) {
  io::split_path(names_(record, layout_.child), layout_.dialect, path_);
  if (!layout_.levels.empty()) {
    path_.push_back(names_(record, layout_.levels[0].id));
    if (path_.back().empty()) return TreeNames::kNoParent;
  }
  std::int32_t last = TreeNames::kNoParent;
  for (const std::string_view name : path_) last = nodes_.path(last, name);
  return last;
}

std::int32_t LevelRows::follow_levels(const io::Table& record) {
  const auto& levels = layout_.levels;
  // Lineages of unequal length have no header: further columns continue the path.
  const bool open =
      layout_.titles.empty() && !layout_.label && levels.back().id > levels.front().id;
  const std::size_t beyond =
      open ? record.size() - std::min(record.size(), levels.back().id + 1) : 0;
  const std::size_t depth = levels.size() + beyond;
  const auto column = [&](std::size_t i) {
    return i < levels.size() ? levels[i].id : levels.back().id + 1 + i - levels.size();
  };
  std::size_t first = 0;
  while (first < depth && names_(record, column(first)).empty()) ++first;
  std::int32_t last = TreeNames::kNoParent;
  if (first == depth) return last;
  if (layout_.fill_down) {
    above_.resize(std::max(above_.size(), depth));
    for (std::size_t i = 0; i < first; ++i) {
      if (!above_[i].empty()) last = nodes_.path(last, above_[i]);
    }
  }
  for (std::size_t i = first; i < depth; ++i) {
    const std::string_view name = names_(record, column(i));
    if (layout_.fill_down) above_[i] = name;
    if (name.empty() || is_rank_alone(name)) continue;
    // At the top, NA is North America unless the next level is missing too.
    if (layout_.has_missing_levels && is_missing_level(name) &&
        (i > 0 || is_missing_level(names_(record, column(1))))) {
      continue;
    }
    if (layout_.padded && i > first && name == names_(record, column(i - 1))) continue;
    const bool labelled = i < levels.size() && levels[i].label;
    last = nodes_.path(last, name,
                       labelled ? stripped(record.text(*levels[i].label)) : std::string_view{});
  }
  return last;
}

}  // namespace spiraltorch::read
