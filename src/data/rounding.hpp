// The warning about integers that float32 cannot hold.
#pragma once

#include <atomic>
#include <cmath>
#include <string>

namespace spiraltorch::data {

/// Rounds the numbers of one column to float32, and warns of the first integer that rounding
/// changes, such as an id or a timestamp beyond 2²⁴. Numbers beyond 64 bits are treated as
/// measurements, not integers. All passes over a source share one instance.
class Rounding {
 public:
  /// `column()` names the column for the message.
  template <class Name>
  [[nodiscard]] float operator()(double value, Name&& column) const {
    const auto out = static_cast<float>(value);
    if (std::abs(value) > 0x1p24) look(value, out, column);
    return out;
  }

 private:
  template <class Name>
  void look(double value, float rounded, Name& column) const {
    const bool moved = std::abs(value - static_cast<double>(rounded)) >= 0.5;
    const bool counts = std::abs(value) < 0x1p64;
    if (moved && counts && !told_.load(std::memory_order_relaxed)) tell(column(), value, rounded);
  }
  void tell(const std::string& column, double value, float rounded) const;

  mutable std::atomic<bool> told_{false};
};

}  // namespace spiraltorch::data
