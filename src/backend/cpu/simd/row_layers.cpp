// Fused kernels of the layers that treat each point by itself.
#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <utility>
#include <vector>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/row_layers.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace row_loop {
namespace {

using detail::AttentionCall;
using detail::ExpmapCall;
using detail::LayerNormCall;
using detail::LiftCall;

// Checks

bool are_on_hyperboloid(FloatRows points, double kappa, double tolerance) {
  const auto offset = static_cast<float>(1.0 / kappa);
  const auto least = static_cast<float>((1 - tolerance) * (1 - tolerance));
  const auto most = static_cast<float>((1 + tolerance) * (1 + tolerance));
  const auto test = [=](std::int64_t first, std::int64_t count, float* failures) HWY_ATTR {
    TileColumn<float> times, squares;
    squared_norms(points.space(), first, count, squares.data());
    copy_times(points, first, count, times.data());
    each_vector<float>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats time = at.load(times.data());
      const Floats square = at.load(squares.data());
      const Floats ratio = time * magnitude(time) / (square + offset);
      const Floats is_off =
          where_at_most(least, ratio, where_at_most(ratio, most, 0.0F, 1.0F), 1.0F);
      *failures +=
          where_at_most(magnitude(time) + square, 0.0F, 0.0F, is_off).total();  // zero rows pass
    });
  };
  return sum_tiles<float>(points, 1, test)[0] == 0;
}

double largest_norm(FloatRows x) {
  const auto larger = [](float a, float b) { return std::isnan(b) || b > a ? b : a; };
  const std::int64_t block = block_rows(x.cols);
  std::vector<float> parts(static_cast<std::size_t>((x.rows + block - 1) / block));
  parallel_blocks(x.rows, block, [&](auto number, auto begin, auto end) HWY_ATTR {
    std::vector<float> squares(static_cast<std::size_t>(end - begin));
    squared_norms(x, begin, end - begin, squares.data());
    parts.data()[number] = std::accumulate(squares.begin(), squares.end(), 0.0F, larger);
  });
  return std::sqrt(std::accumulate(parts.begin(), parts.end(), 0.0F, larger));
}

// Points from their spatial coordinates s, with the time t = √(1/κ + ‖s‖²). Let `rate` be the
// gradient with respect to t, divided by t. It adds rate·s to the gradient with respect to s, and
// −rate/2κ to the gradient with respect to log κ.

// Calls `body(coordinates)`, where `coordinates` returns the spatial coordinates for a row and
// columns. Each kind of call gets its own branch-free loop. ReLU propagates NaN.
template <class Body>
HWY_INLINE auto with_coordinates(const LiftCall& call, const Body& body) {
  const std::vector<float> zeros(call.bias == nullptr ? static_cast<std::size_t>(call.space.cols)
                                                      : 0);
  const float* bias = call.bias == nullptr ? zeros.data() : call.bias;
  if (call.column != nullptr) {
    return body([call, bias](std::int64_t i, auto at) SPIRALTORCH_VECTOR_BODY {
      return fused(at.load(call.row), call.column[i], at.load(call.space.row(i)) + at.load(bias));
    });
  }
  const float least = call.relu ? 0.0F : -std::numeric_limits<float>::infinity();
  return body([space = call.space, bias, least](std::int64_t i, auto at) SPIRALTORCH_VECTOR_BODY {
    return at_least(at.load(space.row(i)) + at.load(bias), least);
  });
}

// Replaces the squared norms of spatial coordinates by the times.
HWY_INLINE void find_times(float* squares, std::int64_t count, double kappa) {
  each_vector<float>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    at.store(root(at.load(squares) + static_cast<float>(1 / kappa)), squares);
  });
}

