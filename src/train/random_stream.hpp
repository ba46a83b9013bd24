// Private random number streams, which make concurrent fits deterministic.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/non_copyable.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/table_model.hpp"

namespace spiraltorch::train {

/// The random numbers of one fit. They equal those that `nn` layers get from the global generator
/// after `manual_seed(seed)`.
class RandomStream {
 public:
  explicit RandomStream(std::uint64_t seed) noexcept : state_{seed, 0} {}

  /// Overwrites a parameter with uniform numbers in [-bound, bound), or standard normal ones.
  void fill_uniform(Tensor parameter, double bound);
  void fill_normal(Tensor parameter);
  /// Applies dropout with probability p. Each rank gets different masks.
  [[nodiscard]] Tensor dropout(const Tensor& input, double p, int rank);

 private:
  /// At least `count` random words, rounded up to whole Philox blocks.
  [[nodiscard]] std::vector<std::uint32_t> words(std::int64_t count);

  PhiloxState state_;
};

/// `nn::Dropout` in training mode, with masks from a stream.
[[nodiscard]] nn::ModulePtr stream_dropout(double p, std::shared_ptr<RandomStream> random);

/// A new model that draws from a stream of its own while this object lives.
class SeededTableModel : NonCopyable {
 public:
  SeededTableModel(const dataset::TableEncoding& encoding, const TableModelOptions& options,
                   std::uint64_t seed)
      : model_(new TableModel(encoding, options, std::make_shared<RandomStream>(seed))) {}
  ~SeededTableModel() { model_->seeded_.reset(); }

  [[nodiscard]] const std::shared_ptr<TableModel>& model() const noexcept { return model_; }

 private:
  std::shared_ptr<TableModel> model_;
};

}  // namespace spiraltorch::train
