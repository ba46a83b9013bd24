// Refuses labels that would silently train other classes than those that were meant.
#pragma once

#include "classify/task.hpp"

namespace spiraltorch::classify {

/// Refuses a label column that is also an input, since the classifier would learn to copy it.
void check_label_columns(const Task& task);

/// Refuses a new class such as "Sport, Money" whose parts all occur in other classes.
void check_comma_lists(const Task& task, const LabelTree& tree);

/// Refuses an update with a new class that is a known one without its upper levels.
void check_upper_levels(const Task& task, const LabelTree& tree);

}  // namespace spiraltorch::classify
