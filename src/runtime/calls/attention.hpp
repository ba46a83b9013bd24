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
  std::int64_t longest = 0;  ///< the length of the longest sequence

  auto fields() { return std::tie(heads, causal, longest); }
};

/// Returns the keys' number of columns in `attention` and `attention_grad`. Queries have `dim`.
[[nodiscard]] inline std::int64_t key_columns(const KernelArgs& args, std::int64_t dim) {
  const bool has_own_keys = args.in[1].rows == 1;
  return (has_own_keys ? args.in[0].cols - dim : args.in.back().cols) / 2;
}

}  // namespace spiraltorch
