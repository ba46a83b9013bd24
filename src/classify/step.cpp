#include "classify/step.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>

#include "base/index.hpp"
#include "classify/sentences.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::classify {
namespace {

// Chosen on the sets of bench/bench_classify.py.
constexpr float kOutputRate = 0.25F;    // relative to `lr`; with sigmoids, that of both layers
constexpr float kSentenceRate = 0.75F;  // the relative rate with an encoder
constexpr float kSoftFall = 3.0F;       // the soft target's decay from one level to the next
constexpr std::uint32_t kMostRelatives = 400;
// The tree head skips gradients below this fraction of the uniform probability.
constexpr float kLeastGradient = 0.05F;
constexpr float kLeastError = 1e-6F;  // smaller errors are rounding
// In an update, new classes' texts are negative examples of known sigmoids whose own texts may be
// absent. So together they count as about this many texts, or have this weight. Tuned on Banking77.
constexpr float kKnownNegatives = 10.0F, kLeastNegativeWeight = 0.03F;

constexpr std::size_t kClassesTogether = 3 * kStride;

// Large corpora take larger batches, which have work for more threads.
std::size_t batch_size_for(std::size_t texts) {
  return kTogether * std::clamp<std::size_t>(texts / 16384, 8, 32);
}

}  // namespace

bool has_soft_targets(const Head& head) {
  return head.flat && std::ranges::any_of(head.below, [&](Head::Range range) {
           return range.size > 1 && range.size <= kMostRelatives &&
                  range.size < head.choices.size();
         });
}

Numbers mean_output(const Model& model) {
  const std::size_t rows = model.outputs.squares.size();
  std::vector<Term> terms(rows);
  for (std::uint32_t row = 0; row < rows; ++row) terms[row] = {row, 1 / static_cast<float>(rows)};
  Numbers mean(model.dim);
  kernels().halves.sum(model.outputs.rows.data(), model.dim, terms, mean.data());
  return mean;
}

Stepper::Stepper(const Model& model, const Model* before, const PathClassifierOptions& options,
                 const Corpus& corpus, Layers& layers)
    : model_(model),
      before_(before),
      options_(options),
      layers_(layers),
      dim_(model.dim),
      mean_weight_(corpus.mean_weight()),
      looks_(batch_size_for(corpus.size())),
      desks_(batch_size() / kTogether, Desk{Encoder(model.vocabulary)}),
      vectors_(batch_size() * dim_),
      vector_gradients_(vectors_.size()) {
  for (Desk& desk : desks_) {
    desk.numbers.resize(model.head.flat ? kClassesTogether * dim_ : padded(model.head.widest));
  }
  const auto add_row = [this](Head::Range, std::uint32_t row) { new_rows_.insert(row); };
  for (Node node = 0; before != nullptr && node < model.tree.size(); ++node) {
    if (model.is_new(node, *before)) each_fork(model.tree, model.head, node, add_row);
  }
  if (!model.head.flat) return;
  panels_ = {layers.outputs.rows, dim_};
  score_gradients_.resize(batch_size() * panels_.stride());
  if (!model.has_sigmoids || new_rows_.empty()) return;

  // Along the mean row, a logit changes for all texts, also for the former ones that an update
  // lacks. So steps in that direction lose a fraction that grows with the share of those texts.
  damped_ = mean_output(*before);
  damped_[0] = 0.0F;  // the bias, which would dominate the direction
  damping_ = std::pow(static_cast<float>(before->texts) / static_cast<float>(model.texts), 2.0F);
  const float weight = kKnownNegatives / (kKnownNegatives + static_cast<float>(corpus.size()));
  negative_weight_ = std::max(weight, kLeastNegativeWeight);
}

void Stepper::step(std::span<const Record> batch, double left, double known, std::uint64_t seed) {
  const NoInterrupt whole;
  batch_ = batch;
  known_ = static_cast<float>(std::min(known, 1.0));
  parallel_blocks(std::ssize(batch), kTogether,
                  [&](auto, auto begin, auto end) { look(at(begin), at(end), seed); });
  const std::size_t owners = std::bit_floor(std::min(desks_.size(), at(thread_count())));
  const auto rate = static_cast<float>(options_.lr * left);
  parallel_blocks(static_cast<std::int64_t>(owners), 1,
                  [&](auto owner, auto, auto) { move_rows(at(owner), owners, rate); });
}

