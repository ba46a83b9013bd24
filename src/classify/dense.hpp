#pragma once

#include <cstddef>
#include <new>
#include <span>
#include <vector>

#include "backend/cpu/simd/gemm.hpp"
#include "classify/kernels.hpp"

// Matrix products for the flat softmax. They are small, so they run on one thread with the
// library's GEMM micro-kernel.
namespace spiraltorch::classify {

/// An allocator that aligns rows to cache lines.
template <class T>
struct OnCacheLines {
  using value_type = T;
  OnCacheLines() = default;
  template <class U>
  explicit OnCacheLines(const OnCacheLines<U>&) noexcept {}
  T* allocate(std::size_t count) {
    return static_cast<T*>(::operator new(count * sizeof(T), std::align_val_t(64)));
  }
  void deallocate(T* first, std::size_t) noexcept {
    ::operator delete(first, std::align_val_t(64));
  }
  bool operator==(const OnCacheLines&) const = default;
};
using Numbers = std::vector<float, OnCacheLines<float>>;

void widen(std::span<const Half> from, float* to);

/// The number of texts that are scored together; a whole number of tiles on every instruction set.
inline constexpr std::size_t kTogether = 12;

struct Strided {
  const float* data;
  std::size_t rows, cols, row_stride, col_stride;
};
/// out = a·b, where b and out have rows of `dim` numbers.
void multiply(const Strided& a, const float* b, std::size_t dim, float* out);

/// The classes' weight rows, packed into panels for the micro-kernel.
class ClassPanels {
 public:
  ClassPanels() = default;
  ClassPanels(std::span<const float> rows, std::size_t dim);
  /// Packs the classes [begin, end) again from `rows`; `begin` is a multiple of kStride.
  void refresh(const float* rows, std::size_t begin, std::size_t end);
  /// Writes a row of `stride()` scores for each vector.
  void score(const float* vectors, std::size_t count, float* scores) const;
  /// The row stride of scores. It avoids powers of two, at which rows would collide in the cache.
  [[nodiscard]] std::size_t stride() const { return padded(classes_) + kStride / 2; }

 private:
  const cpu::GemmTable* table_ = nullptr;
  std::size_t classes_ = 0, dim_ = 0;
  Numbers panels_;
};

}  // namespace spiraltorch::classify
