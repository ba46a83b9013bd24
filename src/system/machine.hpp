// The machine's processors, caches and memory, and aligned allocation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace spiraltorch::system {

/// The processors in this process's affinity mask; empty if it is unknown.
[[nodiscard]] std::vector<int> usable_processors();
/// The processor's model name; empty if it is unknown.
[[nodiscard]] std::string processor_name();
/// The machine's physical memory.
[[nodiscard]] std::int64_t memory_bytes() noexcept;
/// The size of the first processor's level 2 or 3 cache; 0 if it is unknown or absent.
[[nodiscard]] std::int64_t cache_bytes(int level) noexcept;

/// Allocates aligned memory, or returns null. `align` is a power of two, and `bytes` a multiple of
/// it.
[[nodiscard]] void* allocate(std::size_t align, std::size_t bytes) noexcept;
void release(void* memory) noexcept;
/// Returns the heap's free pages to the system, on platforms whose allocator would otherwise keep
/// them.
void trim_heap() noexcept;
/// Requests huge pages where the system has them, which reduces TLB misses.
void prefer_large_pages(void* memory, std::size_t bytes) noexcept;

}  // namespace spiraltorch::system
