#include "classify/training.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <deque>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/json.hpp"
#include "base/long_call.hpp"
#include "base/process_limits.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/stored_arrays.hpp"
#include "classify/calibration.hpp"
#include "classify/corpus.hpp"
#include "classify/encoder.hpp"
#include "classify/sentences.hpp"
#include "classify/step.hpp"
#include "io/number.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/file.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::size_t kMostFlatClasses = 5000;
constexpr std::size_t kFewTexts = 20000;  // below it, more than 5 % are held out
// Texts with more words are documents, of which a pass reads about half this many. Tuned on
// Ohsumed.
constexpr double kDocumentWords = 40, kMostDropout = 0.9;

constexpr std::size_t kInspectedRows = 1000;  // columns of ids may also begin with 0 and 1

std::optional<bool> indicator_of(std::string_view cell) {
  const std::string word = small_letters(std::string(io::trimmed(cell)));
  if (word.empty() || word == "0" || word == "0.0" || word == "false") return false;
  if (word == "1" || word == "1.0" || word == "true") return true;
  return {};
}

/// A task's examples. If its first rows are an indicator matrix (a column of 0 and 1 for each
/// label), each gets the labels of its ones.
class IndicatorReader {
 public:
  explicit IndicatorReader(const Task& task) : task_(task) {
    if (!buffer_indicators()) return;
    if (task.options.multilabel) {
      name_columns(buffered_[0].label.size());
    } else {
      warn(text(task.op,
                ": the label columns hold only 0 and 1, and are read as levels; for an indicator "
                "matrix, pass multilabel=True (--multilabel)"));
    }
  }

  /// False at the end. The example's texts are valid until the next call.
  bool next(Example& out) {
    if (!buffered_.empty()) {
      current_ = std::move(buffered_.front());
      buffered_.pop_front();
      out = {{{current_.cells.begin(), current_.cells.end()}, current_.features},
             {current_.label.begin(), current_.label.end()},
             current_.weight};
    } else if (!has_more_ || !task_.next(out)) {
      return false;
    }
    if (labels_.empty()) return true;
    require(out.label.size() == labels_.size(), Errc::length_mismatch, task_.op,
            "labels: the rows of the indicator matrix differ in length");
    for (std::size_t i = 0; i < labels_.size(); ++i) {
      const std::optional<bool> is_set = indicator_of(out.label[i]);
      if (!is_set) {
        fail(Errc::invalid_value, task_.op,
             text("label of row ", row_, ": got '", shown(out.label[i]),
                  "', expected 0 or 1, since the rows above are an indicator matrix"));
      }
      out.label[i] = *is_set ? std::string_view(labels_[i]) : std::string_view();
    }
    ++row_;
    return true;
  }

  /// For each column of the matrix a cell that holds its label. Empty if there is no matrix.
  [[nodiscard]] const std::vector<std::string>& labels() const { return labels_; }

 private:
  struct Row {
    std::vector<std::string> cells, label;
    std::vector<float> features;
    double weight;
  };
  // Whether the first rows are an indicator matrix.
  [[nodiscard]] bool buffer_indicators() {
    bool has_values = false;
    for (Example row; buffered_.size() < kInspectedRows;) {
      has_more_ = task_.next(row);
      if (!has_more_) break;
      buffered_.push_back({{row.item.cells.begin(), row.item.cells.end()},
                           {row.label.begin(), row.label.end()},
                           row.item.features,
                           row.weight});
      if (row.label.size() < 2 || row.label.size() != buffered_[0].label.size()) return false;
      for (const std::string_view cell : row.label) {
        if (!indicator_of(cell)) return false;
        has_values = has_values || !cell.empty();
      }
    }
    return has_values;
  }

