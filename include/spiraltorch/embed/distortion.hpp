// Distortion metrics of an embedding's distances.
#pragma once

#include <cstdint>
#include <string>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// How well an embedding's distances d match the path lengths t in a hierarchy, as Sala et al.
/// (2018) and van Spengler & Mettes (2025) measure it.
struct DistanceEvaluation {
  double average_distortion = 0.0;  ///< the mean of |d / (scale · t) − 1|; 0 is perfect
  double worst_distortion = 1.0;    ///< The largest d / t divided by the smallest; 1 is perfect.
  double scale = 0.0;               ///< the scale that minimises the average distortion
  std::int64_t pairs = 0;           ///< the number of connected pairs that were measured
  bool sampled = false;             ///< whether these pairs are a sample
};

/// Returns a text such as "DistanceEvaluation(average_distortion=0.013, worst_distortion=1.7,
/// scale=1.6, pairs=15649215)"
[[nodiscard]] SPIRALTORCH_API std::string to_text(const DistanceEvaluation& evaluation);

}  // namespace spiraltorch
