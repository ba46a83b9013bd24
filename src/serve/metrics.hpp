// Counts requests and reloads.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace spiraltorch::serve {

/// The counters that /metrics reports. Thread-safe.
class Metrics {
 public:
  /// `route` must be a string literal: text from a client must never become a metric label.
  void count(std::string_view route, int status, double seconds);

  /// Returns the metrics in Prometheus' text format 0.0.4.
  [[nodiscard]] std::string exposition(std::int64_t nodes) const;

  std::atomic<std::int64_t> reloads{0}, failed_reloads{0};

 private:
  static constexpr std::array kBounds{0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 5.0};
  struct Series {
    std::map<int, std::int64_t> statuses;
    std::array<std::int64_t, kBounds.size()> within{};
    std::int64_t count = 0;
    double seconds = 0;
  };
  mutable std::mutex mutex_;
  std::map<std::string_view, Series> routes_;
};

}  // namespace spiraltorch::serve
