#include "spiraltorch/base/progress.hpp"

#include <algorithm>
#include <utility>

#include "base/long_call.hpp"
#include "spiraltorch/base/progress_line.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constinit thread_local LongCall* long_call = nullptr;
constinit thread_local bool reporting = false;

struct Reporting {
  Reporting() noexcept { reporting = true; }
  ~Reporting() { reporting = false; }
};

}  // namespace

LongCall::LongCall(std::string_view name, std::int64_t total, Counts counts) noexcept
    : name_(name), total_(total), counts_(counts), outer_(long_call) {
  long_call = this;
}

LongCall::LongCall(std::string_view name, std::int64_t done, std::int64_t total) noexcept
    : LongCall(name, total) {
  first_ = done;
  done_ = done;
}

LongCall* LongCall::current() noexcept { return long_call; }

LongCall::~LongCall() { long_call = outer_; }

ProgressScope::ProgressScope(std::function<void(const CallProgress&)> report,
                             TimeSpan every)
    : report_(std::move(report)),
      scope_(report_ == nullptr ? std::function<void()>() : [this] {
        const LongCall* call = long_call;
        if (call == nullptr || reporting) return;
        CallProgress p{.call = call->name_, .done = call->done_.load(), .total = call->total_};
        const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - call->began_;
        p.seconds = passed.count();
        if (p.total > 0) p.done = std::min(p.done, p.total);  // a file may be read twice
        const std::int64_t here = p.done - call->first_;
        if (p.done < p.total && here > 0) {
          p.seconds_left =
              p.seconds * static_cast<double>(p.total - p.done) / static_cast<double>(here);
        }
        const Reporting alone;  // prevents recursion: the callback's own work is not reported
        report_(p);
      }, every) {}

std::string to_text(const CallProgress& p) {
  return text("CallProgress(call='", p.call, "', done=", p.done, ", total=", p.total, ")");
}

bool detail::has_line(std::int64_t step, std::int64_t first, std::int64_t last) {
  const std::int64_t every = std::max<std::int64_t>(last - first, 0) / 10 + 1;
  return step == first || step == last || (step - first + 1) % every == 0;
}

std::string detail::ProgressLine::show(std::string_view line, bool ends) {
  if (!live_) return ends ? text(line, '\n') : "";
  const auto now = std::chrono::steady_clock::now();
  if (throttled_ && !ends && now < next_redraw_) return {};
  next_redraw_ = now + std::chrono::milliseconds(100);
  is_open_ = !ends;
  return text('\r', line, "\033[K", ends ? "\n" : "");
}

std::string detail::ProgressLine::show_bar(std::int64_t done, std::int64_t total,
                                           std::string_view line, bool ends, std::size_t columns) {
  constexpr std::size_t kLongestBar = 24;
  constexpr std::size_t kFrame = 4;  // brackets, a space, and the last column, which wraps
  if (std::chrono::steady_clock::now() - began_ < std::chrono::seconds(1)) return {};
  if (first_ == 0) first_ = done;
  if (!live_) return show(line, ends || has_line(done, first_, total));
  if (columns == 0) columns = kLongestBar + kFrame + line.size();
  const std::size_t length =
      std::min(columns - std::min(columns, line.size() + kFrame), kLongestBar);
  std::string bar(length, '.');
  if (total > 0) std::fill_n(bar.begin(), std::ssize(bar) * std::min(done, total) / total, '#');
  return show(text(length > 0 ? '[' + bar + "] " : "", line.substr(0, columns - 1)), ends);
}

}  // namespace spiraltorch
