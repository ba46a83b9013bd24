#include "spiraltorch/zspace/hypergrad.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <span>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "base/unicode.hpp"
#include "runtime/calls/ball.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "tensor/leaf_gradients.hpp"
#include "zspace/checks.hpp"
#include "zspace/tape_rows.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch {
namespace {

using detail::GradientLock;
using detail::TapeRows;

// In mean legs: enough for rounding, too little to cut a corner that anyone would see.
constexpr double kRoom = 0.1;

constexpr std::string_view kBallOnly =
    "texts and barycenter paths are points of the ball: use a tape that is not on the hyperboloid";

using Pair = std::pair<const Tensor*, const Tensor*>;

// Distances over all rows; a device is asked once for all of them.
std::vector<double> distances(const Manifold& manifold, const std::vector<Pair>& pairs) {
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  std::vector<Tensor> columns;
  columns.reserve(pairs.size());
  for (const auto& [x, y] : pairs) {
    columns.push_back(ball != nullptr ? ball->dist(*x, *y) : x->sub(*y).norm(Axis::cols));
  }
  const auto rows = Tensor::cat_rows(columns).data();
  const std::size_t each = rows.size() / pairs.size();
  std::vector<double> out(pairs.size(), 0.0);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    out[i / each] = std::hypot(out[i / each], static_cast<double>(rows[i]));
  }
  return out;
}

struct Leg {
  std::size_t end = 0;      // the stage to head for
  double length = 0.0;      // to there
  double afterwards = 0.0;  // from there by the other stages to the last
};

// A leg is joined where the distances from its two ends add up to little more than its length.
// These sums are convex along geodesics, so who heads for a leg's end stays on it, and there joins
// the next. Weights on no leg head for the last stage: if they returned to the first one, a
// barycenter that changes, or any other pull, would keep them there.
Leg next_leg(const Manifold& manifold, const Tensor& from, const std::vector<Tensor>& stages) {
  const std::size_t legs = stages.size() - 1;
  std::vector<Pair> pairs;
  pairs.reserve(stages.size() + legs);
  for (const Tensor& stage : stages) pairs.emplace_back(&from, &stage);
  for (std::size_t k = 0; k < legs; ++k) pairs.emplace_back(&stages[k], &stages[k + 1]);
  const std::vector<double> all = distances(manifold, pairs);
  const std::span<const double> lengths(all.begin() + std::ssize(stages), all.end());
  const double whole = std::accumulate(lengths.begin(), lengths.end(), 0.0);
  double afterwards = 0.0;
  for (std::size_t k = legs; k > 0; --k) {
    const double room = kRoom * whole / static_cast<double>(legs);
    if (all[k - 1] + all[k] <= lengths[k - 1] + room) return {k, all[k], afterwards};
    afterwards += lengths[k - 1];
  }
  return {legs, all[legs], 0.0};
}

// Moves `from` towards the next stage by the fraction `share` of the remaining path, but not past
// that stage. All rows move together. Repeated calls reach the last stage.
Tensor approached(const Manifold& manifold, const Tensor& from, std::span<const Tensor> stages,
                  double share) {
  std::vector<Tensor> inside(stages.begin(), stages.end());
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  if (ball != nullptr) {
    for (Tensor& stage : inside) stage = ball->import(stage);
  }
  const Leg leg = next_leg(manifold, from, inside);
  if (leg.length == 0.0) return from;
  // In flat space a length may lie beyond float32.
  const double left = std::isfinite(leg.length) ? (leg.length + leg.afterwards) / leg.length : 1.0;
  const double part = std::min(1.0, share * left);
  if (ball != nullptr) return ball->geodesic(from, inside[leg.end], part);
  return from.add(inside[leg.end].sub(from).scale(part));
}

// The mean, in the tangent space at `from`, of the steps towards all targets. Each covers as much
// of its path as that many steps towards one target would.
Tensor approached_all(const Manifold& manifold, const Tensor& from,
                      const std::vector<std::vector<Tensor>>& targets, double rate) {
  const auto count = static_cast<double>(targets.size());
  const double share = rate < 1.0 ? -std::expm1(count * std::log1p(-rate)) : 1.0;
  const auto* ball = std::get_if<PoincareBall>(&manifold);
  Tensor mean = from.scale(0.0);
  for (std::vector<Tensor> stages : targets) {
    for (Tensor& stage : stages) stage = stage.to(from.device());
    Tensor end = approached(manifold, from, stages, share);
    if (targets.size() == 1) return end;
    mean = mean.add((ball != nullptr ? ball->logmap(from, end) : end.sub(from)).scale(1.0 / count));
  }
  return ball != nullptr ? ball->expmap(from, mean) : from.add(mean);
}

