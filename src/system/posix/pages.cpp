#include "system/pages.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>

#include "system/machine.hpp"

namespace spiraltorch::system {

std::size_t page_bytes() noexcept {
  static const auto bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  return bytes;
}

void* map_pages(std::size_t bytes, std::size_t align) noexcept {
  // Map just enough to contain an aligned range, then unmap the pages on both sides of it.
  const std::size_t spare = align - page_bytes();
  void* all =
      ::mmap(nullptr, bytes + spare, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (all == MAP_FAILED) {
    return nullptr;
  }
  const std::size_t before = (align - reinterpret_cast<std::uintptr_t>(all) % align) % align;
  std::byte* aligned = static_cast<std::byte*>(all) + before;
  if (before > 0) {
    (void)unmap_pages(all, before);
  }
  if (before < spare) {
    (void)unmap_pages(aligned + bytes, spare - before);
  }
  prefer_large_pages(aligned, bytes);
  return aligned;
}

bool unmap_pages(void* memory, std::size_t bytes) noexcept { return ::munmap(memory, bytes) == 0; }

}  // namespace spiraltorch::system
