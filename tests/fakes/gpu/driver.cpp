// libcuda or libamdhip64.
#include <dlfcn.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "gpu.hpp"

namespace fake {

// A forked child cannot use a driver that its parent has initialised.
static pid_t owner = 0;
static std::map<std::string, int> calls;
static std::map<std::string, long long> copied;  // bytes, by the function that copied them
static std::mutex calls_mutex;

bool is_dry() { return std::getenv("FAKE_GPU_DRY") != nullptr; }

// As from ROCm 7 on, it stays until hipGetLastError reads it.
static thread_local int last_error = 0;

static int planned_failure(const char* call) {
  const bool compiles = std::strstr(call, "rtc") != nullptr;
  if (!compiles && owner != 0 && owner != getpid()) return 3;  // …_ERROR_NOT_INITIALIZED
  const std::lock_guard lock(calls_mutex);
  static int lost = 0;  // a code from 700 to 719: every later call fails as well
  if (lost != 0) return lost;
  const int number = ++calls[call];
  const char* list = std::getenv("FAKE_GPU_FAIL");
  const std::size_t length = std::strlen(call);
  for (const char* at = list; at != nullptr; at = std::strchr(at, ',')) {
    if (*at == ',') ++at;
    if (std::strncmp(at, call, length) != 0 || at[length] != ':') continue;
    char* end = nullptr;
    const long code = std::strtol(at + length + 1, &end, 10);
    if (*end == '@' && number < std::atoi(end + 1)) continue;
    if (code >= 700 && code < 720) lost = static_cast<int>(code);
    return static_cast<int>(code);
  }
  return 0;
}

int failure(const char* call) {
  const int code = planned_failure(call);
  return code == 0 || std::strstr(call, "rtc") != nullptr ? code : last_error = code;
}

void forbidden(const char* what) {
  std::fprintf(stderr, "forbidden use of the driver: %s\n", what);
  std::abort();
}

}  // namespace fake

using fake::failure;
using fake::forbidden;
using fake::need_device;

namespace {

constexpr int kOutOfMemory = 2, kNoDevice = 100, kNotFound = 500, kNoImage = 200;
constexpr int kNone = -1;
constexpr std::size_t kMostDryBytes = std::size_t{32} << 20;  // larger blocks stay untouched

bool is_initialised = false;
thread_local std::vector<int> entered;  // CUDA: contexts; HIP: the device alone
std::mutex memory_mutex;
std::map<std::uintptr_t, std::size_t> memory;  // what is allocated
std::size_t allocated = 0;
std::vector<std::vector<char>> pinned;  // page-locked host memory, which is never freed

std::int64_t number(const char* name, std::int64_t otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : std::atoll(value);
}
int present() { return static_cast<int>(number("FAKE_GPU_DEVICES", 1)); }
int multiprocessors() { return static_cast<int>(number("FAKE_GPU_UNITS", 104)); }
std::size_t total() {
  return static_cast<std::size_t>(number("FAKE_GPU_MEMORY", std::int64_t{64} << 30));
}

// Numbers of the visible devices, by the number that callers use.
std::vector<int> visible() {
  std::vector<int> out;
  const char* at = std::getenv(NAMED("CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES"));
  if (at == nullptr) {
    for (int i = 0; i < present(); ++i) out.push_back(i);
    return out;
  }
  for (char* end = nullptr;; at = end + 1) {
    const long device = std::strtol(at, &end, 10);
    if (end == at || device < 0 || device >= present()) return out;
    out.push_back(static_cast<int>(device));
    if (*end != ',') return out;
  }
}

int device_now() {
  if (!is_initialised) forbidden("a call before the driver is initialised");
  if (!entered.empty()) return entered.back();
  return NAMED(kNone, 0);
}

void check_range(const void* at, std::size_t bytes, const char* what) {
  if (std::getenv("FAKE_GPU_UNIFIED") != nullptr) return;
  const std::lock_guard lock(memory_mutex);
  const auto first = reinterpret_cast<std::uintptr_t>(at);
  auto found = memory.upper_bound(first);
  if (found == memory.begin() || (--found)->first + found->second < first + bytes) forbidden(what);
}

bool is_pinned(const void* at) {
  const std::lock_guard lock(memory_mutex);
  return std::ranges::any_of(pinned, [at](const std::vector<char>& block) {
    return std::less_equal<const void*>()(block.data(), at) &&
           std::less<const void*>()(at, block.data() + block.size());
  });
}

void count_bytes(const char* call, std::size_t bytes) {
  const std::lock_guard lock(fake::calls_mutex);
  fake::copied[call] += static_cast<long long>(bytes);
}

}  // namespace

