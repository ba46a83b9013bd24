#include "hierarchy/read/table_layout.hpp"

#include <algorithm>
#include <array>
#include <tuple>

#include "base/small_letters.hpp"
#include "base/strings.hpp"
#include "hierarchy/read/header.hpp"

namespace spiraltorch::read {

std::string describe_unused(std::vector<std::string> columns) {
  constexpr std::size_t kMostShown = 8;
  const std::size_t more = columns.size() - std::min(columns.size(), kMostShown);
  columns.resize(columns.size() - more);
  return "columns not used: " + join(columns, ", ") +
         (more > 0 ? " and " + std::to_string(more) + " more" : "");
}

bool have_same_roles(const TableLayout& one, const TableLayout& other) {
  const auto roles = [](const TableLayout& l) {
    return std::tie(l.kind, l.child, l.parents, l.weight, l.relation, l.label, l.more_labels,
                    l.parent_label, l.alias, l.id, l.depth, l.levels, l.relations, l.own_records,
                    l.by_label, l.fill_down, l.padded, l.is_closure, l.prefix, l.has_children,
                    l.is_turned, l.is_verbatim);
  };
  return roles(one) == roles(other);
}

constexpr std::array<std::string_view, 2> kDefinitionTitles{"definition", "description"};

std::optional<std::size_t> TableLayout::definition() const {
  if (given_definition || !(kind == Kind::pairs || kind == Kind::lines)) return given_definition;
  for (const std::string_view wanted : kDefinitionTitles) {
    for (std::size_t c = 0; c < titles.size(); ++c) {
      const bool is_free = c != child && c != label && std::ranges::count(parents, c) == 0;
      if (is_free && small_letters(titles[c]) == wanted) return c;
    }
  }
  return {};
}

bool TableLayout::uses(std::size_t column) const {
  // Only these columns need the search for the definition, which reads all titles.
  const bool may_define = column < titles.size() &&
                          std::ranges::count(kDefinitionTitles, small_letters(titles[column])) > 0;
  const auto has_it = [column](const Level& l) { return l.id == column || l.label == column; };
  const std::array single{label,          parent_label,
                          alias,          id,
                          depth,          weight,
                          relation,       may_define ? definition() : given_definition,
                          label_language, definition_language};
  return std::ranges::count(single, column) > 0 || std::ranges::count(prefix, column) > 0 ||
         std::ranges::count(concept_columns, column, &ConceptColumn::column) > 0 ||
         std::ranges::count(parents, column) > 0 || std::ranges::count(more_labels, column) > 0 ||
         std::ranges::any_of(levels, has_it) || (kind != Kind::levels && child == column) ||
         (kind == Kind::children && column > child);
}

bool TableLayout::has_further_levels() const {
  if (kind != Kind::levels || is_closed || !titles.empty() || label) return false;
  const std::size_t last = levels.back().id;
  return last > levels[0].id && std::max({id, given_definition, levels.back().label}) <= last;
}

std::vector<std::string> TableLayout::unused(std::size_t columns) const {
  const Header header{.titles = titles};
  std::vector<std::string> out;
  for (std::size_t c = 0; c < columns; ++c) {
    if (uses(c) || (has_further_levels() && c > levels.back().id)) continue;
    if (titles.empty() || !header.title(c).empty()) out.push_back(header.describe(c));
  }
  return out;
}

std::string TableLayout::text() const {
  const Header header{.titles = titles};
  const auto name = [&](std::size_t column) { return header.describe(column); };
  if (kind == Kind::children) return "a parent and its children a line";
  if (kind == Kind::lines) return "names with the line of their parent";

  // Describe the columns that give the structure.
  std::string out;
  if (kind == Kind::levels) {
    out = "one column per level: ";
    for (const Level& level : levels) {
      out += (&level == levels.data() ? "" : ", ") + name(level.id);
    }
    if (has_further_levels()) out += " and any further columns";
  } else if (kind == Kind::paths) {
    out = std::string("paths in ") + (header.title(child).empty() ? "" : "column ") + name(child);
    if (!levels.empty()) out += " to the parents of " + name(levels[0].id);
    for (const std::size_t column : prefix)
      out += (column == prefix[0] ? " below " : ", ") + name(column);
  } else if (kind == Kind::codes) {
    out = "codes in " + name(child);
  } else if (kind == Kind::depth) {
    out = "rows in order: " + name(child) + (depth ? ", depth " + name(*depth) : ", indented");
  } else if (has_children) {
    out = "child " + name(parents[0]) + ", parent " + name(child);
  } else {
    out = "child " + name(child) + ", parent " + name(parents[0]);
  }
  for (std::size_t i = 1; i < parents.size(); ++i) out += " and " + name(parents[i]);
  if (is_closure) out += ", a closure" + (depth ? " with distance " + name(*depth) : "");
  if (is_turned) out += ", turned round";

  // Describe the columns with other roles.
  if (label) out += ", label " + name(*label);
  for (const std::size_t column : more_labels) out += " and " + name(column);
  if (id) out += ", id " + name(*id);
  if (alias && kind != Kind::paths) out += ", other name " + name(*alias);
  if (relation) out += ", relation " + name(*relation);
  if (weight) out += ", weight " + name(*weight);

  // List the columns that are not read.
  const std::vector<std::string> rest = unused(titles.size());
  const bool lists_rest = kind != Kind::pairs && kind != Kind::paths && !rest.empty();
  return lists_rest ? out + "; " + describe_unused(rest) : out;
}

}  // namespace spiraltorch::read
