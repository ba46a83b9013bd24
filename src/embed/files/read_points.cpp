// `read_points`: reads points from safetensors, word2vec's text format, CSV or rows of numbers. It
// detects the format, and whether the first column holds names.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <memory>
#include <optional>
#include <span>
#include <unordered_set>
#include <utility>

#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unfinished.hpp"
#include "base/unicode.hpp"
#include "embed/state.hpp"
#include "io/csv.hpp"
#include "io/encoding.hpp"
#include "io/lines.hpp"
#include "io/number.hpp"
#include "io/table.hpp"
#include "io/unpack.hpp"
#include "search/space.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kRead = "read_points";
constexpr std::size_t kLongest = std::size_t{1} << 24;  // the most bytes in a line

struct NamedRows {
  std::vector<std::string> names;
  search::PointRows points{{}, 0};
  std::vector<std::string> labels{};
  bool may_lack_names = false;  // whether the first column may be a coordinate
};

std::optional<NumberType> type_of(const SafetensorsEntry& entry) {
  if (entry.dtype == "F32") return NumberType::float32;
  if (entry.dtype == "F64") return NumberType::float64;
  if (entry.dtype == "F16") return NumberType::float16;
  if (entry.dtype == "BF16") return NumberType::bfloat16;
  return {};
}

std::vector<double> numbers_of(const SafetensorsEntry& entry) {
  const std::int64_t rows = entry.shape[0], cols = entry.shape[1];
  std::vector<double> out(static_cast<std::size_t>(rows * cols));
  copy_array({entry.bytes.data(), *type_of(entry), rows, cols}, std::span(out));
  return out;
}

// Infers the space of a matrix that has no recorded space, using the curvature stored beside it.
// PyTorch layers do not record whether they use the ball or the hyperboloid. The points decide
// this, since no point of the hyperboloid lies inside the ball.
detail::KnownSpace space_beside(const SafetensorsFile& file, const std::string& name,
                                double first_coordinate, bool is_stated) {
  const std::string own = name.substr(0, name.rfind('.') + 1) + "manifold.";
  for (const SafetensorsEntry& entry : file.entries) {
    const bool is_log = entry.name.ends_with("log_curvature");
    const bool is_number =
        type_of(entry) && std::ranges::count(entry.shape, 1) == std::ssize(entry.shape);
    if (!is_number || !(is_log || entry.name.ends_with("fixed_curvature"))) {
      continue;
    }
    double value = 0.0;
    copy_array({entry.bytes.data(), *type_of(entry), 1, 1}, std::span(&value, 1));
    const double curvature = is_log ? -std::exp(value) : value;
    if (entry.name.starts_with(own)) {
      return detail::RecordedSpace{first_coordinate * std::sqrt(-curvature) > kWidestRim,
                                   curvature};
    }
    if (!is_stated && (is_log || curvature != -1.0)) {
      warn_data(text('[', kRead, "] '", shown(entry.name), "' holds the curvature ", curvature,
                     ", but the file does not say whether '", shown(name),
                     "' holds points of that space: state `curvature` if it does"));
    }
  }
  return {};
}

// Reads the file's matrix. If there are several, it takes the one with a usual name for points, or
// else the only matrix that has several points and a recorded space.
NamedRows read_tensors(const SafetensorsFile& file, const std::string& path, bool is_stated) {
  std::vector<const SafetensorsEntry*> tables;
  std::vector<std::string> called;
  for (const SafetensorsEntry& entry : file.entries) {
    if (entry.shape.size() != 2 || !type_of(entry) || entry.bytes.empty()) continue;
    tables.push_back(&entry);
    called.push_back(entry.name);
  }
  const auto is_usual = [](const SafetensorsEntry* e) {
    constexpr std::array<std::string_view, 4> kUsual{"vectors", "embeddings", "weight", "points"};
    return std::ranges::find(kUsual, e->name) != kUsual.end();
  };
  const auto has_points = [&file](const SafetensorsEntry* e) {
    return e->shape[0] > 1 && detail::stored_space(file, e->name).has_value();
  };
  auto found = tables.size() == 1 ? tables.begin() : std::ranges::find_if(tables, is_usual);
  if (found == tables.end() && std::ranges::count_if(tables, has_points) == 1) {
    found = std::ranges::find_if(tables, has_points);
  }
  if (found == tables.end()) {
    fail(Errc::io, kRead,
         text("file '", path, "': got ", tables.empty() ? "no matrix" : "the matrices ",
              shown_names(called), ", expected one alone, or one called 'vectors'"));
  }
  NamedRows out{{}, {numbers_of(**found), (*found)->shape[0]}};
  out.points.space = detail::stored_space(file, (*found)->name);
  if (!out.points.space) {
    out.points.space = space_beside(file, (*found)->name, out.points.values[0], is_stated);
  }
  if (const auto names = file.metadata.find("names"); names != file.metadata.end()) {
    try {
      out.names = Json::parse(names->second).get<std::vector<std::string>>();
    } catch (const JsonError&) {  // another program's metadata, which is not a list
      out.names.clear();
    }
  }
  return out;
}

