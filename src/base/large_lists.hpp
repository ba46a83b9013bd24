// Large vectors on huge pages.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <vector>

#include "spiraltorch/base/interrupt.hpp"
#include "system/machine.hpp"

// Reserves memory on huge pages where the system has them. With small pages, the page faults and
// TLB misses of millions of elements cost more than the work itself.
namespace spiraltorch {

template <class T>
void reserve_large(std::vector<T>& list, std::size_t size) {
  constexpr std::size_t kPage = std::size_t{2} << 20;
  if (size <= list.capacity()) return;
  std::vector<T> larger;
  larger.reserve(size);
  void* first = larger.data();
  std::size_t bytes = size * sizeof(T);
  if (std::align(kPage, kPage, first, bytes))
    system::prefer_large_pages(first, bytes / kPage * kPage);
  larger.assign(std::make_move_iterator(list.begin()), std::make_move_iterator(list.end()));
  list.swap(larger);
}

/// Doubles the capacity if the vector is full; call it before `push_back`.
template <class T>
void grow_large(std::vector<T>& list) {
  if (list.size() == list.capacity()) reserve_large(list, 2 * list.size());
}

/// A large vector filled with `value`. Touching fresh memory is slow, so it polls for interrupts.
template <class T>
[[nodiscard]] std::vector<T> large_list(std::size_t size, const T& value = {}) {
  constexpr std::size_t kPart = std::size_t{1} << 22;
  std::vector<T> out;
  reserve_large(out, size);
  while (out.size() < size) {
    if (!out.empty()) check_interrupt();
    out.resize(std::min(size, out.size() + kPart), value);
  }
  return out;
}

}  // namespace spiraltorch
