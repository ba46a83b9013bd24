// Parallel processing of texts, with deterministic errors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::zspace {

/// Rethrows an error with the index of the text that caused it.
[[noreturn]] inline void fail_of(std::string_view op, std::size_t index, const Error& error) {
  throw_error(error.code(), text("[", op, "] text ", index, ": ", error.what()));
}

/// Calls take(i) for each of `count` texts in parallel, and reports the error of the lowest index.
template <class Take>
void each_text(std::string_view op, std::size_t count, Take&& take) {
  std::vector<std::optional<Error>> errors(count);
  parallel_for(static_cast<std::int64_t>(count), 1, [&](std::int64_t begin, std::int64_t end) {
    for (auto i = static_cast<std::size_t>(begin); std::cmp_less(i, end); ++i) {
      try {
        take(i);
      } catch (const Error& e) {
        errors[i] = e;
        return;  // later errors in this range have higher indices
      }
    }
  });
  for (std::size_t i = 0; i < count; ++i) {
    if (errors[i]) fail_of(op, i, *errors[i]);
  }
}

}  // namespace spiraltorch::zspace
