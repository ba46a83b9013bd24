#include "hierarchy/read/header.hpp"

#include <algorithm>
#include <functional>
#include <unordered_set>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/concept_columns.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

bool is_standard_title(const ColumnTitle& word) {
  return word.word == "child" || word.word == "parent" ||
         (word.is_edge_end && word.kind == NameKind::plain && word.word != "head" &&
          word.word != "tail" && word.word != "subject" && word.word != "object");
}

// Whether the first column holds untitled row names: R writes 1, 2, 3 …, and pandas 0, 1, 2 ….
bool has_row_names(const io::TableHead& sample, std::size_t first, std::size_t width) {
  std::size_t next = first < sample.rows() && sample.value(first, 0) == "0" ? 0 : 1;
  for (std::size_t r = first; r < sample.rows(); ++r) {
    if (r > first && sample.values(r) == sample.values(r - 1)) continue;
    if (sample.width(r) != width || sample.value(r, 0) != text(next++)) return false;
  }
  return first < sample.rows();
}

// Whether a record's values (in the columns `some`, or all) occur in no other record, apart from
// its exact copies. A caption above the record may repeat one of `some`.
bool has_unique_values(const io::TableHead& sample, std::size_t row,
                       const std::vector<bool>& some = {}) {
  const auto same = [&](std::size_t other) {
    for (std::size_t c = 0; c < sample.columns(); ++c) {
      if (sample.value(row, c) != sample.value(other, c)) return false;
    }
    return true;
  };
  std::unordered_set<std::string_view> values;
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    const std::string_view value = sample.value(row, c);
    if (!value.empty() && (some.empty() || some[c])) values.insert(value);
  }
  for (std::size_t r = some.empty() ? 0 : row + 1; r < sample.rows(); ++r) {
    if (same(r)) continue;
    for (std::size_t c = 0; c < sample.columns(); ++c) {
      if (values.contains(sample.value(r, c))) return false;
    }
  }
  return true;
}

bool is_number_but_no_year(std::string_view cell) {
  const bool is_year = cell.size() == 4 && (cell.starts_with("19") || cell.starts_with("20"));
  return is_number(cell) && !is_year;
}

// Whether a record has a known title, and its cells are not names in the records below.
bool has_header_words(const io::TableHead& sample, std::size_t row) {
  // In an adjacency list, a line begins with a child of an earlier line, and is not a header.
  for (std::size_t r = 0; r < row && !sample.value(row, 0).empty(); ++r) {
    const std::vector<std::string> above = sample.values(r);
    if (above.size() > 1 && std::count(above.begin() + 1, above.end(), sample.value(row, 0)) > 0)
      return false;
  }

  // A record with two standard titles is a header, and one of mostly numbers is not.
  std::vector<ColumnTitle> words;
  std::size_t numbers = 0;
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    words.push_back(parse_title(sample.value(row, c)));
    numbers += is_number(sample.value(row, c)) ? 1 : 0;
  }
  if (words.size() > 1 && is_standard_title(words[0]) && is_standard_title(words[1])) return true;
  if (2 * numbers > words.size()) return false;

  // A parent title next to a title of children, ids or labels also makes a header.
  const auto any = [&](auto&& holds) { return std::any_of(words.begin(), words.end(), holds); };
  const bool parent =
      any([](const ColumnTitle& w) { return w.role == Role::parent && !w.is_edge_end; });
  const bool other = any([](const ColumnTitle& w) {
    return w.role == Role::child ||
           (w.role != Role::parent && w.kind != NameKind::plain && w.known);
  });
  if (parent && other) return true;

  // This many level titles make a header, even if a column "rank" repeats them.
  constexpr std::ptrdiff_t kLevels = 3;
  if (std::ranges::count(words, Role::level, &ColumnTitle::role) >= kLevels) return true;

  // A lone line is a header if it says "parent" or "hypernym". Titles such as "manager" and
  // "father" are too often names.
  const bool says_parent = any([](const ColumnTitle& w) {
    return w.role == Role::parent && (w.has("parent") || w.word == "hypernym");
  });
  if (sample.rows() == 1 && says_parent) return true;

  // Weaker titles count only if a lone line has no other cell, or if the records below do not
  // repeat them.
  std::vector<bool> known(words.size());
  std::transform(words.begin(), words.end(), known.begin(), std::mem_fn(&ColumnTitle::known));
  const auto count = std::count(known.begin(), known.end(), true);
  const auto filled = std::ssize(sample.values(row)) - std::ranges::count(sample.values(row), "");
  if (row + 1 >= sample.rows()) return row == 0 && count == filled;
  // A title may recur as a value: "store, department, sales" above a department called sales.
  const auto general = std::ranges::count_if(
      words, [](const ColumnTitle& w) { return w.is_generic || (w.is_thing && !w.known); });
  if (general > 1 && words.size() > 2 && has_unique_values(sample, row)) return true;
  // One such title is a name if it stands beside a number, as in "1, Shop". A year may be a title.
  if (count == 1 && std::ranges::any_of(sample.values(row), is_number_but_no_year)) return false;
  return count > 0 && has_unique_values(sample, row, count > 1 ? known : std::vector<bool>{});
}

