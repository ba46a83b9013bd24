#include "base/process_limits.hpp"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <string_view>
#include <thread>
#include <vector>

#include "spiraltorch/base/text.hpp"
#include "system/machine.hpp"

namespace spiraltorch {
namespace {

std::string first_line(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

// Parses the number at the start of a text. Returns nothing for "max", which means no limit.
std::optional<std::int64_t> leading_number(std::string_view text) {
  std::int64_t number = 0;
  const auto end = std::from_chars(text.data(), text.data() + text.size(), number);
  return end.ec == std::errc() ? std::optional(number) : std::nullopt;
}

bool lists(const std::string& names, std::string_view name) {
  return text(',', names, ',').find(text(',', name, ',')) != std::string::npos;
}

// Returns the process's cgroup path for a controller, or nothing if there is none. cgroup v2 has a
// single unnamed hierarchy for all controllers.
std::optional<std::string> group_of(const std::string& root, std::string_view controller) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {  // "4:cpu,cpuacct:/group" or "0::/group"
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string names = line.substr(first + 1, second - first - 1);
    if (controller.empty() ? names.empty() : lists(names, controller)) {
      return line.substr(second + 1);
    }
  }
  return std::nullopt;
}

// Returns a cgroup's path relative to a mount whose root is the cgroup `top`. A container may see
// its host's path while mounting only its own cgroup.
std::string below(std::string group, const std::string& top) {
  if (top != "/") {
    const bool inside = group.starts_with(top) && (group + '/')[top.size()] == '/';
    group = inside ? group.substr(top.size()) : "";
  }
  return group.starts_with('/') && group.find("/..") == std::string::npos ? group : "";
}

// Returns the mounted folders of the process's cgroup and of its ancestors.
std::vector<std::string> group_folders(const std::string& root, std::string_view controller) {
  std::vector<std::string> out;
  std::ifstream file(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    // proc(5): "36 35 98:0 /top /folder options - type source options"
    const std::size_t dash = line.find(" - cgroup");
    if (dash == std::string::npos) continue;
    std::string skipped, top, folder, type, options;
    std::istringstream(line) >> skipped >> skipped >> skipped >> top >> folder;
    std::istringstream(line.substr(dash + 3)) >> type >> skipped >> options;
    const bool unified = type == "cgroup2";
    if (!unified && !lists(options, controller)) continue;
    const auto whole = group_of(root, unified ? "" : controller);
    std::string group = whole ? below(*whole, top) : "";
    for (; group.size() > 1; group.erase(group.rfind('/'))) {
      out.push_back(text(root, folder, group));
    }
    out.push_back(text(root, folder));
  }
  return out;
}

void lower(std::int64_t& limit, std::int64_t to) {
  if (to > 0) limit = limit == 0 ? to : std::min(limit, to);
}

void lower_cores(std::int64_t& cores, std::string_view quota, std::string_view period) {
  const std::int64_t time = leading_number(quota).value_or(0);
  const std::int64_t of = leading_number(period).value_or(0);
  if (time > 0 && of > 0) lower(cores, (time - 1) / of + 1);
}

// Expands a list such as "0-3,8" into its numbers.
std::vector<std::int64_t> numbers_of(const std::string& list) {
  std::vector<std::int64_t> out;
  std::istringstream in(list);
  for (std::string range; std::getline(in, range, ',');) {
    const auto first = leading_number(range);
    if (!first) continue;
    const std::size_t dash = range.find('-');
    const auto last = dash == std::string::npos ? first : leading_number(range.substr(dash + 1));
    for (std::int64_t i = *first; i <= last.value_or(*first); ++i) out.push_back(i);
  }
  return out;
}

struct Cache {
  std::int64_t level = 0, bytes = 0;
  std::string processors;
};

std::vector<Cache> caches_of(const std::string& root, std::int64_t processor) {
  std::vector<Cache> out;
  for (int i = 0;; ++i) {
    const std::string folder =
        text(root, "/sys/devices/system/cpu/cpu", processor, "/cache/index", i, '/');
    const auto level = leading_number(first_line(folder + "level"));
    if (!level) return out;
    if (first_line(folder + "type") == "Instruction") continue;
    const std::string size = first_line(folder + "size");  // "512K"
    const std::int64_t unit = size.ends_with('K') ? 1 << 10 : size.ends_with('M') ? 1 << 20 : 1;
    out.push_back(
        {*level, leading_number(size).value_or(0) * unit, first_line(folder + "shared_cpu_list")});
  }
}

// Returns the process's cgroup limits, which are cached because many calls describe the CPU.
const GroupLimits& own_limits() {
  static const GroupLimits limits = group_limits();
  return limits;
}

}  // namespace

GroupLimits group_limits(const std::string& root) {
  GroupLimits out;
  for (const std::string& folder : group_folders(root, "cpu")) {
    std::string quota, period;
    std::istringstream(first_line(folder + "/cpu.max")) >> quota >> period;  // "200000 100000"
    lower_cores(out.cores, quota, period);
    lower_cores(out.cores, first_line(folder + "/cpu.cfs_quota_us"),
                first_line(folder + "/cpu.cfs_period_us"));
  }
  for (const std::string& folder : group_folders(root, "memory")) {
    for (const char* name : {"/memory.max", "/memory.limit_in_bytes"}) {
      lower(out.memory_bytes, leading_number(first_line(folder + name)).value_or(0));
    }
  }
  return out;
}

CacheSizes cache_sizes(const std::string& processors, const std::string& root) {
  CacheSizes out;
  std::set<std::int64_t> seen;
  for (const std::int64_t processor : numbers_of(processors)) {
    if (!seen.insert(processor).second) continue;
    const std::vector<Cache> caches = caches_of(root, processor);
    if (caches.empty()) continue;
    const Cache& last = *std::ranges::max_element(caches, {}, &Cache::level);
    out.last_bytes += last.bytes;
    for (const std::int64_t sharer : numbers_of(last.processors)) seen.insert(sharer);
    if (out.core_bytes != 0) continue;
    for (const Cache& cache : caches) {
      if (cache.level == 2) out.core_bytes = cache.bytes;
    }
  }
  return out;
}

int usable_cores() {
  int cores = static_cast<int>(system::usable_processors().size());
  if (cores == 0) cores = std::max(1, static_cast<int>(std::thread::hardware_concurrency()));
  const std::int64_t quota = own_limits().cores;
  return quota == 0 ? cores : static_cast<int>(std::min<std::int64_t>(cores, quota));
}

std::int64_t usable_memory() {
  static const std::int64_t machine = system::memory_bytes();
  const std::int64_t limit = own_limits().memory_bytes;
  return limit == 0 ? machine : std::min(machine, limit);
}

CacheSizes usable_caches() {
  static const CacheSizes sizes = [] {
    std::string processors;
    for (const int i : system::usable_processors()) processors += text(i, ',');
    const CacheSizes found = cache_sizes(processors);
    return found.last_bytes != 0
               ? found
               : CacheSizes{std::max(system::cache_bytes(3), system::cache_bytes(2)),
                            system::cache_bytes(2)};
  }();
  return sizes;
}

}  // namespace spiraltorch
