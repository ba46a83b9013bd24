// One training step of the text classifier: forward pass, gradients and Adagrad.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/encoder.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Whether `soft` spreads any class's target over other classes.
[[nodiscard]] bool has_soft_targets(const Head& head);

/// The mean of the output rows. With sigmoids, it gives most texts a low logit.
[[nodiscard]] Numbers mean_output(const Model& model);

/// Trains on batches in two phases. First the threads split the texts, and only read the layers.
/// Then they split the rows, and update each row in batch order, so the result is deterministic for
/// any number of threads.
class Stepper {
 public:
  /// `before` is the model that is updated, or null.
  Stepper(const Model& model, const Model* before, const PathClassifierOptions& options,
          const Corpus& corpus, Layers& layers);
  [[nodiscard]] std::size_t batch_size() const { return looks_.size(); }
  /// Trains on one batch, uninterruptibly. `left` scales the learning rate, and falls to 0 during
  /// training. In an update, `known` scales the gradients of texts whose class the model already
  /// had.
  void step(std::span<const Record> batch, double left, double known, std::uint64_t seed);

 private:
  struct Look {
    std::vector<Term> inputs, outputs;
  };
  // The scratch memory of one task.
  struct Desk {
    Encoder encoder;
    Item item{};
    Numbers numbers{};
    std::vector<Term> terms{};
  };
  [[nodiscard]] float weight_of(std::size_t text) const {
    return static_cast<float>(batch_[text].facts.weight / mean_weight_);
  }

  // Returns the scale of a text's gradient, given the weighted probabilities of a range of rows.
  [[nodiscard]] float share_of(std::size_t text, Head::Range range, const float* scores,
                               std::uint32_t right) const;
  void look(std::size_t begin, std::size_t end, std::uint64_t seed);
  void subtract_target(Node label, float weight, float* gradient) const;
  void flat_gradients(std::size_t begin, std::size_t end);
  void tree_gradient(std::size_t text, Desk& desk);
  void move_classes(std::size_t begin, const Descent& descent, Desk& desk);
  void move_rows(std::size_t owner, std::size_t owners, float rate);

  const Model& model_;
  const Model* before_;
  std::set<std::uint32_t> new_rows_;  // the output rows that lead to classes which `before_` lacks
  float known_ = 1.0F, negative_weight_ = 1.0F, damping_ = 0.0F;
  Numbers damped_;  // the direction in which `damping_` shortens the output rows' steps, or empty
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
