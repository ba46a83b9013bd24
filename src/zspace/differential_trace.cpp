#include "spiraltorch/zspace/differential_trace.hpp"

#include <algorithm>
#include <utility>

#include "base/checks.hpp"
#include "base/lazy.hpp"
#include "base/non_copyable.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "tensor/operand_devices.hpp"
#include "zspace/checks.hpp"

namespace spiraltorch {
namespace {

void check_output(std::optional<std::int64_t> output) {
  if (!output || *output >= 0) return;
  fail(Errc::out_of_range, "via", text("output: got ", *output, ", expected a column from 0"));
}

// Finite inputs can overflow on the way; a NaN that this leaves is reported, not returned.
Tensor checked_result(std::string_view label, const Tensor& x,
                      const std::optional<OpenTopos>& topos) {
  if (topos) return topos->rewrite(label, x);
  const std::int64_t position = ops::first_non_finite(x, true);
  if (position >= 0) zspace::fail_non_finite("resonate", label, x, position);
  return x.clone();
}

// A module among the functions of a model. `width` is its `detail::row_wise_width`.
struct TracedLayers {
  std::function<Tensor(const Tensor&)> forward;
  std::function<std::int64_t()> width;
  Tensor operator()(const Tensor& x) const { return forward(x); }
};

thread_local int running_traces = 0;

struct Tracing : NonCopyable {
  Tracing() { ++running_traces; }
  ~Tracing() { --running_traces; }
};

// Writes only to what has changed: a live graph may have read the others.
void restore_buffers(std::vector<std::pair<Tensor, Tensor>>& saved) {
  const NoInterrupt whole;
  for (auto& [buffer, before] : saved) {
    if (buffer.data() != before.data()) buffer.copy_(before);
  }
}

}  // namespace

bool is_tracing() noexcept { return running_traces > 0; }

SpiralDifferentialTrace::SpiralDifferentialTrace(const Tensor& seed, TraceSettings settings)
    : sizes_(seed.ndim() > 2 ? seed.sizes() : Sizes(seed.shape())),
      seed_(detail::folded(detail::sample_rows(seed.detach())).clone()),
      settings_(std::move(settings)) {
  zspace::check_finite("trace", "seed", seed_);
  if (settings_.topos) settings_.topos->guard_tensor("seed", seed_);
}

std::string SpiralDifferentialTrace::repr() const {
  return text("SpiralDifferentialTrace(curvature=", settings_.curvature, ", rows=", seed_.rows(),
              ", cols=", seed_.cols(), ", deformations=", deformations_.size(), ")");
}

// Returns a tensor of the seed's sizes, or of its rows, with a row for each sample.
Tensor SpiralDifferentialTrace::given_rows(std::string_view op, std::string_view what,
                                           const Tensor& tensor) const {
  if (tensor.ndim() > 2 && !detail::have_same_order(tensor.sizes(), sizes_)) {
    fail(Errc::shape_mismatch, op,
         text(what, ": got ", to_text(tensor.sizes()), ", expected ", to_text(sizes_)));
  }
  if (tensor.ndim() <= 2) check_same_shape(op, what, tensor.shape(), seed_.shape());
  return detail::viewed(tensor.detach(), seed_.shape());
}

Tensor SpiralDifferentialTrace::checked_copy(std::string_view op, std::string_view what,
                                             const Tensor& tensor) const {
  const Tensor rows = given_rows(op, what, tensor);
  zspace::check_finite(op, what, rows);
  return detail::brought_to(op, seed_.device(), rows).clone();
}

SpiralDifferentialTrace& SpiralDifferentialTrace::deform(const Tensor& generator,
                                                         const Tensor& direction) {
  Deformation next{checked_copy("deform", "generator", generator),
                   checked_copy("deform", "direction", direction)};
  deformations_.push_back(std::move(next));
  return *this;
}

SpiralDifferentialTrace& SpiralDifferentialTrace::via(const Tensor& kernel,
                                                      const std::optional<Tensor>& source,
                                                      std::optional<std::int64_t> output) {
  const NoGrad guard;
  detail::check_matrices("via", kernel);
  const Tensor* before = model_.empty() ? nullptr : std::get_if<Tensor>(&model_.back());
  if (before != nullptr || model_.empty()) {  // what a module gives is known when it is asked
    const std::int64_t inner = before != nullptr ? before->cols() : seed_.cols();
    check_row_count("via", "kernel", kernel.shape(), inner);
  }
  if (detail::gpu_to_follow("via", {&seed_, &kernel})) {
    return via(kernel.to(seed_.device()), source, output);
  }
  zspace::check_finite("via", "kernel", kernel);
  check_output(output);
  std::optional<Tensor> new_source = source_;
  if (source) new_source = checked_copy("via", "source", *source);
  if (before != nullptr) {
    model_.back() = before->matmul(detail::folded(kernel));
  } else {
    model_.emplace_back(detail::folded(kernel.detach()).clone());
  }
  source_ = std::move(new_source);
  if (output) output_ = output;
  return *this;
}

SpiralDifferentialTrace& SpiralDifferentialTrace::via_function(Function model,
                                                               std::optional<std::int64_t> output) {
  require(model != nullptr, Errc::invalid_value, "via", "model is required");
  check_output(output);
  model_.emplace_back(std::move(model));
  if (output) output_ = output;
  return *this;
}

void SpiralDifferentialTrace::via_layers(Function model, std::function<std::int64_t()> width,
                                         RowCheck check, std::optional<std::int64_t> output) {
  via_function(TracedLayers{std::move(model), std::move(width)}, output);
  if (model_.size() == 1) check_rows_ = std::move(check);
}

// Returns the length of the model's widest row, or 0 unless it is known to treat each row alone.
std::int64_t SpiralDifferentialTrace::row_wise_width() const {
  std::int64_t widest = seed_.cols();
  for (const auto& part : model_) {
    std::int64_t width = 0;
    if (const auto* kernel = std::get_if<Tensor>(&part)) {
      width = kernel->cols();
    } else if (const auto* layers = std::get<Function>(part).target<TracedLayers>()) {
      width = layers->width();
    }
    if (width == 0) return 0;
    widest = std::max(widest, width * sizes_.product(1, sizes_.ndim() - 1));
  }
  return widest;
}

SpiralDifferentialTrace& SpiralDifferentialTrace::compared_with(const Tensor& given) {
  const bool is_row =
      (given.rows() == 1 && given.cols() == seed_.cols()) ||
      (sizes_.ndim() > 2 && detail::have_same_order(given.sizes(), sizes_.part(1, sizes_.ndim())));
  const Tensor reference = is_row ? detail::viewed(given.detach(), Shape{1, seed_.cols()})
                                  : given_rows("compared_with", "reference", given);
  if (detail::gpu_to_follow("compared_with", {&seed_, &reference})) {
    return compared_with(reference.detach().to(seed_.device()));
  }
  zspace::check_finite("compared_with", "reference", reference);
  const NoGrad guard;
  reference_ = seed_.scale(0.0).add(reference.detach());
  if (const detail::Mark mark = detail::mark_of(reference); mark.encoding != nullptr) {
    reference_ = detail::marked(*reference_, mark);
  }
  return *this;
}

SpiralDifferentialTrace& SpiralDifferentialTrace::across(const OpenTopos& topos) {
  if (!curvatures_match(topos.curvature(), settings_.curvature, topos.tolerance())) {
    fail(Errc::curvature_mismatch, "across",
         text("topos: got curvature ", topos.curvature(), ", expected ", settings_.curvature));
  }
  settings_.topos = topos;
  return *this;
}

SpiralDifferentialTrace& SpiralDifferentialTrace::with_barycenter(
    const ZSpaceBarycenter& barycenter) {
  ZSpaceBarycenter copy = barycenter;  // a handle's copy shares its data, so each is cloned
  copy.density = copy.density.detach().clone();
  for (BarycenterIntermediate& stage : copy.intermediates) {
    stage.density = stage.density.detach().clone();
  }
  return with_deferred_barycenter(copy.density, [copy] { return copy; });
}

SpiralDifferentialTrace& SpiralDifferentialTrace::with_deferred_barycenter(
    const Tensor& density, std::function<ZSpaceBarycenter()> complete) {
  require(complete != nullptr, Errc::invalid_value, "with_deferred_barycenter",
          "complete is required");
  using Stages = std::vector<BarycenterIntermediate>;
  barycenter_ = density.detach().clone();
  stages_ = [complete = std::move(complete),
             cache = std::make_shared<Lazy<Stages>>()]() -> const Stages& {
    return cache->get([&] { return complete().intermediates; });
  };
  return *this;
}

SpiralDifferentialTrace& SpiralDifferentialTrace::with_barycenter_from(
    const std::vector<double>& weights, List<Tensor> densities) {
  return with_barycenter_with(weights, densities, settings_.barycenter.coupling);
}

SpiralDifferentialTrace& SpiralDifferentialTrace::with_barycenter_with(
    const std::vector<double>& weights, List<Tensor> densities,
    const std::optional<Tensor>& coupling) {
  BarycenterOptions options = settings_.barycenter;
  options.coupling = coupling;
  if (options.mode == BarycenterMode::geometric) {
    return with_barycenter(z_space_barycenter(densities, weights, options));
  }

  BarycenterOptions density_alone = options;
  density_alone.intermediates = density_alone.energies = false;
  const Tensor density = z_space_barycenter(densities, weights, density_alone).density;

  // The caller may change the arguments before the stages are computed.
  std::vector<Tensor> copies;
  for (const Tensor& given : densities) {
    copies.push_back(given.detach().clone());
  }
  for (auto* given : {&options.coupling, &options.positions}) {
    if (*given) {
      *given = (*given)->detach().clone();
    }
  }
  return with_deferred_barycenter(
      density, [copies, weights, options] { return z_space_barycenter(copies, weights, options); });
}

SpiralDifferentialTrace& SpiralDifferentialTrace::with_infinity(
    List<Tensor> levels, const std::vector<double>& curvatures) {
  require(!levels.empty(), Errc::empty_input, "with_infinity", "levels must not be empty");
  std::vector<Tensor> copies;
  for (std::size_t l = 0; l < levels.size(); ++l) {
    copies.push_back(checked_copy("with_infinity", text("level ", l), levels[l]));
  }
  if (!curvatures.empty() && curvatures.size() != levels.size()) {
    fail(Errc::length_mismatch, "with_infinity",
         text("curvatures: got ", curvatures.size(), ", expected ", levels.size()));
  }
  for (std::size_t l = 0; l < curvatures.size(); ++l) {
    zspace::check_finite("with_infinity", text("curvature ", l), curvatures[l]);
  }
  std::vector<double> numbers = curvatures;
  if (numbers.empty()) numbers.assign(levels.size(), settings_.curvature);
  level_curvatures_ = std::move(numbers);
  levels_ = std::move(copies);
  return *this;
}

Tensor SpiralDifferentialTrace::step(const Tensor& from, const Deformation& by) const {
  return PoincareBall(settings_.curvature).expmap(from, by.generator.hadamard(by.direction));
}

Tensor SpiralDifferentialTrace::commutator(const Tensor& start) const {
  if (deformations_.size() < 2) {
    return {seed_.rows(), seed_.cols(), {.requires_grad = false, .device = seed_.device()}};
  }
  const Tensor h12 = step(step(start, deformations_[0]), deformations_[1]);
  const Tensor h21 = step(step(start, deformations_[1]), deformations_[0]);
  return PoincareBall(settings_.curvature).logmap(h12, h21);
}

std::pair<Tensor, Tensor> SpiralDifferentialTrace::tower() const {
  std::vector<Tensor> levels = levels_;
  std::vector<double> curvatures = level_curvatures_;
  if (levels.empty()) {
    levels.push_back(*barycenter_);
    curvatures.push_back(settings_.curvature);
  }
  std::vector<Tensor> flat;
  std::vector<double> energies;
  for (std::size_t l = 0; l < levels.size(); ++l) {
    flat.push_back(levels[l].reshape(1, levels[l].size()));
    energies.push_back(std::abs(curvatures[l]) * levels[l].squared_l2_norm());
  }
  const auto count = static_cast<std::int64_t>(levels.size());
  const std::vector<double> shares(levels.size(), 1.0 / static_cast<double>(count));
  const Tensor mean = ops::weighted_sum(Tensor::cat_rows(flat), shares);
  return {mean.reshape(levels[0].rows(), levels[0].cols()),
          Tensor(1, count, std::span<const double>(energies))};
}

bool SpiralDifferentialTrace::has_path() const {
  return reference_ || std::any_of(model_.begin(), model_.end(), [](const auto& part) {
           return std::holds_alternative<Function>(part);
         });
}

Tensor SpiralDifferentialTrace::answer(const Tensor& x) const {
  Tensor out = sizes_.ndim() > 2 ? detail::viewed(x, sizes_.replaced(0, 1, {x.rows()})) : x;
  for (const auto& part : model_) {
    if (const auto* kernel = std::get_if<Tensor>(&part)) {
      out = detail::sample_rows(out);
      check_row_count("resonate", "kernel", kernel->shape(), out.cols());
      out = out.matmul(*kernel);
      continue;
    }

    // A vector has a number for each sample, or else is one row.
    out = std::get<Function>(part)(out);
    if (out.ndim() < 2) {
      out = detail::viewed(out, out.size() == x.rows() ? Shape{x.rows(), 1} : out.shape());
    }
  }
  return detail::folded(detail::sample_rows(out));
}

// Runs work that calls the model, and leaves the modules' buffers as they were.
void SpiralDifferentialTrace::while_tracing(const std::function<void()>& work) const {
  if (check_rows_ != nullptr) {
    check_rows_(seed_);
    if (reference_) check_rows_(*reference_);
  }
  const NoGrad guard;
  const Tracing tracing;
  std::vector<std::pair<Tensor, Tensor>> saved;
  for (const auto& of_module : buffers_) {
    for (const auto& [name, buffer] : of_module()) saved.emplace_back(buffer, buffer.clone());
  }
  try {
    work();
  } catch (...) {
    restore_buffers(saved);
    throw;
  }
  restore_buffers(saved);
}

DifferentialResonance SpiralDifferentialTrace::resonate() const {
  DifferentialResonance out(seed_);
  while_tracing([&] { out = evaluate(); });
  return out;
}

DifferentialResonance SpiralDifferentialTrace::evaluate() const {
  const auto need = [this](bool present, std::string_view what) {
    if (present || has_path()) return;
    fail(Errc::empty_input, "resonate",
         text(what, " is missing: give at least one, or a reference (compared_with)"));
  };
  need(!deformations_.empty(), "deformation");
  need(!model_.empty(), "kernel");
  DifferentialResonance out(seed_);
  const auto put = [this, &out](std::string_view label, const Tensor& x) {
    out.values_.emplace_back(label, checked_result(label, x, settings_.topos));
  };
  if (!deformations_.empty()) {
    // A path warns of the guard's saturation itself.
    const Tensor start = has_path() ? in_ball("resonate", "input", seed_) : entered("input", seed_);
    Tensor flow = start;
    for (const Deformation& deformation : deformations_) flow = step(flow, deformation);
    put("homotopy_flow", flow);
    put("commutator", commutator(start));
  }
  if (!model_.empty()) put("functor_value", answer((source_ ? *source_ : seed_).clone()));
  if (!model_.empty() && !deformations_.empty()) put("functor_linearisation", linearisation());
  if (barycenter_) {
    std::vector<double> objectives;
    for (const auto& stage : stages_()) objectives.push_back(stage.objective);
    put("recursive_objective", Tensor(1, static_cast<std::int64_t>(objectives.size()),
                                      std::span<const double>(objectives)));
  }
  if (barycenter_ || !levels_.empty()) {
    const auto [projection, energy] = tower();
    put("infinity_projection", projection);
    put("infinity_energy", energy);
  }
  if (has_path()) add_path(out);
  for (auto& [name, value] : out.values_) {
    const bool has_samples = name == "contributions" || name == "path_points" ||
                             name == "homotopy_flow" || name == "commutator" ||
                             (name == "infinity_projection" && value.shape() == seed_.shape());
    if (has_samples) value = detail::with_sample_axes(std::move(value), sizes_);
  }
  return out;
}

DifferentialResonance SpiralDifferentialTrace::resonate_with_hypergrad(Hypergrad& tape) const {
  DifferentialResonance out = resonate();
  require(barycenter_.has_value(), Errc::empty_input, "resonate_with_hypergrad",
          "barycenter is required");
  tape.accumulate_barycenter_path(stages_());
  return out;
}

}  // namespace spiraltorch
