// A page cache for large allocations, whose pages are reused for blocks of any size.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>

namespace spiraltorch::cpu {

/// Cuts blocks from free ranges of pages by best fit, and merges released blocks with their free
/// neighbours (Wilson et al. 1995). So a short batch reuses the pages of a long one, and no page
/// faults again. Used and cached pages together stay near the peak of the used ones. Not
/// thread-safe.
class PageCache {
 public:
  /// Returns null if the system refuses.
  [[nodiscard]] void* allocate(std::size_t bytes);
  void release(void* memory, std::size_t bytes) noexcept;
  /// Gives free pages back to the system until about `most` bytes are cached.
  void shrink(std::size_t most) noexcept;
  /// Gives all free pages back to the system, forgets the peak, and returns their bytes.
  std::size_t trim() noexcept;

  [[nodiscard]] std::size_t cached() const noexcept { return cached_; }
  [[nodiscard]] std::size_t held() const noexcept { return used_ + cached_; }
  /// Returns the total number of bytes ever mapped.
  [[nodiscard]] std::size_t mapped() const noexcept { return mapped_; }

 private:
  struct Range {
    std::size_t size;
    std::byte* begin;
    [[nodiscard]] std::byte* end() const { return begin + size; }
    bool operator<(const Range& other) const {
      return size != other.size ? size < other.size : std::less()(begin, other.begin);
    }
  };

  /// Maps free pages for a block of this size. Returns their bytes, or 0 if the system refuses.
  [[nodiscard]] std::size_t map_for(std::size_t size);
  void insert(Range range) noexcept;
  void erase(Range range) noexcept;
  void merge(Range range) noexcept;
  void shrink_to(std::size_t most, std::size_t unit) noexcept;

  std::map<std::byte*, std::size_t> by_address_;
  std::set<Range> by_size_;
  std::size_t used_ = 0, cached_ = 0, peak_ = 0, mapped_ = 0;
  const std::byte* last_mapping_ = nullptr;
  bool is_scattered_ = false;  // whether the last two mappings were not adjacent
};

}  // namespace spiraltorch::cpu
