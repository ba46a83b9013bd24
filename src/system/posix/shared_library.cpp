#include "system/shared_library.hpp"

#include <dlfcn.h>

#include <filesystem>

namespace spiraltorch::system {
namespace {

// Preloads NVRTC's builtins library. NVRTC opens it later by name alone, and version 13.0 from PyPI
// has no run path that leads to its own folder.
void open_nvrtc_builtins(const std::filesystem::path& library) {
  if (!library.filename().string().starts_with("libnvrtc.so")) return;
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::canonical(library, error).parent_path();
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    if (entry.path().filename().string().starts_with("libnvrtc-builtins.so.")) {
      (void)::dlopen(entry.path().c_str(), RTLD_NOW | RTLD_LOCAL);
    }
  }
}

}  // namespace

void* open_library(const std::string& path, std::string& error) {
  void* library = ::dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) {
    const char* message = ::dlerror();
    error = message == nullptr ? "cannot be opened" : message;
  } else {
    open_nvrtc_builtins(path_of_library(library));
  }
  return library;
}

std::string path_if_loaded(const std::string& name) {
  void* library = ::dlopen(name.c_str(), RTLD_LAZY | RTLD_NOLOAD);
  if (library == nullptr) return {};
  std::string path = path_of_library(library);
  close_library(library);
  return path;
}

void close_library(void* library) noexcept { (void)::dlclose(library); }

void* find_symbol(void* library, const char* name) noexcept { return ::dlsym(library, name); }

std::string path_of_code(const void* code) {
  Dl_info info{};
  if (::dladdr(code, &info) == 0) return {};
  std::error_code ignored;
  return std::filesystem::absolute(info.dli_fname, ignored).string();
}

std::vector<std::string> library_folders() { return {"lib"}; }

}  // namespace spiraltorch::system
