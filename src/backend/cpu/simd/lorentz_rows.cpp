#include "backend/cpu/simd/lorentz_rows.hpp"

#include <algorithm>
#include <cmath>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/lorentz_rows.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/lorentz_maps-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

HWY_INLINE void store_narrow(W x, float* to) {
  hn::StoreU(hn::DemoteTo(Narrow(), x), Narrow(), to);
}

// The place of the product of rows i and k.
constexpr std::size_t product_index(std::size_t i, std::size_t k) {
  return std::max(i, k) * (std::max(i, k) + 1) / 2 + std::min(i, k);
}

// Works through transposed blocks of K operand rows. Results take the operands' places.
template <std::size_t K, bool kBackward>
class Sheet {
 public:
  explicit Sheet(const LorentzJob& job)
      : job_(job),
        info_(lorentz_info(job.op)),
        size_(block_rows(job.cols)),
        panel_(job.cols * size_),
        result_cols_(lorentz_result_cols(info_, job.cols - 1)),
        result_offset_(info_.result == LorentzResult::ball ? size_ : 0),
        has_difference_(info_.roles.starts_with("ab")),
        root_(std::sqrt(job.kappa)),
        unit_(job.op == LorentzOp::conformal_factor ? 1.0
              : job.op == LorentzOp::squared_dist   ? 1 / job.kappa
                                                    : 1 / root_),
        memory_(panel_memory(4 * panel_)) {}

  void run(std::int64_t begin, std::int64_t end, std::uint8_t* left) const {
    for (std::int64_t first = begin; first < end; first += size_) {
      const std::int64_t rows = std::min(size_, end - first);
      for (std::size_t k = 0; k < info_.roles.size(); ++k) {
        load_block(job_.in[k] + first * job_.stride[k], job_.stride[k], rows, cols_of(k), panel(k),
                   size_);
      }
      if constexpr (kBackward) {
        load_block(job_.g + first * job_.g_stride, job_.g_stride, rows, result_cols_,
                   panel(kGradient) + result_offset_, size_);
      }
      for (std::int64_t r = 0; r < rows; r += kWideLanes) {
        HWY_ALIGN double sizes[kWideLanes];
        hn::Store(compute(r), Wide(), sizes);
        for (std::int64_t i = 0; i < std::min(kWideLanes, rows - r); ++i) {
          left[first - begin + r + i] = sizes[i] <= 1 ? 0 : 1;
        }
      }
      if (!kBackward) store(panel(0) + result_offset_, result_cols_, first, rows, job_.value);
      for (std::size_t k = 0; k < job_.by.size(); ++k) {
        if (job_.by[k] != nullptr) store(panel(k), cols_of(k), first, rows, job_.by[k]);
      }
    }
  }

 private:
  static constexpr std::size_t kGradient = 3;  // its panel
  static constexpr std::size_t kProducts = K * (K + 1) / 2;
  static constexpr std::size_t kInputs = !kBackward ? 0 : K == 2 ? kProducts + 1 : kProducts;
  using Number = Jet<kInputs>;
  using Rows = std::array<W, K>;

  [[nodiscard]] float* panel(std::size_t k) const {
    return memory_ + static_cast<std::int64_t>(k) * panel_;
  }
  [[nodiscard]] std::int64_t cols_of(std::size_t k) const {
    return info_.roles[k] == 't' ? 1 : job_.cols;
  }
  void store(const float* from, std::int64_t cols, std::int64_t first, std::int64_t rows,
             float* to) const {
    if (cols == 1) return (void)std::copy_n(from, rows, to + first);
    transpose_to(from, size_, cols, rows, to + first * cols, cols);
  }
  [[nodiscard]] HWY_INLINE Rows load(std::int64_t at) const {
    Rows x;
    for (std::size_t k = 0; k < K; ++k) x[k] = load_wide(panel(k) + at);
    if constexpr (K > 1) {
      if (has_difference_) x[1] = x[1] - x[0];
    }
    return x;
  }
  [[nodiscard]] HWY_INLINE W load_t(std::int64_t r) const {
    if (job_.op == LorentzOp::geodesic) return load_wide(panel(2) + r);
    return job_.op == LorentzOp::egrad2rgrad ? set(root_) * load_wide(panel(1) + r) : set(0.0);
  }

  // The rows from r on. Returns their sizes, NaN where an operand is not finite.
  [[nodiscard]] W compute(std::int64_t r) const {
    std::array<W, kProducts> sums;
    for (W& sum : sums) sum = set(0.0);
    for (std::int64_t at = r + size_; at < panel_; at += size_) {
      const Rows x = load(at);
      for (std::size_t k = 0; k < K; ++k) {
        for (std::size_t i = 0; i <= k; ++i) {
          sums[product_index(i, k)] = hn::MulAdd(x[i], x[k], sums[product_index(i, k)]);
        }
      }
    }
    std::array<Number, kProducts + 1> products;
    W total = set(0.0);
    for (std::size_t p = 0; p <= kProducts; ++p) {
      products[p] = Number::input(p < kProducts ? set(job_.kappa) * sums[p] : load_t(r), p);
      total = total + hn::Abs(products[p].value);
    }
    const Combined<K, kInputs> result = combine(job_.op, products);
    if constexpr (kBackward) {
      put_gradients(result, r);
    } else {
      put_value(result, r);
    }
    return nan_where_not_finite(result.size, total);
  }

