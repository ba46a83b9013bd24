// Closing Python's progress bars when a call ends.
#pragma once

#include <exception>
#include <memory>

#include "arrays.hpp"

/// Returns a guard that calls the bar's `_end_of_call(failed)` (see `_progress.py`) when its last
/// copy is destroyed. Returns null if the bar has no such method.
[[nodiscard]] inline std::shared_ptr<void> end_of(const nb::object& bar) {
  struct End {
    nb::object close;
    explicit End(nb::object method) : close(std::move(method)) {}
    End(End&&) = default;
    End(const End&) = delete;
    End& operator=(const End&) = delete;
    ~End() {
      if (!close.is_valid()) return;
      try {
        close(std::uncaught_exceptions() > 0);
      } catch (nb::python_error& error) {
        error.discard_as_unraisable("progress");
      }
    }
  };
  if (!nb::hasattr(bar, "_end_of_call")) return {};
  return keep_alive(End(bar.attr("_end_of_call")));
}
