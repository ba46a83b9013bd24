#pragma once

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "temporary.hpp"

/// What the tests on emulated GPUs share (tests/fakes/gpu). Each case has a process of its own.
namespace fake_gpu {

struct Vendor {
  const char* device;
  const char* library;
  const char* driver;  ///< the variables that name its libraries
  const char* compiler;
  const char* blas;
};
inline constexpr Vendor kCuda{"cuda", SPIRALTORCH_FAKE_CUDA, "SPIRALTORCH_LIB_CUDA",
                              "SPIRALTORCH_LIB_NVRTC", "SPIRALTORCH_LIB_CUBLASLT"};
inline constexpr Vendor kHip{"hip", SPIRALTORCH_FAKE_HIP, "SPIRALTORCH_LIB_AMDHIP64",
                             "SPIRALTORCH_LIB_HIPRTC", "SPIRALTORCH_LIB_ROCBLAS"};

/// The vendor that FAKE_GPU_VENDOR names: CTest runs the cases with both.
inline const Vendor& vendor() {
  const char* name = std::getenv("FAKE_GPU_VENDOR");
  return name != nullptr && std::string(name) == "hip" ? kHip : kCuda;
}

inline spiraltorch::DeviceId gpu_device(int index = 0) {
  using spiraltorch::DeviceType;
  return {&vendor() == &kHip ? DeviceType::hip : DeviceType::cuda, index};
}

/// A GPU of its own for the process, with an empty cache of kernels.
class FakeGpu {
 public:
  FakeGpu() {
    setenv(vendor().driver, vendor().library, 1);
    setenv(vendor().compiler, vendor().library, 1);
    setenv(vendor().blas, vendor().library, 1);
    setenv("SPIRALTORCH_CACHE_DIR", folder_.file("cache").c_str(), 1);
    setenv("FAKE_GPU_COMPILED", folder_.file("compiled").c_str(), 1);
  }
  FakeGpu& fail(const std::string& calls) {
    setenv("FAKE_GPU_FAIL", calls.c_str(), 1);
    return *this;
  }
  /// Kernels that the run-time compiler was given so far.
  [[nodiscard]] int compiled() const {
    std::ifstream in(folder_.file("compiled"));
    int lines = 0;
    for (std::string line; std::getline(in, line);) ++lines;
    return lines;
  }
  [[nodiscard]] std::string cache() const { return folder_.file("cache/kernels"); }

 private:
  TemporaryFolder folder_;
};

}  // namespace fake_gpu
