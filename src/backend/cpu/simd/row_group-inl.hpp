// Lets one kernel vectorise along wide rows and across narrow ones. The include guard is per
// target, as in Highway's headers.
#if defined(SPIRALTORCH_SIMD_ROW_GROUP_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_ROW_GROUP_INL
#undef SPIRALTORCH_SIMD_ROW_GROUP_INL
#else
#define SPIRALTORCH_SIMD_ROW_GROUP_INL
#endif

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/rows.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {

constexpr std::int64_t kLanes = 2 * kWideLanes;
constexpr std::int64_t kMostAcross = 32;  // widest row that is vectorised across rows

/// As many doubles as a vector has floats.
struct Doubles {
  W low, high;
  HWY_INLINE Doubles(W first, W second) : low(first), high(second) {}
  // NOLINTNEXTLINE(google-explicit-constructor): numbers take part in formulas
  HWY_INLINE Doubles(double x) : low(hn::Set(Wide(), x)), high(low) {}
};

/// Applies f to the low halves and to the high halves.
#define SPIRALTORCH_HALVES(f, a, b) Doubles(f((a).low, (b).low), f((a).high, (b).high))
HWY_INLINE Doubles operator+(Doubles a, Doubles b) { return SPIRALTORCH_HALVES(hn::Add, a, b); }
HWY_INLINE Doubles operator-(Doubles a, Doubles b) { return SPIRALTORCH_HALVES(hn::Sub, a, b); }
HWY_INLINE Doubles operator*(Doubles a, Doubles b) { return SPIRALTORCH_HALVES(hn::Mul, a, b); }
HWY_INLINE Doubles operator/(Doubles a, Doubles b) { return SPIRALTORCH_HALVES(hn::Div, a, b); }
HWY_INLINE Doubles larger(Doubles a, Doubles b) { return SPIRALTORCH_HALVES(hn::Max, a, b); }
#undef SPIRALTORCH_HALVES
HWY_INLINE Doubles fused(Doubles a, Doubles b, Doubles c) {
  return {hn::MulAdd(a.low, b.low, c.low), hn::MulAdd(a.high, b.high, c.high)};
}
HWY_INLINE Doubles root(Doubles a) { return {hn::Sqrt(a.low), hn::Sqrt(a.high)}; }
/// Returns `yes` where a ≤ b and `no` elsewhere, including where a or b is NaN.
HWY_INLINE Doubles where_at_most(Doubles a, Doubles b, Doubles yes, Doubles no) {
  return {hn::IfThenElse(hn::Le(a.low, b.low), yes.low, no.low),
          hn::IfThenElse(hn::Le(a.high, b.high), yes.high, no.high)};
}

HWY_INLINE Doubles load(const float* from) {
  return {load_wide(from), load_wide(from + kWideLanes)};
}
HWY_INLINE Doubles load(const double* from) {
  return {hn::LoadU(Wide(), from), hn::LoadU(Wide(), from + kWideLanes)};
}
HWY_INLINE void store(Doubles x, double* to) {
  hn::StoreU(x.low, Wide(), to);
  hn::StoreU(x.high, Wide(), to + kWideLanes);
}
HWY_INLINE void store(Doubles x, float* to) {
#if HWY_TARGET == HWY_SCALAR || HWY_TARGET == HWY_EMU128  // DemoteTo makes infinity finite here
  std::array<double, kLanes> each{};
  store(x, each.data());
  std::ranges::transform(each, to, [](double v) { return static_cast<float>(v); });
#else
  hn::StoreU(hn::DemoteTo(Narrow(), x.low), Narrow(), to);
  hn::StoreU(hn::DemoteTo(Narrow(), x.high), Narrow(), to + kWideLanes);
#endif
}

/// A group of whole vectors, at offsets 0, kLanes, … `size` from each pointer. When vectorising
/// along a row they hold that row, padded. Across rows, vector j holds column j of kLanes rows.
struct RowGroup {
  bool across;
  std::int64_t size;
  const float *x, *other, *weight, *bias;
  float* out;
  double* results;  ///< one for each lane; along a row they are equal

  /// These functions give each lane a value of its whole row: the sum, the maximum, or x's first
  /// element.
  [[nodiscard]] HWY_INLINE Doubles total(Doubles v) const {
    return across ? v : hn::GetLane(hn::SumOfLanes(Wide(), hn::Add(v.low, v.high)));
  }
  [[nodiscard]] HWY_INLINE Doubles largest(Doubles v) const {
    return across ? v : hn::GetLane(hn::MaxOfLanes(Wide(), hn::Max(v.low, v.high)));
  }
  [[nodiscard]] HWY_INLINE Doubles first() const { return across ? load(x) : double{*x}; }
};

/// Packs a job's rows into groups, and unpacks their results.
class RowWalk {
 public:
  /// When vectorising along a row, x's last vector is padded with `pad`, or by default with x's
  /// first element. Other operands are padded with zeros.
  RowWalk(const RowJob& job, std::optional<float> pad)
      : job_(job),
        pad_(pad),
        across_(job.cols <= kMostAcross),
        height_(across_ ? kLanes : 1),
        size_(across_ ? job.cols * kLanes : (job.cols + kLanes - 1) / kLanes * kLanes),
        in_place_(!across_ && size_ == job.cols),
        batch_(across_ ? 4 : 1),
        panels_((3 * batch_ + 2) * size_) {}

  /// The number of floats, and of rows, in a group.
  [[nodiscard]] std::int64_t size() const { return size_; }
  [[nodiscard]] std::int64_t height() const { return height_; }

  /// Calls kernel(group) for each group. Several groups are transposed at a time, so that a group's
  /// stores have finished when it is read.
  template <class Kernel>
  HWY_INLINE void each(Kernel kernel) {
    const float* weight = bring(job_.weight, 0, 1, panel(3), 0.0F);
    const float* bias = bring(job_.bias, 0, 1, panel(3) + size_, 0.0F);
    std::array<double, 4 * kLanes> results{};

    // This loop takes no `part` of the job, because copying that struct stalls each row.
    for (std::int64_t first = 0; first < job_.rows; first += batch_ * height_) {
      const std::int64_t rows = std::min(job_.rows - first, batch_ * height_);
      const float* own_x = from_row(job_.x, first);
      float* own_out = from_row(job_.out, first);
      const float* x = bring(own_x, job_.cols, rows, panel(0), pad_.value_or(*own_x));
      const float* other = bring(from_row(job_.other, first), job_.cols, rows, panel(1), 0.0F);
      float* out = in_place_ && own_out != nullptr ? own_out : panel(2);
      for (std::int64_t row = 0, at = 0; row < rows; row += height_, at += size_) {
        kernel(RowGroup{across_, size_, x + at, other + at, weight, bias, out + at,
                        &results[0] + row});
      }
      if (job_.results != nullptr) std::copy_n(results.begin(), rows, job_.results + first);
      if (own_out != nullptr && !in_place_) return_rows(out, rows, own_out);
    }
  }

 private:
  float* panel(std::int64_t number) { return panels_.get() + number * batch_ * size_; }

  template <class T>
  T* from_row(T* matrix, std::int64_t row) const {
    return matrix != nullptr ? matrix + row * job_.cols : nullptr;
  }

  const float* bring(const float* from, std::int64_t stride, std::int64_t rows, float* to,
                     float pad) const {
    const std::int64_t cols = job_.cols;
    if (from == nullptr || in_place_) return from == nullptr ? to : from;
    if (!across_) std::fill(std::copy_n(from, cols, to), to + size_, pad);
    for (std::int64_t row = 0; across_ && row < rows; row += kLanes) {
      load_block(from + row * stride, stride, std::min(kLanes, rows - row), cols, to + row * cols,
                 kLanes);
    }
    return to;
  }

  void return_rows(const float* from, std::int64_t rows, float* to) const {
    const std::int64_t cols = job_.cols;
    if (!across_) std::copy_n(from, cols, to);
    for (std::int64_t row = 0; across_ && row < rows; row += kLanes) {
      // NOLINTNEXTLINE(readability-suspicious-call-argument): the panel is the transposed matrix
      transpose_to(from + row * cols, kLanes, cols, std::min(kLanes, rows - row), to + row * cols,
                   cols);
    }
  }

  RowJob job_;
  std::optional<float> pad_;
  bool across_;
  std::int64_t height_;  // rows per group
  std::int64_t size_;
  bool in_place_;
  std::int64_t batch_;  // groups that are transposed at a time
  Temporary panels_;
};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
