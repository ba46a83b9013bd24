// Memory in whole pages, past the C library's heap.
#pragma once

#include <cstddef>

namespace spiraltorch::system {

[[nodiscard]] std::size_t page_bytes() noexcept;
/// Returns new pages, which are huge ones where the system has them, or null. `bytes` is a multiple
/// of `align`, a power of two, to which the address is aligned where that matters for huge pages.
[[nodiscard]] void* map_pages(std::size_t bytes, std::size_t align) noexcept;
/// Gives back any range of such pages, also a part of one call's or those of several. If it returns
/// false, they are as before.
[[nodiscard]] bool unmap_pages(void* memory, std::size_t bytes) noexcept;

}  // namespace spiraltorch::system