// A row of the tape's width looks as if it applied to each row, but it is read as all coordinates.
void warn_of_single_row(std::string_view op, std::string_view what, std::int64_t width, Shape shape,
                        std::string_view effect) {
  if (shape.rows < 2 || width != shape.cols) return;
  warn_usage(text('[', op, "] the ", what, " has the width of one row, ", width,
                  ", but it is not repeated for the tape's ", shape.rows, " rows: ", effect));
}

// The depth bounds texts, whose length has nothing to do with the tape's.
OpenTopos default_topos(double curvature, std::int64_t size) {
  return OpenTopos(curvature, 1e-6, 1e6, std::max<std::int64_t>(4096, 4 * size), size);
}

OpenTopos with_room(const OpenTopos& topos, Shape shape) {
  if (shape.size() > topos.max_volume()) {
    fail(Errc::volume_exceeded, "Hypergrad",
         text("tape: got ", shape.size(), " entries, expected at most the topos' ",
              topos.max_volume()));
  }
  return topos;
}

OpenTopos checked_topos(double curvature, Shape shape, const std::optional<OpenTopos>& given) {
  check_curvature("Hypergrad", curvature);
  check_shape("Hypergrad", shape.rows, shape.cols);
  if (!given) return default_topos(curvature, shape.size());
  if (!curvatures_match(given->curvature(), curvature, given->tolerance())) {
    fail(Errc::curvature_mismatch, "Hypergrad",
         text("topos: got curvature ", given->curvature(), ", expected ", curvature));
  }
  return with_room(*given, shape);
}

}  // namespace

Hypergrad::Hypergrad(double curvature, double learning_rate, std::int64_t rows, std::int64_t cols,
                     const std::optional<OpenTopos>& topos)
    : Hypergrad(curvature, learning_rate, checked_topos(curvature, {rows, cols}, topos),
                {rows, cols}) {}

Hypergrad::Hypergrad(double curvature, double learning_rate, const OpenTopos& topos, Shape shape)
    : curvature_(curvature), topos_(topos), shape_(shape) {
  check_positive("Hypergrad", "learning_rate", learning_rate);
  state_.learning_rate = state_.base_rate = learning_rate;
}

Hypergrad Hypergrad::euclidean(double learning_rate, std::int64_t rows, std::int64_t cols,
                               const std::optional<OpenTopos>& topos) {
  check_shape("Hypergrad", rows, cols);
  const Shape shape{rows, cols};
  return {0.0, learning_rate, topos ? with_room(*topos, shape) : default_topos(-1.0, shape.size()),
          shape};
}

Manifold Hypergrad::manifold() const {
  if (curvature_ == 0.0) return Euclidean();
  if (on_hyperboloid_) return Lorentz(curvature_);
  return PoincareBall(curvature_, rim_);
}

void Hypergrad::set_ball(const PoincareBall& ball) {
  if (!curvatures_match(ball.curvature(), curvature_)) {
    fail(Errc::curvature_mismatch, "set_ball",
         text("ball: got curvature ", ball.curvature(), ", expected ", curvature_));
  }
  rim_ = ball.rim();
  on_hyperboloid_ = false;
}

void Hypergrad::set_hyperboloid(const Lorentz& hyperboloid) {
  if (!curvatures_match(hyperboloid.curvature(), curvature_)) {
    fail(Errc::curvature_mismatch, "set_hyperboloid",
         text("hyperboloid: got curvature ", hyperboloid.curvature(), ", expected ", curvature_));
  }
  require(TapeRows::values(*this).ways.empty(), Errc::unsupported, "set_hyperboloid", kBallOnly);
  on_hyperboloid_ = true;
}

std::string Hypergrad::repr() const {
  return text("Hypergrad(curvature=", curvature_, ", learning_rate=", learning_rate(),
              ", rows=", shape().rows, ", cols=", shape().cols, ")");
}

double Hypergrad::learning_rate() const noexcept {
  const GradientLock lock;
  return state_.learning_rate;
}

double Hypergrad::base_rate() const noexcept {
  const GradientLock lock;
  return state_.base_rate;
}

std::int64_t Hypergrad::step_count() const noexcept {
  const GradientLock lock;
  return state_.step_count;
}

void Hypergrad::set_step_count(std::int64_t count) {
  check_count("set_step_count", "count", count, 0, detail::kMostTapeSteps);
  const GradientLock lock;
  state_.step_count = count;
  state_.use.largest_gradient = count > 0 ? detail::kOrdinaryGradient : 0.0;
}

void Hypergrad::reset() {
  const GradientLock lock;
  state_.gradient = TapeRows::blank(*this, state_.gradient.device);
  state_.ways.clear();
}

