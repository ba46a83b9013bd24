// Pseudo-rehearsal (Robins 1995). A classifier does not store its texts, so an update mixes its
// batch with synthetic inputs, whose targets are the former model's probabilities.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "classify/encoder.hpp"
#include "classify/synthetic.hpp"
#include "classify/task.hpp"

namespace spiraltorch::classify {

/// Whether an update's weights can be compared with those of the former texts. If not, its texts
/// weigh as much as the former ones on average.
[[nodiscard]] bool has_comparable_weights(const Task& task, const Corpus& batch);
/// Returns the mean weight of the batch and all former texts, on the scale of the batch's weights.
[[nodiscard]] double overall_mean_weight(const Task& task, const Corpus& batch);

/// Returns the number of synthetic inputs in each epoch, which is 0 unless the task is an update.
[[nodiscard]] std::size_t synthetic_count(const Task& task, const Corpus& batch);

/// Whether an update may take two passes. With the tree head, many classes and few texts for each,
/// synthetic inputs seldom reach the deep forks, so the texts of a small batch would meet no
/// counter-examples there. The first pass therefore gives a small weight to each single text, which
/// is the only one of a known class in the batch. If some remain wrong, as corrections do, a second
/// pass starts from the former model again, with their full weight.
[[nodiscard]] bool has_two_passes(const Task& task, const Corpus& batch);
/// Returns the sorted rows of the single training texts that `model` predicts wrongly.
[[nodiscard]] std::vector<std::uint32_t> missed_rows(const Task& task, const Model& model,
                                                     const Corpus& batch);

/// The synthetic inputs of one update. Each is generated from its number whenever it is needed, so
/// they take no memory, and never enter the vocabulary, the calibration or the report.
class Rehearsal {
 public:
  /// `model` is the grown model that the update trains. `missed` is empty except in a second pass.
  Rehearsal(const Task& task, const Model& model, const Corpus& batch, bool is_of_two_passes,
            std::span<const std::uint32_t> missed);

  /// Iterates over one epoch: the shuffled training records, with the synthetic ones at random
  /// places. `visit` gets at most `size` records at a time.
  void each(const Corpus::Visit& visit, std::size_t size, std::uint64_t seed) const;

 private:
  friend class Teacher;

  [[nodiscard]] bool is_light(const Facts& facts) const;

  const Model& former_;
  const Model& model_;
  const Corpus& batch_;
  bool has_two_passes_;
  std::span<const std::uint32_t> missed_;
  SyntheticInputs inputs_;
  std::size_t count_;
  double weight_;  // of each synthetic record
  std::uint64_t seed_;
  std::vector<std::uint32_t> rows_;  // for each former output row, that of the grown model
};

/// Generates up to kTogether synthetic inputs at a time, and labels them with the former model.
/// Rows that the former model lacks have the target 0. Use one for each thread.
class Teacher {
 public:
  /// A callback for one softmax of the grown tree head, and the target probabilities of its rows.
  using Fork = std::function<void(Head::Range, std::span<const Term>)>;

  explicit Teacher(const Rehearsal& rehearsal);

  /// Generates the item of a synthetic record, which is valid until the next call. The methods
  /// below refer to it by `slot`.
  void generate(const Record& record, std::size_t slot, Item& item);
  /// With the tree head, draws a class for the latest item, and visits the forks on its path.
  void each_fork(std::size_t slot, const Fork& visit);
  /// With the flat head, scores the first `count` slots for `subtract_targets`.
  void score(std::size_t count);
  /// Subtracts the slot's targets, times `weight`, from the gradient of the grown model's scores.
  void subtract_targets(std::size_t slot, float weight, float* gradient);

 private:
  const Rehearsal& rehearsal_;
  const Model& former_;
  Encoder encoder_;
  Draws draws_;
  std::vector<std::string> texts_;
  std::vector<Term> terms_;
  Numbers vectors_, scores_;
};

}  // namespace spiraltorch::classify