// Splits a line into its name and at most `most` trailing numbers.
std::pair<std::string_view, std::vector<double>> split_numbers(std::string_view line,
                                                               std::size_t most) {
  std::vector<double> numbers;
  while (numbers.size() < most) {
    const std::size_t blank = line.find_last_of(" \t");
    if (blank == std::string_view::npos) break;
    const auto number = io::number_of(line.substr(blank + 1));
    if (!number) break;
    numbers.push_back(*number);
    line = io::trimmed(line.substr(0, blank));
  }
  std::reverse(numbers.begin(), numbers.end());
  return {line, std::move(numbers)};
}

// The header of word2vec's format: the number of points and their dimension.
struct Counts {
  std::int64_t points = 0;
  std::size_t width = 0;
};
std::optional<Counts> parse_counts(std::string_view line) {
  Counts out;
  const char* end = line.data() + line.size();
  const auto first = std::from_chars(line.data(), end, out.points);
  const std::string_view rest = io::trimmed({first.ptr, end});
  const auto second = std::from_chars(rest.data(), end, out.width);
  const bool are_two = first.ec == std::errc() && first.ptr != rest.data() &&
                       second.ec == std::errc() && second.ptr == end;
  if (!are_two || out.points < 0 || out.width == 0) return {};
  return out;
}

// Reads lines of a name and its numbers. If there is a header, names may end with numbers.
NamedRows read_lines(const std::string& path) {
  io::LineReader lines(kRead, path, io::open_text(kRead, path), {.longest = kLongest});
  NamedRows out;
  std::optional<Counts> declared;
  std::size_t width = 0;
  while (lines.next()) {
    check_interrupt();
    const std::string_view line = io::trimmed(lines.line());
    if (line.empty()) continue;
    if (find_invalid_utf8(line)) {
      lines.refuse(text(lines.place(), ": got text that is not UTF-8, expected UTF-8"));
    }
    lines.check_text();
    if (width == 0 && (declared = parse_counts(line))) {
      width = declared->width;
      continue;
    }
    const auto [name, numbers] = split_numbers(line, declared ? width : line.size());
    if (width == 0) width = numbers.size();
    if (numbers.size() != width || width == 0) {
      lines.refuse(text(lines.place(), ": got ", numbers.size(), " numbers behind '", shown(name),
                        "', expected ", width == 0 ? "some" : text(width)));
    }
    out.names.emplace_back(name);
    out.points.values.insert(out.points.values.end(), numbers.begin(), numbers.end());
  }
  out.points.rows = std::ssize(out.names);
  if (declared && declared->points != out.points.rows) {
    fail(Errc::io, kRead,
         text("file '", path, "': got ", out.points.rows, " points, expected ", declared->points,
              " as its first line says"));
  }
  out.may_lack_names = !declared;
  return out;
}

// Appends a table's record: its name, a label if `first` is 2, and its coordinates.
void append_record(const io::Table& table, std::size_t first, std::size_t cells, NamedRows& into) {
  if (table.size() != cells || cells <= first) {
    table.refuse(text(table.size(), " cells"),
                 cells <= first ? "a name and coordinates" : text(cells));
  }
  into.names.emplace_back(table.text(0));
  if (first == 2) into.labels.emplace_back(table.text(table.text(1).empty() ? 0 : 1));
  for (std::size_t i = first; i < cells; ++i) {
    const auto number = io::number_of(table.text(i));
    if (!number) table.refuse(text("'", shown(table.text(i)), "' in column ", i), "a number");
    into.points.values.push_back(*number);
  }
  into.may_lack_names = into.may_lack_names && !table.quoted(0);
}

