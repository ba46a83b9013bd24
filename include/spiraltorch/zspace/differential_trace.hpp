#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/zspace/barycenter.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"
#include "spiraltorch/zspace/open_topos.hpp"
#include "spiraltorch/zspace/resonance.hpp"

namespace spiraltorch {

class SoT3DPlan;

namespace nn {
class Module;
}

namespace detail {
/// Returns the length of a module's widest row, if it has only built-in layers that treat each row
/// alone during a trace. Otherwise it returns 0.
[[nodiscard]] SPIRALTORCH_API std::int64_t row_wise_width(const nn::Module& module);
/// Throws if the rows come from a table, in another encoding than the module stores.
SPIRALTORCH_API void check_encoding(const nn::Module& module, const Tensor& rows);
}  // namespace detail

/// What a trace takes from its session.
struct TraceSettings {
  double curvature = -1.0;
  BarycenterOptions barycenter{};
  std::optional<OpenTopos> topos{};
};

/// The weights of a trace's objective. By default each part that the trace has counts once.
struct TraceWeights {
  std::optional<double> output{};      ///< of the explained outputs' sum; negative to raise them
  std::optional<double> barycenter{};  ///< of the distance from the barycenter's density
  std::optional<double> tower{};       ///< of the distance from each level of `with_infinity`
};

/// Whether this thread is evaluating a model for `SpiralDifferentialTrace::resonate`. Its inputs
/// are then points of a path, not data, so layers leave their running statistics alone, and dropout
/// passes its input.
[[nodiscard]] SPIRALTORCH_API bool is_tracing() noexcept;

/// A model asked along a path: why does it answer this for the seed?
///
/// The path runs straight from a reference, what is typical, to the seed, and on along the geodesic
/// of each deformation. Without a reference it starts at the seed if there are deformations, else
/// at zeros; a trace of kernels alone has a path only if it is given a reference. With
/// deformations, reference and seed enter the ball as `PoincareBall::import` has it. A spiral plan
/// says where its points lie; by default they make 32 even steps. Ends of deformations are points
/// too. A guard bounds each point. `resonate` warns if the ball or the guard moves the reference or
/// the seed.
///
/// `resonate` evaluates the model, a barycenter and a tower of levels along that path. Setters
/// return the trace; a failed one leaves it unchanged. All tensors given are copied and must be
/// finite; modules are shared. A model gets tensors of its own, which it may keep and change.
///
/// A seed of three or more axes has its samples along the first. The model gets these axes, and the
/// contributions have them. Otherwise each sample counts as one row, and so does its output.
///
/// @code
///   auto why = session.trace(house).compared_with(houses.mean(Axis::rows)).via(model).resonate();
///   Tensor shares = why.contributions();  // they add up to the change in the answer
/// @endcode
class SPIRALTORCH_API SpiralDifferentialTrace {
 public:
  /// `invalid_shape`, `non_finite`; a configured guard checks the seed.
  SpiralDifferentialTrace(const Tensor& seed, TraceSettings settings);

  /// Appends (G, D), both of the seed's shape.
  SpiralDifferentialTrace& deform(const Tensor& generator, const Tensor& direction);
  /// Appends a kernel; its rows are the columns of the product so far, first the seed's.
  /// `source` replaces the seed in `functor_value`.
  SpiralDifferentialTrace& via(const Tensor& kernel, const std::optional<Tensor>& source = {},
                               std::optional<std::int64_t> output = {});
  /// Appends a model, any function of tensors whose operations are recorded. `output` is the column
  /// of the last answer to explain; by default, for each row, the one that is largest for the seed.
  template <class F>
    requires std::is_invocable_r_v<Tensor, F&, const Tensor&>
  SpiralDifferentialTrace& via(F model, std::optional<std::int64_t> output = {}) {
    return via_function(std::move(model), output);
  }
  /// Appends a module, anything with a `forward`. Its parameters' gradients, its buffers and its
  /// mode stay as they are, but dropout is off. It runs on the device of its
  /// parameters, and the results are on the seed's. A `Packed` finds its padding in the seed, and
  /// keeps it along the whole path.
  template <class M>
    requires requires(M& module, const Tensor& x) {
      { module.forward(x) } -> std::convertible_to<Tensor>;
    }
  SpiralDifferentialTrace& via(const std::shared_ptr<M>& module,
                               std::optional<std::int64_t> output = {}) {
    if (module == nullptr) return via_function({}, output);
    const auto forward = [module](const Tensor& x) -> Tensor {
      if constexpr (requires { x.to(module->parameters().front().device()); }) {
        const auto& own = module->parameters();
        if (!own.empty() && own.front().device() != x.device()) {
          return Tensor(module->forward(x.to(own.front().device()))).to(x.device());
        }
      }
      return module->forward(x);
    };
    if constexpr (std::is_convertible_v<M*, const nn::Module*>) {
      via_layers(
          forward, [module] { return detail::row_wise_width(*module); },
          [module](const Tensor& rows) { detail::check_encoding(*module, rows); }, output);
    } else {
      via_function(forward, output);
    }
    if constexpr (requires { Buffers(module->named_buffers()); }) {
      buffers_.emplace_back([module] { return module->named_buffers(); });
    }
    return *this;
  }
  /// Where the path starts: of the seed's shape, or one row for all, e.g. the mean of the rows that
  /// a model was trained with.
  SpiralDifferentialTrace& compared_with(const Tensor& reference);
  /// The guard of this trace in place of the session's; `curvature_mismatch`.
  SpiralDifferentialTrace& across(const OpenTopos& topos);
  SpiralDifferentialTrace& with_barycenter(const ZSpaceBarycenter& barycenter);
  /// Sets a barycenter of which only the density is known yet, which is all that
  /// `objective_gradient` reads. The first `resonate` calls `complete` for its stages and energies.
  SpiralDifferentialTrace& with_deferred_barycenter(const Tensor& density,
                                                    std::function<ZSpaceBarycenter()> complete);
  /// Solves with the session's entropy weight, β and coupling. Transport's stages and energies are
  /// deferred.
  SpiralDifferentialTrace& with_barycenter_from(const std::vector<double>& weights,
                                                List<Tensor> densities);
  /// The same with this coupling, or none.
  SpiralDifferentialTrace& with_barycenter_with(const std::vector<double>& weights,
                                                List<Tensor> densities,
                                                const std::optional<Tensor>& coupling = {});
  /// The tower: tensors of the seed's shape, one finite number a level or the session's curvature.
  SpiralDifferentialTrace& with_infinity(List<Tensor> levels,
                                         const std::vector<double>& curvatures = {});