void lift(const LiftCall& call, FloatRows points, FloatRows copy) {
  with_coordinates(call, [&](auto coordinates) HWY_ATTR {
    sum_tiles<float>(points, 0, [=](auto first, auto count, float* /*sums*/) HWY_ATTR {
      TileColumn<float> times;
      row_products<float, 1>(count, points.cols - 1, {times.data()},
                             [&](std::int64_t i, auto at, auto* square) SPIRALTORCH_VECTOR_BODY {
                               const Floats x = coordinates(first + i, at);
                               square->add(x, x);
                               at.store(x, points.row(first + i) + 1);
                             });
      find_times(times.data(), count, call.kappa);
      for (std::int64_t i = 0; i < count; ++i) {
        points.row(first + i)[0] = times.data()[i];
      }
      for (std::int64_t i = first; copy.data != nullptr && i < first + count; ++i) {
        scale_row(points.row(i) + 1, copy.cols, 1.0F, copy.row(i));
      }
    });
  });
}

// Sums the tile's spatial gradients `grad_space` into the gradients of the bias and of the row.
HWY_INLINE void add_column_sums(const LiftCall& call, FloatRows grad_space, std::int64_t first,
                                std::int64_t count, float* sums) {
  each_vector<float>(grad_space.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    Floats grad_bias = 0.0F;
    Floats grad_row = 0.0F;
    for (std::int64_t i = first; i < first + count; ++i) {
      const Floats grad_x = at.load(grad_space.row(i));
      grad_bias = grad_bias + grad_x;
      grad_row = call.column != nullptr ? fused(grad_x, call.column[i], grad_row) : grad_row;
    }
    at.add(grad_bias, sums);
    at.add(grad_row, sums + grad_space.cols);
  });
}

template <class Coordinates>
HWY_INLINE void lift_tile_gradient(const LiftCall& call, const Coordinates& coordinates,
                                   FloatRows grad_output, const detail::LiftGradients& out,
                                   std::pair<std::int64_t, std::int64_t> tile, float* sums) {
  const std::int64_t first = tile.first;
  const std::int64_t count = tile.second;
  const std::int64_t cols = call.space.cols;
  TileColumn<float> times, rates;
  row_products<float, 1>(count, cols, {times.data()},
                         [&](std::int64_t i, auto at, auto* square) SPIRALTORCH_VECTOR_BODY {
                           const Floats x = coordinates(first + i, at);
                           square->add(x, x);
                         });
  copy_times(grad_output, first, count, rates.data());
  find_times(times.data(), count, call.kappa);
  each_vector<float>(count, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Floats rate = at.only(at.load(rates.data()) / at.load(times.data()));
    at.store(rate, rates.data());
    sums[2 * cols] += rate.total();
  });

  // Comparisons with NaN are false, so without ReLU all gradients pass.
  const float least = call.relu ? 0.0F : std::numeric_limits<float>::quiet_NaN();
  for (std::int64_t i = first; i < first + count; ++i) {
    float* grad_space = spatial_gradient(out.grad_space, i, cols);
    const float rate = rates.data()[i - first];
    each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats x = coordinates(i, at);
      const Floats grad_x = fused(x, rate, at.load(grad_output.row(i) + 1));
      at.store(where_at_most(x, least, 0.0F, grad_x), grad_space);
    });
  }

  const FloatRows grad_space = out.grad_space.last(cols);
  if (call.bias != nullptr || call.column != nullptr) {
    add_column_sums(call, grad_space, first, count, sums);
  }
  if (call.column != nullptr) {
    row_products<float, 1>(count, cols, {out.grad_column + first},
                           [&](std::int64_t i, auto at, auto* product) SPIRALTORCH_VECTOR_BODY {
                             product->add(at.load(grad_space.row(first + i)), at.load(call.row));
                           });
  }
}

double lift_gradient(const LiftCall& call, FloatRows grad_output,
                     const detail::LiftGradients& out) {
  // The sums hold the bias's gradient, the row's gradient and the total of the rates.
  const std::int64_t cols = call.space.cols;
  const std::vector<double> sums = with_coordinates(call, [&](auto coordinates) HWY_ATTR {
    return sum_tiles<float>(
        grad_output, 2 * cols + 1, [=](auto first, auto count, float* to) HWY_ATTR {
          lift_tile_gradient(call, coordinates, grad_output, out, {first, count}, to);
        });
  });
  round_to(sums.data(), cols, out.grad_bias);
  round_to(sums.data() + cols, cols, out.grad_row);
  return sums.back() / (-2 * call.kappa);
}

