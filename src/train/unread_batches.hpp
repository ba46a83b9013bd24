// The results of a metric's kernels that the host has not read yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::train {

/// Collects the results of batches on a GPU, so that they are read together with one wait.
class UnreadBatches {
 public:
  using Take = std::function<void(std::span<const std::byte>)>;

  /// Calls `take` with the tensor's bytes, in the order of these calls: at once for a tensor on the
  /// CPU, and otherwise in `read` or when much has accumulated. Nobody may change the tensor.
  void add(const Tensor& words, Take take);
  /// Several threads may call it at once.
  void read() const;

 private:
  struct Entry {
    Tensor words;
    Take take;
  };
  mutable std::mutex mutex_;
  mutable std::vector<Entry> entries_;
  mutable std::int64_t words_ = 0;
};

/// Copies records out of bytes that need not be aligned for them.
template <class Record>
[[nodiscard]] std::vector<Record> records_in(std::span<const std::byte> bytes) {
  std::vector<Record> out(bytes.size() / sizeof(Record));
  if (!out.empty()) std::memcpy(static_cast<void*>(out.data()), bytes.data(), bytes.size());
  return out;
}

/// The operands of a metric's kernel, on the prediction's device and detached from the graph.
struct MetricOperands {
  MetricOperands(const Tensor& given, const Batch& from);
  [[nodiscard]] std::vector<KernelOperand> list() const;

  Tensor prediction;
  Batch batch;  ///< without its input
};

}  // namespace spiraltorch::train
