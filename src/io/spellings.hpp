#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

/// Finds names that differ only in case, spacing or Unicode form, such as "Food" and "FOOD". They
/// remain distinct, but are often meant to be one.
namespace spiraltorch::io {

/// Returns a key that is equal for names that differ only in case, spacing or Unicode form.
[[nodiscard]] std::string without_case_and_spaces(std::string_view name);
/// Returns the warning for two near-identical names. `things` is what they name, such as "nodes".
[[nodiscard]] std::string describe_spellings(std::string_view one, std::string_view other,
                                             std::string_view things);
/// Returns the warning for the first pair of near-identical names in a list of distinct names, if
/// there is one.
[[nodiscard]] std::optional<std::string> find_spellings(std::span<const std::string> names,
                                                        std::string_view things);

}  // namespace spiraltorch::io
