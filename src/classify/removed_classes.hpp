// Removes the classes that a new version of the hierarchy lacks from a trained classifier.
#pragma once

#include <optional>

#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Returns the model without these classes and their output rows, and warns that they are gone.
/// Returns nothing if the hierarchy has all classes, and throws `invalid_value` if it has none.
[[nodiscard]] std::optional<Model> without_removed_classes(const char* op, const Model& model,
                                                           const Hierarchy& hierarchy);

}  // namespace spiraltorch::classify