void Hypergrad::replace_buffer(const Tensor& differential) {
  check_same_shape("accumulate_wave", "wave", differential.shape(), shape());
  topos_.guard_tensor("wave", differential);
  TapeRows::hold(*this, TapeRows::sum(*this, {}, differential));
}

const Tensor& Hypergrad::buffer() const noexcept {
  const GradientLock lock;
  state_.is_referenced = true;
  try {
    (void)TapeRows::dense(*this);
  } catch (...) {
    return state_.gradient.buffer;  // undefined, so that any use of it throws
  }
  return state_.gradient.buffer;
}

std::vector<float> Hypergrad::gradient() const {
  const detail::TapeValues values = TapeRows::values(*this);
  std::vector<float> out = TapeRows::whole(*this, values.gradient).data();
  for (const std::vector<Tensor>& stages : values.ways) {
    const auto last = stages.back().data();
    const auto first = stages.size() == 1 ? std::vector<float>(last.size()) : stages.front().data();
    for (std::size_t i = 0; i < out.size(); ++i) {
      out[i] = static_cast<float>(topos_.saturate_scalar(static_cast<double>(out[i]) +
                                                         static_cast<double>(first[i] - last[i])));
    }
  }
  return out;
}

void Hypergrad::scale_learning_rate(double factor) {
  check_positive("scale_learning_rate", "factor", factor);
  const double rate = learning_rate() * factor;
  check_positive("scale_learning_rate", "learning rate", rate);
  set_learning_rate(rate);
}

void Hypergrad::set_learning_rate(double rate) { schedule_rate(rate, rate); }

void Hypergrad::schedule_rate(double base, double rate) {
  if (!(rate >= 0) || !std::isfinite(rate)) {
    fail(Errc::invalid_value, "set_learning_rate",
         text("rate: got ", rate, ", expected a finite number >= 0"));
  }
  const GradientLock lock;
  state_.learning_rate = rate;
  state_.base_rate = base;
}

void Hypergrad::accumulate_wave(const Tensor& tensor) {
  check_same_shape("accumulate_wave", "wave", tensor.shape(), shape());
  topos_.guard_tensor("wave", tensor);
  TapeRows::hold(*this, TapeRows::sum(*this, TapeRows::held(*this), tensor));
}

void Hypergrad::accumulate_complex_wave(const ComplexTensor& wave) {
  check_same_shape("accumulate_complex_wave", "wave as re, im columns",
                   {wave.rows(), 2 * wave.cols()}, shape());
  accumulate_wave(wave.to_tensor());
}

void Hypergrad::accumulate_pair(const Tensor& prediction, const Tensor& target) {
  if (target.ndim() > 2) {
    detail::check_same_sizes("accumulate_pair", "target", target.sizes(), prediction.sizes());
  }
  const NoGrad guard;
  check_same_shape("accumulate_pair", "prediction", prediction.shape(), shape());
  if (target.shape() != shape() && target.rows() != 1) {
    fail(Errc::shape_mismatch, "accumulate_pair",
         text("target: got ", to_text(target.shape()), ", expected ", to_text(shape()),
              " or one row"));
  }
  topos_.guard_tensor("prediction", prediction);
  zspace::check_finite("accumulate_pair", "target", target);
  Tensor goal = target.detach();
  if (goal.cols() != shape().cols) {
    Tensor restricted(1, shape().size(), {.requires_grad = false, .device = goal.device()});
    const std::int64_t used = std::min(goal.cols(), shape().size());
    restricted.assign({}, {.start = 0, .stop = used}, goal.slice({}, {.start = 0, .stop = used}));
    goal = restricted.reshape(shape().rows, shape().cols);
  }
  const Tensor difference = prediction.detach().sub(goal);
  TapeRows::hold(*this, TapeRows::sum(*this, TapeRows::held(*this), difference));
}

void Hypergrad::accumulate_barycenter_path(List<BarycenterIntermediate> intermediates) {
  const NoGrad guard;
  constexpr const char* kName = "accumulate_barycenter_path";
  require(!on_hyperboloid_, Errc::unsupported, kName, kBallOnly);
  require(!intermediates.empty(), Errc::empty_input, kName, "stages must not be empty");
  for (std::size_t k = 0; k < intermediates.size(); ++k) {
    const Tensor& density = intermediates[k].density;
    check_same_shape(kName, text("stage ", k), density.shape(), shape());
    topos_.guard_tensor(text("stage ", k), density);
  }
  std::vector<Tensor> stages;
  for (const auto& stage : intermediates) stages.push_back(stage.density.detach().clone());
  if (curvature_ != 0.0) {
    const Tensor& target = stages.back();
    const Tensor reached = PoincareBall(curvature_, rim_).import(target);
    if (reached.sub(target).squared_l2_norm() > 1e-6 * target.squared_l2_norm()) {
      fail(Errc::invalid_value, kName,
           text("the target lies outside the ball of curvature ", curvature_,
                ", so the weights cannot reach it: choose a curvature nearer to 0"));
    }
  }
  add_target(std::move(stages));
}

