#include "backend/cpu/pair_distances.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <memory>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/matmul.hpp"
#include "backend/cpu/simd/lorentz_rows.hpp"
#include "backend/cpu/simd/pair_distances.hpp"
#include "backend/means.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kLeastRows = 24;  // of both sets; with fewer, preparing them costs too much
constexpr std::int64_t kLeastDim = 16;
constexpr std::int64_t kBlockRows = 96;    // of x: one task
constexpr std::int64_t kChunkRows = 2048;  // of y: what is held in double at a time
constexpr double kFarthestSquare = 1e33;  // κ‖x‖² of the hyperboloid, a little before kLorentzMax
// In the ball a point of the hyperboloid is rounded to double. A difference whose square is below
// this fraction of the point's has fewer than nine digits.
constexpr double kResolution = 1e-14;

std::int64_t padded_count(std::int64_t count) {
  return (count + kPairPadding - 1) / kPairPadding * kPairPadding;
}

// Zeroed memory that the allocator keeps between calls.
template <class T>
class Zeros {
 public:
  explicit Zeros(std::int64_t count)
      : buffer_(Buffer::allocate({}, static_cast<std::size_t>(count) * sizeof(T))) {
    std::fill_n(at(0), count, T{});
  }
  [[nodiscard]] T* at(std::int64_t i) const { return static_cast<T*>(buffer_->native()) + i; }

 private:
  std::shared_ptr<Buffer> buffer_;
};

// ⟨a, b⟩ in double, in several sums that the compiler keeps in vectors.
template <class A, class B>
double inner_product(const A* a, const B* b, std::int64_t count) {
  std::array<double, 8> sums{};
  std::int64_t j = 0;
  for (; j + 8 <= count; j += 8) {
    for (std::int64_t k = 0; k < 8; ++k) sums.data()[k] += static_cast<double>(a[j + k]) * b[j + k];
  }
  double total = 0.0;
  for (; j < count; ++j) total += static_cast<double>(a[j]) * b[j];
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
      const float* from = space(i);
      const double square = inner_product(from, from, dim_);
      is_regular_ = sets.rim ? std::isfinite(square) : sets.kappa * square < kFarthestSquare;
      embeddings_.push_back(embedding_of(square, sets));
      const double weight = embeddings_.back().factor / static_cast<double>(x.rows);
      for (std::int64_t j = 0; j < dim_; ++j) mean_.data()[j] += weight * from[j];
    }
  }

  [[nodiscard]] bool is_regular() const { return is_regular_; }
  [[nodiscard]] std::int64_t dim() const { return dim_; }
  [[nodiscard]] const float* row(std::int64_t i) const { return data_ + i * cols_; }
  [[nodiscard]] const float* space(std::int64_t i) const { return row(i) + (cols_ - dim_); }
  [[nodiscard]] const Embedding& embedding(std::int64_t i) const { return embeddings_.data()[i]; }
  [[nodiscard]] const std::vector<double>& mean() const { return mean_; }

 private:
  const float* data_;
  std::int64_t cols_, dim_;
  std::vector<double> mean_;  // in the unit ball
  std::vector<Embedding> embeddings_;
  bool is_regular_ = true;
};

// Rows [first, first + count) of a set in the unit ball, with padding.
struct Panel {
  Panel(const PointSet& set, std::int64_t begin, std::int64_t end, const double* centre)
      : first(begin),
        count(end - begin),
        width(padded_count(set.dim())),
        exact(count * width),
        centred(padded_count(count) * set.dim()),
        squares(padded_count(count)),
        inverse_gaps(padded_count(count)) {
    const std::int64_t dim = set.dim();
    for (std::int64_t i = 0; i < count; ++i) {
      const Embedding embedding = set.embedding(first + i);
      const float* from = set.space(first + i);
      double* point = exact.at(i * width);
      float* moved = centred.at(i * dim);
      for (std::int64_t j = 0; j < dim; ++j) {
        point[j] = embedding.factor * from[j];
        moved[j] = static_cast<float>(point[j] - centre[j]);
      }
      *squares.at(i) = inner_product(moved, moved, dim);
      *inverse_gaps.at(i) = embedding.inverse_gap;
    }
    std::fill(inverse_gaps.at(count), inverse_gaps.at(padded_count(count)), 1.0);
  }

