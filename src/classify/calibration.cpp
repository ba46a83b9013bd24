#include "classify/calibration.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "classify/scorer.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::classify {
namespace {

constexpr std::array kConfidenceThresholds{0.5, 0.8, 0.9, 0.95, 0.99};
constexpr std::size_t kMostConfusions = 10;
// A label is suspect if the prediction is more than this many times as likely.
constexpr float kSuspectOdds = 3.0F;
constexpr int kBisectionSteps = 9;
// Damping corrects what a temperature alone leaves: high confidences that are mostly too high, and
// low ones that are too low. Chosen on parts of the training texts of bench_classify.py.
constexpr float kDamping = 0.5F;
constexpr double kClearEvidence = 2.0;  // the evidence needed to drop damping: odds of e² to 1

struct ScoredText {
  NodeScore guess{};  // unset for a training text whose label is likely enough
  float label_confidence = 0.0F;
};

template <class F>
void for_each_prediction(const Model& model, const Corpus& corpus, Corpus::Part part, F&& f) {
  corpus.each(part, [&](std::span<const Record> records) {
    std::vector<ScoredText> all(records.size());
    score_all(
        model, records.size(), [&](std::size_t i, Item& item) { records[i].unpack(item); },
        [&](std::size_t i, Scorer& scorer, std::size_t position) {
          all[i].label_confidence = scorer.confidence(position, records[i].facts.label);
          if (part == Corpus::Part::held ||
              all[i].label_confidence * (1.0F + kSuspectOdds) < 1.0F) {
            all[i].guess = scorer.best(position);
          }
        });
    for (std::size_t i = 0; i < all.size(); ++i) f(records[i], all[i]);
    LongCall::step(std::ssize(all));
  });
}

class MetricAccumulator {
 public:
  explicit MetricAccumulator(const LabelTree& tree) : tree_(tree), nodes_(tree.size()) {}

  void add(Node label, NodeScore guess) {
    const Node common = tree_.common(label, guess.node);
    const double is_correct = label == guess.node ? 1.0 : 0.0;
    ++texts_;
    correct_ += is_correct;
    edges_ += tree_.depths[label] + tree_.depths[guess.node] - 2 * tree_.depths[common];
    calibration_bins_[static_cast<std::size_t>(std::min(9.0F, guess.confidence * 10.0F))] +=
        guess.confidence - is_correct;
    if (label != guess.node) ++confusions_[std::minmax(label, guess.node)];
    count_nodes(label, common);
    for (std::size_t i = 0; i < kConfidenceThresholds.size(); ++i) {
      guess.stop_at(tree_, kConfidenceThresholds[i]);
      if (guess.node == kTop) break;
      ++by_threshold_[i].texts;
      by_threshold_[i].right += tree_.depths[guess.node] <= tree_.depths[common] ? 1 : 0;
      complete_[i] += guess.complete ? 1.0 : 0.0;
    }
  }

  // Counts a label whose path is predicted correctly down to `common`.
  void count_nodes(Node label, Node common) {
    for (Node node = label; node != kTop; node = tree_.parents[node]) ++nodes_[node].texts;
    for (Node node = common; node != kTop; node = tree_.parents[node]) ++nodes_[node].right;
  }

  void report(PathReport& out) const {
    report_nodes(out);
    if (texts_ == 0.0) return;
    out.accuracy = correct_ / texts_;
    out.distance = edges_ / texts_;
    double gaps = 0.0;
    for (const double gap : calibration_bins_) gaps += std::abs(gap);
    out.calibration_error = gaps / texts_;
    for (std::size_t i = 0; i < kConfidenceThresholds.size(); ++i) {
      out.sure.push_back({kConfidenceThresholds[i],
                          static_cast<double>(by_threshold_[i].texts) / texts_,
                          complete_[i] / texts_});
      if (by_threshold_[i].texts > 0) out.sure.back().right = by_threshold_[i].share();
    }
    std::multimap<std::int64_t, std::pair<Node, Node>, std::greater<>> by_texts;
    for (const auto& [pair, texts] : confusions_) by_texts.emplace(texts, pair);
    for (const auto& [texts, pair] : by_texts) {
      if (out.confusions.size() == kMostConfusions) break;
      out.confusions.push_back({tree_.path(pair.first), tree_.path(pair.second), texts});
    }
  }

