// What the whole back end counts on: that the library's own end of the process can be survived.
#include "backend/wgpu/survive.hpp"

#include <thread>

#include "backend/wgpu/device.hpp"
#include "conformance.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/tensor/tensor.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

// A queue of a device that is gone.
WGPUQueue lost_queue(WGPUAdapter adapter) {
  static const Library library = open_library("libwgpu_native");
  const auto destroy = library.function<void (*)(WGPUDevice)>("wgpuDeviceDestroy");
  REQUIRE((destroy != nullptr));
  WGPUDevice device = nullptr;
  WGPURequestDeviceCallbackInfo info = WGPU_REQUEST_DEVICE_CALLBACK_INFO_INIT;
  info.mode = WGPUCallbackMode_AllowSpontaneous;
  info.userdata1 = &device;
  info.callback = [](WGPURequestDeviceStatus, WGPUDevice made, WGPUStringView, void* to, void*) {
    *static_cast<WGPUDevice*>(to) = made;
  };
  wgpu::api().AdapterRequestDevice(adapter, nullptr, info);
  REQUIRE((device != nullptr));
  WGPUQueue queue = wgpu::api().DeviceGetQueue(device);
  destroy(device);
  return queue;
}

bool submits(WGPUQueue queue) {
  return wgpu::survives([&] { wgpu::api().QueueSubmitForIndex(queue, 0, nullptr); });
}

}  // namespace

TEST_CASE("a submission to a lost device is survived, again and again") {
  if (!adapter_here() || kGpu.type != DeviceType::wgpu) return;
  WGPUQueue queue = lost_queue(wgpu::Device::get(0, "test").adapter().handle);
  for (int i = 0; i < 3; ++i) CHECK(!submits(queue));
  std::thread([&] { CHECK(!submits(queue)); }).join();
  const Tensor x = Tensor::ones(3, 4).to(kGpu);  // on a device that is well
  CHECK(x.add(x).to(kCpu).data() == std::vector<float>(12, 2));
}
