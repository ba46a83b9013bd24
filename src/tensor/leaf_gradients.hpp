#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "base/no_fork.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/row_gradient.hpp"

/// Thread-safe accumulation of gradients in leaf tensors.
namespace spiraltorch::detail {

/// Holds the reentrant lock for all gradients, in leaves and in tapes. Sums are computed outside
/// the lock, and recomputed if another thread changed the gradient first.
class GradientLock {
 public:
  [[nodiscard]] GradientLock();

 private:
  NoInterrupt uninterrupted_;
  NoFork no_fork_;
  std::lock_guard<std::recursive_mutex> lock_;
};

/// A leaf's gradient as it is stored: dense, as sparse rows, or absent.
struct StoredGradient {
  std::optional<Tensor> dense;
  std::shared_ptr<const RowGradient> rows;
};

[[nodiscard]] StoredGradient stored_gradient(const TensorImpl& leaf);
void store_gradient(TensorImpl& leaf, StoredGradient gradient);

/// Replaces a sparse gradient by its dense form, unless it has changed meanwhile.
void replace_gradient(TensorImpl& leaf, const std::shared_ptr<const RowGradient>& rows,
                      Tensor dense);

/// Whether the leaf's gradient goes to its sink.
[[nodiscard]] bool has_sink(const TensorImpl& leaf);
/// Read and replace the gradient in a leaf's sink.
[[nodiscard]] Tensor sink_gradient(const TensorImpl& leaf);
[[nodiscard]] std::shared_ptr<const RowGradient> sink_rows(const TensorImpl& leaf);
void assign_to_sink(TensorImpl& leaf, const std::optional<Tensor>& gradient);
void assign_rows_to_sink(TensorImpl& leaf, const RowGradient& gradient);

/// Whether no other tensor, graph or external library shares these elements.
[[nodiscard]] bool is_exclusive(const Tensor& x);

/// A leaf's gradient from one backward pass.
struct FoundGradient {
  std::shared_ptr<TensorImpl> leaf;
  std::optional<Tensor> dense;
  std::vector<RowGradient> rows;
};

/// Accumulates the gradients in all leaves, or in none if it throws.
void add_to_leaves(std::span<const FoundGradient> found);

}  // namespace spiraltorch::detail
