// Training, updating and evaluating a text classifier on a stream of examples.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/checks.hpp"
#include "classify/model.hpp"
#include "spiraltorch/classify/report.hpp"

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
/// An update without names keeps the former ones.
void store_names(const PathColumnNames& names, Model& model);
/// The upper bound of options that count something.
inline constexpr std::int64_t kMostCount = 1'000'000'000;

}  // namespace spiraltorch::classify
