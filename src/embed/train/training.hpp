#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "embed/train/schedule.hpp"
#include "embed/wide_points.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

/// A table in training: float32 on a device, and in float64 beside it where that is the dtype.
struct EmbeddingTable {
  Tensor narrow;
  WidePoints wide;
};

/// The table of `points`, which stand row by row.
[[nodiscard]] EmbeddingTable table_on(DeviceId device, const std::vector<double>& points,
                                      const EmbeddingOptions& options);

/// The links that these options train on.
[[nodiscard]] TrainingLinks links_for(std::string_view op, const Hierarchy& hierarchy,
                                      const EmbeddingOptions& options);

/// What `HierarchyEmbedding` runs, whatever the goal: starting points, then one call an epoch. Only
/// the table and the number of an epoch go from one epoch to the next, so that a training stops,
/// is saved and goes on anywhere. Equal tables and numbers give equal bits.
class EpochTraining : NonCopyable {
 public:
  virtual ~EpochTraining() = default;

  [[nodiscard]] virtual DeviceId device() const = 0;  ///< where the table lies
  [[nodiscard]] virtual std::int64_t epochs() const = 0;
  [[nodiscard]] virtual std::int64_t pairs() const = 0;  ///< that an epoch trains, for its speed
  [[nodiscard]] virtual EmbeddingTable start(std::string_view op) const = 0;
  /// The epoch of this number, counted from 0, in place; returns the mean loss of a pair.
  [[nodiscard]] virtual double epoch(EmbeddingTable& table, std::int64_t epoch) const = 0;
};

/// Says how a training goes that begins now, behind `first` of its `epochs`.
class EpochClock {
 public:
  EpochClock(std::int64_t first, std::int64_t epochs, std::int64_t pairs)
      : first_(first), epochs_(epochs), pairs_(pairs) {}
  [[nodiscard]] EmbeddingProgress after(std::int64_t epoch, double loss) const;

 private:
  std::int64_t first_, epochs_, pairs_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

/// Epochs on a table: what stays on the device between them.
class EmbeddingTraining {
 public:
  EmbeddingTraining(const TrainingLinks& links, const EmbeddingOptions& options,
                    const Schedule& schedule);

  /// The table that `points` (row by row) start from.
  [[nodiscard]] EmbeddingTable table_of(const std::vector<double>& points) const;
  /// One epoch in place; returns the mean loss of a pair.
  [[nodiscard]] double epoch(EmbeddingTable& table, std::int64_t epoch) const;

  [[nodiscard]] std::int64_t pairs() const { return std::ssize(links_.links.ids); }
  [[nodiscard]] DeviceId device() const noexcept { return device_; }

 private:
  double batch_epoch(EmbeddingTable& table, std::int64_t epoch) const;
  double pool_epoch(EmbeddingTable& table, std::int64_t epoch) const;
  [[nodiscard]] double scale() const;

  const TrainingLinks& links_;
  const EmbeddingOptions& options_;
  const Schedule& schedule_;
  std::vector<std::int32_t> items_;  // of batches
  std::int64_t most_linked_ = 0;
  bool weighted_;
  DeviceId device_;
  std::shared_ptr<Buffer> offsets_, linked_, weights_, last_words_, preorder_, sizes_, direct_;
};

/// The training by links in pools or batches, which are kernels of a device.
class LinkTraining final : public EpochTraining {
 public:
  LinkTraining(std::string_view op, const Hierarchy& hierarchy, const EmbeddingOptions& options);

  [[nodiscard]] DeviceId device() const override { return training_.device(); }
  [[nodiscard]] std::int64_t epochs() const override { return schedule_.total(); }
  [[nodiscard]] std::int64_t pairs() const override { return training_.pairs(); }
  [[nodiscard]] EmbeddingTable start(std::string_view op) const override;
  [[nodiscard]] double epoch(EmbeddingTable& table, std::int64_t epoch) const override {
    return training_.epoch(table, epoch);
  }

 private:
  EmbeddingOptions options_;  // with what the goal chooses
  TrainingLinks links_;
  Schedule schedule_;
  EmbeddingTraining training_;
};

}  // namespace spiraltorch
