#pragma once

#include <functional>
#include <spiraltorch/train/trainer.hpp>
#include <thread>

#include "bind.hpp"
#include "nn_collections.hpp"

/// `weights` of a roundtable: three numbers, or a callable of a BandEnergy that returns them.
[[nodiscard]] std::variant<st::BandWeights, st::BandWeighting> band_weights_of(nb::handle object);
/// That callable where this schedule alone holds it, for the garbage collector; else null.
[[nodiscard]] PyObject* function_of(const st::RoundtableSchedule& schedule);
/// The three numbers or the callable that a schedule was made with.
[[nodiscard]] nb::object given_weights_of(const st::RoundtableSchedule& schedule);
/// `by` of a roundtable: "entry" or "row".
[[nodiscard]] st::BandBy band_by_of(const std::string& by);
/// A loader, or anything that can be iterated, as batches; TypeError for the rest.
[[nodiscard]] st::EpochSource epoch_source_of(nb::handle object);
/// A loss, or any callable of (prediction, target); TypeError for the rest.
[[nodiscard]] std::shared_ptr<const st::nn::Loss> loss_of(nb::handle object);
/// `progress` of a fit: True, False or a callable, which outlives what comes back.
[[nodiscard]] st::Progress fit_progress_of(nb::handle progress);
/// `trainer.train_epoch` with Ctrl-C taking effect between batches.
[[nodiscard]] st::EpochStats train_epoch(st::ModuleTrainer& trainer,
                                         const st::nn::ModulePtr& module, GivenLoss loss,
                                         GivenBatches batches,
                                         const st::RoundtableSchedule* schedule);

void bind_train_fit(nb::module_& m);
void bind_trainer_fit(nb::class_<st::ModuleTrainer>& c);
void bind_roundtable(nb::module_& m);
/// Reads the `mode` of `EarlyStopping`.
[[nodiscard]] st::MonitorMode monitor_mode_of(const std::string& text);
void bind_train_copies();  // behind the others, whose results it makes to be copied

/// A call of a trainer, from before the interpreter's lock is let go.
class TrainerUse {
 public:
  TrainerUse(st::ModuleTrainer& trainer, const char* op)
      : alone_(trainer.hold(op)), known_(trainer.optimizer().get()) {}

 private:
  st::OneThread::Use alone_;
  TrainedBy known_;
};

/// While it lives, Ctrl-C sets a flag that trainers look at after each batch, so that a batch in
/// Python code is not cut either. One within another, in a callback say, ends both.
class Interruptible : NonCopyable {
 public:
  Interruptible(st::ModuleTrainer& trainer, const char* op);
  ~Interruptible();

  /// While it lives, Python code gives a batch, for which one may wait long: Ctrl-C ends it at
  /// once, also one that came just before.
  class Awaiting : NonCopyable {
   public:
    Awaiting();
    ~Awaiting();

   private:
    bool first_ = false;  // of the main thread
  };

 private:
  st::ModuleTrainer& trainer_;
  TrainerUse use_;
  nb::object former_handler_;  // SIGINT's, if it was replaced
  std::function<void()> former_check_;
  static void on_interrupt();
  // Guarded by the interpreter's lock.
  inline static bool asked_ = false;     // by Ctrl-C
  inline static bool awaiting_ = false;  // whether the main thread awaits a batch
  inline static std::thread::id main_thread_{};
};

/// Ends the error for arrays that are given in place of batches.
constexpr const char* kMakeBatches =
    ". For arrays X and y, pass `st.dataset.from_tensors(X, y).shuffle(0).batched(32)`";
