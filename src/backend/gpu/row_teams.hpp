// The launch geometry of row-wise GPU kernels.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

#include "backend/gpu/task.hpp"

namespace spiraltorch::gpu {

/// Assigns rows to teams of threads. A thread keeps up to four slots of four elements in registers.
struct RowTeams {
  static constexpr std::int64_t kUsualThreads = 256;
  static constexpr std::int64_t kMostThreads = 512;

  std::int64_t slots = 4;                ///< slots per thread
  std::int64_t team = kUsualThreads;     ///< threads per row, or per piece of a row
  std::int64_t threads = kUsualThreads;  ///< threads per workgroup
  std::int64_t splits = 1;               ///< pieces per row
  std::int64_t blocks = 0;               ///< workgroups

  RowTeams(const Device& device, const KernelOperand& x) {
    if (x.cols <= 64) slots = x.cols <= 16 ? 1 : 2;  // so that a team reads whole cache lines
    const auto needed = static_cast<std::int64_t>(
        std::bit_ceil(static_cast<std::uint64_t>(ceil_div(x.cols, 4 * slots))));
    if (needed <= std::min<std::int64_t>(kMostThreads, device.limits().max_workgroup))
      team = needed;
    threads = std::max(team, threads);
    splits = ceil_div(x.cols, 4 * slots * team);
    blocks = ceil_div(x.rows * splits, threads / team);
  }
};

}  // namespace spiraltorch::gpu
