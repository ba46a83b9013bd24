#include <memory>
#include <optional>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/progress.hpp"
#include "command/reading.hpp"
#include "command/results.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/filing/classifier.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "system/file.hpp"
#include "system/terminal.hpp"

// `spiraltorch learn` and `spiraltorch predict`: texts find their place in a taxonomy.
namespace spiraltorch::command {
namespace {

constexpr const char* kNewModel = "options of a new classifier";

struct FilingArguments {
  std::string table{}, out{};
  PathColumns columns{};
  std::optional<int> threads{};
  bool json = false;
};

struct LearnArguments : FilingArguments {
  PathClassifierOptions options{};
  PathFitOptions fit{};
  std::optional<std::string> hierarchy{}, update{};
  std::vector<std::string> reports{};
  const CLI::App* command = nullptr;
};

struct LabelArguments : FilingArguments {
  std::string model{};
  PathLabelOptions options{};
};

void warn_of_unused_part(const FilingArguments& a) {
  if (a.columns.part && has_extension(a.table, ".csv .tsv .tab .txt .json .jsonl .ndjson")) {
    warn(text("--part is ignored for '", a.table, "': it is for workbooks and archives"));
  }
}

void check_learning(const LearnArguments& a) {
  for (const CLI::Option* given : a.command->get_options()) {
    if (a.update && given->get_group() == kNewModel && given->count() > 0) {
      throw Usage(given->get_name() +
                  ": cannot be used with --update, which keeps the classifier's options");
    }
  }
  for (const std::string& path : a.reports) check_out(path);
  if (a.fit.checkpoint) check_out(*a.fit.checkpoint);
  check_out(a.out);
  warn_of_unused_part(a);
  if (a.columns.text.size() == 1)
    warn_if_given(*a.command, "--column-weights", "with one column of text");
  if (!a.fit.checkpoint) warn_if_given(*a.command, "--checkpoint-seconds", "without --checkpoint");
  if (a.columns.features.empty())
    warn_if_given(*a.command, "--feature-weight", "without --features");
}

int learn_table(LearnArguments& a) {
  check_learning(a);
  const ScopedThreadCount count(a.threads);
  PathClassifier classifier =
      a.update ? PathClassifier::load(*a.update) : PathClassifier(a.options);
  if (a.hierarchy) a.fit.hierarchy = read_hierarchy(*a.hierarchy, {});
  a.fit.update = a.update.has_value();
  const Patience until_saved;
  const PathReport report = [&] {
    const ProgressScope scope(shown_calls());
    return classifier.fit_file(a.table, a.columns, a.fit);
  }();
  {
    const NoInterrupt whole;  // the checkpoint is gone
    classifier.save(a.out);
  }
  for (const std::string& path : a.reports) report.save(path);
  print(a.json ? report.json() : report.text());
  note(text("next: spiraltorch predict ", printable(path_word(a.out)),
            " TABLE --threshold 0.9 -o labelled.csv\n"));
  return kDone;
}

int label_table(LabelArguments& a) {
  const bool piped = a.out.empty() || a.out == "-";
  if (piped && a.json)
    throw Usage("--json requires --out, because otherwise the table is the output");
  warn_of_unused_part(a);
  const ScopedThreadCount count(a.threads);
  const PathClassifier classifier = PathClassifier::load(a.model);
  a.options.columns = a.columns;
  if (piped) {
    const bool is_seen = system::is_terminal(system::kOutput);
    classifier.label_file(
        a.table,
        [&](std::string_view rows) { is_seen ? print(printable_lines(rows)) : print(rows); },
        a.options);
    return kDone;
  }
  check_out(a.out);
  const std::int64_t rows = [&] {
    const Patience until_written;
    const ProgressScope scope(shown_calls());
    return classifier.label_file(a.table, a.out, a.options);
  }();
  if (a.json) {
    print_json({{"out", absolute(a.out)}, {"rows", rows}});
  } else {
    print(text(rows, rows == 1 ? " row: " : " rows: ", printable(a.out), '\n'));
  }
  return kDone;
}

void add_table_of_texts(FileArguments& files, CLI::App& c, FilingArguments& a) {
  files
      .input(option(c, "table", "",
                    "CSV, JSON, Parquet or a workbook, with a header; - is standard input", a.table,
                    word))
      ->required();
  option(c, "--text", "COLUMNS", "the text columns, such as name,brand", a.columns.text, words);
  option(c, "--features", "COLUMNS",
         "numeric columns, or columns of number lists; e* matches all that start with e",
         a.columns.features, words);
  option(c, "--delimiter", "CHAR", "the cell delimiter (detected by default)", a.columns.delimiter,
         delimiter);
  option(c, "--encoding", "NAME", "the text encoding (UTF-8)", a.columns.encoding, word);
  option(c, "--part", "NAME", "the sheet of a workbook, or the file in an archive", a.columns.part,
         word);
  option(c, "--threads", "N", "the number of threads (all cores); the results do not depend on it",
         a.threads, threads);
  c.add_flag("--json", a.json, "print the results as JSON");
}

void add_new_model(CLI::App& c, PathClassifierOptions& o) {
  const auto reals = [](const std::string& given) {
    std::vector<double> out;
    for (const std::string& one : words(given)) out.push_back(real(one));
    return out;
  };
  for (CLI::Option* added : {
           option(c, "--separator", "TEXT", "the separator between the levels of a path (' > ')",
                  o.separator, word),
           option(c, "--column-weights", "X,Y", "a weight for each text column", o.column_weights,
                  reals),
           option(c, "--feature-weight", "X", "the weight of the features, relative to the texts",
                  o.feature_weight, real),
           option(c, "--hold", "X", "the fraction of the texts that is held out (about 0.05)",
                  o.hold, real),
           option(c, "--epochs", "N",
                  "passes over the data (5; more for few texts or many classes)", o.epochs,
                  whole_or_auto),
           option(c, "--dim", "N", "the dimension of the text vectors (64)", o.dim, whole),
           option(c, "--lr", "X", "the initial learning rate (0.2)", o.lr, real),
           option(c, "--dropout", "X", "the n-gram dropout probability (0.5)", o.dropout, real),
           option(c, "--soft", "X", "label smoothing towards sibling classes (0.1)", o.soft, real),
           option(c, "--head", "{auto,flat,tree}", "a single softmax, or one for each parent",
                  o.head, word),
           option(c, "--ngrams", "N", "the maximum vocabulary size, in n-grams (1000000)", o.ngrams,
                  whole),
           option(c, "--seed", "N", "the random seed (0)", o.seed, seed),
       }) {
    added->group(kNewModel);
  }
}

void add_learn(Parser& parser) {
  const auto a = std::make_shared<LearnArguments>();
  CLI::App& c = parser.add("train", "train a hierarchical text classifier",
                           {"train shop.csv --text name,brand --label group,type -o m.safetensors",
                            "train jobs.csv --text title --label path -o m.safetensors --json"},
                           [a] { return learn_table(*a); });
  a->command = &c;
  option(c, "--label", "COLUMNS", "the label columns: one for each level, or one with paths",
         a->columns.label, words)
      ->required();
  FileArguments& files = parser.files();
  files
      .output(option(c, "--out", "FILE", "the output file for the classifier", a->out, word),
              kSafetensors)
      ->required();
  add_table_of_texts(files, c, *a);
  option(c, "--weight", "COLUMN", "the column of sample weights", a->columns.weight, word);
  files.input(option(c, "--hierarchy", "FILE", "the taxonomy whose nodes the labels name",
                     a->hierarchy, word));
  files.updated(
      option(c, "--update", "FILE", "a classifier to continue training", a->update, word));
  files.side_output(
      option(c, "--report", "FILE",
             "save the report as .txt, .json or .svg; separate several files by commas", a->reports,
             words),
      ".txt .md .json .svg", true);
  option(c, "--suspects", "N", "the maximum number of suspected label errors in the report (20)",
         a->fit.suspects, whole);
  files.side_output(
      option(c, "--checkpoint", "FILE", "save checkpoints here; the same command resumes from them",
             a->fit.checkpoint, word),
      kSafetensors);
  option(c, "--checkpoint-seconds", "X", "the seconds between checkpoints (30)",
         a->fit.checkpoint_seconds, real);
  add_new_model(c, a->options);
}

void add_label(Parser& parser) {
  const auto a = std::make_shared<LabelArguments>();
  CLI::App& c = parser.add("predict", "predict a category path for each row",
                           {"predict m.safetensors new.csv --threshold 0.9 -o labelled.csv",
                            "predict m.safetensors new.csv --text title --top 3 --why 2"},
                           [a] { return label_table(*a); });
  FileArguments& files = parser.files();
  files.input(option(c, "model", "", "a classifier file", a->model, word))->required();
  files.output(option(c, "--out", "FILE",
                      "a .csv, .tsv, .parquet or .feather; standard output by default", a->out,
                      word));
  option(c, "--threshold", "X", "stop a path before the first level whose confidence is below X",
         a->options.sure, real);
  option(c, "--top", "N", "add the N most likely classes", a->options.top, whole);
  option(c, "--why", "N", "add the N most influential words", a->options.why, whole);
  c.add_flag("--guard-formulas", a->options.guard_formulas,
             "escape cells that spreadsheets would run as formulas, such as =1+1");
  add_table_of_texts(files, c, *a);
}

}  // namespace

void add_filing(Parser& parser) {
  add_learn(parser);
  add_label(parser);
}

}  // namespace spiraltorch::command