  std::int64_t first, count, width;
  Zeros<double> exact;
  Zeros<float> centred;
  Zeros<double> squares;  // of the centred rows
  Zeros<double> inverse_gaps;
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
    transposed_y.multiply(x_.centred.at(0), x_.count, nullptr, products_.get());
  }

  void write_distances(float* out) {
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const PairRow pairs = pairs_of(i);
      table_.distances(pairs, unit_);
      for (const std::int64_t j : close_) pairs.products[j] = close_distance(i, j);
      std::copy_n(pairs.products, y_.count, out + (x_.first + i) * sets_.y.rows + y_.first);
    }
  }

  // The gradient by p is Σ w·(p − q) over the others q, so a second product gives it.
  void add_gradient(const MatrixView& g, const PackedMatrix& y, float* out) {
    const Zeros<float> arriving = part_of(g);
    const Zeros<double> by_points(x_.count * x_.width);
    std::vector<PairSums> sums;
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const float* by_distance = arriving.at(i * stride_);
      PairSums& sum = sums.emplace_back(table_.weights(pairs_of(i), by_distance));
      for (const std::int64_t j : close_) {
        sum.slopes += add_close_gradient({i, j}, by_distance[j], by_points.at(i * x_.width), out);
      }
    }

    const Temporary pulls(x_.count * dim_);
    y.multiply(products_.get(), x_.count, nullptr, pulls.get());
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const PairSums sum = sums.data()[i];
      const float* moved = x_.centred.at(i * dim_);
      const float* pull = pulls.get() + i * dim_;
      double* by_point = by_points.at(i * x_.width);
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
            *x_.squares.at(i),
            *x_.inverse_gaps.at(i),
            y_.squares.at(0),
            y_.inverse_gaps.at(0),
            &close_};
  }

  // This tile's part of g, in padded rows. g is read along its memory, also if it is transposed.
  [[nodiscard]] Zeros<float> part_of(const MatrixView& g) const {
    Zeros<float> part(x_.count * stride_);
    const float* from = g.data + x_.first * g.row_stride + y_.first * g.col_stride;
    float* to = part.at(0);
    const std::int64_t step = g.col_stride == 1 ? y_.count : 16;
    for (std::int64_t begin = 0; begin < y_.count; begin += step) {
      const std::int64_t end = std::min(y_.count, begin + step);
      for (std::int64_t i = 0; i < x_.count; ++i) {
        for (std::int64_t j = begin; j < end; ++j) {
          to[i * stride_ + j] = from[i * g.row_stride + j * g.col_stride];
        }
      }
    }
    return part;
  }

  [[nodiscard]] double squared_chord(Pair pair) const {
    return table_.squared_difference(x_.exact.at(pair.i * x_.width), y_.exact.at(pair.j * y_.width),
                                     x_.width);
  }

  [[nodiscard]] double inverse_gaps(Pair pair) const {
    return *x_.inverse_gaps.at(pair.i) * *y_.inverse_gaps.at(pair.j);
  }

  // Whether two different points of the hyperboloid are closer than the ball resolves.
  [[nodiscard]] bool is_unresolved(Pair pair, double square) const {
    if (sets_.rim || square > kResolution) return false;
    const double* point = x_.exact.at(pair.i * x_.width);
    const float* a = points_[0].space(x_.first + pair.i);
    return !std::equal(a, a + dim_, points_[1].space(y_.first + pair.j)) &&
           square <= kResolution * inner_product(point, point, dim_);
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
    table_.add_difference(x_.exact.at(pair.i * x_.width), y_.exact.at(pair.j * y_.width), x_.width,
                          2.0 * slope / square, by_point);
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

// The distances, or with g the gradient by x. The tiles do not depend on the number of threads.
bool by_product(const PointSets& sets, const MatrixView* g, float* out) {
  // The ball's direct gradient is slow enough for the product to win in any dimension.
  const std::int64_t dim = sets.rim ? sets.x.cols : sets.x.cols - 1;
  const std::int64_t least_dim = sets.rim && g != nullptr ? 2 : kLeastDim;
  if (dim < least_dim || std::min(sets.x.rows, sets.y.rows) < kLeastRows) return false;
  const std::array points{PointSet(sets.x, sets), PointSet(sets.y, sets)};
  if (!points[0].is_regular() || !points[1].is_regular()) return false;

  std::vector<double> centre = points[0].mean();
  for (std::size_t j = 0; j < centre.size(); ++j) centre[j] = (centre[j] + points[1].mean()[j]) / 2;
  if (g != nullptr) std::fill_n(out, sets.x.rows * sets.x.cols, 0.0F);

  for (std::int64_t first = 0; first < sets.y.rows; first += kChunkRows) {
    const Panel y(points[1], first, std::min(sets.y.rows, first + kChunkRows), centre.data());
    const std::int64_t rows = padded_count(y.count);
    const PackedMatrix transposed(view_of(y.centred.at(0), dim, true), dim, rows);
    std::optional<PackedMatrix> upright;
    if (g != nullptr) upright.emplace(view_of(y.centred.at(0), dim, false), rows, dim);

    const auto run_block = [&](std::int64_t, std::int64_t begin, std::int64_t end) {
      const Panel x(points[0], begin, end, centre.data());
      Tile tile(sets, points, x, y);
      tile.multiply(transposed);
      if (upright) return tile.add_gradient(*g, *upright, out);
      tile.write_distances(out);
    };
    check_interrupt();
    parallel_blocks(sets.x.rows, kBlockRows, run_block);
  }
  return true;
}

}  // namespace

bool distances_by_product(const PointSets& sets, float* out) {
  return by_product(sets, nullptr, out);
}

bool distance_gradient_by_product(const PointSets& sets, const MatrixView& g, float* out) {
  return by_product(sets, &g, out);
}

}  // namespace spiraltorch::cpu
