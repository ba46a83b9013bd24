// The public methods of `PathClassifier` that train and predict in memory.
#include "spiraltorch/classify/classifier.hpp"

#include <algorithm>
#include <map>
#include <numeric>

#include "base/long_call.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "classify/answers.hpp"
#include "classify/intake.hpp"
#include "classify/training.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::classify {

namespace {

// The rows of an optional tensor of features.
class FeatureRows {
 public:
  FeatureRows(const char* op, const std::optional<Tensor>& features, std::size_t texts) {
    if (!features) return;
    detail::check_matrices(op, *features);
    check_length(op, "rows of features", static_cast<std::size_t>(features->rows()), texts, "text");
    numbers_ = features->host();
    width_ = static_cast<std::size_t>(features->cols());
  }
  void put(std::size_t row, Item& item) const {
    item.features.assign(numbers_.get() + row * width_, numbers_.get() + (row + 1) * width_);
  }

 private:
  std::shared_ptr<const float> numbers_;
  std::size_t width_ = 0;
};

std::function<bool(Example&)> examples_of(const char* op, const TextRows& texts,
                                          const TextRows& labels, const PathFitOptions& fit) {
  check_length(op, "labels", labels.size(), texts.size(), "text");
  if (fit.weights) check_length(op, "weights", fit.weights->size(), texts.size(), "text");
  const FeatureRows features(op, fit.features, texts.size());
  return [&, features, row = std::size_t{0}](Example& out) mutable {
    if (row == texts.size()) return false;
    texts.cells(row, out.item.cells);
    labels.cells(row, out.label);
    features.put(row, out.item);
    if (fit.weights) out.weight = (*fit.weights)[row];
    ++row;
    return true;
  };
}

void check_names(const char* op, const TextRows& texts, const PathFitOptions& fit) {
  const PathColumnNames& names = fit.column_names;
  std::vector<std::string_view> cells;
  if (texts.size() > 0) texts.cells(0, cells);
  const auto check_size = [&](const char* what, std::size_t got, std::size_t columns) {
    if (got > 0 && texts.size() > 0) check_length(op, what, got, columns, "column");
  };
  check_size("column_names.text", names.text.size(), cells.size());
  check_size("column_names.features", names.features.size(),
             fit.features ? static_cast<std::size_t>(fit.features->cols()) : 0);
  for (const auto* list : {&names.text, &names.label, &names.features}) {
    for (const std::string& name : *list) {
      if (!find_invalid_utf8(name)) continue;
      fail(Errc::invalid_value, op, text("column name: got '", shown(name), "', expected UTF-8"));
    }
  }
}

Item item_of(const char* op, const Model& model, const TextRow& row,
             const std::optional<Tensor>& features) {
  Item out{{row.cells.begin(), row.cells.end()}};
  FeatureRows(op, features, 1).put(0, out);
  check_item(op, out, 0, model.columns_for(out), model.vocabulary.features());
  return out;
}

Scorer scorer_of(const Model& model, const Item& item) {
  Scorer out(model);
  out.take({&item, 1});
  return out;
}

PathAnswer answer_of(const Model& model, const NodeScore& prediction) {
  const std::vector<std::string> path = model.tree.path(prediction.node);
  return {path,
          {prediction.levels.begin(), prediction.levels.end()},
          prediction.confidence,
          prediction.complete,
          labelled_path(model.tree.labels, path),
          model.calibrated_by > 0};
}

// Calls use(row, scorer, position in its batch) for each text.
void score_texts(const char* op, const Model& model, const TextRows& texts,
                 const std::optional<Tensor>& given,
                 const std::function<void(std::size_t, Scorer&, std::size_t)>& use) {
  const FeatureRows features(op, given, texts.size());
  LongCall call(op, static_cast<std::int64_t>(texts.size()));
  score_all(
      model, texts.size(),
      [&](std::size_t row, Item& item) {
        texts.cells(row, item.cells);
        features.put(row, item);
        check_item(op, item, static_cast<std::int64_t>(row), model.columns_for(item),
                   model.vocabulary.features());
      },
      [&](std::size_t row, Scorer& scorer, std::size_t position) {
        use(row, scorer, position);
        if (position == 0) call.advance(kTogether);
      });
}

// Returns each pair of a class and a class above it in the hierarchy, through any parent.
std::vector<std::pair<Node, Node>> implied_classes(const LabelTree& tree) {
  std::map<std::string_view, Node> classes;
  for (Node node = 1; tree.hierarchy && node < tree.size(); ++node) {
    if (tree.has_class(node) && tree.hierarchy->contains(tree.names[node]))
      classes[tree.names[node]] = node;
  }
  std::vector<std::pair<Node, Node>> out;
  for (const auto& [name, node] : classes) {
    for (const std::string& above : tree.hierarchy->ancestors(name)) {
      if (classes.contains(above)) out.emplace_back(node, classes.at(above));
    }
  }
  return out;
}

void check_options(const char* op, const PathClassifierOptions& o) {
  if (o.dim < 32 || o.dim > 1024 || o.dim % 32 != 0) {
    fail(Errc::invalid_value, op,
         text("dim: got ", o.dim, ", expected a multiple of 32 from 32 to 1024"));
  }
  check_count(op, "epochs", o.epochs.value_or(1), 1, 1000000);
  check_range(op, "lr", o.lr, 1e-6, 10.0);
  check_range(op, "dropout", o.dropout, 0.0, 0.95);
  check_range(op, "soft", o.soft, 0.0, 0.5);
  check_word(op, "head", o.head, {"auto", "flat", "tree"});
  check_range(op, "hold", o.hold.value_or(0.0), 0.0, 0.5);
  check_count(op, "ngrams", o.ngrams, 1, classify::kMostCount);
  for (const double weight : o.column_weights) check_range(op, "column_weights", weight, 1e-3, 1e3);
  check_range(op, "feature_weight", o.feature_weight, 1e-3, 1e3);
  require(!find_invalid_utf8(o.label_separator), Errc::invalid_value, op,
          "label_separator must be UTF-8");
  if (o.separator.empty() || find_invalid_utf8(o.separator)) {
    fail(Errc::invalid_value, op,
         text("separator: got '", shown(o.separator), "', expected a text such as ' > '"));
  }
}

}  // namespace
}  // namespace spiraltorch::classify

