// Reads several batches ahead, for steps that are fused into one launch.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch::train {

/// A source may reuse one tensor for every batch. So a waiting batch is copied if it is on the
/// host, and protected against in-place changes if it is on a GPU.
class DrawnBatches {
 public:
  /// How many batches to draw at most, given the first.
  using Most = std::function<std::int64_t(const Batch& first)>;

  DrawnBatches(NextBatch next, Most most);

  /// The next batches, valid until the next call; empty at the end. If the source throws, the
  /// batches before the error are returned first.
  [[nodiscard]] std::span<const Batch> draw();

 private:
  void draw_more();
  /// Copies or guards a tensor, and returns its number of elements.
  std::int64_t protect(Tensor& x);

  NextBatch next_;
  Most most_;
  std::vector<Batch> batches_;
  std::vector<std::shared_ptr<detail::Storage>> guarded_;
  std::exception_ptr failure_;
  bool is_over_ = false;
};

}  // namespace spiraltorch::train
