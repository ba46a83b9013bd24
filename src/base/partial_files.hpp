// The temporary files behind atomic writes.
#pragma once

#include <cstdint>
#include <filesystem>

namespace spiraltorch {

/// Returns a unique name for the temporary file that will replace `target`, in the same folder:
/// "<name>.<process>.<count>.<machine>.partial".
[[nodiscard]] std::filesystem::path partial_name(const std::filesystem::path& target);

/// Removes the temporary files of `target` that killed processes have left. Files of another
/// machine, or from before a restart, are removed once they are a day old at `now`.
void remove_leftovers(const std::filesystem::path& target, std::int64_t now);

}  // namespace spiraltorch
