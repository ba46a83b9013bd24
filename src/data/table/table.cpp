// `dataset::Table` and `from_table`: reads all rows into records, and makes loaders of them.
#include <algorithm>
#include <iterator>
#include <numeric>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "base/checks.hpp"
#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "base/unicode_nfc.hpp"
#include "data/batches.hpp"
#include "data/holdout.hpp"
#include "data/table/batch.hpp"
#include "data/table/copies.hpp"
#include "data/table/encoding.hpp"
#include "data/table/source.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch {

namespace table {
namespace {

using dataset::Table;
using dataset::TableChoices;
using dataset::TableColumn;
using dataset::TableEncoding;
constexpr const char* kName = "from_table";

void check_choices(const TableChoices& choices) {
  if (choices.task) check_word(kName, "task", *choices.task, {"classes", "number"});
  check_word(kName, "categories", choices.categories, {"indicators", "indices"});
  if (choices.dates) check_word(kName, "dates", *choices.dates, {"dmy", "mdy", "ymd"});
  if (choices.decimal) check_word(kName, "decimal", {&*choices.decimal, 1}, {".", ","});
  for (const auto& [name, named] : choices.points) {
    if (std::cmp_equal(named.names.size(), named.points.rows())) continue;
    fail(Errc::shape_mismatch, kName,
         text("points: got ", named.names.size(), " names and ", named.points.rows(),
              " points for '", shown(name), "', expected equally many"));
  }
  for (const auto& [name, kind] : choices.kinds) {
    if (kind != ColumnKind::points || choices.points.contains(name)) continue;
    fail(Errc::invalid_value, kName,
         text("kinds: got 'points' for '", shown(name), "', expected them in points"));
  }
}

// Numbers the classes in sorted order, by name or by numeric value.
void sort_classes(Table::State& state) {
  const std::vector<std::string>& names = state.target.names.texts();
  if (names.size() < 2) {
    fail(Errc::invalid_value, kName,
         text("target: got ", names.empty() ? text("no value") : text("'", shown(names[0]), "'"),
              " in every row of '", shown(state.target.name), "', expected two classes or more"));
  }
  // The kind inferred from the first rows may be wrong, as in a table that is sorted by its target.
  if (state.found.target.provisional && names.size() > kMostClasses) {
    fail(Errc::invalid_value, kName,
         text("target: got ", names.size(), " different numbers in '", shown(state.target.name),
              "', which begins with few, expected task=\"classes\" or task=\"number\" with them"));
  }
  std::vector<std::size_t> order(names.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  const CellFormat& format = state.target.format;
  std::vector<std::optional<double>> values(names.size());
  for (std::size_t i = 0; format.numeric && i < names.size(); ++i) {
    values[i] = read_number(names[i], format.decimal);
    if (!values[i]) values[i] = read_number(names[i], format.other_decimal());
  }
  std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
    return std::tuple(!values[a], values[a].value_or(0.0), std::string_view(names[a])) <
           std::tuple(!values[b], values[b].value_or(0.0), std::string_view(names[b]));
  });
  state.class_of.resize(names.size());
  for (const std::size_t name : order) {
    state.class_of[name] = static_cast<std::int32_t>(state.classes.size());
    state.classes.push_back(names[name]);
  }
}

// Updates the columns' descriptions from all rows.
void describe(Table::State& state) {
  for (std::size_t i = 0; i < state.inputs.size(); ++i) {
    const FoundColumn& found = state.found.inputs[i];
    const Field& field = state.inputs[i];
    TableColumn out{found.name, found.format.kind, field.missing_values, found.examples, found.why};
    if (out.kind != ColumnKind::skip && !field.varies()) {
      out.kind = ColumnKind::skip;
      out.why = "the same in every row";
    }
    if (out.kind == ColumnKind::number && field.missing_values == 0 &&
        is_rounding_noise(field.least, field.most)) {
      out.kind = ColumnKind::skip;
      out.why = "the same in every row, up to rounding";
    }
    if (out.kind == ColumnKind::points) {
      const dataset::NamedPoints& points = state.choices.points.at(found.name);
      const std::vector<std::string>& known = points.names;
      const std::vector<std::string>& texts = field.names.texts();
      const std::vector<std::int32_t> positions = Places(points, false).of(texts);
      const auto unknown = std::count(positions.begin(), positions.end(), -1);
      const auto at = std::find(positions.begin(), positions.end(), -1) - positions.begin();
      const std::string first = unknown > 0 ? texts[static_cast<std::size_t>(at)] : "";
      if (unknown > 0 && unknown == std::ssize(texts)) {
        fail(Errc::invalid_value, kName,
             text("points: got '", shown(first), "' and no known name in column '",
                  shown(found.name), "', expected names such as ", shown_names(known),
                  point_meant(first, points)));
      }
      out.why = text("names of ", known.size(), " points");
      if (unknown > 0)
        out.why += text(", ", unknown, " unknown such as '", shown(first), "'",
                        point_meant(first, points));
    }
    state.columns.push_back(std::move(out));
  }
}

Field field_of(const FoundColumn& found) {
  return {.name = found.name,
          .place = found.place,
          .format = found.format,
          .has_repeated_texts = found.has_repeated_texts,
          .may_be_amounts = found.may_be_amounts,
          .prints_periods = found.prints_periods};
}

// Returns a field that tests a column's provisional kind on all rows. It parses a categorical
// column as numbers, and checks whether an empty column stays empty.
Field trial_of(const FoundColumn& found) {
  Field out = field_of(found);
  out.lenient = true;
  if (out.format.kind == ColumnKind::category) {
    const bool has_dates = found.prints_periods && !found.format.numeric;
    out.format = {.kind = has_dates ? ColumnKind::date : ColumnKind::number,
                  .decimal = found.format.decimal,
                  .missing_values = found.format.missing_values};
  }
  return out;
}

// Corrects a provisional kind using the evidence from all rows.
void revise(FoundColumn& found, Field& field, Field trial) {
  const std::size_t different = field.names.texts().size();
  if (field.format.kind == ColumnKind::skip) {
    if (trial.unread == 0) return;
    warn_data(text("[from_table] column '", shown(found.name), "' is left out, because it has ",
                   found.why, ", but ", trial.unread,
                   " later rows have one: name its kind in kinds"));
  } else if (different <= kMostCodes) {
    found.why = text(different, " different integers");
  } else if (trial.unread > 0) {
    found.why = text(different, " different numbers and texts");
    field.may_be_amounts = false;
    warn_data(text("[from_table] column '", shown(found.name),
                   "' is a category by its first rows, but has ", found.why,
                   ": name its kind in kinds"));
  } else {
    found.why = trial.format.kind == ColumnKind::date ? "dates" : "numbers";
    found.format = trial.format;
    field = std::move(trial);
  }
}

Field checked_weight(Field weight) {
  if (weight.missing_values == 0 && weight.least >= 0.0) return weight;
  fail(Errc::invalid_value, kName,
       text("weight: got ",
            weight.missing_values > 0 ? text(weight.missing_values, " missing values")
                                      : text(weight.least),
            " in column '", shown(weight.name), "', expected a number >= 0 in every row"));
}

// Returns whether to keep a column's original text, because no option fixes its kind and a model
// might parse it differently. For a long table, the kind inferred from the first rows is trusted.
bool needs_spellings(const FoundColumn& found, const TableChoices& choices, const NamedRows& rows,
                     bool is_skipped) {
  const bool is_chosen =
      is_skipped || choices.kinds.contains(found.name) || choices.points.contains(found.name);
  const ColumnKind kind = found.format.kind;
  if (!is_chosen && rows.declared(found.place).time.has_dates()) return true;
  if (found.has_repeated_texts || found.may_repeat) return true;
  if (is_chosen || !rows.complete())
    return !is_chosen && kind == ColumnKind::skip && found.provisional;
  if (kind != ColumnKind::number) return true;
  const bool has_words = found.format.missing_values.size() > choices.gaps.size();
  const bool is_typed =
      rows.first_row() < rows.seen() && rows.seen_number(rows.first_row(), found.place);
  return has_words || !(is_typed || choices.decimal || rows.sparse());
}

// Creates the fields for `Table::State::as_names`.
std::vector<Field> fields_as_names(const Table::State& state, const NamedRows& rows) {
  constexpr std::size_t kMostSpellings = 1024;  // maximum distinct values for a categorical reading
  const std::unordered_set<std::string_view> skipped(state.choices.skip.begin(),
                                                     state.choices.skip.end());
  std::vector<Field> out;
  for (const FoundColumn& found : state.found.inputs) {
    if (!needs_spellings(found, state.choices, rows, skipped.contains(found.name))) continue;
    // Models of earlier releases read all ordinals of periods as numbers.
    const bool is_measured =
        !rows.declared(found.place).time.is_period() &&
        (found.format.kind == ColumnKind::number || found.format.kind == ColumnKind::date);
    out.push_back({.name = found.name,
                   .place = found.place,
                   .format = {.kind = ColumnKind::category,
                              .literal = true,
                              .missing_values = state.choices.gaps},
                   .most_names = is_measured ? kMostSpellings : 0});
  }
  return out;
}

// Reads all rows into records. Returns the first non-empty marker of a missing target.
std::string read_records(Table::State& state, NamedRows& rows) {
  std::vector<FoundColumn>& inputs = state.found.inputs;
  std::vector<Field> fields;
  fields.reserve(inputs.size() + 2);
  for (const FoundColumn& found : inputs) fields.push_back(field_of(found));
  fields.push_back(field_of(state.found.target));
  if (state.found.weight) fields.push_back(field_of(*state.found.weight));
  std::size_t trial = fields.size();
  for (const FoundColumn& found : inputs) {
    if (found.provisional) fields.push_back(trial_of(found));
  }
  const auto first_as_names = std::ssize(fields);
  std::ranges::move(fields_as_names(state, rows), std::back_inserter(fields));
  Packer packer(rows, fields, std::ssize(inputs));
  state.records = std::make_unique<const RecordStore>(kName, packer);
  std::move(fields.begin() + first_as_names, fields.end(), std::back_inserter(state.as_names));
  state.left_out = packer.left_out();
  if (state.found.weight) state.weight = checked_weight(std::move(fields[inputs.size() + 1]));
  state.target = std::move(fields[inputs.size()]);
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    if (inputs[i].provisional) revise(inputs[i], fields[i], std::move(fields[trial++]));
    state.inputs.push_back(std::move(fields[i]));
  }
  return packer.first_missing();
}

