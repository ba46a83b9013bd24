#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <tuple>
#include <type_traits>
#include <utility>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/ops/attention.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// An input and its target, as a batch of one: a row, or a tensor whose first axis has the length
/// 1. A matrix of several rows is a sequence. A sample of three or more axes gets that first axis
/// if it lacks it, and so does the target of such an input. As `auto [input, target]` it is a pair.
struct Sample {
  Tensor input;
  Tensor target;
  std::optional<Tensor> weight{};  ///< a column: how much each target counts in the loss
  /// The rows of the input that each sample of a batch has. Trainers and `predict` pass them to the
  /// sequence layers, which refuse a batch without them.
  std::optional<Sequences> lengths{};
};
/// For structured bindings: 0 is the input, 1 the target.
template <std::size_t I>
[[nodiscard]] const Tensor& get(const Sample& sample) noexcept {
  return I == 0 ? sample.input : sample.target;
}
template <std::size_t I>
[[nodiscard]] Tensor& get(Sample& sample) noexcept {
  return I == 0 ? sample.input : sample.target;
}
template <std::size_t I>
[[nodiscard]] Tensor&& get(Sample&& sample) noexcept {
  return std::move(I == 0 ? sample.input : sample.target);
}
/// Several samples along the first axis.
using Batch = Sample;
/// A result without a weight keeps the sample's. A batch keeps its lengths if it keeps its rows.
using SampleMap = std::function<Sample(Sample)>;

/// One pass over samples in order.
class SPIRALTORCH_API SampleStream {
 public:
  SampleStream() = default;
  virtual ~SampleStream();
  SampleStream(const SampleStream&) = delete;
  SampleStream& operator=(const SampleStream&) = delete;
  /// The next sample, or nothing at the end.
  [[nodiscard]] virtual std::optional<Sample> next() = 0;
  /// Goes over a sample; false at the end.
  virtual bool skip();
};

/// Where a loader's samples come from. Members are called from several threads at once.
class SPIRALTORCH_API SampleSource {
 public:
  SampleSource() = default;
  virtual ~SampleSource();
  SampleSource(const SampleSource&) = delete;
  SampleSource& operator=(const SampleSource&) = delete;

  /// Whether there is a length, and samples can be had by number.
  [[nodiscard]] virtual bool sized() const noexcept { return true; }
  /// Number of samples; may build an index first.
  [[nodiscard]] virtual std::int64_t size() const = 0;
  /// The same, but nothing where that would read a file.
  [[nodiscard]] virtual std::optional<std::int64_t> known_size() const;
  /// The sample of this number, from 0. Threads may ask at the same time.
  [[nodiscard]] virtual Sample at(std::int64_t index) const = 0;
  /// The samples of these numbers, concatenated by rows.
  [[nodiscard]] virtual Batch gather(std::span<const std::int64_t> indices) const;
  /// The targets of these numbers alone, where that is cheaper than `gather`.
  [[nodiscard]] virtual std::optional<Tensor> targets(std::span<const std::int64_t> indices) const;
  /// A pass without an index, where that is cheaper; null: by number.
  [[nodiscard]] virtual std::unique_ptr<SampleStream> stream() const;
};

/// Inputs, targets and weights, each concatenated along the first axis, with the inputs' `lengths`;
/// `shape_mismatch` for unequal widths and where only some have weights.
[[nodiscard]] SPIRALTORCH_API Batch concatenate(List<Sample> samples);

}  // namespace spiraltorch

/// @cond
template <>
struct std::tuple_size<spiraltorch::Sample> : std::integral_constant<std::size_t, 2> {};
template <std::size_t I>
struct std::tuple_element<I, spiraltorch::Sample> {
  using type = spiraltorch::Tensor;
};
/// @endcond
