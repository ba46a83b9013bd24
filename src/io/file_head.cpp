#include "io/file_head.hpp"

#include <filesystem>
#include <fstream>

#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::io {

std::string first_bytes(const std::string& path) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(system::path_of(path), unknown)) return {};
  std::string start(4096, '\0');
  std::ifstream file(system::path_of(path), std::ios::binary);
  start.resize(static_cast<std::size_t>(file.read(start.data(), std::ssize(start)).gcount()));
  return start;
}

// Safetensors begins with an 8-byte little-endian length and then JSON. Text has no three NULs
// there.
bool is_safetensors(const std::string& path) {
  const std::string start = first_bytes(path);
  return start.size() > 8 && start[8] == '{' && start[7] == 0 && start[6] == 0 && start[5] == 0;
}

bool has_format(const std::string& path, std::string_view name) {
  const std::string mark = spiraltorch::text(R"("format":"spiraltorch.)", name, '/');
  return is_safetensors(path) && first_bytes(path).find(mark) != std::string::npos;
}

}  // namespace spiraltorch::io