  // Columns without names have those of the training, or else their numbers.
  void name_columns(std::size_t count) {
    std::vector<std::string> names = task_.label_columns;
    const Model* before = task_.before;
    std::set<std::string_view> nodes;
    if (before != nullptr) nodes.insert(before->tree.names.begin(), before->tree.names.end());
    if (names.empty() && before != nullptr) names = before->label_columns;
    if (names.empty() && !task_.fit.hierarchy) {
      std::size_t known = 0;
      while (names.size() < count)
        known += nodes.count(names.emplace_back(std::to_string(names.size())));
      if (before != nullptr && known < before->tree.classes()) names.clear();
    }
    // 0 and 1 may be ids: in the columns of the training, or if no row has one of them twice.
    const auto has_repeats = [](const Row& row) {
      return std::ranges::count(row.label, "0") > 1 || std::ranges::count(row.label, "1") > 1;
    };
    if (before != nullptr && nodes.contains("1") && (names.empty() || !nodes.contains(names[0])) &&
        (std::ranges::none_of(buffered_, has_repeats) ||
         (!names.empty() && std::ranges::count(before->label_columns, names[0]) > 0))) {
      return;
    }
    require(
        names.size() == count, Errc::invalid_value, task_.op,
        text("labels: the ", count,
             " columns of the indicator matrix need names: pass a data frame, or column_names"));
    for (const std::string& name : names) labels_.push_back(Json::array({name}).dump());
  }

  const Task& task_;
  std::deque<Row> buffered_;
  Row current_{};
  std::vector<std::string> labels_;
  std::int64_t row_ = 0;
  bool has_more_ = true;
};

// Validates the training rows and finds their nodes. After them, it yields the names of leaves
// without texts.
class Intake {
 public:
  Intake(const Task& task, LabelTree& tree, bool is_training)
      : task_(task),
        tree_(tree),
        examples_(task),
        labels_(task.op, tree, task.options.separator),
        is_training_(is_training) {
    check_count(task.op, "suspects", task.fit.suspects, 0, kMostCount);
    if (task.fit.hierarchy) leaves_ = labels_.add(*task.fit.hierarchy);
    // The classes of an indicator matrix have the order of its columns.
    for (const std::string_view cell : examples_.labels()) {
      for (const Node node : labels_.nodes_of({&cell, 1}, "", 0)) {
        if (!tree.by_name) tree.is_class[node] = 1;
      }
    }
    if (task.before == nullptr) return;
    columns = task.before->vocabulary.columns();
    features = task.before->vocabulary.features();
  }

  Corpus read(const Model& model) {
    const Corpus::Next next = [this](Item& item, Facts& facts) {
      if (has_rows_ && !next_row(item, facts)) end_rows();
      if (!has_rows_ && !next_leaf(item, facts)) return false;
      tree_.is_class[facts.label] = 1;
      return true;
    };
    Corpus out(task_.op, model.encoder ? with_sentences(model, next) : next);
    require(out.size() > 0 && tree_.classes() > 0, Errc::empty_input, task_.op,
            "no text has both a label and a weight above 0");
    labels_.warn_of_labels();
    if (task_.options.multilabel && task_.options.label_separator.empty() && !tree_.by_name) {
      warn_of_comma_lists(task_.op, tree_);
    }
    if (unlabelled_ > 0) {
      warn(text(task_.op, ": left out rows without a label: ", unlabelled_, " (the first is row ",
                first_unlabelled_, ", counted from 0)"));
    }
    return out;
  }

  std::size_t columns = 1, features = 0;
  std::int64_t skipped = 0;
  [[nodiscard]] std::int64_t texts() const { return rows_ - skipped; }
  bool is_weighted = false;

 private:
  bool next_row(Item& item, Facts& facts) {
    if (!pending_.empty()) {
      item = example_.item;
      facts = {.row = rows_ - 1, .weight = example_.weight, .label = next_label()};
      return true;
    }
    for (; examples_.next(example_); ++skipped) {
      check_interrupt();
      const std::int64_t row = rows_++;
      item = example_.item;
      if (row == 0 && task_.before == nullptr) {
        features = item.features.size();
        columns = std::max<std::size_t>(item.cells.size(), features == 0 ? 1 : 0);
      }
      check_item(task_.op, item, row, task_.options.encoder ? item.cells.size() : columns,
                 features);
      require(features == 0 || !task_.options.encoder, Errc::invalid_value, task_.op,
              "features cannot be combined with an encoder: leave one of them out");
      if (example_.weight == 0.0) continue;
      if (!(example_.weight > 0.0 && example_.weight <= 1e30)) {
        check_range(task_.op, text("weight of row ", row), example_.weight, 0.0, 1e30);
      }
      if (task_.options.multilabel) {
        pending_ = labels_.nodes_of(example_.label, task_.options.label_separator, row);
      }
      facts = {
          .row = row,
          .weight = example_.weight,
          .label = task_.options.multilabel ? next_label() : labels_.node_of(example_.label, row)};
      // With several labels, a text that has none is a negative example.
      const bool is_negative = task_.options.multilabel && (item.has_text() || features > 0);
      if (facts.label == kTop && !is_negative) {
        if (unlabelled_++ == 0) first_unlabelled_ = row;
        continue;
      }
      is_weighted = is_weighted || (mean_weight_ > 0.0 && facts.weight != mean_weight_);
      mean_weight_ += (facts.weight - mean_weight_) / static_cast<double>(rows_ - skipped);
      return true;
    }
    return false;
  }

