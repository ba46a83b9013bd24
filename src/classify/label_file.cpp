#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/number_text.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "classify/answers.hpp"
#include "classify/intake.hpp"
#include "classify/table_reader.hpp"
#include "io/bytes.hpp"
#include "io/columnar.hpp"
#include "io/csv.hpp"
#include "io/formats.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/classify/classifier.hpp"
#include "system/file.hpp"

// Copies a table and adds columns of predictions, in chunks of rows.
namespace spiraltorch::classify {
namespace {

constexpr const char* kLabelFile = "label_file";
constexpr std::size_t kChunkRows = 16384, kChunkBytes = std::size_t{1} << 24;

// Returns "parquet" or "feather" according to the file name, or "" for any other format.
std::string_view columnar_format(const std::string& path) {
  const std::string suffix = io::suffix_of(path);
  if (suffix == ".parquet") return "parquet";
  return suffix == ".feather" || suffix == ".arrow" ? "feather" : "";
}

void put_label_text(std::string& line, std::string_view cell) {
  const auto needs_quotes = [](unsigned char c) {
    return c == ',' || c == ';' || c == '"' || c < ' ';
  };
  if (std::ranges::any_of(cell, needs_quotes)) return io::put_quoted(line, cell);
  line += cell;
}

class Labeller {
 public:
  Labeller(const Model& model, const PathClassifierOptions& trained,
           const PathLabelOptions& options, char delimiter)
      : model_(model),
        answers_(Answers::of(model, trained)),
        options_(options),
        style_{delimiter, options.guard_formulas, put_label_text,
               [](double x) { return fixed(x, 4); }},
        top_(std::min(static_cast<std::size_t>(options.top), model.tree.classes())) {
    check_range(kLabelFile, "threshold", options.threshold.value_or(0.0), 0.0, 1.0);
    check_count(kLabelFile, "top", options.top, 0, 100);
    check_count(kLabelFile, "why", options.why, 0, 100);
    if (options.why > 0 && model.vocabulary.columns() == 0) {
      warn_usage("label_file: why has no effect: the classifier reads no text");
    }
    if (!options.columns.label.empty() || options.columns.weight) {
      warn_usage("label_file: the columns of label and weight have no effect in prediction");
    }
    for (Node node = 0; node < model.tree.size(); ++node)
      answers_.add_path(model.tree, node, trained.separator);
  }

  std::int64_t run(const std::string& path, const std::function<void(std::string_view)>& put) {
    PathColumns columns = options_.columns;
    columns.guard_formulas = columns.guard_formulas && options_.guard_formulas;
    TableReader reader(kLabelFile, path, columns, &model_, TableReader::Labels::none);
    rows_ = 0;
    bool has_more = read_chunk(reader);
    width_ = reader.names().size();
    put(header(reader.names()));
    put(labelled());
    while (has_more) {
      has_more = read_chunk(reader);
      if (reader.names().size() > width_) {
        reader.record().fail_file(text(
            "the first records lack the key '", shown(reader.names()[width_]),
            "', so it has no column. Give the first record all keys, with null as their value"));
      }
      put(labelled());
    }
    return rows_;
  }

  /// Writes a Parquet or Feather file, which is built in memory.
  std::int64_t run(const std::string& path, const std::string& out, std::string_view format) {
    io::require_columnar_codec(kLabelFile);
    style_.guard_formulas = false;
    std::string csv;
    (void)run(path, [&csv](std::string_view piece) { csv += piece; });
    ColumnarTable table{format, csv};
    for (std::size_t i = 0; i <= answers_.depth + top_; ++i)
      table.numbers.push_back(width_ + 2 * i + 1);
    if (!columnar_format(path).empty() && io::is_regular(path)) table.source = path;
    const std::string bytes = io::encode_columnar(kLabelFile, table);
    write_file(kLabelFile, out, std::array{std::as_bytes(std::span(bytes))});
    return rows_;
  }

 private:
  bool read_chunk(TableReader& reader) {
    records_ = texts_ = {};
    features_.clear();
    Example example;
    for (std::size_t bytes = 0; records_.size() < kChunkRows && bytes < kChunkBytes;) {
      if (!reader.next(example)) return false;
      const bool is_empty = reader.is_empty_row();
      check_item(kLabelFile, example.item, rows_++, model_.columns_for(example.item),
                 is_empty ? 0 : model_.vocabulary.features());
      const io::Table& record = reader.record();
      records_.add_row();
      for (std::size_t i = 0; !is_empty && i < record.size(); ++i) {
        records_.add_cell(record.missing(i) ? "" : record.text(i));
        bytes += record.text(i).size() + sizeof bytes;
      }
      texts_.add_row();
      for (const std::string_view cell : example.item.cells) texts_.add_cell(cell);
      features_.push_back(example.item.features);
    }
    return true;
  }

