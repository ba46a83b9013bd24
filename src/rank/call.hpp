#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/rank/plan.hpp"

namespace spiraltorch {

/// The number type of a selection's input and values. Only native CUDA kernels read 16 bits.
enum class RankElement : std::uint8_t { float32, float16, bfloat16 };

/// One execution of a plan, as a back end gets it (`KernelArgs::rank`). The back end launches what
/// `lower(plan, sorted, nan)` lists and records each launch as it issues it.
struct RankCall {
  const RankPlan* plan = nullptr;
  bool sorted = true;
  NanPolicy nan = NanPolicy::last;
  std::vector<Launch> trace{};
  std::int64_t first_nan = -1;  ///< flat index, under NanPolicy::raise; then nothing is written
  RankElement element = RankElement::float32;
};

}  // namespace spiraltorch
