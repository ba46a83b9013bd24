// Matrix products by rocBLAS, always in float32. Constants are those of rocblas-types.h.
#include <filesystem>

#include "backend/rtc/blas.hpp"
#include "runtime/library.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch::rtc {
namespace {

class Rocblas final : public Blas {
 public:
  bool start(const Library& library) {
    const auto create = library.function<int (*)(void**)>("rocblas_create_handle");
    set_stream_ = library.function<decltype(set_stream_)>("rocblas_set_stream");
    const auto set_atomics = library.function<int (*)(void*, int)>("rocblas_set_atomics_mode");
    multiply_ = library.function<decltype(multiply_)>("rocblas_sgemm");
    return create != nullptr && set_stream_ != nullptr && set_atomics != nullptr &&
           multiply_ != nullptr && create(&handle_) == 0 && set_atomics(handle_, kNoAtomics) == 0;
  }

  std::size_t workspace_for(const Gemm& /*product*/) override { return 0; }

  Outcome multiply(const Gemm& p) override {
    if (const int status = set_stream_(handle_, p.stream); status != 0) {
      return {false, status, "rocblas_set_stream"};
    }
    const float alpha = 1.0F;
    const float beta = p.accumulate ? 1.0F : 0.0F;
    const int status =
        multiply_(handle_, p.trans_a ? kTransposed : kAsItIs, p.trans_b ? kTransposed : kAsItIs,
                  p.m, p.n, p.k, &alpha, p.a, p.rows_of_a(), p.b, p.rows_of_b(), &beta, p.c, p.m);
    return {status == 0, status == kNotImplemented ? 0 : status, "rocblas_sgemm"};
  }

 private:
  static constexpr int kAsItIs = 111, kTransposed = 112, kNotImplemented = 2;
  static constexpr int kNoAtomics = 0;  // atomics would make sums non-deterministic

  int (*multiply_)(void* handle, int trans_a, int trans_b, int m, int n, int k, const float* alpha,
                   const void* a, int a_stride, const void* b, int b_stride, const float* beta,
                   void* c, int c_stride) = nullptr;
  int (*set_stream_)(void* handle, void* stream) = nullptr;
  void* handle_ = nullptr;
};

// rocBLAS aborts the process on an architecture for which it has no file, such as
// rocblas/library/TensileLibrary_lazy_gfx90a.dat. Debian adds a version folder to that path.
bool has_kernels_for(const Library& library, const std::string& arch) {
  namespace fs = std::filesystem;
  const std::string named = system::variable("ROCBLAS_TENSILE_LIBPATH").value_or("");
  const fs::path folder = named.empty() ? system::path_of(library.path).parent_path() / "rocblas"
                                        : system::path_of(named);
  std::error_code error;
  fs::recursive_directory_iterator file(folder, fs::directory_options::follow_directory_symlink,
                                        error);
  for (; !error && file != fs::recursive_directory_iterator(); file.increment(error)) {
    if (system::text_of(file->path().stem()).ends_with(arch)) return true;
  }
  return false;
}

}  // namespace

std::unique_ptr<Blas> open_rocblas(const std::string& arch) {
  const Library library = open_library("librocblas");
  auto blas = std::make_unique<Rocblas>();
  if (!library || !has_kernels_for(library, arch) || !blas->start(library)) return nullptr;
  return blas;
}

}  // namespace spiraltorch::rtc
