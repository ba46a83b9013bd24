// Sliding windows over grids of points: their centroids, and the time coordinates of their
// concatenations. The include guard is per target, as in Highway's headers.
#if defined(SPIRALTORCH_SIMD_WINDOWS_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_WINDOWS_INL
#undef SPIRALTORCH_SIMD_WINDOWS_INL
#else
#define SPIRALTORCH_SIMD_WINDOWS_INL
#endif

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>
#include <vector>

#include "backend/cpu/simd/row_loop-inl.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop {

using detail::WindowAxis;
using detail::WindowCall;

inline std::int64_t grid_size(const WindowCall& call) {
  return call.axes[0].length * call.axes[1].length;
}
inline std::int64_t window_count(const WindowCall& call) {
  return call.axes[0].count() * call.axes[1].count();
}

/// Calls `body(number, sum)` for the grids in parallel, and returns the accumulated sum.
template <class Body>
double sum_grids(const WindowCall& call, const Body& body) {
  const std::int64_t size = grid_size(call);
  const std::int64_t block = std::max<std::int64_t>(1, block_rows(call.points.cols) / size);
  return sum_rows<double>(call.points.rows / size, block, 1, body)[0];
}

/// Calls `body(position)` for the positions of a window that are not padding.
template <class Body>
HWY_INLINE void each_position(const WindowAxis& axis, std::int64_t window, const Body& body) {
  std::int64_t position = window * axis.stride - axis.padding;
  for (std::int64_t k = 0; k < axis.size; ++k, position += axis.dilation) {
    if (position >= 0 && position < axis.length) {
      body(position);
    }
  }
}

/// Sums one value per point over each window of a grid. It adds whole lines first.
class WindowSums {
 public:
  explicit WindowSums(const WindowCall& call)
      : down_(call.axes[0]),
        across_(call.axes[1]),
        windows_(across_.count()),
        line_(static_cast<std::size_t>(across_.length + 2 * across_.padding)) {}

  /// Writes each window's sum of `values` to `sums`.
  HWY_INLINE void gather(const float* values, float* sums) {
    const std::int64_t length = across_.length;
    float* line = line_.data() + across_.padding;
    for (std::int64_t y = 0; y < down_.count(); ++y, sums += windows_) {
      std::fill_n(line, length, 0.0F);
      each_position(down_, y, [&](std::int64_t row) HWY_ATTR { add(values + row * length, line); });
      std::fill_n(sums, windows_, 0.0F);
      for (std::int64_t k = 0; k < across_.size; ++k) {
        const float* from = line_.data() + k * across_.dilation;
        for (std::int64_t x = 0; x < windows_; ++x) {
          sums[x] += from[x * across_.stride];
        }
      }
    }
  }

  /// Adds each window's number to the `values` of its points. This is the transpose of `gather`.
  HWY_INLINE void scatter(const float* sums, float* values) {
    const float* line = line_.data() + across_.padding;
    for (std::int64_t y = 0; y < down_.count(); ++y, sums += windows_) {
      std::fill(line_.begin(), line_.end(), 0.0F);
      for (std::int64_t x = 0; x < windows_; ++x) {
        float* to = line_.data() + x * across_.stride;
        for (std::int64_t k = 0; k < across_.size; ++k) {
          to[k * across_.dilation] += sums[x];
        }
      }
      each_position(down_, y,
                    [&](std::int64_t row) HWY_ATTR { add(line, values + row * across_.length); });
    }
  }

 private:
  HWY_INLINE void add(const float* from, float* to) const {
    each_vector<float>(across_.length,
                       [&](auto at) SPIRALTORCH_VECTOR_BODY { at.add(at.load(from), to); });
  }

  WindowAxis down_;
  WindowAxis across_;
  std::int64_t windows_;  // windows per line
  std::vector<float> line_;
};