void fake::need_device() {
  if (device_now() == kNone) forbidden("a call without a context");
}

void fake::check_use(void* stream, const void* at, std::size_t bytes) {
  wait(stream);
  check_range(at, bytes, "a library's work on memory that is not the device's");
}

CALL fakeCalls(const char* call) {
  const std::lock_guard lock(fake::calls_mutex);
  return fake::calls[call];
}

CALL fakeBytes(const char* call, long long* bytes) {
  const std::lock_guard lock(fake::calls_mutex);
  *bytes = fake::copied[call];
  return 0;
}

CALL NAMED(cuInit, hipInit)(unsigned) {
  is_initialised = true;
  if (fake::owner == 0) fake::owner = getpid();
  return failure(__func__);
}

#ifndef FAKE_HIP_NO_COUNT
CALL NAMED(cuDeviceGetCount, hipGetDeviceCount)(int* count) {
  *count = static_cast<int>(visible().size());
  return *count == 0 && present() > 0 ? kNoDevice : failure(__func__);
}
#endif

CALL NAMED(cuDeviceGet, hipDeviceGet)(int* device, int index) {
  *device = index;
  return failure(__func__);
}

CALL NAMED(cuDeviceGetName, hipDeviceGetName)(char* name, int length, int device) {
  const int which = visible().at(static_cast<std::size_t>(device));
  std::snprintf(name, static_cast<std::size_t>(length),
                NAMED("Fake GeForce %d", "Fake Instinct %d"), which);
  return failure(__func__);
}

CALL NAMED(cuDeviceTotalMem_v2, hipDeviceTotalMem)(std::size_t* bytes, int) {
  *bytes = total();
  return failure(__func__);
}

// By CUdevice_attribute or hipDeviceAttribute_t.
CALL NAMED(cuDeviceGetAttribute, hipDeviceGetAttribute)(int* value, int attribute, int device) {
  const int first = static_cast<int>(number("FAKE_GPU_ARCH", 90));
  const int arch = device == 0 ? first : 90;
  switch (attribute) {
    case NAMED(38, 19):  // cache
      *value = 8 << 20;
      break;
    case NAMED(1, 56):  // threads of a block
      *value = NAMED(1024, 512);
      break;
    case NAMED(16, 63):  // multiprocessors
      *value = multiprocessors();
      break;
    case NAMED(8, 74):  // shared memory
      *value = NAMED(49152, 32768);
      break;
    case NAMED(10, 87):  // threads of a warp
      *value = NAMED(32, 64);
      break;
    case NAMED(97, -3):  // shared memory on request
      *value = static_cast<int>(number("FAKE_GPU_SHARED", 49152));
      break;
    case NAMED(75, -1):
      *value = arch / 10;
      break;
    case NAMED(76, -2):
      *value = arch % 10;
      break;
    default:
      return 1;
  }
  return failure(__func__);
}

CALL NAMED(cuDriverGetVersion, hipDriverGetVersion)(int* version) {
  *version = static_cast<int>(number("FAKE_GPU_DRIVER", NAMED(13000, 60241134)));
  return failure(__func__);
}

CALL NAMED(cuMemAlloc_v2, hipMalloc)(void** out, std::size_t bytes) {
  need_device();
  if (const int failed = failure(__func__)) return failed;
  const std::lock_guard lock(memory_mutex);
  if (bytes == 0) return 1;
  if (bytes > total() - allocated) return fake::last_error = kOutOfMemory;
  *out = std::aligned_alloc(256, (bytes + 255) / 256 * 256);
  if (*out == nullptr) return kOutOfMemory;
  if (fake::is_dry() && bytes <= kMostDryBytes) {
    std::memset(*out, 0, bytes);
  }
  memory[reinterpret_cast<std::uintptr_t>(*out)] = bytes;
  allocated += bytes;
  return 0;
}

