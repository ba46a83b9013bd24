#include "io/formats.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "base/small_letters.hpp"
#include "io/columnar.hpp"
#include "io/csv.hpp"
#include "io/encoding.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/json_detection.hpp"
#include "io/json.hpp"
#include "io/lines.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "io/workbook.hpp"
#include "io/xml.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

using namespace std::string_view_literals;

std::unique_ptr<Table> open_csv(Opening o) {
  return std::make_unique<CsvTable>(o.lines(), o.options);
}

std::unique_ptr<Table> open_json(Opening o) {
  return std::make_unique<JsonTable>(o.op, o.path, std::move(o.bytes), o.options);
}

// Returns whether a text begins with a JSON object, or with a list of objects or lists. Other
// bracketed text, such as "[Term]", belongs to another format.
bool is_json(std::string_view head) {
  const auto first = [&head] {
    head.remove_prefix(std::min(head.find_first_not_of(" \t\r\n"), head.size()));
    return head.empty() ? '\0' : head[0];
  };
  const char opening = first();
  if (opening != '{' && opening != '[') return false;
  head.remove_prefix(1);
  const std::string_view after = opening == '{' ? "\"}" : "{[]\"";
  return after.find(first()) != std::string_view::npos;
}

template <const std::string_view& kBeginning>
bool begins_with(std::string_view head) {
  return head.starts_with(kBeginning);
}
constexpr std::string_view kZip = "PK\x03\x04"sv;
constexpr std::string_view kEmptyZip = "PK\x05\x06"sv;
constexpr std::string_view kParquet = "PAR1\x15"sv;  // "PAR1" alone is also a gene's name
constexpr std::string_view kArrowFile = "ARROW1\0"sv;
constexpr std::string_view kFeather = "FEA1\0"sv;
constexpr std::string_view kArrowStream = "\xFF\xFF\xFF\xFF"sv;
constexpr std::string_view kGedcom = "0 HEAD"sv;
constexpr std::string_view kPhyloXml = "phyloxml", kNeXml = "nexml";
constexpr std::string_view kOldOffice = "\xD0\xCF\x11\xE0"sv;
constexpr std::string_view kSqlite = "SQLite format 3\0"sv;
constexpr std::string_view kPdf = "%PDF-"sv;
constexpr std::string_view kNpy = "\x93NUMPY"sv;
constexpr std::string_view kSafetensors = "{\"__metadata__\""sv;

// bzip2 begins with "BZh9" and then the digits of pi, or of the square root of pi if it is empty.
bool is_bzip2(std::string_view head) {
  constexpr std::size_t kMark = 4;
  if (!head.starts_with("BZh") || head.size() < kMark) return false;
  head.remove_prefix(kMark);
  return head.starts_with("1AY&SY") || head.starts_with("\x17rE8P\x90");
}

bool declares_xml(std::string_view head) {
  return head.starts_with("<?xml") || head.starts_with("<!DOCTYPE");
}

bool is_xml(std::string_view head) { return !xml_root(head).empty() || declares_xml(head); }

template <const std::string_view& kRoot>
bool has_xml_root(std::string_view head) {
  const std::string root = xml_root(head);
  return XmlName(root).local == kRoot;
}

// Detects a workbook: a zip archive with the member names of Office Open XML.
bool is_workbook(std::string_view head) {
  return head.starts_with(kZip) && (head.find("xl/"sv) != std::string_view::npos ||
                                    head.find("[Content_Types].xml"sv) != std::string_view::npos);
}

// Detects safetensors, which begins with the header's length in eight bytes, followed by the
// header.
bool is_safetensors(std::string_view head) {
  return head.size() > 8 && head[7] == '\0' && head.substr(8).starts_with(kSafetensors);
}

// The magic "ustar" follows the first member's name, size and owner.
bool is_tar(std::string_view head) {
  constexpr std::size_t kMark = 257;
  return head.size() > kMark && head.substr(kMark).starts_with("ustar");
}

// Skips white space, and lines that begin with one of `words`.
std::string_view behind_lines(std::string_view head,
                              std::initializer_list<std::string_view> words) {
  for (;;) {
    head.remove_prefix(std::min(head.find_first_not_of(" \t\r\n"), head.size()));
    if (std::none_of(words.begin(), words.end(), [&](auto w) { return head.starts_with(w); })) {
      return head;
    }
    head.remove_prefix(std::min(head.find_first_of("\r\n"), head.size()));
  }
}

bool is_gml(std::string_view head) {
  constexpr std::string_view kWord = "graph";
  head = behind_lines(head, {"#", "Creator", "Version", "comment"});
  return head.starts_with(kWord) && behind_lines(head.substr(kWord.size()), {}).starts_with('[');
}

