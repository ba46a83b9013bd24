// Rows of the ball turned for hyperplane logits, and their products with the normals. Per-target
// include guard, as Highway's headers.
#if defined(SPIRALTORCH_SIMD_MLR_BLOCK_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_MLR_BLOCK_INL
#undef SPIRALTORCH_SIMD_MLR_BLOCK_INL
#else
#define SPIRALTORCH_SIMD_MLR_BLOCK_INL
#endif

#include <algorithm>
#include <utility>

#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/ball_math-inl.hpp"
#include "backend/cpu/simd/mlr.hpp"
#include "base/aligned.hpp"
#include "base/per_thread.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

constexpr std::int64_t kTile = kMlrTile;
constexpr std::int64_t kPair = 2 * kWideLanes;  // rows of two vectors

// A block of turned rows and what belongs to them; one number a row and class in `dots`.
struct Block {
  std::int64_t size;  // rows that it holds, a multiple of kPair
  std::int64_t rows;  // rows in use
  double* x;          // cols × size
  double* gradient;   // cols × size
  double* dots;       // classes × size: products, then weights
  double* clamp;      // size each
  double* lambda;
  double* time;
  double* scale;  // √κλp: A is scale·⟨x, ẑ⟩
  double* radial;
  float* turned;  // max(cols, classes) × size
};

std::int64_t block_size(std::int64_t cols) {
  return std::max(kPair, cols <= 128 ? std::int64_t{64} : std::int64_t{32});
}

Block make_block(const MlrJob& job) {
  const std::int64_t size = block_size(job.cols);
  const std::int64_t classes = padded_classes(job.classes);
  const std::int64_t widest = std::max(job.cols, classes);
  double* at = per_thread<Aligned<double>, MlrJob>().at_least(size * (2 * job.cols + classes + 5) +
                                                              (size * widest + 1) / 2);
  const auto take = [&at, size](std::int64_t count) {
    return std::exchange(at, at + count * size);
  };
  Block b{};
  b.size = size;
  b.x = take(job.cols);
  b.gradient = take(job.cols);
  b.dots = take(classes);
  b.clamp = take(1);
  b.lambda = take(1);
  b.time = take(1);
  b.scale = take(1);
  b.radial = take(1);
  b.turned = reinterpret_cast<float*>(at);
  return b;
}

HWY_INLINE W load(const double* from) { return hn::LoadU(Wide(), from); }
HWY_INLINE void store(W v, double* to) { hn::StoreU(v, Wide(), to); }
HWY_INLINE double total(W v) { return hn::GetLane(hn::SumOfLanes(Wide(), v)); }

// Rows [first, first + rows) of x, and what follows from their lengths.
void load_rows(const MlrJob& job, std::int64_t first, Block& b) {
  b.rows = std::min(b.size, job.rows - first);
  load_block(job.x + first * job.cols, job.cols, b.rows, job.cols, b.turned, b.size);
  const W kappa = set(job.kappa);
  const W root = hn::Sqrt(kappa);
  const W one = set(1.0);
  for (std::int64_t r = 0; r < b.size; r += kWideLanes) {
    W squares = hn::Zero(Wide());
    for (std::int64_t j = 0; j < job.cols; ++j) {
      const W x = load_wide(b.turned + j * b.size + r);
      store(x, b.x + j * b.size + r);
      squares = hn::MulAdd(x, x, squares);
    }
    const W p = clamp_factor(hn::Mul(root, hn::Sqrt(squares)), job.rim);
    const W n = hn::Mul(hn::Mul(kappa, squares), hn::Mul(p, p));
    const W gap = nan_where_not_finite(hn::Sub(one, n), squares);
    const W lambda = hn::Div(set(2.0), gap);
    store(p, b.clamp + r);
    store(lambda, b.lambda + r);
    store(hn::Div(hn::Add(one, n), gap), b.time + r);
    store(hn::Mul(hn::Mul(root, lambda), p), b.scale + r);
  }
}

// Four rows of two vectors of a matrix, in registers while products are added to them.
class Patch {
 public:
  HWY_INLINE Patch(double* to, std::int64_t stride, bool is_new = false)
      : to_(to), stride_(stride) {
    HWY_UNROLL(8)
    for (int i = 0; i < 8; ++i) sums_[i] = is_new ? hn::Zero(Wide()) : load(place(i));
  }
  // Row i gets numbers[i·apart] times the two vectors.
  HWY_INLINE void add(const double* numbers, std::int64_t apart, const double* vectors) {
    HWY_UNROLL(8)
    for (int i = 0; i < 8; ++i) {
      sums_[i] =
          hn::MulAdd(set(numbers[i / 2 * apart]), load(vectors + i % 2 * kWideLanes), sums_[i]);
    }
  }
  HWY_INLINE void finish() const {
    HWY_UNROLL(8)
    for (int i = 0; i < 8; ++i) store(sums_[i], place(i));
  }

 private:
  HWY_INLINE double* place(int i) const { return to_ + i / 2 * stride_ + i % 2 * kWideLanes; }

  W sums_[8];
  double* to_;
  std::int64_t stride_;
};

// Columns, or classes, of which a block's numbers stay in the first-level cache.
constexpr std::int64_t kNear = 64;

// dots = ⟨x, z⟩
HWY_NOINLINE void class_products(const MlrJob job, const Block b) {
  for (std::int64_t first = 0; first < job.cols; first += kNear) {
    const std::int64_t end = std::min(job.cols, first + kNear);
    for (std::int64_t c = 0; c < job.classes; c += kTile) {
      const double* normals = job.normals + c * job.cols;
      for (std::int64_t j = first; j < end; j += 2)
        __builtin_prefetch(normals + (job.cols + j) * kTile);
      for (std::int64_t r = 0; r < b.size; r += kPair) {
        Patch patch(b.dots + c * b.size + r, b.size, first == 0);
        for (std::int64_t j = first; j < end; ++j)
          patch.add(normals + j * kTile, 1, b.x + j * b.size + r);
        patch.finish();
      }
    }
  }
}

}  // namespace
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
