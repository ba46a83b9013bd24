#include "hierarchy/read/mixed_parents.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/name_table.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::read {
namespace {

// Returns the layout in which ids identify the records, and parents may also be their names.
// A table without both columns has none, and neither has one whose columns the caller named or
// reversed.
Match layout_with_both_keys(io::TableHead& head, const ReadOptions& options) {
  Match layout = options.reverse ? std::nullopt : layout_if_any(head, options);
  if (!layout || layout->kind != TableLayout::Kind::pairs || layout->given) return {};
  const Evidence e(head, options);
  if (!e.words[layout->child].is_id()) {
    const Columns ids = find_id_columns(e, layout->child);
    if (ids.empty() || options.id) return {};
    apply_id(e, ids[0], options.no_label, *layout);
  }
  layout->parent_label.reset();
  layout->by_label = true;
  return layout->alias || layout->label ? layout : std::nullopt;
}

// The parts in which a text is a record's id and a record's name, or -1.
struct KeyParts {
  std::int32_t as_id = -1, as_name = -1;
  bool has_namesakes = false;  // several parts have the name
};

// Whether the parts mix parents as `merge_mixed_exports` describes. `groups` has the index of each
// part's export.
bool mixes_parents(ConcatenatedTable& records, const TableLayout& layout,
                   const std::vector<std::size_t>& groups) {
  const std::size_t name_column = layout.alias.value_or(layout.label.value_or(0));

  // Collect the ids, names and parents of all parts. A marker of roots refers to no record.
  NameTable texts;
  std::vector<KeyParts> keys;
  const auto intern = [&](std::size_t column) {
    const std::int32_t number = texts.intern(stripped(records.text(column)));
    keys.resize(at(texts.size()));
    return at(number);
  };
  std::vector<std::pair<std::size_t, std::size_t>> parents;  // the part, and the parent's text
  for (records.rewind(layout.skip); records.next();) {
    check_interrupt();
    if (io::repeats_header(records, layout.titles)) continue;
    const auto part = static_cast<std::int32_t>(records.part_index());
    const std::size_t id = intern(layout.child), name = intern(name_column);
    if (stripped(records.text(layout.child)).empty()) return false;
    if (keys[id].as_id >= 0 && keys[id].as_id != part) return false;
    keys[name].has_namesakes |= keys[name].as_name >= 0 && keys[name].as_name != part;
    keys[id].as_id = keys[name].as_name = part;
    const std::string_view parent = stripped(records.text(layout.parents[0]));
    if (holds_name(parent) && !is_no_parent_word(parent)) {
      parents.emplace_back(at(part), intern(layout.parents[0]));
    }
  }

  // Note how each part writes parents, and how others refer to its rows. A parent that may mean
  // several rows leaves the question open.
  constexpr unsigned kById = 1, kByName = 2, kBothWays = kById | kByName;
  std::vector<unsigned> written(groups.size(), 0);
  std::map<std::size_t, unsigned> involved;  // by group
  bool is_linked = false;
  for (const auto& [part, parent] : parents) {
    const auto [as_id, as_name, has_namesakes] = keys[parent];
    if (has_namesakes || (as_id >= 0 && as_name >= 0)) return false;
    if (as_id < 0 && as_name < 0) continue;
    const unsigned way = as_id >= 0 ? kById : kByName;
    const std::size_t target = at(std::max(as_id, as_name));
    written[part] |= way;
    involved[groups[part]] |= way;
    involved[groups[target]] |= way;
    is_linked = is_linked || target != part;
  }

  const auto has_both = [](const auto& group) { return group.second == kBothWays; };
  return is_linked && std::ranges::count(written, kBothWays) == 0 &&
         std::ranges::any_of(involved, has_both);
}

}  // namespace

void merge_mixed_exports(std::vector<Export>& exports, const io::TableOptions& table,
                         const ReadOptions& options) {
  std::map<ExportKey, std::pair<ExportParts, std::vector<std::size_t>>> by_titles;
  for (std::size_t i = 0; i < exports.size(); ++i) {
    if (exports[i].key.titles.empty()) continue;
    auto& [parts, groups] = by_titles[exports[i].key];
    parts.insert(parts.end(), exports[i].parts.begin(), exports[i].parts.end());
    groups.resize(parts.size(), i);
  }

  for (const auto& [key, alike] : by_titles) {
    const auto& [parts, groups] = alike;
    ConcatenatedTable records(parts, table);
    io::TableHead head("read", records.path(), table.code, records);
    const Match layout = layout_with_both_keys(head, options);
    if (!layout || !mixes_parents(records, *layout, groups)) continue;
    for (const std::size_t group : groups) exports[group].parts.clear();
    exports[groups[0]] = {key, parts, layout};
  }
  std::erase_if(exports, [](const Export& one) { return one.parts.empty(); });
}

std::optional<Hierarchy> read_mixed_parents(const Export& mixed, const io::TableOptions& table) {
  ConcatenatedTable records(mixed.parts, table);
  io::TableHead head("read", records.path(), table.code, records);
  Hierarchy out = read_rows(head, records, mixed.mixed_layout.value()).finish();
  const bool has_cycle = !out.report().depth;
  return has_cycle ? std::nullopt : std::optional(std::move(out));
}

}  // namespace spiraltorch::read
