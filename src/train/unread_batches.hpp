// The results of a metric's kernels that the host has not read yet.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "tensor/deferred_checks.hpp"

namespace spiraltorch::train {

/// Collects the results of batches on a GPU, so that they are read together with one wait.
class UnreadBatches {
 public:
  using Take = std::function<void(std::span<const std::byte>)>;

  /// Calls `take` with the tensor's bytes, in the order of these calls: at once for a tensor on the
  /// CPU, and otherwise in `read` or when much has accumulated. Nobody may change the tensor. A
  /// batch whose deferred checks fail is left out.
  void add(const Tensor& words, Take take);
  /// Several threads may call it at once.
  void read() const;

 private:
  void append(const Tensor& words, Take take);

  struct Entry {
    Tensor words;
    Take take;
  };
  mutable std::mutex mutex_;
  mutable std::vector<Entry> entries_;
  mutable std::int64_t words_ = 0;
};

/// Returns the records in the bytes that `UnreadBatches` hands out, which are aligned for doubles.
template <class Record>
[[nodiscard]] std::span<const Record> records_in(std::span<const std::byte> bytes) {
  return {static_cast<const Record*>(static_cast<const void*>(bytes.data())),
          bytes.size() / sizeof(Record)};
}

/// Calls `explain` if a kernel's probe has a NaN. Inside a training step, a GPU's check is
/// deferred.
template <class Explain>
void check_probe(const Tensor& probe, const Explain& explain) {
  if (!probe.device().is_cpu()) return detail::check_if_non_finite(probe, explain);
  const auto numbers = probe.host();
  const auto is_nan = [](float x) { return std::isnan(x); };
  if (std::any_of(numbers.get(), numbers.get() + probe.size(), is_nan)) explain();
}

/// The operands of a metric's kernel, on the prediction's device and detached from the graph.
struct MetricOperands {
  MetricOperands(const Tensor& given, const Batch& from);
  [[nodiscard]] std::vector<KernelOperand> list() const;

  Tensor prediction;
  Batch batch;  ///< without its input
};

}  // namespace spiraltorch::train
