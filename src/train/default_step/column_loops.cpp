#include "train/default_step/column_loops.hpp"

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "train/default_step/column_loops.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;

// Some consecutive rows in the columns of one vector, whose sums stay in registers.
struct ColumnTile {
  std::int64_t top, bottom, column, cols;
};

template <class D, class Visit>
HWY_INLINE void visit_vectors(D d, ColumnTile& tile, std::int64_t last, const Visit& visit) {
  constexpr auto kLanes = static_cast<std::int64_t>(hn::MaxLanes(D()));
  for (; tile.column + kLanes <= last; tile.column += kLanes) {
    visit(d, tile);
  }
}

// A tile has few enough rows that their cache lines are still there for its neighbour.
template <class Visit>
HWY_INLINE void visit_tiles(const train::ColumnRange range, const Visit visit) {
  const std::int64_t height = range.cols > 64 ? 8 : 64;
  for (std::int64_t top = 0; top < range.rows; top += height) {
    ColumnTile tile{top, HWY_MIN(top + height, range.rows), range.first, range.cols};
    visit_vectors(hn::ScalableTag<float>(), tile, range.last, visit);
    visit_vectors(hn::CappedTag<float, 8>(), tile, range.last, visit);
    visit_vectors(hn::CappedTag<float, 4>(), tile, range.last, visit);
    visit_vectors(hn::CappedTag<float, 2>(), tile, range.last, visit);
    visit_vectors(hn::CappedTag<float, 1>(), tile, range.last, visit);
  }
}

template <class D>
HWY_INLINE void add_to_row(D d, hn::Vec<D> terms, float* row) {
  hn::StoreU(hn::LoadU(d, row) + terms, d, row);
}

template <bool is_weighted>
struct AddBatch {
  train::BatchLoop loop;

  template <class D>
  HWY_INLINE void operator()(D d, const ColumnTile tile) const {
    float* out = loop.out + tile.column;
    const auto first = hn::LoadU(d, loop.x + tile.column);
    auto sum = hn::Zero(d), squares = hn::Zero(d);
    auto low = hn::LoadU(d, out + 2 * tile.cols), high = hn::LoadU(d, out + 3 * tile.cols);
    for (std::int64_t i = tile.top; i < tile.bottom; ++i) {
      const auto x = hn::LoadU(d, loop.x + i * tile.cols + tile.column);
      const auto difference = x - first;
      const auto weighted = is_weighted ? difference * hn::Set(d, loop.weights[i]) : difference;
      sum = sum + weighted;
      squares = squares + weighted * difference;
      low = hn::Min(low, x);
      high = hn::Max(high, x);
    }
    add_to_row(d, sum, out);
    add_to_row(d, squares, out + tile.cols);
    hn::StoreU(low, d, out + 2 * tile.cols);
    hn::StoreU(high, d, out + 3 * tile.cols);
  }
};

// Returns (G − μg)/σ for a row.
template <class D>
HWY_INLINE hn::Vec<D> standard_gradient(D d, const train::LayerLoop& loop, std::int64_t row,
                                        std::int64_t at, hn::Vec<D> bias_gradient) {
  const auto centred =
      hn::LoadU(d, loop.gradient + at) - hn::Set(d, loop.centre[row]) * bias_gradient;
  return centred * hn::Set(d, loop.inverse[row]);
}

struct MeasureLayer {
  train::LayerLoop loop;
  float* sums;

  template <class D>
  HWY_INLINE void operator()(D d, const ColumnTile tile) const {
    const auto bias_gradient = hn::LoadU(d, loop.bias_gradient + tile.column);
    auto gradients = hn::Zero(d), sizes = hn::Zero(d), shift = hn::Zero(d);
    for (std::int64_t i = tile.top; i < tile.bottom; ++i) {
      const std::int64_t at = i * tile.cols + tile.column;
      const auto gradient = standard_gradient(d, loop, i, at, bias_gradient);
      const auto weight = hn::LoadU(d, loop.weights + at);
      const auto scaled = weight * hn::Set(d, loop.scale[i]);
      gradients = gradients + gradient * gradient;
      sizes = sizes + scaled * scaled;
      shift = shift + weight * hn::Set(d, loop.centre[i]);
    }
    add_to_row(d, gradients, sums + tile.column);
    add_to_row(d, sizes, sums + tile.cols + tile.column);
    add_to_row(d, shift, sums + 2 * tile.cols + tile.column);
  }
};

struct StepLayer {
  train::LayerLoop loop;
  const float* factors;
  float* out;
  float* shift;

  template <class D>
  HWY_INLINE void operator()(D d, const ColumnTile tile) const {
    const auto bias_gradient = hn::LoadU(d, loop.bias_gradient + tile.column);
    const auto factor = hn::LoadU(d, factors + tile.column);
    auto sum = hn::Zero(d);
    for (std::int64_t i = tile.top; i < tile.bottom; ++i) {
      const std::int64_t at = i * tile.cols + tile.column;
      const auto change =
          standard_gradient(d, loop, i, at, bias_gradient) * factor * hn::Set(d, loop.inverse[i]);
      sum = sum + change * hn::Set(d, loop.centre[i]);
      hn::StoreU(hn::LoadU(d, loop.weights + at) + change, d, out + at);
    }
    add_to_row(d, sum, shift + tile.column);
  }
};

struct RebaseLayer {
  train::RebaseLoop loop;

  template <class D>
  HWY_INLINE void operator()(D d, const ColumnTile tile) const {
    const auto factor = hn::LoadU(d, loop.column_factors + tile.column);
    auto before = hn::Zero(d), after = hn::Zero(d);
    for (std::int64_t i = tile.top; i < tile.bottom; ++i) {
      const std::int64_t at = i * tile.cols + tile.column;
      const auto weight = hn::LoadU(d, loop.weights + at);
      const auto next = weight * hn::Set(d, loop.row_factors[i]) * factor;
      before = before + weight * hn::Set(d, loop.former_centre[i]);
      after = after + next * hn::Set(d, loop.centre[i]);
      hn::StoreU(next, d, loop.out + at);
    }
    add_to_row(d, before, loop.shift + tile.column);
    add_to_row(d, after, loop.shift + tile.cols + tile.column);
  }
};

void add_batch(train::ColumnRange range, const train::BatchLoop& loop) {
  if (loop.weights != nullptr) {
    visit_tiles(range, AddBatch<true>{loop});
  } else {
    visit_tiles(range, AddBatch<false>{loop});
  }
}

void measure_layer(train::ColumnRange range, const train::LayerLoop& loop, float* sums) {
  visit_tiles(range, MeasureLayer{loop, sums});
}

void step_layer(train::ColumnRange range, const train::LayerLoop& loop, const float* factors,
                float* out, float* shift) {
  visit_tiles(range, StepLayer{loop, factors, out, shift});
}

void rebase_layer(train::ColumnRange range, const train::RebaseLoop& loop) {
  visit_tiles(range, RebaseLayer{loop});
}

}  // namespace
constexpr train::ColumnLoops kColumnLoops{add_batch, measure_layer, step_layer, rebase_layer};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
const spiraltorch::train::ColumnLoops& spiraltorch::train::column_loops() {
  using namespace cpu;
  static constexpr SimdVersion<ColumnLoops> kVersions[] = {
#define SPIRALTORCH_SIMD_TABLE kColumnLoops
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<ColumnLoops>(kVersions);
}
#endif
