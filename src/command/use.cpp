#include <memory>
#include <optional>

#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "io/word_list.hpp"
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
  PathColumns columns{};
  EncoderChoice encoder{};
  const CLI::App* command = nullptr;
};

// Prints the metrics of either kind of evaluation.
template <class Evaluation>
void tell(const Evaluation& result, const Hierarchy& hierarchy, bool json) {
  check_interrupt();
  if (!json) return print_figures(result);
  Json report = figures(result);
  report.set("hierarchy", report_of(hierarchy));
  print_json(report);
}

// Refuses the options that are for the other kind of model.
void check_kind(const CLI::App& command, bool of_classifier) {
  constexpr std::string_view kCommon =
      "embedding edges --json --quiet --delimiter --encoding --part --header";
  for (const CLI::Option* given : command.get_options()) {
    if (given->count() == 0 || io::is_listed(kCommon, given->get_name())) continue;
    const std::string& group = given->get_group();
    if ((group == kClassifying || group == kEncoding) == of_classifier) continue;
    throw Usage(text(given->get_name(), " cannot be used with ",
                     of_classifier ? "a classifier" : "an embedding"));
  }
}

int eval(const EvalArguments& a) {
  check_kind(*a.command, is_classifier(a.embedding));
  if (is_classifier(a.embedding)) {
    const ReadOptions& read = a.reading.options;
    return eval_classifier(a.embedding, a.edges,
                           {.text = a.columns.text,
                            .label = a.columns.label,
                            .delimiter = read.delimiter,
                            .encoding = read.encoding,
                            .part = read.part,
                            .header = read.header.value_or(true)},
                           a.encoder, a.json);
  }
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
  CLI::App& c = parser.add(
      "eval", "evaluate an embedding or a text classifier",
      {"eval tree.safetensors --per-depth", "eval tree.safetensors train.tsv --links test.tsv",
       "eval classifier.safetensors test.csv"},
      [e] { return eval(*e); });
  e->command = &c;
  FileArguments& files = parser.files();
  parser.add_input(c, "embedding", "an embedding or a classifier", e->embedding);
  files.input(option(c, "edges", "",
                     "the hierarchy, by default the stored one; for a classifier, the labelled "
                     "test texts; - is standard input",
                     e->edges));
  files.input(
      option(c, "--links", "PATH", "evaluate link prediction on these held-out edges", e->links));
  c.add_flag("--distances", e->distances, "evaluate the distortion of path lengths");
  c.add_flag("--only-parents", e->only_parents,
             "rank direct parents; other ancestors count as wrong");
  option(c, "--sample", "N", "evaluate a random sample of N nodes", e->sample, whole);
  c.add_flag("--per-depth", e->per_depth, "also print the scores for each depth");
  c.add_flag("--json", e->json, "print the results as JSON");
  option(c, "--text", "COLUMNS", "the text columns (those of the training)", e->columns.text, words)
      ->group(kClassifying);
  option(c, "--label", "COLUMNS", "the label columns (those of the training)", e->columns.label,
         words)
      ->group(kClassifying);
  add_encoder(c, e->encoder);
  add_reading(parser, c, e->reading);
}

}  // namespace spiraltorch::command