  // The next label of the current multi-label row.
  Node next_label() {
    const Node label = pending_.empty() ? kTop : pending_.back();
    if (!pending_.empty()) pending_.pop_back();
    return label;
  }

  // With an encoder, all new classes are described, with or without texts.
  void end_rows() {
    has_rows_ = false;
    std::erase_if(leaves_, [this](const auto& leaf) { return tree_.is_class[leaf.first] != 0; });
    const bool is_zero_shot = task_.options.encoder && texts() == 0 && task_.before == nullptr;
    if (task_.fit.inner_nodes.value_or(is_zero_shot) && task_.fit.hierarchy) add_inner_nodes();
    if (!task_.options.encoder || !is_training_) return;
    for (const auto& leaf : leaves_) tree_.is_class[leaf.first] = 1;
    std::vector<Node> added;
    for (Node node = 1; node < tree_.size(); ++node) {
      const bool is_old = task_.before != nullptr && task_.before->tree.has_class(node);
      if (tree_.is_class[node] != 0 && !is_old) added.push_back(node);
    }
    leaves_ = class_texts(tree_, added, task_.fit.hierarchy);
  }

  // A sole root is left out, because every text is below it.
  void add_inner_nodes() {
    const bool has_one_root = std::ranges::count(tree_.depths, 1U) == 1;
    const std::set<Node> inner(tree_.parents.begin(), tree_.parents.end());
    for (const Node node : inner) {
      if (tree_.depths[node] <= (has_one_root ? 1 : 0) || tree_.is_class[node] != 0) continue;
      leaves_.emplace_back(node, labelled_path(tree_.labels, {tree_.names[node]})[0]);
    }
  }

  // Many texts get few epochs, so n-gram models see the names repeatedly, up to 5% of the texts.
  bool next_leaf(Item& item, Facts& facts) {
    const std::size_t count = leaves_.size(), all = task_.options.encoder ? 0 : at(texts());
    if (count == 0) return false;
    if (leaf_ == count * std::max<std::size_t>(1, std::min(all / 1000, all / (20 * count))))
      return false;
    const auto& [label, name] = leaves_[leaf_++ % count];
    item = {std::vector<std::string_view>(task_.options.encoder ? 1 : columns, name)};
    facts = {.row = -1, .weight = mean_weight_ > 0.0 ? mean_weight_ : 1.0, .label = label};
    return true;
  }

  const Task& task_;
  LabelTree& tree_;
  IndicatorReader examples_;
  LabelReader labels_;
  bool is_training_;
  Example example_;
  std::vector<Node> pending_;
  std::vector<std::pair<Node, std::string>> leaves_;
  std::size_t leaf_ = 0;
  std::int64_t rows_ = 0, unlabelled_ = 0, first_unlabelled_ = 0;
  double mean_weight_ = 0.0;
  bool has_rows_ = true;
};

constexpr const char* kCheckpointFormat = "spiraltorch.filing-checkpoint/1";

/// Saves the layers of a running training, if its options name a file. Everything else follows from
/// the texts and options, whose hash is `identity`.
class Checkpoint {
 public:
  Checkpoint(const char* op, const PathFitOptions& options, std::uint64_t identity)
      : op_(op), options_(options), identity_(identity) {}