std::shared_ptr<const TableEncoding::State> learn_encoding(const Table::State& state,
                                                           const Rows* rows) {
  auto out = std::make_shared<TableEncoding::State>();
  out->learnt =
      fit_encoding(*state.records, state.inputs, rows, state.choices, state.classes.size());
  out->target = {.name = state.target.name, .classes = state.classes};
  if (state.classes.empty()) {
    std::tie(out->target.mean, out->target.deviation) =
        moments(*state.records, state.target, state.weight ? &*state.weight : nullptr, rows);
  }
  out->positional = state.found.positional;
  out->table_width = state.width;
  out->target_index = state.target.place;
  out->delimiter = state.delimiter;
  out->text_encoding = state.choices.encoding.value_or("");
  out->count();
  if (out->width == 0) {
    fail(Errc::empty_input, kName,
         text("there is no input: all columns beside '", shown(state.target.name),
              "' are constant or unusable"));
  }
  return out;
}

DataLoader loader_of(const std::shared_ptr<const Table::State>& state,
                     const std::shared_ptr<const TableEncoding::State>& encoding,
                     std::shared_ptr<const Rows> rows) {
  return DataLoader(source_of(state, encoding, std::move(rows)))
      .with_encoding(std::make_shared<const TableEncoding>(encoding));
}

