// Progress reports from long calls.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {

/// The progress of a long call.
struct CallProgress {
  std::string_view call;                 ///< the call's name, such as "evaluate"
  std::int64_t done = 0;                 ///< completed units: nodes, epochs or problems
  std::int64_t total = 0;                ///< total number of units; 0 if unknown
  double seconds = 0.0;                  ///< elapsed time
  std::optional<double> seconds_left{};  ///< an estimate; unset at the start and at the end
};
/// Returns the text that `operator<<` prints.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const CallProgress& progress);

/// A scope in which `report` receives the progress of this thread's long call about ten times a
/// second. An exception from `report` cancels the call. If calls are nested, the innermost is
/// reported. Calls that end before the first report, and calls made by `report`, are not reported.
///
/// @code
///   const ProgressScope scope([&](const CallProgress& p) { bar.show(p.done, p.total); });
///   embedding.evaluate(hierarchy);
/// @endcode
class SPIRALTORCH_API ProgressScope {
 public:
  [[nodiscard]] explicit ProgressScope(std::function<void(const CallProgress&)> report,
                                       TimeSpan every = TimeSpan(0.1));
  template <detail::ReturnsBool<const CallProgress&> Report>
  explicit ProgressScope(Report, TimeSpan = TimeSpan(0.1)) = delete;  // throw to cancel the call

 private:
  std::function<void(const CallProgress&)> report_;
  InterruptScope scope_;
};

}  // namespace spiraltorch
