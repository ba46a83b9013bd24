#include "system/shared_library.hpp"

#include <dlfcn.h>
#include <link.h>

#include "system/known_library.hpp"

namespace spiraltorch::system {

std::string path_of_library(void* library) {
  link_map* map = nullptr;
  if (::dlinfo(library, RTLD_DI_LINKMAP, &map) != 0 || map == nullptr) return {};
  return map->l_name;
}

// Lists the sonames of CUDA 11-13, NCCL 2 and ROCm 5-7. Unversioned development links come last.
std::vector<std::string> library_files(std::string_view name) {
  static const std::vector<KnownLibrary> known{
      {"libcuda", {"libcuda.so.1"}},
      {"libnvrtc", {"libnvrtc.so.13", "libnvrtc.so.12", "libnvrtc.so.11.2", "libnvrtc.so"}},
      {"libcublasLt",
       {"libcublasLt.so.13", "libcublasLt.so.12", "libcublasLt.so.11", "libcublasLt.so"}},
      {"libnccl", {"libnccl.so.2", "libnccl.so"}},
      {"libamdhip64",
       {"libamdhip64.so.7", "libamdhip64.so.6", "libamdhip64.so.5", "libamdhip64.so"}},
      {"libhiprtc", {"libhiprtc.so.7", "libhiprtc.so.6", "libhiprtc.so.5", "libhiprtc.so"}},
      {"librocblas",
       {"librocblas.so.5", "librocblas.so.4", "librocblas.so.3", "librocblas.so.0",
        "librocblas.so"}},
      {"librccl", {"librccl.so.1", "librccl.so"}},
      // The name in PyPI's wgpu package, then the name in wgpu-native's releases.
      {"libwgpu_native", {"libwgpu_native-release.so", "libwgpu_native.so"}},
  };
  return files_of(known, name, ".so");
}

}  // namespace spiraltorch::system