  /// Loads the layers from the file, or starts a new file. Returns the number of texts that were
  /// already processed.
  [[nodiscard]] std::size_t resume(Layers& layers) {
    if (!options_.checkpoint) return 0;
    const std::string& path = *options_.checkpoint;
    // the state from which an update starts
    for (const Layer* first : {&layers.inputs, &layers.outputs}) {
      identity_ = checksum_of(std::as_bytes(std::span(first->squares)), identity_);
    }
    std::error_code unknown;
    if (!std::filesystem::exists(system::path_of(path), unknown)) {
      save(layers, 0);  // so that an unwritable path fails before the training
      return 0;
    }
    const StoredArrays stored{op_, path,
                              "a checkpoint of these texts and options: remove it, or name another",
                              map_safetensors(op_, path)};
    stored.need(stored.note("format") == kCheckpointFormat, "another kind of file");
    stored.need(stored.note("identity") == hex_digits(identity_), "another training");
    stored.copy("inputs", layers.inputs.rows.size(), layers.inputs.rows);
    stored.copy("input_squares", layers.inputs.squares.size(), layers.inputs.squares);
    stored.copy("outputs", layers.outputs.rows.size(), layers.outputs.rows);
    stored.copy("output_squares", layers.outputs.squares.size(), layers.outputs.squares);
    const std::string digits = stored.note("looks");
    std::size_t looks = 0;
    stored.need(
        std::from_chars(digits.data(), digits.data() + digits.size(), looks).ec == std::errc(),
        "no progress");
    return looks;
  }

  void save(const Layers& layers, std::size_t looks) {
    if (!options_.checkpoint) return;
    const NoInterrupt whole;
    write_safetensors(
        op_, *options_.checkpoint,
        {entry_of("inputs", layers.inputs.rows), entry_of("input_squares", layers.inputs.squares),
         entry_of("outputs", layers.outputs.rows),
         entry_of("output_squares", layers.outputs.squares)},
        {{"format", kCheckpointFormat},
         {"identity", hex_digits(identity_)},
         {"looks", text(looks)},
         {kSafetensorsChecksum, ""}});
    saved_ = std::chrono::steady_clock::now();
  }

  [[nodiscard]] bool is_due() const {
    const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - saved_;
    return options_.checkpoint && passed.count() >= options_.checkpoint_seconds;
  }

  void remove() const {
    std::error_code stays;  // a file that remains is harmless: the same training resumes from it
    if (options_.checkpoint) std::filesystem::remove(system::path_of(*options_.checkpoint), stays);
  }

 private:
  const char* op_;
  const PathFitOptions& options_;
  std::uint64_t identity_;
  std::chrono::steady_clock::time_point saved_ = std::chrono::steady_clock::now();
};

// An update holds out no text that was learnt before.
void hold_out(const Task& task, Corpus& corpus, Model& model) {
  const auto all = static_cast<double>(corpus.size());
  const double wanted =
      task.options.hold.value_or(std::min(std::clamp(1000.0 / all, 0.05, 0.15), 10000.0 / all));
  model.held_share = task.before == nullptr ? wanted : std::min(wanted, model.held_share);
  const bool are_few = !task.options.hold && model.held_share * all < 30.0;
  corpus.hold_out(are_few ? 0.0 : model.held_share, model.learnt_lots);
  model.learnt_lots = corpus.learnt_lots(model.held_share);
}

Vocabulary first_vocabulary(const Task& task, const Intake& intake, const Corpus& corpus) {
  std::vector<double> weights = task.options.column_weights;
  if (weights.empty()) weights.assign(intake.columns, 1.0);
  if (weights.size() != intake.columns) {
    fail(Errc::length_mismatch, task.op,
         text("column_weights: got ", weights.size(), ", expected ", intake.columns,
              ", one for each column of text"));
  }
  double length = 0.0;
  for (const double weight : weights) length = std::hypot(length, weight);
  Vocabulary out{.feature_weight = static_cast<float>(task.options.feature_weight)};
  for (const double weight : weights) {
    out.column_weights.push_back(static_cast<float>(weight / length));
  }
  out.words.resize(intake.columns);
  out.is_sublinear = !task.options.encoder && corpus.mean_words() > kDocumentWords;
  measure_features(corpus, intake.features, out);
  return out;
}

Layer random_layer(std::size_t rows, std::size_t dim, std::uint64_t seed) {
  Layer out{Numbers(rows * dim), std::vector<float>(rows)};
  const float width = 2.0F / std::sqrt(static_cast<float>(dim));
  for (std::size_t i = 0; i < out.rows.size(); ++i) {
    out.rows[i] = width * (uniform_from_word(static_cast<std::uint32_t>(hashed(seed, i))) - 0.5F);
  }
  return out;
}

