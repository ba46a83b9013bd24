#include "system/machine.hpp"

#include <sys/sysctl.h>

#include <array>

namespace spiraltorch::system {

std::vector<int> usable_processors() { return {}; }

std::string processor_name() {
  std::array<char, 256> name{};
  std::size_t length = name.size() - 1;
  (void)::sysctlbyname("machdep.cpu.brand_string", name.data(), &length, nullptr, 0);
  return name.data();
}

std::int64_t cache_bytes(int level) noexcept {
  std::int64_t bytes = 0;
  std::size_t length = sizeof bytes;
  const char* name = level == 3 ? "hw.l3cachesize" : "hw.l2cachesize";
  return ::sysctlbyname(name, &bytes, &length, nullptr, 0) == 0 ? bytes : 0;
}

void trim_heap() noexcept {}

void prefer_large_pages(void*, std::size_t) noexcept {}

}  // namespace spiraltorch::system
