#pragma once

// What a training or an evaluation is given.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "classify/model.hpp"

namespace spiraltorch::classify {

/// A row as a user gives it.
struct Example {
  Item item{};
  std::vector<std::string_view> label{};
  double weight = 1.0;
};

struct Task {
  const char* op;
  const PathClassifierOptions& options;
  const PathFitOptions& fit;
  const Model* before;                       ///< what is updated or evaluated
  std::function<bool(Example&)> next;        ///< false at the end
  std::vector<std::string> label_columns{};  ///< their names, if they have any
};

}  // namespace spiraltorch::classify
