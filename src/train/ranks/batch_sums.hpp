// Pools the statistics of batch norms over the ranks, during one pass of a step.
#pragma once

#include <functional>

#include "dist/group.hpp"
#include "ops/batch_norm.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::train {

/// Returns whether a module has a `BatchNorm`, whose passes the ranks must share.
[[nodiscard]] bool has_batch_norm(const nn::Module& module);

/// Runs `work`, whose batch norms get the sums of all ranks. Every rank must call it, also one
/// without a batch. No other transfer may be under way.
void with_pooled_sums(distributed::Group& group, ops::SumsOverRanks::Pass pass,
                      const std::function<void()>& work);

}  // namespace spiraltorch::train
