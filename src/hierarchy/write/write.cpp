#include <algorithm>
#include <array>
#include <span>

#include "base/index.hpp"
#include "base/near_names.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "base/strings.hpp"
#include "base/text_name.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"
#include "hierarchy/write/formats.hpp"
#include "hierarchy/write/notes.hpp"
#include "io/bytes.hpp"
#include "io/columnar.hpp"
#include "io/formats.hpp"
#include "io/split.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

// `Hierarchy::write` and `write_text`: selects the format by name or by file extension from one
// table, and checks the names that no format can hold.
namespace spiraltorch {
namespace write {
namespace {

// Tables and SKOS have no function here, because they also need the options. `whole_content` writes
// them.
struct OutputFormat {
  std::string_view name;
  std::string_view suffixes;              ///< lower-case: ".dot .gv"
  std::string (*text)(const Hierarchy&);  ///< null for tables and SKOS
  char delimiter = 0;                     ///< for CSV and TSV

  [[nodiscard]] bool is_table() const { return text == nullptr && name != "skos"; }
};

// Quotes a cell that has any common delimiter, begins like a comment, or has no letter or digit.
void put_cell(std::string& out, std::string_view text) {
  const bool plain = text.find_first_of(",;|\t\"\r\n") == std::string_view::npos &&
                     text.find_first_of("#(") != 0 && read::has_letter_or_digit(text);
  if (!plain) return io::put_quoted(out, text);
  out += text;
}

std::string columnar_bytes(const ResultTable& table, std::string_view csv,
                           std::string_view format) {
  ColumnarTable out{format, csv};
  for (std::size_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].type == ResultTable::Type::number) out.numbers.push_back(i);
    if (table.columns[i].type == ResultTable::Type::integer) out.integers.push_back(i);
    if (table.columns[i].type == ResultTable::Type::boolean) out.booleans.push_back(i);
  }
  return io::encode_columnar(kWrite, out);
}

constexpr std::array kOutputFormats{OutputFormat{"csv", ".csv", nullptr, ','},
                                    OutputFormat{"tsv", ".tsv .tab", nullptr, '\t'},
                                    OutputFormat{"json", ".json", json_text},
                                    OutputFormat{"jsontree", "", json_tree_text},
                                    OutputFormat{"jsongraph", "", json_graph_text},
                                    OutputFormat{"dot", ".dot .gv", dot_text},
                                    OutputFormat{"graphml", ".graphml", graphml_text},
                                    OutputFormat{"newick", ".nwk .newick .tree .tre", newick_text},
                                    OutputFormat{"skos", ".ttl", nullptr},
                                    OutputFormat{"parquet", ".parquet", nullptr},
                                    OutputFormat{"feather", ".feather .arrow", nullptr}};

const OutputFormat& find_format(const std::string& name) {
  std::vector<std::string> names;
  for (const OutputFormat& form : kOutputFormats) {
    if (form.name == name) return form;
    names.emplace_back(form.name);
  }
  fail(Errc::invalid_value, kWrite,
       text("format: got '", shown(name), "', expected one of ", join(names, ", "),
            did_you_mean(name, names)));
}

const OutputFormat& choose_format(const std::string& path,
                                  const std::optional<std::string>& format) {
  const std::string suffix = io::suffix_of(path);
  check_unpacked_name(kWrite, path);
  if (format) return find_format(*format);
  std::string list;
  for (const OutputFormat& form : kOutputFormats) {
    if (io::is_listed(form.suffixes, suffix)) return form;
    if (!form.suffixes.empty()) list += text(list.empty() ? "" : " ", form.suffixes);
  }
  fail(Errc::invalid_value, kWrite,
       text("path: got '", shown(path), "', expected a name that ends in one of ", list,
            ", or a format"));
}

// Rejects names that the format cannot hold. In a table, readers turn a quoted carriage return into
// a line feed, and a tab ends a cell.
void check_names(const Hierarchy& h, const OutputFormat& form) {
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    for (const std::string* one : {&h.nodes()[at(i)], &h.label(i)}) {
      if (read::stripped(*one).size() != one->size()) {
        refuse_name(*one, "one without white space around it, which readers take off");
      }
      if (one->find('\0') != std::string::npos) refuse_name(*one, "one without NULs");
      if (form.is_table() && one->find_first_of("\t\r") != std::string::npos)
        refuse_name(*one, "one without tabs and carriage returns, or another format, such as json");
    }
  }
}

bool holds_texts(const WriteOptions& options) {
  return options.layout == "edges" || options.layout == "concepts";
}

// Issues one warning that counts everything that the file omits.
void warn_of_losses(const Hierarchy& h, const OutputFormat& form, const WriteOptions& options,
                    StatementCounts left_out) {
  const bool has_edges = options.layout == "edges";
  if (!has_edges || form.name == "skos")
    left_out["weights"] =
        std::ranges::count_if(h.edges(), [](const Edge& e) { return e.weight != 1.0; });
  const bool has_notes = holds_texts(options) && !io::is_listed("dot newick", form.name);
  if (form.name != "skos") {
    count_left_out(h, has_notes, left_out);
    left_out["IRIs of ids with a declared prefix"] = count_declared_ids(h);
  }
  if (options.layout == "concepts")
    left_out["skos:topConceptOf of concepts with parents"] = count_inner_top_concepts(h);
  for (const auto& [kind, count] : statements_of(h).left_out) left_out[kind] += count;

  std::vector<std::string> items = describe_counts(left_out);
  const std::vector<std::string>& unused = HierarchyBuilder::report_of(h).unused_columns;
  if (form.name == "skos" && !unused.empty()) items.push_back(read::describe_unused(unused));
  if (items.empty()) return;
  const bool has_better = statements_of(h).traits.is_verbatim && form.name != "skos";
  warn_data(text("write: the file leaves out ", join(items, ", "),
                 has_better   ? ". SKOS keeps all statements"
                 : !has_notes ? ". A table of edges keeps weights and texts"
                              : ""));
}