// Refuses an ambiguous first row: pandas numbers an array's columns from 0, but a point may have
// these coordinates too.
void check_first_row(const io::Table& table) {
  const std::size_t first = table.text(0) == "0" ? 0 : 1;
  if (table.size() < first + 2) return;
  for (std::size_t i = first; i < table.size(); ++i) {
    if (table.text(i) != std::to_string(i - first)) return;
  }
  table.fail_file(
      "the first line, whose cells count from 0, may be a header or a point. If it is a header, "
      "leave it out or give the columns names. If it is a point, put such a header above it");
}

// Reads the tables that `export_csv` and `export_table` write. In a file from pandas, the column of
// names has an empty title.
NamedRows read_table(const std::string& path, char delimiter, bool guard_formulas) {
  io::TableOptions options;
  options.guard_formulas = guard_formulas;
  options.delimiter = delimiter;
  options.comment = "";
  options.longest = kLongest;
  // Avoid `open_table`, which would mistake a first name such as "<a>" for another format.
  io::CsvTable table({kRead, path, io::open_text(kRead, path), {.longest = kLongest}}, options);
  NamedRows out;
  if (!table.next()) return out;
  const std::size_t cells = table.size();
  const bool is_index = table.text(0).empty() && !table.quoted(0);
  const bool has_header = is_index || !io::number_of(table.text(cells - 1));
  const std::size_t first = has_header && table.text(1) == "label" ? 2 : 1;
  out.may_lack_names = !is_index && table.text(0) != "id" && table.text(0) != "name";
  if (!has_header) {
    check_first_row(table);
    append_record(table, first, cells, out);
  }
  while (table.next()) {
    check_interrupt();
    append_record(table, first, cells, out);
  }
  out.points.rows = std::ssize(out.names);
  return out;
}

// Detects a table's delimiter from the start of the file. Returns 0 for space-separated lines.
char delimiter_of(std::string_view head, const std::string& path) {
  const std::string_view line = io::trimmed(head.substr(0, head.find_first_of("\r\n")));
  if (line.starts_with("id\tx0") || line.starts_with("id\tlabel\t")) return '\t';
  if (line.starts_with('"') && small_letters(path).ends_with(".csv")) return ',';
  const auto [rest, numbers] = split_numbers(line, 1);
  const bool follows_blank = !numbers.empty() && (rest == "," || !rest.ends_with(','));
  return follows_blank || line.find_first_of(",\"") == std::string_view::npos ? '\0' : ',';
}

// Returns whether the points lie in a hyperbolic space if the first column is read as a coordinate.
bool fit_in_space(const search::PointRows& points, const PointSpace& space) {
  if (space.manifold == "euclidean") return false;
  const std::int64_t dim = points.cols() - (space.manifold == "lorentz" ? 1 : 0);
  const search::Space model{dim < points.cols() ? search::Model::hyperboloid : search::Model::ball,
                            space.curvature, 1.0 / std::sqrt(-space.curvature), dim};
  try {
    (void)model.placed(kRead, points);
  } catch (const InvalidArgument&) {
    return false;
  }
  return true;
}

// Decides whether a numeric first column holds names. It does if the values are distinct integers
// or may be codes such as "1.2". Otherwise it is the first coordinate, as numpy.savetxt writes it.
void detect_first_column(NamedRows& read, bool has_names, const PointSpace& space) {
  const auto all_made_of = [&](const char* characters) {
    return std::ranges::all_of(read.names, [&](const std::string& name) {
      return name.find_first_not_of(characters) == std::string::npos;
    });
  };
  const auto width = read.points.cols();
  search::PointRows wider{{}, read.points.rows};
  auto row = read.points.values.begin();
  for (const std::string& name : read.names) {
    const auto number = io::number_of(name);
    if (!number || !std::isfinite(*number)) return;
    wider.values.push_back(*number);
    wider.values.insert(wider.values.end(), row, row + width);
    row += width;
  }
  const std::unordered_set<std::string_view> distinct(read.names.begin(), read.names.end());
  const bool are_distinct = distinct.size() == read.names.size();
  const bool are_whole = all_made_of("-0123456789");
  if (are_whole && are_distinct) return;
  if (!has_names && (are_whole || all_made_of(".0123456789")) && !fit_in_space(wider, space)) {
    if (!are_distinct) return;  // the caller rejects duplicates
    warn_data(text('[', kRead, "] the first column, which begins with '", shown(read.names[0]),
                   "', is read as names; give `names` if it holds coordinates"));
    return;
  }
  read.points = std::move(wider);
  read.names.clear();
}

