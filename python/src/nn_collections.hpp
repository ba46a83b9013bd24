// Detects submodules that a Python module holds in plain collections.
#pragma once

#include <cstdint>
#include <set>
#include <spiraltorch/nn/module.hpp>
#include <spiraltorch/optim/optimizer.hpp>

#include "bind.hpp"

/// Finds modules or parameters in a plain list, tuple, set or dict among the attributes of `module`
/// or its submodules. If `named` lacks them, they would silently stay untrained and unsaved, so it
/// throws during training and otherwise warns once. Frozen parameters are allowed.
void check_collections(const st::nn::Module& module, const st::nn::NamedParameters& named);

/// While it exists, `check_collections` on this thread accepts the parameters that this optimiser
/// holds. The optimiser may be null.
class TrainedBy : NonCopyable {
 public:
  explicit TrainedBy(const st::optim::Optimizer* optimizer);
  ~TrainedBy();

 private:
  std::set<std::uintptr_t> before_;
};
