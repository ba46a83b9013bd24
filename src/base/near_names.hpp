// "Did you mean" suggestions for unknown names.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Returns up to `most` of `names` that resemble an unknown name, the most likely first. A
/// candidate differs from the name only in case, spaces, hyphens, underscores or a typo, begins
/// with such a variant ("dog.n.01" for "dog"), or contains the name as a word. The search takes
/// about 20 ms for 100,000 names.
[[nodiscard]] SPIRALTORCH_API std::vector<std::string> near_names(
    std::string_view name, std::span<const std::string> names, std::size_t most = 3);

/// Returns the rank that `near_names` gives each of `names`: 0 for the same name, 1 for one that
/// begins with it, more for typos, and -1 for an unlikely one.
[[nodiscard]] SPIRALTORCH_API std::vector<int> name_unlikeness(std::string_view name,
                                                               std::span<const std::string> names);

/// Returns the suffix of an error message about an unknown name, such as "; did you mean
/// 'dog.n.01'?", or an empty string. After a search of many names, suggestions pause for twenty
/// times the duration of the search, so that programs which try thousands of unknown names are not
/// slowed down.
[[nodiscard]] SPIRALTORCH_API std::string did_you_mean(std::string_view name,
                                                       std::span<const std::string> names);
/// Suggests from a short list of names, such as the values of an option.
[[nodiscard]] SPIRALTORCH_API std::string did_you_mean(
    std::string_view name, std::initializer_list<std::string_view> names);

}  // namespace spiraltorch
