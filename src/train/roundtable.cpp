#include "spiraltorch/train/roundtable.hpp"

#include <cmath>
#include <cstring>
#include <utility>

#include "base/checks.hpp"
#include "runtime/calls/rank_range.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_checks.hpp"
#include "train/pending_bands.hpp"

namespace spiraltorch {
namespace {

void check_weights(const BandWeights& weights) {
  for (const double w : weights) {
    if (w >= 0 && std::isfinite(w)) continue;
    fail(std::isfinite(w) ? Errc::invalid_value : Errc::non_finite, "RoundtableSchedule",
         text("weights: got ", w, ", expected finite numbers >= 0"));
  }
}

RoundtableOptions checked(RoundtableOptions options) {
  check_count("RoundtableSchedule", "top_k", options.top_k, 0);
  check_count("RoundtableSchedule", "mid_k", options.mid_k, 0);
  check_count("RoundtableSchedule", "bottom_k", options.bottom_k, 0);
  if (!(options.here_tolerance >= 0) || !std::isfinite(options.here_tolerance)) {
    fail(Errc::invalid_value, "RoundtableSchedule",
         text("here_tolerance: got ", options.here_tolerance, ", expected a finite number >= 0"));
  }
  if (const auto* weights = std::get_if<BandWeights>(&options.weights)) check_weights(*weights);
  return options;
}

// The rows' sums of |g| are a gradient of one entry a row.
BandMap map_of_rows(const Tensor& g, const RoundtableOptions& options) {
  const Tensor sizes = ops::sum(ops::abs(g), Axis::cols);
  try {
    return band_map(sizes, options.top_k, options.bottom_k, options.here_tolerance);
  } catch (const Error& error) {
    if (error.code() != Errc::non_finite) throw;
    (void)band_map(g, 0, 0, 0.0);  // names the entry
    fail(Errc::non_finite, "RoundtableSchedule",
         "gradient: got a row whose sum of sizes is infinite, expected finite sums");
  }
}

BandEnergy energy_of(const std::array<double, 3>& sums) { return {sums[0], sums[1], sums[2]}; }

Tensor scaled_by_band(const Tensor& gradient, const BandMap& map, const BandWeights& weights,
                      BandBy by) {
  if (by == BandBy::entry) return band_scale(gradient, map, weights);
  const DeviceId device = gradient.device();
  const Tensor ones = Tensor::ones(gradient.rows(), 1, {.device = device});
  const Tensor product = ops::mul(gradient, band_scale(ones, map, weights));
  return ops::add(product, Tensor::zeros(1, 1, {.device = device}));  // +0 for -0
}

}  // namespace

BandEnergy BandEnergy::norm() const noexcept {
  const double total = l1();
  if (total == 0.0) return {1.0 / 3, 1.0 / 3, 1.0 / 3};
  return {above / total, here / total, beneath / total};
}

std::string BandEnergy::repr() const {
  return text("BandEnergy(above=", above, ", here=", here, ", beneath=", beneath, ")");
}

RoundtableSchedule::RoundtableSchedule(std::int64_t rows, std::int64_t cols,
                                       RoundtableOptions options)
    : rows_(rows),
      cols_(cols),
      options_(checked(std::move(options))),
      plans_{plan_for({RankKind::topk, rows, cols, options_.top_k}, options_.device),
             plan_for({RankKind::midk, rows, cols, options_.mid_k}, options_.device),
             plan_for({RankKind::bottomk, rows, cols, options_.bottom_k}, options_.device)} {}

RoundtableSchedule RoundtableSchedule::with_weights(double above, double here,
                                                    double beneath) const {
  const BandWeights weights{above, here, beneath};
  check_weights(weights);
  RoundtableSchedule out = *this;
  out.options_.weights = weights;
  return out;
}

std::string RoundtableSchedule::repr() const {
  return text("RoundtableSchedule(top=", options_.top_k, ", mid=", options_.mid_k,
              ", bottom=", options_.bottom_k, options_.by == BandBy::row ? ", by='row')" : ")");
}

BandMap RoundtableSchedule::map_of(const Tensor& gradient) const {
  if (options_.by == BandBy::row) return map_of_rows(gradient, options_);
  return band_map(gradient, options_.top_k, options_.bottom_k, options_.here_tolerance);
}

Tensor RoundtableSchedule::scaled(const Tensor& gradient, const BandMap& map,
                                  const BandWeights& weights) const {
  return scaled_by_band(gradient, map, weights, options_.by);
}

std::array<Tensor, 3> RoundtableSchedule::split(const Tensor& gradient) const {
  const Tensor g = gradient.detach();
  const BandMap map = map_of(g);
  const auto band = [&](const BandWeights& weights) {
    return detail::relabelled(scaled(g, map, weights), g.ndim() > 2 ? g.sizes() : Sizes(g.shape()));
  };
  return {band({1, 0, 0}), band({0, 1, 0}), band({0, 0, 1})};
}

BandEnergy RoundtableSchedule::band_energy(const Tensor& gradient) const {
  return energy_of(map_of(gradient.detach()).sums);
}

RoundtableSchedule::Weighted RoundtableSchedule::weighted(const Tensor& gradient) const {
  const Tensor g = gradient.detach();
  const BandMap map = map_of(g);
  const BandEnergy energy = energy_of(map.sums);
  const auto* fixed = std::get_if<BandWeights>(&options_.weights);
  const BandWeights weights =
      fixed != nullptr ? *fixed : std::get<BandWeighting>(options_.weights)(energy);
  if (fixed == nullptr) check_weights(weights);
  if (weights == BandWeights{1.0, 1.0, 1.0}) return {g, energy};
  return {scaled(g, map, weights), energy};
}

bool train::PendingBands::serves(const RoundtableSchedule& schedule) {
  return std::holds_alternative<BandWeights>(schedule.options().weights);
}

train::PendingBands::PendingBands(const RoundtableSchedule& schedule, const Tensor& gradient,
                                  detail::Readout& readout)
    : gradient_(gradient.detach()) {
  const RoundtableOptions& options = schedule.options();
  const Tensor sizes =
      options.by == BandBy::row ? ops::sum(ops::abs(gradient_), Axis::cols) : gradient_;
  detail::check_if_non_finite(sizes, [&schedule, g = gradient_] { (void)schedule.band_energy(g); });

  const BandMap map{IndexTensor::empty(1, sizes.size(), ElementType::i32, sizes.device())};
  const auto sums = Buffer::allocate(sizes.device(), sizeof map.sums);
  launch(OpId::band_split, std::array{detail::operand_of(sizes)},
         std::array{map.bands.operand(), operand(*sums, {1, 3}, ElementType::f64)},
         BandSplitCall{.tolerance = options.here_tolerance,
                       .above = options.top_k,
                       .beneath = options.bottom_k});
  number_ = readout.add_copy(sums, sizeof map.sums);

  const auto& weights = std::get<BandWeights>(options.weights);
  if (weights == BandWeights{1.0, 1.0, 1.0}) return;
  Tensor weighted = scaled_by_band(gradient_, map, weights, options.by);
  weighted.add_scaled_inplace(gradient_, 0.0);
  gradient_ = weighted;
}

BandEnergy train::PendingBands::energy(const detail::Readout& readout) const {
  std::array<double, 3> sums{};
  std::memcpy(sums.data(), readout.copy(number_).data(), sizeof sums);
  return energy_of(sums);
}

}  // namespace spiraltorch
