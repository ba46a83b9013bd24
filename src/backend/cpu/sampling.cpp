// Cumulative sums of rows, and sampling from them.
#include <algorithm>
#include <cmath>

#include "backend/cpu/cpu.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

void running_sums(const KernelArgs& args) {
  const std::int64_t cols = args.in[0].cols;
  if (cols == 0) {
    return;
  }
  const std::int64_t step = args.ints[0] != 0 ? -1 : 1;
  const auto* x = data<const float>(args.in[0]);
  auto* out = data<float>(args.out[0]);
  const std::int64_t grain = std::max<std::int64_t>(1, kParallelGrain / cols);
  parallel_for(args.in[0].rows, grain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      double sum = 0.0;
      std::int64_t at = i * cols + (step > 0 ? 0 : cols - 1);
      for (std::int64_t j = 0; j < cols; ++j, at += step) {
        sum += x[at];
        out[at] = static_cast<float>(sum);
      }
    }
  });
}

void inverse_cdf(const KernelArgs& args) {
  const std::int64_t cols = args.in[0].cols, draws = args.in[1].cols;
  const auto top_p = static_cast<float>(args.scalars[0]);
  const auto* names = args.in.size() > 2 ? data<const std::int32_t>(args.in[2]) : nullptr;
  const auto draw = [&](std::int64_t row, float uniform) {
    const float* sums = data<const float>(args.in[0]) + row * cols;
    const float total = sums[cols - 1];
    if (!(total > 0.0F && std::isfinite(total))) {
      return -1;
    }
    const float* last = std::lower_bound(sums, sums + cols - 1, top_p * total);
    const std::int64_t column = std::upper_bound(sums, last, uniform * *last) - sums;
    return names != nullptr ? names[row * cols + column] : static_cast<std::int32_t>(column);
  };
  parallel_for(args.out[0].size(), kParallelGrain / 32, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      data<std::int32_t>(args.out[0])[i] = draw(i / draws, data<const float>(args.in[1])[i]);
    }
  });
}

}  // namespace

void register_sampling(KernelTable& table) {
  set_kernel(table, OpId::cumsum, running_sums);
  set_kernel(table, OpId::inverse_cdf, inverse_cdf);
}

}  // namespace spiraltorch::cpu