  /// Without a module or a reference, `empty_input` for a missing deformation or kernel,
  /// in this order. Contributions take 8 or 32 gradients of smooth native layers. Otherwise they
  /// take three more a step, and up to 2,000 further calls where the model's answer bends. `graph`
  /// for an answer that changes without being recorded, `out_of_range` for `output`.
  [[nodiscard]] DifferentialResonance resonate() const;
  /// The same, then the barycenter's path onto the tape; if either fails, neither takes effect.
  DifferentialResonance resonate_with_hypergrad(Hypergrad& tape) const;
  /// Returns the gradient, by the seed, of a weighted sum at the end of the flow: the explained
  /// outputs, the distance from the barycenter, and the distances from the levels. These are the
  /// last rows of `path_answers`, `path_barycenter_distances` and `path_tower_distances`. A
  /// distance of 0 has the gradient 0. A tape that accumulates the result lowers the sum.
  ///
  /// Errors: `empty_input` (no part, or a weight for a missing one); `non_finite`; `shape_mismatch`
  /// (a barycenter of another shape than the seed's); `graph` (a model that records no gradient).
  ///
  /// @code
  ///   tape.accumulate_wave(trace.objective_gradient({.output = -1.0, .barycenter = 0.5}));
  ///   tape.apply(x);
  /// @endcode
  [[nodiscard]] Tensor objective_gradient(const TraceWeights& weights = {}) const;

  [[nodiscard]] Tensor seed() const { return seed_.reshape(sizes_); }
  /// The spiral plan that the session attached (sot/plan.hpp), or null.
  [[nodiscard]] const std::shared_ptr<const SoT3DPlan>& sot_plan() const noexcept {
    return sot_plan_;
  }
  /// The radii of its steps say where the path's points lie: at r/r_max of the way.
  void attach_sot_plan(std::shared_ptr<const SoT3DPlan> plan);
  [[nodiscard]] std::string repr() const;

 private:
  struct Deformation {
    Tensor generator;
    Tensor direction;
  };
  using Function = std::function<Tensor(const Tensor&)>;
  using Buffers = std::vector<std::pair<std::string, Tensor>>;
  using RowCheck = std::function<void(const Tensor&)>;
  struct Path;
  void while_tracing(const std::function<void()>& work) const;
  [[nodiscard]] DifferentialResonance evaluate() const;
  [[nodiscard]] Tensor flow_end(const Tensor& seed) const;
  [[nodiscard]] Tensor output_gradient(const Tensor& at, double weight) const;
  SpiralDifferentialTrace& via_function(Function model, std::optional<std::int64_t> output);
  void via_layers(Function model, std::function<std::int64_t()> width, RowCheck check,
                  std::optional<std::int64_t> output);
  [[nodiscard]] std::int64_t row_wise_width() const;
  [[nodiscard]] Tensor given_rows(std::string_view op, std::string_view what,
                                  const Tensor& tensor) const;
  [[nodiscard]] Tensor checked_copy(std::string_view op, std::string_view what,
                                    const Tensor& tensor) const;
  [[nodiscard]] Tensor step(const Tensor& from, const Deformation& by) const;
  [[nodiscard]] Tensor commutator(const Tensor& start) const;
  [[nodiscard]] std::pair<Tensor, Tensor> tower() const;
  [[nodiscard]] bool has_path() const;
  [[nodiscard]] Tensor answer(const Tensor& x) const;
  [[nodiscard]] Tensor linearisation() const;
  [[nodiscard]] Tensor in_ball(std::string_view op, std::string_view what,
                               const Tensor& given) const;
  [[nodiscard]] Tensor entered(std::string_view what, const Tensor& given) const;
  [[nodiscard]] Path path() const;
  [[nodiscard]] Tensor distances(const Path& path, std::string_view what, List<Tensor> from) const;
  void add_path(DifferentialResonance& out) const;

  Sizes sizes_;  // of the seed as it was given
  Tensor seed_;  // with each sample as one row, like all other tensors here
  TraceSettings settings_;
  std::vector<Deformation> deformations_;
  std::vector<std::variant<Tensor, Function>> model_;  // neighbouring kernels as their product
  std::vector<std::function<Buffers()>> buffers_;      // of the modules
  RowCheck check_rows_;                                // of the first part, if that is a module
  std::optional<std::int64_t> output_;
  std::optional<Tensor> source_;
  std::optional<Tensor> reference_;
  std::optional<Tensor> barycenter_;                                    // its density
  std::function<const std::vector<BarycenterIntermediate>&()> stages_;  // computes them once
  std::vector<Tensor> levels_;
  std::vector<double> level_curvatures_;
  std::shared_ptr<const SoT3DPlan> sot_plan_;
  std::function<std::vector<double>()> radii_;
};

}  // namespace spiraltorch
