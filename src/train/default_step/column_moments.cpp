#include "train/default_step/column_moments.hpp"

#include <array>
#include <cmath>
#include <cstring>
#include <iterator>
#include <limits>
#include <numeric>
#include <vector>

#include "nn/parameter_history.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "train/default_step/column_ranges.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {
namespace {

// An input's scale is so large that the batches can hardly lie further than this from its mean.
// Otherwise a rare category would get a huge standard value.
constexpr float kFarthestStandardValue = 3;
// A smaller deviation, relative to the mean, is the rounding of a constant in float32.
constexpr float kLeastRelativeDeviation = 1e-6F;

// The CPU computes four columns at once. column_statistics.wgsl has these formulas for a GPU.
using FourColumns = float __attribute__((vector_size(16)));

FourColumns larger(FourColumns a, FourColumns b) { return a > b ? a : b; }
FourColumns smaller(FourColumns a, FourColumns b) { return a < b ? a : b; }
FourColumns at_least(FourColumns x, float least) { return larger(x, FourColumns{} + least); }
FourColumns magnitude(FourColumns x) { return larger(x, -x); }
FourColumns square_root(FourColumns x) {
  return FourColumns{std::sqrt(x[0]), std::sqrt(x[1]), std::sqrt(x[2]), std::sqrt(x[3])};
}

struct ColumnValues {
  FourColumns mean, variance, low, high;
};

// The update of Chan, Golub and LeVeque (1979). `share` is the added part of the mass.
std::array<FourColumns, 4> merged_column(const ColumnValues& known, const ColumnValues& added,
                                         float share, bool is_first) {
  const FourColumns shift = added.mean - known.mean;
  const FourColumns variance =
      (known.variance + shift * share * shift) * (1 - share) + added.variance * share;
  const FourColumns low = is_first ? added.low : smaller(known.low, added.low);
  const FourColumns high = is_first ? added.high : larger(known.high, added.high);
  const auto is_finite = variance < std::numeric_limits<float>::max();
  return {is_finite ? known.mean + shift * share : known.mean,
          is_finite ? variance : known.variance, is_finite ? low : known.low,
          is_finite ? high : known.high};
}

std::array<FourColumns, 3> frame_of_column(const ColumnValues& column, bool is_centred,
                                           bool is_input) {
  const FourColumns zero{}, centre = is_centred ? column.mean : zero;
  const FourColumns variance = column.variance + (is_centred ? zero : column.mean * column.mean);
  FourColumns scale = square_root(variance);
  if (is_input) {
    // The variance is at most the product of the distances to the two extremes.
    const FourColumns nearer = smaller(column.high - centre, centre - column.low);
    const FourColumns reach =
        smaller(variance / at_least(nearer, 1e-30F), column.high - column.low);
    scale = nearer > 0.0F ? larger(scale, reach * (1 / kFarthestStandardValue)) : scale;
  }
  const auto varies = scale > magnitude(centre) * kLeastRelativeDeviation;
  scale = varies ? scale : at_least(magnitude(centre), 1.0F);
  return {centre, scale, varies ? 1.0F / scale : zero};
}

// Applies a formula to `count` columns, which are four or the last ones.
template <class Formula>
inline void map_some_columns(const float* first, const float* second, std::int64_t cols,
                             std::int64_t count, const Formula& formula, float* out) {
  const auto bytes = static_cast<std::size_t>(count) * sizeof(float);
  const auto row_at = [bytes](const float* from) {
    FourColumns row{};
    std::memcpy(&row, from, bytes);
    return row;
  };
  const auto columns_at = [&](const float* from) {
    return ColumnValues{row_at(from), row_at(from + cols), row_at(from + 2 * cols),
                        row_at(from + 3 * cols)};
  };
  for (const FourColumns row : formula(columns_at(first), columns_at(second))) {
    std::memcpy(out, &row, bytes);
    out += cols;
  }
}

// Applies a formula to the columns of two tensors of moments, and returns its results as rows. The
// formula is inlined, so that its vectors stay in registers.
template <class Formula>
[[gnu::flatten]] Tensor map_columns(const Tensor& first, const Tensor& second,
                                    const Formula& formula) {
  using Results = decltype(formula(ColumnValues{}, ColumnValues{}));
  const std::int64_t cols = first.cols();
  Tensor out = Tensor::empty(std::tuple_size_v<Results>, cols, DeviceId{});
  const float *a = elements_of(first), *b = elements_of(second);
  float* results = elements_of(out);
  std::int64_t j = 0;
  for (; j + 4 <= cols; j += 4) map_some_columns(a + j, b + j, cols, 4, formula, results + j);
  if (j < cols) map_some_columns(a + j, b + j, cols, cols - j, formula, results + j);
  return out;
}

// Differences from the first row keep the digits of a column with a large mean, and are exactly 0
// for a constant one. The weights are empty, or one for each row.
Tensor moments_on_cpu(const Tensor& x, std::span<const float> weights, double mass) {
  const std::int64_t cols = x.cols();
  Tensor out = Tensor::empty(RunningMoments::kKinds, cols, DeviceId{});
  const float* first = elements_of(x);
  float* sums = elements_of(out);
  std::fill_n(sums, 2 * cols, 0.0F);
  std::copy_n(first, cols, sums + 2 * cols);
  std::copy_n(first, cols, sums + 3 * cols);
  const BatchLoop loop{first, weights.empty() ? nullptr : weights.data(), sums};
  for_column_ranges(x.shape(), [&](ColumnRange range) { column_loops().add_batch(range, loop); });

  const double per_mass = 1 / mass;
  for (std::int64_t j = 0; j < cols; ++j) {
    const double offset = sums[j] * per_mass;
    sums[j] = static_cast<float>(first[j] + offset);
    sums[cols + j] = static_cast<float>(std::max(sums[cols + j] * per_mass - offset * offset, 0.0));
  }
  return out;
}

Tensor moments_on_gpu(const Tensor& x, std::span<const float> weights, double mass) {
  const Tensor column = weights.empty() ? Tensor() : Tensor(x.rows(), 1, weights, kOnHost);
  Tensor out = Tensor::empty(RunningMoments::kKinds, x.cols(), x.device());
  run_on_gpu(ColumnPass::moments, {x, on_device(column, x.device()), out}, {1 / mass});
  return out;
}

Tensor frame_of(const RunningMoments& own, const RunningMoments& earlier, bool is_centred,
                bool is_input) {
  if (own.empty()) return {};
  const DeviceId device = own.values.device();
  const Tensor others = on_device(earlier.values, device);
  if (!device.is_cpu()) {
    Tensor out = Tensor::empty(3, own.values.cols(), device);
    run_on_gpu(ColumnPass::frame, {own.values, others, out},
               {is_centred ? 1.0 : 0.0, is_input ? 1.0 : 0.0});
    return out;
  }
  const auto formula = [=](ColumnValues column, const ColumnValues& other) {
    column.variance = larger(column.variance, other.variance);
    return frame_of_column(column, is_centred, is_input);
  };
  return map_columns(own.values, others.defined() ? others : own.values, formula);
}

bool is_positive_weight(float weight) { return weight > 0; }

}  // namespace

