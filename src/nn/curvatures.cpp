#include "nn/curvatures.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"
#include "tensor/deferred_checks.hpp"

namespace spiraltorch::nn {
namespace {

// Counting clipped points synchronises with the GPU, so it is done for one in this many batches.
constexpr std::int64_t kBatchesPerCount = 16;
thread_local RimCounts* active_counts = nullptr;

std::optional<LayerSpace> input_space(const Module& layer) {
  const LayerSpaces spaces = layer.layer_spaces();
  return spaces.takes_features ? std::nullopt : spaces.input;
}

// Counts clipped points by their lengths. On the hyperboloid, a point is clipped if it lies at the
// maximum radius, or at the radius that corresponds to a ball's clipping radius.
std::int64_t count_clipped(std::span<const float> lengths, const LayerSpace& space, double rim) {
  const double root = std::sqrt(-space.curvature);
  return std::ranges::count_if(lengths, [&](float length) {
    if (!space.is_lorentz) return root * length >= rim / kBallSlack;
    const double radius = std::asinh(root * length);
    return radius > kLorentzMax - 0.05 || std::abs(radius - 2.0 * std::atanh(rim)) < 0.05;
  });
}

template <class Owner>
std::string class_name_of(const Owner& owner) {
  const std::string repr = owner.repr();
  return repr.substr(0, repr.find('('));
}

// A learnable curvature, which is stored as 0, agrees with no fixed one.
bool spaces_agree(const LayerSpace& given, const LayerSpace& own) {
  if (given.is_lorentz != own.is_lorentz) return false;
  return own.curvature == 0.0 ||
         (given.curvature != 0.0 && curvatures_match(given.curvature, own.curvature));
}

std::string points_text(const LayerSpace& space) {
  return text("points of ", space.is_lorentz ? "the hyperboloid" : "the ball",
              space.curvature == 0.0 ? " of a learnable curvature"
                                     : text(" of curvature ", space.curvature));
}

std::string remedy_for(const LayerSpace& given, const LayerSpace& taken) {
  if (given.is_lorentz != taken.is_lorentz) return "convert them with to_lorentz or to_poincare";
  if (given.curvature == 0.0) return "convert them with to_unit, for a layer of curvature -1";
  return text("set its argument `", taken.argument, "`");
}

// Returns whether the points are marked with a space, and throws if it is not `own`.
template <class Owner>
bool check_marked_space(const Owner& owner, const Tensor& points, const LayerSpace& own) {
  const detail::Mark mark = detail::mark_of(points);
  const LayerSpace given{mark.space.curvature, mark.space.is_lorentz};
  if (!mark.has_space() || spaces_agree(given, own)) return mark.has_space();
  fail(Errc::curvature_mismatch, class_name_of(owner),
       text("it is made for ", points_text(own), ", but got ", points_text(given), ": ",
            remedy_for(given, own)));
}

// Returns for each row a number that is at most 1 for a point of the space.
Tensor excess_over(const LayerSpace& space, const Tensor& rows) {
  // Points on the rim are rounded to either side, and half precision keeps three digits of a time.
  constexpr double kBallTolerance = 1e-4, kTimeTolerance = 1e-2;
  const double radius = 1.0 / std::sqrt(-space.curvature);
  if (!space.is_lorentz) return rows.norm(Axis::cols) / (radius * (1.0 + kBallTolerance));
  const Tensor length = rows.slice({}, {1}).norm(Axis::cols);
  const Tensor time = (length * length + radius * radius).sqrt();
  return (rows.slice({}, {0, 1}) / time - 1.0).abs() / kTimeTolerance;
}

// Returns the first row that is no point. Rows of zeros pass, because `Packed` pads with them, and
// a value that is not finite is reported by the checks that are made for it.
std::optional<std::int64_t> first_outside(const Tensor& rows, const Tensor& excess) {
  const std::vector<float> all = excess.data();
  std::vector<float> norms;
  for (std::size_t row = 0; row < all.size(); ++row) {
    if (all[row] <= 1 || !std::isfinite(all[row])) continue;
    if (norms.empty()) norms = rows.norm(Axis::cols).data();
    if (norms[row] != 0) return static_cast<std::int64_t>(row);
  }
  return std::nullopt;
}

// Warns if a layer's curvature differs from the session's. `path` is empty or ends with a dot.
void check_against_session(const Module& layer, std::string_view path, double of_session) {
  auto [input, output, takes_features] = layer.layer_spaces();
  if (input && output && input->argument == output->argument) {
    output.reset();
  }
  for (const auto& space : {input, output}) {
    if (!space || space->argument.empty() || curvatures_match(space->curvature, of_session))
      continue;
    warn_model(text("[prepare_module] ", class_name_of(layer),
                    path.empty() ? "" : text(" '", path.substr(0, path.size() - 1), "'"),
                    " has the curvature ", space->curvature, ", but the session has ", of_session,
                    ". A layer does not take the session's: set its argument `", space->argument,
                    "`, or the session's, so that they are equal"));
  }
}

}  // namespace

void check_space(const Module& layer, const Tensor& points) {
  const auto own = input_space(layer);
  if (!own) return;

  // Stored models may have been trained on the points of a learnable curvature, and they still
  // predict. A layer of the hyperboloid loses nothing of such points.
  const detail::Mark mark = detail::mark_of(points);
  const bool is_learnable =
      mark.has_space() && mark.space == detail::RecordedSpace{own->is_lorentz, 0.0};
  if (is_learnable && !layer.training() ? own->is_lorentz : check_marked_space(layer, points, *own))
    return;

  // A trace's path is a straight line from a baseline that need not be a point.
  if (own->curvature == 0.0 || is_tracing()) return;
  check_inside(class_name_of(layer), "input", points, *own,
               own->is_lorentz ? "Map features to the hyperboloid with expmap0(lift(x))"
                               : "Map features into the ball with expmap0");
}

void check_inside(std::string op, const char* what, const Tensor& points, const LayerSpace& space,
                  const char* remedy) {
  if (points.size() == 0) return;
  const NoGrad guard;
  const Tensor rows = points.detach();
  const Tensor excess = excess_over(space, rows);
  const auto explain = [op = std::move(op), what, rows, excess, space, remedy] {
    const std::optional<std::int64_t> bad = first_outside(rows, excess);
    if (!bad) return;
    fail(Errc::invalid_value, op,
         text(what, ", row ", *bad, ": got a row ",
              space.is_lorentz ? "whose time coordinate does not fit the others"
                               : "outside the ball",
              ", expected ", points_text(space), ". ", remedy));
  };
  if (!detail::DeferredChecks::defers(excess)) return explain();
  detail::DeferredChecks::add(excess, 1.0, explain);
}

Tensor hyperbolic_output(const Module& layer, const Tensor& input, Tensor output) {
  check_space(layer, input);
  if (const auto space = active_counts != nullptr ? input_space(layer) : std::nullopt) {
    active_counts->add(layer, layer.instance_number(), input, *space);
  }
  return output;
}

void count_clipped_prediction(const Loss& loss, const Tensor& prediction, const LayerSpace& own) {
  constexpr std::uint64_t kAfterAllLayers = ~std::uint64_t{0};
  if (active_counts != nullptr) active_counts->add(loss, kAfterAllLayers, prediction, own);
}

RimCounts::Scope::Scope(RimCounts& counts, std::int64_t batch) noexcept
    : former_(std::exchange(active_counts, batch % kBatchesPerCount == 0 ? &counts : nullptr)) {}

RimCounts::Scope::~Scope() { active_counts = former_; }

template <class Owner>
void RimCounts::add(const Owner& owner, std::uint64_t number, const Tensor& points,
                    const LayerSpace& space) {
  if (space.curvature == 0.0) return;
  const double rim = std::min(space.rim, detail::mark_of(points).space.rim);
  const Tensor rows = points.detach();
  const Tensor lengths = (space.is_lorentz ? rows.slice({}, {1}) : rows).norm(Axis::cols);

  // On a GPU the lengths arrive with the step's other checks, when the layer may be gone.
  const bool is_later = detail::DeferredChecks::defers(lengths);
  const auto add_lengths = [this, number, space, rim, is_later, &owner,
                            name =
                                is_later ? class_name_of(owner) : ""](std::span<const float> all) {
    const std::int64_t clipped = count_clipped(all, space, rim);
    Count& count = counts_[number];
    count.excess += 2 * clipped - std::ssize(all);
    if (clipped > 0 && count.layer.empty()) count.layer = is_later ? name : class_name_of(owner);
  };
  detail::DeferredChecks::read(lengths, add_lengths);
}

void RimCounts::report(std::string_view op) const {
  const auto found =
      std::ranges::find_if(counts_, [](const auto& one) { return one.second.excess > 0; });
  if (found == counts_.end()) return;
  warn_model(
      text('[', op, "] most rows that ", found->second.layer,
           " got in the sampled batches of an epoch are clipped at the rim of its space, "
           "where their lengths are lost and have no gradient. To classify Euclidean "
           "features, use HyperbolicHead. Otherwise standardise inputs and targets, or lower "
           "the scale at which features enter the space"));
}

void check_space(const Loss& loss, const Tensor& points, const LayerSpace& own) {
  (void)check_marked_space(loss, points, own);
}

const Module& layer_at_end(const Module& module, bool is_output) {
  if (const auto* packed = find_type<const Packed>(&module)) {
    return layer_at_end(*packed->module(), is_output);
  }
  const auto* chain = find_type<const Sequential>(&module);
  if (chain == nullptr || chain->size() == 0) {
    return module;
  }
  return layer_at_end(*(*chain)[is_output ? chain->size() - 1 : 0], is_output);
}

void warn_of_other_curvatures(const Module& module, double of_session) {
  check_against_session(module, "", of_session);
  for (const auto& [path, layer] : module.named_descendants()) {
    check_against_session(*layer, path, of_session);
  }
}

}  // namespace spiraltorch::nn
