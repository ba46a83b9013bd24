#include "hierarchy/name_table.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "base/large_lists.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kFewestSlots = 16;

// High bits of a product: fine for linear probing whatever std::hash leaves in the low ones.
std::uint32_t hash_of(std::string_view name) noexcept {
  const std::uint64_t h = std::hash<std::string_view>{}(name);
  return static_cast<std::uint32_t>((h * 0x9E3779B97F4A7C15U) >> 32);
}

}  // namespace

void NameTable::reserve(std::size_t count) {
  reserve_large(names_, count);
  const std::size_t slots = std::bit_ceil(std::max(kFewestSlots, count + count / 3 + 1));
  if (slots > slots_.size()) grow(slots);
}

std::size_t NameTable::probe(std::string_view name, std::uint32_t hash) const noexcept {
  const std::size_t mask = slots_.size() - 1;
  std::size_t i = hash & mask;
  while (slots_[i].id >= 0 &&
         (slots_[i].hash != hash || names_[static_cast<std::size_t>(slots_[i].id)] != name)) {
    i = (i + 1) & mask;
  }
  return i;
}

std::int32_t NameTable::find(std::string_view name) const noexcept {
  return slots_.empty() ? -1 : slots_[probe(name, hash_of(name))].id;
}

std::vector<std::int32_t> NameTable::find_all(std::span<const std::string_view> names) const {
  constexpr std::size_t kBatch = 32;
  std::vector<std::int32_t> out(names.size(), -1);
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t first = 0; first < names.size() && !slots_.empty(); first += kBatch) {
    check_interrupt();
    const std::size_t count = std::min(kBatch, names.size() - first);
    std::uint32_t hashes[kBatch];
    for (std::size_t i = 0; i < count; ++i) {
      hashes[i] = hash_of(names[first + i]);
      __builtin_prefetch(&slots_[hashes[i] & mask]);
    }
    for (std::size_t i = 0; i < count; ++i) {
      __builtin_prefetch(names_.data() + std::max(0, slots_[hashes[i] & mask].id));
    }
    for (std::size_t i = 0; i < count && !names_.empty(); ++i) {
      __builtin_prefetch((*this)[std::max(0, slots_[hashes[i] & mask].id)].data());
    }
    for (std::size_t i = 0; i < count; ++i) {
      out[first + i] = slots_[probe(names[first + i], hashes[i])].id;
    }
  }
  return out;
}

void NameTable::expect(std::string_view name) const noexcept {
  if (!slots_.empty()) __builtin_prefetch(&slots_[hash_of(name) & (slots_.size() - 1)]);
}

std::int32_t NameTable::add(std::string_view name) {
  check_interrupt();
  if (names_.size() + 1 > slots_.size() / 4 * 3) grow(std::max(kFewestSlots, 2 * slots_.size()));
  const std::uint32_t hash = hash_of(name);
  const auto id = static_cast<std::int32_t>(names_.size());
  const std::size_t slot = probe(name, hash);
  std::string own(name);  // which may be a part of a name that moves now
  grow_large(names_);
  names_.push_back(std::move(own));
  slots_[slot] = {hash, id};
  return id;
}

void NameTable::grow(std::size_t slots) {
  auto bigger = large_list<Slot>(slots);
  const std::size_t mask = slots - 1;
  for (const Slot& slot : slots_) {
    if (slot.id < 0) continue;
    std::size_t i = slot.hash & mask;
    while (bigger[i].id >= 0) i = (i + 1) & mask;
    bigger[i] = slot;
  }
  slots_ = std::move(bigger);
}

}  // namespace spiraltorch
