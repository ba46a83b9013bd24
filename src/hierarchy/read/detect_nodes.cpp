#include <algorithm>
#include <set>
#include <utility>

#include "hierarchy/name_table.hpp"
#include "hierarchy/read/code_tree.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "io/word_list.hpp"

// Rules for tables with one node per record and no parent column. The hierarchy is in the codes, or
// in the order of the records, whose depth is given by a number, an indent or a column position.
namespace spiraltorch::read {
namespace {

// Whether a column holds text that differs between most records.
bool holds_titles(const Evidence& e, std::size_t c) {
  return !e[c].numbers && e.is_filled(c) && 2 * e[c].distinct > e[c].filled && !e.holds_dates(c);
}

// Returns the column whose title means a label, or else the next text column.
std::optional<std::size_t> find_node_title(const Evidence& e, std::size_t id) {
  if (const auto titled = e.find_label(id)) return titled;
  const Columns titles = e.select_columns([&](std::size_t c) {
    return c != id && holds_titles(e, c) && !e.words[c].is_id() && !e.overlap(c, id);
  });
  const auto next = std::ranges::upper_bound(titles, id);
  if (titles.empty()) return {};
  return next != titles.end() ? *next : titles.back();
}

bool has_other_text(const Evidence& e, std::size_t column) {
  return e.any_column([&](std::size_t c) { return c != column && !e[c].numbers; });
}

// Whether another column holds this one's values, as a column of parents does.
bool is_referred_to(const Evidence& e, std::size_t column) {
  return e.any_column([&](std::size_t c) {
    const std::size_t equal =
        e.count_rows([&](std::size_t r) { return e.value(r, c) == e.value(r, column); });
    const bool is_amount = e[c].numbers && (e.is_key(c) || e.words[c].is_attribute);
    return 2 * equal < e.rows() && !is_amount && e.found(c, column) >= 0.5;
  });
}

// Whether another column's codes are always prefixes of this one's, or the reverse. The two columns
// are then a list of edges.
bool has_parent_codes(const Evidence& e, std::size_t column) {
  const auto begins = [&e](std::size_t low, std::size_t high) {
    return e.found(high, low) > 0 && !e.any_row([&](std::size_t r) {
      return e.value(r, low) == e.value(r, high) || !e.value(r, low).starts_with(e.value(r, high));
    });
  };
  return e.any_column([&](std::size_t c) { return begins(column, c) || begins(c, column); });
}

// Whether the depths can be those of a preorder traversal: they begin at the top and rarely skip a
// level. Records sorted by depth do not qualify.
bool is_preorder(const std::vector<std::size_t>& depths) {
  constexpr std::size_t kRecordsPerSkip = 50;
  constexpr std::size_t kMaySortLater = 500;  // a longer sample may not show the whole file's order
  const std::set<std::size_t> used(depths.begin(), depths.end());
  if (used.size() < 2 || depths.size() < 3 || depths[0] != *used.begin()) return false;
  std::size_t skips = 0;
  for (std::size_t r = 1; r < depths.size(); ++r) {
    skips += depths[r] > depths[r - 1] && depths[r] != *used.upper_bound(depths[r - 1]) ? 1 : 0;
  }
  const auto inner =
      depths.size() - static_cast<std::size_t>(std::ranges::count(depths, depths.back()));
  const bool by_depth =
      std::ranges::is_sorted(depths) && (inner >= used.size() || depths.size() >= kMaySortLater);
  return !by_depth && kRecordsPerSkip * skips <= depths.size();
}

// Finds title rows and a header without relying on known words: they are the leading records whose
// code is unrelated to all others. The header is the first of them with a label and without digits
// in its code, unlike other codes.
void find_code_header(const Evidence& e, TableLayout& layout) {
  const std::vector<std::int32_t> doubtful = code_tree_of(e, layout.child).doubtful;
  std::size_t code = 0;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::string_view cell = e.value(r, layout.child);
    if (cell.empty()) continue;
    if (code == doubtful.size() || std::cmp_not_equal(doubtful[code], code)) return;
    ++code;
    if (has_digit(cell) || (layout.label && e.value(r, *layout.label).empty())) continue;
    layout.titles = e.sample.values(e.record(r));
    layout.skip = e.record(r) + 1;
    return;
  }
}

}  // namespace

