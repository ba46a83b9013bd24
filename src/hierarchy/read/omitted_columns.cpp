// Suggests other ways to read a table if the present one omits columns or rows. Levels are found by
// their values and by the order of the columns, never by titles.
#include <algorithm>
#include <map>
#include <set>

#include "base/index.hpp"
#include "base/strings.hpp"
#include "hierarchy/name_table.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/reading_search.hpp"

namespace spiraltorch::read {
namespace {

// Each record's value as an integer code, or -1 if it has none.
using Keys = std::vector<std::int32_t>;

// How far the values of one column determine those of another.
struct Dependency {
  std::size_t values = 0;  // distinct values of the first column, in records that have both columns
  std::size_t conflicts = 0;  // values that occur with several values of the other column
  std::size_t repeats = 0;    // records that repeat a value without a conflict

  // Whether the dependency holds. `tolerance` is the percentage of values that may be namesakes,
  // such as "Other".
  [[nodiscard]] bool holds(std::size_t tolerance) const {
    return values > 0 && 100 * conflicts <= tolerance * values;
  }
};

Dependency dependency(const Keys& from, const Keys& to) {
  struct Use {
    std::int32_t other;
    std::size_t records = 0;
    bool is_conflict = false;
  };
  std::map<std::int32_t, Use> uses;
  for (std::size_t r = 0; r < from.size(); ++r) {
    if (from[r] < 0 || to[r] < 0) continue;
    Use& use = uses.try_emplace(from[r], Use{to[r]}).first->second;
    ++use.records;
    use.is_conflict = use.is_conflict || use.other != to[r];
  }
  Dependency out{uses.size()};
  for (const auto& [value, use] : uses) {
    out.conflicts += use.is_conflict ? 1 : 0;
    out.repeats += use.is_conflict ? 0 : use.records - 1;
  }
  return out;
}

std::optional<std::size_t> label_of_level(const TableLayout& layout, std::size_t level) {
  if (layout.kind == TableLayout::Kind::pairs && level == layout.child) return layout.label;
  if (contains(layout.parents, level)) return layout.parent_label;
  const auto found = std::ranges::find(layout.levels, level, &TableLayout::Level::id);
  return found == layout.levels.end() ? std::nullopt : found->label;
}

// Compares unused columns with the levels that were read.
class LevelSearch {
 public:
  LevelSearch(const Evidence& e, const TableLayout& layout, Columns levels)
      : e_(e),
        layout_(layout),
        first_(layout.skip - std::min(layout.skip, e.skip)),
        levels_(std::move(levels)) {}

  [[nodiscard]] const Columns& levels() const { return levels_; }

  /// Inserts the unused columns that nest among the levels, and returns them.
  Columns insert_omitted() {
    constexpr std::size_t kMostOmitted = 6;
    Columns candidates = e_.compared(), out;
    std::erase_if(candidates, [&](auto c) { return layout_.uses(c) || !may_hold_names(c); });

    for (bool found = true; found && out.size() < kMostOmitted;) {
      found = false;
      for (const std::size_t c : candidates) {
        const auto position = contains(out, c) ? std::nullopt : find_position(c);
        if (!position) continue;
        levels_.insert(levels_.begin() + static_cast<std::ptrdiff_t>(*position), c);
        out.push_back(c);
        found = true;
      }
    }
    return out;
  }

  /// An unused column of words beside a level of codes, with one value for each code.
  [[nodiscard]] std::optional<std::size_t> find_labels(std::size_t level) const {
    const auto count = [this](std::size_t c, auto holds) {
      return e_.count_rows([&](std::size_t r) { return r >= first_ && holds(e_.value(r, c)); });
    };
    const auto is_code = [](std::string_view v) { return has_digit(v) && v.find(' ') == v.npos; };
    const auto is_words = [](std::string_view v) { return has_letter(v) && !has_digit(v); };
    if (10 * count(level, is_code) < 9 * e_[level].filled) return {};
    for (const std::size_t c : {level + 1, level - 1}) {
      if (c >= e_.sample.columns() || layout_.uses(c) || contains(levels_, c)) continue;
      const Dependency back = dependency(keys(c), keys(level));
      if (2 * count(c, is_words) > e_[level].filled && dependency(keys(level), keys(c)).holds(2) &&
          back.holds(20))
        return c;
    }
    return {};
  }

