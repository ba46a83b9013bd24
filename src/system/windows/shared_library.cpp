#include "system/shared_library.hpp"

#include <windows.h>

#include <bit>
#include <filesystem>

#include "system/file.hpp"
#include "system/known_library.hpp"
#include "system/process.hpp"
#include "system/windows/parts.hpp"

namespace spiraltorch::system {
namespace {

std::string last_error() {
  const DWORD error = ::GetLastError();
  constexpr DWORD kHow = FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_IGNORE_INSERTS;
  std::wstring text(512, L'\0');
  text.resize(::FormatMessageW(kHow, nullptr, error, 0, text.data(),
                               static_cast<DWORD>(text.size()), nullptr));
  while (!text.empty() && text.back() <= L' ') text.pop_back();
  return text.empty() ? "cannot be opened" : narrow(text);
}

// Loads a library. Given an absolute path, Windows also searches the library's folder for its
// dependencies.
HMODULE open_file(const std::filesystem::path& file) {
  std::error_code error;
  const auto whole = std::filesystem::absolute(file, error).make_preferred();
  return ::LoadLibraryExW(whole.c_str(), nullptr, LOAD_WITH_ALTERED_SEARCH_PATH);
}

std::wstring in_path(const std::wstring& name) {
  const std::wstring folders = wide(variable("PATH").value_or(""));
  std::wstring found(32768, L'\0');
  found.resize(::SearchPathW(folders.c_str(), name.c_str(), nullptr,
                             static_cast<DWORD>(found.size()), found.data(), nullptr));
  return found;
}

std::string path_of_module(HMODULE module) {
  std::wstring path(32768, L'\0');
  path.resize(::GetModuleFileNameW(module, path.data(), static_cast<DWORD>(path.size())));
  return narrow(path);
}

// Preloads NVRTC's builtins library. NVRTC opens it later by name alone, and a wheel's folder is
// not on the search path.
void open_nvrtc_builtins(const std::filesystem::path& library) {
  if (!library.filename().wstring().starts_with(L"nvrtc64_")) return;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(library.parent_path(), error)) {
    const std::filesystem::path& file = entry.path();
    if (file.filename().wstring().starts_with(L"nvrtc-builtins64_")) (void)open_file(file);
  }
}

// hiprtc's file names contain the major and minor version, as in hiprtc0702.dll.
std::vector<std::string> hiprtc_files() {
  std::vector<std::string> files;
  for (char major = '7'; major >= '5'; --major) {
    for (char minor = '9'; minor >= '0'; --minor) {
      files.push_back(std::string("hiprtc0") + major + '0' + minor + ".dll");
    }
  }
  return files;
}

}  // namespace

// A bare name is searched for in the system folders and in PATH, but never in the working
// directory, which may hold untrusted files.
void* open_library(const std::string& path, std::string& error) {
  HMODULE module = nullptr;
  if (path.find_first_of("/\\") != std::string::npos) {
    module = open_file(path_of(path));
  } else {
    module = ::LoadLibraryExW(wide(path).c_str(), nullptr, LOAD_LIBRARY_SEARCH_DEFAULT_DIRS);
    const std::wstring found = module == nullptr ? in_path(wide(path)) : std::wstring();
    if (!found.empty()) module = open_file(found);
  }
  if (module == nullptr) {
    const std::string reason = last_error();
    error = path + ": " + reason;
  } else {
    open_nvrtc_builtins(path_of(path_of_module(module)));
  }
  return module;
}

std::string path_if_loaded(const std::string& name) {
  const HMODULE module = ::GetModuleHandleW(wide(name).c_str());
  return module == nullptr ? std::string() : path_of_module(module);
}

void close_library(void* library) noexcept { (void)::FreeLibrary(static_cast<HMODULE>(library)); }

void* find_symbol(void* library, const char* name) noexcept {
  return std::bit_cast<void*>(::GetProcAddress(static_cast<HMODULE>(library), name));
}

std::string path_of_library(void* library) { return path_of_module(static_cast<HMODULE>(library)); }

std::string path_of_code(const void* code) {
  HMODULE module = nullptr;
  const bool found = ::GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS |
                                              GET_MODULE_HANDLE_EX_FLAG_UNCHANGED_REFCOUNT,
                                          static_cast<LPCWSTR>(code), &module) != 0;
  return found ? path_of_module(module) : std::string();
}

std::vector<std::string> library_folders() { return {"bin", "bin/x64", "bin/x86_64"}; }

// Lists the file names of CUDA 11-13 and HIP 5-7.
std::vector<std::string> library_files(std::string_view name) {
  static const std::vector<KnownLibrary> known{
      {"libcuda", {"nvcuda.dll"}},
      {"libnvrtc", {"nvrtc64_130_0.dll", "nvrtc64_120_0.dll", "nvrtc64_112_0.dll"}},
      {"libcublasLt", {"cublasLt64_13.dll", "cublasLt64_12.dll", "cublasLt64_11.dll"}},
      {"libamdhip64", {"amdhip64_7.dll", "amdhip64_6.dll", "amdhip64.dll"}},
      {"libhiprtc", hiprtc_files()},
      {"librocblas", {"rocblas.dll"}},
      {"libwgpu_native", {"wgpu_native-release.dll", "wgpu_native.dll"}},
  };
  return files_of(known, name, ".dll");
}

}  // namespace spiraltorch::system