CodeTree code_tree_of(const Evidence& e, std::size_t column) {
  NameTable codes;
  std::size_t phrases = 0;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    std::string_view code = e.cell(r, column);  // "11.0" is not "11"
    if (e.sample.columns() == 1) code = split_code(code).first;
    if (!code.empty()) (void)codes.intern(code);
    phrases += code.find(' ') != std::string_view::npos && !has_digit(code) ? 1 : 0;
  }
  return 2 * phrases > e.rows() ? CodeTree{}
                                : find_code_tree(codes.names(), e.options.layout.has_value());
}

std::optional<std::size_t> find_depth_column(const Evidence& e) {
  constexpr std::string_view kTitles =
      "level lvl lv depth tier indent indentation indentlevel bomlevel outlinelevel wbslevel "
      "hierarchylevel treelevel levelno levelnumber ebene stufe tiefe niveau nivel livello poziom";
  for (const std::size_t c : e.usable) {
    if (io::is_listed(kTitles, e.words[c].word) && e.is_filled(c)) return c;
  }
  return {};
}

std::optional<std::size_t> find_code_column(const Evidence& e, bool certain) {
  constexpr std::size_t kShortestPadded = 4;
  std::optional<std::size_t> best;
  std::size_t most = 1;
  for (const std::size_t c : e.compared()) {
    if (2 * e[c].distinct <= e.rows() || e.words[c].is_attribute || e.holds_dates(c)) continue;
    const CodeTree tree = code_tree_of(e, c);
    // Short or few padded codes are weak evidence: 404 need not be below 400, nor 2021 below 2020.
    const bool is_weak =
        tree.is_padded && (e.value(e.rows() - 1, c).size() < kShortestPadded ||
                           std::set(tree.parents.begin(), tree.parents.end()).size() < 3);
    // A counter (09, 10, 11) is not a padded code, unless points separate its levels.
    const bool is_counter =
        tree.is_padded && tree.is_serial && std::ranges::count(e.value(0, c), '.') < 2;
    if (tree.direct <= most || 10 * tree.direct < e[c].distinct || is_counter) continue;
    const bool is_fraction = e.is_measurement(c) && e.any_row([&](std::size_t r) {
      return e.cell(r, c).ends_with(".0");  // 4.5 is not a child of 4.0
    });
    if (certain && (is_weak || is_fraction || tree.direct < 2 * tree.doubtful.size())) continue;
    best = c;
    most = tree.direct;
  }
  // The first records may all be leaves, so fall back on a column whose title ends in "code".
  const Columns ids =
      e.select_columns([&](std::size_t c) { return e.words[c].word.ends_with("code"); });
  return best || certain || ids.empty() ? best : ids[0];
}

Match match_codes(const Evidence& e) {
  const auto code = e.options.reverse ? std::nullopt : find_code_column(e, !e.options.layout);
  if (!code || (!e.options.layout && is_referred_to(e, *code))) return {};
  if (!e.options.layout && e.usable.size() == 2 && has_parent_codes(e, *code)) return {};
  TableLayout out{.kind = TableLayout::Kind::codes, .child = *code};
  out.label = find_node_title(e, *code);
  // Codes without labels, next to a column of groups, are a list of edges.
  if (!out.label && !e.options.layout && (has_other_text(e, *code) || e.is_measurement(*code)))
    return {};
  // With `header=True`, a first record that does not name the label column is a title row.
  const bool is_below_title = e.options.header == true && out.label && e.title(*out.label).empty();
  if ((e.maybe_header || is_below_title) && e.any_value(*code, has_digit)) find_code_header(e, out);
  return out;
}

Match match_depth_column(const Evidence& e) {
  if (e.hides_rows()) return match_depth_column(e.with_all_rows());
  constexpr std::size_t kFewestBesideGroups = 12;  // fewer records may be in this order by chance
  const auto depth = find_depth_column(e);
  const auto is_other = [&](std::size_t c) { return c != depth; };
  if (!depth || e.options.reverse || std::ranges::any_of(find_referring_columns(e), is_other))
    return {};
  std::vector<std::size_t> depths;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    if (const auto value = depth_of(e.value(r, *depth))) depths.push_back(*value);
  }
  if (!e.options.layout && (10 * depths.size() < 9 * e.rows() || !is_preorder(depths))) return {};
  const bool groups = std::ranges::any_of(e.levels, [&](auto c) {
    return !holds_titles(e, c) && !e[c].numbers && !e.words[c].is_id();
  });
  // In "name, level, department", sorting by the last two columns may imitate a preorder.
  if (groups && !e.options.layout && (e.rows() < kFewestBesideGroups || e.usable.size() == 3))
    return {};
  const auto is_id = [&](std::size_t c) {
    return e.words[c].is_id() && 2 * e[c].distinct > e.rows();
  };
  Columns names = e.select_columns([&](std::size_t c) { return c != *depth && is_id(c); });
  if (names.empty()) names = e.select_columns([&](std::size_t c) { return holds_titles(e, c); });
  std::erase(names, *depth);
  if (names.empty() || (!e.options.layout && is_referred_to(e, names[0]))) return {};
  TableLayout out{.kind = TableLayout::Kind::depth, .child = names[0], .depth = depth};
  out.label = is_id(names[0]) ? find_node_title(e, names[0]) : e.find_label(names[0]);
  return out;
}

