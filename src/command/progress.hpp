// Progress display for the commands that train or run long.
#pragma once

#include <cstdint>
#include <functional>

#include "spiraltorch/base/progress.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch::command {

/// The outcome of training an embedding.
struct Training {
  bool finished = false;
  bool interrupted = false;  ///< by Ctrl-C; otherwise a closed pipe stopped it
  double seconds = 0.0;
  std::int64_t epochs = 0;   ///< trained in this run; 0 if none was left
  EmbeddingProgress last{};  ///< the progress after the last epoch
};

/// Trains with progress on standard error: a bar on a terminal, else about ten lines. `after` runs
/// after each epoch. Ctrl-C stops at the last complete epoch, or at the initial points.
[[nodiscard]] Training train(HierarchyEmbedding& embedding, const Hierarchy& hierarchy, bool resume,
                             const std::function<void(std::int64_t)>& after = {});

/// Returns the display of `train` as a callback, which returns false after Ctrl-C or if standard
/// error is closed.
[[nodiscard]] ProgressCallback shown_progress();

/// For a ProgressScope: a bar on a terminal, else a line every ten seconds.
[[nodiscard]] std::function<void(const CallProgress&)> shown_calls();

}  // namespace spiraltorch::command
