#include "spiraltorch/view/view.hpp"

#include <memory>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/text.hpp"
#include "view/data.hpp"

// `spiraltorch view`: visualises an embedding, or a hierarchy that is not embedded yet.
namespace spiraltorch::command {
namespace {

struct ViewArguments {
  std::string embedding, out, edges, beside;
  ViewOptions shown{};
  bool no_hierarchy = false;
  bool json = false;
  Reading reading{};
  const CLI::App* command = nullptr;
};

// The displayed columns come from the hierarchy's own table, unless --table names another.
void find_table(ViewArguments& a, bool drawn) {
  const ViewColumns& c = a.shown.columns;
  const bool any = c.link || c.image || c.text || c.colour || c.size;
  if (!any && !a.shown.table.empty()) {
    throw Usage("--table needs a column to show: add --link, --image, --text, --colour or --size");
  }
  if (!any || !a.shown.table.empty()) return;
  a.shown.table = drawn ? a.embedding : a.edges;
  a.shown.reading = a.reading.options;
  if (a.shown.table == "-" || a.shown.table.empty()) {
    throw Usage("these columns need a table: add --table");
  }
}

int view(ViewArguments& a, const FileArguments& files) {
  const bool drawn = a.edges.empty() && !is_embedding(a.embedding);
  if (!drawn && a.edges.empty()) {
    refuse_reading(*a.command, "--edges", true);
    a.shown.language = a.reading.options.language;
  }
  if (a.no_hierarchy && (drawn || !a.edges.empty())) {
    throw Usage("--no-hierarchy needs an embedding, and cannot be used with --edges");
  }
  if (drawn && !a.beside.empty()) {
    throw Usage("--beside needs two embeddings, not a hierarchy");
  }
  find_table(a, drawn);
  if (a.out.empty()) {
    a.out = default_out(a.embedding, ".html", "content=\"SpiralTorch\"");
    files.check(*a.command, a.out);
  }
  check_out(a.out);
  std::shared_ptr<const Hierarchy> hierarchy;
  if (drawn || !a.edges.empty()) {
    hierarchy =
        std::make_shared<Hierarchy>(read_hierarchy(drawn ? a.embedding : a.edges, a.reading));
  }
  const auto load_shown = [&a](const std::string& path) {
    return a.no_hierarchy ? load(path).without_hierarchy() : load(path);
  };
  std::optional<HierarchyEmbedding> embedding, beside;
  if (!drawn) embedding = load_shown(a.embedding);
  if (!a.beside.empty()) beside = load_shown(a.beside);
  a.shown.hierarchy = hierarchy.get();
  if (!hierarchy) hierarchy = detail::default_hierarchy(*embedding);
  a.shown.beside = beside ? &*beside : nullptr;
  {
    const GracefulInterrupt graceful;
    if (drawn) {
      write_view(*hierarchy, a.out, a.shown);
    } else {
      write_view(*embedding, a.out, a.shown);
    }
  }
  const std::int64_t nodes = drawn ? hierarchy->size() : embedding->size();
  const std::size_t edges = hierarchy ? hierarchy->edges().size() : 0;
  if (a.json) {
    Json report{{"out", absolute(a.out)},
                {"nodes", nodes},
                {"dim", drawn ? 2 : embedding->options().dim},
                {"edges", edges}};
    if (hierarchy) report.set("hierarchy", report_of(*hierarchy));
    print_json(report);
  } else {
    print(text(nodes, " nodes, ", edges, " edges: ", printable(a.out), '\n'));
  }
  return kDone;
}

}  // namespace

void add_view(Parser& parser) {
  const auto a = std::make_shared<ViewArguments>();
  FileArguments& files = parser.files();
  CLI::App& c = parser.add(
      "view", "visualise a hierarchy or an embedding as an interactive HTML page",
      {"view tree.csv", "view staff.csv --columns name,manager -o staff.html --title Staff",
       "view staff.csv --colour team --size salary --link page",
       "view tree.safetensors -o tree.html"},
      [a, &files] { return view(*a, files); });
  a->command = &c;
  parser.add_input(c, "embedding",
                   "an embedding or a hierarchy; - is a hierarchy on standard input", a->embedding);
  files.output(
      option(c, "--out", "PATH",
             "the output file (by default the input's name with .html, in this folder)", a->out),
      ".html .htm");
  files.input(
      option(c, "--edges", "PATH", "the hierarchy to draw (by default the stored one)", a->edges));
  c.add_flag("--no-hierarchy", a->no_hierarchy, "draw the points alone, as a projection");
  option(c, "--title", "TEXT", "the page's title (by default its file name)", a->shown.title);
  c.add_flag("--json", a->json, "print the results as JSON");
  const auto show = [&c](const char* name, const char* value, const char* help, auto& into) {
    return option(c, name, value, help, into)->group(kShown);
  };
  ViewColumns& columns = a->shown.columns;
  show("--colour,--color", "COLUMN", "a column of categories, numbers or colours such as #2b6fdb",
       columns.colour);
  show("--size", "COLUMN", "a numeric column for the size of the dots", columns.size);
  show("--text", "COLUMN", "a column of texts for the details panel", columns.text);
  show("--link", "COLUMN", "a column of links for the details panel", columns.link);
  show("--image", "COLUMN", "a column of image URLs, which the page loads", columns.image);
  files.input(show("--table", "PATH",
                   "the table with these columns (by default the hierarchy's file)",
                   a->shown.table));
  files.input(show("--beside", "PATH", "a second embedding, shown side by side", a->beside));
  add_reading(parser, c, a->reading);
}

}  // namespace spiraltorch::command