// Detects a safetensors file, which begins with an 8-byte length and a JSON object.
bool holds_tensors(std::string_view head) {
  return head.size() > 8 && head[8] == '{' && head[7] == 0;
}

HierarchyEmbedding with_labels(const HierarchyEmbedding& points, std::vector<std::string> labels) {
  EmbeddingState state = *EmbeddingState::of(points, kRead);
  state.nodes = std::make_shared<const EmbeddedNodes>(
      Hierarchy::from_parts({.nodes = state.nodes->names, .labels = std::move(labels)}));
  return EmbeddingState::embedding(points.options(), std::move(state));
}

// A file saved by an embedding keeps its stored space, whatever the caller specifies.
HierarchyEmbedding with_names(HierarchyEmbedding own, std::vector<std::string> names,
                              const detail::StatedSpace& stated) {
  const PointSpace space{own.options().manifold, own.options().curvature};
  if (stated.manifold.value_or(space.manifold) != space.manifold ||
      stated.curvature.value_or(space.curvature) != space.curvature) {
    warn_usage(text('[', kRead,
                    "] the stated space is ignored, because the file is an embedding in '",
                    space.manifold, "' with curvature ", space.curvature));
  }
  if (names.empty()) {
    return own;
  }
  return HierarchyEmbedding::from_points(std::move(names), {own.coordinates(), own.size()}, space);
}

}  // namespace

HierarchyEmbedding HierarchyEmbedding::read_points(const std::string& path,
                                                   std::vector<std::string> names,
                                                   const PointSpace& space, bool guard_formulas) {
  return detail::read_points(path, std::move(names),
                             detail::StatedSpace::unless_default(space.manifold, space.curvature),
                             guard_formulas);
}

HierarchyEmbedding detail::read_points(const std::string& path, std::vector<std::string> names,
                                       const StatedSpace& stated, bool guard_formulas) {
  NamedRows read;
  const std::string head(io::open_bytes(kRead, path)->next());
  if (holds_tensors(head)) {
    SafetensorsFile file = read_safetensors(kRead, path);
    if (file.metadata["format"].starts_with("spiraltorch.embedding/")) {
      HierarchyEmbedding own = HierarchyEmbedding::read(file, path);
      warn_if_unfinished(kRead, file, path);
      file = {};
      return with_names(std::move(own), std::move(names), stated);
    }
    read = read_tensors(file, path, stated.curvature.has_value());
  } else {
    const char delimiter = delimiter_of(head, path);
    read = delimiter == 0 ? read_lines(path) : read_table(path, delimiter, guard_formulas);
    if (read.may_lack_names && read.points.rows > 0) {
      detect_first_column(read, !names.empty(),
                          {stated.manifold_for({}), stated.curvature_for({})});
    }
  }
  const auto has_tab = [](const std::string& name) { return name.find('\t') != std::string::npos; };
  if (read.may_lack_names && names.empty() && !read.names.empty() &&
      std::ranges::all_of(read.names, has_tab)) {
    warn_data(text('[', kRead, "] all cells before the coordinates are read as one name, such as '",
                   shown(read.names[0]),
                   "': keep one column of names, or the header of export_table"));
  }
  if (!names.empty()) read.names = std::move(names);
  if (read.names.empty()) {
    for (std::int64_t row = 0; row < read.points.rows; ++row) read.names.push_back(text(row));
  }

  const auto [manifold, curvature] = stated.settle(kRead, read.points.space);
  HierarchyEmbedding out =
      HierarchyEmbedding::from_points(std::move(read.names), read.points, {manifold, curvature});
  return read.labels.empty() ? out : with_labels(out, std::move(read.labels));
}

}  // namespace spiraltorch
