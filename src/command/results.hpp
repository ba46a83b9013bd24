#pragma once

#include <optional>
#include <string>

#include "base/json.hpp"
#include "spiraltorch/embed/embedding.hpp"

/// Printing results as text and as JSON.
namespace spiraltorch::command {

/// Prints a JSON value as one line on standard output.
void print_json(const Json& value);
template <class T>
[[nodiscard]] Json or_null(const std::optional<T>& value) {
  return value ? Json(*value) : Json();
}

[[nodiscard]] Json figures(const EmbeddingEvaluation& result);
void print_figures(const EmbeddingEvaluation& result);
[[nodiscard]] Json figures(const DistanceEvaluation& result);
void print_figures(const DistanceEvaluation& result);

}  // namespace spiraltorch::command
