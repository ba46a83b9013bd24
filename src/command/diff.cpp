#include "spiraltorch/hierarchy/diff.hpp"

#include <memory>

#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "spiraltorch/view/view.hpp"

// `spiraltorch diff`: what changed between two versions of a hierarchy.
namespace spiraltorch::command {
namespace {

struct DiffArguments {
  std::string older, newer, view;
  bool json = false, csv = false, exit_code = false;
  Reading reading{};
};

int diff(const DiffArguments& a, const CLI::App& command) {
  if (a.json && a.csv) throw Usage("--csv cannot be used with --json");
  if (a.older == "-" && a.newer == "-") throw Usage("only one version can be standard input");
  if (is_embedding(a.older) && is_embedding(a.newer)) refuse_reading(command, "a hierarchy's file");
  const auto read = [&](const std::string& path) {
    return is_embedding(path)
               ? stored_hierarchy(load(path), path, "give it in place of the embedding")
               : read_hierarchy(path, a.reading);
  };
  const Hierarchy older = read(a.older);
  const HierarchyDiff found = older.diff(read(a.newer));
  if (!a.view.empty()) write_view(found, a.view);
  a.json ? print_json(Json::parse(found.json()))
         : print(a.csv ? found.csv(a.reading.options.guard_formulas) : found.text());
  note(found.summary() + '\n');
  return a.exit_code && !found.empty() ? kFailed : kDone;
}

}  // namespace

void add_diff(Parser& parser) {
  const auto a = std::make_shared<DiffArguments>();
  CLI::App& c =
      parser.add("diff", "list the added, removed, moved and renamed nodes of a hierarchy",
                 {"diff v1.csv v2.csv", "diff v1.csv v2.csv --view changes.html"},
                 [a, &parser] { return diff(*a, *find_command(parser.program(), "diff")); });
  parser.add_input(c, "old", "a hierarchy or an embedding", a->older);
  parser.add_input(c, "new", "its newer version", a->newer);
  parser.files().output(
      option(c, "--view", "PATH", "also show the changes in this HTML page", a->view),
      ".html .htm");
  c.add_flag("--csv", a->csv, "print the changes as CSV");
  c.add_flag("--json", a->json, "print the changes as JSON");
  c.add_flag("--exit-code", a->exit_code, "exit with 1 if anything changed");
  add_reading(parser, c, a->reading);
  guard_output_too(c);
}

}  // namespace spiraltorch::command
