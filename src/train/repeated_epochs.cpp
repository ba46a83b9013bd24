#include "train/repeated_epochs.hpp"

#include <utility>

#include "data/batch_sharding.hpp"

namespace spiraltorch::train {

bool RepeatedEpochs::has_same_data(const EpochSource& source, const Tensor& first_target) const {
  if (source.loader()) return loader_ && data::have_same_source(*loader_, *source.loader());
  if (!first_target.defined() || !first_target_.defined()) return false;
  return first_target.shape() == first_target_.shape() &&
         (first_target.buffer() == first_target_.buffer() ||
          first_target.data() == first_target_.data());
}

double RepeatedEpochs::add(const nn::Loss& loss, const EpochSource& source, double first_loss,
                           const Tensor& first_target) {
  std::string name = loss.repr();
  name = name.substr(0, name.find(" at 0x"));  // a program may create its loss for each epoch
  if (name != loss_ || !has_same_data(source, first_target)) {
    first_loss_ = first_loss;
  }
  loss_ = std::move(name);
  loader_ = source.loader();
  first_target_ = loader_ || !first_target.defined() ? Tensor() : first_target.detach();
  return first_loss_;
}

}  // namespace spiraltorch::train
