#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "base/long_call.hpp"
#include "base/stream_path.hpp"
#include "hierarchy/read/concept_columns.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/readers.hpp"
#include "io/bytes.hpp"
#include "io/formats.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/detail.hpp"
#include "system/file.hpp"
#include "system/file_kinds.hpp"

// The public readers of `Hierarchy`: `read`, `read_text`, `from_csv`, `from_jsonl` and
// `from_arrow`. Each checks its options, opens the source as a table and passes it to read.cpp.
namespace spiraltorch {
namespace {

Hierarchy read_table_or_archive(const TableOrigin& origin, io::Table& table,
                                const ReadOptions& options) {
  const auto pages = read::sheets_as_pages(table, read::file_at(origin.path), options);
  if (!pages.empty()) return read::read_several(pages, options);
  const auto* several = dynamic_cast<const io::ArchivedTables*>(&table);
  return several != nullptr ? read::read_archived(*several, options)
                            : read_table(origin, table, options);
}

// Whether a content is an archive, a workbook or a columnar file. Their readers open a path again.
bool is_container(std::string_view content) {
  io::Lookahead bytes(io::unpacked("read", "", std::make_unique<io::TextBytes>(content)));
  const std::string_view head = bytes.ahead(io::kHead);
  return std::ranges::any_of(io::formats(), [head](const io::Format& format) {
    return !format.text && !format.graph && format.open != nullptr && format.begins(head);
  });
}

// Reads a content as if it were the file at `path`, which may be empty.
Hierarchy read_as_file(const std::string& path, std::string_view content,
                       const ReadOptions& options) {
  read::TableFile file = read::file_at(path);
  file.open = [&](const io::TableOptions& table) {
    return io::open_table("read", path, std::make_unique<io::TextBytes>(content), table);
  };
  if (!names_columns(options)) {
    if (auto taxonomy = read::read_taxonomy({file})) return std::move(*taxonomy);
  }
  return read_table_or_archive({"read", path}, *file.open(read::table_options("read", options)),
                               options);
}

}  // namespace

io::TableOptions read::table_options(const char* op, const ReadOptions& options) {
  // Check the delimiter and the quote.
  const auto byte = static_cast<unsigned char>(options.delimiter.value_or('\t'));
  require(
      byte < 0x80 && byte != '\n' && byte != '\r' && byte != '"' && byte != 0, Errc::invalid_value,
      op,
      "delimiter: got a line end, a quote or a part of a character, expected an ASCII character");
  if (const auto quote = options.quotechar) {
    const bool is_sign = *quote > ' ' && *quote < '\x7F' && quote != options.delimiter;
    require(is_sign, Errc::invalid_value, op,
            "quotechar must be a visible ASCII character other than the delimiter");
  }

  // Forward the options that concern the file format.
  io::TableOptions out;
  out.delimiter = options.delimiter;
  out.encoding = options.encoding;
  out.code = Errc::invalid_value;
  out.format = options.format;
  out.part = options.part;
  out.guard_formulas = options.guard_formulas;

  // An explicit layout, column, header or delimiter implies a table, not a graph format.
  const bool of_lines = options.layout == "paths" || options.layout == "indented";
  out.graphs = !names_columns(options) && !options.header && !options.delimiter &&
               !options.quotechar && (!options.layout || of_lines);
  out.all_relations = !options.relations.empty();
  out.lengths = options.lengths;
  out.quote = options.quotechar;
  out.language = options.language.value_or("");

  // Forward the keys for nested JSON, YAML and XML.
  const auto key = [](const ReadOptions::Column& c) {
    return std::visit([](const auto& name) { return text(name); }, c);
  };
  out.is_text_key = is_concept_key;
  out.keys = {options.children, options.id ? key(*options.id) : ""};
  for (const ReadOptions::Column& column : options.label) out.keys.label.push_back(key(column));
  if (!out.graphs && !options.children.empty()) {
    fail(Errc::invalid_value, op,
         "children is for nested JSON, YAML and XML, and excludes the options of tables");
  }

  if (options.delimiter && !out.format) out.format = "csv";
  return out;
}

Hierarchy Hierarchy::read(const std::string& path, const ReadOptions& options) {
  if (StreamPath::input(path) == nullptr && system::is_folder(path))
    return read::read_folder(path, options);
  const LongCall progress("read", io::size_to_read(path), LongCall::Counts::bytes);
  read::check_part({&path, 1}, options);
  if (!names_columns(options) && io::is_regular(path)) {
    if (auto taxonomy = read::read_taxonomy({read::file_at(path)})) return std::move(*taxonomy);
  }
  return read_table_or_archive(
      {"read", path}, *io::open_table("read", path, read::table_options("read", options)), options);
}

Hierarchy Hierarchy::read(List<std::string> paths, const ReadOptions& options) {
  return read::read_files(paths, options);
}

Hierarchy Hierarchy::read(std::initializer_list<std::string> paths, const ReadOptions& options) {
  return read(List<std::string>(paths), options);
}

Hierarchy Hierarchy::read(std::istream& in, const ReadOptions& options) {
  return read(StreamPath(in), options);
}

Hierarchy Hierarchy::read_text(std::string_view text, const ReadOptions& options) {
  return read_table_or_archive(
      {"read_text"},
      *io::open_table("read_text", "", std::make_unique<io::TextBytes>(text),
                      read::table_options("read_text", options)),
      options);
}

Hierarchy detail::read_hierarchy_content(const std::string& name, std::string_view content,
                                         const ReadOptions& options) {
  if (name.empty() || is_container(content)) return read_as_file("", content, options);
  try {
    // A file of `gzip.open` gives plain text under a name that ends in ".gz".
    return read_as_file(std::string(io::without_packing(name)), content, options);
  } catch (const Error&) {
    try {
      return read_as_file("", content, options);
    } catch (const Error&) {  // NOLINT(bugprone-empty-catch): the first error names the file
    }
    throw;
  }
}

Hierarchy Hierarchy::read(ArrowArrayStream* stream, const ReadOptions& options) {
  const auto table = io::open_table("read", stream);
  return read_table({"read", {}, Errc::io}, *table, options);
}

Hierarchy Hierarchy::from_csv(const std::string& path) {
  io::TableOptions options = read::table_options("from_csv", {});
  options.format = "csv";
  return read_table({"from_csv", path}, *io::open_table("from_csv", path, options));
}

Hierarchy Hierarchy::from_csv(const std::string& path, const CsvOptions& options) {
  const auto& [child, parent] = options.columns;
  if (child < 0 || parent < 0 || child == parent || options.weight.value_or(0) < 0) {
    fail(Errc::invalid_value, "from_csv",
         text("columns: got ", child, " and ", parent, ", expected two different ones >= 0"));
  }
  ReadOptions cells;
  cells.delimiter = options.delimiter;
  io::TableOptions table = read::table_options("from_csv", cells);
  table.format = "csv";
  table.comment = options.comment;
  GivenColumns columns{std::int64_t{child}, std::int64_t{parent}};
  if (options.weight) columns.weight.emplace(std::int64_t{*options.weight});
  columns.header = options.header;
  return read_table({"from_csv", path}, *io::open_table("from_csv", path, table), columns);
}

Hierarchy Hierarchy::from_jsonl(const std::string& path, const std::string& child,
                                const std::string& parent,
                                const std::optional<std::string>& weight) {
  if (child == parent || weight == child || weight == parent) {
    fail(Errc::invalid_value, "from_jsonl",
         text("keys: got '", child, "', '", parent, "' and '", weight.value_or("(no weight)"),
              "', expected different ones"));
  }
  io::TableOptions options;
  options.format = "json";
  options.code = Errc::invalid_value;
  GivenColumns columns{child, parent};
  if (weight) columns.weight = *weight;
  columns.every_key = true;
  return read_table({"from_jsonl", path}, *io::open_table("from_jsonl", path, options), columns);
}

Hierarchy Hierarchy::from_arrow(ArrowArrayStream* stream, const ArrowEdgeColumn& child,
                                const ArrowEdgeColumn& parent,
                                const std::optional<ArrowEdgeColumn>& weight) {
  const auto table = io::open_table("from_arrow", stream);
  return read_table({"from_arrow", {}, Errc::io}, *table, GivenColumns{child, parent, weight});
}

}  // namespace spiraltorch
