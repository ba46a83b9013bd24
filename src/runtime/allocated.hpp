// A count of the memory that a thread allocates for buffers.
#pragma once

#include <cstdint>

namespace spiraltorch::detail {

/// Returns the bytes of all buffers that this thread has allocated, including the released ones.
[[nodiscard]] std::uint64_t bytes_allocated_here() noexcept;

}  // namespace spiraltorch::detail
