#include <charconv>
#include <memory>
#include <utility>

#include "base/number_text.hpp"
#include "spiraltorch/base/progress_line.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/train/fit.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch {
namespace {

constexpr auto kShort = std::chars_format::general;
constexpr auto kWhole = std::chars_format::fixed;

std::string line_of(const ProgressEvent& e) {
  std::string line = text("epoch ", e.epoch + 1, "/", e.epochs);
  if (!e.epoch_ended) {
    line += text("  batch ", e.batch);
    if (e.batches) line += text("/", *e.batches);
  }
  line += text("  loss ", number_text(e.stats.average_loss, kShort, 6));
  if (e.validation)
    line += text("  validation ", number_text(e.validation->average_loss, kShort, 6));
  for (const auto& [name, value] : e.validation ? e.validation->metrics : e.stats.metrics) {
    line += text("  ", name, " ", number_text(value, kShort, 4));
  }
  line += text("  ", number_text(e.stats.samples_per_second, kWhole, 0), " samples/s");
  if (e.seconds_left && *e.seconds_left >= 0.5) {
    line += text("  ", number_text(*e.seconds_left, kWhole, 0), " s left");
  }
  return line;
}

}  // namespace

Progress text_progress(std::function<void(std::string_view)> write, bool live) {
  return [write = std::move(write), line = std::make_shared<detail::ProgressLine>(live),
          live](const ProgressEvent& event) {
    if (!live && !event.epoch_ended) return;
    const std::string due = line->show(line_of(event), event.epoch_ended);
    if (!due.empty()) write(due);
  };
}

Progress standard_progress() {
  return text_progress(
      [](std::string_view line) { (void)system::write(system::kError, line.data(), line.size()); },
      system::is_terminal(system::kError));
}

}  // namespace spiraltorch
