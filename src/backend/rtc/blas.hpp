// The interface to the vendors' BLAS libraries, cuBLASLt and rocBLAS.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/non_copyable.hpp"

namespace spiraltorch::rtc {

/// The product c = a·b of contiguous column-major matrices. As in BLAS, c has shape (m, n).
struct Gemm {
  std::int32_t m = 0;
  std::int32_t n = 0;
  std::int32_t k = 0;
  bool trans_a = false;
  bool trans_b = false;
  bool accumulate = false;
  bool tf32 = false;  ///< whether the factors may be rounded to TF32
  const void* a = nullptr;
  const void* b = nullptr;
  void* c = nullptr;
  void* workspace = nullptr;
  void* stream = nullptr;

  [[nodiscard]] std::int32_t rows_of_a() const noexcept { return trans_a ? k : m; }
  [[nodiscard]] std::int32_t rows_of_b() const noexcept { return trans_b ? n : k; }
};

/// A vendor's matrix products. Callers hold the device's lock, with its context current.
class Blas : NonCopyable {
 public:
  virtual ~Blas() = default;

  struct Outcome {
    bool is_enqueued = false;
    /// A failed call's status code, or 0 if the library has no kernel for the product.
    int status = 0;
    const char* call = "";
  };
  /// Bytes that `multiply` needs at `workspace`.
  [[nodiscard]] virtual std::size_t workspace_for(const Gemm& product) = 0;
  [[nodiscard]] virtual Outcome multiply(const Gemm& product) = 0;
};

/// Returns null if cuBLASLt is absent or fails to initialise.
[[nodiscard]] std::unique_ptr<Blas> open_cublas();
/// Returns null if rocBLAS is absent, fails to initialise or has no kernels for the architecture.
[[nodiscard]] std::unique_ptr<Blas> open_rocblas(const std::string& arch);

}  // namespace spiraltorch::rtc
