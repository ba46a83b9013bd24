#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/data_loader.hpp"

namespace spiraltorch {

/// The next batch of a pass, or nothing at its end.
using NextBatch = std::function<std::optional<Batch>()>;

namespace detail {
template <class T>
concept BatchLike = std::convertible_to<T, Batch> ||
                    requires(const T& pair) { Batch{Tensor(pair.first), Tensor(pair.second)}; };
// Without <ranges>, which takes a compiler longer than all of this library's trainer.
template <class Range>
using IteratorOf = decltype(std::ranges::begin(std::declval<Range&>()));
template <class Range>
concept BatchRange =
    std::input_iterator<IteratorOf<Range>> && BatchLike<std::iter_value_t<IteratorOf<Range>>>;
}  // namespace detail

/// Where a trainer gets its batches from: a loader, or anything that can be gone through.
class SPIRALTORCH_API EpochSource {
 public:
  /// Each training epoch is the loader's next one; evaluation is its epoch 0.
  EpochSource(const DataLoader& loader);  // NOLINT(google-explicit-constructor)
  /// These batches in order, each epoch.
  EpochSource(std::vector<Batch> batches);            // NOLINT(google-explicit-constructor)
  EpochSource(std::initializer_list<Batch> batches);  // NOLINT(google-explicit-constructor)
  /// The same of a range of batches, or of pairs of input and target; it is gone through once.
  template <class Batches>
    requires(!std::derived_from<std::remove_cvref_t<Batches>, EpochSource> &&
             !std::same_as<std::remove_cvref_t<Batches>, DataLoader> && detail::BatchRange<Batches>)
  EpochSource(Batches&& batches)  // NOLINT(google-explicit-constructor)
      : EpochSource(listed(batches)) {}
  /// `start` begins a pass.
  explicit EpochSource(std::function<NextBatch()> start);

  [[nodiscard]] NextBatch next_epoch() const;
  [[nodiscard]] NextBatch for_evaluation() const;
  /// Batches of a pass, where known.
  [[nodiscard]] std::optional<std::int64_t> num_batches() const;
  [[nodiscard]] const std::optional<DataLoader>& loader() const noexcept SPIRALTORCH_BOUND {
    return loader_;
  }

  EpochSource(const EpochSource&) = default;
  EpochSource& operator=(const EpochSource&) = default;
  ~EpochSource() = default;

 private:
  template <class Batches>
  static std::vector<Batch> listed(Batches& batches) {
    std::vector<Batch> all;
    for (const auto& next : batches) {
      if constexpr (std::convertible_to<decltype(next), Batch>) {
        all.push_back(next);
      } else {
        all.push_back({next.first, next.second});
      }
    }
    return all;
  }

  std::optional<DataLoader> loader_;
  std::function<NextBatch()> start_;
  std::optional<std::int64_t> count_;
};

}  // namespace spiraltorch
