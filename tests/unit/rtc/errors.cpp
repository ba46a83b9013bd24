// What goes wrong on CUDA and HIP, on emulated GPUs. CTest runs the cases one by one, for each
// vendor.
#include <dlfcn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fake_gpu.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/probe.hpp"

using namespace spiraltorch;
using namespace fake_gpu;

namespace {

// Returns what PyTorch would read after its next launch. CUDA's driver keeps no such error.
int last_error_of_hip() {
  void* const read = dlsym(dlopen(vendor().library, RTLD_NOW), "hipGetLastError");
  return &vendor() == &kHip ? reinterpret_cast<int (*)()>(read)() : 0;
}

// One warning and the CPU; the reason wherever one asks for it.
void check_absent(const std::string& reason) {
  static int warnings = 0;
  const auto before = set_warning_handler([](std::string_view) { ++warnings; });
  CHECK(resolve_device("test", vendor().device).is_cpu());
  CHECK(resolve_device("test", vendor().device).is_cpu());
  set_warning_handler(before);
  CHECK(warnings == 2);
  const DeviceCaps caps = describe_device(vendor().device);
  CAPTURE(caps.error);
  CHECK(!caps.available);
  CHECK(caps.error.find(reason) != std::string::npos);
  check_fails(Errc::device, {reason}, [] { (void)Tensor::ones(2, 2).to(gpu_device()); });
}

std::vector<float> doubled(const Tensor& x) { return x.add(x).to(DeviceId{}).data(); }

}  // namespace

TEST_CASE("process: no driver" * doctest::skip()) {
  const FakeGpu fake;
  setenv(vendor().driver, "/nonexistent/driver.so", 1);
  check_absent("/nonexistent/driver.so");
  setenv(vendor().driver, vendor().library, 1);  // one that comes later is found
  CHECK(describe_device(vendor().device).available);
  CHECK(resolve_device("auto") == gpu_device());
}

TEST_CASE("process: no compiler" * doctest::skip()) {
  const FakeGpu fake;
  setenv(vendor().compiler, "/nonexistent/compiler.so", 1);
  if (gpu_device().type == DeviceType::hip) {  // older runtimes have the compiler within
    CHECK(describe_device("hip").available);
  } else {
    check_absent("libnvrtc: /nonexistent/compiler.so");
  }
}

TEST_CASE("process: no device" * doctest::skip()) {
  const FakeGpu fake;
  setenv("FAKE_GPU_DEVICES", "0", 1);
  check_absent("Count: no device");
}

TEST_CASE("process: a driver that does not start" * doctest::skip()) {
  FakeGpu fake;
  fake.fail("cuInit:999,hipInit:999");
  check_absent("Init: ");
}

TEST_CASE("process: two devices" * doctest::skip()) {
  const FakeGpu fake;
  setenv("FAKE_GPU_DEVICES", "2", 1);
  const Tensor x = Tensor::ones(2, 3).to(gpu_device(1));
  CHECK(x.device() == gpu_device(1));
  CHECK(doubled(x) == std::vector<float>(6, 2));
  CHECK(doubled(x.to(gpu_device(0))) == std::vector<float>(6, 2));
  CHECK(available_devices().size() == 3);
  check_fails(Errc::device, {"2 present"}, [] { (void)Tensor::ones(2, 2).to(gpu_device(2)); });
  check_fails(Errc::device, {"one device"}, [&] { (void)x.add(x.to(gpu_device(0))); });
}

TEST_CASE("process: a GPU that the compiler does not know" * doctest::skip()) {
  const FakeGpu fake;
  setenv("FAKE_GPU_ARCH", "50", 1);
  if (gpu_device().type == DeviceType::hip) return;
  check_absent("NVRTC 13.0 does not support sm_50; pip install nvidia-cuda-nvrtc-cu12");
}

