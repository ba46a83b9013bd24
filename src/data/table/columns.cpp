#include "data/table/columns.hpp"

#include <algorithm>
#include <array>
#include <unordered_set>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "data/table/column_profile.hpp"
#include "data/table/year_window.hpp"
#include "io/number.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::table {
namespace {

using dataset::TableChoices;

/// Infers each column's kind, using evidence from the whole table.
class Finder {
 public:
  Finder(const NamedRows& rows, const TableChoices& choices)
      : rows_(rows), choices_(choices), skipped_(choices.skip.begin(), choices.skip.end()) {
    for (std::size_t i = 0; i < rows.names().size(); ++i) {
      auto kind = given(rows.names()[i]);
      if (!kind && rows.declared(i).is_categorical) kind = ColumnKind::category;
      const ColumnProfile& usual = looks_.emplace_back(rows, i, choices, false);
      const bool measured = kind ? kind == ColumnKind::number || kind == ColumnKind::date
                                 : usual.mostly_numbers() || usual.dates();
      if (!choices.default_gaps && !measured) {
        looks_.pop_back();
        looks_.emplace_back(rows, i, choices, true);
      }
      const ColumnProfile& look = looks_.back();
      // Only amounts are evidence for the decimal mark. Codes such as "1,2" or "3.10" are not.
      const bool amounts = look.mostly_numbers() && (measured || kind == ColumnKind::skip);
      const char mark = amounts ? look.decimal().sure() : '\0';
      points_ = points_ || mark == '.';
      commas_ = commas_ || mark == ',';
      const auto order = look.dates() ? look.order().sure() : std::nullopt;
      days_ = days_ || order == DateOrder::day_first;
      months_ = months_ || order == DateOrder::month_first;
    }
  }

  [[nodiscard]] FoundColumn input(std::size_t place) const;
  [[nodiscard]] FoundColumn target(std::size_t place) const;
  [[nodiscard]] FoundColumn weight(std::size_t place) const;

 private:
  [[nodiscard]] FoundColumn begin(std::size_t place) const;
  [[nodiscard]] std::optional<ColumnKind> given(const std::string& name) const;
  void find_out(FoundColumn& column) const;
  void prefer_dates_for_periods(FoundColumn& column) const;
  void print_periods(FoundColumn& column) const;
  void find_out_text(FoundColumn& column) const;
  void settle(FoundColumn& column, ColumnKind kind) const;
  void settle_number(FoundColumn& column) const;
  void settle_date(FoundColumn& column) const;
  void settle_short_years(FoundColumn& column) const;
  [[nodiscard]] bool settle_detected_dates(FoundColumn& column) const;
  void settle_rare_dates(FoundColumn& column) const;
  [[nodiscard]] DateEvidence admit_rare_dates(FoundColumn& column) const;
  [[nodiscard]] std::optional<double> span_of(const FoundColumn& column, DateOrder order) const;
  void check_year_last(const FoundColumn& column) const;
  [[noreturn]] void refuse_order(const FoundColumn& column, std::string_view cell) const;
  template <class F>
  void take_words_as_missing(FoundColumn& column, const char* what, F&& is_value) const;
  [[nodiscard]] char decimal_of(const FoundColumn& column) const;
  [[nodiscard]] bool requests_classes(const FoundColumn& column) const;
  [[nodiscard]] std::string at(const FoundColumn& column, std::string_view value) const {
    return rows_.where(column.place, looks_[column.place].record_of(value));
  }

