#include "system/machine.hpp"

#include <malloc.h>
#include <windows.h>

#include <array>

namespace spiraltorch::system {

std::vector<int> usable_processors() {
  std::vector<int> out;
  DWORD_PTR mine = 0, all = 0;
  if (::GetProcessAffinityMask(::GetCurrentProcess(), &mine, &all) == 0) return out;
  for (int i = 0; mine != 0; ++i, mine >>= 1) {
    if ((mine & 1) != 0) out.push_back(i);
  }
  return out;
}

std::string processor_name() {
  std::array<char, 256> name{};
  auto length = static_cast<DWORD>(name.size() - 1);
  (void)::RegGetValueA(HKEY_LOCAL_MACHINE, R"(HARDWARE\DESCRIPTION\System\CentralProcessor\0)",
                       "ProcessorNameString", RRF_RT_REG_SZ, nullptr, name.data(), &length);
  return name.data();
}

std::int64_t memory_bytes() noexcept {
  MEMORYSTATUSEX status{};
  status.dwLength = sizeof status;
  return ::GlobalMemoryStatusEx(&status) != 0 ? static_cast<std::int64_t>(status.ullTotalPhys) : 0;
}

std::int64_t cache_bytes(int level) noexcept {
  std::array<SYSTEM_LOGICAL_PROCESSOR_INFORMATION, 4096> found;
  DWORD length = sizeof found;
  if (::GetLogicalProcessorInformation(found.data(), &length) == 0) return 0;
  for (std::size_t i = 0; i < length / sizeof found[0]; ++i) {
    if (found[i].Relationship == RelationCache && found[i].Cache.Level == level) {
      return found[i].Cache.Size;
    }
  }
  return 0;
}

void* allocate(std::size_t align, std::size_t bytes) noexcept {
  return ::_aligned_malloc(bytes, align);
}
void release(void* memory) noexcept { ::_aligned_free(memory); }
void trim_heap() noexcept {}

void prefer_large_pages(void*, std::size_t) noexcept {}

}  // namespace spiraltorch::system