 private:
  struct Count {
    std::int64_t texts, right;
    [[nodiscard]] double share() const {
      return static_cast<double>(right) / static_cast<double>(texts);
    }
  };

  void report_nodes(PathReport& out) const {
    std::map<std::uint32_t, Count> levels;
    for (Node node = 1; node < tree_.size(); ++node) {
      const auto [texts, right] = nodes_[node];
      if (texts == 0) continue;
      out.nodes.push_back({tree_.path(node), texts, right});
      levels[tree_.depths[node]].texts += texts;
      levels[tree_.depths[node]].right += right;
    }
    for (const auto& level : levels) out.levels.push_back(level.second.share());
    std::ranges::sort(out.nodes, {}, &PathReport::Node::path);
  }

  const LabelTree& tree_;
  std::vector<Count> nodes_;
  double texts_ = 0.0, correct_ = 0.0, edges_ = 0.0;
  std::array<double, 10> calibration_bins_{};
  std::array<Count, kConfidenceThresholds.size()> by_threshold_{};
  std::array<double, kConfidenceThresholds.size()> complete_{};
  std::map<std::pair<Node, Node>, std::int64_t> confusions_;
};

PathReport::Suspect make_suspect(const LabelTree& tree, const Record& record, const ScoredText& v) {
  Item item;
  record.unpack(item);
  return {record.facts.row,
          shown(join({item.cells.begin(), item.cells.end()}, " | ")),
          tree.path(record.facts.label),
          tree.path(v.guess.node),
          v.label_confidence,
          v.guess.confidence};
}

struct HeldOutFit {
  double correct;  // the number of texts that get their label
  bool is_overconfident;
};

// Tests whether confidences exceed the held-out accuracy, on average or among the high ones. The
// test does not use the labels' likelihood, which a few outliers would dominate.
HeldOutFit held_out_fit(const Model& model, const Corpus& corpus) {
  constexpr double kHigh = 0.9;
  const LabelTree& tree = model.tree;
  double excess = 1.0;  // one extra error, by Laplace's rule of succession
  double correct = 0.0, given = 0.0, right = 0.0;
  for_each_prediction(model, corpus, Corpus::Part::held, [&](const Record& record, ScoredText& v) {
    const double is_correct = v.guess.node == record.facts.label ? 1.0 : 0.0;
    correct += is_correct;
    excess += v.guess.confidence - is_correct;
    v.guess.stop_at(tree, kHigh);
    if (v.guess.node == kTop) return;
    ++given;
    if (tree.common(v.guess.node, record.facts.label) == v.guess.node) ++right;
  });
  return {correct, excess > 0.0 || right + 1.0 < given * kHigh};
}

// The binary log loss of the confidences, as predictions of whether each held-out text is
// classified correctly.
double log_loss(const Model& model, const Corpus& corpus) {
  double out = 0.0;
  for_each_prediction(
      model, corpus, Corpus::Part::held, [&](const Record& record, const ScoredText& v) {
        const double claimed = v.guess.confidence;
        out -=
            std::log(std::max(v.guess.node == record.facts.label ? claimed : 1.0 - claimed, 1e-6));
      });
  return out;
}

// Whether `texts` held-out texts are enough to replace the model's calibration. An update needs
// half as many texts as the last calibration had, and must cover half of the model's classes. For
// the first calibration, only the classes that have had texts count.
bool may_calibrate(const Corpus& corpus, std::size_t texts, const Model& model, bool is_update) {
  if (texts < std::max(kLeastToCalibrate, model.calibrated_by / 2)) return false;
  if (!is_update) return true;
  const auto is_counted = [&](Node node) {
    return node != kTop && (model.calibrated_by > 0 || !model.from_names.contains(node));
  };
  std::size_t covered = 0, all = 0;
  for (Node node = 0; node < model.tree.size(); ++node) {
    if (!model.tree.has_class(node) || !is_counted(node)) continue;
    ++all;
    covered += corpus.classes().count(node);
  }
  return 2 * covered >= all;
}

// Fits the temperature by bisection on its logarithm.
void fit_temperature(const Corpus& corpus, Model& model) {
  // With the tree head, heat makes shallow classes win, so the model becomes overconfident again. A
  // temperature that loses more than a standard deviation of the correct texts is thus too high.
  double least_correct = 0.0;
  if (!model.head.flat) {
    model.temperature = 1.0F;
    const double correct = held_out_fit(model, corpus).correct;
    least_correct = correct - std::sqrt(correct);
  }

  float cold = -2.0F, warm = 3.0F;
  for (int i = 0; i < kBisectionSteps; ++i) {
    const float middle = (cold + warm) / 2;
    model.temperature = std::exp(middle);
    const HeldOutFit fit = held_out_fit(model, corpus);
    (fit.is_overconfident && fit.correct >= least_correct ? cold : warm) = middle;
  }
  model.temperature = std::exp(warm);
}

constexpr int kOddsRounds = 300;

using Ranking = std::vector<NodeScore> (Scorer::*)(std::size_t, std::size_t);

// Calls f(true labels, most likely classes) for each held-out text.
template <class F>
void each_held_text(const Model& model, const Corpus& corpus, Ranking ranking, F&& f) {
  const LongCall call("evaluate", static_cast<std::int64_t>(corpus.held()));
  corpus.each(Corpus::Part::held, [&](std::span<const Record> records) {
    std::vector<Record> texts;
    for (std::size_t i = 0; i < records.size(); i += records[i].labels.size()) {
      texts.push_back(records[i]);
    }
    std::vector<std::vector<NodeScore>> all(texts.size());
    score_all(
        model, texts.size(), [&](std::size_t i, Item& item) { texts[i].unpack(item); },
        [&](std::size_t i, Scorer& scorer, std::size_t position) {
          all[i] = (scorer.*ranking)(position, kMostLabels);
        });
    for (std::size_t i = 0; i < texts.size(); ++i) {
      f(texts[i].facts.label == kTop ? std::span<const Node>() : texts[i].labels, all[i]);
    }
    LongCall::step(std::ssize(records));
  });
}

struct Candidate {
  std::array<float, 3> inputs;  // the inputs of LabelOdds
  bool is_true;
};

// Logistic regression by coordinate-wise Newton steps, with a weak prior at the initial weights.
void fit_odds(const std::vector<Candidate>& candidates, LabelOdds& odds) {
  const LabelOdds prior = odds;
  for (int round = 0; round < kOddsRounds; ++round) {
    check_interrupt();
    const std::size_t k = static_cast<std::size_t>(round) % odds.weights.size();
    double slope = odds.weights[k] - prior.weights[k], curvature = 1;
    for (const auto& [inputs, is_true] : candidates) {
      const double p = odds(inputs);
      slope += (p - (is_true ? 1 : 0)) * inputs[k];
      curvature += p * (1 - p) * inputs[k] * inputs[k];
    }
    odds.weights[k] -= static_cast<float>(std::clamp(slope / curvature, -0.5, 0.5));
  }
  // Keep this weight positive, so that confidence increases with the output.
  odds.weights[0] = std::max(odds.weights[0], 0.1F);
}

}  // namespace

