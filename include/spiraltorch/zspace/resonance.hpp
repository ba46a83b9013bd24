// The results of a differential trace: its path, model outputs and attributions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// Options of `DifferentialResonance::view`.
struct ResonanceViewOptions {
  std::optional<Shape> shape{};        ///< the shape of an image row, drawn as a heat map
  std::vector<std::string> names{};    ///< labels of the bars, one for each input column
  std::optional<std::string> title{};  ///< by default the output's start and end values
  std::int64_t row = 0;                ///< the input row to draw
};

/// The results of a trace; each method returns a new tensor. The flow is the path from the baseline
/// to the input (the seed), continued along the deformations. The functor is the model, evaluated
/// along the path. The barycenter and the tower of levels are references from which the path's
/// distance is measured. `contributions` attributes the change in the output to the inputs by
/// integrated gradients (Sundararajan, Taly, Yan 2017). A method throws `InvalidArgument`
/// (`empty_input`) if the trace was not given the part that it needs. `path_…` and `contributions`
/// need a trace with a module or a baseline.
class SPIRALTORCH_API DifferentialResonance {
 public:
  /// Returns the (r,c) end of the path. Starting from the seed, deformation k computes H_k =
  /// exp_{H_{k−1}}(G_k∘D_k) from its generator G_k and its direction D_k.
  [[nodiscard]] Tensor homotopy_flow() const { return value("homotopy_flow"); }
  /// Returns the (r,c) log_{H₁₂}(H₂₁), where H₁₂ and H₂₁ result from applying the first two
  /// deformations in either order. Returns zeros if there are fewer than two.
  [[nodiscard]] Tensor commutator() const { return value("commutator"); }
  /// Returns the model's (r,q) output for the source, which is the seed by default. For a kernel K,
  /// it is source·K.
  [[nodiscard]] Tensor functor_value() const { return value("functor_value"); }
  /// Returns the (r,q) derivative D·K of x ↦ x·K, for the kernel K and the last direction D. If the
  /// model consists of modules, it returns the (r,1) derivative of the explained outputs.
  [[nodiscard]] Tensor functor_linearisation() const { return value("functor_linearisation"); }
  /// Returns the (1,5) objectives of the barycenter's intermediate densities.
  [[nodiscard]] Tensor recursive_objective() const { return value("recursive_objective"); }
  /// Returns the (r,c) mean of the tower's levels.
  [[nodiscard]] Tensor infinity_projection() const { return value("infinity_projection"); }
  /// Returns the (1,L) energies |c_l|·‖X_l‖² of the tower's levels X_l, whose curvatures are c_l.
  [[nodiscard]] Tensor infinity_energy() const { return value("infinity_energy"); }

  /// Returns (n·r,c) values: the path's n points, concatenated by rows. The path is linear between
  /// them.
  [[nodiscard]] Tensor path_points() const { return value("path_points"); }
  /// Returns (n,1) values: the path parameter of each point, from 0 to 1.
  [[nodiscard]] Tensor path_positions() const { return value("path_positions"); }
  /// Returns (n,r) values: the explained output at each point, a column for each row of the model's
  /// output.
  [[nodiscard]] Tensor path_answers() const { return value("path_answers"); }
  /// Returns the (n,1) distance of each point from the barycenter's density, if that has the seed's
  /// shape. The distance is hyperbolic if the trace has deformations, and otherwise Euclidean.
  [[nodiscard]] Tensor path_barycenter_distances() const {
    return value("path_barycenter_distances");
  }
  /// Returns (n,L) values: each point's distance from each of the trace's L reference tensors,
  /// which are called its tower.
  [[nodiscard]] Tensor path_tower_distances() const { return value("path_tower_distances"); }
  /// Returns (r,c) values: each input's contribution to the change in the output. They add up to
  /// the output at the path's end minus that at its start. This holds in each row, or for the sum
  /// of all rows if the model mixes rows.
  [[nodiscard]] Tensor contributions() const { return value("contributions"); }
  /// Returns the largest difference between a sum of contributions and the change that it explains.
  /// It is below 0.001, unless the output is discontinuous, random, or too large for float32 to
  /// resolve such a difference. Dropout is off during a trace.
  [[nodiscard]] double unexplained() const;
  /// Returns whether a row of the output depends on other rows of the input, as with attention, or
  /// is random. `contributions` and `unexplained` then explain the sum of all rows' outputs.
  [[nodiscard]] bool mixes_rows() const;
  /// Returns the explained column of the model's output, for each of its rows.
  [[nodiscard]] std::vector<std::int64_t> outputs() const;

  /// Draws the contributions and the output along the path as an SVG file. Throws `InvalidArgument`
  /// if the options' shape or names do not fit, `OutOfRange` if there is no such row, and `IoError`
  /// if the file cannot be written.
  void view(const std::string& path, const ResonanceViewOptions& options = {}) const;

  /// Returns all available results, by name.
  [[nodiscard]] std::vector<std::pair<std::string, Tensor>> as_dict() const;
  [[nodiscard]] std::string repr() const;

 private:
  friend class SpiralDifferentialTrace;
  friend struct ResultFields;  // for Python's pickles
  explicit DifferentialResonance(Tensor seed) : seed_(std::move(seed)) {}
  [[nodiscard]] const Tensor* find(std::string_view name) const;
  /// Returns a copy of a result. Throws `InvalidArgument` (`empty_input`), naming the missing part,
  /// if the trace lacks it.
  [[nodiscard]] Tensor value(std::string_view name) const;

  Tensor seed_;
  std::vector<std::pair<std::string, Tensor>> values_;
  std::vector<std::int64_t> outputs_;
  double unexplained_ = 0.0;
  bool mixes_rows_ = false;
};

}  // namespace spiraltorch
