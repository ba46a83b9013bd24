#include "train/repeated_epochs.hpp"

#include <utility>

#include "data/batch_sharding.hpp"
#include "tensor/checksum.hpp"

namespace spiraltorch::train {

Fingerprint::Fingerprint(const Tensor& x) : shape_(x.shape()) {
  if (x.device().is_cpu()) {
    checksum_ = checksum_of(x);
    return;
  }
  copy_ = x.detach().clone();
  storage_ = x.impl()->storage;
  changes_ = x.impl()->storage->changes;
}

bool Fingerprint::matches(const Tensor& x) const {
  if (x.shape() != shape_) return false;
  if (!copy_.defined()) return checksum_of(x) == checksum_;
  const auto& storage = x.impl()->storage;
  const bool is_unchanged =
      storage == storage_.lock() && storage->changes == changes_ && storage->writers == 0;
  return is_unchanged || x.data() == copy_.data();
}

void RepeatedEpochs::begin_without_loader(const Tensor& first_target) {
  if (first_target.defined() && first_target_ && first_target_->matches(first_target)) return;
  first_loss_.reset();
  if (first_target.defined()) {
    first_target_.emplace(first_target);
  } else {
    first_target_.reset();
  }
}

double RepeatedEpochs::add(const nn::Loss& loss, const EpochSource& source, double first_loss) {
  std::string name = loss.repr();
  name = name.substr(0, name.find(" at 0x"));  // a program may create its loss for each epoch
  const auto& loader = source.loader();
  const bool has_other_loader = loader && !(loader_ && data::have_same_source(*loader_, *loader));
  if (!first_loss_ || name != loss_ || has_other_loader) first_loss_ = first_loss;
  loss_ = std::move(name);
  loader_ = loader;
  if (loader_) first_target_.reset();
  return *first_loss_;
}

}  // namespace spiraltorch::train
