#include <algorithm>

#include "base/index.hpp"
#include "hierarchy/read/rows.hpp"

// Reads a table with one column per level. Each record is a path from a root; empty cells may
// repeat the record above, and short paths may repeat their last name.
namespace spiraltorch::read {
namespace {

// Whether a name is a rank prefix alone, such as "s__" in a lineage that ends above the species.
bool is_rank_alone(std::string_view name) { return name.size() == 3 && name.ends_with("__"); }

}  // namespace

void LevelRows::take(const io::Table& record) {
  if (!is_data(record)) return;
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
  if (first == depth) {
    ++left_out_.empty;
    return;
  }
  std::int32_t last = TreeNames::kNoParent;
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
    if (layout_.padded && i > first && name == names_(record, column(i - 1))) continue;
    const bool labelled = i < levels.size() && levels[i].label;
    last = nodes_.path(last, name,
                       labelled ? stripped(record.text(*levels[i].label)) : std::string_view{});
  }
  if (last == TreeNames::kNoParent) return;
  if (const std::string_view title = label(record); !title.empty()) nodes_.set_label(last, title);
  const std::string_view alias = layout_.alias ? names_(record, *layout_.alias) : "";
  if (!alias.empty()) aliases_.emplace_back(last, alias);
}

HierarchyBuilder LevelRows::finish() {
  nodes_.merge_padding();
  const std::vector<std::int32_t> ids = nodes_.finish(builder_);
  for (const auto& [node, alias] : aliases_) builder_.names().add_alias(ids[at(node)], alias);
  return std::move(builder_);
}

}  // namespace spiraltorch::read
