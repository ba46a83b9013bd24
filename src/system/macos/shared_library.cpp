#include "system/shared_library.hpp"

#include <dlfcn.h>
#include <mach-o/dyld.h>

#include "system/known_library.hpp"

namespace spiraltorch::system {

// Reopening a loaded library returns the same handle, so compare with each loaded image's handle.
std::string path_of_library(void* library) {
  for (std::uint32_t i = 0; i < ::_dyld_image_count(); ++i) {
    const char* name = ::_dyld_get_image_name(i);
    void* same = name == nullptr ? nullptr : ::dlopen(name, RTLD_LAZY | RTLD_NOLOAD);
    if (same != nullptr) (void)::dlclose(same);
    if (same == library) return name;
  }
  return {};
}

// Neither NVIDIA nor AMD has drivers for this system.
std::vector<std::string> library_files(std::string_view name) {
  static const std::vector<KnownLibrary> known{
      {"libwgpu_native", {"libwgpu_native-release.dylib", "libwgpu_native.dylib"}},
  };
  return files_of(known, name, ".dylib");
}

}  // namespace spiraltorch::system