// Detects Pajek's format by a line such as "*Vertices 3", which may follow the network's name.
bool is_pajek(std::string_view head) {
  constexpr std::string_view kWord = "*vertices";
  head = behind_lines(head, {"%", "*Network", "*network"});
  if (small_letters(head.substr(0, kWord.size())) != kWord) return false;
  const std::string_view count = behind_lines(head.substr(kWord.size()), {});
  return !count.empty() && count[0] >= '0' && count[0] <= '9';
}

constexpr Format graph(std::string_view name, std::string_view title, std::string_view suffixes,
                       bool text, bool (*begins)(std::string_view),
                       std::unique_ptr<Table> (*open)(Opening)) {
  return {name, title, suffixes, text, begins, open, {}, true};
}

constexpr std::string_view kPhylogeny =
    "convert it to Newick, for example with Biopython's Phylo.convert";
constexpr std::string_view kDrawn = "save it as GraphML, GEXF or DOT";
constexpr std::array kFormats{
    Format{"xlsx", "an Excel workbook", ".xlsx .xlsm", false, is_workbook, open_workbook},
    Format{"xls", "an old Excel workbook, or one with a password", ".xls", false,
           begins_with<kOldOffice>, nullptr, "save it as .xlsx without one, or the sheet as CSV"},
    Format{"zip", "a zip archive", ".zip", false, begins_with<kZip>, open_archive},
    Format{"emptyzip", "an empty zip archive", "", false, begins_with<kEmptyZip>, nullptr,
           "pack the hierarchy again"},
    Format{"tar", "a tar archive", ".tar", false, is_tar, open_archive},
    Format{"bzip2", "a bzip2 file", ".bz2", false, is_bzip2, nullptr, "unpack it"},
    Format{"parquet", "a Parquet file", ".parquet .pq", false, begins_with<kParquet>,
           open_columnar},
    Format{"arrow", "an Arrow file", ".arrow", false, begins_with<kArrowFile>, open_columnar},
    Format{"arrowstream", "an Arrow stream", "", false, begins_with<kArrowStream>, open_columnar},
    Format{"feather", "a Feather file", ".feather", false, begins_with<kFeather>, open_columnar},
    Format{"sqlite", "an SQLite database", ".sqlite .db", false, begins_with<kSqlite>, nullptr,
           "export the table as CSV"},
    Format{"pdf", "a PDF document", ".pdf", false, begins_with<kPdf>, nullptr,
           "export its table as CSV"},
    Format{"npy", "a NumPy array", ".npy", false, begins_with<kNpy>, nullptr,
           "load it with NumPy and pass the array"},
    Format{"safetensors", "a file of tensors", ".safetensors", false, is_safetensors, nullptr,
           "give the table that it was made from"},
    graph("graphml", "a graph in GraphML", ".graphml", false, is_graphml, open_graphml),
    graph("gexf", "a graph in GEXF", ".gexf", false, is_gexf, open_gexf),
    graph("rdfxml", "RDF as XML", ".rdf .owl", false, is_rdf_xml, open_rdf_xml),
    graph("xmltree", "nested elements of XML", ".opml .mm", false, is_xml_tree, open_xml_tree),
    Format{"phyloxml", "a phyloXML document", "", false, has_xml_root<kPhyloXml>, nullptr,
           kPhylogeny},
    Format{"nexml", "a NeXML document", "", false, has_xml_root<kNeXml>, nullptr, kPhylogeny},
    Format{"xml", "an XML document", ".xml .html .svg", false, is_xml, nullptr,
           "export its table as CSV"},
    graph("jsonld", "RDF in JSON-LD", ".jsonld", true, is_json_ld, open_json_ld),
    graph("jsontree", "nested JSON", "", true, is_json_tree, open_json_tree),
    graph("jsongraph", "a graph in JSON", "", true, is_json_graph, open_json_graph),
    Format{"json", "JSON", ".json .jsonl .ndjson .jl", true, is_json, open_json},
    Format{"gml", "a graph in GML", ".gml", true, is_gml, nullptr, kDrawn},
    Format{"pajek", "a graph in Pajek format", ".net", true, is_pajek, nullptr, kDrawn},
    Format{"gedcom", "a GEDCOM file", ".ged", true, begins_with<kGedcom>, nullptr,
           "export the persons as CSV with the columns id, name, father and mother"},
    graph("obo", "an ontology in OBO format", ".obo", true, is_obo, open_obo),
    graph("turtle", "RDF in Turtle", ".ttl .nt .nq .n3 .trig", true, is_turtle, open_turtle),
    graph("newick", "a tree in Newick format", ".nwk .newick .tree .tre .nex .nexus", true,
          is_newick, open_newick),
    graph("dot", "a graph in DOT", ".dot .gv", true, is_dot, open_dot),
    Format{"yaml", "YAML", ".yaml .yml", true, is_yaml, open_yaml},
    graph("arrows", "names joined by arrows", "", true, is_arrows, open_arrows),
    graph("outline", "an outline", "", true, is_outline, open_outline),
    graph("paths", "paths, one a line", "", true, is_paths, open_paths),
    Format{"csv", "a table of text", ".csv .tsv .txt .tab .dmp", true, nullptr, open_csv}};