TEST_CASE("process: a driver that does not name the architecture" * doctest::skip()) {
  FakeGpu fake;
  if (gpu_device().type == DeviceType::cuda) return;
  const std::string newer = "hipGetDevicePropertiesR0600:1";  // ROCm 5 has the older one alone
  fake.fail(newer);
  check_absent("does not name the GPU's architecture");
  setenv("FAKE_GPU_ARCH", "gfx906:sramecc+:xnack-", 1);
  CHECK(describe_device(gpu_device()).arch == "gfx906");
}

TEST_CASE("process: a GPU newer than the compiler" * doctest::skip()) {
  const FakeGpu fake;
  setenv("FAKE_GPU_ARCH", "120", 1);
  CHECK(doubled(Tensor::ones(2, 3).to(gpu_device())) == std::vector<float>(6, 2));
}

TEST_CASE("process: native kernels are turned off" * doctest::skip()) {
  const FakeGpu fake;
  const RankProblem problem{RankKind::topk, 1, 4, 2};
  const DeviceCaps before = describe_device(gpu_device());
  const bool is_native = plan(problem, before)->algorithm == RankAlgorithm::warp_rounds;
  CHECK(is_native == (gpu_device().type == DeviceType::cuda));
  const auto stored = std::make_shared<const RankPlan>(
      replace(plan(problem, before), before, {.algorithm = RankAlgorithm::tile_sort}));
  setenv("SPIRALTORCH_NATIVE_KERNELS", "0", 1);
  CHECK((*plan_for(problem, vendor().device))->algorithm == RankAlgorithm::tile_sort);
  CHECK(tuning_path(describe_device(gpu_device())) == tuning_path(before));
  const Tensor x = Tensor(1, 4, {3, 9, 1, 5}).to(gpu_device());
  CHECK(rank(stored, x).values.to(DeviceId{}).data() == std::vector<float>{9, 5});
}

TEST_CASE("process: memory runs out" * doctest::skip()) {
  const FakeGpu fake;
  setenv("FAKE_GPU_MEMORY", "100000000", 1);
  const Tensor x = Tensor::ones(3000, 5000).to(gpu_device());
  check_fails(Errc::out_of_memory, {vendor().device, "60000000", "OutOfMemory"}, [] {
    try {
      (void)Tensor::ones(3000, 5000).to(gpu_device());
    } catch (const Error& e) {  // both vendors' names for it
      std::string what = e.what();
      const auto at = what.find("OUT_OF_MEMORY");
      if (at != std::string::npos) what.replace(at, 13, "OutOfMemory");
      throw Error(e.code(), what);
    }
  });
  check_fails(Errc::out_of_memory, {"largest buffer"},
              [] { (void)Tensor::ones(5001, 5000).to(gpu_device()); });
  CHECK(x.sum().item() == 15e6F);
  {
    const Tensor small = Tensor::ones(1000, 5000).to(gpu_device());
  }
  CHECK(Tensor::ones(1300, 5000).to(gpu_device()).sum().item() ==
        6.5e6F);  // unused memory made room
  CHECK(last_error_of_hip() == 0);
}

TEST_CASE("process: a kernel that does not compile" * doctest::skip()) {
  FakeGpu fake;
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  fake.fail("nvrtcCompileProgram:6,hiprtcCompileProgram:6");
  check_fails(Errc::device, {"[add]", "does not compile", "Fake ", "kernel.cu(7): error"},
              [&] { (void)x.add(x); });
  CHECK(x.to(DeviceId{}).data() == std::vector<float>(6, 1));
  fake.fail("");
  CHECK(doubled(x) == std::vector<float>(6, 2));  // compiled anew
}

TEST_CASE("process: a call that fails once" * doctest::skip()) {
  FakeGpu fake;
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  CHECK(doubled(x) == std::vector<float>(6, 2));
  fake.fail("cuLaunchKernel:1,hipModuleLaunchKernel:1");
  check_fails(Errc::device, {"[add]", "LaunchKernel", "(1)"}, [&] { (void)x.add(x); });
  fake.fail("");
  CHECK(doubled(x) == std::vector<float>(6, 2));
}

