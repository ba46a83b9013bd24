#include "semantic/ranker.hpp"

#include <algorithm>
#include <cmath>

#include "base/json.hpp"
#include "semantic/resources.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/word_stream.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/linear.hpp"
#include "spiraltorch/ops/loss.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::semantic {
namespace {

constexpr std::int64_t kHiddenUnits = 64;
constexpr std::int64_t kBatch = 64;
constexpr std::int64_t kRowSize = kCandidates * kFeatures;

// Training needs gradients, whatever the caller has set.
struct WithGradients {
  NoGrad restores;
  WithGradients() { set_grad_enabled(true); }
};

Tensor tensor_of(const Json& json, std::int64_t rows) {
  const auto values = json.get<std::vector<float>>();
  return {rows, std::ssize(values) / rows, std::span<const float>(values), kOnHost};
}

}  // namespace

// A parent that had to be added to the list would teach that outliers win.
void RankerExamples::add(const CandidateFinder& finder, const TextVectors& queries,
                         std::span<const std::int32_t> leaves) {
  finder.each_block(queries, leaves, [&](const Shortlists& block) {
    const Rows rows(block.features);
    for (std::int64_t i = 0; i < std::ssize(block.queries); ++i) {
      const Shortlists::Query& query = block.queries[at(i)];
      if (query.parent_added) continue;
      const auto parent = std::ranges::find(query.candidates, query.parent);
      features.insert(features.end(), rows[i].begin(), rows[i].end());
      sizes.push_back(static_cast<std::int32_t>(query.candidates.size()));
      parents.push_back(static_cast<std::int32_t>(parent - query.candidates.begin()));
    }
  });
}

Ranker Ranker::pretrained(bool with_encoder) {
  const Json json = Json::parse(with_encoder ? resources::kEncoderRanker : resources::kNgramRanker);
  Ranker out;
  out.mean_ = tensor_of(json.at(0), 1);
  out.scale_ = tensor_of(json.at(1), 1);
  out.weights_ = {tensor_of(json.at(2), kFeatures), tensor_of(json.at(3), 1),
                  tensor_of(json.at(4), kHiddenUnits), tensor_of(json.at(5), kFeatures)};
  return out;
}

std::string Ranker::json() const {
  Json out = Json::array({mean_.data(), scale_.data()});
  for (const Tensor& weight : weights_) out.push_back(weight.data());
  return out.dump();
}

Ranker Ranker::trained(const RankerExamples& examples) {
  const Tensor x(std::ssize(examples.sizes) * kCandidates, kFeatures,
                 std::span<const float>(examples.features), kOnHost);
  Ranker out;
  out.mean_ = x.mean(Axis::rows);
  const Tensor centred = x.sub(out.mean_);
  out.scale_ =
      centred.hadamard(centred).mean(Axis::rows).sqrt().add(Tensor::full(1, 1, 0.01, kOnHost));
  out.weights_ = {
      Tensor::randn(kFeatures, kHiddenUnits, 0, kOnHost).scale(1 / std::sqrt(kFeatures)),
      Tensor::zeros(1, kHiddenUnits, kOnHost), Tensor::zeros(kHiddenUnits, 1, kOnHost),
      Tensor::zeros(kFeatures, 1, kOnHost)};
  out.train(examples, 2000, 0.01, 0.5);
  return out;
}

Ranker Ranker::refined(const RankerExamples& examples) const {
  Ranker out = *this;
  out.train(examples, std::min<std::int64_t>(300, std::ssize(examples.sizes) / 4), 0.003, 0);
  return out;
}

Tensor Ranker::scores(const Tensor& features, std::span<const std::int32_t> sizes) const {
  const Tensor x = features.reshape(-1, kFeatures).sub(mean_).div(scale_);
  const Tensor hidden = ops::linear(x, weights_[0], &weights_[1], true);
  const Tensor mask = Tensor::zeros(features.rows(), kCandidates, kOnHost);
  const Rows rows(mask);
  for (std::int64_t i = 0; i < mask.rows(); ++i)
    std::ranges::fill(rows[i].subspan(at(sizes[at(i)])), -1e4F);
  return hidden.matmul(weights_[2]).add(x.matmul(weights_[3])).reshape(-1, kCandidates).add(mask);
}

Tensor Ranker::log_probabilities(const Shortlists& shortlists) const {
  std::vector<std::int32_t> sizes;
  for (const auto& query : shortlists.queries) {
    sizes.push_back(static_cast<std::int32_t>(query.candidates.size()));
  }
  return scores(shortlists.features, sizes).log_softmax();
}

// AdamW, with a learning rate that falls linearly to 0.
void Ranker::train(const RankerExamples& examples, std::int64_t steps, double rate, double decay) {
  const WithGradients gradients;
  std::vector<nn::Parameter> parameters;
  for (Tensor& weight : weights_) weight = parameters.emplace_back(weight);
  optim::AdamW optimizer(parameters, {.lr = rate, .weight_decay = decay});
  WordStream random(0, 0, PhiloxDomain::loader);
  for (std::int64_t step = 0; step < steps; ++step) {
    check_interrupt();
    const Tensor batch = Tensor::empty(kBatch, kRowSize), parents = Tensor::empty(kBatch, 1);
    std::vector<std::int32_t> sizes;
    for (std::int64_t i = 0; i < kBatch; ++i) {
      const std::size_t example = random.below(examples.sizes.size());
      std::copy_n(&examples.features[example * kRowSize], kRowSize, Rows(batch)[i].begin());
      Rows{parents}[i][0] = static_cast<float>(examples.parents[example]);
      sizes.push_back(examples.sizes[example]);
    }
    optimizer.set_learning_rate(
        0, rate * static_cast<double>(steps - step) / static_cast<double>(steps));
    optimizer.zero_grad();
    const Tensor logits = scores(batch, sizes);
    logits.backward(*ops::cross_entropy(logits.detach(), parents, true).gradient);
    optimizer.step();
  }
  for (Tensor& weight : weights_) weight = weight.detach().clone();
}

}  // namespace spiraltorch::semantic