 private:
  [[nodiscard]] bool has_paths() const { return layout_.kind == TableLayout::Kind::paths; }

  // Whether a column may hold names: not measurements, dates, flags, or steps of the paths read.
  [[nodiscard]] bool may_hold_names(std::size_t c) const {
    const auto is_short_date = [](std::string_view v) {
      return !has_letter(v) && std::ranges::count(v, '/') == 2;
    };
    const auto is_step = [&](std::size_t r) {
      return !e_.value(r, c).empty() &&
             e_.value(r, layout_.child).find(e_.value(r, c)) != std::string_view::npos;
    };
    if (has_paths() && 2 * e_.count_rows(is_step) > e_[c].filled) return false;
    return e_[c].distinct > 1 && (!e_[c].numbers || e_[c].whole) && !e_.holds_dates(c) &&
           !e_.any_value(c, is_short_date) && !holds_booleans(e_, c);
  }

  [[nodiscard]] Keys keys(std::size_t column) const {
    NameTable values;
    Keys out;
    const bool is_top = layout_.kind == TableLayout::Kind::paths && column == layout_.child;
    const bool fills = layout_.fill_down && contains(levels_, column) && column != levels_.back();
    for (std::size_t r = first_; r < e_.rows(); ++r) {
      std::string_view value = e_.value(r, column);
      if (is_top) value = value.substr(0, value.find(layout_.dialect.separator));
      out.push_back(holds_name(value)       ? values.intern(value)
                    : fills && !out.empty() ? out.back()
                                            : -1);
    }
    return out;
  }

  // Returns the key of each record's root. If the first level is empty, the root is in the second.
  [[nodiscard]] Keys root_keys() const {
    Keys out = keys(levels_[0]);
    if (levels_.size() < 2) return out;
    const Keys second = keys(levels_[1]);
    for (std::size_t r = 0; r < out.size(); ++r) {
      if (out[r] < 0 && second[r] >= 0) out[r] = static_cast<std::int32_t>(out.size()) + second[r];
    }
    return out;
  }

  // Returns a level's first and last column. An id that is not next to its label does not count.
  [[nodiscard]] std::pair<std::size_t, std::size_t> extent(std::size_t level) const {
    const std::size_t label = label_of_level(layout_, level).value_or(level);
    const bool is_beside = label + 1 == level || level + 1 == label;
    return is_beside ? std::pair(std::min(level, label), std::max(level, label))
                     : std::pair(label, label);
  }

  // Whether column `c` is where a table would normally have the level at `position`: between the
  // columns of the neighbouring levels or, for a new top or bottom level, directly beside them.
  [[nodiscard]] bool is_in_place(std::size_t c, std::size_t position) const {
    if (position > 0 && position < levels_.size()) {
      const std::size_t one = extent(levels_[position - 1]).first,
                        other = extent(levels_[position]).first;
      return std::min(one, other) < c && c < std::max(one, other);
    }
    const bool is_rightwards = extent(levels_.front()) <= extent(levels_.back());
    const auto [first, last] = extent(position == 0 ? levels_.front() : levels_.back());
    return (position == 0) == is_rightwards ? c + 1 == first : c == last + 1;
  }

  [[nodiscard]] bool fits_between(const Keys& own, std::size_t position) const {
    const Keys above = keys(levels_[position - 1]);
    if (dependency(above, own).holds(5) || !dependency(own, above).holds(34)) return false;
    Keys below = keys(levels_[position]);
    if (dependency(own, below).conflicts == 0) return lacks_lower_level(own, position);

    // Names that recur below several parents, such as "Other", are no evidence against a level.
    std::map<std::int32_t, std::set<std::int32_t>> parents;
    for (std::size_t r = 0; r < below.size(); ++r) parents[below[r]].insert(above[r]);
    for (std::int32_t& key : below) key = parents[key].size() > 1 ? -1 : key;
    const Dependency groups = dependency(below, own);
    return groups.conflicts * 4 <= groups.values;
  }

