#pragma once

#include <cstddef>
#include <functional>

// A GPU without a GPU: driver, compiler, BLAS and NCCL of CUDA in one library, or with -DFAKE_HIP
// those of HIP. Kernels run on the host. A use that a real driver forbids ends the process with a
// message.
//
//   FAKE_GPU_DEVICES   how many there are (1); CUDA_VISIBLE_DEVICES or HIP_VISIBLE_DEVICES choose
//   FAKE_GPU_MEMORY    bytes of a device's memory
//   FAKE_GPU_UNITS     its multiprocessors (104)
//   FAKE_GPU_ARCH      CUDA: the first one's architecture (90); HIP: its name in ROCm 5 (none)
//   FAKE_GPU_DRIVER    the driver's version (13000); -DFAKE_NVRTC=12 makes an older compiler
//   FAKE_GPU_FAIL      "cuInit:100,cuLaunchKernel:719@3": these calls return the code,
//                       from the third on; "ncclLater" is the asynchronous error
//   FAKE_GPU_SHARED    CUDA: the bytes of shared memory that a kernel may request (49152)
//   FAKE_GPU_LATE      if set, kernels and copies run only when somebody waits for their stream
//   FAKE_GPU_UNIFIED   if set, all of the host's memory counts as the device's
//   FAKE_GPU_DRY       if set, kernels and products do not run, so that sizes cost nothing;
//                      fakeCalls("cuLaunchKernel") tells how often a function has been called,
//                      and fakeBytes how many bytes an upload's or a download's function has copied
//   FAKE_GPU_NCCL      NCCL's version (22705)
//   FAKE_GPU_TEXTS     a folder that takes the kernels' texts
//   FAKE_GPU_COMPILED  a file that takes a line for every kernel compiled
//   FAKE_GPU_CACHE     a folder that keeps compiled kernels for other processes
#ifdef FAKE_HIP
#define NAMED(cuda, hip) hip
#else
#define NAMED(cuda, hip) cuda
#endif
#define CALL extern "C" __attribute__((visibility("default"))) int

namespace fake {

/// What FAKE_GPU_FAIL says of a call.
int failure(const char* call);
[[nodiscard]] bool is_dry();
[[noreturn]] void forbidden(const char* what);
/// Ends the process unless the thread has a context.
void need_device();
void enqueue(void* stream, std::function<void()> work);
/// Runs the stream's pending work.
void wait(void* stream);
/// Ends the process unless the thread may enqueue work on these bytes, and waits for the stream.
void check_use(void* stream, const void* at, std::size_t bytes);

/// Lets the collectives on the stream go on; returns whether all are done.
bool run_collectives();

struct Three {
  unsigned x, y, z;
};
/// As shim.inc has it.
struct Machine {
  Three thread, block, grid;
  void (*barrier)();
  /// Waits for the warp's threads, and gives the 32 values that they have offered.
  const unsigned long long* (*exchange)(unsigned long long offer);
  void (*let_others_run)();  ///< other workgroups, for which a thread waits
};

/// A kernel's arguments begin with the addresses of so many buffers.
constexpr std::size_t kBindings = 8;
struct Kernel {
  void (*run)(const void* arguments);
  std::size_t argument_bytes;
  Machine** machine;
  char* const* shared;  ///< begin and end of a workgroup's memory; null without
};

/// Runs all workgroups, one behind the other, on memory full of ones. The threads of each take
/// turns at barriers, forwards and backwards, so that a missing barrier shows. Workgroups that run
/// `together` may wait for each other.
void run(const Kernel& kernel, const void* arguments, Three groups, unsigned threads,
         bool together);

}  // namespace fake