void calibrate(const Corpus& corpus, Model& model, bool is_update) {
  if (!may_calibrate(corpus, corpus.held(), model, is_update)) return;
  const std::int64_t passes = std::int64_t{model.head.flat ? 2 : 1} * (kBisectionSteps + 1);
  const LongCall call("calibrate", passes * static_cast<std::int64_t>(corpus.held()));
  model.calibrated_by = corpus.held();
  model.damping = 0.0F;
  fit_temperature(corpus, model);
  if (!model.head.flat) return;  // damping makes a tree head's top levels underconfident
  const float plain_temperature = model.temperature;
  const double plain_loss = log_loss(model, corpus);
  model.damping = kDamping;
  fit_temperature(corpus, model);
  if (log_loss(model, corpus) < plain_loss + kClearEvidence) return;
  model.damping = 0.0F;
  model.temperature = plain_temperature;
}

PathReport evaluate_model(const Model& model, const LabelTree& tree, const Corpus& corpus,
                          std::size_t suspects) {
  const LongCall call("evaluate",
                      static_cast<std::int64_t>(suspects > 0 ? corpus.size() : corpus.held()));
  std::multimap<float, PathReport::Suspect> worst;  // keyed by the label's margin (negative)
  const auto examine = [&](const Record& record, const ScoredText& v) {
    const float lead = v.label_confidence - v.guess.confidence;
    const bool is_suspect =
        record.facts.row >= 0 && v.guess.confidence > kSuspectOdds * v.label_confidence;
    if (suspects == 0 || !is_suspect) return;
    if (worst.size() == suspects && lead >= worst.rbegin()->first) return;
    worst.emplace(lead, make_suspect(tree, record, v));
    if (worst.size() > suspects) worst.erase(std::prev(worst.end()));
  };
  MetricAccumulator metrics(tree);
  std::vector<std::uint8_t> is_untested = model.tree.is_class;
  std::int64_t unknown = 0;
  for_each_prediction(model, corpus, Corpus::Part::held,
                      [&](const Record& record, const ScoredText& v) {
                        const Node label = record.facts.label;
                        metrics.add(label, v.guess);
                        if (model.tree.has_class(label)) {
                          is_untested[label] = 0;
                        } else {
                          ++unknown;
                        }
                        examine(record, v);
                      });
  if (suspects > 0) for_each_prediction(model, corpus, Corpus::Part::learnt, examine);
  PathReport out{.tested = static_cast<std::int64_t>(corpus.held()),
                 .classes = static_cast<std::int64_t>(model.tree.classes()),
                 .untested_classes = std::count(is_untested.begin(), is_untested.end(), 1),
                 .unknown_labels = unknown};
  out.labels = tree.labels;
  metrics.report(out);
  for (auto& one : worst) out.suspects.push_back(std::move(one.second));
  return out;
}

