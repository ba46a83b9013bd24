#include "classify/table_reader.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <string_view>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "classify/model.hpp"
#include "io/bytes.hpp"
#include "io/encoding.hpp"
#include "io/flat_table.hpp"
#include "io/formats.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/classify/classifier.hpp"

namespace spiraltorch::classify {
namespace {

using ColumnList = std::vector<std::string>;

ColumnList expanded(const ColumnList& patterns, const ColumnList& header,
                    const ColumnList& excluded) {
  ColumnList out;
  for (const std::string_view pattern : patterns) {
    const std::size_t before = out.size();
    for (const std::string& name : header) {
      if (pattern.ends_with('*') && name.starts_with(pattern.substr(0, pattern.size() - 1)) &&
          std::ranges::count(excluded, name) == 0) {
        out.push_back(name);
      }
    }
    if (out.size() == before) out.emplace_back(pattern);
  }
  return out;
}

// Moves the columns of `given` that are in `trained` to their positions in `trained`. The other
// columns fill the remaining positions in order. An empty `given` becomes `trained`.
void match_inputs(const ColumnList& trained, ColumnList& given) {
  if (given.empty()) given = trained;
  if (given.size() != trained.size()) return;
  ColumnList rest = given;
  std::vector<std::size_t> open;
  for (std::size_t i = 0; i < trained.size(); ++i) {
    const auto found = std::find(rest.begin(), rest.end(), trained[i]);
    if (found == rest.end()) {
      open.push_back(i);
    } else {
      given[i] = trained[i];
      rest.erase(found);
    }
  }
  for (std::size_t i = 0; i < open.size(); ++i) given[open[i]] = rest[i];
}

// Sorts the columns of `given` that are in `trained` into the order of `trained`. Labels may have
// more or fewer levels than before.
void match_levels(const ColumnList& trained, ColumnList& given) {
  ColumnList known = given;
  std::erase_if(known, [&](auto& name) { return std::ranges::count(trained, name) == 0; });
  std::ranges::stable_sort(known, {}, [&](auto& name) { return std::ranges::find(trained, name); });
  auto next = known.begin();
  for (std::string& name : given) {
    if (std::ranges::count(trained, name) > 0) name = *next++;
  }
}

// Returns the feature columns, with patterns such as "e*" expanded over `header`. A pattern skips
// the text, label and weight columns. If it covers the features of `model`, it selects only those.
ColumnList expanded_features(const PathColumns& columns, const ColumnList& header,
                             const Model* model) {
  ColumnList excluded = columns.text;
  excluded.insert(excluded.end(), columns.label.begin(), columns.label.end());
  if (columns.weight) excluded.push_back(*columns.weight);
  if (model == nullptr) return expanded(columns.features, header, excluded);
  const ColumnList& trained = model->feature_columns;
  const ColumnList all = expanded(columns.features, header, {});
  if (all != columns.features && !trained.empty() && io::has_titles(all, trained)) return trained;
  excluded.insert(excluded.end(), model->label_columns.begin(), model->label_columns.end());
  ColumnList out = expanded(columns.features, header, excluded);
  match_inputs(trained, out);
  return out;
}

// Skips the empty rows above the header, which are not part of the table.
bool next_with_value(io::Table& table) {
  while (table.next()) {
    if (table.has_value()) return true;
  }
  return false;
}

// Returns the start of a file's text, decompressed and decoded if necessary.
std::string first_text(const char* op, io::Lookahead& file, const PathColumns& columns) {
  auto beginning = std::make_unique<io::TextBytes>(file.ahead(4 * io::kPiece));
  try {
    io::Lookahead plain(
        io::decoded(op, "", io::unpacked(op, "", std::move(beginning)), columns.encoding));
    return std::string(plain.ahead(1024));
  } catch (const FormatError&) {
    return {};  // not text, or an error that the table will report
  }
}

// Whether the file is an archive or a workbook, compressed or not.
bool has_parts(const char* op, io::Lookahead& file) {
  auto beginning = std::make_unique<io::TextBytes>(file.ahead(4 * io::kPiece));
  try {
    io::Lookahead plain(io::unpacked(op, "", std::move(beginning)));
    return io::has_parts(plain.ahead(1024));
  } catch (const FormatError&) {
    return true;  // the table will report the error
  }
}

// Whether a file is one column of texts with a header, even if spaces or commas split it evenly.
bool is_one_column(std::string_view head, const std::vector<std::string>& texts) {
  const std::string_view title = io::trimmed(head.substr(0, head.find_first_of("\r\n")));
  return texts.size() == 1 && (title == texts[0] || title == text('"', texts[0], '"'));
}

std::unique_ptr<io::Table> opened(const char* op, const std::string& path,
                                  const PathColumns& columns, const std::vector<std::string>& texts,
                                  bool is_predicting) {
  io::TableOptions options{.part = columns.part,
                           .delimiter = columns.delimiter,
                           .encoding = columns.encoding,
                           .comment = "",  // a text may begin with "#", as "#2 pencils" does
                           .of_samples = is_predicting,
                           .longest = std::size_t{1} << 26,
                           .check_text = false,  // the check would reject NUL
                           .guard_formulas = columns.guard_formulas};
  auto bytes = std::make_unique<io::Lookahead>(io::open_file(op, path));
  if (columns.part && !has_parts(op, *bytes)) {
    warn_usage(text(op, ": part has no effect: the file is neither a workbook nor an archive"));
  }
  const std::string head = first_text(op, *bytes, columns);
  const bool is_fasttext = columns.text.empty() && !columns.lines && io::has_fasttext_labels(head);
  if (columns.lines || is_fasttext) {
    return io::open_text_lines(
        op, path, io::decoded(op, path, io::unpacked(op, path, std::move(bytes)), columns.encoding),
        is_fasttext);
  }
  if (!options.delimiter && is_one_column(head, texts)) options.delimiter = '\t';
  return io::open_table(op, path, std::move(bytes), options);
}

constexpr std::string_view kUnnamedColumn = "column_";

// Replaces positions by the names that a table without a header gives its columns.
PathColumns with_unnamed_columns(PathColumns columns) {
  if (columns.header) return columns;
  const auto rename = [](std::string& name) {
    if (io::is_digits(name)) name.insert(0, kUnnamedColumn);
  };
  for (ColumnList* list : {&columns.text, &columns.label, &columns.features}) {
    std::ranges::for_each(*list, rename);
  }
  if (columns.weight) rename(*columns.weight);
  return columns;
}

// Refuses a column that is missing from the header, if it seems meant for a table without one.
void check_not_position(const char* op, const ColumnList& header, const ColumnList& wanted) {
  for (const std::string& name : wanted) {
    const bool is_unnamed = name.starts_with(kUnnamedColumn);
    if (!io::is_digits(name.substr(is_unnamed ? kUnnamedColumn.size() : 0))) continue;
    if (io::find_title(header, name)) continue;
    fail(Errc::invalid_value, op,
         text("got the column '", name, "', expected one of ", shown_names(header),
              ". If the table has no header, pass header=False (--no-header), and count its "
              "columns from 0"));
  }
}

TableReader::Labels labels_of(const PathClassifierOptions& options) {
  return options.multilabel ? TableReader::Labels::several : TableReader::Labels::one;
}

}  // namespace

TableReader::TableReader(const char* op, const std::string& path, PathColumns columns,
                         const Model* model, Labels labels)
    : op_(op),
      columns_(with_unnamed_columns(std::move(columns))),
      labels_wanted_(labels),
      call_("read", io::size_to_read(path), LongCall::Counts::bytes) {
  if (is_predicting()) {
    columns_.label.clear();
    columns_.weight.reset();
  }
  const PathColumns given = columns_;
  if (model != nullptr) {
    match_inputs(model->text_columns, columns_.text);
    if (columns_.label.empty() && !is_predicting()) columns_.label = model->label_columns;
    match_levels(model->label_columns, columns_.label);
    if (columns_.features.empty()) columns_.features = model->feature_columns;
  }
  table_ = opened(op, path, given, columns_.text, is_predicting());
  if (table_->format() == "text") {
    if (given.text.empty()) columns_.text = {"text"};
    if (given.label.empty() && !is_predicting()) columns_.label = {"label"};
  }
  require(is_predicting() || !columns_.label.empty(), Errc::invalid_value, op,
          "label is required: name a column with paths, or one column for each level");
  require(!columns_.text.empty() || !columns_.features.empty(), Errc::invalid_value, op,
          "text is empty: name the columns that hold the texts to classify");
  const bool has_header = table_->format() != "JSON" && table_->names().empty();
  is_ahead_ = has_header ? next_with_value(*table_) : table_->next();
  if (is_ahead_ && has_header && table_->names().empty()) name_columns();
  for (ColumnList* list : {&columns_.text, &columns_.label, &columns_.features}) {
    for (std::string& name : *list) {  // the model stores the names as the file spells them
      if (const auto found = io::find_title(names(), name)) name = names()[*found];
    }
  }
  if (model == nullptr) patterns_ = columns_.features;
  columns_.features = expanded_features(columns_, names(), model);
  find_columns(!is_ahead_);
  count_lines();
  warn_of_columns();
}

void TableReader::prefer_weights(const std::string& name) {
  const std::optional<std::size_t> place = io::find_title(names(), name);
  if (columns_.weight || name.empty() || !place) return;
  for (const std::vector<std::size_t>* used : {&texts_, &labels_, &features_}) {
    if (std::ranges::count(*used, *place) > 0) return;
  }
  columns_.weight = name;
  weights_ = {*place};
}

// Takes the names from the header, or numbers the columns of the current record.
void TableReader::name_columns() {
  if (!columns_.header) {
    for (std::size_t i = 0; i < table_->size(); ++i) header_.push_back(text(kUnnamedColumn, i));
    return;
  }
  io::Titles wanted = columns_.text;
  wanted.insert(wanted.end(), columns_.label.begin(), columns_.label.end());
  header_ = io::read_header(op_, *table_, wanted).titles;
  check_not_position(op_, header_, wanted);
  is_ahead_ = false;

  // Predictions keep their rows' positions.
  skips_headers_ = !is_predicting() && io::is_distinct_header(header_);
}

void TableReader::warn_of_columns() const {
  if (!columns_.header && header_.empty() && table_->format() != "text" && is_ahead_) {
    warn_usage(text(op_, ": header has no effect on ", table_->format(), " files"));
  }
  if (columns_.delimiter && table_->format() != "CSV") {
    warn_usage(text(op_, ": delimiter has no effect on ", table_->format(), " files"));
  }
  if (columns_.encoding && (table_->format() == "Excel" || table_->format() == "Arrow")) {
    warn_usage(text(op_, ": encoding has no effect on ", table_->format(), " files"));
  }
  for (const ColumnList* list : {&columns_.text, &columns_.label, &columns_.features}) {
    for (const std::string& name : *list) {
      if (std::count(names().begin(), names().end(), name) > 1) {
        table_->fail_file(
            text("several columns are named '", shown(name), "'. Give each a name of its own"));
      }
    }
  }
}

// Accounts for the lines between the previous record and this one.
void TableReader::count_lines() {
  if (table_->format() != "CSV") return;
  const std::int64_t line = table_->place().line, blank = table_->skipped().blank;
  const std::int64_t between = line - last_line_ - 1, empty = blank - blank_lines_;
  if (records_ > 1) rulings_ += std::max<std::int64_t>(between - empty, 0);
  if (records_ > 0 && is_predicting()) dropped_rows_ += empty;
  const std::string_view record = table_->record();
  last_line_ = line + std::count(record.begin(), record.end(), '\n');
  blank_lines_ = blank;
  ++records_;
}

void TableReader::warn_of_omissions() const {
  const auto left_out = [this](std::string_view what, std::int64_t count) {
    if (count > 0) warn_data(text(op_, ": left out ", what, ": ", count));
  };
  left_out("blank rows", dropped_rows_);
  left_out("repeated headers", repeated_headers_);
  left_out("lines that look like a table's border or row count, such as '---'", rulings_);
  for (const auto& [what, count] : table_->skipped().others) {
    if (!what.ends_with("sheets")) {
      left_out(what, count);
    } else if (!columns_.part) {
      left_out(what + " (part= or --part selects one)", count);
    }
  }
  PathColumns given = columns_;
  given.features = patterns_;
  for (const std::string& name : expanded_features(given, names(), nullptr)) {
    if (io::has_titles(columns_.features, {&name, 1})) continue;
    warn_data(
        text(op_, ": '", shown(name), "' is not among the features: the first record lacks it"));
    return;
  }
}

const std::vector<std::string>& TableReader::names() const {
  return header_.empty() ? table_->names() : header_;
}

std::vector<std::size_t> TableReader::places_of(const char* what,
                                                const std::vector<std::string>& wanted,
                                                bool must_exist) const {
  const io::ColumnLookup lookup{.op = op_, .titles = names(), .code = Errc::invalid_value};
  std::vector<std::size_t> out;
  out.reserve(wanted.size());
  for (const std::string& name : wanted) {
    // A JSON key may still appear in a later record.
    const bool to_come = !must_exist && !io::has_titles(names(), {&name, 1});
    out.push_back(to_come ? names().size() : lookup.find(what, name));
  }
  return out;
}

void TableReader::find_columns(bool must_exist) {
  known_names_ = names().size();
  texts_ = places_of("text", columns_.text, must_exist);
  labels_ = places_of("label", columns_.label, must_exist);
  features_ = places_of("features", columns_.features, true);
  if (columns_.weight) weights_ = places_of("weight", {*columns_.weight}, true);
}

double TableReader::number(std::string_view cell, std::size_t place) const {
  const double out = io::number_of(cell).value_or(std::nan(""));
  if (!(std::abs(out) <= std::numeric_limits<float>::max())) {
    table_->refuse(text("'", shown(cell), "'"), "a finite number such as 0.5", place);
  }
  return out;
}

void TableReader::add_features(std::size_t place, std::vector<float>& out) const {
  std::string_view rest = io::trimmed(table_->text(place));
  if (rest.starts_with('[') && rest.ends_with(']')) {
    rest = rest.substr(1, rest.size() - 2);
    while (!rest.empty()) {
      const std::string_view one = io::take_until(rest, ", \t\r\n");
      if (!one.empty()) out.push_back(static_cast<float>(number(one, place)));
    }
  } else {
    out.push_back(static_cast<float>(number(rest, place)));
  }
}

bool TableReader::next_record() {
  while (table_->next()) {
    count_lines();
    if (!skips_headers_ || !io::repeats_header(*table_, header_)) return true;
    ++repeated_headers_;
  }
  return false;
}

bool TableReader::next(Example& out) {
  const bool was_ahead = std::exchange(is_ahead_, false);
  const bool has_record = was_ahead || next_record();
  if (!has_record || names().size() != known_names_) find_columns(!has_record);
  if (!has_record) {
    warn_of_omissions();
    return false;
  }
  is_empty_row_ = is_predicting() && !table_->has_value();
  if (is_empty_row_) {
    out.item = {std::vector<std::string_view>(texts_.size())};
  } else {
    read_record(out);
  }
  return true;
}

void TableReader::read_record(Example& out) const {
  for (std::size_t i = 0; i < table_->size(); ++i) {
    if (find_invalid_utf8(table_->text(i))) {
      table_->refuse(text("'", shown(table_->text(i)), "'"),
                     "UTF-8, or an encoding such as windows-1252 named", i);
    }
    if (i < known_names_ || table_->text(i).empty()) continue;
    table_->refuse(
        text(table_->size(), " cells"),
        text(known_names_, columns_.header ? " as in the header" : " as in the first row",
             ", and quotes around texts with delimiters"));
  }
  const auto put = [this](const std::vector<std::size_t>& positions, auto& cells) {
    cells.clear();
    for (const std::size_t i : positions)
      cells.push_back(table_->missing(i) ? "" : table_->text(i));
  };
  put(texts_, out.item.cells);
  put(labels_, out.label);
  for (const std::size_t place : labels_) {
    if ((*table_)[place].kind != io::Cell::Kind::nested) continue;
    if (labels_wanted_ == Labels::several && table_->text(place).starts_with('[')) continue;
    table_->refuse(
        "a list or an object",
        "a label as a text, such as 'Tools > Saws', or multilabel=True (--multilabel) for lists",
        place);
  }
  out.item.features.clear();
  for (const std::size_t place : features_) add_features(place, out.item.features);
  for (const std::size_t place : weights_) out.weight = number(table_->text(place), place);
}

}  // namespace spiraltorch::classify

