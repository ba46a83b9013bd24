#include "system/pages.hpp"

#include <windows.h>

#include <algorithm>

namespace spiraltorch::system {
namespace {

// Whether no page of the reservation that begins here is committed.
bool is_only_reserved(void* base) {
  MEMORY_BASIC_INFORMATION first{}, next{};
  if (::VirtualQuery(base, &first, sizeof first) == 0 || first.State != MEM_RESERVE) {
    return false;
  }
  return ::VirtualQuery(static_cast<std::byte*>(base) + first.RegionSize, &next, sizeof next) ==
             0 ||
         next.State == MEM_FREE || next.AllocationBase != base;
}

}  // namespace

std::size_t page_bytes() noexcept {
  static const std::size_t bytes = [] {
    SYSTEM_INFO info{};
    ::GetSystemInfo(&info);
    return info.dwPageSize;
  }();
  return bytes;
}

void* map_pages(std::size_t bytes, std::size_t /*align*/) noexcept {
  return ::VirtualAlloc(nullptr, bytes, MEM_RESERVE | MEM_COMMIT, PAGE_READWRITE);
}

// Windows can only release a whole reservation, so this decommits the pages, and releases the
// reservation once none is committed.
bool unmap_pages(void* memory, std::size_t bytes) noexcept {
  auto* at = static_cast<std::byte*>(memory);
  MEMORY_BASIC_INFORMATION region{};
  while (bytes > 0 && ::VirtualQuery(at, &region, sizeof region) != 0) {
    const std::size_t part = std::min<std::size_t>(bytes, region.RegionSize);
    (void)::VirtualFree(at, part, MEM_DECOMMIT);
    if (is_only_reserved(region.AllocationBase)) {
      (void)::VirtualFree(region.AllocationBase, 0, MEM_RELEASE);
    }
    at += part;
    bytes -= part;
  }
  return true;
}

}  // namespace spiraltorch::system
