// What a classifier is trained or evaluated on: a stream of examples, with the options.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "classify/model.hpp"

namespace spiraltorch::classify {

/// One input row, as the user supplied it.
struct Example {
  Item item{};
  std::vector<std::string_view> label{};
  double weight = 1.0;
};

struct Task {
  const char* op;
  const PathClassifierOptions& options;
  const PathFitOptions& fit;
  const Model* before;                         ///< the model that is updated or evaluated
  std::function<bool(Example&)> next;          ///< false at the end
  PathColumnNames names{};                     ///< the column names, if there are any
  std::optional<std::string> weight_column{};  ///< the table's column of weights, if one is read
};

/// The upper bound of options that count something.
inline constexpr std::int64_t kMostCount = 1'000'000'000;

}  // namespace spiraltorch::classify
