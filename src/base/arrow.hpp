// Owners that release the structs of the Arrow C data interface.
#pragma once

#include <cstdint>

#include "spiraltorch/base/arrow_abi.hpp"

/// Ownership helpers for the structs of the Arrow C data interface.
namespace spiraltorch::data {

/// Owns a struct of the Arrow C interface, and releases it on destruction.
template <class T>
class ArrowOwned {
 public:
  ArrowOwned() = default;
  ~ArrowOwned() { reset(); }
  ArrowOwned(const ArrowOwned&) = delete;
  ArrowOwned& operator=(const ArrowOwned&) = delete;
  ArrowOwned(ArrowOwned&& o) noexcept : value_(o.value_) { o.value_.release = nullptr; }

  T* get() noexcept { return &value_; }
  const T* operator->() const noexcept { return &value_; }
  const T& operator*() const noexcept { return value_; }
  [[nodiscard]] bool released() const noexcept { return value_.release == nullptr; }
  /// Moves the struct out of `from`, and marks `from` as released, as the interface specifies.
  void take(T* from) noexcept {
    reset();
    value_ = *from;
    from->release = nullptr;
  }
  void reset() noexcept {
    if (value_.release != nullptr) value_.release(&value_);
    value_ = T{};
  }

 private:
  T value_{};
};

/// Returns whether bit i of an Arrow bitmap is set. The least significant bit comes first.
[[nodiscard]] inline bool arrow_bit(const unsigned char* bits, std::int64_t i) noexcept {
  return ((bits[i >> 3] >> (i & 7)) & 1) != 0;
}

/// An Arrow stream of record batches that is released on destruction.
using ArrowStreamOwned = ArrowOwned<ArrowArrayStream>;

}  // namespace spiraltorch::data
