#pragma once

// Keyword aliases, such as the familiar `random_state` for the released `seed`.

#include <optional>
#include <spiraltorch/base/text.hpp>

#include "bind.hpp"

/// Returns `familiar` if it is given, and otherwise `released`. Raises TypeError if they disagree.
template <class T>
[[nodiscard]] T either_keyword(const char* familiar_name, const std::optional<T>& familiar,
                               const char* released_name, T released) {
  if (familiar && released != T{} && released != *familiar) {
    raise_type_error(familiar_name, " and ", released_name, " are the same option: give only one");
  }
  return familiar.value_or(released);
}

[[nodiscard]] inline std::uint64_t seed_of(const std::optional<std::uint64_t>& random_state,
                                           std::uint64_t seed) {
  return either_keyword("random_state", random_state, "seed", seed);
}
