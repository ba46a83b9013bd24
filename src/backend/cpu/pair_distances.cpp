#include "backend/cpu/pair_distances.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <numeric>
#include <optional>
#include <span>
#include <utility>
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

constexpr std::int64_t kLeastRows = 24;  // minimum rows per set; fewer do not repay the setup
constexpr std::int64_t kLeastDim = 16;
constexpr std::int64_t kBlockRows = 96;     // rows of x per task
constexpr std::int64_t kChunkRows = 2048;   // rows of y that are packed at a time
constexpr std::int64_t kClusterRows = 256;  // rows of x per cluster task
constexpr std::int64_t kMirrorRows = 16;    // a cache line of each row that is read
// A cluster is recomputed by a matrix product if it has this many close pairs per point, and at
// least 1/kClusterGain of its pairs are close.
constexpr std::size_t kClusterGain = 4;
// Limit on κ‖x‖² on the hyperboloid, slightly inside kLorentzMax.
constexpr double kFarthestSquare = 1e33;
// Mapping a hyperboloid point to the ball rounds it to double. A difference whose squared norm is
// below this fraction of the point's squared norm has fewer than nine correct digits.
constexpr double kResolution = 1e-14;

using Indices = std::vector<std::int64_t>;

Indices indices_between(std::int64_t begin, std::int64_t end) {
  Indices all(static_cast<std::size_t>(end - begin));
  std::iota(all.begin(), all.end(), begin);
  return all;
}

std::int64_t padded_count(std::int64_t count) {
  return (count + kPairPadding - 1) / kPairPadding * kPairPadding;
}

// Returns ⟨a, b⟩ in double, using several partial sums so that the compiler can vectorise it.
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

// Maps a row x to the point p = factor·x of the unit ball. Let g and h be the gradients with
// respect to p and to −log(1 − ‖p‖²). The gradient with respect to x is then factor·g + (bend·⟨g,
// x⟩ + stretch·h)·x.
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

// One of the two point sets, x or y.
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

// Some rows of a set in the unit ball, minus a centre, and rows of padding.
struct Panel {
  Panel(const PointSet& set, Indices chosen, const double* centre)
      : rows(std::move(chosen)),
        count(std::ssize(rows)),
        centred(padded_count(count) * set.dim()),
        squares(static_cast<std::size_t>(padded_count(count))),
        inverse_gaps(squares.size(), 1.0) {
    const std::int64_t dim = set.dim();
    for (std::int64_t i = 0; i < count; ++i) {
      float* moved = centred.get() + i * dim;
      pair_table().move(set.point(row(i)), centre, moved);
      squares.data()[i] = pair_table().squared_norm({moved, 1.0, dim});
      inverse_gaps.data()[i] = set.embedding(row(i)).inverse_gap;
    }
    std::fill(centred.get() + count * dim, centred.get() + padded_count(count) * dim, 0.0F);
  }

  [[nodiscard]] std::int64_t row(std::int64_t i) const { return rows.data()[i]; }

  Indices rows;
  std::int64_t count;
  Temporary centred;
  std::vector<double> squares;  // squared norms of the centred rows
  std::vector<double> inverse_gaps;
};

// One computation of the distances or, if `matrices` is given, of the gradient with respect to x.
// It also tracks the pairs that are still pending.
struct Job {
  [[nodiscard]] bool is_gradient() const { return !matrices.empty(); }
  [[nodiscard]] float& distance(std::int64_t i, std::int64_t j) const {
    return out[i * sets.y.rows + j];
  }
  [[nodiscard]] Indices& close_to(std::int64_t i) { return close.data()[i]; }

  // Adds the gradient with respect to row i of x. `by_point` is the gradient with respect to the
  // row's point p in the ball, and `slopes` the gradient with respect to −log(1 − ‖p‖²).
  void add_by_row(std::int64_t i, const double* by_point, double slopes) const {
    const Embedding embedding = x.embedding(i);
    const float* space = x.space(i);
    const std::int64_t dim = x.dim();
    const double along =
        embedding.bend * inner_product(by_point, space, dim) + embedding.stretch * slopes;
    float* to = out + (i + 1) * sets.x.cols - dim;
    for (std::int64_t j = 0; j < dim; ++j) {
      to[j] += static_cast<float>(unit * (embedding.factor * by_point[j] + along * space[j]));
    }
  }

  const PointSets& sets;
  PointSet x, y;
  std::span<const KernelOperand> matrices;
  float* out;
  double unit;
  std::vector<Indices> close{};  // for each row of x, the rows of y that no product has resolved
  std::atomic<bool> has_clusters = false;
};