const Format* by_name(const char* op, std::string_view name) {
  // Accept "tsv" and "skos", the names under which `write` produces CSV and Turtle.
  if (name == "tsv" || name == "skos") name = name == "tsv" ? "csv" : "turtle";
  const auto* found = std::ranges::find_if(
      kFormats, [name](const Format& f) { return f.open != nullptr && f.name == name; });
  if (found != kFormats.end()) return found;
  std::string known;
  for (const Format& f : kFormats) {
    if (f.open != nullptr) known += text(known.empty() ? "" : ", ", f.name);
  }
  fail(Errc::invalid_value, op, text("format: got '", name, "', expected one of ", known));
}

// Returns whether a text begins with the header that `write` produces for a hierarchy's levels or
// paths. The rows of such a table could be mistaken for the path or arrow formats.
bool has_node_titles(std::string_view head) {
  std::string titles(head.substr(0, head.find_first_of("\r\n")));
  std::ranges::replace(titles, '\t', ',');
  if (titles.starts_with("id,label,")) titles.erase(titles.find("label,"), sizeof "label");
  return titles == "id,path" || titles.starts_with("id,level_1,level_2,");
}

// Returns whether a text begins like the JSON that `write` produces. For other texts, the format
// "json" means a table of records.
bool is_written_json(std::string_view head) {
  const std::string_view line = head.substr(0, head.find('\n'));
  return line.starts_with("{\"directed\":") || line.ends_with("\"children\":[");
}

// The first format that matches `head`, which is raw bytes or, with `is_text`, decoded text.
const Format* by_content(std::string_view head, bool is_text, bool graphs) {
  if (is_text && has_node_titles(head)) return nullptr;
  if (is_text && head.size() >= kHead) {
    const std::size_t last = head.find_last_of("\r\n");
    const bool long_line = last == std::string_view::npos || last < kHead / 2;
    if (!long_line) head = head.substr(0, last + 1);
  }
  const auto* found = std::find_if(kFormats.begin(), kFormats.end(), [&](const Format& f) {
    return f.text == is_text && f.begins != nullptr && (graphs || !f.graph) && f.begins(head);
  });
  return found == kFormats.end() ? nullptr : found;
}

const Format* by_suffix(std::string_view suffix, bool graphs) {
  const auto* found = std::find_if(kFormats.begin(), kFormats.end(), [&](const Format& f) {
    return f.text && f.open != nullptr && (graphs || !f.graph) && is_listed(f.suffixes, suffix);
  });
  return found == kFormats.end() ? nullptr : found;
}

void check_format(const char* op, const std::string& path, const Format& format, Errc code) {
  if (format.open != nullptr) return;
  throw FormatError(
      op, text(path, path.empty() ? "" : ": ", "cannot read ", format.title, ": ", format.instead),
      code);
}

// Detects the format of a text. Nested YAML also passes for lines of pairs, or for an outline,
// which it is only under the suffix of a text. Its comments may be headings, and its values may be
// parts of names, which must not get lost.
const Format* text_format(const char* op, const std::string& path, std::string_view head,
                          std::string_view suffix, const TableOptions& options) {
  const Format* found = by_content(head, true, options.graphs);
  const Format& other = found != nullptr ? *found : kFormats.back();
  const bool is_outline = other.name == "outline" && !is_listed(".txt .md .markdown .org", suffix);
  const bool has_brackets = options.graphs && is_listed("arrows csv", other.name) &&
                            (head.find(": [") != head.npos || head.find(": {") != head.npos);
  const NestedYaml yaml = is_outline || has_brackets ? find_nested_yaml(head) : NestedYaml::none;
  if (yaml == NestedYaml::none) return found;

  const bool has_headings = is_outline && (head.starts_with("# ") || head.find("\n#") != head.npos);
  if (yaml == NestedYaml::names && !has_headings) return by_name(op, "yaml");
  const auto option = [](std::string_view name) {
    return text("format='", name, "' (command: --format ", name, "; C++: {.format = \"", name,
                "\"})");
  };
  throw FormatError(op,
                    text(path, path.empty() ? "" : ": ", "the text may be YAML or ", other.title,
                         ". Pass ", option("yaml"), " or ", option(other.name)),
                    options.code);
}

