#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/data/sample.hpp"

namespace spiraltorch {
namespace dataset {
class TableEncoding;
}

/// The batches of one epoch. With prefetch, a thread of its own makes them ahead of the consumer,
/// in the same order; the last handle's destruction, or `close`, stops and joins it.
///
/// An exception keeps its place in the order, is thrown once and ends the epoch. Any thread may
/// call; each batch goes to one caller.
class SPIRALTORCH_API DataIterator {
 public:
  class State;
  explicit DataIterator(std::shared_ptr<State> state) noexcept : state_(std::move(state)) {}

  [[nodiscard]] std::optional<Batch> next();
  /// Ends the epoch: no batch follows, and no thread is left when this returns.
  void close() noexcept;

  /// For range-based loops.
  class Cursor {
   public:
    using value_type = Batch;
    using difference_type = std::ptrdiff_t;
    explicit Cursor(DataIterator& owner) : owner_(&owner), batch_(owner.next()) {}
    const Batch& operator*() const { return *batch_; }
    Cursor& operator++() {
      batch_ = owner_->next();
      return *this;
    }
    void operator++(int) { ++*this; }
    friend bool operator==(const Cursor& c, std::default_sentinel_t) { return !c.batch_; }

   private:
    DataIterator* owner_;
    std::optional<Batch> batch_;
  };
  [[nodiscard]] Cursor begin() { return Cursor(*this); }
  [[nodiscard]] static std::default_sentinel_t end() { return {}; }

 private:
  std::shared_ptr<State> state_;
};

/// Samples in an order that depends on the epoch alone, in batches. Immutable: an adapter returns
/// a new loader in O(1) that shares the source. Adapters transform the order in the order of their
/// calls.
///
/// @code
///   const auto loader = from_tensors(x, y).shuffle(42).batched(32).prefetch(2);
///   for (const auto& [input, target] : loader) { ... }
/// @endcode
class SPIRALTORCH_API DataLoader {
 public:
  explicit DataLoader(std::shared_ptr<const SampleSource> source);

  /// Position i ← permutation(len, seed, epoch)[i]. With a window of w samples: a buffer of w,
  /// where each next sample takes a random slot whose old sample leaves. `take` and `skip` behind
  /// it keep the samples of epoch 0 in every epoch, each in an order of its own.
  [[nodiscard]] DataLoader shuffle(std::uint64_t seed,
                                   std::optional<std::int64_t> window = {}) const;
  /// The argument is a seed, and no switch. To keep the order, leave out `shuffle`.
  template <std::same_as<bool> Flag>
  DataLoader shuffle(Flag, std::optional<std::int64_t> = {}) const = delete;
  [[nodiscard]] DataLoader take(std::int64_t n) const;
  [[nodiscard]] DataLoader skip(std::int64_t n) const;
  /// The first fraction·len samples, half to even, and the rest; with a seed after a permutation.
  /// `invalid_value` after `shuffle`: the parts would mix between epochs.
  [[nodiscard]] std::pair<DataLoader, DataLoader> split(
      double fraction, std::optional<std::uint64_t> seed = {}) const;
  /// The rest, and round(share·len) samples drawn by `seed` for validation: the same in every
  /// epoch, at least one on either side. `invalid_value` for windows that overlap. `stratify` keeps
  /// the shares of the classes, which targets of one column name; by default it does so where these
  /// are whole numbers, few of them unique.
  [[nodiscard]] std::pair<DataLoader, DataLoader> holdout(double share, std::uint64_t seed = 0,
                                                          std::optional<bool> stratify = {}) const;
  /// Positions rank, rank + world, …; even: of the first ⌊len/world⌋·world.
  [[nodiscard]] DataLoader shard(std::int64_t rank, std::int64_t world, bool even = false) const;
  /// Applies f to each sample when it is drawn. `invalid_value` after `batched`: use `map_batches`.
  [[nodiscard]] DataLoader map(SampleMap f) const;
  [[nodiscard]] DataLoader batched(std::int64_t n, bool drop_last = false) const;
  /// Applies f to each batch when it is drawn.
  [[nodiscard]] DataLoader map_batches(SampleMap f) const;
  /// At most depth + 1 batches are made ahead of the consumer; 0: none.
  [[nodiscard]] DataLoader prefetch(std::int64_t depth) const;

