#include <algorithm>
#include <memory>
#include <optional>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/reading_record.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

// `spiraltorch extend`: updates an embedding after its hierarchy has changed.
namespace spiraltorch::command {
namespace {

struct ExtendArguments {
  std::string embedding, edges, before, out;
  std::string refine = EmbeddingRefine::none;
  std::optional<std::int64_t> epochs{};
  std::optional<bool> hierarchy{};
  bool add = false;
  bool allow_removal = false;
  bool json = false;
  Reading reading{};
};

// Replaces the embedding's record of its nodes' ancestors with the hierarchy of --before.
void remind(HierarchyEmbedding& embedding, const ExtendArguments& a, const std::string& record) {
  const Hierarchy before = read_as_recorded(a.before, a.reading, record, embedding).hierarchy;
  say_what_was_read(a.before, before);
  embedding = embedding.without_hierarchy();
  const EmbeddingGrowth other = embedding.extend(before);
  if (other.added.empty() && other.removed.empty()) return;
  throw Failure(text("--before: got a hierarchy with ", other.added.size(), " other nodes and ",
                     other.removed.size(), " missing ones, expected that of the embedding"));
}

// Guards against a wrong file, or one with only the new rows, which would discard trained nodes.
void check_removal(const ExtendArguments& a, std::int64_t removed, std::int64_t before) {
  if (a.allow_removal || 2 * removed <= before) return;
  const bool in_place = a.out.empty() || is_same_file(a.out, a.embedding);
  if (!in_place && removed < before) return;
  throw Failure(text("'", a.edges, "': got ", removed == before ? "none" : text(before - removed),
                     " of the embedding's ", before,
                     " nodes, expected its whole hierarchy as it is now (--add takes new rows "
                     "alone, --allow-removal removes the other nodes)"));
}

int extend(const ExtendArguments& a) {
  if (a.add && a.allow_removal)
    warn_usage("--allow-removal is ignored with --add, which removes no node");
  if (a.edges == "-" && a.before == "-") {
    throw Usage("--before cannot read standard input, which is already in use");
  }
  const std::string& out = a.out.empty() ? a.embedding : a.out;
  check_out(out);
  HierarchyEmbedding embedding = load(a.embedding);
  const EmbeddingSaveOptions saved = updated_parts(a.embedding, embedding, a.hierarchy);
  const std::string record = stored_reading_record(a.embedding);
  if (!a.before.empty()) remind(embedding, a, record);
  const auto [hierarchy, new_record] = read_as_recorded(a.edges, a.reading, record, embedding);
  say_what_was_read(a.edges, hierarchy);
  const std::int64_t before = embedding.size();
  const EmbeddingGrowth growth = embedding.extend(hierarchy, {a.refine, a.epochs, a.add});
  check_interrupt();
  check_removal(a, std::ssize(growth.removed), before);
  if (saved.hierarchy && !embedding.hierarchy()) {
    warn_usage(
        "--hierarchy is ignored: with --add the former edges are unknown (--before gives them)");
  }
  // A file of only new rows does not say how the whole hierarchy is read.
  save_with_record(embedding, out, saved, a.add ? record : new_record);
  note(text(growth.added.size(), growth.added.size() == 1 ? " node added, " : " nodes added, ",
            growth.removed.size(), " removed, ", growth.moved.size(), " moved, now ",
            embedding.size(), ": ", printable(out), '\n'));
  if (!a.json) return kDone;
  print_json({{"out", out},
              {"nodes", embedding.size()},
              {"added", growth.added},
              {"removed", growth.removed},
              {"moved", growth.moved},
              {"hierarchy", report_of(hierarchy)}});
  return kDone;
}

}  // namespace

void add_extend(Parser& parser) {
  const auto a = std::make_shared<ExtendArguments>();
  CLI::App& c =
      parser.add("extend", "add new nodes to an embedding without retraining",
                 {"extend tree.safetensors tree.csv", "extend tree.safetensors new_rows.csv --add",
                  "extend tree.safetensors new.csv --refine near"},
                 [a] { return extend(*a); });
  FileArguments& files = parser.files();
  files.updated(option(c, "embedding", "", "an embedding file", a->embedding))->required();
  parser.add_input(c, "edges", "the whole current hierarchy; - is standard input", a->edges);
  files.output(
      option(c, "--out", "PATH", "the output file (by default the embedding is updated)", a->out),
      kSafetensors);
  files.input(option(
      c, "--before", "PATH",
      "the former hierarchy (by default the stored one); nodes whose ancestors changed are moved",
      a->before));
  c.add_flag("--add", a->add, "the file has only new rows; no node is removed");
  c.add_flag("--allow-removal", a->allow_removal, "continue even if most nodes are removed");
  option(c, "--refine", "none|near|all", "which existing points may move (none)", a->refine);
  option(c, "--epochs", "N", "passes of --refine (3)", a->epochs, whole);
  add_hierarchy_flag(c, "store the hierarchy in the file (if it had one)", a->hierarchy);
  c.add_flag("--json", a->json, "print the results as JSON");
  add_reading(parser, c, a->reading);
}

}  // namespace spiraltorch::command
