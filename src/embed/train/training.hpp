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

/// A table being trained: float32 on a device, and also float64 if that is the dtype.
struct EmbeddingTable {
  Tensor narrow;
  WidePoints wide;
};

/// Creates a table on the device from row-major `points`.
[[nodiscard]] EmbeddingTable table_on(DeviceId device, const std::vector<double>& points,
                                      const EmbeddingOptions& options);

/// The links that these options train on.
[[nodiscard]] TrainingLinks links_for(std::string_view op, const Hierarchy& hierarchy,
                                      const EmbeddingOptions& options);

/// The trainer interface that `HierarchyEmbedding` uses for every goal: initial points, then one
/// call per epoch. Only the table and the epoch number carry over, so training can be stopped,
/// saved and resumed at any epoch. The same table and epoch number give bit-identical results.
class EpochTraining : NonCopyable {
 public:
  virtual ~EpochTraining() = default;

  [[nodiscard]] virtual DeviceId device() const = 0;  ///< the device that holds the table
  [[nodiscard]] virtual std::int64_t epochs() const = 0;
  [[nodiscard]] virtual std::int64_t pairs() const = 0;  ///< pairs per epoch, to report throughput
  [[nodiscard]] virtual EmbeddingTable start(std::string_view op) const = 0;
  /// Runs the given epoch (counted from 0) in place, and returns the mean loss per pair.
  [[nodiscard]] virtual double epoch(EmbeddingTable& table, std::int64_t epoch) const = 0;
};

/// Reports the progress of a training run that starts now, with `first` of its `epochs` already
/// done.
class EpochClock {
 public:
  EpochClock(std::int64_t first, std::int64_t epochs, std::int64_t pairs)
      : first_(first), epochs_(epochs), pairs_(pairs) {}
  [[nodiscard]] EmbeddingProgress after(std::int64_t epoch, double loss) const;

 private:
  std::int64_t first_, epochs_, pairs_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

/// Runs epochs on a table, and holds the data that stays on the device between them.
class EmbeddingTraining {
 public:
  EmbeddingTraining(const TrainingLinks& links, const EmbeddingOptions& options,
                    const Schedule& schedule);

  /// Creates the initial table from row-major `points`.
  [[nodiscard]] EmbeddingTable table_of(const std::vector<double>& points) const;
  /// Runs one epoch in place, and returns the mean loss per pair.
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
  std::vector<std::int32_t> items_;  // the items of the mode "batch"
  std::int64_t most_linked_ = 0;
  bool weighted_;
  DeviceId device_;
  std::shared_ptr<Buffer> offsets_, linked_, weights_, last_words_, preorder_, sizes_, direct_;
};

/// The trainer for links in the modes "pools" and "batch", which run as device kernels.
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
  EmbeddingOptions options_;  // with the goal's defaults filled in
  TrainingLinks links_;
  Schedule schedule_;
  EmbeddingTraining training_;
};

}  // namespace spiraltorch