// In an update, texts of known classes are also the negative examples of the new classes. So such a
// text's gradient is scaled by at least the fraction of its error that the new classes cause.
float Stepper::share_of(std::size_t text, Head::Range range, const float* scores,
                        std::uint32_t right) const {
  if (before_ == nullptr || model_.is_new(batch_[text].facts.label, *before_)) return 1.0F;
  const float error = std::max(weight_of(text) - scores[right - range.begin], kLeastError);
  float claimed = 0.0F;
  for (auto row = new_rows_.lower_bound(range.begin);
       row != new_rows_.end() && *row < range.begin + range.size; ++row) {
    if (*row != right) claimed += scores[*row - range.begin];
  }
  return std::clamp(claimed / error, known_, 1.0F);
}

void Stepper::look(std::size_t begin, std::size_t end, std::uint64_t seed) {
  Desk& desk = desks_[begin / kTogether];
  for (std::size_t text = begin; text < end; ++text) {
    const std::span vector(&vectors_[text * dim_], dim_);
    batch_[text].unpack(desk.item);
    if (model_.encoder) {
      put_sentence(desk.item.features, vector);
    } else {
      desk.encoder.encode(desk.item, looks_[text].inputs,
                          {static_cast<std::uint32_t>(options_.dropout * 0x1p32),
                           static_cast<std::uint32_t>(hashed(seed, text))});
      kernels_.floats.sum(layers_.inputs.rows.data(), dim_, looks_[text].inputs, vector.data());
      finish_vector(vector);
    }
    if (!model_.head.flat) tree_gradient(text, desk);
  }
  if (model_.head.flat) flat_gradients(begin, end);
  for (std::size_t text = begin; text < end; ++text) vector_gradients_[text * dim_] = 0.0F;
}

// A label's target is spread over the classes below each of its ancestors.
void Stepper::subtract_target(Node label, float weight, float* gradient) const {
  const Head& head = model_.head;
  const std::vector<Node>& parents = model_.tree.parents;
  float share = model_.encoder ? 0 : weight * static_cast<float>(options_.soft);
  for (Node node = head.below[label].size > 1 ? label : parents[label];; node = parents[node]) {
    const Head::Range range = head.below[node];
    if (range.size > kMostRelatives || range.size == head.choices.size()) break;
    const float each = share / static_cast<float>(range.size);
    for (float& number : std::span(gradient + range.begin, range.size)) number -= each;
    weight -= share;
    share /= kSoftFall;
  }
  gradient[head.stay_rows[label]] -= weight;
}

// The gradient of the cross entropy is the probabilities minus the targets. A multi-label text has
// one record for each label. With sigmoids each record has all labels, and part of the weight.
void Stepper::flat_gradients(std::size_t begin, std::size_t end) {
  const Head& head = model_.head;
  const std::size_t stride = panels_.stride(), classes = head.choices.size();
  panels_.score(&vectors_[begin * dim_], end - begin, &score_gradients_[begin * stride]);
  for (std::size_t text = begin; text < end; ++text) {
    float* gradient = &score_gradients_[text * stride];
    const Node label = batch_[text].facts.label;
    const float weight = weight_of(text);
    if (model_.has_sigmoids) {
      for (float& number : std::span(gradient, classes)) number = weight / (1 + odds_of(-number));
    } else {
      kernels_.softmax(gradient, classes, weight);
    }

    const auto labels = model_.has_sigmoids ? batch_[text].labels : std::span(&label, 1);
    const float share = share_of(text, head.below[kTop], gradient, head.stay_rows[label]);
    for (const Node node : labels) subtract_target(node, weight, gradient);
    if (model_.has_sigmoids && label != kTop && new_rows_.contains(head.stay_rows[label])) {
      for (std::uint32_t row = 0; row < classes; ++row) {
        if (gradient[row] > 0 && !new_rows_.contains(row)) gradient[row] *= negative_weight_;
      }
    }
    const float factor = share / static_cast<float>(labels.size());
    for (float& number : std::span(gradient, classes)) number *= factor;
  }
  multiply({&score_gradients_[begin * stride], end - begin, classes, stride, 1},
           layers_.outputs.rows.data(), dim_, &vector_gradients_[begin * dim_]);
}

