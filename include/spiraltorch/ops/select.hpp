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

/// The k largest, central or smallest of numbers in memory, by the rules that hold for a row of a
/// tensor (ops/rank.hpp): equal ones by index, NaN never, so there may be fewer than k. Numbers of
/// type double are compared as such. `invalid_value` for a k outside [0, size].
///
/// @code
///   const std::vector<double> seconds{0.3, 2.5, 0.4};
///   for (const auto& [job, time] : topk(seconds, 2)) std::cout << job << ' ' << time << '\n';
/// @endcode
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> topk(std::span<const double> numbers,
                                                         std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> topk(std::span<const float> numbers,
                                                         std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> midk(std::span<const double> numbers,
                                                         std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> midk(std::span<const float> numbers,
                                                         std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> bottomk(std::span<const double> numbers,
                                                            std::int64_t k);
[[nodiscard]] SPIRALTORCH_API std::vector<Selected> bottomk(std::span<const float> numbers,
                                                            std::int64_t k);

}  // namespace spiraltorch
