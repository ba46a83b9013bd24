#include "train/default_step/column_moments.hpp"

#include <array>
#include <cmath>
#include <cstring>
#include <iterator>
#include <limits>
#include <numeric>
#include <vector>

#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "train/default_step/column_ranges.hpp"

namespace spiraltorch::detail {
namespace {

using zspace::elements_of;

// An input's scale is so large that the batches can hardly lie further than this from its mean.
// Otherwise a rare category would get a huge standard value.
constexpr float kFarthestStandardValue = 3;
// A smaller deviation, relative to the mean, is the rounding of a constant in float32.
constexpr float kLeastRelativeDeviation = 1e-6F;

// The formulas are written once: for a vector of four columns on the CPU, and for tensors with all
// columns on a GPU.
using FourColumns = float __attribute__((vector_size(16)));
using FourFlags = decltype(FourColumns{} < FourColumns{});

FourColumns choose(FourFlags flags, FourColumns a, FourColumns b) { return flags ? a : b; }
FourColumns larger(FourColumns a, FourColumns b) { return a > b ? a : b; }
FourColumns smaller(FourColumns a, FourColumns b) { return a < b ? a : b; }
FourColumns at_least(FourColumns x, float least) { return larger(x, FourColumns{} + least); }
FourColumns magnitude(FourColumns x) { return larger(x, -x); }
FourColumns square_root(FourColumns x) {
  return FourColumns{std::sqrt(x[0]), std::sqrt(x[1]), std::sqrt(x[2]), std::sqrt(x[3])};
}

Tensor larger(const Tensor& a, const Tensor& b) { return a.maximum(b); }
Tensor smaller(const Tensor& a, const Tensor& b) { return a.minimum(b); }
Tensor at_least(const Tensor& x, float least) { return x.clamp(least, std::nullopt); }
Tensor magnitude(const Tensor& x) { return x.abs(); }
Tensor square_root(const Tensor& x) { return x.sqrt(); }
Tensor choose(const Mask& mask, const Tensor& a, const Tensor& b) { return ops::where(mask, a, b); }

template <class T>
struct ColumnValues {
  T mean, variance, low, high;
};

// The update of Chan, Golub and LeVeque (1979). `share` is the added part of the mass.
template <class T>
std::array<T, 4> merged_column(const ColumnValues<T>& known, const ColumnValues<T>& added,
                               float share, bool is_first) {
  const T shift = added.mean - known.mean;
  const T variance =
      (known.variance + shift * share * shift) * (1 - share) + added.variance * share;
  const auto is_finite = variance < std::numeric_limits<float>::max();
  return {choose(is_finite, known.mean + shift * share, known.mean),
          choose(is_finite, variance, known.variance),
          choose(is_finite, is_first ? added.low : smaller(known.low, added.low), known.low),
          choose(is_finite, is_first ? added.high : larger(known.high, added.high), known.high)};
}

template <class T>
std::array<T, 3> frame_of_column(const ColumnValues<T>& column, bool is_centred, bool is_input) {
  const T zero = column.mean * 0.0F;
  const T centre = is_centred ? column.mean : zero;
  const T variance = is_centred ? column.variance : column.variance + column.mean * column.mean;
  T scale = square_root(variance);
  if (is_input) {
    // The variance is at most the product of the distances to the two extremes.
    const T nearer = smaller(column.high - centre, centre - column.low);
    const T reach = smaller(variance / at_least(nearer, 1e-30F), column.high - column.low);
    scale = choose(nearer > 0.0F, larger(scale, reach * (1 / kFarthestStandardValue)), scale);
  }
  const auto varies = scale > magnitude(centre) * kLeastRelativeDeviation;
  scale = choose(varies, scale, at_least(magnitude(centre), 1.0F));
  return {centre, scale, choose(varies, 1.0F / scale, zero)};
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
    return ColumnValues<FourColumns>{row_at(from), row_at(from + cols), row_at(from + 2 * cols),
                                     row_at(from + 3 * cols)};
  };
  for (const FourColumns row : formula(columns_at(first), columns_at(second))) {
    std::memcpy(out, &row, bytes);
    out += cols;
  }
}

ColumnValues<Tensor> all_columns(const Tensor& values) {
  return {values.row(0), values.row(1), values.row(2), values.row(3)};
}

// The formula is inlined, so that its vectors stay in registers.
template <class Formula>
[[gnu::flatten]] Tensor map_columns_on_cpu(const Tensor& first, const Tensor& second,
                                           const Formula& formula) {
  using Results = decltype(formula(ColumnValues<FourColumns>{}, ColumnValues<FourColumns>{}));
  const std::int64_t cols = first.cols();
  Tensor out = Tensor::empty(std::tuple_size_v<Results>, cols);
  const float *a = elements_of(first), *b = elements_of(second);
  float* results = elements_of(out);
  std::int64_t j = 0;
  for (; j + 4 <= cols; j += 4) map_some_columns(a + j, b + j, cols, 4, formula, results + j);
  if (j < cols) map_some_columns(a + j, b + j, cols, cols - j, formula, results + j);
  return out;
}

// Applies a formula to the columns of two tensors of moments, and returns its results as rows.
template <class Formula>
Tensor map_columns(const Tensor& first, const Tensor& second, const Formula& formula) {
  if (!first.device().is_cpu()) {
    const auto own = all_columns(first);
    const auto rows = formula(own, second.is_same(first) ? own : all_columns(second));
    return Tensor::cat_rows(std::vector<Tensor>(rows.begin(), rows.end()));
  }
  return map_columns_on_cpu(first, second, formula);
}

// Differences from the first row keep the digits of a column with a large mean, and are exactly 0
// for a constant one. The weights are empty, or one for each row.
Tensor moments_on_cpu(const Tensor& x, std::span<const float> weights, double mass) {
  const std::int64_t cols = x.cols();
  Tensor out = Tensor::empty(RunningMoments::kKinds, cols);
  const float* first = elements_of(x);
  float* sums = elements_of(out);
  std::fill_n(sums, 2 * cols, 0.0F);
  std::copy_n(first, cols, sums + 2 * cols);
  std::copy_n(first, cols, sums + 3 * cols);
  const zspace::BatchLoop loop{first, weights.empty() ? nullptr : weights.data(), sums};
  zspace::for_column_ranges(
      x.shape(), [&](zspace::ColumnRange range) { zspace::column_loops().add_batch(range, loop); });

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
  const Tensor shares = column.defined() ? (column / mass).to(x.device()) : column;
  const auto mean = [&](const Tensor& terms) {
    return shares.defined() ? (terms * shares).sum(Axis::rows) : terms.mean(Axis::rows);
  };
  const Tensor first = x.row(0);
  const Tensor differences = x - first;
  const Tensor offset = mean(differences);
  const Tensor centred = differences - offset;
  return Tensor::cat_rows(std::vector<Tensor>{first + offset, mean(centred * centred),
                                              x.amin(Axis::rows), x.amax(Axis::rows)});
}

bool is_positive_weight(float weight) { return weight > 0; }

}  // namespace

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
  const auto measure = rows.device().is_cpu() ? moments_on_cpu : moments_on_gpu;
  return {rows.rows(), mass, measure(rows, kept, mass)};
}

