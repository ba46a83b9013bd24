// Training, updating and evaluating a text classifier on a stream of examples.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "base/checks.hpp"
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

/// Refuses an item of other sizes, or with features that are not finite.
void check_item(const char* op, const Item& item, std::int64_t row, std::size_t columns,
                std::size_t features);
/// Refuses what is not within the bounds, NaN too.
/// The upper bound of options that count something.
inline constexpr std::int64_t kMostCount = 1'000'000'000;

}  // namespace spiraltorch::classify