bool calibrate_labels(const Corpus& corpus, Model& model, bool is_update) {
  std::vector<Candidate> candidates;
  std::size_t texts = 0, labels = 0;
  const auto collect = [&](std::span<const Node> truth, const std::vector<NodeScore>& shares) {
    ++texts;
    labels += truth.size();
    for (const NodeScore& prediction : shares) {
      if (prediction.node == kTop) continue;
      candidates.push_back({LabelOdds::inputs(prediction.confidence, shares[0].confidence),
                            std::ranges::count(truth, prediction.node) > 0});
    }
  };
  each_held_text(model, corpus, &Scorer::shares, collect);
  if (labels == 0 || !may_calibrate(corpus, texts, model, is_update)) return false;
  model.calibrated_by = texts;
  model.odds = model.has_sigmoids ? kSigmoidOdds : LabelOdds();
  fit_odds(candidates, model.odds);
  std::vector<std::pair<float, bool>> ranked;
  ranked.reserve(candidates.size());
  for (const auto& [inputs, is_true] : candidates) ranked.emplace_back(model.odds(inputs), is_true);
  std::ranges::sort(ranked, std::greater{});
  double hits = 0, best = 0;
  for (std::size_t i = 0; i < ranked.size(); ++i) {
    hits += ranked[i].second ? 1 : 0;
    const double f1 = 2 * hits / static_cast<double>(i + 1 + labels);
    if (f1 <= best) continue;
    best = f1;
    model.threshold = (ranked[i].first + (i + 1 < ranked.size() ? ranked[i + 1].first : 0)) / 2;
  }
  return true;
}

