// Tracks memory that is shared with NumPy or PyTorch and saved for a backward pass. Several tensors
// can wrap one such address range, so in-place changes are checked against a process-wide list of
// ranges.
#pragma once

#include <cstdint>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// A graph copies foreign memory up to this size. For larger memory it stores only the address, and
/// changing that memory in place through a tensor is an error.
inline constexpr std::int64_t kCopiedBytes = std::int64_t{1} << 20;

/// Registers x's memory as saved for a backward pass, for the lifetime of the object.
class SavedForeignMemory {
 public:
  explicit SavedForeignMemory(const Tensor& x);
  ~SavedForeignMemory();
  SavedForeignMemory(SavedForeignMemory&& other) noexcept;
  SavedForeignMemory& operator=(SavedForeignMemory&&) = delete;

 private:
  std::uintptr_t begin_ = 0;
  std::uintptr_t end_ = 0;
};

/// Whether x overlaps memory that a graph has saved.
[[nodiscard]] bool overlaps_saved_memory(const Tensor& x);

}  // namespace spiraltorch::detail
