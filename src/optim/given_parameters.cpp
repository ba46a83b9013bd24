#include "optim/given_parameters.hpp"

#include <cstdint>
#include <memory>
#include <mutex>
#include <unordered_map>

#include "base/per_process.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::optim {
namespace {

struct GivenParameters {
  std::mutex mutex;
  std::unordered_map<std::uintptr_t, std::weak_ptr<detail::TensorImpl>> by_identity;
  std::size_t alive_at_last_sweep = 0;
  bool survives_fork() { return is_free_after_fork(mutex); }
};

}  // namespace

void record_given(std::span<const nn::Parameter> parameters) {
  GivenParameters& given = PerProcess<GivenParameters>::get();
  const std::scoped_lock lock(given.mutex);
  for (const nn::Parameter& parameter : parameters) {
    if (auto& entry = given.by_identity[parameter.identity()]; entry.expired()) {
      entry = parameter.impl();
    }
  }

  // Removing dead entries after each doubling takes amortised constant time.
  if (given.by_identity.size() > 2 * given.alive_at_last_sweep) {
    std::erase_if(given.by_identity, [](const auto& entry) { return entry.second.expired(); });
    given.alive_at_last_sweep = given.by_identity.size();
  }
}

bool was_given_to_optimizer(const nn::Parameter& parameter) {
  GivenParameters& given = PerProcess<GivenParameters>::get();
  const std::scoped_lock lock(given.mutex);
  const auto found = given.by_identity.find(parameter.identity());
  return found != given.by_identity.end() && !found->second.expired();
}

}  // namespace spiraltorch::optim
