#include "serve/metrics.hpp"

#include "spiraltorch/base/text.hpp"

namespace spiraltorch::serve {

void Metrics::count(std::string_view route, int status, double seconds) {
  const std::lock_guard lock(mutex_);
  Series& series = routes_[route];
  ++series.statuses[status];
  ++series.count;
  series.seconds += seconds;
  for (std::size_t i = 0; i < kBounds.size(); ++i)
    series.within[i] += seconds <= kBounds[i] ? 1 : 0;
}

std::string Metrics::exposition(std::int64_t nodes) const {
  std::string out, name;
  const auto family = [&](const char* suffix, const char* type, const char* help) {
    name = text("spiraltorch_", suffix);
    out += text("# HELP ", name, ' ', help, "\n# TYPE ", name, ' ', type, '\n');
  };
  family("nodes", "gauge", "Nodes of the served hierarchy.");
  out += text(name, ' ', nodes, '\n');
  family("reloads_total", "counter", "Reloads of the files.");
  out += text(name, "{result=\"success\"} ", reloads.load(), '\n');
  out += text(name, "{result=\"failure\"} ", failed_reloads.load(), '\n');
  const std::lock_guard lock(mutex_);
  family("requests_total", "counter", "Answered requests.");
  for (const auto& [route, series] : routes_) {
    for (const auto& [status, count] : series.statuses) {
      out += text(name, "{route=\"", route, "\",status=\"", status, "\"} ", count, '\n');
    }
  }
  family("request_duration_seconds", "histogram", "Time from the first byte to the response.");
  for (const auto& [route, series] : routes_) {
    const std::string label = text("{route=\"", route, '"');
    for (std::size_t i = 0; i < kBounds.size(); ++i) {
      out += text(name, "_bucket", label, ",le=\"", kBounds[i], "\"} ", series.within[i], '\n');
    }
    out += text(name, "_bucket", label, ",le=\"+Inf\"} ", series.count, '\n');
    out += text(name, "_sum", label, "} ", series.seconds, '\n');
    out += text(name, "_count", label, "} ", series.count, '\n');
  }
  return out;
}

}  // namespace spiraltorch::serve
