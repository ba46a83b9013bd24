#pragma once

#include <cstdint>
#include <string>

// The CPU and memory limits of this process. Containers set limits through cgroups, which are not
// reflected in the CPU affinity or the system's memory size.
namespace spiraltorch {

/// The limits of the process's cgroups and their ancestors; 0 means no limit. `root` is the folder
/// that contains /proc and /sys, which tests replace.
struct GroupLimits {
  std::int64_t cores = 0;  ///< processor time over wall time, rounded up
  std::int64_t memory_bytes = 0;
};
[[nodiscard]] GroupLimits group_limits(const std::string& root = "");

/// The cache sizes of a list of processors ("0-3,8"), counting each cache once; 0 means unknown.
struct CacheSizes {
  std::int64_t last_bytes = 0;  ///< total size of the last-level caches
  std::int64_t core_bytes = 0;  ///< L2 cache size of the first processor
};
[[nodiscard]] CacheSizes cache_sizes(const std::string& processors, const std::string& root = "");

/// Returns the smaller of the process's CPU affinity count and its cgroup CPU quota, and at least
/// 1.
[[nodiscard]] int usable_cores();
/// Returns the smaller of the machine's memory and the process's cgroup limit.
[[nodiscard]] std::int64_t usable_memory();
/// Caches of the processors that this process may run on.
[[nodiscard]] CacheSizes usable_caches();

}  // namespace spiraltorch
