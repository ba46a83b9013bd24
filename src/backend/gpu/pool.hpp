// The caching allocator of GPU memory.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backend/gpu/device.hpp"

namespace spiraltorch::gpu {

/// Storage memory in size classes (eighths of powers of two, at least 256 bytes). Blocks below 1
/// MiB are cut from slabs of 8 MiB, larger ones have a slab of their own; released blocks are kept
/// for reuse. The queue runs in order, so a block may be handed out again while work on it is
/// pending.
class Pool {
 public:
  /// Allocates memory from the driver. On failure it returns null and sets `reason`.
  using Obtain = std::function<void*(std::uint64_t bytes, std::string& reason)>;
  /// `largest` is the size of the largest slab in bytes, a multiple of 256.
  Pool(Obtain obtain, std::uint64_t largest) : obtain_(std::move(obtain)), largest_(largest) {}
  /// Allocates up to `largest` bytes. Returns null, with the driver's message in `reason`, if the
  /// device is out of memory.
  Block* allocate(std::uint64_t bytes, std::string& reason);
  void release(Block* block) noexcept;
  /// Returns the total size of all slabs in bytes.
  [[nodiscard]] std::uint64_t held() const noexcept { return held_; }
  /// Returns the bytes that may stay cached: 1.5 times the peak use. A loop that allocates the same
  /// sizes in each iteration stays below this amount.
  [[nodiscard]] std::uint64_t allowed() const noexcept;
  /// Evicts slabs without live blocks, least recently used first, until at most `most` bytes are
  /// held. A slab stays if a command batch later than `ended` uses it. The caller frees the
  /// returned memory.
  [[nodiscard]] std::vector<void*> shed(std::uint64_t most, std::uint64_t ended);

 private:
  Slab* create(std::uint64_t bytes, std::string& reason);
  Block* carve(std::uint64_t size, std::string& reason);

  Obtain obtain_;
  std::uint64_t largest_;
  std::vector<std::unique_ptr<Slab>> slabs_;
  std::vector<std::unique_ptr<Block>> blocks_;         // all blocks that have not been evicted
  std::map<std::uint64_t, std::vector<Block*>> free_;  // by size class
  Slab* chunk_ = nullptr;                              // the slab from which small blocks are cut
  std::uint64_t chunk_used_ = 0;
  std::uint64_t held_ = 0;
  std::uint64_t live_ = 0;  // bytes in use
  std::uint64_t peak_ = 0;
  std::uint64_t releases_ = 0;
};

/// Returns the size class that holds `bytes`.
[[nodiscard]] std::uint64_t size_class(std::uint64_t bytes);

}  // namespace spiraltorch::gpu
