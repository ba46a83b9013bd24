// Bucketed all-reduce of gradients, overlapped with the backward pass (Li et al. 2020).
#pragma once

#include <cstdint>
#include <future>
#include <unordered_map>
#include <vector>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {

/// Sums the gradients of all ranks. Every rank sends the buckets in the same order, each as soon as
/// the backward pass has filled it.
class Buckets {
 public:
  /// `parameters` are in the order in which their gradients are expected.
  Buckets(distributed::Group& group, Distribution& kept, const nn::NamedParameters& parameters);

  /// Runs this rank's backward pass, if it has an `output`, and leaves in each parameter the sum
  /// over the ranks of `share` times their gradient. An Error of any rank is thrown on all.
  void sum(const Tensor& output, const Tensor& gradient, double share, bool compresses);
  /// Confirms that the step was taken, and carries what compression did not send over to the next.
  void commit();

 private:
  struct Entry {
    std::string name;
    nn::Parameter parameter;
    std::size_t bucket, offset;  // in bytes
    Tensor gradient{};           // until it is packed
    bool is_present = false;
  };
  struct Bucket {
    std::size_t first = 0, end = 0;  // its range of entries
    std::int64_t size = 0;
    std::size_t missing = 0;
    Tensor values{};  // a column: the sum, or the entries that all ranks selected
    IndexTensor places{};
    Tensor rest{};
  };

  bool take(const Tensor& leaf, const Tensor& gradient);
  [[nodiscard]] Tensor pack(const Bucket& bucket);
  [[nodiscard]] std::function<void()> transfer_of(Bucket& bucket);
  void deliver(Bucket& bucket);
  [[nodiscard]] std::span<Entry> entries_of(const Bucket& bucket);

  distributed::Group& group_;
  Distribution& kept_;
  std::vector<Entry> entries_;
  std::unordered_map<std::uintptr_t, std::size_t> by_leaf_;
  std::vector<Bucket> buckets_;
  // The state of the current step:
  double share_ = 0;
  bool compresses_ = false;
  std::size_t sent_ = 0;
  std::future<void> on_the_way_;
};

}  // namespace spiraltorch::train
