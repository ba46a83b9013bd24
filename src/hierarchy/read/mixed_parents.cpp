#include "hierarchy/read/mixed_parents.hpp"

#include <algorithm>
#include <cstdint>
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
    if (ids.empty()) return {};
    const bool is_alias = layout->label || options.no_label;
    (is_alias ? layout->alias : layout->label) = std::exchange(layout->child, ids[0]);
    layout->parent_label.reset();
  }
  layout->by_label = true;
  return layout->alias || layout->label ? layout : std::nullopt;
}

// The parts in which a text is a record's id and a record's name, or -1.
struct KeyParts {
  std::int32_t as_id = -1, as_name = -1;
};

}  // namespace

bool mixes_parents(const Export& parts, const io::TableOptions& table, const ReadOptions& options) {
  ConcatenatedTable records(parts, table);
  io::TableHead head("read", records.path(), table.code, records);
  const Match layout = layout_with_both_keys(head, options);
  if (!layout) return false;
  const std::size_t name_column = layout->alias.value_or(layout->label.value_or(0));

  // Collect the ids, names and parents of all parts. A marker of roots refers to no record.
  NameTable texts;
  std::vector<KeyParts> keys;
  const auto intern = [&](std::size_t column) {
    const std::int32_t number = texts.intern(stripped(records.text(column)));
    keys.resize(at(texts.size()));
    return at(number);
  };
  std::vector<std::pair<std::size_t, std::size_t>> parents;  // the part, and the parent's text
  for (records.rewind(layout->skip); records.next();) {
    check_interrupt();
    const auto part = static_cast<std::int32_t>(records.part_index());
    const std::size_t id = intern(layout->child), name = intern(name_column);
    if (keys[id].as_id >= 0 && keys[id].as_id != part) return false;
    keys[id].as_id = keys[name].as_name = part;
    const std::string_view parent = stripped(records.text(layout->parents[0]));
    if (holds_name(parent) && !is_no_parent_word(parent)) {
      parents.emplace_back(at(part), intern(layout->parents[0]));
    }
  }

  // Note how each part writes parents, and whether any parent is in another part.
  constexpr unsigned kById = 1, kByName = 2;
  std::vector<unsigned> ways(parts.size(), 0);
  bool is_linked = false;
  for (const auto& [part, parent] : parents) {
    const auto [as_id, as_name] = keys[parent];
    if ((as_id >= 0) == (as_name >= 0)) continue;
    ways[part] |= as_id >= 0 ? kById : kByName;
    is_linked = is_linked || at(std::max(as_id, as_name)) != part;
  }
  const auto has = [&ways](unsigned way) { return std::ranges::count(ways, way) > 0; };
  return is_linked && has(kById) && has(kByName) && !has(kById | kByName);
}

Hierarchy read_mixed_parents(const Export& parts, const io::TableOptions& table,
                             const ReadOptions& options) {
  ConcatenatedTable records(parts, table);
  io::TableHead head("read", records.path(), table.code, records);
  return read_rows(head, records, layout_with_both_keys(head, options).value()).finish();
}

}  // namespace spiraltorch::read
