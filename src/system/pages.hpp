// Allocation of whole pages, bypassing the C library's heap.
#pragma once

#include <cstddef>

namespace spiraltorch::system {

[[nodiscard]] std::size_t page_bytes() noexcept;
/// Maps new pages, or returns null. It uses huge pages where available, and then aligns the address
/// to `align` if they require it. `align` is a power of two, and `bytes` a multiple of it.
[[nodiscard]] void* map_pages(std::size_t bytes, std::size_t align) noexcept;
/// Unmaps any range of pages from `map_pages`, which may be part of one mapping or span several. If
/// it returns false, the pages are unchanged.
[[nodiscard]] bool unmap_pages(void* memory, std::size_t bytes) noexcept;

}  // namespace spiraltorch::system
