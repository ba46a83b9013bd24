#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "data/file_source.hpp"
#include "data/order.hpp"
#include "data/row_order.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/sample.hpp"

namespace spiraltorch {
namespace data {
class TextEncoding;
}

/// The transformations of samples or of batches, from the last to the first.
struct MapList {
  SampleMap f;
  std::shared_ptr<const MapList> before;
};

struct DataLoader::Plan {
  std::shared_ptr<const SampleSource> source;
  data::OrderList order{};
  /// All loaders that were made from one loader share it.
  std::shared_ptr<data::RowOrder> row_order = std::make_shared<data::RowOrder>();
  std::shared_ptr<const MapList> maps{};
  std::shared_ptr<const MapList> batch_maps{};
  bool has_overlaps = false;  ///< whether the samples are windows that share tokens
  std::int64_t batch = 1;
  bool drop_last = false;
  std::int64_t depth = 0;
  std::shared_ptr<const data::TextEncoding> text_encoding{};
  std::shared_ptr<const dataset::TableEncoding> encoding{};
  std::int64_t first_batch = 0, batch_stride = 1;  ///< of `shard_batches`: no adapter follows
  /// The next epoch. A loader shares it with those that a trainer makes of it in another encoding.
  std::shared_ptr<std::atomic<std::uint64_t>> epoch =
      std::make_shared<std::atomic<std::uint64_t>>(0);

  Plan() = default;
  // A new loader begins at epoch 0.
  Plan(const Plan& o)
      : source(o.source),
        order(o.order),
        row_order(o.row_order),
        maps(o.maps),
        batch_maps(o.batch_maps),
        has_overlaps(o.has_overlaps),
        batch(o.batch),
        drop_last(o.drop_last),
        depth(o.depth),
        text_encoding(o.text_encoding),
        encoding(o.encoding) {}
  Plan& operator=(const Plan&) = delete;
  ~Plan() = default;

  [[nodiscard]] bool has_maps() const noexcept { return maps != nullptr || batch_maps != nullptr; }
  /// The number of rows that the order draws from, of a source that has `rows`.
  [[nodiscard]] std::int64_t ordered_rows(std::int64_t rows) const {
    return data::is_part(order) ? data::rows_to_divide(*source, rows) : rows;
  }

  [[nodiscard]] static const Plan& of(const DataLoader& loader) { return *loader.plan_; }
  [[nodiscard]] static DataLoader loader(std::shared_ptr<const Plan> plan) {
    return DataLoader(std::move(plan));
  }
};

namespace data {

/// Whether the tensor is in host memory and untracked, so that it can be copied directly.
[[nodiscard]] bool is_plain(const Tensor& x);

/// Returns the sample with copies of the tensors that somebody else can reach. A `map` may then
/// change it in place, and its source may fill the same memory with the next sample.
[[nodiscard]] Sample unshared(Sample sample);

/// Returns a sample as a batch of one: see `Sample`.
[[nodiscard]] Sample stacked(Sample sample);

/// Throws unless the sample's weights, if any, are a column of finite numbers >= 0, one a row of
/// the target. `which` says whose they are.
void check_weights(const char* op, const Sample& sample, std::string_view which);

/// Concatenates samples by rows. It joins them in parts, because holding all samples of a large
/// batch would cost memory and time.
class SampleJoin {
 public:
  void add(Sample sample);
  [[nodiscard]] std::int64_t size() const noexcept {
    return std::ssize(parts_) * kPart + std::ssize(samples_);
  }
  /// Returns the batch. `empty_input` without samples; `shape_mismatch` for rows of different
  /// lengths.
  [[nodiscard]] Batch take();

 private:
  static constexpr std::int64_t kPart = 4096;  // samples
  [[nodiscard]] bool fits(const Sample& sample) const;
  void check_columns(Tensor Sample::* side, const char* name) const;

  std::vector<Sample> parts_;    // of kPart samples each
  std::vector<Sample> samples_;  // not yet joined into a part
  bool is_joining_ = true;
};

/// A source of one row a sample, without weights, that reads many scattered rows together much
/// faster than batch by batch.
class BlockSource : public SampleSource {
 public:
  /// How many rows to read together.
  [[nodiscard]] virtual std::int64_t block_rows() const = 0;
  /// Whether it is stored column by column, so that consecutive rows are scattered too.
  [[nodiscard]] virtual bool is_column_major() const = 0;
};

/// Returns the seed for the maps of a new pass. It is drawn from the library's generator, unless
/// the plan has no maps.
[[nodiscard]] std::uint64_t seed_of_pass(const DataLoader::Plan& plan);

/// Makes one epoch's batches, one after the other, on the calling thread. The order is computed
/// with the first.
class BatchMaker {
 public:
  BatchMaker(std::shared_ptr<const DataLoader::Plan> plan, std::uint32_t epoch,
             std::uint64_t seed = 0);
  /// The maps' random numbers depend only on the seed and on the batch's place in the epoch.
  [[nodiscard]] std::optional<Batch> next();
  /// The next sample alone.
  [[nodiscard]] std::optional<Sample> next_sample();
  /// Makes `next` return nothing before its next sample; from any thread.
  void stop() noexcept { stopped_ = true; }
  [[nodiscard]] bool stopped() const noexcept { return stopped_; }

 private:
  void start();
  /// False at the end.
  [[nodiscard]] bool pass_over(std::int64_t batches);
  [[nodiscard]] std::optional<Batch> gathered();
  [[nodiscard]] Batch gather_next(std::int64_t count) const;
  [[nodiscard]] Batch draw_from_block(std::int64_t count);
  [[nodiscard]] std::optional<Batch> next_unmapped();

  std::shared_ptr<const DataLoader::Plan> plan_;
  std::uint32_t epoch_;
  std::uint64_t seed_;
  std::int64_t made_ = 0;  // batches with maps so far
  std::vector<const SampleMap*> maps_, batch_maps_;
  SourcePtr source_;  // this epoch's version of the plan's source, which `stream_` refers to
  std::unique_ptr<SampleStream> stream_;
  Positions positions_;
  std::int64_t drawn_ = 0;
  std::int64_t block_rows_ = 0;  // 0: no rows are read ahead
  std::optional<Batch> block_;   // whole batches that were read ahead
  std::int64_t drawn_of_block_ = 0;
  bool started_ = false;
  std::atomic<bool> stopped_{false};
};

}  // namespace data

}  // namespace spiraltorch