void Stepper::tree_gradient(std::size_t text, Desk& desk) {
  const float* rows = layers_.outputs.rows.data();
  const float weight = weight_of(text);
  std::vector<Term>& terms = looks_[text].outputs;
  terms.clear();
  const auto add_fork = [&](Head::Range range, std::uint32_t right) {
    const std::span gradient(desk.numbers.data(), range.size);
    kernels_.floats.dots(rows + range.begin * dim_, dim_, &vectors_[text * dim_], gradient);
    kernels_.softmax(gradient.data(), range.size, weight);
    const float factor = share_of(text, range, gradient.data(), right);
    gradient[right - range.begin] -= weight;
    const float least = kLeastGradient * weight / static_cast<float>(range.size);
    for (std::uint32_t i = 0; i < range.size; ++i) {
      if (std::abs(gradient[i]) > least) terms.push_back({range.begin + i, factor * gradient[i]});
    }
  };
  each_fork(model_.tree, model_.head, batch_[text].facts.label, add_fork);
  kernels_.floats.sum(rows, dim_, terms, &vector_gradients_[text * dim_]);
}

void Stepper::move_classes(std::size_t begin, const Descent& descent, Desk& desk) {
  const std::size_t count = std::min(kClassesTogether, model_.head.choices.size() - begin);
  multiply({&score_gradients_[begin], count, batch_.size(), 1, panels_.stride()}, vectors_.data(),
           dim_, desk.numbers.data());
  const float square = std::inner_product(damped_.begin(), damped_.end(), damped_.begin(), 1e-12F);
  for (std::size_t i = 0; i < count; ++i) {
    const Term term{static_cast<std::uint32_t>(begin + i), 1.0F};
    float* gradient = &desk.numbers[i * dim_];
    const float along = std::inner_product(damped_.begin(), damped_.end(), gradient, 0.0F) / square;
    for (std::size_t j = 0; j < damped_.size(); ++j) gradient[j] -= damping_ * along * damped_[j];
    kernels_.descend(descent, {&term, 1}, gradient);
  }
  panels_.refresh(descent.rows, begin, begin + count);
}

void Stepper::move_rows(std::size_t owner, std::size_t owners, float rate) {
  Desk& desk = desks_[owner];
  const Descent inputs{layers_.inputs.rows.data(), layers_.inputs.squares.data(), dim_,
                       rate * (model_.has_sigmoids ? kOutputRate : 1.0F)};
  const Descent outputs{layers_.outputs.rows.data(), layers_.outputs.squares.data(), dim_,
                        rate * (model_.encoder ? kSentenceRate : kOutputRate)};
  const auto owned = [&](std::span<const Term> terms) -> std::span<const Term> {
    if (owners == 1) return terms;
    desk.terms.resize(std::max(desk.terms.size(), terms.size()));
    std::size_t retained = 0;
    for (const Term& term : terms) {  // neighbouring rows' accumulators share cache lines
      desk.terms[retained] = term;
      retained += (term.row / kStride & (owners - 1)) == owner ? 1U : 0U;
    }
    return {desk.terms.data(), retained};
  };
  for (std::size_t text = 0; text < batch_.size(); ++text) {
    kernels_.descend(inputs, owned(looks_[text].inputs), &vector_gradients_[text * dim_]);
    kernels_.descend(outputs, owned(looks_[text].outputs), &vectors_[text * dim_]);
  }
  if (!model_.head.flat) return;
  for (std::size_t i = owner; i * kClassesTogether < model_.head.choices.size(); i += owners) {
    move_classes(i * kClassesTogether, outputs, desk);
  }
}

}  // namespace spiraltorch::classify
