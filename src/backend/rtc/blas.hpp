// The interface to the vendors' BLAS libraries, cuBLASLt and rocBLAS.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/non_copyable.hpp"

namespace spiraltorch::rtc {

/// c = a·b of column-major matrices without gaps, as BLAS names them: c is (m, n).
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
    int status = 0;  ///< of a call that failed; 0 where the library has no kernel for the product
    const char* call = "";
  };
  /// Bytes that `multiply` needs at `workspace`.
  [[nodiscard]] virtual std::size_t workspace_for(const Gemm& product) = 0;
  [[nodiscard]] virtual Outcome multiply(const Gemm& product) = 0;
};

/// Null where the library is absent or does not start.
[[nodiscard]] std::unique_ptr<Blas> open_cublas();
/// Null also where it has no kernels for the architecture.
[[nodiscard]] std::unique_ptr<Blas> open_rocblas(const std::string& arch);

}  // namespace spiraltorch::rtc
