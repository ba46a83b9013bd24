#include "spiraltorch/train/epoch_source.hpp"

#include <memory>
#include <optional>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "train/batch.hpp"

namespace spiraltorch {
namespace {

// The last copy of the function ends the pass, and with it a prefetching thread.
NextBatch batches_of(DataIterator iterator) {
  auto shared = std::make_shared<DataIterator>(std::move(iterator));
  return [shared] { return shared->next(); };
}

// Batches from outside; a loader's own are sound.
NextBatch checked(NextBatch pass) {
  return [next = std::move(pass)] {
    std::optional<Batch> batch = next();
    if (batch && batch->weight) {
      check_same_shape("train", "batch, weight", batch->weight->shape(),
                       {train::samples_in(*batch), 1});
    }
    return batch;
  };
}

}  // namespace

EpochSource::EpochSource(const DataLoader& loader) : loader_(loader) {}

EpochSource::EpochSource(std::vector<Batch> batches) : count_(std::ssize(batches)) {
  start_ = [all = std::make_shared<const std::vector<Batch>>(std::move(batches))]() -> NextBatch {
    return [all, at = std::size_t{0}]() mutable -> std::optional<Batch> {
      if (at == all->size()) return {};
      return (*all)[at++];
    };
  };
}

EpochSource::EpochSource(std::initializer_list<Batch> batches)
    : EpochSource(std::vector<Batch>(batches)) {}

EpochSource::EpochSource(std::function<NextBatch()> start) : start_(std::move(start)) {
  require(start_ != nullptr, Errc::invalid_value, "EpochSource",
          "start must be a function, not null");
}

NextBatch EpochSource::next_epoch() const {
  return loader_ ? batches_of(loader_->iter()) : checked(start_());
}

NextBatch EpochSource::for_evaluation() const {
  return loader_ ? batches_of(loader_->at_epoch(0)) : checked(start_());
}

std::optional<std::int64_t> EpochSource::num_batches() const {
  return loader_ ? loader_->num_batches() : count_;
}

}  // namespace spiraltorch
