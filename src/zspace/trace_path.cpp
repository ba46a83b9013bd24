#include <algorithm>
#include <cmath>
#include <functional>

#include "base/number_text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"
#include "zspace/checks.hpp"
#include "zspace/contributions.hpp"
#include "zspace/token_path.hpp"

// The path of a trace, and the values that are computed along it.
namespace spiraltorch {
namespace {

constexpr int kSteps = 32;
// The largest allowed difference between a row's summed contributions and its change in output.
constexpr double kPromisedGap = 0.001;

// Returns the positions, from 0 to 1, of the steps and of the ends of the path's parts.
std::vector<double> positions_of(std::vector<double> radii, std::size_t parts) {
  if (radii.empty()) {
    for (int k = 1; k <= kSteps; ++k) radii.push_back(k);
  }
  const double largest = *std::max_element(radii.begin(), radii.end());
  std::vector<double> out{0.0};
  for (const double r : radii) out.push_back(r / largest);
  for (std::size_t k = 1; k <= parts; ++k) {
    out.push_back(static_cast<double>(k) / static_cast<double>(parts));
  }
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

Tensor matrix(const std::vector<double>& numbers, std::int64_t rows, DeviceId device) {
  return {rows, std::ssize(numbers) / rows, std::span<const double>(numbers), {.device = device}};
}

// Returns the points at these fractions of a straight line, below each other.
Tensor points_between(const Tensor& start, const Tensor& end,
                      const std::vector<double>& fractions) {
  const auto as_row = [](const Tensor& x) { return x.reshape(1, x.size()); };
  const std::int64_t count = std::ssize(fractions);
  Tensor points = as_row(end - start) * matrix(fractions, count, start.device());
  points.add_row_inplace(as_row(start));
  return detail::relabelled(points, {count * start.rows(), start.cols()});
}

// Checks all points with one wait for a GPU, and returns them within the guard's saturation.
Tensor guarded_points(const zspace::PathPoints& points, const std::optional<OpenTopos>& guard) {
  if (const std::int64_t bad = ops::first_non_finite(points.stacked, guard.has_value()); bad >= 0) {
    const std::int64_t size = points.stacked.size() / points.count;
    zspace::fail_non_finite(guard ? "rewrite" : "resonate", guard ? "'path'" : "path",
                            points.at(bad / size), bad % size);
  }
  return guard ? zspace::saturated(points.stacked, guard->saturation()) : points.stacked;
}

}  // namespace

// Returns the tensor as a point of the ball if the trace has deformations, and otherwise as it is.
Tensor SpiralDifferentialTrace::in_ball(std::string_view op, std::string_view what,
                                        const Tensor& given) const {
  if (deformations_.empty()) return given;
  Tensor point = PoincareBall(settings_.curvature).import(given);
  if (!point.detach().allclose(given.detach(), 1e-4, 0.0)) {
    fail(Errc::invalid_value, op,
         text("the ", what,
              " lies outside the ball, in which deform moves it. Map it into the "
              "ball with expmap0, or leave out deform"));
  }
  return point;
}

// Returns the point that represents the input or the baseline on a path or a flow.
Tensor SpiralDifferentialTrace::entered(std::string_view what, const Tensor& given) const {
  const std::optional<OpenTopos>& guard = settings_.topos;
  Tensor point = in_ball("resonate", what, given);
  if (guard && !guard->rewrite("path", point).allclose(point, 1e-4, 0.0)) {
    warn_model(text("[resonate] the ", what,
                    " exceeds the guard's saturation, so the trace explains a ",
                    "clipped point. Scale it down, or raise the saturation"));
  }
  return point;
}

struct SpiralDifferentialTrace::Path {
  std::vector<double> positions;
  zspace::PathPoints points;
};

SpiralDifferentialTrace::Path SpiralDifferentialTrace::path() const {
  const PoincareBall ball(settings_.curvature);
  const bool bends = !deformations_.empty();
  const Tensor seed = entered("input", seed_);
  std::vector<std::function<Tensor(double)>> parts;
  Tensor start;
  if (reference_ || !bends) {
    start = entered("baseline", reference_ ? *reference_ : seed_.scale(0.0));
    parts.emplace_back([point = seed](double /*end*/) { return point; });
  }
  Tensor from = seed;
  for (const Deformation& by : deformations_) {
    parts.emplace_back([ball, from, velocity = by.generator.hadamard(by.direction)](double t) {
      return ball.expmap(from, velocity.scale(t));
    });
    from = step(from, by);
  }
  Path out{positions_of(radii_ ? radii_() : std::vector<double>{}, parts.size()), {}};
  const std::int64_t count = std::ssize(out.positions);
  out.points = {Tensor::empty(count * seed.rows(), seed.cols(), seed.device()), count};
  std::vector<double> ways = out.positions;
  for (double& way : ways) way *= static_cast<double>(parts.size());

  // The straight part's points before the seed are computed at once, and the others one by one.
  const std::vector<double> straight(ways.begin(),
                                     std::ranges::lower_bound(ways, start.defined() ? 1.0 : 0.0));
  if (!straight.empty() && seed.size() > 0) {
    out.points.stacked.assign({0, std::ssize(straight) * seed.rows()}, {},
                              points_between(start, seed, straight));
  }
  detail::Mark mark;
  for (std::int64_t k = std::ssize(straight); k < count; ++k) {
    const double way = ways[static_cast<std::size_t>(k)];
    const std::size_t part = std::min(static_cast<std::size_t>(way), parts.size() - 1);
    const Tensor x = parts[part](way - static_cast<double>(part));
    out.points.stacked.assign(out.points.rows_of(k), {}, x);
    mark = k == 0 ? detail::mark_of(x) : mark.joined(detail::mark_of(x));
  }
  out.points.stacked = detail::marked(out.points.stacked, mark);
  out.points.stacked = guarded_points(out.points, settings_.topos);
  return out;
}

Tensor SpiralDifferentialTrace::distances(const Path& path, std::string_view what,
                                          List<Tensor> from) const {
  std::vector<Tensor> anchors;
  for (const Tensor& y : from) anchors.push_back(in_ball("resonate", what, y.to(seed_.device())));
  const PoincareBall ball(settings_.curvature);
  std::vector<Tensor> out;
  for (std::int64_t k = 0; k < path.points.count; ++k) {
    const Tensor x = path.points.at(k);
    for (const Tensor& y : anchors) {
      out.push_back((deformations_.empty() ? x - y : ball.dist(x, y)).norm());
    }
  }
  return Tensor::cat_rows(out).reshape(path.points.count, std::ssize(anchors));
}

Tensor SpiralDifferentialTrace::linearisation() const {
  const Tensor& direction = deformations_.back().direction;
  if (model_.size() == 1 && std::holds_alternative<Tensor>(model_[0])) return answer(direction);
  const zspace::ExplainedOutputs outputs([this](const Tensor& x) { return answer(x); }, seed_,
                                         output_);
  const std::vector<double> slopes = outputs.along(seed_, direction);
  return matrix(slopes, std::ssize(slopes), seed_.device());
}

void SpiralDifferentialTrace::add_path(DifferentialResonance& out) const {
  const Path way = path();
  const std::int64_t count = way.points.count;
  const auto put = [&out](std::string_view name, const Tensor& x) {
    out.values_.emplace_back(name, x);
  };
  put("path_points", way.points.stacked);
  put("path_positions", matrix(way.positions, count, seed_.device()));
  const bool has_density = barycenter_ && barycenter_->shape() == seed_.shape();
  std::optional<Tensor> tower;
  if (has_density) {  // the density is also the reference if there are no levels
    tower = distances(way, "barycenter", {&*barycenter_, 1});
    put("path_barycenter_distances", *tower);
  }
  if (!levels_.empty()) tower = distances(way, "level", levels_);
  if (tower) put("path_tower_distances", *tower);
  if (model_.empty()) return;
  zspace::TokenPath model([this](const Tensor& x) { return answer(x); }, way.points.at(0));
  const zspace::ExplainedOutputs outputs(std::ref(model), seed_, output_, "resonate",
                                         row_wise_width());
  const zspace::Contributions found = zspace::contributions(outputs, way.points);
  if (model.has_tokens()) put("token_ids", seed_);
  put("path_answers", matrix(found.answers, count, seed_.device()));
  put("contributions", matrix(found.shares, seed_.rows(), seed_.device()));
  out.outputs_ = outputs.columns();
  out.unexplained_ = found.unexplained;
  out.mixes_rows_ = found.mixes_rows;
  if (!found.mixes_rows || found.row_gap <= found.unexplained + kPromisedGap) return;
  warn_model(
      text("resonate: the model mixes rows or is random, so the contributions explain the sum of "
           "all rows' outputs: those of a single row miss its change by up to ",
           number_text(found.row_gap, std::chars_format::general, 3),
           ". To explain one row, let the model return that row alone; with batch "
           "normalisation, call eval() first"));
}

}  // namespace spiraltorch
