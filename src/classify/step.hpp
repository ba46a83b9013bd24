// One training step of the text classifier: forward pass, gradients and Adagrad.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/encoder.hpp"
#include "classify/model.hpp"
#include "classify/rehearsal.hpp"

namespace spiraltorch::classify {

/// Whether `soft` spreads any class's target over other classes.
[[nodiscard]] bool has_soft_targets(const Head& head);

/// Trains on batches in two phases. First the threads split the texts, and only read the layers.
/// Then they split the rows, and update each row in batch order, so the result is deterministic for
/// any number of threads.
class Stepper {
 public:
  /// `texts` is the number of records in an epoch, and `mean_weight` the weight that counts as 1.
  /// `rehearsal` is null unless the training is an update.
  Stepper(const Model& model, const PathClassifierOptions& options, std::size_t texts,
          double mean_weight, const Rehearsal* rehearsal, Layers& layers);
  [[nodiscard]] std::size_t batch_size() const { return looks_.size(); }
  /// Trains on one batch, uninterruptibly. `left` scales the learning rate, and falls to 0 during
  /// training.
  void step(std::span<const Record> batch, double left, std::uint64_t seed);

 private:
  struct Look {
    std::vector<Term> inputs, outputs;
  };
  // The scratch memory of one task.
  struct Desk {
    Encoder encoder;
    std::optional<Teacher> teacher{};
    Item item{};
    Numbers numbers{};
    std::vector<Term> terms{};
  };
  [[nodiscard]] float weight_of(std::size_t text) const {
    return static_cast<float>(batch_[text].facts.weight / mean_weight_);
  }

  void look(std::size_t begin, std::size_t end, std::uint64_t seed);
  void subtract_target(Node label, float weight, float* gradient) const;
  void flat_gradients(std::size_t begin, std::size_t end);
  void tree_gradient(std::size_t text, Desk& desk);
  void move_classes(std::size_t begin, const Descent& descent, Desk& desk);
  void move_rows(std::size_t owner, std::size_t owners, float rate);

  const Model& model_;
  const PathClassifierOptions& options_;
  const Kernels& kernels_ = kernels();
  Layers& layers_;
  std::size_t dim_;
  double mean_weight_;
  ClassPanels panels_;
  std::span<const Record> batch_;
  std::vector<Look> looks_;
  std::vector<Desk> desks_;
  Numbers vectors_, vector_gradients_, score_gradients_;  // one row for each text
};

}  // namespace spiraltorch::classify
