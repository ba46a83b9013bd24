#include "backend/cpu/pair_distances.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/matmul.hpp"
#include "backend/cpu/simd/lorentz_rows.hpp"
#include "backend/cpu/simd/pair_distances.hpp"
#include "backend/means.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kLeastRows = 24;  // of both sets; with fewer, preparing them costs too much
constexpr std::int64_t kLeastDim = 16;
constexpr std::int64_t kBlockRows = 96;    // of x: one task
constexpr std::int64_t kChunkRows = 2048;  // of y: what is packed at a time
constexpr double kFarthestSquare = 1e33;  // κ‖x‖² of the hyperboloid, a little before kLorentzMax
// In the ball a point of the hyperboloid is rounded to double. A difference whose square is below
// this fraction of the point's has fewer than nine digits.
constexpr double kResolution = 1e-14;

std::int64_t padded_count(std::int64_t count) {
  return (count + kPairPadding - 1) / kPairPadding * kPairPadding;
}

// ⟨a, b⟩ in double, in several sums that the compiler keeps in vectors.
double inner_product(const double* a, const float* b, std::int64_t count) {
  std::array<double, 8> sums{};
  std::int64_t j = 0;
  for (; j + 8 <= count; j += 8) {
    for (std::int64_t k = 0; k < 8; ++k) sums.data()[k] += a[j + k] * b[j + k];
  }
  double total = 0.0;
  for (; j < count; ++j) total += a[j] * b[j];
  for (const double sum : sums) total += sum;
  return total;
}

// How a row x becomes the point p = factor·x of the unit ball. A gradient g by p and h by
// −log(1 − ‖p‖²) is the gradient factor·g + (bend·⟨g, x⟩ + stretch·h)·x by the row.
struct Embedding {
  double factor = 0.0;
  double inverse_gap = 0.0;
  double bend = 0.0;
  double stretch = 0.0;
};

Embedding embedding_of(double square, const PointSets& sets) {
  const double kappa = sets.kappa;
  const double root = std::sqrt(kappa);
  if (!sets.rim) {
    const double time = std::sqrt(1.0 + kappa * square);
    const double stretch = kappa / (time * (1.0 + time));
    return {root / (1.0 + time), (1.0 + time) / 2, -stretch * root / (1.0 + time), stretch};
  }
  const double clip = means::ball_clamp_factor(std::sqrt(kappa * square), *sets.rim);
  const double inverse_gap = 1.0 / (1.0 - kappa * square * clip * clip);
  if (clip == 1.0) return {root, inverse_gap, 0.0, 2.0 * kappa * inverse_gap};
  return {root * clip, inverse_gap, -root * clip / square, 0.0};
}

// One of the two sets.
class PointSet {
 public:
  PointSet(const KernelOperand& x, const PointSets& sets)
      : data_(data<const float>(x)),
        cols_(x.cols),
        dim_(sets.rim ? x.cols : x.cols - 1),
        mean_(static_cast<std::size_t>(dim_)) {
    embeddings_.reserve(static_cast<std::size_t>(x.rows));
    for (std::int64_t i = 0; i < x.rows && is_regular_; ++i) {
      const double square = pair_table().squared_norm({space(i), 1.0, dim_});
      is_regular_ = sets.rim ? std::isfinite(square) : sets.kappa * square < kFarthestSquare;
      embeddings_.push_back(embedding_of(square, sets));
      const double weight = embeddings_.back().factor / static_cast<double>(x.rows);
      pair_table().add({space(i), weight, dim_}, mean_.data());
    }
  }

  [[nodiscard]] bool is_regular() const { return is_regular_; }
  [[nodiscard]] std::int64_t dim() const { return dim_; }
  [[nodiscard]] const float* row(std::int64_t i) const { return data_ + i * cols_; }
  [[nodiscard]] const float* space(std::int64_t i) const { return row(i) + (cols_ - dim_); }
  [[nodiscard]] const Embedding& embedding(std::int64_t i) const { return embeddings_.data()[i]; }
  [[nodiscard]] ScaledRow point(std::int64_t i) const {
    return {space(i), embedding(i).factor, dim_};
  }
  [[nodiscard]] const std::vector<double>& mean() const { return mean_; }

 private:
  const float* data_;
  std::int64_t cols_, dim_;
  std::vector<double> mean_;  // in the unit ball
  std::vector<Embedding> embeddings_;
  bool is_regular_ = true;
};

// Rows [first, first + count) of a set in the unit ball, minus a centre, and rows of padding.
struct Panel {
  Panel(const PointSet& set, std::int64_t begin, std::int64_t end, const double* centre)
      : first(begin),
        count(end - begin),
        centred(padded_count(count) * set.dim()),
        squares(static_cast<std::size_t>(padded_count(count))),
        inverse_gaps(squares.size(), 1.0) {
    const std::int64_t dim = set.dim();
    for (std::int64_t i = 0; i < count; ++i) {
      float* moved = centred.get() + i * dim;
      pair_table().move(set.point(first + i), centre, moved);
      squares.data()[i] = pair_table().squared_norm({moved, 1.0, dim});
      inverse_gaps.data()[i] = set.embedding(first + i).inverse_gap;
    }
    std::fill(centred.get() + count * dim, centred.get() + padded_count(count) * dim, 0.0F);
  }

