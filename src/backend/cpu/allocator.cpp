#include "backend/cpu/allocator.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <mutex>
#include <new>
#include <utility>

#include "backend/cpu/page_cache.hpp"
#include "base/per_process.hpp"
#include "base/process_limits.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/machine.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::size_t kAlign = 64;

// Sizes are rounded up to an eighth of their power of two, so that a released block fits the next
// request of about its size and at most an eighth is wasted.
std::size_t size_class(std::size_t bytes) {
  const std::size_t step = std::max(std::bit_floor(bytes) / 8, kAlign);
  return std::max(kAlign, (bytes + step - 1) / step * step);
}

#if defined(__SANITIZE_ADDRESS__)
// A cached block hides accesses after its release, and a part of a page those past its end.
constexpr std::size_t kLarge = ~std::size_t{0};
constexpr std::size_t kSmallKept = 0;
#else
constexpr std::size_t kLarge = std::size_t{256} << 10;
constexpr std::size_t kSmallKept = std::size_t{64} << 20;
#endif
constexpr std::size_t kSmallSpare = std::size_t{4} << 20;  // may stay cached beyond the peak
// Trimming a heap costs less than the page faults of so many fresh bytes.
constexpr std::size_t kGrowthBetweenTrims = std::size_t{32} << 20;

// Released blocks below kLarge, a list for each size; a block holds the next one's address. A
// training step asks for the same few sizes again and again.
class SmallBlocks {
 public:
  // Returns null if the system refuses.
  void* allocate(std::size_t size) {
    if constexpr (kSmallKept == 0) return system::allocate(kAlign, size);
    const std::lock_guard lock(mutex_);
    Block*& first = lists_[index(size)];
    void* memory = first;
    if (first != nullptr) {
      first = first->next;
      kept_ -= size;
    } else {
      if (kept_ > peak_ + kSmallSpare) release_all();  // most of them have sizes of the past
      memory = system::allocate(kAlign, size);
    }
    used_ += memory != nullptr ? size : 0;
    peak_ = std::max(peak_, used_);
    return memory;
  }
  bool survives_fork() { return is_free_after_fork(mutex_); }
  void release(void* memory, std::size_t size) noexcept {
    const std::lock_guard lock(mutex_);
    used_ -= std::min(used_, size);  // after a fork, the block may be from the parent's lists
    if (kept_ + size > std::min(kSmallKept, whole_memory() / 16)) return system::release(memory);
    Block*& first = lists_[index(size)];
    first = new (memory) Block{first};
    kept_ += size;
  }
  std::size_t trim() {
    const std::lock_guard lock(mutex_);
    peak_ = used_;
    return release_all();
  }

 private:
  struct Block {
    Block* next;
  };
  // Eight sizes to a power of two.
  static std::size_t index(std::size_t size) {
    const std::size_t power = std::bit_floor(size);
    const std::size_t step = std::max(power / 8, kAlign);
    return 8 * static_cast<std::size_t>(std::bit_width(power)) + (size - power) / step;
  }
  std::size_t release_all() {
    for (Block*& first : lists_) {
      while (first != nullptr) system::release(std::exchange(first, first->next));
    }
    return std::exchange(kept_, 0);
  }
  std::mutex mutex_;
  std::array<Block*, 8 * 22> lists_{};
  std::size_t kept_ = 0, used_ = 0, peak_ = 0;
};
SmallBlocks& small_blocks() { return PerProcess<SmallBlocks>::get(); }

struct Cache {
  std::mutex mutex;
  PageCache pages;
  std::size_t mapped_at_trim = 0;  // when the C library's heap was last trimmed
  bool survives_fork() { return is_free_after_fork(mutex); }
};
Cache& cache() { return PerProcess<Cache>::get(); }

// The caches outlive static objects, so a plug-in that is unloaded would lose their memory.
const struct TrimOnUnload : NonCopyable {
  ~TrimOnUnload() { (void)trim(); }
} kTrimOnUnload{};

void* try_allocate(std::size_t bytes) {
  if (bytes < kLarge) return small_blocks().allocate(size_class(bytes));
  Cache& c = cache();
  std::unique_lock lock(c.mutex);
  void* memory = c.pages.allocate(bytes);

  // Large blocks cannot reuse what the heap has free, so the heap gives that back while they grow.
  if (c.pages.mapped() - c.mapped_at_trim >= std::max(kGrowthBetweenTrims, c.pages.held() / 4)) {
    c.mapped_at_trim = c.pages.mapped();
    lock.unlock();  // a fragmented heap takes long to trim
    system::trim_heap();
  }
  return memory;
}

[[noreturn]] void refuse(std::size_t bytes) {
  if (bytes <= whole_memory()) {
    fail(Errc::out_of_memory, "allocate",
         text("the system refused ", bytes,
              " more bytes: free some memory, or raise the limit of the process"));
  }
  fail(Errc::out_of_memory, "allocate",
       text("bytes: got ", bytes, ", expected at most what the CPU has (", whole_memory(), ")"));
}

}  // namespace

std::size_t whole_memory() {
  static const auto whole = static_cast<std::size_t>(usable_memory());
  return whole;
}

void* allocate(std::size_t bytes) {
  if (bytes > whole_memory()) refuse(bytes);
  void* memory = try_allocate(bytes);
  if (memory == nullptr && trim() > 0) memory = try_allocate(bytes);
  if (memory == nullptr) refuse(bytes);
  return memory;
}

void release(void* memory, std::size_t bytes) noexcept {
  if (bytes < kLarge) return small_blocks().release(memory, size_class(bytes));
  Cache& c = cache();
  const std::lock_guard lock(c.mutex);
  c.pages.release(memory, bytes);
  c.pages.shrink(whole_memory() / 4);  // whatever the job's peak was
}

std::size_t trim() {
  Cache& c = cache();
  const std::lock_guard lock(c.mutex);
  const std::size_t freed = c.pages.trim() + small_blocks().trim();
  system::trim_heap();  // else the blocks stay resident, as holes between those in use
  return freed;
}

}  // namespace spiraltorch::cpu