std::pair<DataLoader, DataLoader> loaders_of(const std::shared_ptr<const Table::State>& state,
                                             Rows first, Rows second) {
  const auto train = std::make_shared<const Rows>(std::move(first));
  const auto encoding = learn_encoding(*state, train.get());
  return {loader_of(state, encoding, train),
          loader_of(state, encoding, std::make_shared<const Rows>(std::move(second)))};
}

// Cells are read in Unicode's form NFC, so each point needs its name in that form too.
void add_composed_names(dataset::NamedPoints& points) {
  const auto add = [&points](const std::string& name, std::int64_t row) {
    if (may_compose(name) && composed(name) != name) points.also.emplace(composed(name), row);
  };
  for (const auto& [name, row] : points.also) add(name, row);
  for (std::size_t i = 0; i < points.names.size(); ++i) {
    add(points.names[i], static_cast<std::int64_t>(i));
  }
}

io::TableOptions reading(const TableChoices& choices) {
  return {.delimiter = choices.delimiter,
          .encoding = choices.encoding,
          .of_samples = true,
          .guard_formulas = true};
}

}  // namespace

Table read_table(std::unique_ptr<io::Table> opened, const std::string& path,
                 const dataset::Column& target, const TableChoices& choices) {
  const std::unordered_set<std::string_view> skipped(choices.skip.begin(), choices.skip.end());
  select_columns(*opened, [&](const std::string& name) {
    return !skipped.contains(name) || name == choices.weight || dataset::Column(name) == target;
  });
  NamedRows rows(kName, path, std::move(opened), choices.most_columns);
  auto state = std::make_shared<Table::State>();
  state->choices = choices;
  for (auto& [column, points] : state->choices.points) add_composed_names(points);
  state->path = path;
  state->found = find_columns(rows, target, choices);
  state->width = rows.names().size();
  state->delimiter = rows.delimiter();
  const std::string first_missing = read_records(*state, rows);
  rows.warn_of_skipped();
  warn_of_left_out(*state, first_missing);
  if (state->target.format.kind == ColumnKind::category) sort_classes(*state);
  describe(*state);
  warn_of_spellings(*state);
  for (const Field& field : state->inputs) check_zones_agree(kName, field);
  warn_of_unused_choices(*state, rows);
  return Table(std::move(state));
}

}  // namespace table

