// The ranks meet in rounds. A rank whose pass has ended, has failed or never began attends without
// sums until no rank has any, so all ranks make the same transfers.
#include "train/ranks/batch_sums.hpp"

#include <algorithm>
#include <optional>

#include "base/type.hpp"
#include "spiraltorch/nn/batch_norm.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {
namespace {

class PooledSums final : public ops::SumsOverRanks {
 public:
  PooledSums(distributed::Group& group, Pass pass) : SumsOverRanks(pass), group_(group) {}

  void attend_remaining_rounds() {
    while (!round({}).empty()) {
    }
  }

 private:
  // Returns the sums of the ranks that have any, in the order of the ranks.
  std::vector<ops::ChannelSums> round(const ops::ChannelSums& own) {
    Packet packet;
    put_tensor(packet, own.terms);
    put_tensor(packet, own.products);
    packet.put(own.count);
    std::vector<ops::ChannelSums> out;
    for (Packet& from : group_.gather(packet)) {
      ops::ChannelSums sums{take_tensor(from), take_tensor(from), from.take<double>()};
      if (sums.terms.defined()) out.push_back(std::move(sums));
    }
    return out;
  }

  ops::ChannelSums add(const ops::ChannelSums& own) override {
    const std::vector<ops::ChannelSums> all = round(own);
    ops::ChannelSums sum = all.front();
    for (const ops::ChannelSums& other : std::span(all).subspan(1)) {
      require(other.terms.shape() == sum.terms.shape(), Errc::invalid_value, "BatchNorm",
              "the ranks call different batch norms, whose statistics cannot be pooled");
      sum = {sum.terms + other.terms, sum.products + other.products, sum.count + other.count};
    }
    const DeviceId device = own.terms.device();
    return {sum.terms.to(device), sum.products.to(device), sum.count};
  }

  distributed::Group& group_;
};

}  // namespace

bool has_batch_norm(const nn::Module& module) {
  const auto is_norm = [](const nn::Module& part) {
    return exact_type<nn::BatchNorm>(part) != nullptr;
  };
  return is_norm(module) ||
         std::ranges::any_of(module.descendants(), [&](auto& part) { return is_norm(*part); });
}

void with_pooled_sums(distributed::Group& group, ops::SumsOverRanks::Pass pass,
                      const std::function<void()>& work) {
  PooledSums sums(group, pass);
  try {
    work();
  } catch (const Error&) {
    sums.attend_remaining_rounds();
    throw;
  }
  sums.attend_remaining_rounds();
}

}  // namespace spiraltorch::train
