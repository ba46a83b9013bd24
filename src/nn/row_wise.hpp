// Which methods of a manifold map each point on its own.
#pragma once

#include <array>
#include <string_view>

namespace spiraltorch {

inline constexpr auto kRowWiseMaps = std::to_array<std::string_view>(
    {"conformal_factor", "drop", "expmap0", "from_poincare", "from_unit", "lift", "logmap0",
     "project", "to_lorentz", "to_poincare", "to_unit"});

}  // namespace spiraltorch
