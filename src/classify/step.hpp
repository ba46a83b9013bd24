#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/encoder.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Whether `soft` gives any class a part of another's target.
[[nodiscard]] bool has_soft_targets(const Head& head);

/// Trains on batches. First the threads share the texts, and only read the layers. Then they share
/// the rows, and each row takes its steps in the batch's order: any number gives the same bits.
class Stepper {
 public:
  Stepper(const Model& model, const PathClassifierOptions& options, const Corpus& corpus,
          Layers& layers);

  [[nodiscard]] std::size_t batch_size() const { return looks_.size(); }
  /// `left` is the share of the rate that is left. Nothing interrupts it.
  void step(std::span<const Record> batch, double left, std::uint64_t seed);

 private:
  struct Look {
    std::vector<Term> inputs, outputs;
  };
  // What one task works with.
  struct Desk {
    Encoder encoder;
    Item item{};
    Numbers numbers{};
    std::vector<Term> terms{};
  };
  [[nodiscard]] float weight_of(std::size_t text) const;
  void look(std::size_t begin, std::size_t end, std::uint64_t seed);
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
  Numbers vectors_, vector_gradients_, score_gradients_;  // a row a text
};

}  // namespace spiraltorch::classify
