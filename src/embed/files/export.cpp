// Exports an embedding as text: CSV or TSV with names and coordinates, and word2vec's format. Names
// that a format cannot represent are refused or reported.
#include <algorithm>
#include <array>
#include <numeric>
#include <string_view>
#include <unordered_set>

#include "base/checks.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/text_name.hpp"
#include "base/unicode.hpp"
#include "embed/files/write_records.hpp"
#include "embed/state.hpp"
#include "io/columnar.hpp"
#include "io/csv.hpp"
#include "io/formats.hpp"
#include "io/formulas.hpp"
#include "io/number.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/embed/vectors.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kAsciiWhiteSpace = " \t\n\v\f\r";

// Replaces each Unicode white space character in a name by `space`.
std::string replace_white_space(std::string_view name, const std::string& space) {
  std::string out;
  for (std::size_t i = 0; i < name.size();) {
    const auto code = first_code_point(name.substr(i));
    const std::size_t length = code ? utf8_length(name[i]) : 1;
    if (code && is_white_space(*code)) {
      out += space;
    } else {
      out += name.substr(i, length);
    }
    i += length;
  }
  return out;
}

// Formats coordinates in their stored precision. The points of an exact construction get all
// digits, because the shortest float32 form would give other values when parsed as double.
class CoordinateText {
 public:
  CoordinateText(const char* op, const HierarchyEmbedding& e) {
    if (e.options().manifold != "euclidean" && e.options().curvature != -1.0) {
      warn_data(text('[', op, "] this format cannot record the curvature ", e.options().curvature,
                     ": state it when you read the points, or use save"));
    }
    if (e.options().dtype == "float64" || e.exact_nodes()) {
      wide_ = e.coordinates();
    } else {
      narrow_ = e.vectors().data();
    }
    cols_ = (wide_.size() + narrow_.size()) / e.names().size();
  }
  [[nodiscard]] std::size_t cols() const noexcept { return cols_; }
  /// Appends a row's coordinates, each after a delimiter, and ends the line.
  void add_line(std::string& out, std::size_t row, char delimiter) const {
    for (std::size_t i = row * cols_; i < (row + 1) * cols_; ++i) {
      (out += delimiter) += wide_.empty() ? to_text(narrow_[i]) : to_text(wide_[i]);
    }
    out += '\n';
  }

 private:
  std::vector<double> wide_;
  std::vector<float> narrow_;
  std::size_t cols_ = 0;
};

struct Lines {
  std::string first;
  std::size_t count;
  char delimiter;
};

// Writes one line per node: `name_of(i)` and its coordinates.
template <class NameOf>
void write_lines(const char* op, const std::string& path, const CoordinateText& numbers,
                 const Lines& lines, const NameOf& name_of) {
  write_records(op, path, lines.first, lines.count, [&](std::string& out, std::size_t i) {
    numbers.add_line(out += name_of(i), i, lines.delimiter);
  });
}

// Formats a name as a cell. It is also quoted if readers would take it for a coordinate, a
// byte-order mark or a missing cell.
std::string cell_of_name(const std::string& name, bool guard_formulas) {
  check_interrupt();
  std::string cell = guard_formulas ? io::guarded(name) : name;
  const bool is_whole = cell.find_first_not_of("-0123456789") == std::string::npos;
  const char* signs = guard_formulas ? ",\"\n\r;\t" : ",\"\n\r";
  if (!cell.empty() && !cell.starts_with("\xEF\xBB\xBF") &&
      cell.find_first_of(signs) == std::string::npos && (is_whole || !io::number_of(cell))) {
    return cell;
  }
  std::string quoted;
  io::put_quoted(quoted, cell);
  return quoted;
}

// Rejects names that readers would change: a quoted carriage return becomes a line feed, and a tab
// ends a TSV cell.
void check_table_cells(const std::vector<std::string>& cells, char delimiter) {
  for (const std::string& cell : cells) {
    if (cell.find_first_of(delimiter == '\t' ? "\r\t" : "\r") == std::string::npos) continue;
    fail(Errc::invalid_value, "export_table",
         text("name: got '", shown(cell), "', expected one without carriage returns",
              delimiter == '\t' ? " and tabs" : ""));
  }
}