// Layer normalisation

class NormalizedRow {
 public:
  HWY_INLINE NormalizedRow(const LayerNormCall& call, std::int64_t i)
      : x_(call.space.row(i)), weight_(call.weight), bias_(call.bias) {
    // Subtracting the first element keeps the mean accurate for a row with a large common offset.
    const std::int64_t cols = call.space.cols;
    Floats total = 0.0F;
    each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      total = total + at.only(at.load(x_) - x_[0]);
    });
    mean_ = x_[0] + total.total() / static_cast<float>(cols);

    Dot<float> squares;
    each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats centred = at.only(at.load(x_) - mean_);
      squares.add(centred, centred);
    });
    const float variance = squares.value() / static_cast<float>(cols);
    inverse_deviation_ = 1 / std::sqrt(variance + static_cast<float>(call.eps));
  }

  [[nodiscard]] float inverse_deviation() const { return inverse_deviation_; }

  template <class At>
  [[nodiscard]] HWY_INLINE Floats standardized(At at) const {
    return at.only((at.load(x_) - mean_) * inverse_deviation_);
  }
  template <class At>
  [[nodiscard]] HWY_INLINE Floats weighted(At at, Floats x) const {
    return weight_ != nullptr ? x * at.load(weight_) : x;
  }
  // The spatial coordinates of the result.
  template <class At>
  HWY_INLINE Floats operator()(At at) const {
    const Floats y = weighted(at, standardized(at));
    return bias_ != nullptr ? y + at.load(bias_) : y;
  }

 private:
  const float* x_;
  const float* weight_;
  const float* bias_;
  float mean_ = 0;
  float inverse_deviation_ = 1;
};

void layer_norm(const LayerNormCall& call, FloatRows points) {
  const auto offset = static_cast<float>(1.0 / call.kappa);
  each_row(points.rows, block_rows(points.cols), [=](std::int64_t i) HWY_ATTR {
    const NormalizedRow row(call, i);
    Dot<float> square;
    each_vector<float>(call.space.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats y = row(at);
      square.add(y, y);
      at.store(y, points.row(i) + 1);
    });
    points.row(i)[0] = std::sqrt(offset + square.value());
  });
}

double layer_norm_gradient(const LayerNormCall& call, FloatRows grad_output, FloatRows grad_space,
                           float* grad_weight, float* grad_bias) {
  const std::int64_t cols = call.space.cols;
  const auto offset = static_cast<float>(1.0 / call.kappa);
  const auto step = [=](std::int64_t i, float* sums) HWY_ATTR {
    const NormalizedRow row(call, i);
    const float* g = grad_output.row(i);
    Dot<float> square;
    each_vector<float>(cols,
                       [&](auto at) SPIRALTORCH_VECTOR_BODY { square.add(row(at), row(at)); });
    const float rate = g[0] / std::sqrt(offset + square.value());
    sums[2 * cols] += rate;

    // The gradients with respect to the weight, the bias and the standardised row.
    float* out = spatial_gradient(grad_space, i, cols);
    Floats total = 0.0F;
    Dot<float> along;
    each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats z = row.standardized(at);
      const Floats grad_y = fused(row(at), rate, at.load(g + 1));
      const Floats grad_z = row.weighted(at, grad_y);
      at.add(grad_y * z, sums);
      at.add(grad_y, sums + cols);
      at.store(grad_z, out);
      total = total + grad_z;
      along.add(grad_z, z);
    });

    // Standardising projects out the gradient's components along (1, …, 1) and along the result.
    const float mean = total.total() / static_cast<float>(cols);
    const float slope = -along.value() / static_cast<float>(cols);
    each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      const Floats rest = fused(row.standardized(at), slope, at.load(out) - mean);
      at.store(rest * row.inverse_deviation(), out);
    });
  };

  const auto sums = sum_rows<float>(grad_output.rows, block_rows(cols), 2 * cols + 1, step);
  round_to(sums.data(), cols, grad_weight);
  round_to(sums.data() + cols, cols, grad_bias);
  return sums.back() / (-2 * call.kappa);
}