  HWY_INLINE void put_value(const Combined<K, kInputs>& result, std::int64_t r) const {
    store_narrow(set(unit_) * result.number.value, panel(0) + r);
    if (info_.result == LorentzResult::number) return;
    for (std::int64_t at = r + size_; at < panel_; at += size_) {
      const Rows x = load(at);
      W sum = result.on[0].value * x[0];
      for (std::size_t k = 1; k < K; ++k) sum = hn::MulAdd(result.on[k].value, x[k], sum);
      store_narrow(sum, panel(0) + at);
    }
  }

  // ⟨g, result⟩ as a function of the products.
  [[nodiscard]] HWY_INLINE Number objective(const Combined<K, kInputs>& result,
                                            std::int64_t r) const {
    const W g_number =
        info_.result == LorentzResult::ball ? set(0.0) : load_wide(panel(kGradient) + r);
    Number sum = result.number.chain(set(0.0), set(unit_) * g_number);
    if (info_.result == LorentzResult::number) return sum;
    Rows along;
    for (W& x : along) x = set(0.0);
    for (std::int64_t at = r + size_; at < panel_; at += size_) {
      const Rows x = load(at);
      const W g = load_wide(panel(kGradient) + at);
      for (std::size_t k = 0; k < K; ++k) along[k] = hn::MulAdd(g, x[k], along[k]);
    }
    for (std::size_t k = 0; k < K; ++k) sum = sum.chain(set(0.0), set(1.0), result.on[k], along[k]);
    return sum;
  }

  HWY_INLINE void put_gradients(const Combined<K, kInputs>& result, std::int64_t r) const {
    std::array<W, kInputs> slopes = objective(result, r).by;
    for (std::size_t p = 0; p < kProducts; ++p) slopes[p] = slopes[p] * set(job_.kappa);
    for (std::size_t k = 0; k < K; ++k) {
      slopes[product_index(k, k)] = slopes[product_index(k, k)] * set(2.0);
      store_narrow(set(0.0), panel(k) + r);  // time is not read
    }
    if (job_.op == LorentzOp::geodesic) store_narrow(slopes.back(), panel(2) + r);
    if (job_.op == LorentzOp::egrad2rgrad) store_narrow(set(root_) * slopes.back(), panel(1) + r);
    const bool has_row = info_.result != LorentzResult::number;
    for (std::int64_t at = r + size_; at < panel_; at += size_) {
      const Rows x = load(at);
      const W g = has_row ? load_wide(panel(kGradient) + at) : set(0.0);
      Rows by;
      for (std::size_t k = 0; k < K; ++k) {
        by[k] = result.on[k].value * g;
        for (std::size_t i = 0; i < K; ++i) {
          by[k] = hn::MulAdd(slopes[product_index(i, k)], x[i], by[k]);
        }
      }
      if constexpr (K > 1) {
        if (has_difference_) by[0] = by[0] - by[1];
      }
      for (std::size_t k = 0; k < K; ++k) store_narrow(by[k], panel(k) + at);
    }
  }

  const LorentzJob job_;
  const LorentzInfo info_;
  std::int64_t size_;   // rows of a block
  std::int64_t panel_;  // floats of an operand's block
  std::int64_t result_cols_;
  std::int64_t result_offset_;  // a row of the ball has no time
  bool has_difference_;
  double root_;  // √κ
  double unit_;  // of the number
  float* memory_;
};

template <std::size_t K>
void run_sheet(const LorentzJob& job, std::int64_t begin, std::int64_t end, std::uint8_t* left) {
  if (job.value != nullptr) return Sheet<K, false>(job).run(begin, end, left);
  Sheet<K, true>(job).run(begin, end, left);
}

void run_lorentz(const LorentzJob& job, std::int64_t begin, std::int64_t end, std::uint8_t* left) {
  if (job.op == LorentzOp::to_poincare_tangent || job.op == LorentzOp::from_poincare_tangent)
    return;
  if (job.op == LorentzOp::parallel_transport) return run_sheet<3>(job, begin, end, left);
  if (lorentz_has_plane(lorentz_info(job.op))) return run_sheet<2>(job, begin, end, left);
  run_sheet<1>(job, begin, end, left);
}

}  // namespace
const LorentzTable kLorentzRows{run_lorentz};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kLorentzRows
#define SPIRALTORCH_SIMD_GETTER lorentz_table
#include "backend/cpu/simd/getter.inc"
