// cuBLASLt or rocBLAS: products of column-major matrices, by the definition.
#include <bit>
#include <cstdint>
#include <cstring>

#include "gpu.hpp"

namespace {

struct Layout {
  std::int64_t rows, cols, stride;
};

struct Factor {
  const float* values;
  Layout layout;
  bool is_transposed;
  bool is_tf32 = false;

  [[nodiscard]] std::int64_t rows() const { return is_transposed ? layout.cols : layout.rows; }
  [[nodiscard]] std::int64_t cols() const { return is_transposed ? layout.rows : layout.cols; }
  [[nodiscard]] double at(std::int64_t i, std::int64_t j) const {
    const float x = values[is_transposed ? j + i * layout.stride : i + j * layout.stride];
    return is_tf32 ? std::bit_cast<float>(std::bit_cast<std::uint32_t>(x) & ~0x1FFFU) : x;
  }
};

void check(void* stream, const float* values, const Layout& layout) {
  if (layout.stride < layout.rows) fake::forbidden("columns that overlap");
  fake::check_use(stream, values, static_cast<std::size_t>(4 * layout.stride * layout.cols));
}

void multiply(void* stream, float alpha, const Factor& a, const Factor& b, float beta, float* c,
              const Layout& of_c) {
  check(stream, a.values, a.layout);
  check(stream, b.values, b.layout);
  check(stream, c, of_c);
  if (a.rows() != of_c.rows || b.cols() != of_c.cols || a.cols() != b.rows()) {
    fake::forbidden("factors that do not fit");
  }
  if (fake::is_dry()) {
    return;
  }
  for (std::int64_t j = 0; j < of_c.cols; ++j) {
    for (std::int64_t i = 0; i < of_c.rows; ++i) {
      double sum = 0;
      for (std::int64_t k = 0; k < a.cols(); ++k) sum += a.at(i, k) * b.at(k, j);
      float& out = c[i + j * of_c.stride];
      out = static_cast<float>(alpha * sum + (beta == 0 ? 0.0 : beta * out));
    }
  }
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming,readability-function-size): as vendors have them
#ifdef FAKE_HIP
struct Handle {
  void* stream = nullptr;
  int atomics = 1;
};

CALL rocblas_create_handle(Handle** handle) {
  *handle = new Handle;
  return fake::failure(__func__);
}
CALL rocblas_set_stream(Handle* handle, void* stream) {
  handle->stream = stream;
  return 0;
}
CALL rocblas_set_atomics_mode(Handle* handle, int mode) {
  handle->atomics = mode;
  return 0;
}
CALL rocblas_sgemm(Handle* handle, int trans_a, int trans_b, int m, int n, int k,
                   const float* alpha, const float* a, int lda, const float* b, int ldb,
                   const float* beta, float* c, int ldc) {
  if (const int failed = fake::failure(__func__)) return failed;
  if (handle->atomics != 0) fake::forbidden("sums whose order may change");
  const auto factor = [](const float* values, int how, int rows, int cols, int stride) {
    return how == 111 ? Factor{values, {rows, cols, stride}, false}
                      : Factor{values, {cols, rows, stride}, true};
  };
  multiply(handle->stream, *alpha, factor(a, trans_a, m, k, lda), factor(b, trans_b, k, n, ldb),
           *beta, c, {m, n, ldc});
  return 0;
}
#else
struct Operation {
  bool is_tf32 = false;
  bool trans_a = false;
  bool trans_b = false;
};
constexpr std::size_t kWorkspace = 4096;

CALL cublasLtCreate(void** /*handle*/) { return fake::failure(__func__); }
CALL cublasLtMatmulPreferenceCreate(void** /*preference*/) { return 0; }
CALL cublasLtMatmulPreferenceSetAttribute(void*, int, const void*, std::size_t) { return 0; }
CALL cublasLtMatmulDescCreate(Operation** operation, int compute, int /*scale*/) {
  *operation = new Operation{compute == 77};
  return 0;
}
CALL cublasLtMatmulDescSetAttribute(Operation* operation, int which, const int* value,
                                    std::size_t) {
  (which == 3 ? operation->trans_a : operation->trans_b) = *value != 0;
  return 0;
}
CALL cublasLtMatmulDescDestroy(Operation* operation) {
  delete operation;
  return 0;
}
CALL cublasLtMatrixLayoutCreate(void** layout, int /*type*/, std::int64_t rows, std::int64_t cols,
                                std::int64_t stride) {
  *layout = new Layout{rows, cols, stride};
  return 0;
}
CALL cublasLtMatrixLayoutDestroy(void* layout) {
  delete static_cast<Layout*>(layout);
  return 0;
}
CALL cublasLtMatmulAlgoGetHeuristic(void*, void*, void*, void*, void*, void*, void*, int,
                                    char* choice, int* found) {
  std::memset(choice, 0, 96);
  std::memcpy(choice + 64, &kWorkspace, sizeof kWorkspace);
  *found = 1;
  return fake::failure(__func__);
}
CALL cublasLtMatmul(void*, const Operation* how, const float* alpha, const float* a, void* of_a,
                    const float* b, void* of_b, const float* beta, const float*, void*, float* d,
                    void* of_d, const void*, void* workspace, std::size_t, void* stream) {
  if (const int failed = fake::failure(__func__)) return failed;
  fake::check_use(stream, workspace, kWorkspace);
  std::memset(workspace, 0xFF, kWorkspace);
  multiply(stream, *alpha, {a, *static_cast<Layout*>(of_a), how->trans_a, how->is_tf32},
           {b, *static_cast<Layout*>(of_b), how->trans_b, how->is_tf32}, *beta, d,
           *static_cast<Layout*>(of_d));
  return 0;
}
#endif
// NOLINTEND(readability-identifier-naming,readability-function-size)