// Whether the first record differs in style, as "n, st" above "p1, WA" does: letters above digits,
// or lower case above capitals.
bool differs_in_shape(const io::TableHead& sample) {
  constexpr std::size_t kFewestFilled = 3;
  const auto has_capital = [](std::string_view v) { return v[0] >= 'A' && v[0] <= 'Z'; };
  bool differs = false;
  int without_digits = 0;  // titles without digits above columns that always have some
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    const std::string_view title = sample.value(0, c);
    std::size_t filled = 0;
    bool digits = !title.empty(), capitals = digits;
    for (std::size_t r = 1; r < sample.rows() && (digits || capitals); ++r) {
      const std::string_view value = sample.value(r, c);
      if (value.empty()) continue;
      ++filled;
      digits = digits && has_digit(value);
      capitals = capitals && has_capital(value);
    }
    if (filled < kFewestFilled || !(digits || capitals)) continue;
    if (digits && !has_digit(title) && ++without_digits > 1) return true;
    if ((!digits || has_digit(title)) && (!capitals || has_capital(title))) return false;
    differs = true;
  }
  return differs;
}

// Whether the first record has words above a column of numbers.
bool differs_in_type(const io::TableHead& sample) {
  if (sample.rows() < 3 || !has_unique_values(sample, 0)) return false;
  const ColumnStats below(sample, 1);
  bool differs = false;
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    const std::string_view title = sample.value(0, c);
    const bool is_code = std::ranges::count(title, '.') > 1 && !has_letter(title);  // "1.2.3"
    if (is_number(title) || (is_code && !is_date(title))) return false;
    const bool counted = title.empty() && c == 0 && below.is_key(c);  // an index without a name
    differs = differs || (below[c].numbers && below[c].filled > 1 && (!title.empty() || counted));
  }
  return differs || differs_in_shape(sample);
}

// Finds titles in a comment line, such as the "# parent,child" that NumPy writes.
std::vector<std::string> find_comment_titles(const io::TableHead& sample) {
  auto titles = split_comment_titles(sample.skipped().heading, sample.delimiter());
  const bool known = std::ranges::any_of(titles, [](const std::string& title) {
    const Role role = parse_title(title).role;
    return role == Role::parent || role == Role::child;
  });
  if (!known || titles.size() != sample.columns()) titles.clear();
  return titles;
}

Header make_header(const io::TableHead& sample, std::size_t row) {
  if (row >= sample.rows()) return {};
  Header out{.skip = row + 1, .titles = sample.values(row)};
  if (has_row_names(sample, out.skip, sample.width(row) + 1))
    out.titles.emplace(out.titles.begin());
  return out;
}

