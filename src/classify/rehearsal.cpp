#include "classify/rehearsal.hpp"

#include <algorithm>
#include <utility>

#include "classify/scorer.hpp"
#include "classify/sentences.hpp"

namespace spiraltorch::classify {
namespace {

// The fewest synthetic inputs, and their number for each record of the batch. Chosen on Banking77
// and on descriptions of films.
constexpr double kFewestSynthetic = 2000, kSyntheticPerRecord = 20;
// With so many classes and fewer texts for each, an update of the tree head gives single texts this
// fraction of their weight at first. Chosen on the Human Phenotype Ontology, on WordNet and on
// generated catalogues. Smaller models learn more with the full weight.
constexpr std::size_t kManyClasses = 1000, kFewTextsPerClass = 5;
constexpr double kLightWeight = 0.1;
// That needs this many former texts for each of the batch, since the texts of a larger batch are
// counter-examples for each other. Chosen on the same ontology and on Banking77.
constexpr std::size_t kFormerTextsPerRecord = 10;

// The mean weight of the former texts, on the scale of the batch's weights.
double former_weight(const Task& task, const Corpus& batch) {
  return has_comparable_weights(task, batch) ? task.before->mean_weight.value_or(1.0)
                                             : batch.mean_weight();
}

// Whether the former model knows this class, and the batch has no second text of it.
bool is_single(const Model& former, const Corpus& batch, Node label) {
  return former.tree.has_class(label) && batch.classes().at(label).texts <= 1;
}

}  // namespace

bool has_comparable_weights(const Task& task, const Corpus& batch) {
  const bool are_given = (task.fit.weights || task.weight_column) && batch.names() < batch.size();
  return are_given && task.before != nullptr && task.before->mean_weight;
}

double overall_mean_weight(const Task& task, const Corpus& batch) {
  if (!has_comparable_weights(task, batch)) return batch.mean_weight();
  const auto now = static_cast<double>(batch.size());
  const auto former = static_cast<double>(task.before->texts);
  return (former * former_weight(task, batch) + now * batch.mean_weight()) / (former + now);
}

std::size_t synthetic_count(const Task& task, const Corpus& batch) {
  if (task.before == nullptr) return 0;

  // A record that is heavier than the former ones counts as several.
  const double heaviness = std::max(1.0, batch.mean_weight() / former_weight(task, batch));
  const double records = heaviness * static_cast<double>(batch.size());
  const auto former = static_cast<double>(task.before->texts);
  return static_cast<std::size_t>(
      std::max(kFewestSynthetic, std::min(former, kSyntheticPerRecord * records)));
}

bool has_two_passes(const Task& task, const Corpus& batch) {
  const Model* former = task.before;
  if (former == nullptr || former->head.flat || former->encoder) return false;
  const auto may_be_light = [&](const auto& one) { return is_single(*former, batch, one.first); };
  return former->tree.classes() >= kManyClasses &&
         std::cmp_less(former->texts, kFewTextsPerClass * former->tree.classes()) &&
         std::cmp_greater(former->texts, kFormerTextsPerRecord * batch.size()) &&
         std::ranges::any_of(batch.classes(), may_be_light);
}

std::vector<std::uint32_t> missed_rows(const Task& task, const Model& model, const Corpus& batch) {
  std::vector<std::uint32_t> out;
  batch.each(Corpus::Part::learnt, [&](std::span<const Record> records) {
    // A text with n labels should have them as its n best classes.
    std::vector<std::uint8_t> is_right(records.size());
    score_all(
        model, records.size(), [&](std::size_t i, Item& item) { records[i].unpack(item); },
        [&](std::size_t i, Scorer& scorer, std::size_t position) {
          const auto best = scorer.shares(position, records[i].labels.size());
          is_right[i] = std::ranges::count(best, records[i].facts.label, &NodeScore::node) > 0;
        });
    for (std::size_t i = 0; i < records.size(); ++i) {
      const Facts& facts = records[i].facts;
      if (is_right[i] != 0 || !is_single(*task.before, batch, facts.label)) continue;
      out.push_back(static_cast<std::uint32_t>(facts.row));
    }
  });
  return out;
}

Rehearsal::Rehearsal(const Task& task, const Model& model, const Corpus& batch,
                     bool is_of_two_passes, std::span<const std::uint32_t> missed)
    : former_(*task.before),
      model_(model),
      batch_(batch),
      has_two_passes_(is_of_two_passes),
      missed_(missed),
      inputs_(former_, batch),
      count_(synthetic_count(task, batch)),
      weight_(former_weight(task, batch)),
      seed_(hashed(task.options.seed, static_cast<std::uint64_t>(former_.texts))) {
  // Together, the synthetic inputs weigh no more than the texts that they stand for.
  weight_ *= std::min(1.0, static_cast<double>(former_.texts) / static_cast<double>(count_));
  for (const Head::Choice choice : former_.head.choices) rows_.push_back(model.head.row_of(choice));
}

bool Rehearsal::is_light(const Facts& facts) const {
  return has_two_passes_ && is_single(former_, batch_, facts.label) &&
         !std::ranges::binary_search(missed_, static_cast<std::uint32_t>(facts.row));
}

// Each next record is real with the probability of the real records among those that remain. The
// synthetic ones are independent, so they need no shuffle of their own.
void Rehearsal::each(const Corpus::Visit& visit, std::size_t size, std::uint64_t seed) const {
  std::size_t real = batch_.size() - batch_.held(), synthetic = count_;
  Draws draws(~seed);
  std::vector<Record> mixed;
  const auto interleave = [&](std::span<const Record> records) {
    const auto has_more = [&] { return real > 0 ? !records.empty() : synthetic > 0; };
    while (has_more()) {
      if (draws.bits() % (real + synthetic) < real) {
        Facts& facts = mixed.emplace_back(records.front()).facts;
        if (is_light(facts)) facts.weight *= kLightWeight;
        records = records.subspan(1);
        --real;
      } else {
        const auto number = static_cast<std::int64_t>(--synthetic);
        mixed.push_back({.facts = {.row = number, .weight = weight_}, .packed = nullptr});
      }
      if (mixed.size() < size && has_more()) continue;
      visit(mixed);
      mixed.clear();
    }
  };
  batch_.each(Corpus::Part::learnt, interleave, seed);
}

Teacher::Teacher(const Rehearsal& rehearsal)
    : rehearsal_(rehearsal),
      former_(rehearsal.former_),
      encoder_(former_.vocabulary),
      vectors_(kTogether * former_.dim),
      scores_(former_.head.flat ? kTogether * former_.panels.stride()
                                : padded(former_.head.widest)) {}

void Teacher::generate(const Record& record, std::size_t slot, Item& item) {
  draws_ = Draws(hashed(rehearsal_.seed_, static_cast<std::uint64_t>(record.facts.row)));
  rehearsal_.inputs_.draw(draws_, texts_, item);

  // Compute the former model's vector as in training, without its calibration.
  const std::span vector(&vectors_[slot * former_.dim], former_.dim);
  if (former_.encoder) {
    put_sentence(item.features, vector);
    return;
  }
  encoder_.encode(item, terms_);
  kernels().halves.sum(former_.inputs.rows.data(), former_.dim, terms_, vector.data());
  finish_vector(vector);
}

void Teacher::each_fork(std::size_t slot, const Fork& visit) {
  const Head& grown = rehearsal_.model_.head;
  const std::size_t dim = former_.dim;
  Head::Choice choice{kTop, false};
  while (!choice.stays && former_.head.below[choice.node].size > 0) {
    // The targets of a fork are its former probabilities.
    const auto [begin, size] = former_.head.below[choice.node];
    kernels().halves.dots(&former_.outputs.rows[begin * dim], dim, &vectors_[slot * dim],
                          {scores_.data(), size});
    kernels().softmax(scores_.data(), size, 1.0F);
    terms_.clear();
    for (std::uint32_t i = 0; i < size; ++i) {
      terms_.push_back({rehearsal_.rows_[begin + i], scores_[i]});
    }
    if (grown.below[choice.node].size > 1) visit(grown.below[choice.node], terms_);

    // Draw the branch to follow.
    std::uint32_t drawn = 0;
    for (double rest = draws_.uniform(); drawn + 1 < size && rest >= scores_[drawn]; ++drawn) {
      rest -= scores_[drawn];
    }
    choice = former_.head.choices[begin + drawn];
  }

  // A leaf that has got children keeps its inputs.
  if (choice.stays || grown.below[choice.node].size < 2) return;
  const Term own{grown.stay_rows[choice.node], 1.0F};
  visit(grown.below[choice.node], {&own, 1});
}

void Teacher::score(std::size_t count) {
  former_.panels.score(vectors_.data(), count, scores_.data());
}

void Teacher::subtract_targets(std::size_t slot, float weight, float* gradient) {
  const std::vector<std::uint32_t>& rows = rehearsal_.rows_;
  const std::span targets(&scores_[slot * former_.panels.stride()], rows.size());
  activate(former_, targets, weight);
  for (std::size_t i = 0; i < rows.size(); ++i) gradient[rows[i]] -= targets[i];
}

}  // namespace spiraltorch::classify
