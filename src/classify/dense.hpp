#pragma once

#include <cstddef>
#include <new>
#include <span>
#include <vector>

#include "backend/cpu/simd/gemm.hpp"
#include "classify/kernels.hpp"

// The flat head's matrix products: small ones on one thread, by the library's micro-kernel.
namespace spiraltorch::classify {

/// Lets rows begin where cache lines do.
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

/// Texts that are scored together: whole tiles on every instruction set.
inline constexpr std::size_t kTogether = 12;

struct Strided {
  const float* data;
  std::size_t rows, cols, row_stride, col_stride;
};
/// out = a·b, where b and out have rows of `dim` numbers.
void multiply(const Strided& a, const float* b, std::size_t dim, float* out);

/// The classes' rows as the micro-kernel reads them.
class ClassPanels {
 public:
  ClassPanels() = default;
  ClassPanels(std::span<const float> rows, std::size_t dim);
  /// Takes classes anew from all `rows`; `begin` is a multiple of kStride.
  void refresh(const float* rows, std::size_t begin, std::size_t end);
  /// For each vector a row of `stride()` scores.
  void score(const float* vectors, std::size_t count, float* scores) const;
  /// No power of two, at which rows would crowd a set of the cache.
  [[nodiscard]] std::size_t stride() const { return padded(classes_) + kStride / 2; }

 private:
  const cpu::GemmTable* table_ = nullptr;
  std::size_t classes_ = 0, dim_ = 0;
  Numbers panels_;
};

}  // namespace spiraltorch::classify