auto cells_of(const io::TableHead& sample) {
  return [&sample](std::size_t r) {
    return r < sample.rows() ? std::optional(sample.values(r)) : std::nullopt;
  };
}

// Finds the header row, which must have more values than any record above it.
std::optional<std::size_t> find_header_row(const io::TableHead& sample,
                                           const std::function<bool(std::size_t)>& is_header) {
  std::ptrdiff_t most = 0;
  return io::find_header(cells_of(sample), [&](std::size_t r, const io::Titles& cells) {
    const auto filled = std::ssize(cells) - std::count(cells.begin(), cells.end(), "");
    return filled > std::exchange(most, std::max(most, filled)) && is_header(r);
  });
}

// Whether a record has several titles of SKOS. Rows of remarks or of metadata may precede it.
bool has_skos_titles(std::size_t, const io::Titles& cells) {
  return std::ranges::count_if(cells, [](const std::string& cell) {
           return cell.starts_with("skos:") && (parse_concept_title(cell) || lists_children(cell) ||
                                                parse_title(cell).word == "skosbroader");
         }) > 1;
}

Header find_titles(const io::TableHead& sample, const ReadOptions& options) {
  if (!sample.names().empty()) return {.titles = sample.names()};
  if (options.header == false) return {};

  // Recognise the headers that `write` gives to levels and paths, even if nodes have these names.
  const io::Titles first = sample.rows() > 0 ? sample.values(0) : io::Titles();
  if (first.size() > 1 && first[0] == "id" && (first.back() == "path" || first.back() == "is_leaf"))
    return make_header(sample, 0);

  // Collect the titles that the options name.
  io::Titles wanted;
  const auto want = [&wanted](const std::optional<ReadOptions::Column>& column) {
    if (column && column->index() == 1) wanted.push_back(std::get<1>(*column));
  };
  std::ranges::for_each(options.columns, want);
  std::ranges::for_each(options.parents, want);
  std::ranges::for_each(options.level_labels, want);
  std::ranges::for_each(options.label, want);
  want(options.id);
  want(options.definition);

  // Look for a record with these titles, or else with those of SKOS, or else with known words.
  const auto skos = io::find_header(cells_of(sample), has_skos_titles);
  if (skos && io::has_titles(sample.values(*skos), wanted)) return make_header(sample, *skos);
  auto row = find_header_row(sample, [&](std::size_t r) {
    // A caption above the header may match a column name too, so require enough filled cells.
    const io::Titles cells = sample.values(r);
    const auto filled = std::ssize(cells) - std::ranges::count(cells, "");
    return !wanted.empty() && filled >= std::ssize(options.columns) &&
           io::has_titles(cells, wanted);
  });
  if (!row)
    row = find_header_row(sample, [&](std::size_t r) { return has_header_words(sample, r); });
  if (row || options.header || !wanted.empty()) return make_header(sample, row.value_or(0));

  // Without a header row, a comment may hold the titles, or the first record may differ in type.
  if (auto titles = find_comment_titles(sample); !titles.empty())
    return {.titles = std::move(titles)};
  if (differs_in_type(sample)) return make_header(sample, 0);
  return {.maybe_header = sample.rows() > 2};
}

// Marks PLINK's titles for the father's and the mother's id. Both must be present, since either
// title alone means a process or a material.
void mark_pedigree(std::vector<ColumnTitle>& words) {
  const auto named = [&](std::string_view word) {
    return std::ranges::find(words, word, &ColumnTitle::word);
  };
  for (const auto& [one, other] : {std::pair("pat", "mat"), std::pair("pid", "mid")}) {
    const auto father = named(one), mother = named(other);
    if (father == words.end() || mother == words.end() || named("iid") == words.end()) continue;
    for (const auto& parent : {father, mother}) {
      parent->role = Role::parent;
      parent->known = parent->is_pedigree = true;
    }
  }
}