TEST_CASE("process: a GPU that is full when it is opened" * doctest::skip()) {
  FakeGpu fake;
  fake.fail("cuDevicePrimaryCtxRetain:2,hipSetDevice:2");
  check_fails(Errc::out_of_memory, {"(2)"}, [] { (void)Tensor::ones(2, 3).to(gpu_device()); });
  fake.fail("");
  CHECK(doubled(Tensor::ones(2, 3).to(gpu_device())) == std::vector<float>(6, 2));
}

TEST_CASE("process: a thread that cannot use the GPU" * doctest::skip()) {
  FakeGpu fake;
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  fake.fail("cuCtxPushCurrent_v2:3,hipSetDevice:3");
  check_fails(Errc::device, {"[allocate]", "(3)"}, [&] { (void)x.add(x); });
  CHECK(last_error_of_hip() == 0);
  fake.fail("");
  CHECK(doubled(x) == std::vector<float>(6, 2));
}

TEST_CASE("process: a kernel that cannot be loaded" * doctest::skip()) {
  FakeGpu fake;
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  fake.fail("cuModuleLoadData:2,hipModuleLoadData:2");
  check_fails(Errc::out_of_memory, {"[add]", "ModuleLoadData"}, [&] { (void)x.add(x); });
  fake.fail("cuModuleGetFunction:500,hipModuleGetFunction:500");
  check_fails(Errc::device, {"[add]", "ModuleGetFunction"}, [&] { (void)x.add(x); });
  CHECK(last_error_of_hip() == 0);
  fake.fail("cuModuleLoadData:700,hipModuleLoadData:700");  // an earlier kernel's fault
  check_fails(Errc::device, {"[add]", "has failed", "(700)"}, [&] { (void)x.add(x); });
}

TEST_CASE("process: a lost device" * doctest::skip()) {
  FakeGpu fake;
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  fake.fail("cuLaunchKernel:719,hipModuleLaunchKernel:719");
  const std::vector<std::string> parts{"has failed", "LaunchKernel", "(719)",
                                       "restart the process"};
  check_fails(Errc::device, parts, [&] { (void)x.add(x); });
  fake.fail("");
  check_fails(Errc::device, parts, [&] { (void)x.to(DeviceId{}); });
  try {
    (void)x.add(x);
    FAIL("a failed device ran a kernel");
  } catch (const DeviceError& e) {
    REQUIRE(e.driver() != nullptr);
    CHECK(e.driver()->status == 719);
    CHECK(e.driver()->device == gpu_device());
    CHECK(e.driver()->call.ends_with("LaunchKernel"));
  }
  CHECK(Tensor::ones(2, 3).sum().item() == 6);  // the CPU goes on
}

TEST_CASE("process: a child of one that looked for GPUs" * doctest::skip()) {
  const FakeGpu fake;
  CHECK(describe_device(vendor().device).available);
  const pid_t child = fork();
  if (child == 0) {
    const DeviceCaps caps = describe_device(vendor().device);
    const bool reported = !caps.available && caps.error.find("forked") != std::string::npos;
    set_warning_handler([](std::string_view) {});
    _exit(reported && resolve_device("test", vendor().device).is_cpu() ? 0 : 1);
  }
  int status = -1;
  waitpid(child, &status, 0);
  CHECK(status == 0);
  CHECK(doubled(Tensor::ones(2, 3).to(gpu_device())) == std::vector<float>(6, 2));
}

TEST_CASE("process: a forked child" * doctest::skip()) {
  const FakeGpu fake;
  const Tensor x = Tensor::ones(2, 3).to(gpu_device());
  const pid_t child = fork();
  if (child == 0) {
    try {
      (void)x.add(x);
    } catch (const Error& e) {
      const bool reported = std::string(e.what()).find("forked process") != std::string::npos;
      _exit(reported && Tensor::ones(2, 3).sum().item() == 6 ? 0 : 1);
    }
    _exit(2);
  }
  int status = -1;
  waitpid(child, &status, 0);
  CHECK(status == 0);
  CHECK(doubled(x) == std::vector<float>(6, 2));
}
