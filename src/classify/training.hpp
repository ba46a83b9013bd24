// Training, updating and evaluating a text classifier on a stream of examples.
#pragma once

#include <memory>

#include "base/checks.hpp"
#include "classify/model.hpp"
#include "classify/task.hpp"
#include "spiraltorch/classify/report.hpp"

namespace spiraltorch::classify {

struct Trained {
  std::shared_ptr<Model> model;
  PathReport report;
};

[[nodiscard]] Trained train(const Task& task);
/// Evaluates `task.before` on all examples.
[[nodiscard]] PathReport evaluate(const Task& task);

}  // namespace spiraltorch::classify
