// The marks of class scores.
#pragma once

#include "spiraltorch/tensor/mark.hpp"

namespace spiraltorch::detail {

inline constexpr Content kProbabilities = Content::softmax;
inline constexpr Content kLogProbabilities{64};
inline constexpr Content kScores{65};

}  // namespace spiraltorch::detail