// The exponential map of clipped features

// At curvature −1, a row maps to a point whose spatial norm is h(r), where h is sinh or tanh.
struct Ray {
  double norm = 0;       // norm of the features
  double factor = 1;     // scales the features to the spatial coordinates
  double time = 1;       // time coordinate on the hyperboloid
  double grad_root = 1;  // ∂log h/∂log √κ
  double grad_norm = 1;  // ∂log h/∂log norm
};

HWY_INLINE Ray ray_of(const ExpmapCall& call, std::int64_t i) {
  constexpr double kFarthest = 40.0;  // the library's maximum radius on the hyperboloid
  Ray ray{std::sqrt(squared_norm<double>(call.features.row(i), call.features.cols))};
  const double unit = std::sqrt(call.kappa);
  const double radius = unit * std::min(ray.norm, call.max_norm);
  if (radius != 0) {
    const double grown = std::expm1(std::min(radius, kFarthest));
    const double sinh = grown * (2 + grown) / (2 * (1 + grown));
    const double cosh = 1 + grown - sinh;
    const bool is_ball = call.rim > 0;
    const bool is_at_end = is_ball ? sinh > call.rim * cosh : radius > kFarthest;
    ray.factor = (is_ball ? std::min(sinh / cosh, call.rim) : sinh) / (unit * ray.norm);
    ray.time = cosh;
    ray.grad_root = is_at_end ? 0 : radius / sinh * (is_ball ? 1 / cosh : cosh);
    ray.grad_norm = ray.norm >= call.max_norm ? 0 : ray.grad_root;
  }
  ray.time /= unit;
  return ray;
}

void expmap(const ExpmapCall& call, FloatRows points) {
  const std::int64_t cols = call.features.cols;
  each_row(points.rows, block_rows(cols), [=](std::int64_t i) HWY_ATTR {
    const Ray ray = ray_of(call, i);
    points.row(i)[0] = static_cast<float>(ray.time);  // overwritten for points of the ball
    scale_row(call.features.row(i), cols, ray.factor, points.last(cols).row(i));
  });
}

double expmap_gradient(const ExpmapCall& call, FloatRows grad_output, FloatRows grad_features) {
  const std::int64_t cols = call.features.cols;
  const auto step = [=](std::int64_t i, double* grad_log_kappa) HWY_ATTR {
    const Ray ray = ray_of(call, i);
    const float* x = call.features.row(i);
    const float* g = grad_output.last(cols).row(i);
    Dot<double> product;
    each_vector<double>(
        cols, [&](auto at) SPIRALTORCH_VECTOR_BODY { product.add(at.load(g), at.load(x)); });

    // The gradient with respect to the logarithm of the spatial norm.
    const double rate = grad_output.cols > cols ? grad_output.row(i)[0] / ray.time : 0;
    const double square = ray.norm * ray.norm;
    const double grad_length = ray.factor * (product.value() + rate * ray.factor * square);
    *grad_log_kappa += (grad_length * (ray.grad_root - 1) - rate / call.kappa) / 2;

    const double radial = square == 0 ? 0 : grad_length * (ray.grad_norm - 1) / square;
    const double of_x = radial + rate * ray.factor * ray.factor;
    each_vector<double>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
      at.store(fused(at.load(x), of_x, at.load(g) * ray.factor), grad_features.row(i));
    });
  };
  return sum_rows<double>(grad_output.rows, block_rows(cols), 1, step)[0];
}

// The operands of attention. Each task handles whole sequences, whose rows are ordered by token.

std::int64_t block_sequences(const AttentionCall& call) {
  return std::max<std::int64_t>(1, block_rows(call.space.cols) / (call.tokens * call.heads));
}

