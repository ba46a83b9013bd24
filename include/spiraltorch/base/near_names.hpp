#pragma once

#include <cstddef>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Which of `names` an unknown name may have been meant for, the most likely first, `most` at most.
/// Likely are names that differ in case, in spaces, hyphens and underscores, or by a slip of the
/// keys; names whose beginning is such a one ("dog" for "dog.n.01"); then names that have it as a
/// word. About 20 ms for 100,000 names.
[[nodiscard]] SPIRALTORCH_API std::vector<std::string> near_names(
    std::string_view name, std::span<const std::string> names, std::size_t most = 3);

/// The rank that `near_names` gives each of `names`: 0 for the same name, 1 for one that begins
/// with it, more for slips, and -1 for an unlikely one.
[[nodiscard]] SPIRALTORCH_API std::vector<int> name_unlikeness(std::string_view name,
                                                               std::span<const std::string> names);

/// What a message about an unknown name ends in: "; did you mean 'dog.n.01'?", or nothing. After a
/// search of many names there is none for twenty times as long: programs that try thousands of
/// unknown names do not wait.
[[nodiscard]] SPIRALTORCH_API std::string did_you_mean(std::string_view name,
                                                       std::span<const std::string> names);
/// The same for options and their like.
[[nodiscard]] SPIRALTORCH_API std::string did_you_mean(
    std::string_view name, std::initializer_list<std::string_view> names);

}  // namespace spiraltorch