float entry(const KernelOperand& matrix, std::int64_t i, std::int64_t j) {
  return data<const float>(matrix)[i * matrix.row_stride + j * matrix.col_stride];
}

// Rows of y, packed for the products that the job needs.
struct PackedPanel : Panel {
  PackedPanel(const Job& job, Indices chosen, const double* centre)
      : Panel(job.y, std::move(chosen), centre) {
    const std::int64_t dim = job.y.dim();
    const std::int64_t padded = padded_count(count);
    if (job.matrices.size() < 2) transposed.emplace(view_of(centred.get(), dim, true), dim, padded);
    if (job.is_gradient()) upright.emplace(view_of(centred.get(), dim, false), padded, dim);
  }

  std::optional<PackedMatrix> transposed, upright;
};

// A block of rows of x against rows of y. A first-pass tile has consecutive rows and computes all
// its pairs; a cluster's tile computes only the pending ones. Both leave close pairs pending.
class Tile {
 public:
  Tile(Job& job, const Panel& x, const PackedPanel& y, bool is_cluster)
      : job_(job),
        x_(x),
        y_(y),
        is_cluster_(is_cluster),
        dim_(job.x.dim()),
        stride_(padded_count(y.count)),
        products_(x.count * stride_) {}

  void run() {
    if (y_.transposed)
      y_.transposed->multiply(x_.centred.get(), x_.count, nullptr, products_.get());
    if (y_.upright) return add_gradient(*y_.upright);
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const PairRow pairs = pairs_of(i);
      table_.distances(pairs, job_.unit);
      float* out = &job_.distance(x_.row(i), 0);
      if (!is_cluster_) std::copy_n(pairs.products, y_.count, out + y_.row(0));
      for_each_open(i, [&](std::int64_t j) { out[y_.row(j)] = pairs.products[j]; });
      leave_close(i);
    }
  }

 private:
  // The gradient with respect to a point p is a weighted sum Σ w·(p − q) over the other points q,
  // so a second matrix product computes it.
  void add_gradient(const PackedMatrix& y) {
    const bool has_distances = job_.matrices.size() > 1;
    const Temporary arriving(x_.count * stride_);
    copy_part(job_.matrices[0], arriving.get());
    if (has_distances) copy_part(job_.matrices[1], products_.get());

    // Compute the weights w.
    std::vector<PairSums> sums;
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const float* g = arriving.get() + i * stride_;
      sums.push_back(has_distances ? table_.weights_from_distances(pairs_of(i), g, job_.unit)
                                   : table_.weights(pairs_of(i), g));
      leave_close(i);
    }

    // Sum over all pairs that are not close.
    const Temporary pulls(x_.count * dim_);
    y.multiply(products_.get(), x_.count, nullptr, pulls.get());
    std::vector<double> by_point(static_cast<std::size_t>(dim_));
    for (std::int64_t i = 0; i < x_.count; ++i) {
      const PairSums sum = sums.data()[i];
      const float* moved = x_.centred.get() + i * dim_;
      const float* pull = pulls.get() + i * dim_;
      for (std::int64_t j = 0; j < dim_; ++j) by_point.data()[j] = sum.weights * moved[j] - pull[j];
      job_.add_by_row(x_.row(i), by_point.data(), sum.slopes);
    }
  }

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

  // Visits the pending columns of row i. A first-pass tile has none.
  template <class Visit>
  void for_each_open(std::int64_t i, const Visit& visit) const {
    std::int64_t j = 0;
    for (const std::int64_t row : job_.close_to(x_.row(i))) {
      while (y_.row(j) != row) ++j;
      visit(j);
    }
  }

  void leave_close(std::int64_t i) {
    Indices& open = job_.close_to(x_.row(i));
    for (std::int64_t& j : close_) j = y_.row(j);
    if (is_cluster_) {
      std::erase_if(close_, [&](std::int64_t j) { return !std::ranges::binary_search(open, j); });
    }
    open = close_;
  }

  // Copies this tile's part of a matrix into padded rows. A transposed matrix is read in narrow
  // strips.
  void copy_part(const KernelOperand& matrix, float* to) const {
    const std::int64_t down = matrix.row_stride;
    const std::int64_t across = matrix.col_stride;
    const std::int64_t whole = is_cluster_ ? 0 : y_.count;
    const float* from = data<const float>(matrix) + x_.row(0) * down + y_.row(0) * across;
    for (std::int64_t i = 0; i < x_.count; ++i) {
      float* row = to + i * stride_;
      std::fill(row + whole, row + stride_, 0.0F);
      if (across == 1) std::copy_n(from + i * down, whole, row);
      for_each_open(i, [&](std::int64_t j) { row[j] = entry(matrix, x_.row(i), y_.row(j)); });
    }
    for (std::int64_t begin = 0; across != 1 && begin < whole; begin += kPairPadding) {
      const std::int64_t end = std::min(whole, begin + kPairPadding);
      for (std::int64_t i = 0; i < x_.count; ++i) {
        for (std::int64_t j = begin; j < end; ++j)
          to[i * stride_ + j] = from[i * down + j * across];
      }
    }
  }

  const PairTable& table_ = pair_table();
  Job& job_;
  const Panel& x_;
  const PackedPanel& y_;
  bool is_cluster_;
  std::int64_t dim_, stride_;
  Temporary products_;
  Indices close_;
};