namespace spiraltorch {

std::string PathAnswer::repr() const {
  std::vector<std::string> levels;
  for (std::size_t i = 0; i < path.size() && i < confidences.size(); ++i) {
    const bool has_label = i < labels.size() && labels[i] != path[i];
    levels.push_back(text(printable(has_label ? text(labels[i], " [", path[i], ']') : path[i]),
                          " (", fixed(confidences[i], 2), ')'));
  }
  if (!complete) levels.emplace_back("?");
  return join(levels, " > ");
}

std::int64_t PathAnswers::size() const noexcept { return all_ ? std::ssize(all_->predictions) : 0; }

PathAnswer PathAnswers::operator[](std::int64_t row) const {
  if (row < 0 || row >= size()) {
    fail(Errc::out_of_range, "PathAnswers",
         text("row: got ", row, ", expected a value in [0, ", size(), ")"));
  }
  const classify::NodeScore& p = all_->predictions[static_cast<std::size_t>(row)];
  const classify::Answers::Path& path = all_->paths.at(p.node);
  return {path.ids,     {p.levels.begin(), p.levels.end()},
          p.confidence, p.complete,
          path.labels,  all_->calibrated};
}

std::vector<std::int64_t> PathAnswers::nodes() const {
  std::vector<std::int64_t> out(static_cast<std::size_t>(size()));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = all_->predictions[i].node;
  return out;
}

std::vector<double> PathAnswers::confidences() const {
  std::vector<double> out(static_cast<std::size_t>(size()));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = all_->predictions[i].confidence;
  return out;
}

std::string PathAnswers::repr() const { return text("PathAnswers(texts=", size(), ')'); }

PathClassifier::PathClassifier(PathClassifierOptions options) : options_(std::move(options)) {
  classify::check_options("PathClassifier", options_);
}

const classify::Model& PathClassifier::model(const char* op) const {
  require(is_fitted(), Errc::invalid_value, op,
          "the classifier is not trained: call fit or load first");
  return *model_;
}

PathReport PathClassifier::fit(const TextRows& texts, const TextRows& labels,
                               const PathFitOptions& options) {
  constexpr const char* kOp = "fit";
  classify::check_names(kOp, texts, options);
  auto trained =
      classify::train({kOp, options_, options, options.update ? &model(kOp) : nullptr,
                       classify::examples_of(kOp, texts, labels, options), options.column_names});
  model_ = trained.model;
  return std::move(trained.report);
}

PathReport PathClassifier::evaluate(const TextRows& texts, const TextRows& labels,
                                    const std::optional<Tensor>& features,
                                    std::int64_t suspects) const {
  constexpr const char* kOp = "evaluate";
  const PathFitOptions given{.features = features, .suspects = suspects};
  return classify::evaluate(
      {kOp, options_, given, &model(kOp), classify::examples_of(kOp, texts, labels, given)});
}

PathAnswer PathClassifier::predict(const TextRow& text, const PathQuestion& question) const {
  constexpr const char* kOp = "predict";
  const classify::Model& m = model(kOp);
  check_range(kOp, "threshold", question.threshold.value_or(0.0), 0.0, 1.0);
  auto prediction =
      classify::scorer_of(m, classify::item_of(kOp, m, text, question.features)).best(0);
  prediction.stop_at(m.tree, question.threshold.value_or(0.0));
  return classify::answer_of(m, prediction);
}

PathAnswers PathClassifier::predict_many(const TextRows& texts,
                                         const PathQuestion& question) const {
  constexpr const char* kOp = "predict_many";
  const classify::Model& m = model(kOp);
  const double least = question.threshold.value_or(0.0);
  check_range(kOp, "threshold", least, 0.0, 1.0);
  classify::Answers all = classify::Answers::of(m, options_);
  all.predictions.resize(texts.size());
  all.label_sets.resize(m.multilabel ? texts.size() : 0);
  const auto answer = [&](std::size_t row, classify::Scorer& scorer, std::size_t position) {
    all.predictions[row] = scorer.best(position);
    all.predictions[row].stop_at(m.tree, least);
    if (!m.multilabel) return;
    all.label_sets[row] = label_set(m, scorer, position, question.threshold);
  };
  classify::score_texts(kOp, m, texts, question.features, answer);
  for (const auto& best : all.predictions) all.add_path(m.tree, best.node, options_.separator);
  for (const auto& nodes : all.label_sets) {
    for (const classify::Node node : nodes) all.add_path(m.tree, node, options_.separator);
  }
  PathAnswers out;
  out.all_ = std::make_shared<const classify::Answers>(std::move(all));
  return out;
}

std::vector<std::vector<PathAnswer>> PathClassifier::predict_labels(
    const TextRows& texts, const PathQuestion& question) const {
  constexpr const char* kOp = "predict_labels";
  const classify::Model& m = model(kOp);
  require(m.multilabel, Errc::invalid_value, kOp,
          "the classifier predicts one label: use predict or top, or train it with multilabel");
  const double least = question.threshold.value_or(m.threshold);
  check_range(kOp, "threshold", least, 0.0, 1.0);
  std::vector<std::vector<PathAnswer>> out(texts.size());
  const auto choose = [&](std::size_t row, classify::Scorer& scorer, std::size_t position) {
    for (const auto& label : chosen_labels(m, scorer.top(position, classify::kMostLabels), least)) {
      out[row].push_back(classify::answer_of(m, label));
    }
  };
  classify::score_texts(kOp, m, texts, question.features, choose);
  return out;
}

Tensor PathClassifier::predict_proba(const TextRows& texts,
                                     const std::optional<Tensor>& features) const {
  const classify::Model& m = model("predict_proba");
  std::vector<std::size_t> columns(m.tree.size());
  std::exclusive_scan(m.tree.is_class.begin() + 1, m.tree.is_class.end(), columns.begin() + 1,
                      std::size_t{0});
  const std::size_t width = m.tree.classes();
  require(texts.size() > 0, Errc::empty_input, "predict_proba", "texts must not be empty");
  Tensor out =
      Tensor::empty(static_cast<std::int64_t>(texts.size()), static_cast<std::int64_t>(width));
  const std::span<float> all = out.writable_span();
  std::vector<std::pair<classify::Node, classify::Node>> implied;
  if (m.multilabel) implied = classify::implied_classes(m.tree);
  const auto fill_row = [&](std::size_t row, classify::Scorer& scorer, std::size_t position) {
    for (const classify::NodeScore& prediction : scorer.top(position, width)) {
      // In a multi-label model, each label implies its ancestors.
      all[row * width + columns[prediction.node]] =
          m.multilabel ? prediction.levels.back() : prediction.confidence;
    }
    for (const auto& [below, above] : implied) {
      float& probability = all[row * width + columns[above]];
      probability = std::max(probability, all[row * width + columns[below]]);
    }
  };
  classify::score_texts("predict_proba", m, texts, features, fill_row);
  return out;
}

std::vector<PathAnswer> PathClassifier::top(const TextRow& text, std::int64_t k,
                                            const std::optional<Tensor>& features) const {
  const classify::Model& m = model("top");
  check_count("top", "k", k, 1, classify::kMostCount);
  classify::Scorer scorer = classify::scorer_of(m, classify::item_of("top", m, text, features));
  std::vector<PathAnswer> out;
  for (const classify::NodeScore& prediction : scorer.top(0, static_cast<std::size_t>(k))) {
    out.push_back(classify::answer_of(m, prediction));
  }
  return out;
}

std::vector<std::pair<std::string, double>> PathClassifier::why(
    const TextRow& text, const std::optional<Tensor>& features) const {
  const classify::Model& m = model("why");
  return classify::deciding_words(m, classify::item_of("why", m, text, features));
}

void PathClassifier::set_reject_off_topic(bool reject) {
  if (is_fitted()) {
    const auto changed = std::make_shared<classify::Model>(*model_);
    changed->reject_off_topic = reject;
    model_ = changed;
  }
  options_.reject_off_topic = reject;
}

std::vector<std::vector<std::string>> PathClassifier::classes() const {
  std::vector<std::vector<std::string>> out;
  for (classify::Node node = 1; is_fitted() && node < model_->tree.size(); ++node) {
    if (model_->tree.is_class[node] != 0) out.push_back(model_->tree.path(node));
  }
  return out;
}

std::optional<Hierarchy> PathClassifier::hierarchy() const {
  return is_fitted() ? model_->tree.hierarchy : std::nullopt;
}

PathColumnNames PathClassifier::column_names() const {
  if (!is_fitted()) return {};
  return {model_->text_columns, model_->label_columns, model_->feature_columns};
}

double PathClassifier::temperature() const { return is_fitted() ? model_->temperature : 1.0; }

bool PathClassifier::is_calibrated() const noexcept {
  return is_fitted() && model_->calibrated_by > 0;
}

std::optional<double> PathClassifier::threshold() const noexcept {
  return is_fitted() && model_->multilabel ? std::optional<double>(model_->threshold)
                                           : std::nullopt;
}

std::string PathClassifier::repr() const {
  if (!is_fitted()) return "PathClassifier(not fitted)";
  const std::string input =
      options_.encoder
          ? text("encoder='", options_.encoder->name(), is_calibrated() ? "'" : "', uncalibrated")
          : text("ngrams=", model_->vocabulary.ngrams, ", dim=", model_->dim);
  return text("PathClassifier(classes=", model_->tree.classes(), ", ", input, ", head='",
              model_->head.flat ? "flat" : "tree",
              model_->multilabel ? "', multilabel=True)" : "')");
}

}  // namespace spiraltorch