Layers first_layers(const Task& task, const Model& model) {
  const std::size_t dim = model.dim, inputs = model.vocabulary.learnt();
  const std::size_t outputs = model.head.choices.size();
  const std::size_t bytes = (inputs + outputs) * dim * (sizeof(float) + sizeof(Half));
  if (std::cmp_greater(bytes, usable_memory())) {
    fail(Errc::out_of_memory, task.op,
         text("model: got ", bytes, " bytes, expected at most ", usable_memory(),
              ": lower dim or ngrams"));
  }
  Layers out{random_layer(inputs, dim, task.options.seed),
             {Numbers(outputs * dim), std::vector<float>(outputs)}};
  if (task.before == nullptr) return out;
  const Model& before = *task.before;
  const auto keep = [dim](const StoredLayer& from, std::size_t row, Layer& to,
                          std::size_t position) {
    widen(from.rows.subspan(row * dim, dim), &to.rows[position * dim]);
    to.squares[position] = from.squares[row];
  };
  const std::size_t features = before.vocabulary.features();
  for (std::size_t row = 0; row < features; ++row) keep(before.inputs, row, out.inputs, row);
  for (std::size_t i = 0; i < before.vocabulary.ngrams; ++i) {
    const std::uint32_t now = model.vocabulary.index.find(before.vocabulary.index.keys()[i]);
    if (now != KeyIndex::kAbsent) keep(before.inputs, features + i, out.inputs, features + now);
  }
  for (std::size_t row = 0; row < before.head.choices.size(); ++row) {
    keep(before.outputs, row, out.outputs, model.head.row_of(before.head.choices[row]));
  }
  return out;
}

// Small sets get more epochs, for some hundred steps in all. So does the tree head, whose lowest
// nodes see few texts. A multi-label text counts once per label.
std::size_t epochs_for(const Task& task, const Head& head, std::size_t texts) {
  if (task.options.epochs) return static_cast<std::size_t>(*task.options.epochs);
  const std::size_t least = !head.flat                                         ? 15
                            : task.options.multilabel && !task.options.encoder ? 2
                                                                               : 5;
  return std::clamp<std::size_t>(30000 / texts, least, 50);
}

// Unless epochs or dropout are set, documents get more of both.
PathClassifierOptions adapted_options(const Task& task, const Model& model, const Corpus& corpus) {
  PathClassifierOptions out = task.options;
  auto epochs = static_cast<double>(epochs_for(task, model.head, corpus.size() - corpus.held()));
  const bool is_default = !out.epochs && out.dropout == PathClassifierOptions().dropout;
  if (is_default && !model.encoder && corpus.mean_words() > kDocumentWords) {
    out.dropout = std::min(1 - kDocumentWords / 2 / corpus.mean_words(), kMostDropout);
    epochs = std::max(epochs, 2 / (1 - out.dropout));
  }
  out.epochs = std::llround(epochs);
  return out;
}

Layers descend(const Task& task, const Model& model, const Corpus& corpus, Checkpoint& checkpoint) {
  Layers layers = first_layers(task, model);
  if (model.encoder) start_at_prototypes(model, corpus, task.fit.unlabelled, layers.outputs);
  if (model.encoder && corpus.names() == corpus.size()) return layers;
  const PathClassifierOptions options = adapted_options(task, model, corpus);
  const std::size_t texts = corpus.size() - corpus.held(),
                    all = texts * static_cast<std::size_t>(options.epochs.value_or(1));
  const std::size_t resumed = checkpoint.resume(layers);
  LongCall call(task.op, static_cast<std::int64_t>(resumed), static_cast<std::int64_t>(all));
  Stepper stepper(model, options, corpus, layers);
  std::size_t looks = resumed / texts * texts;
  bool is_whole = true;
  const auto learn = [&](std::span<const Record> records) {
    while (!records.empty()) {
      const auto batch = records.first(std::min(records.size(), stepper.batch_size()));
      records = records.subspan(batch.size());
      const std::size_t before = std::exchange(looks, looks + batch.size());
      if (before < resumed) continue;
      is_whole = false;
      stepper.step(batch, 1.0 - static_cast<double>(before) / static_cast<double>(all),
                   hashed(task.options.seed, looks));
      if (checkpoint.is_due()) checkpoint.save(layers, looks);
      is_whole = true;
      call.advance(std::ssize(batch));
      check_interrupt();
    }
  };
  try {
    while (looks < all) corpus.each(Corpus::Part::learnt, learn, hashed(looks, task.options.seed));
  } catch (...) {
    if (is_whole && looks > resumed) checkpoint.save(layers, looks);
    throw;
  }
  checkpoint.save(layers, looks);
  return layers;
}