float least_evidence(const Model& model, const Corpus& corpus) {
  constexpr std::size_t kEnough = 20000;
  const bool is_held = corpus.held() >= kLeastToCalibrate;
  std::vector<float> all;
  const auto measure = [&](std::span<const Record> records) {
    const std::size_t first = all.size();
    all.resize(std::min(first + records.size(), kEnough));
    score_all(
        model, all.size() - first, [&](std::size_t i, Item& item) { records[i].unpack(item); },
        [&](std::size_t i, Scorer& scorer, std::size_t position) {
          if (records[i].facts.label != kTop) all[first + i] = scorer.evidence(position);
        });
  };
  corpus.each(is_held ? Corpus::Part::held : Corpus::Part::learnt, measure, 0);
  std::erase(all, 0.0F);
  if (all.empty()) return model.least_evidence;
  std::ranges::sort(all);
  // The threshold is a fraction of the first percentile of the evidence. The fraction is smaller
  // for training texts, which have more evidence than new ones.
  return all[all.size() / 100] * (is_held ? 0.75F : 0.25F);
}

PathReport evaluate_labels(const Model& model, const LabelTree& tree, const Corpus& corpus) {
  PathReport out{.classes = static_cast<std::int64_t>(model.tree.classes())};
  std::vector<double> hits(PathReport::kLargestK);
  std::set<Node> tested_classes;
  MetricAccumulator metrics(tree);
  double predicted = 0, right = 0, all = 0, labelled = 0;
  const auto count = [&](std::span<const Node> truth, const std::vector<NodeScore>& shares) {
    const auto is_true = [&](const NodeScore& prediction) {
      return std::ranges::count(truth, prediction.node) > 0;
    };
    const auto is_unknown = [&](Node node) { return !model.tree.has_class(node); };
    ++out.tested;
    all += static_cast<double>(truth.size());
    labelled += truth.empty() ? 0 : 1;
    out.unknown_labels += std::ranges::any_of(truth, is_unknown) ? 1 : 0;
    for (Node node : truth) {  // a label also tests its ancestors
      for (; node != kTop && node < model.tree.size(); node = model.tree.parents[node]) {
        if (!is_unknown(node)) tested_classes.insert(node);
      }
    }
    for (std::size_t k = 0; k < std::min(hits.size(), shares.size()); ++k)
      hits[k] += is_true(shares[k]) ? 1 : 0;
    const std::vector<NodeScore> labels = chosen_labels(model, shares, model.threshold);
    predicted += static_cast<double>(labels.size());
    right += static_cast<double>(std::ranges::count_if(labels, is_true));
    for (const Node node : truth) {
      Node common = kTop;  // parents come first, so the largest index is the deepest node
      for (const NodeScore& label : labels)
        common = std::max(common, tree.common(node, label.node));
      metrics.count_nodes(node, common);
    }
  };
  each_held_text(model, corpus, &Scorer::top, count);
  out.labels = tree.labels;
  metrics.report(out);
  out.untested_classes = out.classes - std::ssize(tested_classes);
  if (out.tested == 0) return out;
  for (std::size_t k = 0; k < hits.size(); ++k) {
    if (k > 0) hits[k] += hits[k - 1];
    const auto ranked = static_cast<double>(std::min(k + 1, model.tree.classes()));
    out.precision_at.push_back(hits[k] / ranked / std::max(labelled, 1.0));
    out.recall_at.push_back(hits[k] / std::max(all, 1.0));
  }
  out.f1 = 2 * right / std::max(predicted + all, 1.0);
  return out;
}

}  // namespace spiraltorch::classify
