// Top-k selection on plain arrays of numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// A selected number and its index in the input.
struct Selected {
  std::size_t index = 0;
  double value = 0.0;
  friend bool operator==(const Selected&, const Selected&) = default;
};

/// Returns the k largest numbers, by the rules for a tensor's row (ops/rank.hpp): ties go by index,
/// and NaN is never selected, so there may be fewer than k. Doubles are compared in double
/// precision. Throws `InvalidArgument` if k is outside [0, size].
///
/// @code
///   const std::vector<double> seconds{0.3, 2.5, 0.4};
///   for (const auto& [job, time] : topk(seconds, 2)) std::cout << job << ' ' << time << '\n';
/// @endcode
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> topk(std::span<const double> numbers,
                                                         std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> topk(std::span<const float> numbers,
                                                         std::int64_t k);
/// Returns the k central numbers, by the rules of `topk`.
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> midk(std::span<const double> numbers,
                                                         std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> midk(std::span<const float> numbers,
                                                         std::int64_t k);
/// Returns the k smallest numbers, by the rules of `topk`.
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> bottomk(std::span<const double> numbers,
                                                            std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> bottomk(std::span<const float> numbers,
                                                            std::int64_t k);

}  // namespace spiraltorch