namespace spiraltorch {

TextRows PathClassifier::read_texts(const std::string& path, const PathColumns& columns) {
  PathColumns texts = columns;
  texts.features.clear();
  classify::TableReader reader("read_texts", path, texts, nullptr,
                               classify::TableReader::Labels::none);
  TextRows out;
  for (classify::Example example; reader.next(example);) {
    out.add_row();
    for (const std::string_view cell : example.item.cells) out.add_cell(cell);
  }
  return out;
}

PathReport PathClassifier::evaluate_file(const std::string& path, const PathColumns& columns,
                                         std::int64_t suspects) const {
  constexpr const char* kOp = "evaluate_file";
  classify::TableReader reader(kOp, path, columns, &model(kOp), classify::labels_of(options_));
  const PathFitOptions given{.suspects = suspects};
  return classify::evaluate({kOp, options_, given, &model(kOp),
                             [&](classify::Example& out) { return reader.next(out); },
                             reader.column_names()});
}

PathReport PathClassifier::fit_file(const std::string& path, const PathColumns& columns,
                                    const PathFitOptions& options) {
  constexpr const char* kOp = "fit_file";
  require(!options.weights && !options.features, Errc::invalid_value, kOp,
          "weights, features: got numbers, expected the names of the table's columns");
  const PathColumnNames& ignored = options.column_names;
  if (!ignored.text.empty() || !ignored.label.empty() || !ignored.features.empty()) {
    warn_usage("fit_file: column_names has no effect: the table's columns have their own");
  }
  const classify::Model* before = options.update ? &model(kOp) : nullptr;
  classify::TableReader reader(kOp, path, columns, before, classify::labels_of(options_));
  if (before != nullptr) reader.prefer_weights(before->weight_column);
  auto trained = classify::train({kOp, options_, options, before,
                                  [&](classify::Example& out) { return reader.next(out); },
                                  reader.column_names(), reader.weight_column()});
  model_ = trained.model;
  return std::move(trained.report);
}

}  // namespace spiraltorch