// Rejects options that belong to another format. YAML is checked as JSON, to which it is converted.
void check_options(const char* op, const Format& format, const TableOptions& options) {
  if (is_listed("zip tar", format.name)) return;
  const auto check = [&](bool is_given, std::string_view option, std::string_view names) {
    if (!is_given || is_listed(names, format.name)) return;
    fail(Errc::invalid_value, op, text(option, " has no meaning for ", format.title));
  };
  const TableOptions::Keys& keys = options.keys;
  check(!keys.children.empty(), "children", "jsontree yaml xmltree");
  check(format.graph && !keys.id.empty(), "id", "jsontree xmltree");
  check(format.graph && !keys.label.empty(), "label", "jsontree");
  check(format.graph && !options.language.empty(), "language", "turtle rdfxml jsonld");
  check(options.quote.value_or('"') != '"', "quotechar", "csv");
}

}  // namespace

std::span<const Format> formats() { return kFormats; }

std::string suffix_of(std::string_view path) {
  path = path.substr(path.find_last_of("/\\") + 1);
  return small_letters(path.substr(std::min(path.rfind('.'), path.size())));
}

bool has_parts(std::string_view head) { return head.starts_with(kZip) || is_tar(head); }

const Format& json_format(const char* op, std::string_view head, const TableOptions& options) {
  const Format* found = by_content(head.substr(0, kHead), true, options.graphs);
  if (found == nullptr || !found->name.starts_with("json")) found = by_name(op, "json");
  if (!options.keys.children.empty()) found = by_name(op, "jsontree");
  check_options(op, *found, options);
  return *found;
}

std::unique_ptr<Table> open_table(const char* op, const std::string& path,
                                  const TableOptions& options) {
  return open_table(op, path, open_file(op, path), options);
}

std::unique_ptr<Table> open_table(const char* op, const std::string& path,
                                  std::unique_ptr<ByteSource> from, const TableOptions& options) {
  const std::string suffix = suffix_of(without_packing(path));
  const Format* named = by_suffix(suffix, options.graphs);
  // The suffixes .txt, .csv and .tree are used for many formats, so detect these files by content.
  const bool is_vague = named == &kFormats.back() || is_listed(".tree .tre", suffix);
  const Format* format = options.format ? by_name(op, *options.format) : is_vague ? nullptr : named;
  auto bytes = std::make_unique<Lookahead>(unpacked(op, path, std::move(from)));
  const std::string_view head = bytes->ahead(kHead);
  const Format* found = by_content(head, false, options.graphs);
  // A text format may look like XML at first, as "<s> <p> <o> ." does.
  if (format != nullptr && format->text && !declares_xml(head) && is_xml(head)) found = nullptr;
  // With `children`, XML is a tree even if no element nests in itself.
  if (found != nullptr && found->name == "xml" && options.graphs &&
      !options.keys.children.empty()) {
    found = by_name(op, "xmltree");
  }
  if (found != nullptr) check_format(op, path, *found, options.code);
  // For an archive, an explicit format applies to its members.
  const bool holds_tables =
      found != nullptr &&
      (found->open == open_archive || found->open == open_workbook || found->open == open_columnar);
  if (found != nullptr && (!options.format || holds_tables)) format = found;
  if (format == nullptr || format->text) {
    bytes = std::make_unique<Lookahead>(
        decoded(op, path, std::move(bytes), options.encoding, options.code));
    const bool is_named_json = format != nullptr && format->name == "json" &&
                               (!options.format || is_written_json(bytes->ahead(kHead)));
    if (format == nullptr) format = text_format(op, path, bytes->ahead(kHead), suffix, options);
    // The options that choose between a tree and a graph of names apply to YAML too.
    if (format != nullptr && is_listed("jsontree jsongraph", format->name) &&
        !begins_json(bytes->ahead(kHead))) {
      auto json = std::make_unique<OwnedBytes>(yaml_as_json(op, path, all_bytes(*bytes)));
      bytes = std::make_unique<Lookahead>(std::move(json));
    }
    const bool has_children =
        !options.keys.children.empty() && format != nullptr && format->name.starts_with("json");
    if (is_named_json || has_children) format = &json_format(op, bytes->ahead(kHead), options);
    if (format == nullptr) format = named != nullptr ? named : &kFormats.back();
    check_format(op, path, *format, options.code);
  }
  check_options(op, *format, options);
  TableOptions own = options;
  if (options.format == "tsv" && !own.delimiter) own.delimiter = '\t';
  return format->open({op, path, std::move(bytes), own, format->title});
}

}  // namespace spiraltorch::io
