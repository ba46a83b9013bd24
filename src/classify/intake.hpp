// Reads a task's examples into a corpus: checks the rows, and finds the nodes of their labels.
#pragma once

#include <cstddef>
#include <cstdint>

#include "classify/corpus.hpp"
#include "classify/task.hpp"

namespace spiraltorch::classify {

struct Intake {
  Corpus corpus;
  std::size_t columns, features;  ///< of each row
  std::int64_t texts, skipped;    ///< rows that count, and the others
  bool is_weighted;               ///< whether the weights differ
};

/// Adds the labels to `tree`. After the rows, the corpus has the names of leaves without texts.
[[nodiscard]] Intake take_in(const Task& task, const Model& model, LabelTree& tree,
                             bool is_training);

/// Refuses an item of other sizes, or with features that are not finite.
void check_item(const char* op, const Item& item, std::int64_t row, std::size_t columns,
                std::size_t features);

}  // namespace spiraltorch::classify
