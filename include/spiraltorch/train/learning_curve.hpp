// Plots of a fit's loss and metrics by epoch.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/train/fit.hpp"

namespace spiraltorch {

/// The loss and each metric of a fit by epoch, as a text of at most 80 columns or as SVG, with the
/// best epoch marked.
class SPIRALTORCH_API LearningCurve {
 public:
  /// The training and validation values of one metric. NaN marks an epoch without a value.
  struct Series {
    std::string name{};
    std::vector<double> training{};
    std::vector<double> validation{};
  };
  LearningCurve(std::vector<Series> series, std::optional<std::int64_t> best_epoch);

  [[nodiscard]] const std::vector<Series>& series() const& noexcept { return series_; }
  [[nodiscard]] std::vector<Series> series() const&& { return series(); }
  [[nodiscard]] const std::optional<std::int64_t>& best_epoch() const noexcept SPIRALTORCH_BOUND {
    return best_;
  }
  /// Returns the plot as text.
  [[nodiscard]] std::string text() const;
  /// Returns the plot as an SVG image.
  [[nodiscard]] std::string svg() const;
  /// Writes the plot as an SVG file.
  void view(const std::string& path) const;

 private:
  friend struct ResultFields;  // for Python's pickles
  std::vector<Series> series_;
  std::optional<std::int64_t> best_;
};

/// Returns the curves of a fit's history.
///
/// @code
///   std::cout << learning_curve(trainer.fit(model, loss, train, 30, check)).text();
/// @endcode
[[nodiscard]] SPIRALTORCH_API LearningCurve learning_curve(const History& history);

}  // namespace spiraltorch
