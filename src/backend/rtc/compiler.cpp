#include "backend/rtc/compiler.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <mutex>
#include <type_traits>
#include <utility>

#include "base/per_process.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {

int number_of(std::string_view arch) {
  int number = 0;
  const std::size_t digits = arch.find_first_of("0123456789");
  if (digits == std::string_view::npos) return 0;
  std::from_chars(arch.data() + digits, arch.data() + arch.size(), number);
  return number;
}

namespace {

constexpr std::pair kOldestNvrtc{11, 7};  // the first with __grid_constant__

// CUDA 13 begins at sm_75, and CUDA 12 at sm_50.
const char* nvrtc_package(int arch, int driver_major) {
  if (driver_major >= 13 && arch >= 75) return "nvidia-cuda-nvrtc";
  return driver_major >= 12 && arch >= 50 ? "nvidia-cuda-nvrtc-cu12" : "nvidia-cuda-nvrtc-cu11";
}

}  // namespace

const Compiler* Compiler::find(const Platform& platform, DeviceId device, std::string& reason) {
  struct Found {
    ForkMutex mutex;
    std::map<std::pair<DeviceType, int>, std::unique_ptr<Compiler>> by_device;
  };
  static auto& all = *new Found;
  const std::lock_guard lock(all.mutex);
  std::unique_ptr<Compiler>& known = all.by_device[{device.type, device.index}];
  if (known != nullptr) return known.get();
  const std::string arch = platform.describe(device.index).arch;
  if (number_of(arch) == 0) {
    reason = "the driver does not name the GPU's architecture; install a newer driver";
    return nullptr;
  }
  int driver = 0;
  (void)platform.calls().driver_version(&driver);
  const int driver_major = driver / 1000;
  const auto objection = [&](const Library& library) {
    return Compiler(device.type, library).misfit(arch, driver_major);
  };
  const bool is_hip = device.type == DeviceType::hip;
  Library library = open_fitting_library(is_hip ? "libhiprtc" : "libnvrtc", objection);
  if (!library && is_hip) {  // older ROCm has the functions in the runtime
    if (Library runtime = open_fitting_library("libamdhip64", objection)) library = runtime;
  }
  if (library) {
    known = std::make_unique<Compiler>(device.type, std::move(library));
  } else if (is_hip) {
    reason = text("libhiprtc: ", library.error, "; install ROCm's package hip-runtime-amd");
  } else {
    reason = text("libnvrtc: ", library.error, "; pip install ",
                  nvrtc_package(number_of(arch), driver_major));
  }
  return known.get();
}

// Returns why this compiler cannot be used, or an empty string. A driver loads only code from
// compilers up to its own major version.
std::string Compiler::misfit(const std::string& arch, int driver_major) const {
  if (!error_.empty() || type_ == DeviceType::hip) return error_;
  const std::string name = text("NVRTC ", version());
  if (std::pair(major_, minor_) < kOldestNvrtc) return text(name, " is older than 11.7");
  if (major_ > driver_major) {
    return text(name, " is too new for the driver, which supports CUDA ", driver_major);
  }
  return target(arch).empty() ? text(name, " does not support ", arch) : "";
}

Compiler::Compiler(DeviceType type, Library library) : type_(type), library_(std::move(library)) {
  const bool is_hip = type_ == DeviceType::hip;
  const std::string prefix = is_hip ? "hiprtc" : "nvrtc";
  const auto take = [&](auto& function, const std::string& name) {
    const std::string symbol = prefix + name;
    function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(
        library_.find(symbol.c_str()));
    if (function == nullptr && error_.empty()) {
      error_ = text(library_.path, ": no function ", symbol);
    }
  };
  take(calls_.version, "Version");
  take(calls_.create, "CreateProgram");
  take(calls_.compile, "CompileProgram");
  take(calls_.log_size, "GetProgramLogSize");
  take(calls_.log, "GetProgramLog");
  take(calls_.code_size, is_hip ? "GetCodeSize" : "GetCUBINSize");
  take(calls_.code, is_hip ? "GetCode" : "GetCUBIN");
  take(calls_.destroy, "DestroyProgram");
  take(calls_.error_text, "GetErrorString");
  if (!error_.empty()) return;
  calls_.version(&major_, &minor_);
  // With contraction, a*b - b*a would not be 0, so kernels call fma explicitly.
  options_ = {"--std=c++17", is_hip ? "-ffp-contract=off" : "--fmad=false", "-w"};
  if (is_hip) return;
  const auto count = library_.function<int (*)(int*)>("nvrtcGetNumSupportedArchs");
  const auto list = library_.function<int (*)(int*)>("nvrtcGetSupportedArchs");
  int known = 0;
  if (count == nullptr || list == nullptr || count(&known) != 0 || known <= 0) return;
  known_.resize(static_cast<std::size_t>(known));
  if (list(known_.data()) != 0) known_.clear();
}

std::string Compiler::key() const {
  std::string out = text(type_ == DeviceType::hip ? "hipRTC " : "NVRTC ", version());
  for (const char* option : options_) out.append(" ").append(option);
  return out;
}

// The target architecture's name; empty if the compiler is too new for the GPU.
std::string Compiler::target(const std::string& arch) const {
  const int wanted = number_of(arch);
  if (known_.empty() || std::ranges::find(known_, wanted) != known_.end()) return arch;
  int best = 0;
  for (const int known : known_) {
    if (known < wanted) best = std::max(best, known);
  }
  return best == 0 ? std::string() : text("compute_", best);
}

std::string Compiler::read(void* program, int (*size)(void*, std::size_t*),
                           int (*content)(void*, char*)) const {
  std::size_t bytes = 0;
  if (size == nullptr || content == nullptr || size(program, &bytes) != 0) return {};
  std::string out(bytes, '\0');
  if (bytes > 0 && content(program, out.data()) != 0) out.clear();
  return out;
}

Compiler::Result Compiler::compile(const std::string& name, const std::string& code,
                                   const std::string& arch) const {
  Result out;
  const std::string to = target(arch);
  void* program = nullptr;
  if (const int failed = calls_.create(&program, code.c_str(), name.c_str(), 0, nullptr, nullptr);
      failed != 0) {
    out.log = calls_.error_text(failed);
    return out;
  }
  const std::string target_option =
      text(type_ == DeviceType::hip ? "--offload-arch=" : "--gpu-architecture=", to);
  std::vector<const char*> options = options_;
  options.push_back(target_option.c_str());
  const int failed = calls_.compile(program, static_cast<int>(options.size()), options.data());
  if (failed != 0) {
    out.log = read(program, calls_.log_size, calls_.log);
    out.log.resize(std::min(out.log.size(), out.log.find('\0')));
    if (out.log.empty()) out.log = calls_.error_text(failed);
  } else if (to.starts_with("compute_")) {
    out.code = read(program, library_.function<int (*)(void*, std::size_t*)>("nvrtcGetPTXSize"),
                    library_.function<int (*)(void*, char*)>("nvrtcGetPTX"));
  } else {
    out.code = read(program, calls_.code_size, calls_.code);
  }
  if (failed == 0 && out.code.empty()) out.log = "the compiler gave no code";
  calls_.destroy(&program);
  return out;
}

}  // namespace spiraltorch::rtc
