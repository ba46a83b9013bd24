#include "base/cache_folder.hpp"

#include "system/process.hpp"

namespace spiraltorch {

std::string cache_folder() {
  if (const auto own = system::variable("SPIRALTORCH_CACHE_DIR")) return *own;
  const std::string home = system::cache_home();
  return home.empty() ? home : home + "/spiraltorch";
}

}  // namespace spiraltorch
