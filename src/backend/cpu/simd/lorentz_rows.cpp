#include "backend/cpu/simd/lorentz_rows.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/base/interrupt.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/lorentz_rows.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/lorentz_maps-inl.hpp"
#include "hwy/highway.h"

// An operation's rows are x, its other operands, and the output gradient. Each row r after x is
// reduced to a = p·r − r_p·x, where p is x's largest coordinate (the pivot) and r_p is r's entry in
// that column. Products of two float32 are exact in double, so a multiple of x gives exactly 0.
// This matters because, towards the origin, a rounding error across the ray grows by e^2ρ. Since a
// is 0 in the pivot's column, it is never nearly parallel to x, so its inner products do not
// cancel.
HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::lorentz {
namespace {

constexpr std::size_t kMostRows = 4;
constexpr std::int64_t kLongRow = 24;    // from this width on, transposing costs more than it saves
constexpr std::int64_t kLongBlock = 16;  // long rows per block

// A number for each row of a block.
template <class T>
using Column = std::array<T, kMostBlockRows>;
// The coefficients of x, of each reduced row, and finally of the unreduced second row.
using Coefficients = std::array<Column<double>, kMostRows + 1>;

HWY_INLINE W load(const Column<double>& from, std::int64_t i) {
  return hn::LoadU(Wide(), from.data() + i);
}
HWY_INLINE void store(W x, Column<double>& to, std::int64_t i) {
  hn::StoreU(x, Wide(), to.data() + i);
}

// The intermediate results for a block of rows.
struct alignas(64) Block {
  std::array<Column<float>, kMostRows> pivot;         // p, then each r_p
  std::array<Column<double>, kMostRows> with_x;       // ⟨x, x⟩, then each ⟨x, a⟩
  std::array<Column<double>, kMostRows> with_second;  // products of the first a with each a
  Column<double> t, g_time;
  std::array<Coefficients, 3> on;  // one set for each output
  std::array<Column<double>, 3> time;
};

// Rows that are `stride` apart.
struct Strided {
  const float* data = nullptr;
  std::int64_t stride = 0;
};

// The passes over the columns of R rows. With kLong a vector holds several columns of one row, and
// the first vector overlaps the second. Otherwise it holds one column of several transposed rows.
template <std::size_t R, bool kLong>
struct Passes {
  using Rows = std::array<W, R>;

  std::array<Strided, kMostRows> from;
  std::int64_t rows, space;
  std::int64_t ahead;  // prefetch distance, in rows

  // Returns the offset of a row's second vector, the step between later vectors, and the end.
  [[nodiscard]] HWY_INLINE std::array<std::int64_t, 3> walk(std::int64_t lanes) const {
    if constexpr (kLong) return {(space - 1) % lanes + 1, lanes, space};
    return {kMostBlockRows, kMostBlockRows, space * kMostBlockRows};
  }
  [[nodiscard]] HWY_INLINE const float* row(std::size_t k, std::int64_t i) const {
    return from[k].data + (kLong ? i * from[k].stride : i);
  }
  [[nodiscard]] HWY_INLINE Rows pivots(const Block& block, std::int64_t i) const {
    Rows out;
    for (std::size_t k = 0; k < R; ++k) {
      const float* p = block.pivot[k].data() + i;
      out[k] = kLong ? set(*p) : load_wide(p);
    }
    return out;
  }
  [[nodiscard]] HWY_INLINE Rows reduced(const Rows& p, std::int64_t i, std::int64_t at) const {
    Rows a;
    a[0] = load_wide(row(0, i) + at);
    for (std::size_t k = 1; k < R; ++k) {
      a[k] = hn::NegMulAdd(p[k], a[0], p[0] * load_wide(row(k, i) + at));
    }
    return a;
  }
  static HWY_INLINE void store_sum(W sum, Column<double>& to, std::int64_t i) {
    if constexpr (!kLong) return store(sum, to, i);
    to[static_cast<std::size_t>(i)] = hn::GetLane(hn::SumOfLanes(Wide(), sum));
  }

  void find_pivots(Block& block) const {
    const hn::ScalableTag<float> d;
    constexpr auto kLanes = static_cast<std::int64_t>(hn::MaxLanes(d));
    const auto [second, step, end] = walk(kLanes);
    for (std::int64_t i = 0; i < rows; i += kLong ? 1 : kLanes) {
      auto largest = hn::Zero(d);
      std::array<decltype(largest), R> found;
      // For x = 0 the pivot defaults to 1.
      for (std::size_t k = 0; k < R; ++k) found[k] = hn::Set(d, k == 0 ? 1.0F : 0.0F);
      for (std::int64_t at = 0, next = second; at < end; at = next, next += step) {
        const auto size = hn::Abs(hn::LoadU(d, row(0, i) + at));
        const auto is_larger = size > largest;
        largest = hn::Max(size, largest);
        for (std::size_t k = 0; k < R; ++k) {
          found[k] = hn::IfThenElse(is_larger, hn::LoadU(d, row(k, i) + at), found[k]);
        }
      }
      if constexpr (kLong) {
        const auto lane = hn::FindFirstTrue(d, largest == hn::MaxOfLanes(d, largest));
        const auto index =
            hn::Set(hn::RebindToSigned<decltype(d)>(), lane < 0 ? 0 : static_cast<int>(lane));
        for (auto& p : found) p = hn::TableLookupLanes(p, hn::IndicesFromVec(d, index));
      }
      for (std::size_t k = 0; k < R; ++k) hn::StoreU(found[k], d, block.pivot[k].data() + i);
    }
  }

  void multiply(Block& block) const {
    if constexpr (R > 1) find_pivots(block);
    const auto [second, step, end] = walk(kWideLanes);
    const Mask is_new = hn::FirstN(Wide(), static_cast<std::size_t>(second));
    for (std::int64_t i = 0; i < rows; i += kLong ? 1 : kWideLanes) {
      const Rows p = pivots(block, i);
      Rows a = reduced(p, i, 0), with_x, with_second;
      for (std::size_t k = 0; k < R; ++k) {
        if constexpr (kLong) a[k] = hn::IfThenElseZero(is_new, a[k]);
        with_x[k] = a[0] * a[k];
        if (k > 0) with_second[k] = a[1] * a[k];
      }
      for (std::int64_t at = second; at < end; at += step) {
        a = reduced(p, i, at);
        // Prefetches the next block for `find_pivots`.
        for (std::size_t k = 0; kLong && k < R; ++k) __builtin_prefetch(row(k, i + ahead) + at);
        for (std::size_t k = 0; k < R; ++k) with_x[k] = hn::MulAdd(a[0], a[k], with_x[k]);
        for (std::size_t k = 1; k < R; ++k) with_second[k] = hn::MulAdd(a[1], a[k], with_second[k]);
      }
      for (std::size_t k = 0; k < R; ++k) store_sum(with_x[k], block.with_x[k], i);
      for (std::size_t k = 1; k < R; ++k) store_sum(with_second[k], block.with_second[k], i);
    }
  }

  void combine(const Block& block, const Coefficients& on, float* out, std::int64_t stride) const {
    const auto [second, step, end] = walk(kWideLanes);
    const Passes self = *this;  // stores could alias the members
    for (std::int64_t i = 0; i < self.rows; i += kLong ? 1 : kWideLanes) {
      const Rows p = pivots(block, i);
      std::array<W, R + 1> c;
      for (std::size_t k = 0; k <= R; ++k) {
        c[k] = kLong ? set(on[k][static_cast<std::size_t>(i)]) : load(on[k], i);
      }
      float* to = out + (kLong ? i * stride : i);
      for (std::int64_t at = 0, next = second; at < end; at = next, next += step) {
        const Rows a = self.reduced(p, i, at);
        if constexpr (kLong) __builtin_prefetch(to + self.ahead * stride + at, 1);
        W sum = c[0] * a[0];
        for (std::size_t k = 1; k < R; ++k) sum = hn::MulAdd(c[k], a[k], sum);
        if constexpr (R > 1) sum = hn::MulAdd(c[R], load_wide(self.row(1, i) + at), sum);
        hn::StoreU(hn::DemoteTo(Narrow(), sum), Narrow(), to + at);
      }
    }
  }
};

// Computes coefficients from the inner products of R rows, in the plane of the first two.
template <std::size_t R>
class Plane {
 public:
  // Loads the rows from i on.
  HWY_INLINE Plane(const Block& block, std::int64_t i)
      : i_(i),
        squares_(load(block.with_x[0], i)),
        length_(hn::Sqrt(squares_)),
        per_length_(inverse_of(length_)),
        per_pivot_(R > 1 ? 1.0 / load_wide(block.pivot[0].data() + i) : zero()),
        per_across_(zero()),
        gap_(zero()),
        across_squares_(zero()),
        left_{},
        parts_{Flat{}, Flat{}, Flat{}, Flat{}} {
    for (std::size_t k = 1; k < R; ++k) {
      const W p = load_wide(block.pivot[k].data() + i);
      left_[k] = load(block.with_x[k], i) * per_pivot_ * per_length_;
      const W across =
          load(block.with_second[k], i) * per_pivot_ * per_pivot_ - left_[1] * left_[k];
      parts_[k] = {left_[k] + p * per_pivot_ * length_, across * per_across_};
      if (k > 1) continue;
      gap_ = left_[1] + (p - load_wide(block.pivot[0].data() + i)) * per_pivot_ * length_;
      across_squares_ = hn::Max(across, zero());
      parts_[1].across = hn::Sqrt(across_squares_);
      per_across_ = inverse_of(parts_[1].across);
    }
  }

  [[nodiscard]] HWY_INLINE PlaneInput input(const LorentzJob& job, double root,
                                            const Block& block) const {
    PlaneInput in{.x = radius_of(root * length_, job.kappa * squares_),
                  .t = load(block.t, i_),
                  .length = root * length_,
                  .g_time = load(block.g_time, i_),
                  .g = parts_[R - 1]};
    if (job.info.op == LorentzOp::egrad2rgrad) in.t = root * in.t;
    const bool has_y = R > 1 && job.info.roles.starts_with("ab");
    in.v = scaled(parts_[has_y ? 2 : 1], set(root));
    if (!has_y) return in;
    const W along = parts_[1].along, squares = job.kappa * (along * along + across_squares_);
    const W length = hn::Sqrt(squares);
    in.y = radius_of(length, squares);
    in.ray = angle_of(scaled(parts_[1], set(root)), length);
    // Uses the difference of the rows, since the points may be close.
    in.more = pick(hn::And(in.x.is_inside(), in.y.is_inside()),
                   job.kappa * (gap_ * (along + length_) + across_squares_),
                   (in.y.sinh - in.x.sinh) * (in.y.sinh + in.x.sinh));
    return in;
  }

  // Writes the coefficients of scale·mix. The y and v of `mix` are in the units of the rows.
  HWY_INLINE void express(const Mix& mix, W scale, bool has_v, Coefficients& on) const {
    W along = mix.flat.along, across = mix.flat.across;
    for (std::size_t k = R - 1; k > 0; --k) {
      const W c = k == 1 ? across * per_across_ : k == 2 && has_v ? mix.v : mix.g;
      across = across - c * parts_[k].across;
      along = along - c * left_[k];
      store(scale * c * per_pivot_, on[k], i_);
    }
    store(scale * along * per_length_, on[0], i_);
    store(scale * mix.y, on[R], i_);
  }

 private:
  std::int64_t i_;
  W squares_, length_, per_length_;  // |x|², |x| and 1/|x|
  W per_pivot_;
  // Terms of the second row. Its component along x's ray exceeds that of x by `gap_`.
  W per_across_, gap_, across_squares_;
  std::array<W, kMostRows> left_;      // the component of a/p along x
  std::array<Flat, kMostRows> parts_;  // each row's coordinates in the plane
};

// Two points, for κ = 1 and after clipping, as y = a + c·x and y − x = a + gap·x. Their distance
// needs a third as many square roots and divisions as `Plane` does:
// cosh d − 1 = x₀y₀ − (1 + ⟨x,y⟩) = (|y − x|² + |x ∧ y|²)/(x₀y₀ + (1 + ⟨x,y⟩)).
struct Pair {
  HWY_INLINE Pair(double kappa, const Block& block, std::int64_t i) {
    const W p = load_wide(block.pivot[0].data() + i), q = load_wide(block.pivot[1].data() + i);
    per_p = 1.0 / p, c = q / p, gap = (q - p) * per_p;
    xx = kappa * load(block.with_x[0], i), xa = kappa * per_p * load(block.with_x[1], i);
    aa = kappa * per_p * per_p * load(block.with_second[1], i);
    yy = aa + c * (xa + xa + c * xx);
    one = nan_where_not_finite(set(1.0), xx + aa);
    if (!hn::AllFalse(Wide(), hn::Max(xx, yy) > set(kMargin * kMargin))) {
      of_x = margin_factor(hn::Sqrt(xx)), of_y = margin_factor(hn::Sqrt(yy));
      c = c * of_y / of_x;
      gap = pick(of_x == of_y, gap, c - set(1.0));
      xx = xx * of_x * of_x;
      xa = xa * of_x * of_y;
      aa = aa * of_y * of_y;
      yy = yy * of_y * of_y;
    }
    times = hn::Sqrt((1.0 + xx) * (1.0 + yy));
    const W rest = 1.0 + xa + c * xx;
    const W apart = aa + gap * (xa + xa + gap * xx) + (xx * aa - xa * xa);
    grown = pick(rest < zero(), times - rest, apart / (times + rest));
    sinh = hn::Sqrt(grown * (2.0 + grown));
  }

  [[nodiscard]] HWY_INLINE W distance() const { return one * hn::Log1p(Wide(), grown + sinh); }

  // The gradient of g·d is g(e·x − a)/sinh d with respect to x, and g(a − e·x)·x₀/(y₀ sinh d) with
  // respect to y, where e = y₀/x₀ − c. This difference cancels for c > 0, but y₀² − c²x₀² does not.
  HWY_INLINE void store_gradients(W g, Block& block, std::int64_t i) const {
    const W squares = aa + 2.0 * c * xa - gap * (1.0 + c), x_time = 1.0 + xx;
    const Mask cancels = c > zero();
    const W e =
        pick(cancels, squares, times - c * x_time) / pick(cancels, times + c * x_time, x_time);
    const W by_x = one * g * inverse_of(sinh), by_y = by_x * x_time / times;
    W x_along = e, y_along = e, y_across = set(1.0);
    if (!hn::AllTrue(Wide(), hn::Min(of_x, of_y) == set(1.0))) {
      // A clipped point has no gradient along its ray.
      const W radial = pick(of_y == set(1.0), zero(), (aa + c * xa - e * (xa + c * xx)) / yy);
      x_along = pick(of_x == set(1.0), e, xa / xx);
      y_along = e + radial * c, y_across = 1.0 - radial;
    }
    for (std::size_t k = 0; k < 2; ++k) store(0.0 * one, block.time[k], i);
    store(by_x * x_along * of_x * of_x, block.on[0][0], i);
    store(-by_x * per_p * of_x * of_y, block.on[0][1], i);
    store(-by_y * y_along * of_x * of_y, block.on[1][0], i);
    store(by_y * y_across * per_p * of_y * of_y, block.on[1][1], i);
  }

  W per_p = zero(), c = zero(), gap = zero();
  W xx = zero(), xa = zero(), aa = zero(), yy = zero();
  W one = zero();                      // NaN for rows that are not finite
  W of_x = set(1.0), of_y = set(1.0);  // the factors that clipped the points
  W times = zero();                    // x₀y₀
  W grown = zero(), sinh = zero();     // cosh d − 1 and sinh d
};

// Computes the distances or their squares, or the coefficients of their gradients.
void find_distances(double kappa, bool squared, bool gradients, std::int64_t rows, Block& block) {
  const double root = std::sqrt(kappa);
  for (std::int64_t i = 0; i < rows; i += kWideLanes) {
    const Pair pair(kappa, block, i);
    if (gradients) {
      const W slope = squared ? 2.0 * pair.distance() : set(root);
      pair.store_gradients(slope * load(block.g_time, i), block, i);
    } else {
      const W d = pair.distance();
      store(squared ? 1 / kappa * (d * d) : 1 / root * d, block.time[0], i);
    }
  }
}

template <std::size_t R>
void find_coefficients(const LorentzJob& job, std::int64_t rows, Block& block) {
  const LorentzOp op = job.info.op;
  const double root = std::sqrt(job.kappa);
  const double unit = op == LorentzOp::conformal_factor ? 1.0 : 1 / root;
  const bool has_v = op == LorentzOp::parallel_transport;
  const bool has_row = job.info.result != LorentzResult::number;
  if (R == 2 && !has_row) {
    return find_distances(job.kappa, op == LorentzOp::squared_dist, job.g != nullptr, rows, block);
  }
  for (std::int64_t i = 0; i < rows; i += kWideLanes) {
    const Plane<R> plane(block, i);
    const PlaneInput in = plane.input(job, root, block);
    W total = in.t;
    for (std::size_t k = 0; k < R; ++k) total = total + load(block.with_x[k], i);
    const W scale = nan_where_not_finite(set(unit), hn::Abs(total));
    if (job.g == nullptr) {
      Mix mix = value(job, in);
      mix.y = root * in.y.clamp * mix.y;
      mix.v = root * mix.v;
      if (has_row) plane.express(mix, scale, has_v, block.on[0]);
      store(scale * mix.time, block.time[0], i);
      continue;
    }
    Gradients by = gradients(job, in);
    for (std::size_t k = 0; k < job.info.roles.size(); ++k) {
      const W per_operand = job.info.roles[k] == 't' ? scale : root * scale;
      by[k].v = root * by[k].v;
      plane.express(by[k], per_operand, has_v, block.on[k]);
      store(per_operand * by[k].time, block.time[k], i);
    }
  }
}

// The columns of an output.
struct Output {
  float* data = nullptr;
  std::int64_t time = 0;  // 1 if it has a time coordinate or is a scalar
  std::int64_t cols = 0;
  std::int64_t stride = cols;
};

// The memory layout of a job's operands and outputs.
struct Layout {
  std::int64_t space = 0;
  std::size_t count = 0;                  // number of operand rows
  std::array<Strided, kMostRows> rows{};  // the operands' spatial coordinates
  Strided t, g_time;
  std::array<Output, 3> out{};
};

Layout layout_of(const LorentzJob& job) {
  const LorentzInfo& info = job.info;
  const std::int64_t time = info.timed ? 1 : 0;
  Layout layout{.space = job.cols - time, .t = {}, .g_time = {}};
  for (std::size_t k = 0; k < info.roles.size(); ++k) {
    const bool is_t = info.roles[k] == 't';
    if (is_t || (k == 1 && info.op == LorentzOp::egrad2rgrad))
      layout.t = {job.in[k], job.stride[k]};
    if (!is_t) layout.rows[layout.count++] = {job.in[k] + time, job.stride[k]};
    layout.out[k] = is_t ? Output{job.out[k], 1, 1} : Output{job.out[k], time, job.cols};
  }
  const Output result{job.out[0], info.result == LorentzResult::ball ? 0 : 1,
                      lorentz_result_cols(info, layout.space)};
  if (job.g == nullptr) {
    layout.out[0] = result;
    return layout;
  }
  if (result.time == 1) layout.g_time = {job.g, job.g_stride};
  if (result.cols > result.time) layout.rows[layout.count++] = {job.g + result.time, job.g_stride};
  return layout;
}

void gather(Strided from, std::int64_t first, std::int64_t rows, double* to) {
  if (from.data == nullptr) return;
  for (std::int64_t i = 0; i < rows; ++i) to[i] = from.data[(first + i) * from.stride];
}

void prefetch(const float* from, std::int64_t floats) {
  for (std::int64_t j = 0; j < floats; j += 16) __builtin_prefetch(from + j);
}

template <std::size_t R, bool kLong>
void run_blocks(const LorentzJob& job, const Layout& layout, std::int64_t begin, std::int64_t end) {
  constexpr std::int64_t kRows = kLong ? kLongBlock : kMostBlockRows;
  const std::int64_t space = layout.space, panel = kLong ? 0 : space * kRows;
  // The first of the R + 1 panels holds an output.
  float* const panels = panel_memory(std::int64_t{R + 1} * panel);
  Block block{};
  for (std::int64_t first = begin; first < end; first += kRows) {
    const std::int64_t rows = std::min(kRows, end - first);
    Passes<R, kLong> passes{layout.rows, rows, space, std::min(kRows, end - first - rows)};
    for (std::size_t k = 0; k < R; ++k) {
      auto& [from, stride] = passes.from[k];
      from += first * stride;
      if constexpr (kLong) continue;
      float* to = panels + static_cast<std::int64_t>(k + 1) * panel;
      if (stride != 0 || first == begin) load_block(from, stride, rows, space, to, kRows);
      prefetch(from + rows * stride, passes.ahead * stride);
      from = to;
    }
    gather(layout.t, first, rows, block.t.data());
    gather(layout.g_time, first, rows, block.g_time.data());
    passes.multiply(block);
    find_coefficients<R>(job, rows, block);
    for (std::size_t k = 0; k < layout.out.size(); ++k) {
      const auto [data, time, cols, stride] = layout.out[k];
      if (data == nullptr) continue;
      float* to = data + first * stride;
      if (!kLong && cols > time) prefetch(to + rows * stride, passes.ahead * stride);
      if (cols > time) passes.combine(block, block.on[k], kLong ? to + time : panels, stride);
      if (cols > time && !kLong) transpose_to(panels, kRows, space, rows, to + time, stride);
      const double* times = block.time[k].data();
      for (std::int64_t i = 0; i < rows * time; ++i) to[i * stride] = static_cast<float>(times[i]);
    }
  }
}

template <std::size_t R = 1>
void run(const LorentzJob& job, std::int64_t begin, std::int64_t end) {
  const Layout layout = layout_of(job);
  if constexpr (R < kMostRows) {
    if (layout.count > R) return run<R + 1>(job, begin, end);
  }
  if (layout.space >= kLongRow) return run_blocks<R, true>(job, layout, begin, end);
  run_blocks<R, false>(job, layout, begin, end);
}

// One row x against a transposed block of rows y, whose columns are `height` apart.
struct RowAndBlock {
  const double* x;
  const float* panel;
  std::int64_t space, rows, height;

  [[nodiscard]] HWY_INLINE W reduced(W p, W q, std::int64_t k, std::int64_t j) const {
    return hn::NegMulAdd(q, set(x[k]), p * load_wide(panel + k * height + j));
  }

  void multiply(Block& block) const {
    const double* pivot = std::max_element(
        x, x + space, [](double a, double b) { return std::abs(a) < std::abs(b); });
    const double squares = std::inner_product(x, x + space, x, 0.0);
    block.with_x[0].fill(squares);
    block.pivot[0].fill(squares == 0 ? 1.0F : static_cast<float>(*pivot));
    block.pivot[1].fill(0.0F);
    if (squares != 0) std::copy_n(panel + (pivot - x) * height, height, block.pivot[1].data());
    for (std::int64_t j = 0; j < rows; j += kWideLanes) {
      const W p = set(block.pivot[0][0]), q = load_wide(block.pivot[1].data() + j);
      W xa = zero(), aa = zero();
      for (std::int64_t k = 0; k < space; ++k) {
        const W a = reduced(p, q, k, j);
        xa = hn::MulAdd(set(x[k]), a, xa);
        aa = hn::MulAdd(a, a, aa);
      }
      store(xa, block.with_x[1], j);
      store(aa, block.with_second[1], j);
    }
  }

  // Adds the gradients with respect to y to `sums`, which has the panel's layout.
  void add_gradients(const Block& block, double* sums) const {
    const RowAndBlock self = *this;  // stores could alias the members
    for (std::int64_t j = 0; j < self.rows; j += kWideLanes) {
      const W p = set(block.pivot[0][0]), q = load_wide(block.pivot[1].data() + j);
      const W on_x = load(block.on[1][0], j), on_a = load(block.on[1][1], j);
      for (std::int64_t k = 0; k < self.space; ++k) {
        double* sum = sums + k * self.height + j;
        const W along = hn::MulAdd(on_x, set(self.x[k]), hn::LoadU(Wide(), sum));
        hn::StoreU(hn::MulAdd(on_a, self.reduced(p, q, k, j), along), Wide(), sum);
      }
    }
  }
};

void run_pairs(const LorentzPairs& job, std::int64_t begin, std::int64_t end) {
  const std::int64_t space = job.cols - 1, height = kMostBlockRows;
  const auto size = static_cast<std::size_t>(space * height);
  std::vector<float> panel(size);
  std::vector<double> x;
  Block block{};
  for (std::int64_t first = begin; first < end; first += height) {
    const std::int64_t rows = std::min(height, end - first);
    load_block(job.y + first * job.cols + 1, job.cols, rows, space, panel.data(), height);
    std::vector<double> sums(job.g == nullptr ? 0 : size);
    for (std::int64_t i = 0; i < job.x_rows; ++i) {
      if (i % 1024 == 0) check_interrupt();
      x.assign(job.x + i * job.cols + 1, job.x + (i + 1) * job.cols);
      const RowAndBlock pairs{x.data(), panel.data(), space, rows, height};
      const std::int64_t at = i * job.x_step + first * job.y_step;
      if (job.g != nullptr) gather({job.g + at, job.y_step}, 0, rows, block.g_time.data());
      pairs.multiply(block);
      find_distances(job.kappa, false, job.g != nullptr, rows, block);
      if (job.g != nullptr) pairs.add_gradients(block, sums.data());
      for (std::int64_t j = 0; job.g == nullptr && j < rows; ++j) {
        job.out[at + j * job.y_step] = static_cast<float>(block.time[0].data()[j]);
      }
    }
    for (std::int64_t j = 0; job.g != nullptr && j < rows; ++j) {
      float* to = job.out + (first + j) * job.cols;
      to[0] = std::isnan(sums.data()[j]) ? NAN : 0;
      for (std::int64_t k = 0; k < space; ++k)
        to[k + 1] = static_cast<float>(sums.data()[k * height + j]);
    }
  }
}

}  // namespace
}  // namespace spiraltorch::cpu::HWY_NAMESPACE::lorentz

namespace spiraltorch::cpu::HWY_NAMESPACE {
const LorentzTable kLorentzRows{lorentz::run<>, lorentz::run_pairs};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kLorentzRows
#define SPIRALTORCH_SIMD_GETTER lorentz_table
#include "backend/cpu/simd/getter.inc"
