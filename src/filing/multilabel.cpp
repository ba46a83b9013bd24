#include "filing/multilabel.hpp"

#include <algorithm>
#include <cmath>

#include "base/long_call.hpp"
#include "filing/calibration.hpp"
#include "filing/scorer.hpp"

namespace spiraltorch::filing {
namespace {

constexpr int kOddsRounds = 300;

// Calls f(true labels, most likely classes with their shares) for each held-out text, whose
// records follow each other.
template <class F>
void each_held_text(const Model& model, const Corpus& corpus, F&& f) {
  const LongCall call("evaluate", static_cast<std::int64_t>(corpus.held()));
  std::vector<Node> truth;
  std::vector<Guess> shares;
  std::int64_t row = -1;
  corpus.each(Corpus::Part::held, [&](std::span<const Record> records) {
    std::vector<std::size_t> firsts;
    for (std::size_t i = 0; i < records.size(); ++i) {
      if (records[i].facts.row != (i == 0 ? row : records[i - 1].facts.row)) firsts.push_back(i);
    }
    std::vector<std::vector<Guess>> all(firsts.size());
    score_all(
        model, firsts.size(), [&](std::size_t i, Item& item) { records[firsts[i]].unpack(item); },
        [&](std::size_t i, Scorer& scorer, std::size_t place) {
          all[i] = scorer.shares(place, kMostLabels);
        });
    auto next = all.begin();
    for (const Record& record : records) {
      if (std::exchange(row, record.facts.row) != record.facts.row) {
        if (!truth.empty()) f(std::exchange(truth, {}), shares);
        shares = std::move(*next++);
      }
      truth.push_back(record.facts.label);
    }
    LongCall::step(std::ssize(records));
  });
  if (!truth.empty()) f(truth, shares);
}

struct Candidate {
  std::array<float, 3> inputs;  // of LabelOdds
  bool is_true;
};

// Logistic regression by Newton steps in one weight at a time, with a weak prior at the start.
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
  odds.weights[0] = std::max(odds.weights[0], 0.1F);  // a larger share is never less likely
}

}  // namespace

void calibrate_labels(const Corpus& corpus, Model& model) {
  std::vector<Candidate> candidates;
  std::size_t texts = 0;
  each_held_text(
      model, corpus, [&](const std::vector<Node>& truth, const std::vector<Guess>& shares) {
        ++texts;
        for (const Guess& guess : shares) {
          candidates.push_back({LabelOdds::inputs(guess.confidence, shares[0].confidence),
                                std::ranges::count(truth, guess.node) > 0});
        }
      });
  if (texts < std::max(kLeastToCalibrate, model.calibrated_by / 2)) return;
  model.calibrated_by = texts;
  model.odds = {};
  fit_odds(candidates, model.odds);
  std::vector<std::pair<float, bool>> ranked;
  ranked.reserve(candidates.size());
  for (const auto& [inputs, is_true] : candidates) ranked.emplace_back(model.odds(inputs), is_true);
  std::ranges::sort(ranked, std::greater{});
  double hits = 0, best = 0;
  for (std::size_t i = 0; i < ranked.size(); ++i) {
    hits += ranked[i].second ? 1 : 0;
    const double f1 = 2 * hits / static_cast<double>(i + 1 + corpus.held());
    if (f1 <= best) continue;
    best = f1;
    model.threshold = ranked[i].first;
  }
}

PathReport evaluate_labels(const Model& model, const Corpus& corpus) {
  PathReport out{.classes = static_cast<std::int64_t>(model.tree.classes())};
  std::vector<double> hits(PathReport::kLargestK);
  double predicted = 0, right = 0;
  each_held_text(model, corpus,
                 [&](const std::vector<Node>& truth, const std::vector<Guess>& shares) {
                   const auto is_true = [&](const Guess& guess) {
                     return std::ranges::count(truth, guess.node) > 0;
                   };
                   const auto is_unknown = [&](Node node) {
                     return node >= model.tree.size() || model.tree.is_class[node] == 0;
                   };
                   ++out.tested;
                   out.unknown_labels += std::ranges::any_of(truth, is_unknown) ? 1 : 0;
                   for (std::size_t k = 0; k < std::min(hits.size(), shares.size()); ++k)
                     hits[k] += is_true(shares[k]) ? 1 : 0;
                   const std::vector<Guess> labels = chosen_labels(model, shares, model.threshold);
                   predicted += static_cast<double>(labels.size());
                   right += static_cast<double>(std::ranges::count_if(labels, is_true));
                 });
  out.labels = model.tree.labels;
  if (out.tested == 0) return out;
  const auto all = static_cast<double>(corpus.held());
  for (std::size_t k = 0; k < hits.size(); ++k) {
    if (k > 0) hits[k] += hits[k - 1];
    out.precision_at.push_back(hits[k] / static_cast<double>(k + 1) /
                               static_cast<double>(out.tested));
    out.recall_at.push_back(hits[k] / all);
  }
  out.f1 = 2 * right / (predicted + all);
  return out;
}

}  // namespace spiraltorch::filing