CALL NAMED(cuMemFree_v2, hipFree)(void* at) {
  need_device();
  const std::lock_guard lock(memory_mutex);
  const auto found = memory.find(reinterpret_cast<std::uintptr_t>(at));
  if (found == memory.end()) forbidden("memory freed that was not allocated");
  allocated -= found->second;
  memory.erase(found);
  std::free(at);
  return failure(__func__);
}

CALL NAMED(cuMemHostAlloc, hipHostMalloc)(void** out, std::size_t bytes, unsigned) {
  need_device();
  if (const int failed = failure(__func__)) return failed;
  const std::lock_guard lock(memory_mutex);
  *out = pinned.emplace_back(bytes).data();
  return 0;
}

CALL NAMED(cuMemcpyHtoDAsync_v2, hipMemcpyHtoDAsync)(void* to, const void* from, std::size_t bytes,
                                                     void* stream) {
  check_range(to, bytes, "a copy to memory that is not the device's");
  count_bytes(__func__, bytes);
  if (is_pinned(from)) {  // it is read only when the stream reaches the copy
    fake::enqueue(stream, [=] { std::memcpy(to, from, bytes); });
    return failure(__func__);
  }
  fake::enqueue(stream, [to, staged = std::string(static_cast<const char*>(from), bytes)] {
    std::memcpy(to, staged.data(), staged.size());
  });
  return failure(__func__);
}

CALL NAMED(cuMemcpyDtoDAsync_v2, hipMemcpyDtoDAsync)(void* to, const void* from, std::size_t bytes,
                                                     void* stream) {
  if (!fake::is_dry() || bytes <= kMostDryBytes) {
    fake::enqueue(stream, [=] { std::memcpy(to, from, bytes); });
  }
  return failure(__func__);
}

CALL NAMED(cuMemcpyDtoHAsync_v2, hipMemcpyDtoHAsync)(void* to, const void* from, std::size_t bytes,
                                                     void* stream) {
  fake::wait(stream);
  check_range(from, bytes, "a copy from memory that is not the device's");
  count_bytes(__func__, bytes);
  std::memcpy(to, from, bytes);
  return failure(__func__);
}

CALL NAMED(cuModuleLoadData, hipModuleLoadData)(void** module, const void* image) {
  need_device();
  if (const int failed = failure(__func__)) return failed;
  if (fake::is_dry()) {
    *module = &allocated;  // any address
    return 0;
  }
  std::uint64_t bytes = 0;
  std::memcpy(&bytes, image, sizeof bytes);
  const int file = memfd_create("kernel", 0);
  const auto* from = static_cast<const char*>(image) + sizeof bytes;
  for (std::uint64_t done = 0; done < bytes;) {
    const ssize_t part = write(file, from + done, bytes - done);
    if (part <= 0) return kOutOfMemory;
    done += static_cast<std::uint64_t>(part);
  }
  const std::string path = "/proc/self/fd/" + std::to_string(file);  // stays open: the loader's key
  *module = dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  return *module == nullptr ? kNoImage : 0;
}

CALL NAMED(cuModuleGetFunction, hipModuleGetFunction)(void** function, void* module,
                                                      const char* name) {
  need_device();
  if (const int failed = failure(__func__)) return failed;
  if (fake::is_dry()) {
    *function = module;
    return 0;
  }
  if (dlsym(module, name) == nullptr) return kNotFound;
  auto* found =
      new fake::Kernel{reinterpret_cast<void (*)(const void*)>(dlsym(module, "call_kernel")),
                       *static_cast<const std::size_t*>(dlsym(module, "argument_bytes")),
                       static_cast<fake::Machine**>(dlsym(module, "machine")),
                       static_cast<char* const*>(dlsym(module, "shared_memory"))};
  *function = found;
  return found->run == nullptr || found->machine == nullptr ? kNotFound : 0;
}

