#pragma once

// Labels that are given as an indicator matrix: a column of 0 and 1 for each label.

#include <deque>
#include <string>
#include <vector>

#include "classify/task.hpp"

namespace spiraltorch::classify {

/// A task's examples. If its first rows are an indicator matrix, each gets the labels of its ones.
class IndicatorReader {
 public:
  explicit IndicatorReader(const Task& task);

  /// False at the end. The example's texts are valid until the next call.
  bool next(Example& out);
  /// For each column of the matrix a cell that holds its label. Empty if there is no matrix.
  [[nodiscard]] const std::vector<std::string>& labels() const { return labels_; }

 private:
  struct Row {
    std::vector<std::string> cells, label;
    std::vector<float> features;
    double weight;
  };
  [[nodiscard]] bool buffer_indicators();
  void name_columns(std::size_t count);

  const Task& task_;
  std::deque<Row> buffered_;
  Row current_{};
  std::vector<std::string> labels_;
  std::int64_t row_ = 0;
  bool has_more_ = true;
};

}  // namespace spiraltorch::classify
