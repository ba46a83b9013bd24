// Tensors with any axes, evenly spaced numbers, random integers and permutations.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// The host computes these numbers, so they are the same on every device.
namespace spiraltorch::ops {

/// These are the functions of `Tensor` with the same names, for any sizes.
[[nodiscard]] SPIRALTORCH_API Tensor zeros(const Sizes& sizes, TensorOptions options = {});
[[nodiscard]] SPIRALTORCH_API Tensor ones(const Sizes& sizes, TensorOptions options = {});
[[nodiscard]] SPIRALTORCH_API Tensor full(const Sizes& sizes, double value,
                                          TensorOptions options = {});
[[nodiscard]] SPIRALTORCH_API Tensor rand(const Sizes& sizes,
                                          std::optional<std::uint64_t> seed = {},
                                          TensorOptions options = {});
[[nodiscard]] SPIRALTORCH_API Tensor randn(const Sizes& sizes,
                                           std::optional<std::uint64_t> seed = {},
                                           TensorOptions options = {});

/// Returns one row of the integers start, start + step, … before `stop`. Throws `InvalidArgument`
/// if `step` is 0.
[[nodiscard]] SPIRALTORCH_API IndexTensor arange(std::int64_t start, std::int64_t stop,
                                                 std::int64_t step = 1,
                                                 DeviceId device = default_device());

/// Returns one row of `steps` evenly spaced numbers, from `start` to `stop` inclusive. Throws
/// `InvalidArgument` if `steps` is negative or an end is not finite.
[[nodiscard]] SPIRALTORCH_API Tensor linspace(double start, double stop, std::int64_t steps,
                                              TensorOptions options = {});

/// Returns uniform random integers from [low, high). Without `seed` it uses the library's
/// generator. Throws `InvalidArgument` unless low < high.
[[nodiscard]] SPIRALTORCH_API IndexTensor randint(std::int64_t low, std::int64_t high, Shape shape,
                                                  std::optional<std::uint64_t> seed = {},
                                                  DeviceId device = default_device());

/// Returns one row of the integers from 0 to n − 1 in a random order. Without `seed` it uses the
/// library's generator.
[[nodiscard]] SPIRALTORCH_API IndexTensor randperm(std::int64_t n,
                                                   std::optional<std::uint64_t> seed = {},
                                                   DeviceId device = default_device());

}  // namespace spiraltorch::ops
