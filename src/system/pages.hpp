// Allocation of whole pages, bypassing the C library's heap.
#pragma once

#include <cstddef>

namespace spiraltorch::system {

[[nodiscard]] std::size_t page_bytes() noexcept;
/// Maps new pages, huge ones where available, or returns null. `align` is a power of two, and
/// `bytes` a multiple of it. The address is aligned to `align` where huge pages need that.
[[nodiscard]] void* map_pages(std::size_t bytes, std::size_t align) noexcept;
/// Unmaps any range of pages from `map_pages`, which may be part of one mapping or span several. If
/// it returns false, the pages are unchanged.
[[nodiscard]] bool unmap_pages(void* memory, std::size_t bytes) noexcept;

}  // namespace spiraltorch::system
