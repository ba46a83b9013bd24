// Failures of an opened device. Every test has a device of its own, on a fake adapter.
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <csignal>
#include <functional>
#include <thread>

#include "backend/wgpu/survive.hpp"
#include "fake_device.hpp"
#include "spiraltorch/runtime/probe.hpp"

using namespace spiraltorch;
using namespace fake_wgpu;

namespace {

constexpr const char* kModule = "DeviceCreateShaderModuleTrusted";
const Words kWords{1, 2, 3, 4, 5};

Words ones(std::size_t count) { return Words(count, std::bit_cast<std::uint32_t>(1.0F)); }

// What the driver said of the failure that `f` meets.
template <class F>
DriverFailure driver_said(F&& f) {
  try {
    f();
  } catch (const DeviceError& e) {
    REQUIRE(e.driver() != nullptr);
    return *e.driver();
  }
  FAIL("nothing thrown");
  return {};
}

}  // namespace

TEST_CASE_FIXTURE(FakeDevice, "a device that cannot be opened") {
  fail("AdapterRequestDevice", 1, "validation", "the driver is asleep");
  check_fails(Errc::device, {name(), "Fake GPU", "cannot be opened", "the driver is asleep"},
              [&] { (void)room(4); });
  CHECK(get(*put(kWords)) == kWords);  // a failure is tried anew
}

TEST_CASE_FIXTURE(FakeDevice,
                  "a device that cannot be opened, or is lost, is described by its template") {
  fail("AdapterRequestDevice", 1, "validation", "the driver is asleep");
  DeviceCaps caps = describe_device(id);
  CHECK(!caps.available);
  CHECK(!caps.queried);
  CHECK(contains(caps.error, "the driver is asleep"));
  CHECK(caps.max_workgroup == template_caps(id).max_workgroup);
  CHECK(describe_device(id).available);
  error("pending");
  caps = describe_device(id);
  CHECK(caps.available);
  CHECK(caps.error.empty());
  check_fails(Errc::device, {"pending"}, [&] { synchronize(); });  // describing has left it
  lose("unplugged");
  check_fails(Errc::device, {"unplugged"}, [&] {
    (void)put(kWords);
    synchronize();
  });
  caps = describe_device(id);
  CHECK(!caps.available);
  CHECK(contains(caps.error, "unplugged"));
}

TEST_CASE_FIXTURE(FakeDevice, "a device whose first kernel fails is not opened") {
  fail(kModule, 1, "validation", "no such builtin");
  check_fails(Errc::device, {name(), "subgroup_size", "no such builtin"}, [&] { (void)room(4); });
  CHECK(get(*put(kWords)) == kWords);
  error("late");  // to the device that is open now
  check_fails(Errc::device, {"late"}, [&] { synchronize(); });
}

TEST_CASE_FIXTURE(FakeDevice, "a shader that does not compile") {
  const auto buffer = put(kWords);
  const auto other = put(kWords);
  const int before = submissions();
  fail(kModule, 1, "validation", "error: unknown identifier 'x' at 3:7");
  check_fails(Errc::device,
              {"[fill]", "does not compile", name(), "Fake GPU", "unknown identifier 'x' at 3:7"},
              [&] { fill(*buffer, 1.0); });
  fail("DeviceCreateComputePipeline", 1, "validation", "too many registers");
  check_fails(Errc::device, {"[exp]", "does not compile", "too many registers"},
              [&] { unary(OpId::exp, *buffer, *other); });
  CHECK(get(*buffer) == kWords);
  CHECK(get(*other) == kWords);
  for (int i = before; i < submissions(); ++i) CHECK(submission(i) == "");
  fill(*buffer, 1.0);  // compiled anew
  unary(OpId::exp, *buffer, *other);
  CHECK(get(*buffer) == ones(5));
}

TEST_CASE_FIXTURE(FakeDevice, "a shader module or pipeline that is not made at all") {
  const auto buffer = put(kWords);
  fail(kModule, 1, "null", "");
  check_fails(Errc::device, {"[fill]", "does not compile", "no reason given"},
              [&] { fill(*buffer, 1.0); });
  fail("DeviceCreateComputePipeline", 1, "null", "");
  check_fails(Errc::device, {"[fill]", "does not compile"}, [&] { fill(*buffer, 1.0); });
  fail("DeviceCreateComputePipeline", 1, "uncaptured", "the driver's compiler crashed");
  check_fails(Errc::device, {"[fill]", "does not compile", "compiler crashed"},
              [&] { fill(*buffer, 1.0); });
  fill(*buffer, 1.0);
  CHECK(get(*buffer) == ones(5));
}

