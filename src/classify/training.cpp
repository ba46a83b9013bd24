#include "classify/training.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <utility>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "base/process_limits.hpp"
#include "classify/calibration.hpp"
#include "classify/checkpoint.hpp"
#include "classify/corpus.hpp"
#include "classify/encoder.hpp"
#include "classify/intake.hpp"
#include "classify/rehearsal.hpp"
#include "classify/removed_classes.hpp"
#include "classify/sentences.hpp"
#include "classify/step.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::size_t kMostFlatClasses = 5000;
constexpr std::size_t kFewTexts = 20000;  // smaller corpora hold out more than 5%
// Texts with more words than kDocumentWords are documents. Dropout leaves about half that many
// words of a document in each pass. Tuned on Ohsumed.
constexpr double kDocumentWords = 40, kMostDropout = 0.9;
// See `new_class_penalty`. Chosen on 20 Newsgroups, Ohsumed, Reuters R52 and WebKB.
constexpr double kPenaltySlope = 3.5, kHarmlessDocuments = 12, kMostPenalisedDocuments = 100;
// Sigmoids need their threshold calibrated. With fewer held-out labels, a softmax does as well, and
// seldom leaves a text without a label.
constexpr std::size_t kLeastHeldForSigmoids = 100;
// The label odds of a softmax that has too few texts to calibrate. Without a weight for the largest
// output, the best labels of all texts would be equally confident.
constexpr LabelOdds kUncalibratedSoftmax{{2.0F, 0.25F, 2.0F}};

// Texts that are alone in their class stand for the classes that new texts will have and the model
// lacks (Good 1953). Above the first fraction, a hold-out that spares them overrates the accuracy.
// Above the second, no temperature makes the confidences reliable.
constexpr double kNegligibleSingles = 0.01, kMostSinglesToCalibrate = 0.1;

struct SingleTexts {
  std::int64_t classes = 0, texts = 0;
  double share = 0.0;  // of the labelled texts
};

// Counts the classes with one distinct text. An update counts only its new classes, and relates
// them to all texts so far.
SingleTexts single_texts(const Task& task, const Corpus& corpus) {
  SingleTexts out;
  auto labelled = static_cast<double>(task.before == nullptr ? 0 : task.before->texts);
  for (const auto& [label, own] : corpus.classes()) {
    if (label == kTop || task.options.encoder) continue;
    labelled += static_cast<double>(own.texts);
    const bool is_known = task.before != nullptr && task.before->tree.has_class(label);
    if (is_known || own.texts == 0 || own.lowest != own.highest) continue;
    ++out.classes;
    out.texts += static_cast<std::int64_t>(own.texts);
  }
  out.share = static_cast<double>(out.texts) / std::max(labelled, 1.0);
  return out;
}

// Whether the model is trained again with the held-out texts. With an encoder that is cheap, since
// only the output layer is trained. Where many classes have one text, some are held out whole.
bool deserves_second_training(const Task& task, const Corpus& corpus) {
  return task.options.encoder || corpus.size() < kFewTexts ||
         single_texts(task, corpus).share > kNegligibleSingles;
}

// Returns whether classes may be held out whole. An update never holds out a text that the model
// was already trained on.
bool hold_out(const Task& task, Corpus& corpus, Model& model) {
  const auto all = static_cast<double>(corpus.size());
  const double wanted =
      task.options.hold.value_or(std::min(std::clamp(1000.0 / all, 0.05, 0.15), 10000.0 / all));
  model.held_share = task.before == nullptr ? wanted : std::min(wanted, model.held_share);
  const bool are_few = !task.options.hold && model.held_share * all < 30.0;
  const double share = are_few ? 0.0 : model.held_share;
  bool is_random = share > 0.0 && !model.encoder && deserves_second_training(task, corpus);
  corpus.hold_out(share, model.learnt_lots, is_random);
  if (corpus.held() == corpus.size()) {
    is_random = false;
    corpus.hold_out(share, model.learnt_lots);
  }
  model.learnt_lots = corpus.learnt_lots(model.held_share);
  return is_random;
}