  // Whether several rows have this column but not the level below, as rows for inner nodes do.
  [[nodiscard]] bool lacks_lower_level(const Keys& own, std::size_t position) const {
    const Keys below = keys(levels_[position]);
    std::size_t alone = 0;
    for (std::size_t r = 0; r < own.size(); ++r) alone += own[r] >= 0 && below[r] < 0 ? 1 : 0;
    return alone > 1;
  }

  [[nodiscard]] bool fits_above(const Keys& own) const {
    const Keys roots = root_keys();
    const Dependency groups = dependency(roots, own), down = dependency(own, roots);
    if (down.values < 2) return false;
    // A column that is one-to-one with a level is its label, except that paths have no labels.
    if (down.conflicts == 0 && !has_paths()) return false;
    return groups.holds(20) && (groups.repeats >= 2 || (groups.holds(0) && down.conflicts > 1));
  }

  [[nodiscard]] bool fits_below(const Keys& own) const {
    const Keys leaves = keys(levels_.back());
    const Dependency sideways = dependency(leaves, own);
    return !has_paths() && dependency(own, leaves).holds(20) && sideways.conflicts > 0 &&
           10 * sideways.conflicts >= sideways.values;
  }

  // Numbers are usually attributes, so they are a level only between two, and below numbers.
  [[nodiscard]] std::optional<std::size_t> find_position(std::size_t c) const {
    const Keys own = keys(c);
    for (std::size_t position = 0; position <= levels_.size(); ++position) {
      const bool is_inner = position > 0 && position < levels_.size();
      if (e_[c].numbers && !(is_inner && e_[levels_[position - 1]].numbers)) continue;
      if (!is_in_place(c, position)) continue;
      const bool fits = is_inner        ? fits_between(own, position)
                        : position == 0 ? fits_above(own)
                                        : fits_below(own);
      if (fits) return position;
    }
    return {};
  }