namespace dataset {

Table::Table(std::shared_ptr<const State> state) noexcept : state_(std::move(state)) {}

std::int64_t Table::rows() const noexcept { return state_->records->rows(); }
std::int64_t Table::left_out() const noexcept { return state_->left_out; }
const std::vector<TableColumn>& Table::columns() const& noexcept { return state_->columns; }
const std::string& Table::target() const noexcept { return state_->target.name; }
const std::vector<std::string>& Table::classes() const& noexcept { return state_->classes; }
const std::optional<std::string>& Table::weight() const noexcept { return state_->choices.weight; }

DataLoader Table::loader() const {
  return table::loader_of(state_, table::learn_encoding(*state_, nullptr), nullptr);
}

std::pair<DataLoader, DataLoader> Table::holdout(double share, std::uint64_t seed,
                                                 std::optional<bool> stratify) const {
  if (!(share > 0.0 && share < 1.0)) {
    fail(Errc::invalid_value, "holdout",
         text("share: got ", share, ", expected a value in (0, 1)"));
  }
  if (!stratify) stratify = !classes().empty();
  // The split does not depend on the encoding, so an empty encoding is enough.
  auto plan = std::make_shared<DataLoader::Plan>();
  plan->source = table::source_of(state_, std::make_shared<TableEncoding::State>(), nullptr);
  auto [first, second] =
      data::holdout_positions(plan, share, seed, stratify, table::first_copies(*state_));
  return table::loaders_of(state_, std::move(first), std::move(second));
}

std::pair<DataLoader, DataLoader> Table::parts(List<std::int64_t> train) const {
  std::vector<bool> chosen(static_cast<std::size_t>(rows()));
  for (const std::int64_t row : train) {
    if (row < 0 || row >= rows() || chosen[static_cast<std::size_t>(row)]) {
      fail(Errc::out_of_range, "parts",
           text("train: got row ", row, ", expected each once, in [0, ", rows(), ")"));
    }
    chosen[static_cast<std::size_t>(row)] = true;
  }
  if (train.empty() || std::cmp_equal(train.size(), rows())) {
    fail(Errc::empty_input, "parts",
         text("train: got ", train.size(), " of ", rows(), " rows, expected some but not all"));
  }
  std::vector<std::int64_t> rest;
  for (std::int64_t row = 0; row < rows(); ++row) {
    if (!chosen[static_cast<std::size_t>(row)]) rest.push_back(row);
  }
  return table::loaders_of(state_, {train.begin(), train.end()}, std::move(rest));
}

Table from_table(std::istream& in, const Column& target, const TableChoices& choices) {
  return from_table(StreamPath(in), target, choices);
}

Table from_table(const std::string& path, const Column& target, const TableChoices& choices) {
  table::check_choices(choices);
  const LongCall reading("from_table", io::size_to_read(path), LongCall::Counts::bytes);
  return table::read_table(io::open_table(table::kName, path, table::reading(choices)), path,
                           target, choices);
}

Table from_table(const ColumnBatch& rows, const Column& target, const TableChoices& choices) {
  table::check_choices(choices);
  return table::read_table(table::open_batch(table::kName, rows), "", target, choices);
}

Table from_table(ArrowArrayStream* rows, const Column& target, const TableChoices& choices) {
  auto opened = io::open_table(table::kName, rows, table::reading(choices));
  table::check_choices(choices);
  return table::read_table(std::move(opened), "", target, choices);
}

}  // namespace dataset
}  // namespace spiraltorch