Vocabulary first_vocabulary(const Task& task, const Intake& intake, const Corpus& corpus) {
  std::vector<double> weights = task.options.column_weights;
  if (weights.empty()) weights.assign(intake.columns, 1.0);
  check_length(task.op, "column_weights", weights.size(), intake.columns, "column of text");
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

// Makes the choices of a first training that all its updates keep.
void choose_head_and_inputs(const Task& task, const Intake& intake, Model& model) {
  const bool are_few = model.encoder || model.tree.classes() <= kMostFlatClasses;
  model.head.flat = task.options.head == "auto" ? are_few : task.options.head == "flat";
  model.has_sigmoids = model.multilabel && model.head.flat && !model.encoder &&
                       intake.corpus.held() >= kLeastHeldForSigmoids &&
                       !Checkpoint::exists(task.op, task.fit, Checkpoint::kOfSoftmax);
  model.odds = model.has_sigmoids ? kSigmoidOdds : kUncalibratedSoftmax;
  if (model.encoder && intake.texts == 0) model.temperature = kZeroShotTemperature;
  model.vocabulary = first_vocabulary(task, intake, intake.corpus);
}

Layer random_layer(std::size_t rows, std::size_t dim, std::uint64_t seed) {
  Layer out{Numbers(rows * dim), std::vector<float>(rows)};
  const float width = 2.0F / std::sqrt(static_cast<float>(dim));
  for (std::size_t i = 0; i < out.rows.size(); ++i) {
    out.rows[i] = width * (uniform_from_word(static_cast<std::uint32_t>(hashed(seed, i))) - 0.5F);
  }
  return out;
}

// Each of n new sigmoids starts at the odds 1 / (e n), since most labels are absent.
void start_sigmoids(std::size_t dim, Layer& outputs) {
  const std::size_t count = outputs.squares.size();
  const float bias = -(1 + std::log(static_cast<float>(count))) / kBiasInput;
  for (std::size_t row = 0; row < count; ++row) outputs.rows[row * dim] = bias;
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
  if (model.has_sigmoids) start_sigmoids(dim, out.outputs);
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

// How far an update lowers the scores of new classes of documents. Synthetic inputs are easier
// counter-examples than real documents, so a new class takes documents from its neighbours, and the
// more so the more examples it has. Texts of former classes in the batch make up for that.
float new_class_penalty(const Model& before, const Corpus& corpus) {
  double classes = 0.0, documents = 0.0;
  for (const auto& [label, own] : corpus.classes()) {
    if (label != kTop && own.texts > 0 && !before.tree.has_class(label)) {
      classes += 1.0;
      documents += static_cast<double>(own.texts);
    }
  }
  if (!before.vocabulary.is_sublinear || classes == 0.0) return 0.0F;

  const double size = std::clamp(documents / classes, kHarmlessDocuments, kMostPenalisedDocuments);
  const double share = documents / static_cast<double>(corpus.size());
  return static_cast<float>(kPenaltySlope * std::log(size / kHarmlessDocuments) * share);
}

void lower_new_biases(const Model& before, const Model& model, float penalty, Layer& outputs) {
  for (std::size_t row = 0; row < model.head.choices.size(); ++row) {
    const auto [node, stays] = model.head.choices[row];
    const bool is_new = stays ? !before.tree.has_class(node) : node >= before.tree.size();
    if (is_new && node != kTop) outputs.rows[row * model.dim] -= penalty / kBiasInput;
  }
}

// Small data sets get more epochs, to reach a few hundred steps in total. So does the tree head,
// whose lowest nodes get few texts. A multi-label text counts once per label.
std::size_t epochs_for(const Task& task, const Head& head, std::size_t texts) {
  if (task.options.epochs) return static_cast<std::size_t>(*task.options.epochs);
  const std::size_t least = !head.flat                                         ? 15
                            : task.options.multilabel && !task.options.encoder ? 2
                                                                               : 5;
  return std::clamp<std::size_t>(30000 / texts, least, 50);
}

std::size_t records_per_epoch(const Task& task, const Corpus& corpus) {
  return corpus.size() - corpus.held() + synthetic_count(task, corpus);
}

// Unless epochs or dropout are set, documents get more of both.
PathClassifierOptions adapted_options(const Task& task, const Model& model, const Corpus& corpus) {
  PathClassifierOptions out = task.options;
  auto epochs = static_cast<double>(epochs_for(task, model.head, records_per_epoch(task, corpus)));
  const bool is_default = !out.epochs && out.dropout == PathClassifierOptions().dropout;
  if (is_default && !model.encoder && corpus.mean_words() > kDocumentWords) {
    out.dropout = std::min(1 - kDocumentWords / 2 / corpus.mean_words(), kMostDropout);
    epochs = std::max(epochs, 2 / (1 - out.dropout));
  }
  out.epochs = std::llround(epochs);
  return out;
}

double fraction_left(std::size_t done, std::size_t all) {
  return std::max(0.0, 1.0 - static_cast<double>(done) / static_cast<double>(all));
}

Layers descend(const Task& task, const Model& model, const Corpus& corpus, Checkpoint& checkpoint) {
  Layers layers = first_layers(task, model);
  if (model.encoder) start_at_prototypes(model, corpus, task.fit.unlabelled, layers.outputs);
  if (model.encoder && corpus.names() == corpus.size()) return layers;
  const PathClassifierOptions options = adapted_options(task, model, corpus);
  const std::size_t texts = records_per_epoch(task, corpus);
  const std::size_t all = texts * at(options.epochs.value_or(1));
  const std::size_t resumed = checkpoint.resume(layers);
  LongCall call(task.op, static_cast<std::int64_t>(resumed), static_cast<std::int64_t>(all));

  // An update also trains on synthetic inputs, which take the place of the former texts.
  std::optional<Rehearsal> rehearsal;
  if (task.before != nullptr) {
    rehearsal.emplace(task, model, corpus, checkpoint.is_of_two_passes(), checkpoint.missed_rows);
  }
  Stepper stepper(model, options, texts + corpus.held(), overall_mean_weight(task, corpus),
                  rehearsal ? &*rehearsal : nullptr, layers);

  // Train on each batch, except those that the checkpoint has covered.
  std::size_t looks = resumed / texts * texts;
  bool is_whole = true;
  const auto learn = [&](std::span<const Record> records) {
    while (!records.empty()) {
      const auto batch = records.first(std::min(records.size(), stepper.batch_size()));
      records = records.subspan(batch.size());
      const std::size_t before = std::exchange(looks, looks + batch.size());
      if (before < resumed) continue;
      is_whole = false;
      stepper.step(batch, fraction_left(before, all), hashed(task.options.seed, looks));
      if (checkpoint.is_due()) checkpoint.save(layers, looks);
      is_whole = true;
      call.advance(std::ssize(batch));
      check_interrupt();
    }
  };
  try {
    while (looks < all) {
      const std::uint64_t seed = hashed(looks, task.options.seed);
      if (rehearsal) {
        rehearsal->each(learn, stepper.batch_size(), seed);
      } else {
        corpus.each(Corpus::Part::learnt, learn, seed);
      }
    }
  } catch (...) {
    if (is_whole && looks > resumed) checkpoint.save(layers, looks);
    throw;
  }
  checkpoint.save(layers, looks);
  if (task.before != nullptr) {
    lower_new_biases(*task.before, model, new_class_penalty(*task.before, corpus), layers.outputs);
  }
  return layers;
}

// The format also decides the number of passes. An update that has begun with one keeps to it.
const char* checkpoint_format(const Task& task, const Model& model, const Corpus& corpus) {
  if (has_two_passes(task, corpus) &&
      !Checkpoint::exists(task.op, task.fit, Checkpoint::kOfUpdate)) {
    return Checkpoint::kOfTwoPasses;
  }
  return Checkpoint::format_of(model, task.before != nullptr);
}

// Trains the model's layers. A resumed update may already be in its second pass.
void train_layers(const Task& task, const Corpus& corpus, Checkpoint& checkpoint, Model& model) {
  Layers layers = descend(task, model, corpus, checkpoint);
  if (!checkpoint.is_of_two_passes() || !checkpoint.missed_rows.empty()) {
    store_layers(std::move(layers), model);
    return;
  }

  // Storing adds words to the vocabulary, which the second pass must not see.
  Model first = model;
  store_layers(std::move(layers), first);
  checkpoint.missed_rows = missed_rows(task, first, corpus);
  if (checkpoint.missed_rows.empty()) {
    model = std::move(first);
  } else {
    store_layers(descend(task, model, corpus, checkpoint), model);
  }
}

// Warns of options that differ from their defaults but have no effect.
void warn_of_idle_options(const Task& task, const Model& model) {
  const auto idle = [&](bool is_idle, const char* option, const char* when) {
    if (is_idle) warn_usage(text(task.op, ": ", option, " has no effect ", when));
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
  idle(!given.multilabel && !given.reject_off_topic, "reject_off_topic", "without multilabel");
  idle(columns == 0 && given.dropout != usual.dropout, "dropout", "without text columns");
  idle(columns == 0 && given.ngrams != usual.ngrams, "ngrams", "without text columns");
}

PathReport report_on(const Model& model, const LabelTree& tree, const Corpus& corpus,
                     const Task& task) {
  return model.multilabel ? evaluate_labels(model, tree, corpus)
                          : evaluate_model(model, tree, corpus, at(task.fit.suspects));
}

void calibrate_multilabel(const Task& task, const Corpus& corpus, Model& model) {
  const bool is_recalibrated = calibrate_labels(corpus, model, task.before != nullptr);
  model.least_evidence = least_evidence(model, corpus);
  if (task.before == nullptr) return;
  model.least_evidence = std::min(model.least_evidence, task.before->least_evidence);
  if (!is_recalibrated && model.calibrated_by > 0 &&
      model.tree.is_class[kTop] > task.before->tree.is_class[kTop]) {
    warn_model(
        text(task.op,
             ": the classifier's first texts without labels come in an update that is too small "
             "or too narrow to calibrate it again, so it may miss labels; mix in old texts"));
  }
}

// The calibration leaves out the classes that were held out whole. No confidence is low enough for
// them, and a temperature that tries would cost the tree head its accuracy.
void calibrate_model(const Task& task, Corpus& corpus, bool is_random, Model& model) {
  if (is_random) corpus.hold_out(model.held_share, model.learnt_lots);
  model.multilabel ? calibrate_multilabel(task, corpus, model)
                   : calibrate(corpus, model, task.before != nullptr);
  if (is_random) corpus.hold_out(model.held_share, model.learnt_lots, true);
}

// Adds up the single texts of all trainings, and withdraws the calibration if they are too many.
// The model does not keep its texts, so it cannot tell whether a class has since got another.
void count_single_texts(const Task& task, const Corpus& corpus, Model& model) {
  model.single_texts += single_texts(task, corpus).texts;
  const double all = static_cast<double>(model.texts) + static_cast<double>(corpus.held());
  if (static_cast<double>(model.single_texts) > kMostSinglesToCalibrate * all) {
    model.calibrated_by = 0;
  }
}

// Stores the column names in the model. An update without names keeps the previous ones.
void store_names(const Task& task, Model& model) {
  const PathColumnNames& names = task.names;
  if (task.weight_column) model.weight_column = *task.weight_column;
  if (!names.text.empty()) model.text_columns = names.text;
  if (!names.features.empty()) model.feature_columns = names.features;
  if (!io::has_titles(model.label_columns, names.label)) model.label_columns = names.label;
}

// Trains again with the held-out texts, from the vocabulary as it was before the first training.
void train_on_all(const Task& task, Corpus& corpus, Vocabulary vocabulary, const char* format,
                  Model& model) {
  // N-gram models train for as many epochs as before, so that the calibration stays valid.
  const auto options = model.encoder ? task.options : adapted_options(task, model, corpus);
  model.texts += static_cast<std::int64_t>(corpus.held());
  corpus.hold_out(0.0, model.learnt_lots);
  model.vocabulary = std::move(vocabulary);
  if (!model.encoder) add_ngrams(task.op, corpus, at(task.options.ngrams), model);
  const PathFitOptions without_file;
  Checkpoint none(task.op, without_file, 0, format);
  const Task refit{"refit", options, task.fit, task.before, {}, {}, task.weight_column};
  train_layers(refit, corpus, none, model);
  model.learnt_lots = corpus.learnt_lots(model.held_share);
}

PathReport training_report(const Task& task, const Intake& intake, const Model& model) {
  PathReport out = report_on(model, model.tree, intake.corpus, task);
  out.learnt = intake.texts - out.tested;
  for (const auto& one : intake.corpus.classes()) out.from_names += one.second.texts == 0 ? 1 : 0;
  if (task.before != nullptr) {
    out.added_classes = out.classes - static_cast<std::int64_t>(task.before->tree.classes());
  }
  out.skipped = intake.skipped;
  out.weighted_training = intake.is_weighted;
  const SingleTexts singles = single_texts(task, intake.corpus);
  out.single_text_classes = singles.classes;
  out.single_text_share = singles.share;
  return out;
}

Trained train_model(const Task& task) {
  const PathClassifierOptions& options = task.options;
  check_range(task.op, "checkpoint_seconds", task.fit.checkpoint_seconds, 0.0, 1e9);
  const auto made = std::make_shared<Model>(task.before == nullptr ? Model() : *task.before);
  Model& model = *made;
  require(task.fit.unlabelled.size() == 0 || (options.encoder && options.head != "tree"),
          Errc::invalid_value, task.op,
          "unlabelled texts need an encoder (--encoder) and the flat head");
  if (task.before == nullptr) model.configure(options);
  Intake intake = take_in(task, model, model.tree, true);
  Corpus& corpus = intake.corpus;
  if (corpus.size() == 0) {  // the hierarchy only renames, so there is nothing to train
    warn_of_idle_options(task, model);
    store_names(task, model);
    return {made, report_on(model, model.tree, corpus, task)};
  }
  const bool is_random = hold_out(task, corpus, model);
  for (const auto& [label, own] : corpus.classes()) {
    if (own.texts == 0) model.from_names.insert(label);
    if (own.texts > 0) model.from_names.erase(label);
  }
  model.texts += static_cast<std::int64_t>(corpus.size() - corpus.held());
  if (task.before == nullptr || has_comparable_weights(task, corpus)) {
    model.mean_weight = overall_mean_weight(task, corpus);
  }
  if (task.before == nullptr) choose_head_and_inputs(task, intake, model);
  model.head = {model.tree, model.head.flat};
  if (model.has_sigmoids) corpus.keep_texts_whole();
  warn_of_idle_options(task, model);
  const bool trains_twice = corpus.held() > 0 && deserves_second_training(task, corpus);
  Vocabulary first = trains_twice ? model.vocabulary : Vocabulary();
  if (!model.encoder)
    add_ngrams(trains_twice ? nullptr : task.op, corpus, at(options.ngrams), model);

  const std::string settings = options_text(options);
  const auto data = checksum_of(std::as_bytes(std::span(model.tree.parents)), corpus.checksum());
  Checkpoint checkpoint(task.op, task.fit, checksum_of(std::as_bytes(std::span(settings)), data),
                        checkpoint_format(task, model, corpus));
  train_layers(task, corpus, checkpoint, model);
  calibrate_model(task, corpus, is_random, model);
  PathReport report = training_report(task, intake, model);
  count_single_texts(task, corpus, model);
  if (trains_twice) train_on_all(task, corpus, std::move(first), checkpoint.format(), model);
  store_names(task, model);
  if (CheckpointHold::count == 0) checkpoint.remove();
  return {made, std::move(report)};
}

}  // namespace

Trained train(const Task& task) {
  Task rest = task;
  const auto smaller = task.before != nullptr && task.fit.hierarchy
                           ? without_removed_classes(task.op, *task.before, *task.fit.hierarchy)
                           : std::nullopt;
  if (smaller) rest.before = &*smaller;
  return train_model(rest);
}

PathReport evaluate(const Task& task) {
  LabelTree tree = task.before->tree;
  Intake intake = take_in(task, *task.before, tree, false);
  intake.corpus.hold_out(1.0, {});
  PathReport out = report_on(*task.before, tree, intake.corpus, task);
  out.skipped = intake.skipped;
  return out;
}

}  // namespace spiraltorch::classify
