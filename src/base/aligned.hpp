// A reusable buffer that is aligned to a cache line.
#pragma once

#include <cstdint>
#include <vector>

#include "base/large_lists.hpp"

namespace spiraltorch {

/// An array aligned to a cache line, which is also the size of the widest SIMD vector.
template <class T>
class Aligned {
 public:
  /// Returns room for `count` numbers. They are zeros if the buffer had to grow, and otherwise
  /// unchanged.
  [[nodiscard]] T* at_least(std::int64_t count) {
    const std::size_t size = static_cast<std::size_t>(count) + kLine / sizeof(T);
    if (memory_.size() < size) memory_ = large_list<T>(size);
    const auto address = reinterpret_cast<std::uintptr_t>(memory_.data());
    return memory_.data() + (kLine - address % kLine) % kLine / sizeof(T);
  }

 private:
  static constexpr std::size_t kLine = 64;
  std::vector<T> memory_;
};

}  // namespace spiraltorch