// The pair of row i of x and row j of y, computed directly from their coordinates.
class ClosePair {
 public:
  ClosePair(const Job& job, std::int64_t i, std::int64_t j)
      : job_(job),
        i_(i),
        j_(j),
        square_(pair_table().squared_difference(job.x.point(i), job.y.point(j))),
        z_(square_ * (job.x.embedding(i).inverse_gap * job.y.embedding(j).inverse_gap)) {}

  void write_distance() const {
    float& distance = job_.distance(i_, j_);
    distance = static_cast<float>(job_.unit * std::log1p(2.0 * (z_ + std::sqrt(z_ * z_ + z_))));
    if (is_unresolved()) on_hyperboloid(nullptr, &distance);
  }

  // Adds the pair's gradient to `by_point` and returns its slope. If the pair is too close for the
  // ball to resolve, adds the whole gradient to the job's result instead and returns 0.
  double add_gradient(double* by_point) const {
    const float g = entry(job_.matrices[0], i_, j_);
    if (is_unresolved()) {
      const std::int64_t cols = job_.sets.x.cols;
      std::vector<float> by_row(static_cast<std::size_t>(cols));
      on_hyperboloid(&g, by_row.data());
      for (std::int64_t k = 1; k < cols; ++k) job_.out[i_ * cols + k] += by_row.data()[k];
      return 0.0;
    }
    if (square_ == 0.0) return 0.0;
    const double slope = g * std::sqrt(z_ / (1.0 + z_));
    pair_table().add_difference(job_.x.point(i_), job_.y.point(j_), 2.0 * slope / square_,
                                by_point);
    return slope;
  }

 private:
  // Whether two different points of the hyperboloid are closer than the ball resolves.
  [[nodiscard]] bool is_unresolved() const {
    if (job_.sets.rim || square_ > kResolution) return false;
    const ScaledRow p = job_.x.point(i_);
    return !std::equal(p.row, p.row + p.dim, job_.y.space(j_)) &&
           square_ <= kResolution * pair_table().squared_norm(p);
  }

  // Runs the hyperboloid's kernel on this pair. Writes the distance or, if g is given, the gradient
  // with respect to x.
  void on_hyperboloid(const float* g, float* out) const {
    const PointSets& sets = job_.sets;
    LorentzJob job{.info = lorentz_info(LorentzOp::dist), .kappa = sets.kappa, .cols = sets.x.cols};
    job.in = {job_.x.row(i_), job_.y.row(j_), nullptr};
    job.g = g;
    job.out[0] = out;
    lorentz_table().run(job, 0, 1);
  }

  const Job& job_;
  std::int64_t i_, j_;
  double square_, z_;
};

// Computes the pending pairs of row i, one at a time.
void finish_row(Job& job, std::int64_t i) {
  const Indices others = std::exchange(job.close_to(i), {});
  if (!job.is_gradient()) {
    for (const std::int64_t j : others) ClosePair(job, i, j).write_distance();
  } else if (!others.empty()) {
    std::vector<double> by_point(static_cast<std::size_t>(job.x.dim()));
    double slopes = 0.0;
    for (const std::int64_t j : others)
      slopes += ClosePair(job, i, j).add_gradient(by_point.data());
    job.add_by_row(i, by_point.data(), slopes);
  }
}

// Groups the rows of x that have close pairs. Rows share a cluster if their first close row of y is
// the same.
std::vector<Indices> clusters_of(Job& job) {
  Indices rows = indices_between(0, job.sets.x.rows);
  std::erase_if(rows, [&](std::int64_t i) { return job.close_to(i).empty(); });
  const auto leader = [&](std::int64_t i) { return job.close_to(i).front(); };
  std::ranges::sort(rows, {}, [&](std::int64_t i) { return std::pair(leader(i), i); });

  std::vector<Indices> clusters;
  for (const std::int64_t i : rows) {
    if (clusters.empty() || leader(clusters.back()[0]) != leader(i) ||
        std::ssize(clusters.back()) == kClusterRows) {
      clusters.emplace_back();
    }
    clusters.back().push_back(i);
  }
  return clusters;
}

