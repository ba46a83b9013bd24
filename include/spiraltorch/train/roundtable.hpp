#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// Σ|g| of a gradient's bands.
struct SPIRALTORCH_API BandEnergy {
  double above = 0.0;
  double here = 0.0;
  double beneath = 0.0;

  [[nodiscard]] double l1() const noexcept { return above + here + beneath; }
  /// The shares of l1; thirds if it is 0.
  [[nodiscard]] BandEnergy norm() const noexcept;
  [[nodiscard]] std::string repr() const;
  friend bool operator==(const BandEnergy&, const BandEnergy&) = default;
};

/// Of Above, Here and Beneath; finite, >= 0.
using BandWeights = std::array<double, 3>;
/// Weights chosen from each batch's energies.
using BandWeighting = std::function<BandWeights(const BandEnergy&)>;

/// What the bands hold: entries of the gradient, or whole rows, that is samples.
enum class BandBy : std::uint8_t { entry, row };

/// How a gradient is split, and how its bands are weighted.
struct RoundtableOptions {
  std::int64_t top_k = 8;        ///< most entries that are Above
  std::int64_t mid_k = 8;        ///< of the plan for the central ones, which no split uses
  std::int64_t bottom_k = 8;     ///< most entries that are Beneath
  double here_tolerance = 1e-5;  ///< what is at most this large is Here
  std::variant<BandWeights, BandWeighting> weights = BandWeights{1.0, 1.0, 1.0};
  std::string device = "auto";  ///< of the plans
  BandBy by = BandBy::entry;    ///< what is ordered by size and weighted
};

/// Splits a loss' gradient into its largest entries (Above), its smallest (Beneath) and the rest
/// (Here), and weights them; the rank plans of the three selections on rows×cols come with it.
///
/// A split of n entries orders flat indices by (|g| descending, index ascending): the first
/// min(top_k, n) are Above, the last min(bottom_k, n − above) Beneath; then every
/// |g| <= here_tolerance is Here. rows, cols and mid_k size plans only. Above is also the top-k
/// sparsifier with error feedback of Stich, Cordonnier & Jaggi 2018.
///
/// By row the same is done with the rows' sums of |g|, rounded to float32, and all entries of a row
/// are in its band. Above then holds the samples that are furthest from their targets: with weights
/// (0, 1, 1) training ignores up to top_k wrong targets a batch.
///
/// Errors: `invalid_value` for negative counts, tolerance or weights; `non_finite` for gradients
/// and weights that are not finite.
///
/// @code
///   RoundtableSchedule schedule(1, 8, {.top_k = 2, .bottom_k = 2, .weights = BandWeights{1, 1,
///   0}}); auto [above, here, beneath] = schedule.split(gradient);
/// @endcode
class SPIRALTORCH_API RoundtableSchedule {
 public:
  RoundtableSchedule(std::int64_t rows, std::int64_t cols, RoundtableOptions options = {});

  [[nodiscard]] std::int64_t rows() const noexcept { return rows_; }
  [[nodiscard]] std::int64_t cols() const noexcept { return cols_; }
  [[nodiscard]] const RoundtableOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  /// TopK of top_k, MidK of mid_k, BottomK of bottom_k.
  [[nodiscard]] const std::array<SharedPlan, 3>& plans() const& noexcept { return plans_; }
  [[nodiscard]] std::array<SharedPlan, 3> plans() const&& { return plans(); }
  /// The same schedule with other weights.
  [[nodiscard]] RoundtableSchedule with_weights(double above, double here, double beneath) const;
  [[nodiscard]] std::string repr() const;

  /// Above, Here, Beneath, each of g's shape; they add up to g exactly.
  [[nodiscard]] std::array<Tensor, 3> split(const Tensor& gradient) const;
  [[nodiscard]] BandEnergy band_energy(const Tensor& gradient) const;

  /// A weighted gradient.
  struct Weighted {
    Tensor gradient;
    BandEnergy energy;  ///< before weighting
  };
  /// Each entry times its band's weight; with weights 1 the gradient itself.
  [[nodiscard]] Weighted weighted(const Tensor& gradient) const;

 private:
  [[nodiscard]] BandMap map_of(const Tensor& gradient) const;
  [[nodiscard]] Tensor scaled(const Tensor& gradient, const BandMap& map,
                              const BandWeights& weights) const;
  std::int64_t rows_;
  std::int64_t cols_;
  RoundtableOptions options_;
  std::array<SharedPlan, 3> plans_;
};

}  // namespace spiraltorch
