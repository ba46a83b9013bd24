#include <memory>
#include <optional>

#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/results.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/text.hpp"

// `spiraltorch eval`: the scores of an embedding.
namespace spiraltorch::command {
namespace {

struct EvalArguments {
  std::string embedding, edges, links;
  std::optional<std::int64_t> sample{};
  bool distances = false;
  bool only_parents = false;
  bool per_depth = false;
  bool json = false;
  Reading reading{};
  const CLI::App* command = nullptr;
};

// Prints figures of either kind.
template <class Evaluation>
void tell(const Evaluation& result, const Hierarchy& hierarchy, bool json) {
  check_interrupt();
  if (!json) {
    print_figures(result);
    return;
  }
  Json report = figures(result);
  report.set("hierarchy", report_of(hierarchy));
  print_json(report);
}

int eval(const EvalArguments& a) {
  if (a.distances && (a.per_depth || a.only_parents || !a.links.empty())) {
    throw Usage("--distances cannot be used with --links, --only-parents or --per-depth");
  }
  if (!a.links.empty() && a.sample) {
    throw Usage("--sample cannot be used with --links");
  }
  if (!a.links.empty() && a.only_parents) {
    throw Usage("--only-parents cannot be used with --links");
  }
  if (a.edges == "-" && a.links == "-")
    throw Usage("--links cannot read standard input, which is already in use");
  if (a.edges.empty() && a.links.empty())
    refuse_reading(*a.command, "its file after the embedding");
  const HierarchyEmbedding embedding = load(a.embedding);
  Reading reading = a.reading;
  reading.options.lengths |= a.distances;
  const Hierarchy hierarchy =
      a.edges.empty()
          ? stored_hierarchy(embedding, a.embedding,
                             text("spiraltorch eval ", path_word(a.embedding), " EDGES"))
          : read_hierarchy(a.edges, reading);
  if (a.distances) {
    tell(embedding.evaluate_distances(hierarchy, a.sample), hierarchy, a.json);
    return kDone;
  }
  const EmbeddingEvaluation result =
      a.links.empty()
          ? embedding.evaluate(hierarchy, a.sample, 0, a.only_parents ? "parents" : "ancestors")
          : embedding.evaluate_links(hierarchy, read_hierarchy(a.links, a.reading));
  tell(result, hierarchy, a.json);
  if (!a.per_depth || a.json) return kDone;
  std::string table = "depth      nodes      MAP  mean rank\n";
  for (const auto& [depth, level] : result.per_depth) {
    table += text(right(text(depth), 5), ' ', right(text(level.nodes), 10), ' ',
                  right(fixed(level.map, 4), 8), ' ', right(fixed(level.mean_rank, 4), 10), '\n');
  }
  print(table);
  return kDone;
}

}  // namespace

void add_use(Parser& parser) {
  const auto e = std::make_shared<EvalArguments>();
  CLI::App& eval_command = parser.add(
      "eval", "evaluate reconstruction or link prediction",
      {"eval tree.safetensors --per-depth", "eval tree.safetensors train.tsv --links test.tsv"},
      [e] { return eval(*e); });
  e->command = &eval_command;
  FileArguments& files = parser.files();
  files.input(option(eval_command, "embedding", "", "an embedding file", e->embedding, word))
      ->required();
  files.input(option(eval_command, "edges", "",
                     "the hierarchy (by default the stored one); - is standard input", e->edges,
                     word));
  files.input(option(eval_command, "--links", "PATH",
                     "evaluate link prediction on these held-out edges", e->links, word));
  eval_command.add_flag("--distances", e->distances, "evaluate the distortion of path lengths");
  eval_command.add_flag("--only-parents", e->only_parents,
                        "rank direct parents; other ancestors count as wrong");
  option(eval_command, "--sample", "N", "evaluate a random sample of N nodes", e->sample, whole);
  eval_command.add_flag("--per-depth", e->per_depth, "also print the scores for each depth");
  eval_command.add_flag("--json", e->json, "print the results as JSON");
  add_reading(parser, eval_command, e->reading);
}

}  // namespace spiraltorch::command
