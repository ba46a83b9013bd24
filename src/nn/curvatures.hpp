// The spaces of hyperbolic layers, and the checks of the points that they get.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/non_copyable.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

[[nodiscard]] inline LayerSpace space_of_ball(const PoincareBall& ball) {
  return {.curvature = ball.curvature(), .rim = ball.rim()};
}

/// Checks a hyperbolic layer's input against `layer_spaces`, counts its clipped rows, and returns
/// `output`. The `forward` of every hyperbolic layer returns through this function.
[[nodiscard]] Tensor hyperbolic_output(const Module& layer, const Tensor& input, Tensor output);

/// Counts the clipped rows that each hyperbolic layer gets during an epoch.
class RimCounts {
 public:
  /// Enables counting for the layers that this thread calls in its scope, if this batch is sampled.
  class Scope : NonCopyable {
   public:
    Scope(RimCounts& counts, std::int64_t batch) noexcept;
    ~Scope();

   private:
    RimCounts* former_;
  };

  template <class Owner>
  void add(const Owner& owner, std::uint64_t number, const Tensor& points, const LayerSpace& space);
  /// Warns of the first layer for which most rows were clipped.
  void report(std::string_view op) const;

 private:
  struct Count {
    std::string layer;
    std::int64_t excess = 0;  ///< clipped rows minus the other rows
  };
  std::map<std::uint64_t, Count> counts_;  ///< by the layer's `instance_number`
};

/// Counts the clipped rows of a loss's prediction, as `hyperbolic_output` does for a layer's input.
void count_clipped_prediction(const Loss& loss, const Tensor& prediction, const LayerSpace& own);

/// Throws if `points` are marked with a different space than the layer or loss expects. A layer
/// checks the values of unmarked rows.
void check_space(const Module& layer, const Tensor& points);
void check_space(const Loss& loss, const Tensor& points, const LayerSpace& own);

/// Throws if a row is no point of the space. In a GPU's training step, the check adds no wait.
void check_inside(std::string op, const char* what, const Tensor& points, const LayerSpace& space,
                  const char* remedy);

/// Returns the first or last layer of a chain of modules, for checks that run before any call.
[[nodiscard]] const Module& layer_at_end(const Module& module, bool is_output);

/// Warns of each layer in `module` whose fixed curvature is not the session's.
void warn_of_other_curvatures(const Module& module, double of_session);

}  // namespace spiraltorch::nn