RunningMoments merged(const RunningMoments& known, const RunningMoments& added) {
  if (added.empty()) return known;
  const DeviceId device = added.values.device();
  const Tensor before =
      known.empty() ? Tensor(RunningMoments::kKinds, added.values.cols(), {.device = device})
                    : known.to(device).values;
  const double mass = known.mass + added.mass;
  const auto share = static_cast<float>(added.mass / mass);
  const auto merge = [share, is_first = known.empty()](const auto& a, const auto& b) {
    return merged_column(a, b, share, is_first);
  };
  return {known.rows + added.rows, mass, map_columns(before, added.values, merge)};
}

Frames frames_of(const LayerStatistics& statistics, bool is_centred, DeviceId device) {
  const auto frame = [=](const RunningMoments& own, const RunningMoments& earlier, bool is_input) {
    if (own.empty()) return Tensor();
    const bool has_earlier = !earlier.empty();
    const Tensor others = has_earlier ? earlier.to(own.values.device()).values : own.values;
    Tensor out = map_columns(own.values, others, [=](auto column, const auto& other) {
      if (has_earlier) column.variance = larger(column.variance, other.variance);
      return frame_of_column(column, is_centred, is_input);
    });
    return out.device() == device ? out : out.to(device);
  };
  return {frame(statistics.inputs, statistics.earlier_inputs, true),
          frame(statistics.targets, {}, false)};
}

}  // namespace spiraltorch::detail
