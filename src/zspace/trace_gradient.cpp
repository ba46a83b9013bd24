// The gradient of a trace's objective, which combines its model, flow, barycenter and tower.
#include <utility>
#include <vector>

#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"
#include "zspace/checks.hpp"
#include "zspace/contributions.hpp"

namespace spiraltorch {
namespace {

constexpr std::string_view kObjectiveGradient = "objective_gradient";

// Returns the objective's weight for one part of a trace. `setter` names the method that sets that
// part.
double part_weight(std::string_view name, std::optional<double> given, bool has_part,
                   std::string_view setter) {
  const double weight = given.value_or(has_part ? 1.0 : 0.0);
  zspace::check_finite(kObjectiveGradient, name, weight);
  if (weight != 0.0 && !has_part) {
    fail(Errc::empty_input, kObjectiveGradient,
         text(name, ": got the weight ", weight,
              ", expected none for a part that the trace lacks: call ", setter));
  }
  return weight;
}

}  // namespace

// The last point of the path, as a recorded function of the seed.
Tensor SpiralDifferentialTrace::flow_end(const Tensor& seed) const {
  Tensor end = in_ball(kObjectiveGradient, "input", seed);
  for (const Deformation& by : deformations_) {
    end = step(end, by);
  }
  return settings_.topos ? zspace::saturated(end, settings_.topos->saturation()) : end;
}

// The gradient of the explained outputs' sum, times a weight.
Tensor SpiralDifferentialTrace::output_gradient(const Tensor& at, double weight) const {
  Tensor slopes;
  while_tracing([&] {
    const zspace::ExplainedOutputs outputs([this](const Tensor& x) { return answer(x); }, seed_,
                                           output_, kObjectiveGradient);
    slopes = outputs.gradient(at, std::vector<double>(outputs.columns().size(), weight));
    require(outputs.has_gradient(), Errc::graph, kObjectiveGradient,
            "the model's output has no gradient by its input: compute it with operations of "
            "tensors, without detach or no_grad");
  });
  return slopes;
}

Tensor SpiralDifferentialTrace::objective_gradient(const TraceWeights& weights) const {
  const double of_output = part_weight("output", weights.output, !model_.empty(), "via");
  const double of_barycenter =
      part_weight("barycenter", weights.barycenter, barycenter_.has_value(), "with_barycenter");
  const double of_tower = part_weight("tower", weights.tower, !levels_.empty(), "with_infinity");
  require(!model_.empty() || barycenter_ || !levels_.empty(), Errc::empty_input, kObjectiveGradient,
          "the trace has no objective: call via, with_barycenter or with_infinity");

  // Collect the reference tensors whose distances enter the objective, each with its weight.
  std::vector<std::pair<Tensor, double>> anchors;
  if (barycenter_ && of_barycenter != 0.0) {
    check_same_shape(kObjectiveGradient, "barycenter", barycenter_->shape(), seed_.shape());
    anchors.emplace_back(in_ball(kObjectiveGradient, "barycenter", barycenter_->to(seed_.device())),
                         of_barycenter);
  }
  for (const Tensor& level : levels_) {
    anchors.emplace_back(of_tower != 0.0 ? in_ball(kObjectiveGradient, "level", level) : level,
                         of_tower);
  }

  // The model is linearised at the end of the flow, so that its parameters get no gradient.
  const Recording recording;
  Tensor seed = seed_.clone();
  seed.requires_grad_();
  const Tensor end = flow_end(seed);
  Tensor sum =
      (of_output != 0.0 ? end * output_gradient(end.detach(), of_output) : end * 0.0).sum();
  const PoincareBall ball(settings_.curvature);
  for (const auto& [anchor, weight] : anchors) {
    const Tensor apart = deformations_.empty() ? end - anchor : ball.dist(end, ball.import(anchor));
    sum = sum + apart.norm() * weight;
  }

  const Tensor one = Tensor::ones(1, 1, {.device = seed_.device()});
  Tensor out = gradient_by(seed, sum, one).value_or(seed_ * 0.0).detach();
  zspace::check_finite(kObjectiveGradient, "gradient", out);
  return detail::with_sample_axes(std::move(out), sizes_);
}

}  // namespace spiraltorch