// Computes a cluster's close pairs, if they are many, by a product centred on the cluster's mean.
void multiply_cluster(Job& job, const Indices& rows) {
  if (rows.size() <= kClusterGain) return;
  Indices others;
  std::size_t pairs = 0;
  for (const std::int64_t i : rows) {
    Indices both;
    std::ranges::set_union(others, job.close_to(i), std::back_inserter(both));
    others = std::move(both);
    pairs += job.close_to(i).size();
  }
  if (pairs < kClusterGain * (rows.size() + others.size()) ||
      pairs * kClusterGain < rows.size() * others.size()) {
    return;
  }

  std::vector<double> centre(static_cast<std::size_t>(job.y.dim()));
  for (const std::int64_t j : others) pair_table().add(job.y.point(j), centre.data());
  for (double& coordinate : centre) coordinate /= static_cast<double>(others.size());
  const Panel x(job.x, rows, centre.data());
  const PackedPanel y(job, std::move(others), centre.data());
  Tile(job, x, y, true).run();
  job.has_clusters = true;
}

// Makes the distance matrix of a set with itself symmetric. Pairs (i, j) and (j, i) can fall into
// different clusters and be rounded differently.
void make_symmetric(const Job& job) {
  const std::int64_t rows = job.sets.x.rows;
  if (rows != job.sets.y.rows || !std::equal(job.x.row(0), job.x.row(rows), job.y.row(0))) return;
  parallel_blocks(rows, kMirrorRows, [&](std::int64_t, std::int64_t begin, std::int64_t end) {
    for (std::int64_t j = 0; j < end; ++j) {
      for (std::int64_t i = std::max(begin, j + 1); i < end; ++i) {
        job.distance(i, j) = job.distance(j, i);
      }
    }
  });
}

// The tiles do not depend on the number of threads.
bool by_product(const PointSets& sets, std::span<const KernelOperand> matrices, float* out) {
  // The ball's direct gradient is so slow that the product is faster in any dimension.
  const bool is_gradient = !matrices.empty();
  const std::int64_t dim = sets.rim ? sets.x.cols : sets.x.cols - 1;
  const std::int64_t least_dim = sets.rim && is_gradient ? 2 : kLeastDim;
  if (dim < least_dim || std::min(sets.x.rows, sets.y.rows) < kLeastRows) return false;
  Job job{sets, {sets.x, sets}, {sets.y, sets}, matrices, out, 1.0 / std::sqrt(sets.kappa)};
  if (!job.x.is_regular() || !job.y.is_regular()) return false;

  std::vector<double> centre = job.x.mean();
  for (std::size_t j = 0; j < centre.size(); ++j) centre[j] = (centre[j] + job.y.mean()[j]) / 2;
  if (is_gradient) std::fill_n(out, sets.x.rows * sets.x.cols, 0.0F);
  job.close.resize(static_cast<std::size_t>(sets.x.rows));

  for (std::int64_t first = 0; first < sets.y.rows; first += kChunkRows) {
    // Compute all pairs with this chunk of y.
    const std::int64_t last = std::min(sets.y.rows, first + kChunkRows);
    const PackedPanel y(job, indices_between(first, last), centre.data());
    check_interrupt();
    parallel_blocks(sets.x.rows, kBlockRows,
                    [&](std::int64_t, std::int64_t begin, std::int64_t end) {
                      const Panel x(job.x, indices_between(begin, end), centre.data());
                      Tile(job, x, y, false).run();
                    });

    // Recompute the chunk's close pairs.
    const std::vector<Indices> clusters = clusters_of(job);
    parallel_blocks(std::ssize(clusters), 1, [&](std::int64_t k, std::int64_t, std::int64_t) {
      multiply_cluster(job, clusters.data()[k]);
      for (const std::int64_t i : clusters.data()[k]) finish_row(job, i);
    });
  }
  if (!is_gradient && job.has_clusters) make_symmetric(job);
  return true;
}

}  // namespace

bool distances_by_product(const PointSets& sets, float* out) { return by_product(sets, {}, out); }

bool distance_gradient_by_product(const PointSets& sets, std::span<const KernelOperand> matrices,
                                  float* out) {
  return by_product(sets, matrices, out);
}

}  // namespace spiraltorch::cpu
