#pragma once

#include <cstdint>
#include <vector>

// The steps of pair_distances.hpp that visit every pair, a version per instruction set.
namespace spiraltorch::cpu {

/// Rows are padded to a multiple of this many numbers, so that they consist of whole vectors.
inline constexpr std::int64_t kPairPadding = 8;

/// One point p of the unit ball and `count` other points q, all translated by the same vector.
struct PairRow {
  float* products;  ///< ⟨p, q⟩ or the distances, replaced by the results
  std::int64_t count;
  double square;               ///< ‖p‖²
  double inverse_gap;          ///< 1/(1 − ‖p‖²) before the translation
  const double* squares;       ///< ‖q‖² for each q
  const double* inverse_gaps;  ///< 1/(1 − ‖q‖²) for each q
  /// Receives the indices of the points q that are too close to p for a product. Their results are
  /// 0.
  std::vector<std::int64_t>* close;
};

/// Sums over a row of pairs. Let g be the gradient with respect to a distance d, and z =
/// sinh²(d/2). The gradient with respect to log z is then h = g·√(z/(1 + z)).
struct PairSums {
  double weights = 0.0;  ///< Σ 2h/‖p − q‖²
  double slopes = 0.0;   ///< Σ h
};

/// A point of the unit ball, as a multiple of a row.
struct ScaledRow {
  const float* row;
  double factor;
  std::int64_t dim;
};

struct PairTable {
  /// Writes the distances times `unit`.
  void (*distances)(const PairRow& row, double unit);
  /// Writes the weights 2h/‖p − q‖², given the gradients g with respect to the distances.
  PairSums (*weights)(const PairRow& row, const float* g);
  /// Like `weights`, for a row that holds the results of `distances` instead of the products.
  PairSums (*weights_from_distances)(const PairRow& row, const float* g, double unit);
  /// Returns ‖p‖².
  double (*squared_norm)(const ScaledRow& p);
  /// Returns ‖p − q‖².
  double (*squared_difference)(const ScaledRow& p, const ScaledRow& q);
  /// Adds p to `sum`.
  void (*add)(const ScaledRow& p, double* sum);
  /// Adds weight·(p − q) to `sum`.
  void (*add_difference)(const ScaledRow& p, const ScaledRow& q, double weight, double* sum);
  /// Writes p − centre.
  void (*move)(const ScaledRow& p, const double* centre, float* moved);
};

[[nodiscard]] const PairTable& pair_table();

}  // namespace spiraltorch::cpu