// Warns of options that differ from their defaults but have no effect.
void warn_of_idle_options(const Task& task, const Model& model) {
  const auto idle = [&](bool is_idle, const char* option, const char* when) {
    if (is_idle) warn(text(task.op, ": ", option, " has no effect ", when));
  };
  idle(!task.fit.checkpoint && task.fit.checkpoint_seconds != PathFitOptions().checkpoint_seconds,
       "checkpoint_seconds", "without a checkpoint");
  idle(task.fit.unlabelled.size() > 0 && task.before != nullptr, "unlabelled",
       "on the classes of an update");
  idle(task.fit.inner_nodes && !task.fit.hierarchy, "inner_nodes", "without a hierarchy");
  if (task.before != nullptr) return;
  const PathClassifierOptions &given = task.options, usual;
  const std::size_t columns = model.vocabulary.columns();
  idle(given.soft != usual.soft && !has_soft_targets(model.head), "soft",
       model.head.flat ? "on these labels: no parent has a small group of classes"
                       : "with the tree head");
  idle(columns == 1 && !given.column_weights.empty(), "column_weights", "on a single text column");
  idle(model.vocabulary.features() == 0 && given.feature_weight != usual.feature_weight,
       "feature_weight", "without features");
  const bool encodes = model.encoder.has_value();
  idle(encodes && given.soft != usual.soft && has_soft_targets(model.head), "soft",
       "with an encoder");
  idle(encodes && given.dim != usual.dim, "dim", "with an encoder");
  idle(encodes && given.dropout != usual.dropout, "dropout", "with an encoder");
  idle(encodes && given.ngrams != usual.ngrams, "ngrams", "with an encoder");
  idle(encodes && columns > 1 && !given.column_weights.empty(), "column_weights",
       "with an encoder");
  idle(!given.multilabel && !given.label_separator.empty(), "label_separator",
       "without multilabel");
  idle(columns == 0 && given.dropout != usual.dropout, "dropout", "without text columns");
  idle(columns == 0 && given.ngrams != usual.ngrams, "ngrams", "without text columns");
}

void count_single_texts(const Corpus& corpus, PathReport& report) {
  std::size_t texts = 0;
  for (const auto& [label, own] : corpus.classes()) {
    if (own.texts == 0 || own.lowest != own.highest) continue;
    ++report.single_text_classes;
    texts += own.texts;
  }
  if (texts == 0) return;
  report.single_text_share =
      static_cast<double>(texts) / static_cast<double>(corpus.size() - corpus.names());
}

PathReport report_on(const Model& model, const LabelTree& tree, const Corpus& corpus,
                     const Task& task) {
  return model.multilabel
             ? evaluate_labels(model, corpus)
             : evaluate_model(model, tree, corpus, static_cast<std::size_t>(task.fit.suspects));
}

void calibrate_multilabel(const Task& task, const Corpus& corpus, Model& model) {
  const bool is_recalibrated = calibrate_labels(corpus, model);
  model.least_evidence = least_evidence(model, corpus);
  if (task.before == nullptr) return;
  model.least_evidence = std::min(model.least_evidence, task.before->least_evidence);
  if (!is_recalibrated && model.calibrated_by > 0 &&
      model.tree.is_class[kTop] > task.before->tree.is_class[kTop]) {
    warn(text(task.op,
              ": the classifier's first texts without labels come in an update that is too small "
              "or too narrow to calibrate it again, so it may miss labels; mix in old texts"));
  }
}

// Trains again with the held-out texts, from the vocabulary as it was before the first training.
void train_on_all(const Task& task, Corpus& corpus, Vocabulary vocabulary, Model& model) {
  // N-grams get as many epochs as before, which the calibration has seen.
  const auto options = model.encoder ? task.options : adapted_options(task, model, corpus);
  model.texts += static_cast<std::int64_t>(corpus.held());
  corpus.hold_out(0.0, model.learnt_lots);
  model.vocabulary = std::move(vocabulary);
  if (!model.encoder)
    add_ngrams(task.op, corpus, static_cast<std::size_t>(task.options.ngrams), model);
  const PathFitOptions without_file;
  Checkpoint none(task.op, without_file, 0);
  store_layers(descend({"refit", options, task.fit, task.before, {}}, model, corpus, none), model);
  model.learnt_lots = corpus.learnt_lots(model.held_share);
}

}  // namespace

