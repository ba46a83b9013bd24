#include "train/sample_weights.hpp"

#include <numeric>
#include <vector>

#include "data/batch_sharding.hpp"
#include "spiraltorch/base/philox.hpp"

namespace spiraltorch::train {
namespace {

WeightSum sum_of(const Batch& batch) {
  if (!batch.weight) return {};
  const std::vector<float> weights = batch.weight->data();
  return {std::accumulate(weights.begin(), weights.end(), 0.0), std::ssize(weights)};
}

WeightSum sum_of(const DataLoader& loader) {
  const PhiloxState generator = rng_state();  // a source may draw, and a resumed run reads it again
  WeightSum out;
  DataIterator pass = loader.batched(loader.batch_size(), false).prefetch(0).at_epoch(0);
  while (const auto batch = pass.next()) out += sum_of(*batch);
  set_rng_state(generator);
  return out;
}

}  // namespace

void SampleWeights::prepare(const std::optional<DataLoader>& loader, const Batch& batch) {
  if (loader && loader_ && data::are_same(*loader, *loader_)) return;
  loader_.reset();
  of_loader_ = {};
  if (!batch.weight || !loader || !data::has_fixed_samples(*loader)) return;
  of_loader_ = sum_of(*loader);
  loader_ = loader;
}

BatchWeights SampleWeights::of(const Batch& batch) const { return {sum_of(batch), of_loader_}; }

double SampleWeights::factor(const BatchWeights& batch) const {
  WeightSum all = batch.of_loader;
  if (all.rows == 0) (all = trained) += batch.own;
  return batch.own.rows > 0 && all.sum > 0 ? batch.own.mean() / all.mean() : 1.0;
}

}  // namespace spiraltorch::train
