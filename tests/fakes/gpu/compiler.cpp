// NVRTC or hipRTC, by the host's compiler. Code is a shared library with its size in front.
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>
#include <string_view>

#include "gpu.hpp"

#ifndef FAKE_NVRTC
#define FAKE_NVRTC 13
#endif

namespace {

constexpr const char* kShim =
#include "shim.inc"
    ;

// Follows a kernel's text, and lets the driver call it without knowing the type of its arguments.
constexpr const char* kCaller = R"(
template <class Given>
Given given_to(void (*)(Given));
using KernelArguments = decltype(given_to(spiraltorch_kernel));
static_assert(sizeof(KernelArguments) <= 4096, "a driver's limit");
extern "C" const unsigned long argument_bytes = sizeof(KernelArguments);
extern "C" void call_kernel(const void* given) {
  KernelArguments arguments;
  memcpy(&arguments, given, sizeof arguments);
  spiraltorch_kernel(arguments);
}
)";

struct Program {
  std::string name;
  std::string text;
  std::string code;
  std::string log;
};

Program& program(void* handle) { return *static_cast<Program*>(handle); }

std::string content(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::stringstream all;
  all << in.rdbuf();
  return std::move(all).str();
}

int give(const std::string& from, char* to) {
  std::memcpy(to, from.data(), from.size());
  return 0;
}

void note(const Program& made) {
  if (const char* folder = std::getenv("FAKE_GPU_TEXTS")) {
    const std::size_t hash = std::hash<std::string>()(made.text);
    std::ofstream(std::string(folder) + '/' + made.name + '-' + std::to_string(hash) + ".cu")
        << made.text;
  }
  if (const char* file = std::getenv("FAKE_GPU_COMPILED")) {
    std::ofstream(file, std::ios::app) << made.name << '\n';
  }
}

constexpr const char* kCommand =
    "\"${CXX:-c++}\" -std=c++20 -O1 -w -fPIC -shared -ffp-contract=off "
    "-fsanitize=alignment,bounds,shift -fsanitize-undefined-trap-on-error "
    "-fno-strict-aliasing -o kernel.so kernel.cpp 2>log";

// Returns the shared library, or nothing if the source does not compile.
std::string compile(const std::string& source, std::string& log) {
  const char* temporary = std::getenv("TMPDIR");
  std::string folder = std::string(temporary == nullptr ? "/tmp" : temporary) + "/fake_gpu_XXXXXX";
  if (mkdtemp(folder.data()) == nullptr) return {};
  std::ofstream(folder + "/kernel.cpp") << source;
  const int failed = std::system(("cd '" + folder + "' && " + kCommand).c_str());
  log = content(folder + "/log");
  std::string library = failed == 0 ? content(folder + "/kernel.so") : "";
  std::filesystem::remove_all(folder);
  return library;
}

// The same through FAKE_GPU_CACHE, because many test processes need the same kernels.
std::string compile_once(const std::string& source, std::string& log) {
  const char* cache = std::getenv("FAKE_GPU_CACHE");
  if (cache == nullptr) return compile(source, log);
  const std::size_t hash = std::hash<std::string>()(kCommand + source);
  const std::string path = std::string(cache) + '/' + std::to_string(hash) + ".so";
  std::string library = content(path);
  if (!library.empty()) return library;

  // Other processes must never read half a file.
  library = compile(source, log);
  const std::string part = path + '.' + std::to_string(gettid());
  if (std::ofstream(part, std::ios::binary) << library << std::flush) {
    std::filesystem::rename(part, path);
  }
  return library;
}

}  // namespace

CALL NAMED(nvrtcVersion, hiprtcVersion)(int* major, int* minor) {
  *major = NAMED(FAKE_NVRTC, 9);
  *minor = 0;
  return fake::failure(__func__);
}

CALL NAMED(nvrtcCreateProgram, hiprtcCreateProgram)(void** out, const char* text, const char* name,
                                                    int, const char* const*, const char* const*) {
  *out = new Program{name, text, {}, {}};
  return fake::failure(__func__);
}

CALL NAMED(nvrtcCompileProgram, hiprtcCompileProgram)(void* handle, int, const char* const*) {
  Program& made = program(handle);
  note(made);
  if (const int failed = fake::failure(__func__)) {
    made.log = "kernel.cu(7): error: as the test wants it";
    return failed;
  }
  if (fake::is_dry()) {
    made.code = "nothing";
    return 0;
  }
  const std::string library = compile_once(kShim + made.text + kCaller, made.log);
  const std::uint64_t bytes = library.size();
  made.code.assign(reinterpret_cast<const char*>(&bytes), sizeof bytes);
  made.code += library;
  return library.empty() ? 6 : 0;  // …_ERROR_COMPILATION
}

CALL NAMED(nvrtcGetProgramLogSize, hiprtcGetProgramLogSize)(void* handle, std::size_t* bytes) {
  *bytes = program(handle).log.size();
  return 0;
}
CALL NAMED(nvrtcGetProgramLog, hiprtcGetProgramLog)(void* handle, char* to) {
  return give(program(handle).log, to);
}
CALL NAMED(nvrtcGetCUBINSize, hiprtcGetCodeSize)(void* handle, std::size_t* bytes) {
  *bytes = program(handle).code.size();
  return 0;
}
CALL NAMED(nvrtcGetCUBIN, hiprtcGetCode)(void* handle, char* to) {
  return give(program(handle).code, to);
}
CALL NAMED(nvrtcDestroyProgram, hiprtcDestroyProgram)(void** handle) {
  delete static_cast<Program*>(*handle);
  *handle = nullptr;
  return 0;
}
extern "C" __attribute__((visibility("default"))) const char* NAMED(nvrtcGetErrorString,
                                                                    hiprtcGetErrorString)(int) {
  return NAMED("NVRTC_ERROR_COMPILATION", "HIPRTC_ERROR_COMPILATION");
}

#ifndef FAKE_HIP
CALL nvrtcGetNumSupportedArchs(int* count) {
  *count = 3;
  return 0;
}
CALL nvrtcGetSupportedArchs(int* known) {
  known[0] = FAKE_NVRTC >= 13 ? 75 : 61;
  known[1] = 80;
  known[2] = 90;
  return 0;
}
CALL nvrtcGetPTXSize(void* handle, std::size_t* bytes) { return nvrtcGetCUBINSize(handle, bytes); }
CALL nvrtcGetPTX(void* handle, char* to) { return nvrtcGetCUBIN(handle, to); }
#endif