Trained train(const Task& task) {
  const PathClassifierOptions& options = task.options;
  check_range(task.op, "checkpoint_seconds", task.fit.checkpoint_seconds, 0.0, 1e9);
  const auto made = std::make_shared<Model>(task.before == nullptr ? Model() : *task.before);
  Model& model = *made;
  require(task.fit.unlabelled.size() == 0 || (options.encoder && options.head != "tree"),
          Errc::invalid_value, task.op,
          "unlabelled texts need an encoder (--encoder) and the flat head");
  if (task.before == nullptr) model.configure(options);
  Intake intake(task, model.tree, true);
  Corpus corpus = intake.read(model);
  hold_out(task, corpus, model);
  model.texts += static_cast<std::int64_t>(corpus.size() - corpus.held());
  if (task.before == nullptr) {
    const bool are_few = model.encoder || model.tree.classes() <= kMostFlatClasses;
    model.head.flat = options.head == "auto" ? are_few : options.head == "flat";
    if (model.encoder && intake.texts() == 0) model.temperature = kZeroShotTemperature;
    model.vocabulary = first_vocabulary(task, intake, corpus);
  }
  model.head = {model.tree, model.head.flat};
  warn_of_idle_options(task, model);
  // With an encoder, only the output layer is trained, so a second training is cheap.
  const bool trains_twice = corpus.held() > 0 && (model.encoder || corpus.size() < kFewTexts);
  Vocabulary first = trains_twice ? model.vocabulary : Vocabulary();
  if (!model.encoder)
    add_ngrams(trains_twice ? nullptr : task.op, corpus, static_cast<std::size_t>(options.ngrams),
               model);

  const std::string settings = options_text(options);
  Checkpoint checkpoint(
      task.op, task.fit,
      checksum_of(std::as_bytes(std::span(settings)),
                  checksum_of(std::as_bytes(std::span(model.tree.parents)), corpus.checksum())));
  store_layers(descend(task, model, corpus, checkpoint), model);
  model.multilabel ? calibrate_multilabel(task, corpus, model) : calibrate(corpus, model);
  PathReport report = report_on(model, model.tree, corpus, task);
  report.learnt = intake.texts() - report.tested;
  report.from_names = corpus.classes_without_texts();
  report.skipped = intake.skipped;
  report.weighted_training = intake.is_weighted;
  if (!model.encoder && !model.multilabel) count_single_texts(corpus, report);
  if (trains_twice) train_on_all(task, corpus, std::move(first), model);
  checkpoint.remove();
  return {made, std::move(report)};
}

PathReport evaluate(const Task& task) {
  LabelTree tree = task.before->tree;
  Intake intake(task, tree, false);
  Corpus corpus = intake.read(*task.before);
  corpus.hold_out_all();
  PathReport out = report_on(*task.before, tree, corpus, task);
  out.skipped = intake.skipped;
  return out;
}

void store_names(const PathColumnNames& names, Model& model) {
  if (!names.text.empty()) model.text_columns = names.text;
  if (!names.features.empty()) model.feature_columns = names.features;
  if (!io::has_titles(model.label_columns, names.label)) model.label_columns = names.label;
}

void check_item(const char* op, const Item& item, std::int64_t row, std::size_t columns,
                std::size_t features) {
  if (item.cells.size() != columns) {
    fail(Errc::length_mismatch, op,
         text("columns of text in row ", row, ": got ", item.cells.size(), ", expected ", columns));
  }
  if (item.features.size() != features) {
    fail(Errc::shape_mismatch, op,
         text("features of row ", row, ": got ", item.features.size(), ", expected ", features));
  }
  for (const float feature : item.features) {
    if (std::isfinite(feature)) continue;
    fail(Errc::non_finite, op,
         text("features of row ", row, ": got ", feature, ", expected finite numbers"));
  }
}

}  // namespace spiraltorch::classify