void Hypergrad::add_target(std::vector<Tensor> stages) {
  const GradientLock lock;
  state_.ways.push_back(std::move(stages));
}

Tensor Hypergrad::point_of(std::string_view op, const TextEncoder& encoder,
                           std::string_view text) const {
  require(!on_hyperboloid_, Errc::unsupported, op, kBallOnly);
  const bool is_flat = curvature_ == 0.0;  // takes the point's coordinates as they are
  if (!is_flat && !curvatures_match(encoder.curvature(), curvature_, topos_.tolerance())) {
    fail(Errc::curvature_mismatch, op,
         spiraltorch::text("encoder: got curvature ", encoder.curvature(), ", expected ",
                           curvature_));
  }
  const auto codes = decode_utf8(op, text);
  topos_.guard_depth(static_cast<std::int64_t>(codes.size()));
  warn_of_single_row(op, "encoder", encoder.dim().value_or(0), shape(),
                     "one longer encoding is cut into rows, none of which is the text's point. Use "
                     "a tape for each row");
  const Tensor point = encoder.encode_z_space(text, shape().size());  // made on the host
  return point.reshape(shape().rows, shape().cols);
}

void Hypergrad::absorb_text(const TextEncoder& encoder, std::string_view text) {
  const Tensor point = point_of("absorb_text", encoder, text);
  topos_.guard_tensor("wave", point);
  const detail::TapeGradient before = TapeRows::held(*this);
  detail::TapeGradient next = TapeRows::sum(*this, before, point.to(before.device));
  next.has_home = before.has_home;
  TapeRows::hold(*this, std::move(next));
}

void Hypergrad::approach_text(const TextEncoder& encoder, std::string_view text) {
  add_target({point_of("approach_text", encoder, text)});
}

Tensor Hypergrad::moved(const Tensor& points, const Tensor& gradient, double rate) const {
  if (on_hyperboloid_) {
    const Lorentz hyperboloid(curvature_);
    return hyperboloid.expmap(points, hyperboloid.egrad2rgrad(points, gradient).scale(-rate));
  }
  Tensor next = Tensor::empty(points.rows(), points.cols(), points.device());
  const std::array in{detail::operand_of(points), detail::operand_of(gradient)};
  const KernelOperand out = detail::operand_of(next);
  if (curvature_ == 0.0) {
    const std::array scalars{-rate};
    launch(OpId::add_scaled, {.in = in, .out = {&out, 1}, .scalars = scalars, .ints = {}});
  } else {
    launch(OpId::ball_sgd_step, in, {&out, 1},
           BallSgdStepCall{.ball = {-curvature_, rim_}, .rate = rate});
  }
  return next;
}

Tensor Hypergrad::approaching(const Tensor& points, const detail::TapeValues& values) const {
  if (values.ways.empty()) {
    return points;
  }

  // Another target or a gradient pulls the points off a path. Only an undisturbed path is followed
  // by stages.
  std::vector<std::vector<Tensor>> targets = values.ways;
  const bool is_disturbed =
      targets.size() > 1 || (targets.front().size() > 1 && !values.gradient.is_blank &&
                             TapeRows::whole(*this, values.gradient).abs().max().item() != 0);
  if (is_disturbed) {
    for (std::vector<Tensor>& stages : targets) stages.erase(stages.begin(), stages.end() - 1);
  }
  return approached_all(manifold(), points, targets, values.learning_rate);
}

Tensor Hypergrad::stepped(const Tensor& weights) const {
  detail::check_same_manifold("stepped", weights, manifold());
  detail::TapeStep step(*this, weights, false);
  step.plan(learning_rate());
  return step.next();
}

void Hypergrad::take_step(Tensor& weights, const Tensor& next) {
  const NoGrad guard;
  detail::TapeGradient emptied = TapeRows::blank(*this, weights.device());
  weights.copy_(next);
  TapeRows::end_step(*this, std::move(emptied));
}

// In a curved space it also projects the rows that have no gradient.
void Hypergrad::apply(Tensor& weights) {
  detail::check_same_manifold("apply", weights, manifold());
  detail::TapeStep step(*this, weights, curvature_ == 0.0);
  step.plan(learning_rate());
  step.take(*this);
}

}  // namespace spiraltorch