  const NamedRows& rows_;
  const TableChoices& choices_;
  std::unordered_set<std::string_view> skipped_;
  std::vector<ColumnProfile> looks_;
  bool points_ = false, commas_ = false;  // whether some column requires this decimal mark
  bool days_ = false, months_ = false;
};

FoundColumn Finder::begin(std::size_t place) const {
  FoundColumn out{.name = rows_.names()[place], .place = place, .format = {}};
  out.format.composes = true;
  out.format.missing_values = choices_.gaps;
  out.format.signs = looks_[place].signs();
  constexpr std::size_t kExamples = 3;
  for (const auto& [value, count] : looks_[place].values()) {
    if (out.examples.size() == kExamples) break;
    out.examples.push_back(shown(value));
  }
  return out;
}

std::optional<ColumnKind> Finder::given(const std::string& name) const {
  if (skipped_.contains(name)) return ColumnKind::skip;
  if (choices_.points.contains(name)) return ColumnKind::points;
  const auto found = choices_.kinds.find(name);
  return found == choices_.kinds.end() ? std::nullopt : std::optional(found->second);
}

FoundColumn Finder::input(std::size_t place) const {
  FoundColumn out = begin(place);
  const auto kind = given(out.name);
  if (!kind) {
    find_out(out);
    prefer_dates_for_periods(out);
  } else {
    out.why = *kind == ColumnKind::skip ? "skipped as requested" : "as asked";
    settle(out, *kind);
    const ColumnProfile& look = looks_[place];  // a short table may be too short to show repeats
    out.may_repeat = *kind == ColumnKind::text &&
                     (rows_.complete() || 2 * look.values().size() <= look.filled());
  }
  print_periods(out);
  return out;
}

void Finder::settle(FoundColumn& column, ColumnKind kind) const {
  column.format.kind = kind;
  if (kind == ColumnKind::number) settle_number(column);
  if (kind == ColumnKind::date) settle_date(column);
  if (kind == ColumnKind::number || kind == ColumnKind::date) return;
  column.format.literal = !choices_.default_gaps;
  if (kind != ColumnKind::category) return;
  const ColumnProfile& look = looks_[column.place];
  column.format.numeric = look.numbers();
  column.format.integers = look.numbers() && look.integers();
  if (decimal_of(column) == ',') column.format.decimal = ',';
}

// Returns the column's decimal mark, '.' or ',', from the caller's option, the column's cells or
// the other columns. Returns 0 if it is ambiguous.
char Finder::decimal_of(const FoundColumn& column) const {
  if (choices_.decimal) return *choices_.decimal;
  const DecimalEvidence& evidence = looks_[column.place].decimal();
  if (evidence.silent() && points_ != commas_) return points_ ? '.' : ',';
  if (evidence.likely() != 0) return evidence.likely();
  return rows_.delimiter() == ',' ? '.' : '\0';
}

// Treats words such as "unknown" among numbers or dates as missing, but rejects likely typos such
// as "3o". `is_value` tests whether a text is a valid value, and `what` describes one in errors.
template <class F>
void Finder::take_words_as_missing(FoundColumn& column, const char* what, F&& is_value) const {
  const auto refuse = [&](std::string_view value, const std::string& way_out) {
    throw FormatError(rows_.op(), text(at(column, value), ": got '", shown(value), "', expected ",
                                       what, way_out));
  };
  std::string words;
  std::string_view first;
  bool some = false;
  for (const auto& [value, count] : looks_[column.place].values()) {
    if (is_value(value)) {
      some = true;
      continue;
    }
    if (value.find_first_of("0123456789") != std::string_view::npos) {
      refuse(value, text(": gaps=[\"", shown(value), "\"] treats it as missing, kinds={\"",
                         shown(column.name), "\": \"category\"} reads the column as names"));
    }
    if (words.empty()) first = value;
    column.format.missing_values.emplace_back(value);
    words += text(words.empty() ? "" : ", ", "'", shown(value), "'");
  }
  if (words.empty()) return;
  if (!some) refuse(first, "");
  column.why += text(column.why.empty() ? "" : ", ", words, " as a gap");
}

void Finder::settle_number(FoundColumn& column) const {
  const ColumnProfile& look = looks_[column.place];
  column.format.decimal = decimal_of(column);
  if (column.format.decimal == 0) {
    const std::string_view cell = look.decimal().doubtful();
    rows_.refuse(text("column '", shown(column.name), "': got '", shown(cell), "', which is ",
                      read_number(cell, '.').value_or(0.0), " or ",
                      read_number(cell, ',').value_or(0.0),
                      ", expected decimal=\".\" or decimal=\",\" with it"));
  }
  if (look.plain() && column.format.decimal == '.') return;
  take_words_as_missing(column, "a number", [&](std::string_view value) {
    return look.number(value, column.format.decimal).has_value();
  });
}

// Returns the time from a column's first date to its last, if all of them fit this order.
std::optional<double> Finder::span_of(const FoundColumn& column, DateOrder order) const {
  std::vector<double> dates;
  for (const auto& [value, count] : looks_[column.place].values()) {
    if (const auto moment = read_rare_date(value, order)) {
      dates.push_back(moment->seconds);
    } else if (is_date(in_usual_form(value)) || read_date(value, DateOrder::year_first)) {
      return {};
    }
  }
  if (dates.empty()) return {};
  return std::ranges::max(dates) - std::ranges::min(dates);
}

// Refuses dates such as 21/03/15 that lie closer together with the year first than with it last.
void Finder::check_year_last(const FoundColumn& column) const {
  const auto span = span_of(column, DateOrder::year_first);
  if (!span || !(span < span_of(column, column.format.order))) return;
  refuse_order(column, looks_[column.place].values().front().first);
}

void Finder::refuse_order(const FoundColumn& column, std::string_view cell) const {
  constexpr std::array kOrders{std::pair("dmy", DateOrder::day_first),
                               std::pair("mdy", DateOrder::month_first),
                               std::pair("ymd", DateOrder::year_first)};
  std::string options;
  for (const auto& [name, order] : kOrders) {
    if (span_of(column, order))
      options += text(options.empty() ? "" : " or ", "dates=\"", name, '"');
  }
  const char* other =
      span_of(column, DateOrder::year_first) ? ", a month or a year" : " or a month";
  rows_.refuse(text("column '", shown(column.name), "': got '", shown(cell),
                    "', whose first number is a day", other, ", expected ",
                    options.empty() ? "one order in all cells" : options + " with it"));
}

// Lets a column of dates have the forms of `in_usual_form`, if it needs them. Returns what its
// cells say about the order of day and month.
DateEvidence Finder::admit_rare_dates(FoundColumn& column) const {
  const ColumnProfile& look = looks_[column.place];
  if (look.dates()) return look.order();
  DateEvidence out;
  for (const auto& [value, count] : look.values()) {
    const std::string usual = in_usual_form(value);
    out.add(usual, count);
    if (is_date(value) || !is_date(usual)) continue;
    if (!choices_.dates && has_short_year_and_hyphens(value)) refuse_order(column, value);
    column.format.has_rare_dates = true;
  }
  return column.format.has_rare_dates ? out : look.order();
}

void Finder::settle_date(FoundColumn& column) const {
  if (rows_.declared(column.place).time.has_dates()) return;
  if (const std::string_view cell = looks_[column.place].impossible_date(); !cell.empty()) {
    column.format.has_impossible_dates = true;
    column.why += text(", impossible ones such as '", shown(cell), "' as gaps");
  }

  // Find the order of day and month.
  const DateEvidence evidence = admit_rare_dates(column);
  const std::string_view doubtful = evidence.doubtful();
  if (choices_.dates == "dmy") {
    column.format.order = DateOrder::day_first;
  } else if (choices_.dates == "ymd" && span_of(column, DateOrder::year_first)) {
    column.format.order = DateOrder::year_first;
  } else if (choices_.dates == "mdy") {
    // If a date such as "15.01.2023" is valid only day-first, read all dotted dates that way.
    const auto& values = looks_[column.place].values();
    const bool dotted_days = std::any_of(values.begin(), values.end(), [](const auto& value) {
      return !read_date(value.first, DateOrder::month_always) &&
             read_date(value.first, DateOrder::month_first);
    });
    column.format.order = dotted_days ? DateOrder::month_first : DateOrder::month_always;
    if (dotted_days) column.why += text(column.why.empty() ? "" : ", ", "day first with points");
  } else if (evidence.sure()) {
    column.format.order = *evidence.sure();
  } else if (days_ != months_) {
    column.format.order = days_ ? DateOrder::day_first : DateOrder::month_first;
  } else if (!doubtful.empty()) {
    refuse_order(column, doubtful);
  }
  if (!choices_.dates) check_year_last(column);
  take_words_as_missing(column, "a date", [&column](std::string_view value) {
    const CellFormat& format = column.format;
    return format.moment_of(value) || (format.has_impossible_dates && is_impossible_date(value));
  });
  settle_short_years(column);
}

void Finder::settle_short_years(FoundColumn& column) const {
  YearWindow window;
  for (const auto& [value, count] : looks_[column.place].values()) {
    if (const auto moment = column.format.moment_of(value)) window.add(*moment);
  }
  column.format.first_year = window.first_year();
  if (window.own_first_year() != kUsualFirstYear) {
    column.why += text(", two-digit years from ", column.format.first_year);
  }
}

// Returns whether a column is a data frame's index: an unnamed first column of distinct integers.
bool is_index(const FoundColumn& column, const ColumnProfile& look) {
  if (column.place != 0 || !look.numbers() || !look.whole()) return false;
  if (column.name != name_of_column(0) && column.name != "Unnamed: 0") return false;
  return look.values().size() == look.filled() || look.counts_rows();
}

// Returns whether `place` is a word boundary, marked here by a bar: "parent|Id", "parent|_id".
bool ends_word(std::string_view name, std::size_t place) {
  const auto is_small = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  if (place == 0 || place >= name.size()) return true;
  const char before = name[place - 1], behind = name[place];
  return !(is_small(before) || is_capital(before)) || !(is_small(behind) || is_capital(behind)) ||
         (is_small(before) && is_capital(behind));
}

// Returns whether a column name suggests ids. It matches "id", "parent_id", "parentId", "id_parent"
// and "parent", but not "COVID".
bool names_ids(std::string_view name) {
  const std::string small = small_letters(name);
  if (small == "parent" || small == "parentid" || small == "uuid") return true;
  return (small.ends_with("id") && ends_word(name, name.size() - 2)) ||
         (small.starts_with("id") && ends_word(name, 2));
}

// Returns whether a column name is a common name for row identifiers.
bool names_rows(std::string_view name) {
  constexpr std::array<std::string_view, 12> kNames{
      "",         "index",     "no",        "nr",        "row", "rowid",
      "rownames", "row names", "row.names", "row_names", "obs", "unnamed: 0"};
  const std::string small = small_letters(name);
  constexpr std::array<std::string_view, 7> kEnds{"nr.", "nummer", " nr", "_nr",
                                                  " no", "_no",    "no."};
  const auto ends = [&](std::string_view end) {
    return small.size() > end.size() && small.ends_with(end);
  };
  return std::find(kNames.begin(), kNames.end(), small) != kNames.end() || names_ids(name) ||
         name.ends_with("Id") || name.ends_with("ID") || small.starts_with("column ") ||
         std::any_of(kEnds.begin(), kEnds.end(), ends);
}

// Returns false if the column resembles dates only by admitting impossible ones, and no order of
// day and month can be found for it. It is then read like any other text.
bool Finder::settle_detected_dates(FoundColumn& column) const {
  FoundColumn dated = column;
  dated.why = "dates";
  try {
    settle(dated, ColumnKind::date);
  } catch (const FormatError&) {
    if (looks_[column.place].impossible_date().empty()) throw;
    return false;
  }
  column = std::move(dated);
  return true;
}

void Finder::settle_rare_dates(FoundColumn& column) const {
  for (const auto& [value, count] : looks_[column.place].values()) {
    if (std::ranges::count_if(value, io::is_digit) != 2 || !is_date(in_usual_form(value))) continue;
    rows_.refuse(text("column '", shown(column.name), "': got '", shown(value),
                      "', whose number is a day or a year. For years, pass kinds={\"",
                      shown(column.name), "\": \"date\"}, and otherwise the kind \"category\""));
  }
  column.why = "dates";
  settle(column, ColumnKind::date);
}

void Finder::find_out(FoundColumn& column) const {
  const ColumnProfile& look = looks_[column.place];
  const std::size_t different = look.values().size();
  constexpr std::size_t kFewest = 10;  // rows needed to treat distinct values as ids
  if (look.filled() == 0) {
    column.why =
        rows_.complete() ? "no value" : text("no value in the first ", rows_.seen(), " rows");
    column.provisional = !rows_.complete();
    return;
  }
  // A categorical type only compresses texts that are mostly distinct.
  const bool is_compressed = !look.mostly_numbers() && 2 * different > look.filled();
  if (rows_.declared(column.place).is_categorical && !is_compressed) {
    column.why = "a categorical column";
    return settle(column, ColumnKind::category);
  }
  const bool all_differ = different == look.filled() && different >= kFewest;
  if (look.dates() && settle_detected_dates(column)) return;
  if (look.rare_dates()) return settle_rare_dates(column);
  if (!look.mostly_numbers()) {
    find_out_text(column);
    column.why += look.describe_misfit();
    return;
  }
  if (is_index(column, look)) {
    column.why = "the numbers of the rows";
    return;
  }
  if (all_differ && look.whole() && names_rows(column.name)) {
    column.why = "another number in every row, and the name of an id";
    return;
  }
  const bool long_ids = look.inexact() && 2 * different <= look.filled();
  if (look.whole() && look.numbers() && (names_ids(column.name) || long_ids)) {
    column.why = text(different, " different ids");
    return settle(column, ColumnKind::category);
  }
  constexpr std::size_t kFewestEach = 20;  // rows per distinct value
  if (look.whole() && look.numbers() && different > 2 && different <= kMostCodes &&
      look.filled() >= kFewestEach * different) {
    column.why = text(different, " different integers");
    column.provisional = !rows_.complete();
    column.may_be_amounts = true;
    return settle(column, ColumnKind::category);
  }
  column.why = "numbers";
  settle(column, ColumnKind::number);
}

void Finder::find_out_text(FoundColumn& column) const {
  const ColumnProfile& look = looks_[column.place];
  const std::size_t different = look.values().size();
  const bool mostly_distinct = 2 * different > look.filled();
  // With at least this many rows, a column of mostly distinct values is not treated as categorical.
  constexpr std::size_t kFewest = 20;
  if (mostly_distinct && look.filled() >= kFewest) {
    if (different == look.filled() && !look.several_words()) {
      column.why = "another word in every row";
      return;
    }
    column.why = "mostly different texts";
    return settle(column, ColumnKind::text);
  }
  if (different >= kFewest && look.long_texts()) {
    column.why = text(different, " different texts of five words or more");
    column.has_repeated_texts = true;
    // N-grams alone cannot separate names that share their words.
    column.format.has_indicators = true;
    return settle(column, ColumnKind::text);
  }
  column.why = text(different, different == 1 ? " text" : " different texts");
  settle(column, ColumnKind::category);
}

// Categories stay, because each of them may have an effect that no trend or season explains.
void Finder::prefer_dates_for_periods(FoundColumn& column) const {
  if (!rows_.declared(column.place).time.has_dates()) return;
  if (column.format.kind == ColumnKind::category || looks_[column.place].filled() == 0) return;
  column = begin(column.place);
  column.why = "dates";
  settle(column, ColumnKind::date);
}

// An ordinal means nothing in a file or a dict, so years get their numbers and categories their
// printed form.
void Finder::print_periods(FoundColumn& column) const {
  const TimeType time = rows_.declared(column.place).time;
  if (!time.has_ordinals) return;
  const ColumnKind kind = column.format.kind;
  column.prints_periods =
      kind == ColumnKind::category || (kind == ColumnKind::number && !time.has_dates());
  if (!column.prints_periods) return;
  if (time.has_dates()) column.format.numeric = column.format.integers = false;
  for (std::string& example : column.examples) example = time.printed(example);
}

// Returns whether the numbers in the target column are class labels.
bool Finder::requests_classes(const FoundColumn& column) const {
  constexpr std::size_t kFewestEach = 5;  // rows per class
  const ColumnProfile& look = looks_[column.place];
  const std::size_t different = look.values().size();
  if (!look.numbers()) {
    if (different <= kMostClasses) return true;
    if (look.mostly_numbers()) return false;  // the few words among the numbers count as missing
    if (2 * look.number_rows() <= look.filled() || 2 * different <= look.filled()) return true;
    fail(Errc::invalid_value, rows_.op(),
         text("target: got ", look.number_rows(), " numbers and ",
              look.filled() - look.number_rows(), " texts in '", shown(column.name),
              "', most of them unique, expected task=\"classes\" or task=\"number\" with them"));
  }
  if (look.inexact() && look.whole() && 2 * different <= look.filled()) return true;
  if (!look.whole() || different > kMostClasses) return false;
  if (different <= 2 || look.filled() >= kFewestEach * different) return true;
  if (different == look.filled()) return false;
  fail(Errc::invalid_value, rows_.op(),
       text("target: got ", different, " integers in ", look.filled(), " rows of '",
            shown(column.name), "', expected task=\"classes\" or task=\"number\" with them"));
}

FoundColumn Finder::target(std::size_t place) const {
  FoundColumn out = begin(place);
  const ColumnProfile& look = looks_[place];
  if (look.filled() == 0) {
    fail(Errc::empty_input, rows_.op(),
         text("the target column '", shown(out.name), "' has no values"));
  }
  const auto kind = choices_.kinds.find(out.name);
  bool classes = false;
  if (choices_.task) {
    classes = *choices_.task == "classes";
  } else if (kind != choices_.kinds.end() && kind->second != ColumnKind::skip) {
    classes = kind->second != ColumnKind::number;
  } else if (rows_.declared(place).is_categorical) {
    classes = true;
  } else {
    classes = requests_classes(out);
    out.provisional = classes && look.numbers() && !look.inexact();
  }
  settle(out, classes ? ColumnKind::category : ColumnKind::number);
  return out;
}

FoundColumn Finder::weight(std::size_t place) const {
  FoundColumn out = begin(place);
  settle(out, ColumnKind::number);
  return out;
}

// Rejects duplicate column names. Unnamed columns are named by their positions.
void check_names(const NamedRows& rows, const TableChoices& choices) {
  const std::unordered_set<std::string_view> skipped(choices.skip.begin(), choices.skip.end());
  std::unordered_set<std::string_view> seen;
  for (const std::string& name : rows.names()) {
    if (seen.insert(name).second || skipped.contains(name)) continue;
    rows.refuse(text("got two columns '", shown(name),
                     "', expected a name of its own for each: skip=[\"", shown(name),
                     "\"] leaves them out"));
  }
  const io::ColumnLookup lookup{rows.op(), rows.names()};
  const auto check = [&](const std::string& name, const char* what) {
    (void)lookup.find(what, name);
  };
  for (const auto& [name, kind] : choices.kinds) check(name, "kinds");
  for (const auto& [name, points] : choices.points) check(name, "points");
  for (const std::string& name : choices.skip) check(name, "skip");
}

std::size_t target_index(const NamedRows& rows, const dataset::Column& target) {
  if (const auto* name = std::get_if<std::string>(&target)) return place_of(rows, *name, "target");
  const auto count = std::ssize(rows.names());
  const std::int64_t number = std::get<std::int64_t>(target);
  if (number >= -count && number < count) {
    return static_cast<std::size_t>(number < 0 ? number + count : number);
  }
  fail(Errc::out_of_range, rows.op(),
       text("target: got column ", number, ", expected a value in [", -count, ", ", count, ")"));
}

}  // namespace

FoundTable find_columns(NamedRows& rows, const dataset::Column& target,
                        const TableChoices& choices) {
  std::vector<std::string> wanted;
  if (const auto* name = std::get_if<std::string>(&target)) wanted.push_back(*name);
  if (choices.weight) wanted.push_back(*choices.weight);
  FoundTable out;
  out.positional = !find_titles(rows, wanted, choices.header);
  rows.skip_repeated_headers();
  const std::size_t answer = target_index(rows, target);
  check_names(rows, choices);
  const Finder finder(rows, choices);
  out.target = finder.target(answer);
  std::optional<std::size_t> weight;
  if (choices.weight) {
    weight = place_of(rows, *choices.weight, "weight");
    require(*weight != answer, Errc::invalid_value, rows.op(),
            "weight: got the target's column, expected another");
    out.weight = finder.weight(*weight);
  }
  for (std::size_t i = 0; i < rows.names().size(); ++i) {
    if (i != answer && i != weight) out.inputs.push_back(finder.input(i));
  }
  return out;
}

}  // namespace spiraltorch::table