  /// Returns the number of samples, or nothing for a source without a length.
  [[nodiscard]] std::optional<std::int64_t> num_samples() const;
  /// Returns the number of batches that a loop yields, or nothing for such a source.
  [[nodiscard]] std::optional<std::int64_t> num_batches() const;
  /// The same, but nothing where that would read a file: for progress.
  [[nodiscard]] std::optional<std::int64_t> known_num_batches() const;
  /// `dtype` for a source without a length.
  [[nodiscard]] bool is_empty() const;
  [[nodiscard]] std::int64_t batch_size() const noexcept;
  [[nodiscard]] bool drop_last() const noexcept;
  [[nodiscard]] std::int64_t prefetch_depth() const noexcept;
  /// The epoch that the next `iter` will take.
  [[nodiscard]] std::uint64_t epoch() const noexcept;
  /// How the rows of a table became these samples; null for other sources. Adapters but
  /// `map` and `map_batches` keep it.
  [[nodiscard]] const std::shared_ptr<const dataset::TableEncoding>& encoding() const noexcept
      SPIRALTORCH_BOUND;
  /// The same loader, which knows how a table's rows became its samples.
  [[nodiscard]] DataLoader with_encoding(
      std::shared_ptr<const dataset::TableEncoding> encoding) const;
  /// Returns the same rows of a table in another encoding, such as `table_encoding_of(model)`.
  /// Trainers do this themselves. Throws `invalid_value` for a missing column, an unknown class,
  /// and a loader that does not come from `from_table`.
  [[nodiscard]] DataLoader encoded_as(const dataset::TableEncoding& encoding) const;
  [[nodiscard]] std::string repr() const;

  /// Sets the counter that copies of this loader share: how training goes on where it was.
  /// `invalid_value` outside [0, 2³²).
  void set_epoch(std::int64_t epoch) const;

  /// The next epoch: the counter, shared by copies of this loader, is taken and advanced.
  [[nodiscard]] DataIterator iter() const;
  /// Epoch `epoch` < 2³², the counter untouched.
  [[nodiscard]] DataIterator at_epoch(std::int64_t epoch) const;

  /// The batches of the next epoch, as `iter` has them: for (const auto& [x, y] : loader).
  class Pass {
   public:
    using value_type = Batch;
    using difference_type = std::ptrdiff_t;
    explicit Pass(DataIterator batches) : batches_(std::move(batches)), batch_(batches_.next()) {}
    const Batch& operator*() const { return *batch_; }
    Pass& operator++() {
      batch_ = batches_.next();
      return *this;
    }
    void operator++(int) { ++*this; }
    friend bool operator==(const Pass& pass, std::default_sentinel_t) { return !pass.batch_; }

   private:
    DataIterator batches_;
    std::optional<Batch> batch_;
  };
  [[nodiscard]] Pass begin() const { return Pass(iter()); }
  [[nodiscard]] static std::default_sentinel_t end() noexcept { return {}; }

  /// What makes the same loader in another process.
  struct Parts {
    std::vector<Sample> samples{};  ///< or one of all rows
    bool by_row = false;            ///< whether each row of the only one is a sample
    std::string settings{};         ///< order, batches and epoch, as JSON
    std::size_t maps = 0;           ///< functions of `map`, which are not among the parts
    std::size_t batch_maps = 0;     ///< the same for `map_batches`
  };
  /// Reads all samples into memory. `unsupported` for a source without a length.
  [[nodiscard]] Parts parts() const;
  /// `invalid_value` for settings that `parts` did not write.
  [[nodiscard]] static DataLoader from_parts(const Parts& parts);

  struct Plan;

 private:
  explicit DataLoader(std::shared_ptr<const Plan> plan) noexcept;
  detail::Kept<const Plan> plan_;
};

}  // namespace spiraltorch
