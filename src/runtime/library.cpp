#include "runtime/library.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/process.hpp"
#include "system/shared_library.hpp"

namespace spiraltorch {
namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string>;

std::string variable_name(std::string_view name) {
  std::string out = "SPIRALTORCH_LIB_";
  for (const char c : name.substr(name.substr(0, 3) == "lib" ? 3 : 0)) {
    out.push_back(c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c);
  }
  return out;
}

// An empty variable counts as unset.
std::string variable(const std::string& name) { return system::variable(name).value_or(""); }

// Folder of the shared object (or program) that holds this code.
fs::path own_folder() {
  const std::string own = system::path_of_code(reinterpret_cast<const void*>(&open_library));
  return system::path_of(own).parent_path();
}

// Folders of the wheels that carry run-time libraries of CUDA and of WebGPU, in a fixed order.
Names package_folders(const fs::path& own) {
  Names out;
  std::error_code error;
  for (const auto& package : fs::directory_iterator(own.parent_path() / "nvidia", error)) {
    for (const std::string& name : system::library_folders()) {
      const fs::path folder = package.path() / name;
      std::error_code ignored;
      if (fs::is_directory(folder, ignored)) out.push_back(system::text_of(folder));
    }
  }
  std::sort(out.begin(), out.end());
  out.push_back(system::text_of(own.parent_path() / "wgpu" / "resources"));
  return out;
}

// Groups of folders in the order of the search.
std::vector<Names> places() {
  std::vector<Names> out;
  if (const fs::path own = own_folder(); !own.empty()) {
    out.push_back({system::text_of(own)});
    out.push_back(package_folders(own));
  }
  const auto add_home = [&out](const char* home, Names folders) {
    const std::string root = variable(home);
    if (root.empty()) return;
    for (const std::string& name : system::library_folders()) folders.push_back(name);
    for (std::string& folder : folders) folder = text(root, '/', folder);
    out.push_back(std::move(folders));
  };
  for (const char* home : {"CUDA_HOME", "CUDA_PATH"}) add_home(home, {"lib64"});
  for (const char* home : {"ROCM_PATH", "HIP_PATH"}) add_home(home, {});
  return out;
}

// Returns the path of a copy of the library that the process has already loaded, or else nothing.
Names loaded_copy(std::string_view name) {
  for (const std::string& file : system::library_files(name)) {
    if (std::string path = system::path_if_loaded(file); !path.empty()) return {std::move(path)};
  }
  return {};
}

// Returns the files that belong to a HIP runtime that is already loaded, such as the one in
// PyTorch's wheel. A second runtime would know neither its streams nor the order of its work.
Names of_loaded_hip(std::string_view name) {
  const bool is_of_rocm =
      name == "libamdhip64" || name == "libhiprtc" || name == "librocblas" || name == "librccl";
  const Names runtime = is_of_rocm ? loaded_copy("libamdhip64") : Names{};
  if (runtime.empty()) return {};

  Names out = loaded_copy(name);
  const std::string folder = system::text_of(system::path_of(runtime.front()).parent_path());
  for (const std::string& file : system::library_files(name)) {
    out.push_back(text(folder, '/', file));
  }
  return out;
}

Library try_open(std::string_view name, const std::string& file) {
  std::string error;
  void* handle = system::open_library(file, error);
  if (handle == nullptr) return {nullptr, {}, error};
  const std::string path = system::path_of_library(handle);
  // Images put a link libcuda.so.1 beside the stub, and that on the loader's path.
  if (name == "libcuda" && path.find("/stubs/") != std::string::npos) {
    return {nullptr, {}, text(path, ": is the toolkit's stub")};
  }
  return {handle, path, {}};
}

bool is_absent_file(const std::string& candidate) {
  return candidate.find('/') != std::string::npos && !system::facts_of(candidate);
}

}  // namespace

void* Library::find(const char* symbol) const noexcept {
  return handle == nullptr ? nullptr : system::find_symbol(handle, symbol);
}

std::vector<std::string> library_candidates(std::string_view name) {
  if (const std::string file = variable(variable_name(name)); !file.empty()) return {file};
  const Names files = system::library_files(name);
  Names out = of_loaded_hip(name);
  for (const Names& folders : places()) {
    for (const std::string& file : files) {
      for (const std::string& folder : folders) out.push_back(text(folder, '/', file));
    }
  }
  out.insert(out.end(), files.begin(), files.end());
  return out;
}

Library open_fitting_library(std::string_view name, const LibraryObjection& objection) {
  const std::vector<std::string> candidates = library_candidates(name);
  std::string reason, rejection;
  for (const std::string& candidate : candidates) {
    if (candidates.size() > 1 && is_absent_file(candidate)) continue;
    Library library = try_open(name, candidate);
    const std::string misfit = library && objection ? objection(library) : "";
    if (library && misfit.empty()) return library;
    // The first reason stands: it is that of a file which is there, or of the newest soname.
    if (reason.empty()) reason = library.error;
    if (rejection.empty()) rejection = misfit;
  }
  return {nullptr, {}, rejection.empty() ? reason : rejection};
}

Library open_library(std::string_view name) { return open_fitting_library(name, {}); }

}  // namespace spiraltorch
