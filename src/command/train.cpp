#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/progress.hpp"
#include "command/reading.hpp"
#include "command/reading_record.hpp"
#include "command/values.hpp"
#include "embed/goal.hpp"
#include "embed/options_json.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/construction.hpp"
#include "spiraltorch/embed/detail.hpp"
#include "spiraltorch/embed/report.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// `spiraltorch embed`: training, its checkpoints and its interruption.
namespace spiraltorch::command {
namespace {

struct EmbedArguments {
  std::string edges, out, resume;
  Interval every{};
  std::optional<std::int64_t> dim = EmbeddingOptions().dim;  // nullopt: chosen by comparison
  std::optional<bool> hierarchy{};
  EmbeddingSaveOptions saved{};
  bool evaluate = false;
  bool report = false;
  bool json = false;
  EmbeddingOptions options{.method = EmbeddingMethod::automatic};
  Reading reading{};
  std::string record{};  // of the reading options, for `extend`
  const CLI::App* command = nullptr;
};

constexpr const char* kModel = "model and training; defaults depend on the number of nodes";

// The function that parses an option of this type.
template <class T>
auto parser_for(const T&) {
  if constexpr (std::is_same_v<T, std::string>) return word;
  if constexpr (std::is_same_v<T, double>) return real;
  if constexpr (std::is_same_v<T, std::int64_t>) return whole;
  if constexpr (std::is_same_v<T, std::uint64_t>) return seed;
  if constexpr (std::is_same_v<T, int>) return threads;
}

template <class T>
auto parser_for(const std::optional<T>&) {
  return parser_for(T{});
}

std::string init_word(const std::string& given) {
  if (given == "tree" || given == "uniform") return given;
  throw Usage(text("got '", given, "', expected tree or uniform"));
}

std::string flag_name(std::string name) {
  std::ranges::replace(name, '_', '-');
  return name;
}

template <class T>
CLI::Option* add_model_option(CLI::App& c, const detail::EmbeddingOptionField<T>& field,
                              EmbedArguments& a) {
  const std::string name = flag_name(field.name);
  std::string help = field.description;
  T& into = a.options.*field.member;
  if constexpr (std::is_same_v<T, bool>) {
    return c.add_flag(text("--", name, ",!--no-", name), into, help + (into ? " (yes)" : " (no)"));
  } else {
    if constexpr (!requires { into.has_value(); }) help += text(" (", into, ')');
    if (name == "dim") {
      return option(
          c, "--dim", "N|auto",
          help + "; auto: the smallest exact dimension, or else the smallest adequate one", a.dim,
          whole_or_auto);
    }
    auto parse = parser_for(into);
    if constexpr (std::is_same_v<T, std::string>) {
      if (name == "init") parse = init_word;
    }
    return option(c, "--" + name, field.value_name, help, into, parse);
  }
}

// Whether a training option was given. This is checked here because the library cannot distinguish
// an explicit value from a default.
bool requests_training(const CLI::App& command) {
  bool out = command.count("--checkpoint-every") > 0;
  detail::for_each_embedding_option([&](const auto& field) {
    out = out || (field.is_for_training() && command.count("--" + flag_name(field.name)) > 0);
  });
  return out;
}

HierarchyEmbedding new_embedding(EmbedArguments& a) {
  if (a.edges.empty()) throw Usage("edges is required");
  if (a.out.empty()) a.out = default_out(a.edges, kSafetensors, "\"spiraltorch.embedding/");
  a.saved.hierarchy = a.hierarchy.value_or(true);
  if (a.dim) a.options.dim = *a.dim;
  if (a.command->count("--method") == 0 && requests_training(*a.command)) {
    a.options.method = EmbeddingMethod::train;
  }
  if (a.options.method == EmbeddingMethod::construct) {
    warn_if_given(*a.command, "--checkpoint-every", "with --method construct");
  }
  // Warn here, because the library cannot tell an explicit "papers" objective from the default.
  const std::string& goal = a.options.goal;
  if (a.options.objective == "papers" &&
      (goal == "parent" || goal == "links" || goal == "distances")) {
    warn_if_given(*a.command, "--objective", text("with --goal ", goal));
  }
  if (!a.dim && a.options.goal == "distances") {
    throw Usage(
        "--dim auto cannot be used with --goal distances, because it compares ranks of ancestors");
  }
  try {
    return HierarchyEmbedding(a.options);
  } catch (const Error& e) {
    throw Usage(e.what());
  }
}

// Loads the checkpoint of --resume, which keeps its options.
HierarchyEmbedding load_checkpoint(EmbedArguments& a) {
  std::string fixed;
  for (const CLI::Option* option : a.command->get_options()) {
    const std::string name = names_of(*option).empty() ? "" : names_of(*option).front();
    if (option->get_group() != kModel || option->count() == 0 || name == "--threads") continue;
    fixed += (fixed.empty() ? "" : ", ") + name;
  }
  if (!fixed.empty()) {
    throw Usage(
        text("these options cannot be used with --resume, which keeps the stored ones: ", fixed));
  }
  if (a.out.empty()) a.out = a.resume;
  if (a.edges.empty()) refuse_reading(*a.command, "its file after embed");
  HierarchyEmbedding out = load_silently(a.resume);
  a.saved = updated_parts(a.resume, out, a.hierarchy);
  if (a.options.threads) set_thread_count(*a.options.threads);
  return out;
}

Json results(const EmbedArguments& a, const Hierarchy& hierarchy,
             const HierarchyEmbedding& embedding, const Training& training) {
  const std::optional<std::int64_t> exact = embedding.exact_nodes();
  const bool ran = training.epochs > 0 && !exact;
  return {{"out", absolute(a.out)},
          {"nodes", embedding.names().size()},
          {"finished", training.finished},
          {"epochs", embedding.epochs_done()},
          {"exact_nodes", exact ? Json(*exact) : Json()},
          {"seconds", training.seconds},
          {"loss", ran ? Json(training.last.loss) : Json()},
          {"pairs_per_second", ran ? Json(training.last.pairs_per_second) : Json()},
          {"options", all_options_json(embedding.options())},
          {"hierarchy", report_of(hierarchy)}};
}

// Ctrl-C ends the training. The embedding is then saved as it is, even if Ctrl-C is pressed again.
Training train_and_save(const EmbedArguments& a, const Hierarchy& hierarchy,
                        HierarchyEmbedding& embedding) {
  const GracefulInterrupt graceful;
  using Clock = std::chrono::steady_clock;
  const auto checkpoint = [&, saved = Clock::now()](std::int64_t epoch) mutable {
    const std::chrono::duration<double> since = Clock::now() - saved;
    const bool by_time = a.every.seconds > 0 && since.count() >= a.every.seconds;
    if (!by_time && (a.every.epochs == 0 || epoch % a.every.epochs != 0)) return;
    save_with_record(embedding, a.out, {.hierarchy = a.saved.hierarchy}, a.record);
    saved = Clock::now();
  };
  const Training out = train(embedding, hierarchy, !a.resume.empty(), checkpoint);
  const NoInterrupt while_saving;
  save_with_record(embedding, a.out, a.saved, a.record);
  return out;
}

// Chooses and prints the smallest dimension that scores nearly as well as the best. A sample would
// underestimate it: 2,000 of WordNet's nouns need 3 dimensions, but all of them need 20. So for a
// large hierarchy, only the default and one larger dimension are compared.
std::int64_t chosen_dim(EmbeddingOptions options, const Hierarchy& hierarchy) {
  if (constructs(options)) {
    const ProgressScope scope(shown_calls());
    if (const auto dim = smallest_exact_dim(hierarchy, options)) {
      note(text("--dim auto: ", *dim, ", the fewest dimensions in which every node is exact\n"));
      return *dim;
    }
  }
  constexpr std::int64_t kWhole = 5000;  // this many nodes train in a few seconds
  SettingsToCompare settings{.objectives = {options.objective}, .sample = kWhole};
  if (hierarchy.len() > kWhole) settings.dims = {EmbeddingOptions().dim, 20};
  options.dim = settings.dims.front();
  std::string dims;
  for (const std::int64_t dim : settings.dims) dims += text(dims.empty() ? "" : ", ", dim);
  note(text("--dim auto: trying ", dims,
            constructs(options) ? " dimensions or more\n" : " dimensions\n"));
  const SettingsComparison tried =
      constructs(options)
          ? compare_alternatives(hierarchy, options, compared_nodes(options), 0, shown_progress())
          : compare_settings(hierarchy, options, settings, shown_progress());
  check_interrupt();
  if (!tried.finished) throw ReaderGone();
  const std::string objective = tried.settings.front().objective;
  const std::int64_t dim = tried.smallest_dim(objective);
  std::string compared;
  for (const ComparedSetting& s : tried.settings) {
    if (s.objective != objective) continue;
    compared += text(compared.empty() ? "" : ", ", s.dim, ": ", fixed(s.map, 3));
  }
  note(text("--dim auto: ", dim, "; MAP by dimensions on ", tried.sampled ? "a sample of " : "",
            grouped(static_cast<double>(tried.nodes)), " nodes: ", compared, '\n'));
  return dim;
}

// Reads the hierarchy and trains. Ctrl-C ends the command at once while there is nothing to save.
// After the first line of output about the training, it ends the training and saves a checkpoint.
std::pair<Hierarchy, Training> read_and_train(EmbedArguments& a, HierarchyEmbedding& embedding) {
  const Unsaved nothing_saved_yet;
  a.record =
      a.resume.empty() ? reading_record(a.edges, a.reading) : stored_reading_record(a.resume);
  a.reading.options.lengths |= embedding.options().goal == "distances";
  Hierarchy hierarchy =
      a.edges.empty()
          ? stored_hierarchy(embedding, a.resume,
                             text("spiraltorch embed EDGES --resume ", path_word(a.resume)))
          : read_silently(a.edges, a.reading);
  const bool chooses = a.resume.empty() && !a.dim;
  if (chooses) {
    say_what_was_read(a.edges, hierarchy);
    a.options.dim = chosen_dim(a.options, hierarchy);
    embedding = HierarchyEmbedding(a.options);
  }
  const GracefulInterrupt graceful;
  if (!chooses) say_what_was_read(a.edges.empty() ? a.resume : a.edges, hierarchy);
  Training training = train_and_save(a, hierarchy, embedding);
  return {std::move(hierarchy), training};
}

// Reports where the embedding is weak, and then how other settings would score (except for
// distances). The first part is printed before the second is measured.
void report(const HierarchyEmbedding& embedding, const Hierarchy& hierarchy, Json* into) {
  EmbeddingReport found = embedding_report(embedding, hierarchy, {.compare = false});
  check_interrupt();
  if (into == nullptr) print(found.text());
  if (has_alternatives(embedding)) {
    note("--report: trying other settings\n");
    found.comparison = compare_alternatives(
        hierarchy, embedding.options(), compared_nodes(embedding.options()), 0, shown_progress());
    check_interrupt();
    if (!found.comparison->finished) throw ReaderGone();
    if (into == nullptr) print('\n' + found.comparison->text());
  }
  if (into != nullptr) into->set("report", Json::parse(found.json()));
}

int embed(EmbedArguments& a, const FileArguments& files) {
  HierarchyEmbedding embedding = a.resume.empty() ? new_embedding(a) : load_checkpoint(a);
  if (a.resume.empty() && a.command->count("--out") == 0) files.check(*a.command, a.out);
  check_out(a.out);
  const auto [hierarchy, training] = read_and_train(a, embedding);
  if (training.finished) check_interrupt();

  // After Ctrl-C, the results and the command to resume are still printed.
  std::optional<NoInterrupt> while_reporting;
  if (training.interrupted) while_reporting.emplace();
  Json facts = results(a, hierarchy, embedding, training);
  if (!training.finished) {
    if (a.json) print_json(facts);
    if (!training.interrupted) throw ReaderGone();
    std::string source;
    if (!a.saved.hierarchy) {
      source = a.edges.empty() ? " EDGES" : ' ' + path_word(a.edges) + typed_reading(*a.command);
    }
    alert(printable(text("interrupted; resume with: spiraltorch embed", source, " --resume ",
                         path_word(a.out))) +
          '\n');
    return kInterrupted;
  }
  const std::optional<std::int64_t> exact = embedding.exact_nodes();
  note(text(
      embedding.names().size(), " nodes in ", embedding.options().dim, " dimensions, ",
      exact ? text(*exact, " exact by construction, ") : text(embedding.epochs_done(), " epochs, "),
      fixed(training.seconds, 1), " s: ", printable(a.out), '\n'));
  const auto print_evaluation = [&](const auto& result) {
    check_interrupt();
    if (a.json) {
      facts.set("evaluation", figures(result));
    } else {
      print_figures(result);
    }
  };
  if (a.evaluate && embedding.options().goal == "distances") {
    print_evaluation(embedding.evaluate_distances(hierarchy));
  } else if (a.evaluate) {
    print_evaluation(embedding.evaluate(hierarchy));
  }
  if (a.report) report(embedding, hierarchy, a.json ? &facts : nullptr);
  if (a.json) print_json(facts);
  return kDone;
}

}  // namespace

void add_training(Parser& parser) {
  const auto a = std::make_shared<EmbedArguments>();
  CLI::App& c =
      parser.add("embed", "compute a hyperbolic embedding of a hierarchy",
                 {"embed tree.csv -o tree.safetensors --eval",
                  "embed staff.csv --columns name,manager --dim auto -o staff.safetensors",
                  "embed --resume tree.safetensors"},
                 [a, &parser] { return embed(*a, parser.files()); });
  a->command = &c;
  FileArguments& files = parser.files();
  files.input(option(
      c, "edges", "",
      "the hierarchy: a table of child and parent; - is standard input; optional with --resume",
      a->edges));
  files.output(
      option(c, "--out", "PATH",
             "the output file (by default the input's name with .safetensors, in this folder)",
             a->out),
      kSafetensors);
  files.updated(
      option(c, "--resume", "PATH", "resume the training of this unfinished embedding", a->resume));
  option(c, "--checkpoint-every", "N",
         "write the output file every N epochs, or seconds as in 30s (never)", a->every, interval);
  add_hierarchy_flag(c, "store the hierarchy in the file (yes; with --resume: if it had one)",
                     a->hierarchy);
  c.add_flag("--eval", a->evaluate, "print the reconstruction scores");
  c.add_flag("--report", a->report,
             "print the weakest nodes, and whether other settings would help");
  c.add_flag("--json", a->json, "print the results as JSON");
  add_reading(parser, c, a->reading);
  detail::for_each_embedding_option(
      [&](const auto& field) { add_model_option(c, field, *a)->group(kModel); });
}

}  // namespace spiraltorch::command
