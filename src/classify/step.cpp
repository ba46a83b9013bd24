#include "classify/step.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/index.hpp"
#include "classify/sentences.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::classify {
namespace {

// Chosen on the sets of bench_classify.py.
constexpr float kOutputRate = 0.25F;    // relative to `lr`; with sigmoids, that of both layers
constexpr float kSentenceRate = 0.75F;  // the relative rate with an encoder
constexpr float kSoftFall = 3.0F;       // the soft target's decay from one level to the next
constexpr std::uint32_t kMostRelatives = 400;
// The tree head skips gradients below this fraction of the uniform probability.
constexpr float kLeastGradient = 0.05F;

constexpr std::size_t kClassesTogether = 3 * kStride;

// Large corpora take larger batches, which have work for more threads.
std::size_t batch_size_for(std::size_t texts) {
  return kTogether * std::clamp<std::size_t>(texts / 16384, 8, 32);
}

// Sigmoids start far from their targets, and learn too little at a low rate. So below the default,
// they take the geometric mean of both rates. Chosen on examples/products.csv.
double first_rate(const Model& model, double lr) {
  const double usual = PathClassifierOptions().lr;
  return model.has_sigmoids && lr < usual ? std::sqrt(usual * lr) : lr;
}

}  // namespace

bool has_soft_targets(const Head& head) {
  return head.flat && std::ranges::any_of(head.below, [&](Head::Range range) {
           return range.size > 1 && range.size <= kMostRelatives &&
                  range.size < head.choices.size();
         });
}

Stepper::Stepper(const Model& model, const PathClassifierOptions& options, std::size_t texts,
                 double mean_weight, const Rehearsal* rehearsal, Layers& layers)
    : model_(model),
      options_(options),
      layers_(layers),
      dim_(model.dim),
      mean_weight_(mean_weight),
      looks_(batch_size_for(texts)),
      desks_(batch_size() / kTogether, Desk{Encoder(model.vocabulary)}),
      vectors_(batch_size() * dim_),
      vector_gradients_(vectors_.size()) {
  for (Desk& desk : desks_) {
    desk.numbers.resize(model.head.flat ? kClassesTogether * dim_ : padded(model.head.widest));
    if (rehearsal != nullptr) desk.teacher.emplace(*rehearsal);
  }
  if (!model.head.flat) return;
  panels_ = {layers.outputs.rows, dim_};
  score_gradients_.resize(batch_size() * panels_.stride());
}

void Stepper::step(std::span<const Record> batch, double left, std::uint64_t seed) {
  const NoInterrupt whole;
  batch_ = batch;
  parallel_blocks(std::ssize(batch), kTogether,
                  [&](auto, auto begin, auto end) { look(at(begin), at(end), seed); });
  const std::size_t owners = std::bit_floor(std::min(desks_.size(), at(thread_count())));
  const auto rate = static_cast<float>(first_rate(model_, options_.lr) * left);
  parallel_blocks(static_cast<std::int64_t>(owners), 1,
                  [&](auto owner, auto, auto) { move_rows(at(owner), owners, rate); });
}

void Stepper::look(std::size_t begin, std::size_t end, std::uint64_t seed) {
  Desk& desk = desks_[begin / kTogether];
  for (std::size_t text = begin; text < end; ++text) {
    const std::span vector(&vectors_[text * dim_], dim_);
    const bool is_synthetic = batch_[text].is_synthetic();
    if (is_synthetic) {
      desk.teacher->generate(batch_[text], text - begin, desk.item);
    } else {
      batch_[text].unpack(desk.item);
    }
    if (model_.encoder) {
      put_sentence(desk.item.features, vector);
    } else {
      // The targets of a synthetic input hold for all of its n-grams, so none is dropped.
      const double dropout = is_synthetic ? 0.0 : options_.dropout;
      desk.encoder.encode(desk.item, looks_[text].inputs,
                          {static_cast<std::uint32_t>(dropout * 0x1p32),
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
  std::optional<Teacher>& teacher = desks_[begin / kTogether].teacher;
  if (teacher) teacher->score(end - begin);
  for (std::size_t text = begin; text < end; ++text) {
    float* gradient = &score_gradients_[text * stride];
    const float weight = weight_of(text);
    activate(model_, {gradient, classes}, weight);
    if (batch_[text].is_synthetic()) {
      teacher->subtract_targets(text - begin, weight, gradient);
      continue;
    }

    const Node label = batch_[text].facts.label;
    const auto labels = model_.has_sigmoids ? batch_[text].labels : std::span(&label, 1);
    for (const Node node : labels) subtract_target(node, weight, gradient);
    if (labels.size() == 1) continue;
    const float factor = 1.0F / static_cast<float>(labels.size());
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
  const auto add_fork = [&](Head::Range range, std::span<const Term> targets) {
    const std::span gradient(desk.numbers.data(), range.size);
    kernels_.floats.dots(rows + range.begin * dim_, dim_, &vectors_[text * dim_], gradient);
    kernels_.softmax(gradient.data(), range.size, weight);
    for (const Term& target : targets) gradient[target.row - range.begin] -= weight * target.weight;
    const float least = kLeastGradient * weight / static_cast<float>(range.size);
    for (std::uint32_t i = 0; i < range.size; ++i) {
      if (std::abs(gradient[i]) > least) terms.push_back({range.begin + i, gradient[i]});
    }
  };
  const auto add_labelled_fork = [&](Head::Range range, std::uint32_t row) {
    const Term target{row, 1.0F};
    add_fork(range, {&target, 1});
  };
  if (batch_[text].is_synthetic()) {
    desk.teacher->each_fork(text % kTogether, add_fork);
  } else {
    each_fork(model_.tree, model_.head, batch_[text].facts.label, add_labelled_fork);
  }
  kernels_.floats.sum(rows, dim_, terms, &vector_gradients_[text * dim_]);
}

void Stepper::move_classes(std::size_t begin, const Descent& descent, Desk& desk) {
  const std::size_t count = std::min(kClassesTogether, model_.head.choices.size() - begin);
  multiply({&score_gradients_[begin], count, batch_.size(), 1, panels_.stride()}, vectors_.data(),
           dim_, desk.numbers.data());
  for (std::size_t i = 0; i < count; ++i) {
    const Term term{static_cast<std::uint32_t>(begin + i), 1.0F};
    kernels_.descend(descent, {&term, 1}, &desk.numbers[i * dim_]);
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