/// The centroids of the windows of one grid.
class Centroids {
 public:
  HWY_INLINE Centroids(const WindowCall& call, const float* weights, std::int64_t number)
      : call_(call),
        size_(grid_size(call)),
        first_(number * size_),
        x_(call.points.space()),
        weights_(weights),
        unit_(1 / std::sqrt(call.kappa)),
        times_(static_cast<std::size_t>(size_)),
        total_(static_cast<std::size_t>(x_.cols)),
        indices_(static_cast<std::size_t>(std::min(size_, call.axes[0].size * call.axes[1].size))) {
    double* times = times_.data();
    squared_norms(x_, first_, size_, times);
    each_vector<double>(size_, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(root(at.load(times) + 1 / call.kappa), times);
    });
  }

  HWY_INLINE void write(FloatRows result, std::int64_t first_window) {
    each_window(first_window, [&](std::int64_t window) SPIRALTORCH_VECTOR_BODY {
      float* out = result.row(window);
      out[0] = static_cast<float>(time_ * unit_);
      each_vector<double>(x_.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        at.store(at.load(total_.data()) * (inverse_ * unit_), out + 1);
      });
    });
  }

  /// Returns the gradient with respect to log κ.
  HWY_INLINE double write_gradients(FloatRows grad_output, std::int64_t first_window,
                                    FloatRows grad_points, float* grad_weights) {
    std::fill_n(grad_points.row(first_), size_ * grad_points.cols, 0.0F);
    if (grad_weights != nullptr) {
      std::fill_n(grad_weights + first_, size_, 0.0F);
    }
    double grad_log_kappa = 0;
    each_window(first_window, [&](std::int64_t window) SPIRALTORCH_VECTOR_BODY {
      grad_log_kappa += add_gradients(grad_output.row(window), grad_points.space(), grad_weights);
    });
    return grad_log_kappa;
  }

 private:
  [[nodiscard]] double weight(std::int64_t i) const {
    return weights_ != nullptr ? weights_[first_ + i] : 1.0;
  }

  // Calls `body(window)` after finding each window's members and total.
  template <class Body>
  HWY_INLINE void each_window(std::int64_t window, const Body& body) {
    const auto& [down, across] = call_.axes;
    const std::int64_t length = across.length;
    const std::int64_t lines = down.count();
    const std::int64_t columns = across.count();
    for (std::int64_t y = 0; y < lines; ++y) {
      for (std::int64_t x = 0; x < columns; ++x) {
        std::int64_t* end = indices_.data();
        each_position(down, y, [&](std::int64_t row) {
          each_position(call_.axes[1], x,
                        [&](std::int64_t column) { *end++ = row * length + column; });
        });
        members_ = {indices_.data(), end};
        find_total();
        body(window++);
      }
    }
  }

  HWY_INLINE void find_total() {
    double time = 0;
    for (const std::int64_t i : members_) {
      time += weight(i) * times_.data()[i];
    }
    Dot<double> squares;
    each_vector<double>(x_.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      Wide total = 0.0;
      for (const std::int64_t i : members_) {
        total = fused(at.load(x_.row(first_ + i)), weight(i), total);
      }
      squares.add(total, total);
      at.store(total, total_.data());
    });
    const double square = squares.value();
    inverse_ = time == 0 ? 0 : inverse_length(time, square);
    time_ = std::sqrt(1 + inverse_ * inverse_ * square);
  }

  // Adds to the gradients of the window's points, and returns the gradient with respect to log κ.
  HWY_INLINE double add_gradients(const float* grad_output, FloatRows grad_space,
                                  float* grad_weights) {
    // The total is overwritten with its gradient.
    double* total = total_.data();
    Dot<double> product;
    each_vector<double>(x_.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      product.add(at.load(grad_output + 1), at.load(total));
    });
    const double along = product.value() * inverse_ + grad_output[0] * time_;
    const double scale = inverse_ * unit_;
    const double grad_time = (grad_output[0] - along * time_) * scale;
    each_vector<double>(x_.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(fused(at.load(total), along * inverse_, at.load(grad_output + 1)) * scale, total);
    });

    const std::int64_t cols = x_.cols;
    double rates = 0;
    for (const std::int64_t i : members_) {
      const double share = weight(i);
      const double rate = grad_time / times_.data()[i];
      const float* x = x_.row(first_ + i);
      float* out = grad_space.row(first_ + i);
      each_vector<double>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        at.store(fused(fused(at.load(x), rate, at.load(total)), share, at.load(out)), out);
      });
      if (grad_weights != nullptr) {
        const double grad_weight =
            std::inner_product(x, x + cols, total, grad_time * times_.data()[i]);
        grad_weights[first_ + i] += static_cast<float>(grad_weight);
      }
      rates += share * rate;
    }
    return -(along * unit_ + rates * unit_ * unit_) / 2;
  }

  WindowCall call_;
  std::int64_t size_;
  std::int64_t first_;
  FloatRows x_;
  const float* weights_;
  double unit_;  // 1/√κ
  std::vector<double> times_;
  std::vector<double> total_;
  std::vector<std::int64_t> indices_;
  std::span<const std::int64_t> members_;  // the points of the current window
  double time_ = 1;                        // the centroid's time at curvature −1
  double inverse_ = 1;                     // scales the total to the centroid at curvature −1
};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop
HWY_AFTER_NAMESPACE();

#endif
