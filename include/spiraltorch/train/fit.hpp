#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/metrics.hpp"
#include "spiraltorch/train/roundtable.hpp"
#include "spiraltorch/train/stats.hpp"

namespace spiraltorch {

class ModuleTrainer;

/// What callbacks see of a running `fit`.
struct FitState {
  ModuleTrainer& trainer;
  nn::ModulePtr module;
  std::int64_t epoch = 0;                 ///< of this fit, from 0
  std::int64_t batch = 0;                 ///< batches done in it
  EpochStats stats{};                     ///< of the epoch so far
  bool stop = false;                      ///< set it to end after the running batch or epoch
  std::optional<EvalStats> validation{};  ///< at the end of an epoch
};

/// Hooks of a `fit`; each does nothing unless overridden. At `on_batch_end` and `on_epoch_end` a
/// checkpoint is valid.
class SPIRALTORCH_API Callback {
 public:
  Callback() = default;
  Callback(const Callback&) = delete;
  Callback& operator=(const Callback&) = delete;
  virtual ~Callback();
  /// Before the first epoch.
  virtual void on_fit_start(FitState& state);
  /// Before the first batch of an epoch.
  virtual void on_epoch_start(FitState& state);
  /// After the update that a batch made.
  virtual void on_batch_end(FitState& state);
  /// After an epoch and its validation.
  virtual void on_epoch_end(FitState& state);
  /// After the last epoch.
  virtual void on_fit_end(FitState& state);
};

/// Callbacks that are a function, for `FitOptions::callbacks`.
///
/// @code
///   {.callbacks = {after_epoch([](FitState& fit) { fit.stop = fit.stats.mean_loss < 0.01; })}}
/// @endcode
[[nodiscard]] SPIRALTORCH_API std::shared_ptr<Callback> after_epoch(
    std::function<void(FitState&)> function);
/// The same after each batch.
[[nodiscard]] SPIRALTORCH_API std::shared_ptr<Callback> after_batch(
    std::function<void(FitState&)> function);

/// Whether early stopping looks for small or for large values.
enum class MonitorMode : std::uint8_t { automatic, min, max };
/// "auto", "min", "max".
[[nodiscard]] SPIRALTORCH_API std::string_view to_text(MonitorMode mode) noexcept;

/// Ends a fit after `patience` epochs in a row without a mean loss below best − min_delta, of the
/// validation if there is one, else of the training. With `restore_best` the parameters and
/// buffers of the best epoch stand at the end of the fit.
struct EarlyStopping {
  std::int64_t patience = 5;
  double min_delta = 0.0;
  bool restore_best = true;
  std::string monitor{};  ///< one of the fit's metrics; empty: the loss
  /// By default the loss is minimised, and a metric that states its direction decides. Any other
  /// metric is computed once for a perfect prediction. If that gives 0, the metric is an error, and
  /// the value nearest to 0 is the best. Otherwise it is maximised.
  MonitorMode mode = MonitorMode::automatic;
};

/// Where a fit is, for whoever shows it.
struct ProgressEvent {
  bool epoch_ended = false;  ///< else a batch did
  std::int64_t epoch = 0;    ///< from 0
  std::int64_t epochs = 0;
  std::int64_t batch = 0;  ///< batches done in this epoch
  std::optional<std::int64_t> batches{};
  EpochStats stats{};
  std::optional<EvalStats> validation{};  ///< at the end of an epoch
  std::optional<double> seconds_left{};   ///< of the fit, estimated
};
/// A function that shows where a fit is.
using Progress = std::function<void(const ProgressEvent&)>;

/// Text lines: `live` rewrites one line at most ten times a second, else one line an epoch.
[[nodiscard]] SPIRALTORCH_API Progress text_progress(std::function<void(std::string_view)> write,
                                                     bool live);
/// On standard error; live on a terminal.
[[nodiscard]] SPIRALTORCH_API Progress standard_progress();

/// Why a fit ended: all epochs are done, early stopping, or a callback.
enum class StopReason : std::uint8_t { completed, early, callback };
/// "completed", "early", "callback".
[[nodiscard]] SPIRALTORCH_API std::string_view to_text(StopReason reason) noexcept;

/// The figures of one epoch.
struct HistoryEntry {
  EpochStats train;
  std::optional<EvalStats> validation{};
};

/// One entry an epoch of the fit.
struct SPIRALTORCH_API History {
  std::vector<HistoryEntry> epochs{};
  /// Of the least mean loss, or the best value of what early stopping monitors; the validation's if
  /// there is one. Nothing without epochs.
  std::optional<std::int64_t> best_epoch{};
  StopReason stopped = StopReason::completed;

  [[nodiscard]] std::string repr() const;
};

/// What `fit` does beside training.
struct FitOptions {
  std::optional<RoundtableSchedule> schedule{};        ///< weights of the gradient's bands
  Progress progress = standard_progress();             ///< empty: silent
  std::vector<std::shared_ptr<Callback>> callbacks{};  ///< called in this order
  std::optional<EarlyStopping> early_stopping{};       ///< by default all epochs are done
  /// Of training, whose predictions are made while the parameters change, and of the validation.
  /// After a resume amid an epoch, its training metrics are those of the rest.
  Metrics metrics{};
  /// Whether the module takes the encoding of a loader of a table or of texts. By default, a module
  /// that was trained on the same columns and target, or with the same kind of text encoder, gets
  /// the rows in its own encoding.
  bool new_encoding = false;
};

}  // namespace spiraltorch