TEST_CASE_FIXTURE(FakeDevice,
                  "commands that are refused name their kernels, and are not submitted") {
  const auto buffer = put(kWords);
  const auto other = put(kWords);
  fill(*buffer, 1.0);
  unary(OpId::exp, *buffer, *other);
  const int before = uses("QueueSubmitForIndex");
  fail("CommandEncoderFinish", 1, "validation", "usage conflict");
  check_fails(Errc::device, {name(), "usage conflict", "fill, exp"}, [&] { synchronize(); });
  CHECK(uses("QueueSubmitForIndex") == before);
  CHECK(get(*buffer) == kWords);
  synchronize();
  fail("CommandEncoderFinish", 1, "memory", "no command memory");
  fill(*buffer, 2.0);
  check_fails(Errc::device, {"no command memory", "fill"}, [&] { (void)get(*buffer); });
  CHECK(get(*buffer) == kWords);
  for (int i = 1; i < 128; ++i) unary(OpId::exp, *other, *other);
  fail("CommandEncoderFinish", 1, "validation", "full batch");
  check_fails(Errc::device, {"full batch", "exp, exp"}, [&] { fill(*buffer, 2.0); });
  CHECK(get(*buffer) == kWords);
}

// The library ends the process here: it panics, which may not cross C.
TEST_CASE_FIXTURE(FakeDevice, "a submission over which the library breaks off") {
  const auto buffer = put(kWords);
  const Words many(100000, 7);
  const auto large = put(many);
  for (int i = 0; i < 20; ++i) {  // more than may be in flight
    fill(*large, 1.0);
    if (i % 8 == 3) fail("QueueSubmitForIndex", 1, "validation", "refused");
    const auto write = [&] { upload(*large, 0, many.data(), large->bytes()); };  // submits its uses
    i % 8 == 3 ? check_fails(Errc::device, {name(), "broke off", "stderr", "fill"}, write)
               : write();
  }
  synchronize();
  fail("DevicePoll", 1, "validation", "refused");
  fill(*buffer, 1.0);
  check_fails(Errc::device, {name(), "broke off"}, [&] { synchronize(); });
  CHECK(get(*buffer) == ones(5));
}