std::string table_format(const std::string& path, const std::optional<std::string>& format) {
  if (format) check_word("export_table", "format", *format, {"csv", "tsv", "parquet", "feather"});
  const std::string suffix = io::suffix_of(path);
  check_unpacked_name("export_table", path);
  if (format || suffix == ".parquet") return format.value_or("parquet");
  if (io::is_listed(".feather .arrow", suffix)) return "feather";
  check_text_name("export_table", path, "*.csv or *.tsv");
  return io::is_listed(".tsv .tab", suffix) ? "tsv" : "csv";
}

}  // namespace

void export_table(const HierarchyEmbedding& embedding, const std::string& path,
                  const std::optional<std::string>& format, bool guard_formulas) {
  constexpr const char* kOp = "export_table";
  const std::string form = table_format(path, format);
  const char delimiter = form == "tsv" ? '\t' : ',';
  const bool is_text = form == "csv" || form == "tsv", is_guarded = is_text && guard_formulas;
  const HierarchyEmbedding now(embedding);  // NOLINT(performance-unnecessary-copy-initialization)
  const EmbeddedNodes& nodes = *EmbeddingState::of(now, kOp)->nodes;
  for (const auto* texts : {&nodes.names, &nodes.labels}) check_table_cells(*texts, delimiter);
  const CoordinateText numbers(kOp, now);
  std::string header = nodes.labels.empty() ? "id" : text("id", delimiter, "label");
  for (std::size_t j = 0; j < numbers.cols(); ++j) header += text(delimiter, 'x', j);
  const Lines lines{header + '\n', nodes.names.size(), delimiter};
  const auto name_of = [&](std::size_t i) {
    const std::string id = cell_of_name(nodes.names[i], is_guarded);
    return nodes.labels.empty() ? id : id + delimiter + cell_of_name(nodes.labels[i], is_guarded);
  };
  if (is_text) return write_lines(kOp, path, numbers, lines, name_of);
  std::string csv = lines.first;
  for (std::size_t i = 0; i < lines.count; ++i) numbers.add_line(csv += name_of(i), i, delimiter);
  ColumnarTable table{form, csv, std::vector<std::size_t>(numbers.cols())};
  std::iota(table.numbers.begin(), table.numbers.end(), nodes.labels.empty() ? 1 : 2);
  const std::string bytes = io::encode_columnar(kOp, table);
  write_file(kOp, path, std::array{std::as_bytes(std::span(bytes))});
}

void HierarchyEmbedding::export_csv(const std::string& path, bool guard_formulas) const {
  check_text_name("export_csv", path, "*.csv");
  const HierarchyEmbedding now(*this);
  const std::vector<std::string>& names = now.fitted("export_csv")->nodes->names;
  const auto has_crlf = [](const std::string& n) { return n.find("\r\n") != std::string::npos; };
  if (const auto found = std::ranges::find_if(names, has_crlf); found != names.end()) {
    warn_data(text("[export_csv] name '", shown(*found), "': read_points drops a carriage return ",
                   "before a line feed; save keeps names as they are"));
  }
  write_lines("export_csv", path, CoordinateText("export_csv", now), {"", names.size(), ','},
              [&](std::size_t i) { return cell_of_name(names[i], guard_formulas); });
}

void HierarchyEmbedding::export_word2vec(const std::string& path,
                                         const std::optional<std::string>& space) const {
  constexpr const char* kOp = "export_word2vec";
  check_text_name(kOp, path, "*.txt");
  const HierarchyEmbedding now(*this);
  const std::vector<std::string>& names = now.finite(kOp)->nodes->names;
  if (space && (space->empty() || replace_white_space(*space, "") != *space)) {
    fail(Errc::invalid_value, kOp,
         text("space: got '", *space, "', expected characters that are no white space"));
  }
  const auto name_of = [&](std::size_t i) {
    return space ? replace_white_space(names[i], *space) : names[i];
  };
  std::unordered_set<std::string> written;
  for (std::size_t i = 0; i < names.size(); ++i) {
    check_interrupt();
    const std::string name = name_of(i);
    if (name.find_first_of(kAsciiWhiteSpace) != std::string::npos) {
      fail(Errc::invalid_value, kOp,
           text("name '", shown(name),
                "': got white space, expected none (`space` can replace it)"));
    }
    if (space && !written.insert(name).second) {
      fail(Errc::invalid_value, kOp,
           text("name '", shown(names[i]), "': got '", shown(name),
                "' a second time, expected a `space` that ", "keeps names apart"));
    }
  }
  written.clear();
  const CoordinateText numbers(kOp, now);
  write_lines(kOp, path, numbers,
              {text(names.size(), ' ', numbers.cols(), '\n'), names.size(), ' '}, name_of);
}

}  // namespace spiraltorch
