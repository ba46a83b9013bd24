#include "command/progress.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "base/non_copyable.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "embed/goal.hpp"
#include "spiraltorch/base/progress_line.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch::command {
namespace {

class Display : NonCopyable {
 public:
  ~Display() { note(line_.close()); }

  // Returns false if standard error is closed.
  bool show(const EmbeddingProgress& p) {
    const std::string line =
        text("epoch ", p.epoch, '/', p.epochs, "  loss ", fixed(p.loss, 4), "  ",
             grouped(p.pairs_per_second), " pairs/s  ", fixed(p.seconds_left, 0), " s left");
    return draw(line, p.epoch, p.epochs);
  }

  void show(const CallProgress& p) {
    std::string line(p.call);
    if (p.total > 0) line += text("  ", 100 * p.done / p.total, " %");
    if (p.seconds_left) line += text("  ", fixed(*p.seconds_left, 0), " s left");
    const auto now = std::chrono::steady_clock::now();
    if (is_terminal_) {
      draw(line, p.done, p.total);
    } else if (now - last_line_ >= std::chrono::seconds(10)) {
      last_line_ = now;
      note(line + '\n');
    }
  }

 private:
  bool draw(const std::string& line, std::int64_t done, std::int64_t total) {
    return note(
        line_.show_bar(done, total, line, false, is_terminal_ ? line_width(system::kError) : 0));
  }

  std::chrono::steady_clock::time_point last_line_ = std::chrono::steady_clock::now();
  bool is_terminal_ = system::is_terminal(system::kError);
  spiraltorch::detail::ProgressLine line_{is_terminal_, false};
};

}  // namespace

Training train(HierarchyEmbedding& embedding, const Hierarchy& hierarchy, bool resume,
               const std::function<void(std::int64_t)>& after) {
  Training out;
  Display display;
  const GracefulInterrupt graceful;
  const auto each = [&](const EmbeddingProgress& p) {
    out.last = p;
    ++out.epochs;
    const bool is_read = display.show(p);
    if (after) after(p.epoch);
    out.interrupted = is_interrupted();
    return is_read && !out.interrupted;
  };
  const auto began = std::chrono::steady_clock::now();
  try {
    // Ctrl-C is deferred until training has points to save. An exact construction stops at once.
    const bool may_construct = constructs(embedding.options());
    const InterruptedWhen has_points([&] { return may_construct || embedding.is_fitted(); });
    std::optional<ProgressScope> construction;
    if (may_construct) {
      construction.emplace([&](const CallProgress& p) {
        if (p.call != "fit") display.show(p);
      });
    }
    out.finished = resume ? embedding.resume(hierarchy, each) : embedding.fit(hierarchy, each);
  } catch (const Interrupted&) {
    if (!embedding.is_fitted()) throw;
    out.interrupted = true;  // mid-epoch; the completed epochs are kept
  }
  out.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  return out;
}

ProgressCallback shown_progress() {
  return [display = std::make_shared<Display>()](const EmbeddingProgress& p) {
    return display->show(p) && !is_interrupted();
  };
}

std::function<void(const CallProgress&)> shown_calls() {
  return [display = std::make_shared<Display>()](const CallProgress& p) { display->show(p); };
}

}  // namespace spiraltorch::command
