// The default step of an embedding table: AdaGrad (Duchi et al. 2011) with one sum for each row.
// The rows move independently and far, and a rare one has taken few steps.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "nn/parameter_history.hpp"
#include "train/default_step/bounded_step.hpp"

namespace spiraltorch::train {

/// Returns those of the module's parameters that are tables.
[[nodiscard]] std::vector<nn::Parameter> tables_among(const nn::Module& module,
                                                      std::span<const nn::Parameter> stepped);

class TableStep {
 public:
  /// Returns whether the table has a gradient, and no target to approach.
  [[nodiscard]] static bool applies(const nn::Parameter& table);
  /// Reads the table's gradient.
  explicit TableStep(const nn::Parameter& table);

  /// On a GPU, these two let the step's sums share the wait of a readout.
  void request(detail::Readout& readout);
  void receive(const detail::Readout& readout);
  /// `sums` are those of the gradient, if a GPU has measured them.
  [[nodiscard]] PlannedTape plan(std::optional<detail::RowSums> sums, const Pace& pace);
  /// Adds the gradient to the rows' sums, once the step is taken.
  void store();

 private:
  /// A tensor whose sum of squares is needed, unless it is undefined.
  struct Squares {
    Tensor x{};
    std::size_t number = 0;  ///< in the readout
    std::optional<double> sum{};

    [[nodiscard]] double value() const { return sum ? *sum : x.squared_l2_norm(); }
  };

  nn::Parameter table_;
  nn::RowHistory history_;
  std::optional<IndexTensor> rows_;  // unset means all rows
  Tensor roots_;                     // of these rows, with the present gradient
  Tensor direction_;
  Squares size_, slope_;
};

}  // namespace spiraltorch::train
