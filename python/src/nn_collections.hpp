// Detects submodules that a Python module holds in plain collections.
#pragma once

#include <cstdint>
#include <set>
#include <spiraltorch/nn/module.hpp>
#include <spiraltorch/optim/optimizer.hpp>

#include "bind.hpp"

/// Looks for modules or parameters in plain lists, tuples, sets and dicts among the attributes of
/// `module` and its submodules. Any that are missing from `named` would silently stay untrained and
/// unsaved, so this function throws during training and saving, and otherwise warns once. Frozen
/// parameters are allowed.
void check_collections(const st::nn::Module& module, const st::nn::NamedParameters& named);

/// While this guard exists, `check_collections` on this thread accepts the parameters that the
/// given optimiser holds. The optimiser may be null.
class TrainedBy : NonCopyable {
 public:
  explicit TrainedBy(const st::optim::Optimizer* optimizer);
  ~TrainedBy();

 private:
  std::set<std::uintptr_t> before_;
};