void attention_rows(const AttentionCall& call, FloatRows result) {
  const std::int64_t cols = call.space.cols;
  const std::int64_t size = call.tokens * call.heads;
  const auto offset = static_cast<float>(1.0 / call.kappa);
  const auto factor = static_cast<float>(call.space_factor);
  each_row(result.rows / size, block_sequences(call), [=](std::int64_t sequence) HWY_ATTR {
    const std::int64_t begin = sequence * size;
    for (std::int64_t i = begin; i < begin + size; ++i) {
      const float* x = call.space.row(i);
      const float time = std::sqrt(offset + squared_norm<float>(x, cols));
      result.row(i)[0] = time * static_cast<float>(call.time_factor);
      scale_row(x, cols, factor, result.row(i) + 1);
    }

    // A token's rows are contiguous. The first token is processed last, because the others read it.
    for (std::int64_t token = call.tokens - 1; call.subtracts_first && token >= 0; --token) {
      float* rows = result.row(begin + token * call.heads);
      each_vector<float>(call.heads * result.cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        at.store(at.load(rows) - at.load(result.row(begin)), rows);
      });
    }
  });
}

// Returns the gradients with respect to the first token's points, which the forward pass subtracted
// from the points of every token.
std::vector<float> first_token_gradients(const AttentionCall& call, FloatRows grad_output,
                                         std::int64_t begin) {
  std::vector<float> found(static_cast<std::size_t>(call.heads * grad_output.cols));
  for (std::int64_t token = 1; token < call.tokens; ++token) {
    for (std::int64_t head = 0; head < call.heads; ++head) {
      const float* g = grad_output.row(begin + token * call.heads + head);
      float* to = found.data() + head * grad_output.cols;
      each_vector<float>(grad_output.cols,
                         [&](auto at) SPIRALTORCH_VECTOR_BODY { at.add(-at.load(g), to); });
    }
  }
  return found;
}

detail::ScalarGradients attention_rows_gradient(const AttentionCall& call, FloatRows grad_output,
                                                FloatRows grad_space) {
  const std::int64_t cols = call.space.cols;
  const std::int64_t size = call.tokens * call.heads;
  const auto offset = static_cast<float>(1.0 / call.kappa);
  const auto factor = static_cast<float>(call.space_factor);
  const auto step = [=](std::int64_t sequence, double* sums) HWY_ATTR {
    const std::int64_t begin = sequence * size;
    const std::vector<float> first = call.subtracts_first
                                         ? first_token_gradients(call, grad_output, begin)
                                         : std::vector<float>();
    for (std::int64_t i = 0; i < size; ++i) {
      const bool is_first = call.subtracts_first && i < call.heads;
      const float* g = is_first ? first.data() + i * grad_output.cols : grad_output.row(begin + i);
      const float* x = call.space.row(begin + i);
      const float time = std::sqrt(offset + squared_norm<float>(x, cols));
      const float rate = g[0] * static_cast<float>(call.time_factor) / time;

      float* out = grad_space.row(begin + i);
      Dot<float> product;
      each_vector<float>(cols, [&](auto at) SPIRALTORCH_VECTOR_BODY {
        const Floats grad_x = at.load(g + 1);
        product.add(grad_x, at.load(x));
        at.store(fused(at.load(x), rate, grad_x * factor), out);
      });
      sums[0] += rate;
      sums[1] += product.value() - g[0] * time;
    }
  };
  const auto sums = sum_rows<double>(grad_output.rows / size, block_sequences(call), 2, step);
  return {sums[0] / (-2 * call.kappa), sums[1]};
}

}  // namespace
}  // namespace row_loop

constexpr detail::RowLayerKernels kRowLayers{row_loop::are_on_hyperboloid,
                                             row_loop::largest_norm,
                                             row_loop::lift,
                                             row_loop::lift_gradient,
                                             row_loop::layer_norm,
                                             row_loop::layer_norm_gradient,
                                             row_loop::expmap,
                                             row_loop::expmap_gradient,
                                             row_loop::attention_rows,
                                             row_loop::attention_rows_gradient};

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch {

const detail::RowLayerKernels& detail::row_layer_kernels() {
  using namespace cpu;  // the list of SIMD versions assumes this namespace
  static constexpr SimdVersion<RowLayerKernels> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kRowLayers
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<RowLayerKernels>(kVersions);
}

}  // namespace spiraltorch
#endif
