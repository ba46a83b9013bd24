#include "classify/multilabel.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <unordered_map>

#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "classify/calibration.hpp"
#include "classify/scorer.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {
namespace {

constexpr int kOddsRounds = 300;

using Ranking = std::vector<NodeScore> (Scorer::*)(std::size_t, std::size_t);

// Calls f(true labels, most likely classes) for each held-out text, whose records follow each
// other.
template <class F>
void each_held_text(const Model& model, const Corpus& corpus, Ranking ranking, F&& f) {
  const LongCall call("evaluate", static_cast<std::int64_t>(corpus.held()));
  std::vector<Node> truth;
  std::vector<NodeScore> shares;
  std::int64_t row = -1;
  corpus.each(Corpus::Part::held, [&](std::span<const Record> records) {
    std::vector<std::size_t> firsts;
    for (std::size_t i = 0; i < records.size(); ++i) {
      if (records[i].facts.row != (i == 0 ? row : records[i - 1].facts.row)) firsts.push_back(i);
    }
    std::vector<std::vector<NodeScore>> all(firsts.size());
    score_all(
        model, firsts.size(), [&](std::size_t i, Item& item) { records[firsts[i]].unpack(item); },
        [&](std::size_t i, Scorer& scorer, std::size_t position) {
          all[i] = (scorer.*ranking)(position, kMostLabels);
        });
    auto next = all.begin();
    for (const Record& record : records) {
      if (std::exchange(row, record.facts.row) != record.facts.row) {
        if (!shares.empty()) f(std::exchange(truth, {}), shares);
        shares = std::move(*next++);
      }
      if (record.facts.label != kTop) truth.push_back(record.facts.label);
    }
    LongCall::step(std::ssize(records));
  });
  if (!shares.empty()) f(truth, shares);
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
  // so that confidence increases with the softmax probability
  odds.weights[0] = std::max(odds.weights[0], 0.1F);
}

}  // namespace

bool calibrate_labels(const Corpus& corpus, Model& model) {
  std::vector<Candidate> candidates;
  std::size_t texts = 0, labels = 0;
  each_held_text(
      model, corpus, &Scorer::shares,
      [&](const std::vector<Node>& truth, const std::vector<NodeScore>& shares) {
        ++texts;
        labels += truth.size();
        for (const NodeScore& prediction : shares) {
          if (prediction.node == kTop) continue;
          candidates.push_back({LabelOdds::inputs(prediction.confidence, shares[0].confidence),
                                std::ranges::count(truth, prediction.node) > 0});
        }
      });
  if (labels == 0 || !may_calibrate(corpus, texts, model)) return false;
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
  // A fraction of the first percentile, smaller for training texts, which have more evidence than
  // new ones.
  return all[all.size() / 100] * (is_held ? 0.75F : 0.25F);
}

void warn_of_comma_lists(const char* op, const LabelTree& tree) {
  const auto parts_of = [](std::string_view name) {
    std::vector<std::string_view> out;
    for (std::size_t begin = 0, end = 0; begin <= name.size(); begin = end + 1) {
      end = std::min(name.find(',', begin), name.size());
      out.push_back(io::trimmed(name.substr(begin, end - begin)));
    }
    return out;
  };
  std::unordered_map<std::string_view, int> uses;
  for (const std::string_view name :
       std::set<std::string_view>(tree.names.begin() + 1, tree.names.end())) {
    for (const std::string_view part : parts_of(name)) ++uses[part];
  }
  for (const std::string& name : tree.names) {
    const std::vector<std::string_view> parts = parts_of(name);
    if (parts.size() < 2 || std::ranges::any_of(parts, [&](auto part) { return uses[part] < 2; })) {
      continue;
    }
    warn(text(op, ": '", shown(name),
              "' is read as one label; if commas separate labels, pass label_separator=',' "
              "(--label-separator)"));
    return;
  }
}

PathReport evaluate_labels(const Model& model, const Corpus& corpus) {
  PathReport out{.classes = static_cast<std::int64_t>(model.tree.classes())};
  std::vector<double> hits(PathReport::kLargestK);
  double predicted = 0, right = 0, all = 0, labelled = 0;
  each_held_text(model, corpus, &Scorer::top,
                 [&](const std::vector<Node>& truth, const std::vector<NodeScore>& shares) {
                   const auto is_true = [&](const NodeScore& prediction) {
                     return std::ranges::count(truth, prediction.node) > 0;
                   };
                   const auto is_unknown = [&](Node node) {
                     return node >= model.tree.size() || model.tree.is_class[node] == 0;
                   };
                   ++out.tested;
                   all += static_cast<double>(truth.size());
                   labelled += truth.empty() ? 0 : 1;
                   out.unknown_labels += std::ranges::any_of(truth, is_unknown) ? 1 : 0;
                   for (std::size_t k = 0; k < std::min(hits.size(), shares.size()); ++k)
                     hits[k] += is_true(shares[k]) ? 1 : 0;
                   const std::vector<NodeScore> labels =
                       chosen_labels(model, shares, model.threshold);
                   predicted += static_cast<double>(labels.size());
                   right += static_cast<double>(std::ranges::count_if(labels, is_true));
                 });
  out.labels = model.tree.labels;
  if (out.tested == 0) return out;
  for (std::size_t k = 0; k < hits.size(); ++k) {
    if (k > 0) hits[k] += hits[k - 1];
    out.precision_at.push_back(hits[k] / static_cast<double>(k + 1) / std::max(labelled, 1.0));
    out.recall_at.push_back(hits[k] / std::max(all, 1.0));
  }
  out.f1 = 2 * right / std::max(predicted + all, 1.0);
  return out;
}

}  // namespace spiraltorch::classify
