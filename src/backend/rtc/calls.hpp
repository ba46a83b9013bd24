// The tables of driver and compiler functions that CUDA and HIP share.
#pragma once

#include <cstddef>

#include "runtime/driver_call.hpp"

namespace spiraltorch::rtc {

/// The flag of `create_event` for an event that only orders streams.
inline constexpr unsigned kEventWithoutTiming = 2;

/// The functions that CUDA's driver and HIP's runtime have in common. They take the same arguments
/// in the same order, with pointer-sized device addresses, and return 0 on success.
struct Calls {
  /// Returns and clears the thread's last error. HIP only.
  DriverCall<int()> clear_error;
  DriverCall<int(unsigned flags)> init;
  DriverCall<int(int* count)> device_count;
  DriverCall<int(int* handle, int index)> device;
  DriverCall<int(char* name, int size, int device)> device_name;
  DriverCall<int(std::size_t* bytes, int device)> total_memory;
  DriverCall<int(int* value, int which, int device)> attribute;
  DriverCall<int(int* version)> driver_version;
  DriverCall<int(void** stream, unsigned flags)> create_stream;
  DriverCall<int(void* stream)> wait;
  DriverCall<int()> wait_device;  ///< waits for all streams
  DriverCall<int(void* stream)> query;
  DriverCall<int(void* stream)> destroy_stream;
  DriverCall<int(void** event, unsigned flags)> create_event;
  DriverCall<int(void* event, void* stream)> record;
  DriverCall<int(void* stream, void* event, unsigned flags)> follow;
  DriverCall<int(void* event)> query_event;
  DriverCall<int(void* event)> wait_event;
  DriverCall<int(void* event)> destroy_event;
  DriverCall<int(void** memory, std::size_t bytes)> allocate;
  DriverCall<int(void* memory)> release;
  /// Allocates page-locked host memory. It is optional.
  DriverCall<int(void** memory, std::size_t bytes, unsigned flags)> allocate_pinned;
  DriverCall<int(void* to, const void* from, std::size_t bytes, void* stream)> upload;
  DriverCall<int(void* to, const void* from, std::size_t bytes, void* stream)> download;
  DriverCall<int(void** module, const void* image)> load;
  DriverCall<int(void** function, void* module, const char* name)> function;
  DriverCall<int(void* function, unsigned groups_x, unsigned groups_y, unsigned groups_z,
                 unsigned threads_x, unsigned threads_y, unsigned threads_z, unsigned shared_bytes,
                 void* stream, void** arguments, void** extra)>
      run;
  DriverCall<int(void* function, int which, int value)> set_attribute;  ///< CUDA alone
  /// A cooperative launch, in which all workgroups run at once. CUDA only.
  DriverCall<int(void* function, unsigned groups_x, unsigned groups_y, unsigned groups_z,
                 unsigned threads_x, unsigned threads_y, unsigned threads_z, unsigned shared_bytes,
                 void* stream, void** arguments)>
      run_together;
};

/// The functions that NVRTC and hipRTC have in common. A program is an opaque pointer.
struct CompilerCalls {
  int (*version)(int* major, int* minor) = nullptr;
  int (*create)(void** program, const char* text, const char* name, int headers,
                const char* const* header_texts, const char* const* header_names) = nullptr;
  int (*compile)(void* program, int options, const char* const* option) = nullptr;
  int (*log_size)(void* program, std::size_t* bytes) = nullptr;
  int (*log)(void* program, char* to) = nullptr;
  int (*code_size)(void* program, std::size_t* bytes) = nullptr;
  int (*code)(void* program, char* to) = nullptr;
  int (*destroy)(void** program) = nullptr;
  const char* (*error_text)(int code) = nullptr;
};

}  // namespace spiraltorch::rtc
