// Checks of values on a GPU that share one wait with other checks.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "base/non_copyable.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "tensor/readout.hpp"

namespace spiraltorch::detail {

/// While it lives, it collects this thread's checks of tensors on a GPU. Its owner measures all
/// probes in one readout, and then runs the checks that may fail.
class DeferredChecks : NonCopyable {
 public:
  DeferredChecks();
  ~DeferredChecks();

  /// Returns whether a check of this tensor would be deferred now.
  [[nodiscard]] static bool defers(const Tensor& probe);
  /// Defers `check`, which runs only if an element of `probe` may not be finite, or may exceed
  /// `limit` in size. `defers(probe)` must hold.
  static void add(const Tensor& probe, double limit, std::function<void()> check);
  /// Gives `reader` the elements of x: at once, or where the check of x would be deferred, at its
  /// place among the checks.
  static void read(const Tensor& x, std::function<void(std::span<const float>)> reader);
  /// Runs `action` at once, or where the check of x would be deferred, after the earlier checks
  /// have passed.
  static void if_passed(const Tensor& x, std::function<void()> action);

  /// Whether a check has thrown.
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }
  [[nodiscard]] std::size_t size() const noexcept { return checks_.size(); }
  /// Stops collecting, so that later checks run at once, and adds the probes to `readout`.
  void measure(Readout& readout);
  /// Runs the doubtful ones among the checks from `first` up to `end`, in their order. `readout`
  /// has been read. Returns whether there was any.
  bool run(const Readout& readout, std::size_t first, std::size_t end);
  /// Measures the probes, and runs the doubtful checks.
  void finish();

 private:
  struct Check {
    Tensor probe;  // undefined for an action, which always runs
    double limit;
    std::function<void()> run;
    std::function<void(std::span<const float>)> read{};  // in place of `run`
    std::size_t number = 0;                              // in the readout
  };
  void close() noexcept;

  DeferredChecks* outer_;
  bool is_open_ = true;
  bool has_failed_ = false;
  std::vector<Check> checks_;
};

/// Calls `explain` if an element of `probe` is NaN or infinite. That function finds the cause and
/// throws. For a GPU's tensor inside `DeferredChecks`, this happens later and needs no wait now. So
/// the work that follows must tolerate bad values, `explain` must own what it reads, and nobody may
/// change `probe` in place.
void check_if_non_finite(const Tensor& probe, std::function<void()> explain);

}  // namespace spiraltorch::detail
