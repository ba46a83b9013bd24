// Selections whose writes reach their origin.
#pragma once

#include <functional>
#include <spiraltorch/tensor/origins.hpp>
#include <type_traits>

#include "bind.hpp"

/// Calls `compute`, and lets other threads run if there are many elements.
template <class Compute>
auto unlocked_if_large(std::int64_t count, const Compute& compute) {
  constexpr std::int64_t kLarge = 1 << 14;
  return count < kLarge ? compute() : unlocked(compute);
}

/// Links the copy of a tensor to it. Indices and masks cannot be written.
template <class T, class Select>
[[nodiscard]] T linked(T copy, const T& source, const Select& select) {
  if constexpr (std::is_same_v<T, st::Tensor>) {
    st::detail::link_to_origin(copy, source, std::cref(select));
  }
  return copy;
}

/// Returns the linked copy of the region that `select` makes of all elements.
template <class T, class Select>
[[nodiscard]] T linked_selection(const T& x, const Select& select) {
  const st::detail::Region region = select(st::detail::Region::of(x.sizes()));
  const auto copy = [&] { return st::detail::selected(x, region); };
  return linked(unlocked_if_large(region.sizes.numel(), copy), x, select);
}