TEST_CASE_FIXTURE(FakeDevice, "several threads survive the library's end at once") {
  const FakeDevice devices[4];
  std::vector<std::thread> threads;
  std::atomic<int> survived{0};
  for (const FakeDevice& device : devices) {
    const auto buffer = std::shared_ptr<Buffer>(device.put(kWords));
    device.lose("unplugged");
    threads.emplace_back([buffer, &survived] {
      try {
        fill(*buffer, 1.0);
        (void)get(*buffer);
      } catch (const Error& e) {
        survived += e.code() == Errc::device && contains(e.what(), "unplugged") ? 1 : 0;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(survived == 4);
}

// What else calls abort() ends the process as ever: in a child.
TEST_CASE_FIXTURE(FakeDevice, "an abort that is not the library's is none to survive") {
  for (const bool inside : {false, true}) {
    const pid_t child = fork();
    REQUIRE(child >= 0);
    if (child == 0) {
      std::signal(SIGABRT, SIG_DFL);  // not doctest's
      if (!inside) std::abort();
      (void)wgpu::survives([] { std::abort(); });
      _exit(0);
    }
    int status = 0;
    REQUIRE(waitpid(child, &status, 0) == child);
    REQUIRE(WIFSIGNALED(status));
    CHECK(WTERMSIG(status) == SIGABRT);
  }
}

TEST_CASE_FIXTURE(FakeDevice, "a bind group that is refused") {
  const auto buffer = put(kWords);
  fail("DeviceCreateBindGroup", 1, "validation", "too large a binding");
  check_fails(Errc::device, {name(), "too large a binding"}, [&] { fill(*buffer, 1.0); });
  fail("DeviceCreateBindGroup", 1, "null", "");
  check_fails(Errc::device, {name()}, [&] { fill(*buffer, 1.0); });
  CHECK(get(*buffer) == kWords);
  fill(*buffer, 1.0);
  CHECK(get(*buffer) == ones(5));
}

TEST_CASE_FIXTURE(FakeDevice, "a device lost in mid-run") {
  const auto host = Buffer::allocate(DeviceId{}, 20);
  upload(*host, 0, kWords.data(), 20);
  auto buffer = put(kWords);
  fill(*buffer, 1.0);
  fail("QueueSubmitForIndex", 1, "lost", "the driver was reset");
  Words out(5, 9);
  const std::vector<std::string> reason{name(), "is lost", "the driver was reset"};
  check_fails(Errc::device, reason, [&] { download(*buffer, 0, out.data(), 20); });
  CHECK(out == Words(5, 9));
  const int calls = uses("DevicePoll") + uses("QueueWriteBuffer") + uses("DeviceCreateBuffer");
  check_fails(Errc::device, reason, [&] { (void)room(4); });
  check_fails(Errc::device, reason, [&] { upload(*buffer, 0, kWords.data(), 20); });
  check_fails(Errc::device, reason, [&] { download(*buffer, 0, out.data(), 20); });
  check_fails(Errc::device, reason, [&] { fill(*buffer, 1.0); });
  check_fails(Errc::device, reason, [&] { copy_bytes(*buffer, 0, *buffer, 0, 4); });
  check_fails(Errc::device, reason, [&] { synchronize(); });
  check_fails(Errc::device, reason, [&] { free_unused_memory(id); });
  CHECK(uses("DevicePoll") + uses("QueueWriteBuffer") + uses("DeviceCreateBuffer") == calls);
  CHECK(get(*host) == kWords);
  buffer.reset();  // nothing happens
  const FakeDevice another;
  CHECK(get(*another.put(kWords)) == kWords);  // others go on
}

TEST_CASE_FIXTURE(FakeDevice, "a device lost while it is opened") {
  fail("QueueSubmitForIndex", 1, "lost", "gone at once");
  for (int i = 0; i < 2; ++i) {
    check_fails(Errc::device, {name(), "is lost", "gone at once"}, [&] { (void)room(4); });
  }
}

// The library tells of a loss late: each call has to find it by itself, and none may submit.
TEST_CASE("a device lost between calls") {
  const std::vector<std::function<void(const FakeDevice&, Buffer&)>> calls{
      [](const FakeDevice&, Buffer& b) { FakeDevice::fill(b, 1.0); },
      [](const FakeDevice&, Buffer& b) { (void)FakeDevice::get(b); },
      [](const FakeDevice&, Buffer& b) { upload(b, 0, kWords.data(), 20); },
      [](const FakeDevice& d, Buffer&) { (void)d.put(Words(std::size_t{2} << 20U)); },
      [](const FakeDevice& d, Buffer&) { (void)d.room(std::size_t{3} << 20U); },
  };
  for (const bool recorded : {false, true}) {
    for (const auto& call : calls) {
      const FakeDevice device;
      const auto buffer = device.put(kWords);
      device.synchronize();
      if (recorded) FakeDevice::fill(*buffer, 2.0);
      const int before = FakeDevice::uses("QueueSubmitForIndex");
      device.lose("");
      const auto twice = [&] {
        call(device, *buffer);
        device.synchronize();  // the first may only have recorded
      };
      for (int i = 0; i < 2; ++i) check_fails(Errc::device, {"is lost", "no reason given"}, twice);
      CHECK(FakeDevice::uses("QueueSubmitForIndex") == before);
    }
  }
}

TEST_CASE_FIXTURE(FakeDevice, "a device lost while the host waits") {
  const auto buffer = put(kWords);
  fail("DevicePoll", 2, "lost", "fell off the bus");
  check_fails(Errc::device, {"is lost", "fell off the bus"}, [&] { (void)get(*buffer); });
  const FakeDevice another;
  const auto next = another.put(kWords);
  fail("BufferMapAsync", 1, "lost", "fell off, too");
  check_fails(Errc::device, {"is lost", "fell off, too"}, [&] { (void)get(*next); });
}

TEST_CASE_FIXTURE(FakeDevice, "a device lost while it compiles or allocates") {
  const auto buffer = put(kWords);
  fail(kModule, 1, "lost", "hung");
  check_fails(Errc::device, {"is lost", "hung"}, [&] { fill(*buffer, 1.0); });
  const FakeDevice another;
  (void)another.room(4);
  fail("DeviceCreateBuffer", 1, "lost", "hung too");
  check_fails(Errc::device, {"is lost", "hung too"}, [&] { (void)another.room(2 << 20); });
}

TEST_CASE_FIXTURE(FakeDevice, "a map that fails, or is never answered") {
  const auto buffer = put(kWords);
  fail("BufferMapAsync", 1, "validation", "mapped already");
  check_fails(Errc::device, {"[download]", name(), "mapped already"}, [&] { (void)get(*buffer); });
  CHECK(get(*buffer) == kWords);
  fail("BufferMapAsync", 1, "null", "");
  check_fails(Errc::device, {"[download]", "no answer"}, [&] { (void)get(*buffer); });
  CHECK(get(*buffer) == kWords);
  fail("BufferGetConstMappedRange", 1, "null", "");
  check_fails(Errc::device, {"[download]", "empty"}, [&] { (void)get(*buffer); });
  CHECK(get(*buffer) == kWords);
}

TEST_CASE_FIXTURE(FakeDevice, "an error outside of any call is raised once") {
  const auto buffer = put(kWords);
  error("out of descriptors");
  error("a second one");  // the first tells the cause
  check_fails(Errc::device, {name(), "out of descriptors"}, [&] { fill(*buffer, 1.0); });
  fill(*buffer, 1.0);
  CHECK(get(*buffer) == ones(5));
  fail("QueueWriteBuffer", 1, "uncaptured", "write refused");
  check_fails(Errc::device, {"[upload]", "write refused"},
              [&] { upload(*buffer, 0, kWords.data(), 20); });
  fail("DevicePoll", 1, "uncaptured", "found by the poll");
  check_fails(Errc::device, {"found by the poll"}, [&] { synchronize(); });
  synchronize();
  CHECK(get(*buffer) == ones(5));
}

TEST_CASE_FIXTURE(FakeDevice, "an error keeps the library's function and its answer") {
  const auto buffer = put(kWords);
  const auto check = [&](const DriverFailure& said, std::string_view call,
                         std::optional<int> status, std::string_view status_name) {
    CHECK(said.call == call);
    CHECK(said.status == status);
    CHECK(said.status_name == status_name);
    CHECK(said.device == id);
  };
  const auto read = [&] { (void)get(*buffer); };
  fail(kModule, 1, "validation", "unknown identifier");
  check(driver_said([&] { fill(*buffer, 1.0); }), "wgpuDeviceCreateShaderModule", 2,
        "WGPUErrorType_Validation");
  fail("DeviceCreateComputePipeline", 1, "uncaptured", "crashed");
  check(driver_said([&] { fill(*buffer, 1.0); }), "wgpuDeviceCreateComputePipeline", 2,
        "WGPUErrorType_Validation");
  fill(*buffer, 1.0);
  fail("CommandEncoderFinish", 1, "memory", "no command memory");
  check(driver_said(read), "wgpuCommandEncoderFinish", 3, "WGPUErrorType_OutOfMemory");
  fail("BufferMapAsync", 1, "validation", "mapped already");
  check(driver_said(read), "wgpuBufferMapAsync", 2, "WGPUErrorType_Validation");
  fail("DevicePoll", 1, "validation", "refused");
  check(driver_said([&] { synchronize(); }), "wgpuDevicePoll", {}, "");
  lose("unplugged");
  check(driver_said(read), "", 1, "WGPUDeviceLostReason_Unknown");
}

TEST_CASE_FIXTURE(FakeDevice, "an operand over the binding limit") {
  const auto left = put(Words(kBinding / 4 + 4, 3));
  const auto right = put(kWords);
  const auto result = put(Words(kBinding / 4 + 4, 5));
  const std::int64_t rows = kBinding / 4 + 4;
  const KernelOperand in[] = {operand(*left, {rows, 1}), operand(*right, {1, 1})};
  const KernelOperand out[] = {operand(*result, {rows, 1})};
  const std::int64_t flags[] = {0, 0, 0};
  check_fails(Errc::unsupported,
              {"[matmul]", name(), "got " + std::to_string(kBinding + 16) + " bytes",
               "at most " + std::to_string(kBinding)},
              [&] { launch(OpId::matmul, {in, out, {}, flags}); });
  CHECK(get(*left) == Words(kBinding / 4 + 4, 3));
  CHECK(get(*result) == Words(kBinding / 4 + 4, 5));
  fill(*result, 1.0);  // one that is bound piece by piece
  CHECK(get(*result) == ones(kBinding / 4 + 4));
}

TEST_CASE_FIXTURE(FakeDevice, "a forked child") {
  const auto buffer = put(kWords);
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    int refused = 0;
    const auto count = [&](auto&& f) {
      try {
        f();
      } catch (const Error& e) {
        refused += e.code() == Errc::device && contains(e.what(), "forked") ? 1 : 0;
      }
    };
    Words out(5);
    count([&] { (void)room(4); });
    count([&] { download(*buffer, 0, out.data(), 20); });
    count([&] { upload(*buffer, 0, out.data(), 20); });
    count([&] { fill(*buffer, 1.0); });
    count([&] { synchronize(); });
    const_cast<std::shared_ptr<Buffer>&>(buffer).reset();  // releasing is harmless
    _exit(refused);
  }
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == 5);
  CHECK(get(*buffer) == kWords);
}
