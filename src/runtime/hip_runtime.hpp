#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "runtime/driver_call.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/device_caps.hpp"

namespace spiraltorch::hip {

/// The part of the HIP runtime that says what is there. Calls return hipError_t, 0 for success.
struct Runtime {
  Library library;
  DriverCall<int(unsigned flags)> init;
  DriverCall<int(int* count)> device_count;
  DriverCall<int(char* name, int length, int device)> device_name;
  DriverCall<int(std::size_t* bytes, int device)> total_memory;
  DriverCall<int(int* value, int attribute, int device)> attribute;
  DriverCall<int(void* out, int device)> properties;
  DriverCall<int(void* out, int device)> old_properties;  ///< ROCm 5 has this one alone
  DriverCall<int(int* version)> driver_version;
  DriverCall<int(int* version)> runtime_version;
  const char* (*error_name)(int code) = nullptr;
  int count = 0;      ///< devices, once initialised
  std::string error;  ///< the failing step; empty with one device or more
};

/// Opens and initialises the runtime and counts its devices, anew at each call.
[[nodiscard]] Runtime open_runtime();

/// The runtime's name of a device, else its canonical string.
[[nodiscard]] std::string device_name(const Runtime& runtime, int device);

/// What the runtime says of a device that is there; the template's number where a call fails.
[[nodiscard]] DeviceCaps describe(const Runtime& runtime, int device);

/// "6.2.41134" of HIP's version number; empty for none.
[[nodiscard]] std::string version_text(int version);

}  // namespace spiraltorch::hip
