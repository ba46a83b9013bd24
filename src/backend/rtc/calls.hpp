// The tables of driver and compiler functions that CUDA and HIP share.
#pragma once

#include <cstddef>

namespace spiraltorch::rtc {

/// The flag of `create_event` for an event that only orders streams.
inline constexpr unsigned kEventWithoutTiming = 2;

/// The functions that CUDA's driver and HIP's runtime have in common. They take the same arguments
/// in the same order, with pointer-sized device addresses, and return 0 on success.
struct Calls {
  int (*init)(unsigned flags) = nullptr;
  int (*device_count)(int* count) = nullptr;
  int (*device)(int* handle, int index) = nullptr;
  int (*device_name)(char* name, int size, int device) = nullptr;
  int (*total_memory)(std::size_t* bytes, int device) = nullptr;
  int (*attribute)(int* value, int which, int device) = nullptr;
  int (*driver_version)(int* version) = nullptr;
  int (*create_stream)(void** stream, unsigned flags) = nullptr;
  int (*wait)(void* stream) = nullptr;
  int (*wait_device)() = nullptr;  ///< waits for all streams
  int (*query)(void* stream) = nullptr;
  int (*destroy_stream)(void* stream) = nullptr;
  int (*create_event)(void** event, unsigned flags) = nullptr;
  int (*record)(void* event, void* stream) = nullptr;
  int (*follow)(void* stream, void* event, unsigned flags) = nullptr;
  int (*query_event)(void* event) = nullptr;
  int (*wait_event)(void* event) = nullptr;
  int (*destroy_event)(void* event) = nullptr;
  int (*allocate)(void** memory, std::size_t bytes) = nullptr;
  int (*release)(void* memory) = nullptr;
  /// Allocates page-locked host memory. It is optional.
  int (*allocate_pinned)(void** memory, std::size_t bytes, unsigned flags) = nullptr;
  int (*upload)(void* to, const void* from, std::size_t bytes, void* stream) = nullptr;
  int (*download)(void* to, const void* from, std::size_t bytes, void* stream) = nullptr;
  int (*load)(void** module, const void* image) = nullptr;
  int (*function)(void** function, void* module, const char* name) = nullptr;
  int (*run)(void* function, unsigned groups_x, unsigned groups_y, unsigned groups_z,
             unsigned threads_x, unsigned threads_y, unsigned threads_z, unsigned shared_bytes,
             void* stream, void** arguments, void** extra) = nullptr;
  int (*set_attribute)(void* function, int which, int value) = nullptr;  ///< CUDA alone
  /// A cooperative launch, in which all workgroups run at once. CUDA only.
  int (*run_together)(void* function, unsigned groups_x, unsigned groups_y, unsigned groups_z,
                      unsigned threads_x, unsigned threads_y, unsigned threads_z,
                      unsigned shared_bytes, void* stream, void** arguments) = nullptr;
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