// Drops roles that the other titles contradict: "head" without "tail" is a leader, "source" without
// "target" is a remark, and a dependency is no parent if a parent column exists.
void resolve_roles(std::vector<ColumnTitle>& words) {
  mark_pedigree(words);

  // Find which roles the table has.
  const auto any = [&](auto&& holds) { return std::ranges::any_of(words, holds); };
  const bool parent = any([](const ColumnTitle& w) { return w.role == Role::parent; });
  const bool child = any([](const ColumnTitle& w) { return w.role == Role::child; });
  const bool above = any([](const ColumnTitle& w) {
    return w.role == Role::parent && !w.is_dependency && !w.is_leader;
  });
  const bool named = any([](const ColumnTitle& w) {
    const bool leads = w.is_leader && !w.word.starts_with("parent");  // "parent owner"
    return w.role == Role::parent && !w.is_container && !w.is_edge_end && !w.is_dependency &&
           !leads;
  });
  // "State" means a status, unless there is also a column for a country or a city.
  const auto is_region = [](const ColumnTitle& w) {
    constexpr int kStreet = 60;  // the first rank that is not a region: "building, room, state"
    if (w.role != Role::level || w.stem == "state") return false;
    const auto ranks = level_ranks({parse_title("state"), w});
    return !ranks.empty() && ranks[0][1] < kStreet;
  };

  // Drop the roles that the table's other roles contradict.
  for (ColumnTitle& word : words) {
    if (word.is_container && named) {
      word.role = Role::none;
      if (word.stem.empty()) word.stem = word.word;
    }
    if (word.role == Role::level && word.stem == "state" && !any(is_region)) {
      word.role = Role::none;
      word.is_attribute = true;
    }
    word.is_unrelated = word.is_unrelated || (word.is_dependency && above);
    if (!word.is_edge_end || (parent && (child || words.size() < 3))) continue;
    word.role = word.is_leader ? Role::parent : Role::none;
    word.is_edge_end = false;
  }
}

}  // namespace

std::vector<std::string> split_comment_titles(std::string_view rest, char delimiter) {
  std::vector<std::string> titles;
  while (delimiter != 0 && !rest.empty()) {
    rest = stripped(rest);
    titles.emplace_back(stripped(io::take_until(rest, {&delimiter, 1})));
  }
  return titles;
}

std::string Header::describe(std::size_t column) const {
  return title(column).empty() ? text("column ", column) : text("'", shown(title(column)), "'");
}

ReadOptions::Column Header::column(std::size_t number) const {
  constexpr std::size_t kLongestTitle = 200;  // bytes; messages spell out options
  const std::string name(title(number));
  const bool is_clear = !name.empty() && name.size() <= kLongestTitle && !is_whole(name) &&
                        name.find(',') == std::string::npos && printable(name) == name &&
                        std::ranges::count(titles, name) == 1;
  return is_clear ? ReadOptions::Column(name) : static_cast<std::int64_t>(number);
}

ReadOptions Header::options_for(const std::vector<std::size_t>& columns) const {
  ReadOptions options;
  for (const std::size_t c : columns) options.columns.push_back(column(c));
  return options;
}

bool resembles_header(const io::TableHead& sample) {
  return std::ranges::all_of(sample.values(0), has_letter) && has_unique_values(sample, 0);
}

bool has_no_records(const io::TableHead& sample, const ReadOptions& options) {
  const Header header = find_titles(sample, options);
  return sample.is_complete() && header.skip >= sample.rows() &&
         (sample.rows() == 0 || std::ranges::none_of(header.titles, is_whole));
}

Header detect_header(const io::TableHead& sample, const ReadOptions& options) {
  Header out = find_titles(sample, options);
  for (const std::string& title : out.titles) out.words.push_back(parse_title(title));
  out.words.resize(std::max(out.titles.size(), sample.columns()));
  resolve_roles(out.words);
  return out;
}

}  // namespace spiraltorch::read