LayerStatistics statistics_for_step(const nn::Parameter& parameter, const LayerStatistics* stored) {
  if (stored == nullptr) return {};
  const Hypergrad& tape = nn::ensure_step_tape(parameter);
  if (detail::use_of(tape).recent_steps > 0) return *stored;

  // A new fit begins, perhaps with another loss.
  if (tape.step_count() == 0) return {};  // the count was reset, for a new task
  if (stored->rows() >= kSettledRows) {
    return {.earlier_inputs = merged(stored->earlier_inputs, stored->inputs)};
  }
  return {.inputs = stored->inputs,
          .targets = stored->targets,
          .earlier_inputs = stored->earlier_inputs};
}

Tensor counted_rows(const Tensor& x, std::span<const float> weights) {
  if (x.size() == 0) return {};
  if (std::ssize(weights) != x.rows() || std::ranges::all_of(weights, is_positive_weight)) return x;
  std::vector<std::int64_t> rows;
  for (std::size_t i = 0; i < weights.size(); ++i) {
    if (is_positive_weight(weights[i])) rows.push_back(static_cast<std::int64_t>(i));
  }
  if (rows.empty()) return {};
  return ops::index_select(
      x, IndexTensor::from_values(1, std::ssize(rows), rows, ElementType::i32, x.device()));
}

RunningMoments moments_of(const Tensor& x, std::span<const float> weights) {
  const Tensor rows = counted_rows(x, weights);
  if (!rows.defined()) return {};
  std::vector<float> kept;
  if (std::ssize(weights) == x.rows()) {
    std::ranges::copy_if(weights, std::back_inserter(kept), is_positive_weight);
  }
  const double mass = kept.empty() ? static_cast<double>(rows.rows())
                                   : std::accumulate(kept.begin(), kept.end(), 0.0);
  if (has_column_kernels(rows)) return {rows.rows(), mass, moments_on_gpu(rows, kept, mass)};
  return {rows.rows(), mass, moments_on_cpu(on_device(rows, {}), kept, mass)};
}

RunningMoments merged(const RunningMoments& known, const RunningMoments& added) {
  if (added.empty()) return known;
  const DeviceId device = added.values.device();
  const Shape shape = added.values.shape();
  const Tensor before = on_device(known.values, device);
  RunningMoments out{known.rows + added.rows, known.mass + added.mass};
  const auto share = static_cast<float>(added.mass / out.mass);
  if (!device.is_cpu()) {
    out.values = Tensor::empty(shape.rows, shape.cols, device);
    run_on_gpu(ColumnPass::merge, {added.values, before, out.values}, {share});
    return out;
  }
  const auto merge = [share, is_first = known.empty()](const auto& a, const auto& b) {
    return merged_column(a, b, share, is_first);
  };
  const Tensor first = known.empty() ? Tensor(shape.rows, shape.cols, kOnHost) : before;
  out.values = map_columns(first, added.values, merge);
  return out;
}

void put_moments(Packet& own, const RunningMoments& moments) {
  own.put(moments.rows);
  own.put(moments.mass);
  put_tensor(own, moments.values);
}

RunningMoments take_moments(Packet& from) {
  return {from.take<std::int64_t>(), from.take<double>(), take_tensor(from)};
}

Tensor input_frame(const LayerStatistics& statistics, bool is_centred) {
  return frame_of(statistics.inputs, statistics.earlier_inputs, is_centred, true);
}

Tensor target_frame(const LayerStatistics& statistics, bool is_centred) {
  return frame_of(statistics.targets, {}, is_centred, false);
}

Frames frames_of(const LayerStatistics& statistics, bool is_centred, DeviceId device) {
  return {on_device(input_frame(statistics, is_centred), device),
          on_device(target_frame(statistics, is_centred), device)};
}

}  // namespace spiraltorch::train