Match match_indented_cells(const Evidence& e) {
  if (e.hides_rows()) return match_indented_cells(e.with_all_rows());
  for (const std::size_t c : e.compared()) {
    if (!holds_titles(e, c) || e.options.reverse || e.sample.columns() < 2) continue;
    std::vector<std::size_t> indents;
    std::set<std::size_t> widths;
    for (std::size_t r = 0; r < e.rows(); ++r) {
      if (e.value(r, c).empty()) continue;
      indents.push_back(indent_of(e.sample.untrimmed(e.record(r), c)));
      widths.insert(indents.back() + e.value(r, c).size());
    }
    if (!is_preorder(indents) || is_referred_to(e, c)) continue;
    // A few stray blanks are not indentation. If another column may hold parents, then single
    // blanks and blanks that right-align the names are not indentation either.
    const auto top = static_cast<std::size_t>(std::ranges::count(indents, indents[0]));
    const bool is_padding = has_other_text(e, c) && !e.options.layout &&
                            (widths.size() == 1 || std::ranges::max(indents) == 1);
    if (2 * top > indents.size() || is_padding) continue;
    TableLayout out{.kind = TableLayout::Kind::depth, .child = c};
    const ColumnTitle first = parse_title(e.value(0, c));  // "Account, 2023, 2024"
    if (e.maybe_header && indents[1] == indents[0] && (first.known || first.is_generic)) {
      use_first_record_as_header(e, out);
    }
    return out;
  }
  return {};
}

// Matches a staircase, in which each record ends in the column of its depth. The cells before are
// all empty or all filled.
Match match_stairs(const Evidence& e) {
  if (e.hides_rows()) return match_stairs(e.with_all_rows());
  // The staircase spans from the first column with empty cells to the first column of labels.
  Columns columns = e.compared();
  std::erase_if(columns, [&](std::size_t c) {
    return e.holds_dates(c) || e.words[c].word.ends_with("date");
  });
  const auto is_step = [&](std::size_t c) { return e[c].filled < e.rows(); };
  auto begin = std::ranges::find_if(columns, is_step);
  const auto title = std::find_if(begin, columns.end(), [&](std::size_t c) {
    return holds_titles(e, c) && !e.value(0, c).empty() && c != *begin;
  });
  if (title == columns.end() || e.options.reverse) return {};
  if (e.value(0, *begin).empty() && begin != columns.begin()) --begin;
  TableLayout out = level_layout({begin, title});

  // Find each record's depth. Only its last step may differ from the record above.
  std::vector<std::size_t> depths;
  std::size_t codes = 0, cells = 0;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const auto filled = [&](const TableLayout::Level& l) { return !e.value(r, l.id).empty(); };
    const auto last = std::find_if(out.levels.rbegin(), out.levels.rend(), filled);
    if (last == out.levels.rend()) continue;
    const auto is_new = [&](const TableLayout::Level& l) {
      return filled(l) && (r == 0 || e.value(r, l.id) != e.value(r - 1, l.id));
    };
    if (std::any_of(last + 1, out.levels.rend(), is_new)) return {};
    depths.push_back(static_cast<std::size_t>(out.levels.rend() - last));
    const std::string_view code = e.value(r, last->id);
    codes += has_digit(code) && code.find(' ') == std::string_view::npos ? 1 : 0;
    cells += static_cast<std::size_t>(std::ranges::count_if(out.levels, filled));
  }

  // The depths must form a preorder. A record may hold several codes, but only one name.
  const bool are_codes = 2 * codes > e.rows();
  if (10 * depths.size() < 9 * e.rows() || !is_preorder(depths)) return {};
  if (!are_codes && (cells > depths.size() || !e.levels.empty())) return {};
  if (are_codes) out.label = *title;  // next to names, this column is a remark
  out.fill_down = true;
  return out;
}

}  // namespace spiraltorch::read
