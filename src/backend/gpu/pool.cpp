#include "backend/gpu/pool.hpp"

#include <algorithm>
#include <bit>
#include <unordered_set>

namespace spiraltorch::gpu {
namespace {

constexpr std::uint64_t kAlign = 256;
constexpr std::uint64_t kOwnSlab = std::uint64_t{1} << 20U;
constexpr std::uint64_t kChunk = std::uint64_t{8} << 20U;
constexpr std::uint64_t kLeastAllowed = 8 * kChunk;

}  // namespace

std::uint64_t size_class(std::uint64_t bytes) {
  const std::uint64_t least = std::max(bytes, kAlign);
  const std::uint64_t step = std::max(kAlign, std::bit_floor(least) / 8);
  return (least + step - 1) / step * step;
}

Slab* Pool::create(std::uint64_t bytes, std::string& reason) {
  void* memory = obtain_(bytes, reason);
  if (memory == nullptr) return nullptr;
  slabs_.push_back(std::make_unique<Slab>(Slab{.memory = memory, .bytes = bytes}));
  held_ += bytes;
  return slabs_.back().get();
}

Block* Pool::carve(std::uint64_t size, std::string& reason) {
  Slab* slab = chunk_;
  std::uint64_t offset = chunk_used_;
  if (size >= kOwnSlab) {
    slab = create(size, reason);
    offset = 0;
  } else if (slab == nullptr || offset + size > kChunk) {
    slab = create(kChunk, reason);
    offset = 0;
    if (slab != nullptr) chunk_ = slab;
  }
  if (slab == nullptr) return nullptr;
  if (slab == chunk_) chunk_used_ = offset + size;
  blocks_.push_back(std::make_unique<Block>(Block{size, slab, offset, 0}));
  return blocks_.back().get();
}

Block* Pool::allocate(std::uint64_t bytes, std::string& reason) {
  const std::uint64_t size = std::min(size_class(bytes), largest_);
  Block* block = nullptr;
  const auto found = free_.find(size);
  if (found != free_.end() && !found->second.empty()) {
    block = found->second.back();
    found->second.pop_back();
  } else {
    block = carve(size, reason);
  }
  if (block == nullptr) return nullptr;
  ++block->slab->live;
  live_ += block->capacity;
  peak_ = std::max(peak_, live_);
  return block;
}

void Pool::release(Block* block) noexcept {
  Slab& slab = *block->slab;
  slab.last_batch = std::max(slab.last_batch, block->last_batch);
  slab.idle_since = ++releases_;
  --slab.live;
  live_ -= block->capacity;
  try {
    free_[block->capacity].push_back(block);
  } catch (...) {  // the free list cannot grow, so the block stays unused
  }
}

std::uint64_t Pool::allowed() const noexcept { return std::max(kLeastAllowed, peak_ + peak_ / 2); }

std::vector<void*> Pool::shed(std::uint64_t most, std::uint64_t ended) {
  std::vector<Slab*> idle;
  for (const auto& slab : slabs_) {
    if (slab->live == 0 && slab->last_batch <= ended) idle.push_back(slab.get());
  }
  std::sort(idle.begin(), idle.end(),
            [](const Slab* a, const Slab* b) { return a->idle_since < b->idle_since; });
  std::vector<void*> out;
  std::unordered_set<const Slab*> gone;
  for (Slab* slab : idle) {
    if (held_ <= most) break;
    held_ -= slab->bytes;
    if (slab == chunk_) chunk_ = nullptr;
    out.push_back(slab->memory);
    gone.insert(slab);
  }
  if (out.empty()) return out;
  const auto of_gone = [&](const auto& block) { return gone.contains(block->slab); };
  for (auto& [size, list] : free_) std::erase_if(list, of_gone);
  std::erase_if(blocks_, of_gone);
  std::erase_if(slabs_, [&](const auto& slab) { return gone.contains(slab.get()); });
  return out;
}

}  // namespace spiraltorch::gpu
