// The buffers by which a `HyperbolicHead` standardises its inputs and scales its outputs. A head is
// not linear in its input, so its weights cannot absorb a mean. Only the default step sets them.
#pragma once

#include <array>
#include <string_view>

#include "spiraltorch/nn/hyperbolic_head.hpp"

namespace spiraltorch::nn {

/// The ends of the buffers' names, which begin like those of the head's parameters.
inline constexpr std::array<std::string_view, 4> kScalingNames{"::input_mean", "::input_scale",
                                                               "::output_mean", "::output_scale"};

/// One row for each of these names.
using HeadScaling = std::array<Tensor, 4>;

/// Returns whether a name is that of such a buffer. States up to 0.14.0 lack them.
[[nodiscard]] bool is_head_scaling(std::string_view name);
/// Returns the values with which a buffer of this name has no effect.
[[nodiscard]] Tensor neutral_scaling(std::string_view name, const Tensor& buffer);

/// Returns the head's buffers.
[[nodiscard]] HeadScaling scaling_of(const HyperbolicHead& head);
/// Returns the output that the head would give with this scaling.
[[nodiscard]] Tensor scaled_output(const HyperbolicHead& head, const Tensor& input,
                                   const HeadScaling& scaling);

}  // namespace spiraltorch::nn