CALL NAMED(cuLaunchKernel, hipModuleLaunchKernel)(void* function, unsigned x, unsigned y,
                                                  unsigned z, unsigned threads, unsigned threads_y,
                                                  unsigned threads_z, unsigned, void* stream,
                                                  void** arguments, void**) {
  need_device();
  if (const int failed = failure(__func__)) return failed;
  if (function == nullptr) forbidden("a launch of no function");
  if (x == 0 || y == 0 || z == 0 || y > 65535 || z > 65535 || x > 2147483647) {
    forbidden("a grid beyond the limits");
  }
  if (threads == 0 || threads > NAMED(1024, 512) || threads_y != 1 || threads_z != 1) {
    forbidden("a block beyond the limits");
  }
  for (const void* binding : std::span(static_cast<void**>(arguments[0]), fake::kBindings)) {
    if (binding != nullptr)
      check_range(binding, 1, "a kernel over memory that is not the device's");
  }
  if (fake::is_dry()) {
    return 0;
  }
  const auto& kernel = *static_cast<const fake::Kernel*>(function);
  const std::string bytes(static_cast<const char*>(arguments[0]), kernel.argument_bytes);
  fake::enqueue(stream, [=] { fake::run(kernel, bytes.data(), {x, y, z}, threads, false); });
  return 0;
}

#ifdef FAKE_HIP
CALL hipGetLastError() { return std::exchange(fake::last_error, 0); }
CALL hipGetDevice(int* device) {
  *device = device_now();
  return failure(__func__);
}
CALL hipSetDevice(int device) {
  if (device < 0 || device >= static_cast<int>(visible().size())) return 101;
  if (const int failed = failure(__func__)) return failed;
  entered = {device};
  return 0;
}
CALL hipRuntimeGetVersion(int* version) {
  *version = 60342131;
  return failure(__func__);
}
// The architecture's name at its place in ROCm 5's hipDeviceProp_t.
CALL hipGetDeviceProperties(void* properties, int) {
  std::memset(properties, 0, 792);
  if (const char* arch = std::getenv("FAKE_GPU_ARCH")) {
    std::strcpy(static_cast<char*>(properties) + 396, arch);
  }
  return failure(__func__);
}
// The same in hipDeviceProp_tR0600.
CALL hipGetDevicePropertiesR0600(void* properties, int) {
  std::memset(properties, 0, 1472);
  std::strcpy(static_cast<char*>(properties) + 1160, "gfx90a:sramecc+:xnack-");
  return failure(__func__);
}
extern "C" __attribute__((visibility("default"))) const char* hipGetErrorName(int code) {
  if (code == kOutOfMemory) return "hipErrorOutOfMemory";
  if (code == 719) return "hipErrorLaunchFailure";
  return code == kNoDevice ? "hipErrorNoDevice" : "hipErrorUnknown";
}
#else
CALL cuLaunchCooperativeKernel(void* function, unsigned x, unsigned y, unsigned z, unsigned threads,
                               unsigned, unsigned, unsigned, void* stream, void** arguments) {
  fake::wait(stream);
  if (const int failed = failure(__func__)) return failed;
  if (static_cast<int>(x * y * z) > multiprocessors()) forbidden("more blocks than run at once");
  fake::run(*static_cast<const fake::Kernel*>(function), arguments[0], {x, y, z}, threads, true);
  return 0;
}
CALL cuFuncSetAttribute(void*, int attribute, int bytes) {
  return attribute != 8 || bytes > number("FAKE_GPU_SHARED", 49152) ? 1 : failure(__func__);
}
CALL cuDevicePrimaryCtxRetain(void** context, int device) {
  *context = reinterpret_cast<void*>(static_cast<std::uintptr_t>(device) + 1);
  return failure(__func__);
}
CALL cuCtxPushCurrent_v2(void* context) {
  if (const int failed = failure(__func__)) return failed;
  entered.push_back(static_cast<int>(reinterpret_cast<std::uintptr_t>(context)) - 1);
  return 0;
}
CALL cuCtxPopCurrent_v2(void** context) {
  if (entered.empty()) forbidden("a context popped that was not pushed");
  *context = reinterpret_cast<void*>(static_cast<std::uintptr_t>(entered.back()) + 1);
  entered.pop_back();
  return failure(__func__);
}
CALL cuGetErrorName(int code, const char** name) {
  *name = code == kOutOfMemory ? "CUDA_ERROR_OUT_OF_MEMORY"
          : code == kNoDevice  ? "CUDA_ERROR_NO_DEVICE"
          : code == 719        ? "CUDA_ERROR_LAUNCH_FAILED"
                               : "CUDA_ERROR_UNKNOWN";
  return 0;
}
#endif
