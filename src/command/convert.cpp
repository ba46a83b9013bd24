#include <memory>
#include <optional>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "hierarchy/write/formats.hpp"
#include "spiraltorch/base/text.hpp"

// `spiraltorch convert`: writes a hierarchy in another format.
namespace spiraltorch::command {
namespace {

constexpr const char* kForms =
    "{csv,tsv,json,jsontree,jsongraph,dot,graphml,newick,skos,parquet,feather}";

struct ConvertArguments {
  std::string in, out;
  std::optional<std::string> to{};
  WriteOptions options{};
  bool json = false;
  Reading reading{};
};

int convert(ConvertArguments& a) {
  a.options.guard_formulas = a.reading.options.guard_formulas;
  const bool piped = a.out == "-";
  if (piped && a.json)
    throw Usage("--json cannot be used when the hierarchy is written to standard output");
  if (piped && !a.to)
    throw Usage(text("--to is required for standard output: choose one of ", kForms));
  write::check_options(a.out, a.to, a.options);  // fail before the work starts
  const Hierarchy hierarchy = read_hierarchy(a.in, a.reading);
  if (piped) {
    write::prepare_content(hierarchy, a.out, a.to, a.options)(print);
    return kDone;
  }
  {
    const GracefulInterrupt graceful;
    hierarchy.write(a.out, a.to, a.options);
  }
  const std::size_t edges = hierarchy.edges().size();
  if (a.json) {
    print_json({{"out", absolute(a.out)},
                {"nodes", hierarchy.len()},
                {"edges", edges},
                {"hierarchy", report_of(hierarchy)}});
  } else {
    print(text(hierarchy.len(), " nodes, ", edges,
               edges == 1 ? " edge: " : " edges: ", printable(a.out), '\n'));
  }
  return kDone;
}

}  // namespace

void add_convert(Parser& parser) {
  const auto a = std::make_shared<ConvertArguments>();
  CLI::App& c = parser.add("convert", "convert a hierarchy to another file format",
                           {"convert taxonomy.obo taxonomy.csv --to-layout levels",
                            "convert staff.csv staff.json --columns name,manager",
                            "convert tree.nwk - --to dot | dot -Tsvg > tree.svg"},
                           [a] { return convert(*a); });
  parser.add_input(c, "in", "the hierarchy; - is standard input", a->in);
  parser.files()
      .piped_output(option(
          c, "out", "", "the output file, whose extension selects the format; - is standard output",
          a->out))
      ->required();
  option(c, "--to", kForms, "the output format, whatever the extension", a->to);
  option(c, "--to-layout", "{edges,levels,paths,closure,concepts}",
         "the rows and columns of a table", a->options.layout);
  option(c, "--base-iri", "IRI", "skos: precedes the names that are no IRIs", a->options.base_iri);
  option(c, "--iris", "{names,paths}", "skos: what names a node without an id", a->options.iris);
  option(c, "--to-language", "TAG", "skos: the language tag of the texts that have none",
         a->options.language);
  c.add_flag("--byte-order-mark", a->options.byte_order_mark,
             "csv and tsv: begin with a byte order mark, by which Excel recognises UTF-8");
  c.add_flag("--json", a->json, "print the results as JSON");
  add_reading(parser, c, a->reading);
  guard_output_too(c);
}

}  // namespace spiraltorch::command