  std::int64_t first, count;
  Temporary centred;
  std::vector<double> squares;  // of the centred rows
  std::vector<double> inverse_gaps;
};

// A block of x against a chunk of y.
class Tile {
 public:
  Tile(const PointSets& sets, const std::array<PointSet, 2>& points, const Panel& x, const Panel& y)
      : sets_(sets),
        points_(points),
        x_(x),
        y_(y),
        dim_(points[0].dim()),
        stride_(padded_count(y.count)),
        unit_(1.0 / std::sqrt(sets.kappa)),
        products_(x.count * stride_) {}

  void multiply(const PackedMatrix& transposed_y) {
    transposed_y.multiply(x_.centred.get(), x_.count, nullptr, products_.get());
  }

  void write_distances(float* out) {
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const PairRow pairs = pairs_of(i);
      table_.distances(pairs, unit_);
      for (const std::int64_t j : close_) pairs.products[j] = close_distance(i, j);
      std::copy_n(pairs.products, y_.count, out + (x_.first + i) * sets_.y.rows + y_.first);
    }
  }

  // The gradient by p is Σ w·(p − q) over the others q, so a second product gives it. Without the
  // distances as the second of `matrices`, `multiply` comes first.
  void add_gradient(std::span<const KernelOperand> matrices, const PackedMatrix& y, float* out) {
    const bool has_distances = matrices.size() > 1;
    const Temporary arriving(x_.count * stride_);
    copy_part(matrices[0], arriving.get());
    if (has_distances) copy_part(matrices[1], products_.get());

    // The weights w, and the gradients of close pairs.
    std::vector<double> by_points(static_cast<std::size_t>(x_.count * dim_));
    std::vector<PairSums> sums;
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const float* g = arriving.get() + i * stride_;
      PairSums& sum =
          sums.emplace_back(has_distances ? table_.weights_from_distances(pairs_of(i), g, unit_)
                                          : table_.weights(pairs_of(i), g));
      for (const std::int64_t j : close_) {
        sum.slopes += add_close_gradient({i, j}, g[j], by_points.data() + i * dim_, out);
      }
    }

    // The sums over all other pairs.
    const Temporary pulls(x_.count * dim_);
    y.multiply(products_.get(), x_.count, nullptr, pulls.get());
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const PairSums sum = sums.data()[i];
      const float* moved = x_.centred.get() + i * dim_;
      const float* pull = pulls.get() + i * dim_;
      double* by_point = by_points.data() + i * dim_;
      for (std::int64_t j = 0; j < dim_; ++j) by_point[j] += sum.weights * moved[j] - pull[j];
      add_by_row(x_.first + i, by_point, sum.slopes, out);
    }
  }

 private:
  struct Pair {
    std::int64_t i, j;
  };

  PairRow pairs_of(std::int64_t i) {
    close_.clear();
    return {products_.get() + i * stride_,
            y_.count,
            x_.squares.data()[i],
            x_.inverse_gaps.data()[i],
            y_.squares.data(),
            y_.inverse_gaps.data(),
            &close_};
  }

  // This tile's part of a matrix, in padded rows. A transposed one is read in narrow strips.
  void copy_part(const KernelOperand& matrix, float* to) const {
    const std::int64_t down = matrix.row_stride;
    const std::int64_t across = matrix.col_stride;
    const float* from = data<const float>(matrix) + x_.first * down + y_.first * across;
    for (std::int64_t i = 0; i < x_.count; ++i) {
      std::fill(to + i * stride_ + y_.count, to + (i + 1) * stride_, 0.0F);
      if (across == 1) std::copy_n(from + i * down, y_.count, to + i * stride_);
    }
    for (std::int64_t begin = 0; across != 1 && begin < y_.count; begin += kPairPadding) {
      const std::int64_t end = std::min(y_.count, begin + kPairPadding);
      for (std::int64_t i = 0; i < x_.count; ++i) {
        for (std::int64_t j = begin; j < end; ++j)
          to[i * stride_ + j] = from[i * down + j * across];
      }
    }
  }

  [[nodiscard]] ScaledRow first_of(Pair pair) const { return points_[0].point(x_.first + pair.i); }
  [[nodiscard]] ScaledRow second_of(Pair pair) const { return points_[1].point(y_.first + pair.j); }

  [[nodiscard]] double squared_chord(Pair pair) const {
    return table_.squared_difference(first_of(pair), second_of(pair));
  }

  [[nodiscard]] double inverse_gaps(Pair pair) const {
    return x_.inverse_gaps.data()[pair.i] * y_.inverse_gaps.data()[pair.j];
  }

  // Whether two different points of the hyperboloid are closer than the ball resolves.
  [[nodiscard]] bool is_unresolved(Pair pair, double square) const {
    if (sets_.rim || square > kResolution) return false;
    const ScaledRow p = first_of(pair);
    return !std::equal(p.row, p.row + dim_, second_of(pair).row) &&
           square <= kResolution * table_.squared_norm(p);
  }

  // The hyperboloid's own kernel for one pair: the distance, or with g the gradient by x.
  void on_hyperboloid(Pair pair, const float* g, float* out) const {
    LorentzJob job{.info = lorentz_info(LorentzOp::dist), .kappa = sets_.kappa, .cols = dim_ + 1};
    job.in = {points_[0].row(x_.first + pair.i), points_[1].row(y_.first + pair.j), nullptr};
    job.g = g;
    job.out[0] = out;
    lorentz_table().run(job, 0, 1);
  }

  [[nodiscard]] float close_distance(std::int64_t i, std::int64_t j) const {
    const double square = squared_chord({i, j});
    const double z = square * inverse_gaps({i, j});
    auto distance = static_cast<float>(unit_ * std::log1p(2.0 * (z + std::sqrt(z * z + z))));
    if (is_unresolved({i, j}, square)) on_hyperboloid({i, j}, nullptr, &distance);
    return distance;
  }

  // Adds a close pair's gradient to `by_point` and returns its slope, or adds it all to `out`.
  double add_close_gradient(Pair pair, float g, double* by_point, float* out) const {
    const double square = squared_chord(pair);
    if (is_unresolved(pair, square)) {
      std::vector<float> by_row(static_cast<std::size_t>(dim_ + 1));
      on_hyperboloid(pair, &g, by_row.data());
      float* to = out + (x_.first + pair.i) * (dim_ + 1);
      for (std::int64_t k = 1; k <= dim_; ++k) to[k] += by_row.data()[k];
      return 0.0;
    }
    if (square == 0.0) return 0.0;
    const double z = square * inverse_gaps(pair);
    const double slope = g * std::sqrt(z / (1.0 + z));
    table_.add_difference(first_of(pair), second_of(pair), 2.0 * slope / square, by_point);
    return slope;
  }

  void add_by_row(std::int64_t row, const double* by_point, double slopes, float* out) const {
    const Embedding embedding = points_[0].embedding(row);
    const float* x = points_[0].space(row);
    const double along =
        embedding.bend * inner_product(by_point, x, dim_) + embedding.stretch * slopes;
    float* to = out + (row + 1) * sets_.x.cols - dim_;
    for (std::int64_t j = 0; j < dim_; ++j) {
      to[j] += static_cast<float>(unit_ * (embedding.factor * by_point[j] + along * x[j]));
    }
  }

  const PairTable& table_ = pair_table();
  const PointSets& sets_;
  const std::array<PointSet, 2>& points_;
  const Panel& x_;
  const Panel& y_;
  std::int64_t dim_, stride_;
  double unit_;
  Temporary products_;
  std::vector<std::int64_t> close_;
};

