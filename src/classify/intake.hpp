// Reads a task's examples into a corpus: checks the rows, and finds the nodes of their labels.
#pragma once

#include <cstddef>
#include <cstdint>

#include "classify/corpus.hpp"
#include "classify/task.hpp"

namespace spiraltorch::classify {

struct Intake {
  Corpus corpus;
  std::size_t columns, features;  ///< the number in each row
  std::int64_t texts, skipped;    ///< the numbers of used rows and of skipped rows
  bool is_weighted;               ///< whether the weights differ
};

/// Reads the examples and adds their labels to `tree`. The names of leaves without texts follow the
/// rows in the corpus. It is empty only in an update whose hierarchy adds no class.
[[nodiscard]] Intake take_in(const Task& task, const Model& model, LabelTree& tree,
                             bool is_training);

/// Rejects an argument that does not have one entry for `each` of the expected things.
void check_length(const char* op, const char* name, std::size_t got, std::size_t expected,
                  const char* each);

/// Rejects an item with the wrong number of columns or features, or with non-finite features.
void check_item(const char* op, const Item& item, std::int64_t row, std::size_t columns,
                std::size_t features);

}  // namespace spiraltorch::classify