// Readers limit the lengths of names, IRIs and lines, but accept at least this many bytes.
constexpr std::size_t kAlwaysReadable = 1000;

bool has_long_name(const Hierarchy& h) {
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    if (std::max(h.nodes()[at(i)].size(), h.label(i).size()) > kAlwaysReadable) return true;
  }
  return false;
}

// Refuses content that `read` would refuse for its long names. In SKOS, short names can add up to
// a long IRI.
void check_readable(const Hierarchy& h, const OutputFormat& form,
                    const std::function<void(const io::PutText&)>& content) {
  const bool is_columnar = form.is_table() && form.delimiter == 0, is_long = has_long_name(h);
  if (is_columnar || (!is_long && form.name != "skos")) return;
  std::string whole;
  content([&whole](std::string_view piece) { whole += piece; });
  const auto is_short = [](std::string_view line) { return line.size() <= kAlwaysReadable; };
  if (!is_long && std::ranges::all_of(io::split(whole, "\n"), is_short)) return;
  try {
    const std::string name = text("output", form.suffixes.substr(0, form.suffixes.find(' ')));
    const auto table = io::open_table("read", name, std::make_unique<io::TextBytes>(whole),
                                      read::table_options("read", {}));
    (void)read_table({"read", name}, *table, ReadOptions());
  } catch (const FormatError& error) {
    fail(Errc::invalid_value, kWrite,
         text("the file could not be read again, so shorten the names or write another format: ",
              error.what()));
  }
}

std::string whole_content(const Hierarchy& h, const OutputFormat& form, const WriteOptions& options,
                          const io::CsvStyle& style, StatementCounts& left_out) {
  if (!form.is_table())
    return form.text != nullptr ? form.text(h) : skos_text(h, options, left_out);
  const ResultTable table = h.table(options.layout);
  std::string csv = io::csv_text(table, style);
  if (holds_texts(options)) {
    if (const auto fault =
            find_table_fault(h, csv, options.layout == "edges", style.guard_formulas))
      fail(Errc::invalid_value, kWrite, *fault);
  }
  return form.delimiter != 0 ? std::move(csv) : columnar_bytes(table, csv, form.name);
}

}  // namespace

void check_options(const std::string& path, const std::optional<std::string>& format,
                   const WriteOptions& options) {
  const OutputFormat& form = choose_format(path, format);
  const auto check = [&](bool is_valid, const char* option, const char* formats) {
    require(is_valid, Errc::invalid_value, kWrite,
            text(option, " applies only to ", formats, ", not to ", form.name));
  };
  check_layout(options.layout);
  check(options.layout == "edges" || form.is_table(), "layout", "csv, tsv, parquet and feather");
  check(!options.byte_order_mark || form.delimiter != 0, "byte_order_mark", "csv and tsv");
  check(!options.base_iri || form.name == "skos", "base_iri", "skos");
  check(!options.language || form.name == "skos", "language", "skos");
  check(!options.iris || form.name == "skos", "iris", "skos");
  require(!options.iris || options.iris == "names" || options.iris == "paths", Errc::invalid_value,
          kWrite,
          text("iris: got '", shown(options.iris.value_or("")), "', expected 'names' or 'paths'"));
}

std::function<void(const io::PutText&)> prepare_content(const Hierarchy& h, const std::string& path,
                                                        const std::optional<std::string>& format,
                                                        const WriteOptions& options) {
  check_options(path, format, options);
  const OutputFormat& form = choose_format(path, format);
  check_names(h, form);
  const io::CsvStyle style{form.delimiter != 0 ? form.delimiter : ',',
                           form.delimiter != 0 && options.guard_formulas, put_cell};
  std::function<void(const io::PutText&)> out;
  StatementCounts left_out;
  if (form.delimiter != 0 && !holds_texts(options)) {
    out = std::bind_front(io::write_csv, h.table(options.layout), style);
  } else {
    out = [whole = whole_content(h, form, options, style, left_out)](const io::PutText& put) {
      put(whole);
    };
  }
  check_readable(h, form, out);
  warn_of_losses(h, form, options, std::move(left_out));
  if (!options.byte_order_mark) {
    return out;
  }
  return [content = std::move(out)](const io::PutText& put) {
    put("\xEF\xBB\xBF");
    content(put);
  };
}

void refuse_name(std::string_view name, std::string_view expected) {
  fail(Errc::invalid_value, kWrite, text("name: got '", shown(name), "', expected ", expected));
}

bool is_weighted(const Hierarchy& h) noexcept {
  return std::ranges::any_of(h.edges(), [](const Edge& e) { return e.weight != 1.0; });
}

}  // namespace write

void Hierarchy::write(const std::string& path, const std::optional<std::string>& format,
                      const WriteOptions& options) const {
  const auto content = write::prepare_content(*this, path, format, options);
  write_file(write::kWrite, path, [&](const PutBytes& put) {
    content([&](std::string_view piece) { put(std::as_bytes(std::span(piece))); });
  });
}

void Hierarchy::write(std::ostream& out, const std::string& format,
                      const WriteOptions& options) const {
  write(StreamPath(out), format, options);
}

std::string Hierarchy::write_text(const std::string& format, const WriteOptions& options) const {
  std::string out;
  write::prepare_content(*this, "", format,
                         options)([&out](std::string_view piece) { out += piece; });
  return out;
}

}  // namespace spiraltorch
