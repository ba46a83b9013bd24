#include <memory>
#include <optional>

#include "base/shown.hpp"
#include "classify/checkpoint.hpp"
#include "command/commands.hpp"
#include "command/encoder.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/progress.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/classify/classifier.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "system/file.hpp"

// `spiraltorch train` and `spiraltorch predict`: hierarchical text classification.
namespace spiraltorch::command {
namespace {

constexpr std::string_view kClassifierMark = R"("format":"spiraltorch.filing/)";
constexpr const char* kNewModel = "options of a new classifier";

struct ClassifyArguments {
  std::string table{}, out{};
  PathColumns columns{};
  std::optional<int> threads{};
  EncoderChoice encoder{};
  bool json = false;
  const CLI::App* command = nullptr;
};

struct LearnArguments : ClassifyArguments {
  PathClassifierOptions options{};
  PathFitOptions fit{};
  std::optional<std::string> hierarchy{}, update{}, unlabelled{};
  std::vector<std::string> reports{};
};

struct LabelArguments : ClassifyArguments {
  std::string model{};
  PathLabelOptions options{};
};

bool has_table_extension(std::string path) {
  if (has_extension(path, ".gz .zst .xz")) path.resize(path.rfind('.'));
  return has_extension(path,
                       ".csv .tsv .tab .json .jsonl .ndjson .xlsx .parquet .feather .arrow .zip");
}

void warn_of_unused_part(const ClassifyArguments& a) {
  if (a.columns.part && has_extension(a.table, ".csv .tsv .tab .txt .json .jsonl .ndjson")) {
    warn_usage(text("--part is ignored for '", a.table, "': it is for workbooks and archives"));
  }
}

void check_learning(LearnArguments& a) {
  if (a.table.empty() && !a.hierarchy)
    throw Usage("give a table of labelled texts, or --hierarchy");
  if (a.table.empty()) {
    for (const char* name : {"--label", "--weight", "--features"})
      warn_if_given(*a.command, name, "without a table");
  }
  for (const CLI::Option* given : a.command->get_options()) {
    if (a.update && given->get_group() == kNewModel && given->count() > 0) {
      throw Usage(given->get_name() +
                  ": cannot be used with --update, which keeps the classifier's options");
    }
  }
  for (const std::string& path : a.reports) check_out(path);
  if (a.fit.checkpoint) check_out(*a.fit.checkpoint);
  if (a.out.empty() && a.update && a.update != "-") a.out = *a.update;
  if (a.out.empty()) {
    const std::string input = a.table.empty() ? a.hierarchy.value_or("") : a.table;
    if (input == "-" || a.update) throw Usage("--out is required");
    a.out = default_out(input, ".classifier.safetensors", kClassifierMark);
  }
  check_out(a.out);
  warn_of_unused_part(a);
  if (a.columns.text.size() == 1)
    warn_if_given(*a.command, "--column-weights", "with one column of text");
  if (!a.fit.checkpoint) warn_if_given(*a.command, "--checkpoint-seconds", "without --checkpoint");
  if (a.columns.features.empty())
    warn_if_given(*a.command, "--feature-weight", "without --features");
}

// A reader's error may advise an option, but those of `train` apply only to its tables of texts.
Hierarchy read_taxonomy(const std::string& path) {
  try {
    return read_hierarchy(path, {});
  } catch (const FormatError& error) {
    throw Failure(text(error.what(),
                       "; options such as --encoding do not apply to --hierarchy, so give them to "
                       "`spiraltorch convert`, and pass its output"));
  }
}

int learn_table(LearnArguments& a) {
  check_learning(a);
  const ScopedThreadCount count(a.threads);
  a.options.encoder = a.encoder.open();
  PathClassifier classifier = a.update ? PathClassifier::load(*a.update, false, a.options.encoder)
                                       : PathClassifier(a.options);
  if (a.unlabelled) {
    const bool is_table = has_table_extension(*a.unlabelled);
    if (is_table && a.columns.text.empty())
      throw Usage("--unlabelled is a table: name its text columns with --text");
    a.fit.unlabelled = PathClassifier::read_texts(
        *a.unlabelled,
        is_table ? a.columns : PathColumns{.encoding = a.columns.encoding, .lines = true});
  }
  if (a.hierarchy) a.fit.hierarchy = read_taxonomy(*a.hierarchy);
  a.fit.update = a.update.has_value();
  const GracefulInterrupt graceful;
  const PathReport report = [&] {
    const ProgressScope scope(shown_calls());
    const classify::CheckpointHold hold;
    if (!a.table.empty()) return classifier.fit_file(a.table, a.columns, a.fit);
    a.fit.column_names.text = a.columns.text;
    return classifier.fit({}, {}, a.fit);
  }();
  {
    const NoInterrupt whole;
    classifier.save(a.out);
    classify::Checkpoint("train", a.fit, 0).remove();
  }
  for (const std::string& path : a.reports) report.save(path);
  print(a.json ? report.json() : report.text());
  note(text("next: spiraltorch predict ", printable(path_word(a.out)),
            classifier.is_calibrated() && !classifier.threshold()
                ? " TABLE --threshold 0.9 -o labelled.csv\n"
                : " TABLE -o labelled.csv\n"));
  return kDone;
}

// Whether an argument is a text: it is not an existing file and does not look like a file name.
bool is_text(const std::string& argument) {
  const bool is_path =
      argument.find_first_of("/\\") != argument.npos && argument.find(' ') == argument.npos;
  return argument != "-" && !is_path && !has_table_extension(argument) &&
         !has_extension(argument, ".txt .gz .zst .xz") && !system::facts_of(argument);
}

PathClassifier load_classifier(const std::string& path, const EncoderChoice& encoder) {
  if (encoder.model) return PathClassifier::load(path, false, encoder.open());
  // An encoder that is recorded in the file is opened on the default device.
  const DeviceScope scope(resolve_device("--device", encoder.device.value_or("cpu")));
  PathClassifier out = PathClassifier::load(path);
  if (encoder.device && !out.options().encoder) {
    warn_usage("--device is ignored: the classifier has no encoder");
  }
  return out;
}

PathClassifier open_classifier(const LabelArguments& a) {
  PathClassifier out = load_classifier(a.model, a.encoder);
  if (!out.is_calibrated())
    note(
        "The confidences are not calibrated: too few texts were held out, or too many "
        "are alone in their class.\n");
  return out;
}

int label_text(const LabelArguments& a) {
  if (!a.out.empty() || a.columns.lines) {
    throw Usage(text("cannot open '", shown(a.table),
                     "': no such file. A text is classified without --out and --lines"));
  }
  for (const char* name : {"--text", "--features", "--delimiter", "--encoding", "--part",
                           "--no-header", "--guard-formulas"})
    warn_if_given(*a.command, name, "without a table");
  if (a.options.top != 0) warn_if_given(*a.command, "--threshold", "for a text with --top");
  const PathClassifier classifier = open_classifier(a);
  const std::string separator = classifier.options().separator;
  const PathQuestion question{.threshold = a.options.threshold};
  const std::vector<PathAnswer> answers =
      a.options.top != 0       ? classifier.top(a.table, a.options.top)
      : classifier.threshold() ? classifier.predict_labels({a.table}, question)[0]
                               : std::vector{classifier.predict(a.table, question)};
  Json all = Json::array(), words = Json::array();
  std::string lines;
  for (const PathAnswer& one : answers) {
    all.push_back({{"path", one.path},
                   {"labels", one.labels},
                   {"confidence", one.confidence},
                   {"confidences", one.confidences},
                   {"complete", one.complete},
                   {"calibrated", one.calibrated}});
    lines += fixed(one.confidence, 3) + "  ";
    for (const std::string& label : one.labels)
      lines += printable(&label == one.labels.data() ? label : separator + label);
    lines += one.complete ? "\n" : one.path.empty() ? "?\n" : separator + "?\n";
  }
  for (const auto& [word, loss] :
       a.options.why > 0 ? classifier.why(a.table) : decltype(classifier.why("")){}) {
    if (loss <= 0 || std::cmp_equal(words.size(), a.options.why)) break;
    lines += (words.empty() ? "why: " : " ") + printable(word);
    words.push_back(word);
  }
  a.json ? print_json({{"predictions", all}, {"why", words}})
         : print(words.empty() ? lines : lines + '\n');
  return kDone;
}

int label_table(LabelArguments& a) {
  const ScopedThreadCount count(a.threads);
  if (is_text(a.table)) return label_text(a);
  const bool piped = a.out.empty() || a.out == "-";
  if (piped && a.json)
    throw Usage("--json requires --out, because otherwise the table is the output");
  warn_of_unused_part(a);
  const PathClassifier classifier = open_classifier(a);
  a.options.columns = a.columns;
  a.options.guard_formulas = a.columns.guard_formulas;
  if (piped) {
    classifier.label_file(a.table, print, a.options);
    return kDone;
  }
  check_out(a.out);
  const std::int64_t rows = [&] {
    const GracefulInterrupt graceful;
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

void add_table_options(CLI::App& c, ClassifyArguments& a) {
  option(c, "--text", "COLUMNS", "the text columns, such as name,brand", a.columns.text, words);
  option(c, "--features", "COLUMNS",
         "numeric columns, or columns of number lists; e* matches all that start with e",
         a.columns.features, words);
  option(c, "--delimiter", "CHAR", "the cell delimiter (detected by default)", a.columns.delimiter,
         delimiter);
  c.add_flag_callback(
      "--no-header", [&a] { a.columns.header = false; },
      "the table has no header, and COLUMNS are positions, counted from 0");
  add_guard_flag(c, a.columns.guard_formulas);
  option(c, "--encoding", "NAME", "the text encoding (UTF-8)", a.columns.encoding);
  option(c, "--part", "NAME", "the sheet of a workbook, or the file in an archive", a.columns.part);
  option(c, "--threads", "N", "the number of threads (all cores); the results do not depend on it",
         a.threads, threads);
  c.add_flag("--json", a.json, "print the results as JSON");
  add_encoder(c, a.encoder);
}

void add_new_model(CLI::App& c, PathClassifierOptions& o) {
  const auto reals = [](const std::string& given) {
    std::vector<double> out;
    for (const std::string& one : words(given)) out.push_back(real(one));
    return out;
  };
  for (CLI::Option* added : {
           option(c, "--separator", "TEXT", "the separator between the levels of a path (' > ')",
                  o.separator),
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
           option(c, "--dropout", "X", "the n-gram dropout probability (0.5; more for documents)",
                  o.dropout, real),
           option(c, "--soft", "X", "label smoothing towards sibling classes (0.1)", o.soft, real),
           option(c, "--head", "{auto,flat,tree}", "a single softmax, or one for each parent",
                  o.head),
           option(c, "--ngrams", "N", "the maximum vocabulary size, in n-grams (1000000)", o.ngrams,
                  whole),
           c.add_flag("--multilabel", o.multilabel, "a text may have several labels"),
           c.add_flag_callback(
               "--keep-off-topic", [&o] { o.reject_off_topic = false; },
               "also label texts of which little is recognised"),
           option(c, "--label-separator", "TEXT", "between the labels of a cell (; or |)",
                  o.label_separator),
           option(c, "--seed", "N", "the random seed (0)", o.seed, seed),
       }) {
    added->group(kNewModel);
  }
}

}  // namespace

void add_learn(Parser& parser) {
  const auto a = std::make_shared<LearnArguments>();
  CLI::App& c = parser.add("train", "train a hierarchical text classifier",
                           {"train shop.csv --text name,brand --label group,type -o m.safetensors",
                            "train jobs.csv --text title --label path -o m.safetensors --json",
                            "train --hierarchy taxonomy.csv --encoder -o m.safetensors",
                            "train tags.txt --multilabel -o m.safetensors"},
                           [a] { return learn_table(*a); });
  a->command = &c;
  option(c, "--label", "COLUMNS", "the label columns: one for each level, or one with paths",
         a->columns.label, words);
  FileArguments& files = parser.files();
  files.output(option(c, "--out", "FILE",
                      "the output file (that of --update, or the input's name with "
                      ".classifier.safetensors)",
                      a->out),
               kSafetensors);
  files.input(option(c, "table", "",
                     "CSV, JSON, Parquet or a workbook, or fastText's format; - is standard input",
                     a->table));
  add_table_options(c, *a);
  files
      .input(option(c, "--unlabelled", "FILE",
                    "texts to adapt to: one on each line, or a table with the --text columns",
                    a->unlabelled))
      ->group(kEncoding);
  option(c, "--weight", "COLUMN", "the column of sample weights (with --update: the former one)",
         a->columns.weight);
  files.input(
      option(c, "--hierarchy", "FILE", "the taxonomy whose nodes the labels name", a->hierarchy));
  c.add_flag_callback(
      "--inner-nodes", [a] { a->fit.inner_nodes = true; },
      "its inner nodes are classes too (the default with --encoder and no table)");
  c.add_flag_callback(
      "--no-inner-nodes", [a] { a->fit.inner_nodes = false; }, "only its leaves are classes");
  files.updated(option(c, "--update", "FILE", "a classifier to continue training", a->update));
  files.side_output(
      option(c, "--report", "FILE",
             "save the report as .txt, .json or .svg; separate several files by commas", a->reports,
             words),
      ".txt .md .json .svg", true);
  option(c, "--suspects", "N", "the maximum number of suspected label errors in the report (20)",
         a->fit.suspects, whole);
  files.side_output(
      option(c, "--checkpoint", "FILE", "save checkpoints here; the same command resumes from them",
             a->fit.checkpoint),
      kSafetensors);
  option(c, "--checkpoint-seconds", "X", "the seconds between checkpoints (30)",
         a->fit.checkpoint_seconds, real);
  add_new_model(c, a->options);
}

void add_label(Parser& parser) {
  const auto a = std::make_shared<LabelArguments>();
  CLI::App& c = parser.add("predict", "predict a category path for a text or for each row",
                           {"predict m.safetensors new.csv --threshold 0.9 -o labelled.csv",
                            "predict m.safetensors new.csv --text title --top 3 --why 2",
                            "predict m.safetensors \"cordless drill\""},
                           [a] { return label_table(*a); });
  a->command = &c;
  FileArguments& files = parser.files();
  parser.add_input(c, "model", "a classifier file", a->model);
  files.piped_output(option(c, "--out", "FILE",
                            "a .csv, .tsv, .parquet or .feather; standard output by default",
                            a->out));
  option(c, "--threshold", "X", "stop a path before the first level whose confidence is below X",
         a->options.threshold, real);
  option(c, "--top", "N", "add the N most likely classes", a->options.top, whole);
  option(c, "--why", "N", "add the N most influential words", a->options.why, whole);
  parser.add_input(c, "table", "a table, or a text; - is standard input", a->table);
  c.add_flag("--lines", a->columns.lines, "the file is no table, but has one text on each line");
  add_table_options(c, *a);
}

bool is_classifier(const std::string& path) { return io::has_format(path, "filing"); }

int eval_classifier(const std::string& model, const std::string& table, const PathColumns& columns,
                    const EncoderChoice& encoder, bool json) {
  if (table.empty()) throw Usage("give a file of labelled test texts after the classifier");
  const ProgressScope scope(shown_calls());
  const PathReport report = load_classifier(model, encoder).evaluate_file(table, columns);
  print(json ? report.json() : report.text());
  return kDone;
}

}  // namespace spiraltorch::command