  const Evidence& e_;
  const TableLayout& layout_;
  std::size_t first_;  // the first record below the header
  Columns levels_;
};

// Returns the columns that a reading uses as levels, from the root down. The result is empty for a
// layout of unlimited depth.
Columns levels_read(const TableLayout& layout, const HierarchyBuilder& result) {
  Columns out;
  if (layout.kind == TableLayout::Kind::levels) {
    for (const TableLayout::Level& level : layout.levels) out.push_back(level.id);
  } else if (layout.kind == TableLayout::Kind::paths && layout.levels.empty()) {
    out = {layout.child};
  } else if (layout.kind == TableLayout::Kind::pairs && !layout.relation) {
    const Shape shape = shape_of(result);
    const std::int64_t tops = layout.is_turned ? shape.leaves : shape.roots;
    // The hierarchy has only two levels, apart from namesakes.
    if (10 * shape.inner() <= tops) out = {layout.parents[0], layout.child};
  }
  return out;
}

// A titled column of parents is a hierarchy of its own, whatever the other columns hold.
bool has_titled_parents(const ReadingSearch& search) {
  return !search.layout->parents.empty() &&
         search.e.states(search.layout->parents[0], Role::parent);
}

bool offer_levels(ReadingSearch& search, const Columns& read) {
  const Evidence& e = search.e;
  const TableLayout& layout = *search.layout;
  const bool has_titled_ends = layout.kind == TableLayout::Kind::pairs &&
                               e.states(layout.child, Role::child) &&
                               e.states(layout.parents[0], Role::parent);
  if (has_titled_ends || layout.has_children || layout.is_verbatim ||
      (layout.fill_down && layout.label))
    return false;
  LevelSearch all(e, layout, read);
  const Columns levels = all.insert_omitted();
  const Header header = layout.header();
  const bool has_paths = layout.kind == TableLayout::Kind::paths;
  ReadOptions options{.layout = has_paths ? "prefixed_paths" : "levels"};

  std::vector<std::string> omitted;
  for (const std::size_t c : all.levels()) {
    std::optional<std::size_t> label = label_of_level(layout, c);
    if (contains(levels, c)) {
      omitted.push_back(header.describe(c) + " nests among the levels");
    } else if (!label && !has_paths) {
      label = all.find_labels(c);
      if (label)
        omitted.push_back(
            text(header.describe(*label), " names the codes in ", header.describe(c)));
    }
    options.columns.push_back(header.column(c));
    options.level_labels.push_back(label ? std::optional(header.column(*label)) : std::nullopt);
  }
  if (omitted.empty()) return false;
  const auto [what, them] =
      omitted.size() == 1 ? std::pair("a column is", "it") : std::pair("columns are", "them");
  const bool is_offered = search.offer(
      options,
      text(what, " not read, although ", join(omitted, " and "), ". To include ", them, ", pass "));
  search.is_grave =
      search.is_grave || (is_offered && !levels.empty() && !has_titled_parents(search));
  return is_offered;
}

// Suggests a column as the leaves, if it was omitted only because some of its values repeat.
bool offer_leaves(ReadingSearch& search, std::size_t c) {
  const Evidence& e = search.e;
  if (!e.is_nearly_key(c) || e.is_key(c) || e[c].numbers || e.holds_dates(c)) return false;
  const Match unique = layout_if_any(e.sample, e.options, {.key = c});
  return unique && unique->kind == TableLayout::Kind::levels && unique->uses(c) &&
         unique->alias != c &&
         search.offer(spell_out(e, *unique), e.describe(c) +
                                                 " names the records, but is not read, because "
                                                 "some of its values repeat. To include it, pass ");
}

// Suggests reading a column that links the records as the parents. Detection skips such a column
// unless its title means parents, because small numbers and "10,400" may be amounts.
bool offer_parents(ReadingSearch& search, std::size_t parent) {
  const Evidence& e = search.e;
  return std::ranges::any_of(e.compared(), [&](std::size_t child) {
    return forms_one_tree(e, {child, parent}) &&
           search.offer(Link{child, parent},
                        text(e.describe(parent), " names other records in ", e.describe(child),
                             ", but is not read. To read these as the parents, pass "));
  });
}

// Suggests reading all relations, if no title or option names them and most values do not look like
// relations, such as "p30" next to "p31".
void offer_all_relations(ReadingSearch& search) {
  const Evidence& e = search.e;
  const TableLayout& layout = *search.layout;
  if (!layout.relation || !e.options.relations.empty() ||
      e.words[*layout.relation].role == Role::relation) {
    return;
  }
  const std::size_t unknown = e.count_rows([&](std::size_t r) {
    const std::string_view value = e.value(r, *layout.relation);
    return parse_relation(value).rank == 0 && value.find_first_of("_:/") == std::string_view::npos;
  });
  const std::size_t read = search.result->edges().size();
  for (const auto& [reason, count] : search.result->report().skipped) {
    if (reason != "other relations" || at(count) < read || 2 * unknown < e.rows()) continue;
    search.is_grave |= search.offer(Link{layout.child, layout.parents[0]},
                                    text(count, " rows would be skipped, and ", read,
                                         " read, because ", e.describe(*layout.relation),
                                         " is taken for their relation. To read all rows, pass "));
  }
}

}  // namespace

void offer_omitted_columns(ReadingSearch& search) {
  const Evidence& e = search.e;
  offer_all_relations(search);

  Columns unused = e.compared();
  std::erase_if(unused, [&](auto c) { return search.layout->uses(c) || e.words[c].is_attribute; });
  const bool uses_all = search.layout->unused(e.sample.columns()).empty();
  const Columns read = uses_all ? Columns() : levels_read(*search.layout, *search.result);
  if (read.empty()) return;

  // Each kind of omission is advised once.
  const bool omits_leaves =
      !offer_levels(search, read) &&
      std::ranges::any_of(unused, [&](std::size_t c) { return offer_leaves(search, c); });
  const bool omits_parents =
      std::ranges::any_of(unused, [&](std::size_t c) { return offer_parents(search, c); });
  search.is_grave |= (omits_leaves || omits_parents) && !has_titled_parents(search);
}

}  // namespace spiraltorch::read
