#include "runtime/calls/rank_range.hpp"

#include <array>
#include <cmath>
#include <numeric>

#include "base/checks.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kPiece = 65536;  // columns counted at a time

// Where each piece's kept elements begin, and their total behind it.
std::vector<std::int64_t> offsets_of(const Tensor& x, std::int64_t pieces, float low, float high) {
  std::vector<std::int64_t> offsets(static_cast<std::size_t>(x.rows() * pieces + 1), 0);
  const std::size_t bytes = (offsets.size() - 1) * sizeof(std::int64_t);
  const auto counts = Buffer::allocate(x.device(), bytes);
  ops::run(OpId::range_count, {detail::operand_of(x)},
           operand(*counts, {x.rows(), pieces}, ElementType::i64),
           RangeCall{.low = low, .high = high, .piece = kPiece});
  download(*counts, 0, offsets.data() + 1, bytes);
  std::partial_sum(offsets.begin(), offsets.end(), offsets.begin());
  return offsets;
}

// The kept elements as the outcome of a recorded operation: each one's gradient goes to its place.
Tensor recorded(const Tensor& x, Tensor values, const std::vector<std::int64_t>& columns,
                const std::vector<std::int64_t>& counts) {
  std::vector<std::int64_t> places;
  places.reserve(columns.size());
  for (std::size_t row = 0, i = 0; row < counts.size(); ++row) {
    const auto start = static_cast<std::int64_t>(row) * x.cols();
    for (std::int64_t left = counts[row]; left > 0; --left) places.push_back(start + columns[i++]);
  }
  const IndexTensor at =
      IndexTensor::from_values(1, std::ssize(places), places, ElementType::i64, x.device());
  return record(std::move(values), "compact_range", {x}, {},
                [at, shape = x.shape()](const BackwardContext& c) {
                  Tensor out = ops::zeros(shape, c.gradient.device());
                  const KernelOperand all = operand(*out.buffer(), {shape.size(), 1});
                  const KernelOperand part = operand(*c.gradient.buffer(), {c.gradient.size(), 1});
                  ops::run(OpId::scatter_add_rows, {all, part, at.operand()}, all);
                  return std::vector<std::optional<Tensor>>{out};
                });
}

}  // namespace

CompactResult compact_range(const Tensor& x, double low, double high) {
  detail::check_matrices("compact_range", x);
  for (const double bound : {low, high}) {
    require(!std::isnan(bound), Errc::invalid_value, "compact_range",
            "bound: got NaN, expected numbers");
  }
  const auto lo = static_cast<float>(low);
  const auto hi = static_cast<float>(high);
  const std::int64_t pieces = (x.cols() + kPiece - 1) / kPiece;
  const auto offsets = offsets_of(x, pieces, lo, hi);
  const std::int64_t total = offsets.back();
  const ElementType type = x.cols() < (std::int64_t{1} << 31) ? ElementType::i32 : ElementType::i64;
  std::vector<std::int64_t> counts;
  for (std::int64_t r = 0; r < x.rows(); ++r) {
    counts.push_back(offsets[static_cast<std::size_t>((r + 1) * pieces)] -
                     offsets[static_cast<std::size_t>(r * pieces)]);
  }
  CompactResult out{Tensor::empty(1, total, x.device()),
                    IndexTensor::empty(1, total, type, x.device()),
                    IndexTensor::from_values(x.rows(), 1, counts, type, x.device())};
  if (total == 0) {
    if (is_recorded({&x})) out.values = recorded(x, std::move(out.values), {}, counts);
    return out;
  }
  const auto places = Buffer::allocate(x.device(), offsets.size() * sizeof(std::int64_t));
  upload(*places, 0, offsets.data(), offsets.size() * sizeof(std::int64_t));
  const std::array in{detail::operand_of(x),
                      operand(*places, {1, std::ssize(offsets)}, ElementType::i64)};
  const std::array results{detail::operand_of(out.values), out.indices.operand()};
  launch(OpId::range_emit, in, results, RangeCall{.low = lo, .high = hi, .piece = kPiece});
  if (is_recorded({&x})) {
    out.values = recorded(x, std::move(out.values), out.indices.data(), counts);
  }
  return out;
}

BandMap band_map(const Tensor& gradient, std::int64_t above, std::int64_t beneath,
                 double tolerance) {
  check_count("band_split", "above", above, 0);
  check_count("band_split", "beneath", beneath, 0);
  require(!std::isnan(tolerance), Errc::invalid_value, "band_split",
          "tolerance: got NaN, expected a number");
  if (const std::int64_t at = ops::first_non_finite(gradient); at >= 0) {
    const std::int64_t row = at / gradient.cols();
    const std::int64_t col = at % gradient.cols();
    fail(Errc::non_finite, "band_split",
         text("element (", row, ", ", col, "): got ", gradient.at(row, col),
              ", expected finite numbers"));
  }
  BandMap map{IndexTensor::empty(1, gradient.size(), ElementType::i32, gradient.device())};
  const auto sums = Buffer::allocate(gradient.device(), 3 * sizeof(double));
  const std::array in{detail::operand_of(gradient)};
  const std::array out{map.bands.operand(), operand(*sums, {1, 3}, ElementType::f64)};
  launch(OpId::band_split, in, out,
         BandSplitCall{.tolerance = tolerance, .above = above, .beneath = beneath});
  download(*sums, 0, map.sums.data(), 3 * sizeof(double));
  return map;
}

Tensor band_scale(const Tensor& gradient, const BandMap& map,
                  const std::array<double, 3>& weights) {
  return ops::run_new(OpId::band_scale, gradient.shape(), gradient.device(),
                      {detail::operand_of(gradient), map.bands.operand()},
                      BandScaleCall{weights[0], weights[1], weights[2]});
}

BandSplit band_split(const Tensor& gradient, std::int64_t above, std::int64_t beneath,
                     double tolerance) {
  detail::check_matrices("band_split", gradient);
  const BandMap map = band_map(gradient, above, beneath, tolerance);
  BandSplit split{{}, map.sums};
  split.bands.reserve(static_cast<std::size_t>(gradient.size()));
  for (const std::int64_t label : map.bands.data()) split.bands.push_back(static_cast<Band>(label));
  return split;
}

}  // namespace spiraltorch
