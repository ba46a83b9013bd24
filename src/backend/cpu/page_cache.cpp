#include "backend/cpu/page_cache.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <new>

#include "system/pages.hpp"

namespace spiraltorch::cpu {
namespace {

// Pages are mapped and unmapped in chunks of this size, so that huge pages stay whole.
constexpr std::size_t kChunk = std::size_t{2} << 20;

std::size_t rounded_up(std::size_t bytes, std::size_t unit) {
  return (bytes + unit - 1) / unit * unit;
}

// Returns a size, in whole chunks, that holds one or more blocks of `size` bytes with little waste.
// It exceeds one block by at most four chunks.
std::size_t room_for_several(std::size_t size) {
  std::size_t best = rounded_up(size, kChunk);
  for (std::size_t whole = best; whole - size <= 4 * kChunk && best % size > best / 8;
       whole += kChunk) {
    if (whole % size * best < best % size * whole) best = whole;
  }
  return best;
}

}  // namespace

// The unused part of a mapping's last huge page is resident. It can hold part of another block of
// the same size only if the next mapping is adjacent. So while mappings are not adjacent, each one
// is made large enough for several blocks.
std::size_t PageCache::map_for(std::size_t size) {
  const std::size_t least = rounded_up(size, kChunk);
  std::size_t whole = is_scattered_ ? room_for_several(size) : least;
  auto* fresh = static_cast<std::byte*>(system::map_pages(whole, kChunk));
  if (fresh == nullptr && whole > least) {
    whole = least;
    fresh = static_cast<std::byte*>(system::map_pages(whole, kChunk));
  }
  if (fresh == nullptr) {
    return 0;
  }

  is_scattered_ = last_mapping_ != nullptr && fresh + whole != last_mapping_;
  last_mapping_ = fresh;
  mapped_ += whole;
  merge({whole, fresh});
  return whole;
}

void* PageCache::allocate(std::size_t bytes) {
  const std::size_t size = rounded_up(bytes, system::page_bytes());
  auto fit = by_size_.lower_bound({size, nullptr});
  const bool is_miss = fit == by_size_.end();
  bool has_room_ahead = false;
  if (is_miss) {
    const std::size_t whole = map_for(size);
    if (whole == 0) {
      return nullptr;
    }
    has_room_ahead = whole > rounded_up(size, kChunk);
    fit = by_size_.lower_bound({size, nullptr});
    if (fit == by_size_.end()) {
      return nullptr;
    }
  }

  // Systems tend to map new pages below the previous ones, so allocate from the range's high end.
  const Range range = *fit;
  const Range rest{range.size - size, range.begin};
  erase(range);
  if (!has_room_ahead) insert(rest);
  used_ += size;
  const bool is_growing = used_ > peak_;
  peak_ = std::max(peak_, used_);

  // Cache little for a growing workload, which has outgrown its free ranges. Cache more for a
  // steady one, which repeats its requests and would fault on unmapped pages in every step.
  if (is_miss) {
    const std::size_t spare = std::max(is_growing ? peak_ / 8 : peak_ / 2, 4 * kChunk);
    shrink(peak_ + spare - used_);
  }
  if (has_room_ahead) insert(rest);  // untouched pages, kept for the next blocks
  return range.end() - size;
}

void PageCache::release(void* memory, std::size_t bytes) noexcept {
  const std::size_t size = rounded_up(bytes, system::page_bytes());
  used_ -= std::min(used_, size);  // after a fork, the block may be from the parent's cache
  merge({size, static_cast<std::byte*>(memory)});
}

void PageCache::shrink(std::size_t most) noexcept { shrink_to(most, kChunk); }

std::size_t PageCache::trim() noexcept {
  const std::size_t before = cached_;
  shrink_to(0, system::page_bytes());
  peak_ = used_;
  return before - cached_;
}

void PageCache::insert(Range range) noexcept {
  if (range.size == 0) {
    return;
  }
  try {
    by_address_.emplace(range.begin, range.size);
    by_size_.insert(range);
    cached_ += range.size;
  } catch (const std::bad_alloc&) {  // no memory to record the range: unmap it
    by_address_.erase(range.begin);
    (void)system::unmap_pages(range.begin, range.size);
  }
}

void PageCache::erase(Range range) noexcept {
  by_address_.erase(range.begin);
  by_size_.erase(range);
  cached_ -= range.size;
}

void PageCache::merge(Range range) noexcept {
  if (const auto next = by_address_.find(range.end()); next != by_address_.end()) {
    range.size += next->second;
    erase({next->second, next->first});
  }
  if (const auto after = by_address_.lower_bound(range.begin); after != by_address_.begin()) {
    const Range previous{std::prev(after)->second, std::prev(after)->first};
    if (previous.end() == range.begin) {
      erase(previous);
      range = {previous.size + range.size, previous.begin};
    }
  }
  insert(range);
}

// Unmaps whole aligned units, smallest ranges first, until at most `most` bytes are cached.
void PageCache::shrink_to(std::size_t most, std::size_t unit) noexcept {
  for (Range range{unit, nullptr}; cached_ > most;) {
    const auto next = by_size_.upper_bound(range);
    if (next == by_size_.end()) {
      return;
    }
    range = *next;
    const auto address = reinterpret_cast<std::uintptr_t>(range.begin);
    const std::size_t before = rounded_up(address, unit) - address;
    const std::size_t size =
        std::min((range.size - before) / unit * unit, rounded_up(cached_ - most, unit));
    if (size > 0 && system::unmap_pages(range.begin + before, size)) {
      erase(range);
      insert({before, range.begin});
      insert({range.size - before - size, range.begin + before + size});
    }
  }
}

}  // namespace spiraltorch::cpu
