// The location of the user's cache folder.
#pragma once

#include <string>

namespace spiraltorch {

/// The folder for cached kernels and tuning tables: SPIRALTORCH_CACHE_DIR, else "spiraltorch" in
/// XDG_CACHE_HOME (unless that is relative) or in ~/.cache; on Windows in LOCALAPPDATA. Empty if
/// caching is off.
[[nodiscard]] std::string cache_folder();

}  // namespace spiraltorch