  [[nodiscard]] std::string header(const std::vector<std::string>& given) const {
    std::vector<ResultTable::Column> further;
    for (std::size_t i = 1; i <= top_; ++i)
      further.insert(further.end(), {{text("choice_", i)}, {text("choice_", i, "_confidence")}});
    if (options_.why > 0) further.push_back({"why"});
    std::vector<std::string> own;
    for (const ResultTable::Column& column : answers_.columns(further)) own.push_back(column.name);
    while (std::find_first_of(own.begin(), own.end(), given.begin(), given.end()) != own.end()) {
      for (std::string& name : own) name.insert(0, "new_");
    }
    own.insert(own.begin(), given.begin(), given.end());
    std::string line;
    io::put_row(line, {own.begin(), own.end()}, style_);
    return line;
  }

  void fill(std::size_t row, Item& item) const {
    texts_.cells(row, item.cells);
    item.features = features_[row];
  }

  [[nodiscard]] std::string line_of(std::size_t row, Scorer& scorer, std::size_t position) const {
    NodeScore best = scorer.best(position);
    best.stop_at(model_.tree, options_.threshold.value_or(0.0));
    ResultTable::Row further;
    if (top_ > 0) {
      for (const NodeScore& choice : scorer.top(position, top_))
        further.insert(further.end(),
                       {answers_.paths.at(choice.node).id_text, double{choice.confidence}});
    }
    std::string why;
    if (options_.why > 0) {
      Item item;
      fill(row, item);
      std::vector<std::string> words;
      for (const auto& [word, loss] : deciding_words(model_, item)) {
        if (loss > 0.0 && std::ssize(words) < options_.why) words.push_back(word);
      }
      further.emplace_back(why = join(words, " "));
    }
    std::string line;
    std::vector<std::string_view> cells;
    records_.cells(row, cells);
    cells.resize(width_);
    io::put_row(line, {cells.begin(), cells.end()}, style_);
    line.back() = style_.delimiter;
    answers_.visit_row(best, label_set(model_, scorer, position, options_.threshold), further,
                       [&](const ResultTable::Row& own) { io::put_row(line, own, style_); });
    return line;
  }

  [[nodiscard]] std::string labelled() const {
    std::vector<std::string> lines(records_.size());
    score_all(
        model_, lines.size(), [this](std::size_t row, Item& item) { fill(row, item); },
        [&](std::size_t row, Scorer& scorer, std::size_t position) {
          lines[row] = line_of(row, scorer, position);
        });
    return join(lines, "");
  }

  const Model& model_;
  Answers answers_;
  const PathLabelOptions& options_;
  io::CsvStyle style_;
  std::size_t top_, width_ = 0;
  std::int64_t rows_ = 0;
  TextRows records_, texts_;
  std::vector<std::vector<float>> features_;
};

char delimiter_for(const std::string& out) {
  const std::string suffix = io::suffix_of(out);
  if (suffix == ".tsv") return '\t';
  if (suffix.empty() || suffix == ".csv" || suffix == ".txt" || !columnar_format(out).empty())
    return ',';
  fail(Errc::invalid_value, kLabelFile,
       text("out: got '", shown(out),
            "', expected a name that ends in .csv, .tsv, .parquet or .feather"));
}

}  // namespace
}  // namespace spiraltorch::classify

namespace spiraltorch {

std::int64_t PathClassifier::label_file(const std::string& path,
                                        const std::function<void(std::string_view)>& put,
                                        const PathLabelOptions& options) const {
  return classify::Labeller(model(classify::kLabelFile), options_, options, ',').run(path, put);
}

std::int64_t PathClassifier::label_file(const std::string& path, const std::string& out,
                                        const PathLabelOptions& options) const {
  using classify::kLabelFile;
  classify::Labeller labeller(model(kLabelFile), options_, options, classify::delimiter_for(out));
  std::error_code unknown;
  require(!std::filesystem::equivalent(system::path_of(path), system::path_of(out), unknown),
          Errc::invalid_value, kLabelFile,
          "out: got the table that is read, expected another file");
  if (const std::string_view format = classify::columnar_format(out); !format.empty()) {
    return labeller.run(path, out, format);
  }
  std::int64_t rows = -1;
  write_file(kLabelFile, out, [&](const PutBytes& put) {
    require(rows < 0 || io::is_regular(path), Errc::io, kLabelFile,
            "out: got a file that can't be replaced, expected another for a table from a pipe");
    rows =
        labeller.run(path, [&](std::string_view piece) { put(std::as_bytes(std::span(piece))); });
  });
  return rows;
}

}  // namespace spiraltorch
