#include "spiraltorch/zspace/tensor_biome.hpp"

#include <algorithm>
#include <cmath>
#include <memory>
#include <numeric>

#include "base/number_text.hpp"
#include "base/svg.hpp"
#include "ops/launch.hpp"
#include "runtime/calls/ball.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "spiraltorch/tensor/region.hpp"
#include "tensor/operand_devices.hpp"
#include "zspace/checks.hpp"
#include "zspace/scatter.hpp"

namespace spiraltorch {
namespace {

// In double: rounded to float32, a row just inside the ball could seem to lie on its boundary.
double row_norm(const float* row, std::int64_t cols) {
  double squares = 0.0;
  for (std::int64_t j = 0; j < cols; ++j) squares += static_cast<double>(row[j]) * row[j];
  return std::sqrt(squares);
}

// Whether a GPU's norms show that all rows are inside the ball, despite their rounding errors.
bool is_clearly_inside(const Tensor& tensor, double root) {
  constexpr double kMostScaledNorm = 1.0 - 2e-6;
  return !tensor.device().is_cpu() && tensor.size() > 0 &&
         root * tensor.detach().norm(Axis::cols).max().item() < kMostScaledNorm;
}

void check_rows_inside(std::string_view op, std::string_view label, const Tensor& tensor,
                       double root) {
  const std::shared_ptr<const float> data = tensor.host();
  for (std::int64_t i = 0; i < tensor.rows(); ++i) {
    const double norm = root * row_norm(data.get() + i * tensor.cols(), tensor.cols());
    if (norm < 1.0) continue;
    fail(Errc::invalid_value, op,
         text("row ", i, " of '", label, "': got scaled norm ", norm, ", expected less than 1"));
  }
}

void check_inside(std::string_view op, std::string_view label, const Tensor& tensor,
                  double curvature) {
  const double root = std::sqrt(-curvature);
  if (!is_clearly_inside(tensor, root)) check_rows_inside(op, label, tensor, root);
  detail::check_same_space(op, detail::space_of(tensor), "poincare", curvature);
}

// Returns the weights divided by the heaviest, so that their sum cannot overflow.
std::vector<double> relative_weights(std::vector<double> weights) {
  const double heaviest = std::ranges::max(weights);
  for (double& w : weights) w /= heaviest;
  return weights;
}

}  // namespace

void TensorBiome::absorb_weighted(std::string_view label, const Tensor& tensor, double weight) {
  detail::check_matrices("absorb", tensor);
  check_positive("absorb_weighted", "weight", weight);
  require(!is_recorded({&tensor}), Errc::unsupported, "absorb",
          "tensor: got a tracked tensor, expected a constant: its gradient would be lost (detach() "
          "it)");
  if (!shoots_.empty()) {
    check_same_shape("absorb_weighted", text("'", label, "'"), tensor.shape(),
                     shoots_.front().shape());
    if (detail::gpu_to_follow("absorb_weighted", {&shoots_.front(), &tensor})) {
      return absorb_weighted(label, tensor.to(shoots_.front().device()), weight);
    }
  }
  Tensor shoot = detail::in_space(topos_.rewrite(label, tensor), detail::space_of(tensor));
  if (points_) check_inside("absorb_weighted", label, shoot, topos_.curvature());
  std::string name(label);
  if (shoots_.size() == shoots_.capacity()) {  // so that nothing below throws
    const std::size_t capacity = std::max<std::size_t>(8, 2 * shoots_.size());
    labels_.reserve(capacity);
    weights_.reserve(capacity);
    shoots_.reserve(capacity);
  }
  labels_.push_back(std::move(name));
  weights_.push_back(weight);
  shoots_.push_back(std::move(shoot));
}

Tensor TensorBiome::stack() const {
  require(!is_empty(), Errc::empty_input, "stack", "the biome is empty");
  return Tensor::cat_rows(shoots_);
}

Tensor TensorBiome::canopy(CanopyMode mode) const {
  require(!is_empty(), Errc::empty_input, "canopy", "the biome is empty");
  if (mode == CanopyMode::gyro) return gyro_canopy();
  std::vector<double> shares = relative_weights(weights_);
  const double total = std::accumulate(shares.begin(), shares.end(), 0.0);
  for (double& w : shares) w /= total;
  const Shape shape = shoots_.front().shape();
  const Tensor flat = detail::reshaped(stack(), {std::ssize(shoots_), shape.size()});
  const Tensor mean = ops::weighted_sum(flat, shares).reshape(shape.rows, shape.cols);
  return topos_.rewrite("canopy", mean);
}

Tensor TensorBiome::gyro_canopy() const {
  const PoincareBall ball(topos_.curvature());
  for (std::size_t k = 0; !points_ && k < shoots_.size(); ++k) {  // `absorb` has checked points
    check_inside("canopy", labels_[k], shoots_[k], topos_.curvature());
  }

  // Row i of every shoot forms group i.
  const auto [rows, cols] = shoots_.front().shape();
  const std::int64_t count = std::ssize(shoots_);
  const DeviceId device = shoots_.front().device();
  require(rows * cols > 0, Errc::empty_input, "canopy", "the shoots have no elements");
  const Tensor points = Tensor::empty(rows, count * cols, device);
  const detail::Region all = detail::Region::of({rows, cols});
  for (detail::Region place{all.sizes, {count * cols, 1}}; const Tensor& shoot : shoots_) {
    detail::copy_region(shoot, all, points, place);
    place.offset += cols;
  }
  const std::vector<double> relative = relative_weights(weights_);
  const Tensor weights = detail::copy_of_region(
      Tensor(1, count, std::span(relative), {.device = device}), {{rows, count}, {0, 1}});
  std::vector<std::int64_t> firsts(static_cast<std::size_t>(rows + 1));
  for (std::int64_t i = 0; i <= rows; ++i) firsts.data()[i] = i * count;
  const auto groups = IndexTensor::from_values(1, rows + 1, firsts, ElementType::i32, device);

  Tensor means = ops::run_new(OpId::ball_gyromidpoint, {rows, cols}, device,
                              {operand(*points.buffer(), {rows * count, cols}),
                               operand(*weights.buffer(), {rows * count, 1}), groups.operand()},
                              BallSpace{.kappa = -ball.curvature(), .rim = ball.rim()});
  return detail::computed_in(std::move(means), {false, ball.curvature(), ball.rim()});
}

std::vector<Tensor> TensorBiome::shoots() const {
  std::vector<Tensor> out;
  for (const Tensor& shoot : shoots_) out.push_back(shoot.clone());
  return out;
}

double TensorBiome::total_weight() const {
  return std::accumulate(weights_.begin(), weights_.end(), 0.0);
}

void TensorBiome::clear() {
  labels_.clear();
  weights_.clear();
  shoots_.clear();
}

std::string TensorBiome::svg() const {
  std::optional<double> boundary;
  if (points_) boundary = 1.0 / std::sqrt(-topos_.curvature());
  std::vector<zspace::Scatter> plots;
  for (std::size_t k = 0; k < std::min<std::size_t>(size(), 24); ++k) {
    const std::string weight = number_text(weights_[k], std::chars_format::general, 3);
    plots.push_back({text(labels_[k], " (weight ", weight, ")"), shoots_[k], false, boundary});
  }
  if (!is_empty()) {
    const Tensor mean = canopy(points_ ? CanopyMode::gyro : CanopyMode::mean);
    plots.push_back({text("Canopy of ", size()), mean, false, boundary});
  }
  return zspace::scatter_svg(plots);
}

void TensorBiome::view(const std::string& path) const { write_svg(path, svg()); }

std::string TensorBiome::repr() const {
  return text("TensorBiome(curvature=", topos_.curvature(), ", shoots=", shoots_.size(), ")");
}

}  // namespace spiraltorch
