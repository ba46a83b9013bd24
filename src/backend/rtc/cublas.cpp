// Matrix products by cuBLASLt. Constants and layouts are those of cublasLt.h, which the ABI fixes.
#include <array>
#include <map>
#include <tuple>

#include "backend/rtc/blas.hpp"
#include "runtime/library.hpp"

namespace spiraltorch::rtc {
namespace {

class CublasLt final : public Blas {
 public:
  bool start(const Library& library) {
    const auto take = [&]<class Function>(Function& function, const char* name) {
      function = library.function<Function>(name);
      return function != nullptr;
    };
    int (*create)(void**) = nullptr;
    int (*create_preference)(void**) = nullptr;
    Set prefer = nullptr;
    return take(create, "cublasLtCreate") &&
           take(create_preference, "cublasLtMatmulPreferenceCreate") &&
           take(prefer, "cublasLtMatmulPreferenceSetAttribute") &&
           take(create_operation_, "cublasLtMatmulDescCreate") &&
           take(set_operation_, "cublasLtMatmulDescSetAttribute") &&
           take(destroy_operation_, "cublasLtMatmulDescDestroy") &&
           take(create_layout_, "cublasLtMatrixLayoutCreate") &&
           take(destroy_layout_, "cublasLtMatrixLayoutDestroy") &&
           take(choose_, "cublasLtMatmulAlgoGetHeuristic") && take(multiply_, "cublasLtMatmul") &&
           create(&handle_) == 0 && create_preference(&preference_) == 0 &&
           prefer(preference_, kWorkspaceLimit, &kMostWorkspace, sizeof kMostWorkspace) == 0;
  }

  std::size_t workspace_for(const Gemm& product) override {
    const Way& way = way_of(product);
    return way.exists ? way.choice.workspace : 0;
  }

  Outcome multiply(const Gemm& product) override {
    const Way& way = way_of(product);
    if (!way.exists) return {};
    const float alpha = 1.0F;
    const float beta = product.accumulate ? 1.0F : 0.0F;
    const int status = multiply_(handle_, way.operation.get(), &alpha, product.a, way.a.get(),
                                 product.b, way.b.get(), &beta, product.c, way.c.get(), product.c,
                                 way.c.get(), way.choice.algorithm.data(), product.workspace,
                                 way.choice.workspace, product.stream);
    return {status == 0, status, "cublasLtMatmul"};
  }

 private:
  static constexpr int kReal32 = 0, kCompute32 = 68, kComputeTf32 = 77;
  static constexpr int kTransA = 3, kTransB = 4, kWorkspaceLimit = 1;
  static constexpr std::uint64_t kMostWorkspace = 32U << 20U;  // NVIDIA's advice from Hopper on
  static constexpr std::size_t kMostWays = 1024;

  using Set = int (*)(void* object, int attribute, const void* value, std::size_t bytes);
  using Object = std::shared_ptr<void>;
  struct Choice {
    std::array<std::uint64_t, 8> algorithm{};
    std::size_t workspace = 0;
    int state = 0;
    float waves = 0;
    std::array<int, 4> reserved{};
  };
  struct Way {
    Object operation{}, a{}, b{}, c{};
    Choice choice{};
    bool exists = false;
  };

  [[nodiscard]] Object layout(std::int32_t rows, std::int32_t cols) const {
    void* made = nullptr;
    const int status = create_layout_(&made, kReal32, static_cast<std::uint64_t>(rows),
                                      static_cast<std::uint64_t>(cols), rows);
    return status == 0 ? Object(made, destroy_layout_) : nullptr;
  }

  // Takes the library's first heuristic choice. Choosing by timing would not be deterministic.
  [[nodiscard]] Way find_way(const Gemm& p) const {
    void* operation = nullptr;
    if (create_operation_(&operation, p.tf32 ? kComputeTf32 : kCompute32, kReal32) != 0) return {};
    Way way{Object(operation, destroy_operation_), layout(p.rows_of_a(), p.trans_a ? p.m : p.k),
            layout(p.rows_of_b(), p.trans_b ? p.k : p.n), layout(p.m, p.n)};
    const auto turn = [&](int which, bool transposed) {
      const std::int32_t value = transposed ? 1 : 0;
      return set_operation_(operation, which, &value, sizeof value) == 0;
    };
    int found = 0;
    way.exists = way.a && way.b && way.c && turn(kTransA, p.trans_a) && turn(kTransB, p.trans_b) &&
                 choose_(handle_, operation, way.a.get(), way.b.get(), way.c.get(), way.c.get(),
                         preference_, 1, &way.choice, &found) == 0 &&
                 found > 0 && way.choice.state == 0;
    return way;
  }

  const Way& way_of(const Gemm& p) {
    const std::tuple key(p.m, p.n, p.k, p.trans_a, p.trans_b, p.tf32);
    if (const auto known = ways_.find(key); known != ways_.end()) return known->second;
    if (ways_.size() == kMostWays) ways_.clear();
    return ways_.emplace(key, find_way(p)).first->second;
  }

  int (*create_operation_)(void** operation, int compute, int scale) = nullptr;
  Set set_operation_ = nullptr;
  int (*destroy_operation_)(void* operation) = nullptr;
  int (*create_layout_)(void** layout, int type, std::uint64_t rows, std::uint64_t cols,
                        std::int64_t stride) = nullptr;
  int (*destroy_layout_)(void* layout) = nullptr;
  int (*choose_)(void* handle, void* operation, void* a, void* b, void* c, void* d,
                 void* preference, int wanted, void* choices, int* found) = nullptr;
  int (*multiply_)(void* handle, void* operation, const void* alpha, const void* a, void* a_layout,
                   const void* b, void* b_layout, const void* beta, const void* c, void* c_layout,
                   void* d, void* d_layout, const void* algorithm, void* workspace,
                   std::size_t bytes, void* stream) = nullptr;
  void* handle_ = nullptr;
  void* preference_ = nullptr;
  std::map<std::tuple<std::int32_t, std::int32_t, std::int32_t, bool, bool, bool>, Way> ways_;
};

}  // namespace

std::unique_ptr<Blas> open_cublas() {
  auto blas = std::make_unique<CublasLt>();
  if (!blas->start(open_library("libcublasLt"))) return nullptr;
  return blas;
}

}  // namespace spiraltorch::rtc
