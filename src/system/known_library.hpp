// Platform-specific file names of vendors' shared libraries.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::system {

/// A library whose file names are not simply its name and a suffix.
struct KnownLibrary {
  std::string_view name;
  std::vector<std::string> files;
};

[[nodiscard]] inline std::vector<std::string> files_of(const std::vector<KnownLibrary>& known,
                                                       std::string_view name,
                                                       std::string_view ending) {
  const auto found = std::ranges::find(known, name, &KnownLibrary::name);
  return found != known.end() ? found->files : std::vector{std::string(name).append(ending)};
}

}  // namespace spiraltorch::system
