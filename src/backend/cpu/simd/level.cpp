#include "backend/cpu/simd/level.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cctype>
#include <cstdlib>
#include <iterator>
#include <optional>
#include <vector>

#include "backend/cpu/simd/targets.hpp"
#include "hwy/detect_targets.h"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::array<std::string_view, 5> kNames{"baseline", "sse4", "neon", "avx2", "avx512"};

constexpr SimdLevel kCompiled[] = {
#define SPIRALTORCH_SIMD_ROW(level, space) SimdLevel::level,
#include "backend/cpu/simd/levels.inc"
};

std::vector<SimdLevel> runnable() {
  const SimdLevel machine = machine_level();
  std::vector<SimdLevel> levels;
  std::copy_if(std::rbegin(kCompiled), std::rend(kCompiled), std::back_inserter(levels),
               [machine](SimdLevel level) { return level <= machine; });
  if (levels.empty()) {
    fail(Errc::unsupported, "cpu",
         text("instruction set: got ", simd_level_name(machine), ", expected ",
              simd_level_name(*std::rbegin(kCompiled)),
              ", for which alone this build was made: build it again on this machine, or without "
              "SPIRALTORCH_NATIVE"));
  }
  return levels;
}

// The widest one that is not above `wanted`, else the lowest.
SimdLevel fitting(SimdLevel wanted) {
  SimdLevel best = simd_levels().front();
  for (const SimdLevel level : simd_levels()) {
    if (level <= wanted) best = level;
  }
  return best;
}

std::string_view wanted_name() {
  const char* value = std::getenv("SPIRALTORCH_SIMD");
  return value == nullptr ? std::string_view() : value;
}

// The level with this name, in any letter case.
std::optional<SimdLevel> level_of(std::string_view name) {
  const auto same = [](char known, char given) {
    return known == std::tolower(static_cast<unsigned char>(given));
  };
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    if (std::equal(kNames[i].begin(), kNames[i].end(), name.begin(), name.end(), same)) {
      return static_cast<SimdLevel>(i);
    }
  }
  return {};
}

struct Choice {
  std::atomic<SimdLevel> level{fitting(level_of(wanted_name()).value_or(SimdLevel::avx512))};
  // The variable names no level, and nobody has been told.
  std::atomic<bool> unread{!wanted_name().empty() && !level_of(wanted_name())};
};

std::atomic<SimdLevel>& level_slot() {
  static Choice choice;
  // Outside of the constructor: a handler may wait for a lock whose owner waits for that to end.
  if (choice.unread.load(std::memory_order_relaxed) && choice.unread.exchange(false)) {
    warn_device(text("SPIRALTORCH_SIMD: got '", wanted_name(),
                     "', expected avx512, avx2, sse4, neon or baseline: using ",
                     simd_level_name(choice.level)));
  }
  return choice.level;
}

}  // namespace

std::span<const SimdLevel> simd_levels() {
  static const std::vector<SimdLevel> levels = runnable();
  return levels;
}

SimdLevel simd_level() { return level_slot().load(std::memory_order_relaxed); }

void set_simd_level(SimdLevel level) { level_slot().store(fitting(level)); }

std::string_view simd_level_name(SimdLevel level) {
  return kNames[static_cast<std::size_t>(level)];
}

int simd_lanes(SimdLevel level) {
  switch (level) {
    case SimdLevel::avx512:
      return 16;
    case SimdLevel::avx2:
      return 8;
    case SimdLevel::baseline:
      return 1;
    default:
      return 4;
  }
}

}  // namespace spiraltorch::cpu