// The distances, or with `matrices` the gradient by x. The tiles do not depend on the number of
// threads.
bool by_product(const PointSets& sets, std::span<const KernelOperand> matrices, float* out) {
  // The ball's direct gradient is slow enough for the product to win in any dimension.
  const bool is_gradient = !matrices.empty();
  const std::int64_t dim = sets.rim ? sets.x.cols : sets.x.cols - 1;
  const std::int64_t least_dim = sets.rim && is_gradient ? 2 : kLeastDim;
  if (dim < least_dim || std::min(sets.x.rows, sets.y.rows) < kLeastRows) return false;
  const std::array points{PointSet(sets.x, sets), PointSet(sets.y, sets)};
  if (!points[0].is_regular() || !points[1].is_regular()) return false;

  std::vector<double> centre = points[0].mean();
  for (std::size_t j = 0; j < centre.size(); ++j) centre[j] = (centre[j] + points[1].mean()[j]) / 2;
  if (is_gradient) std::fill_n(out, sets.x.rows * sets.x.cols, 0.0F);

  for (std::int64_t first = 0; first < sets.y.rows; first += kChunkRows) {
    const Panel y(points[1], first, std::min(sets.y.rows, first + kChunkRows), centre.data());
    const std::int64_t rows = padded_count(y.count);
    std::optional<PackedMatrix> transposed;
    std::optional<PackedMatrix> upright;
    if (matrices.size() < 2) transposed.emplace(view_of(y.centred.get(), dim, true), dim, rows);
    if (is_gradient) upright.emplace(view_of(y.centred.get(), dim, false), rows, dim);

    const auto run_block = [&](std::int64_t, std::int64_t begin, std::int64_t end) {
      const Panel x(points[0], begin, end, centre.data());
      Tile tile(sets, points, x, y);
      if (transposed) tile.multiply(*transposed);
      if (upright) return tile.add_gradient(matrices, *upright, out);
      tile.write_distances(out);
    };
    check_interrupt();
    parallel_blocks(sets.x.rows, kBlockRows, run_block);
  }
  return true;
}

}  // namespace

bool distances_by_product(const PointSets& sets, float* out) { return by_product(sets, {}, out); }

bool distance_gradient_by_product(const PointSets& sets, std::span<const KernelOperand> matrices,
                                  float* out) {
  return by_product(sets, matrices, out);
}

}  // namespace spiraltorch::cpu
