// The arguments of the attention kernels.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `attention`, `attention_grad`
struct AttentionCall {
  std::int64_t heads = 1;
  bool causal = false;
  std::int64_t longest = 0;  ///< tokens of the longest sequence

  auto fields() { return std::tie(heads, causal, longest); }
};

}  // namespace spiraltorch
