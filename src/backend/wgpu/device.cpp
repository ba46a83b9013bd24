#include "backend/wgpu/device.hpp"

#include <algorithm>
#include <exception>
#include <functional>
#include <utility>

#include "backend/gpu/shader_text.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"
#include "base/per_process.hpp"
#include "base/safetensors.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/process.hpp"

namespace spiraltorch::wgpu {
namespace {

constexpr WGPUBufferUsage kStorage =
    WGPUBufferUsage_Storage | WGPUBufferUsage_CopySrc | WGPUBufferUsage_CopyDst;
const Shader kSubgroupSize{"subgroup_size", {gpu::wgsl::subgroup_size}};

// Writes a shader's source into the folder that SPIRALTORCH_WGPU_SOURCES names, for other
// compilers.
void keep_source(std::string_view name, const std::string& code) {
  const std::string folder = system::variable("SPIRALTORCH_WGPU_SOURCES").value_or("");
  if (folder.empty()) return;
  const std::size_t hash = std::hash<std::string>()(code);
  write_file("SPIRALTORCH_WGPU_SOURCES", text(folder, '/', name, '-', hash, ".wgsl"),
             [&code](const PutBytes& put) { put(std::as_bytes(std::span(code))); });
}

std::string named(int index) { return to_text(DeviceId{DeviceType::wgpu, index}); }

struct OpenDevices {
  ForkMutex mutex;
  std::unordered_map<int, std::unique_ptr<Device>> devices;
};

// Never closed: buffers may be released by destructors that run last.
OpenDevices& open_devices() {
  static auto& all = *new OpenDevices;
  return all;
}

const Adapter& adapter_at(int index, std::string_view op) {
  std::string reason;
  const std::vector<Adapter>& all = adapters(reason);
  if (index < static_cast<int>(all.size())) return all[static_cast<std::size_t>(index)];
  if (reason.empty()) reason = text(all.size(), " present");
  fail(Errc::device, op,
       text("device: got ", named(index), " (", reason, "), expected a WebGPU adapter"));
}

}  // namespace

bool checked_shaders() {
  static const bool checked = system::variable("SPIRALTORCH_WGPU_CHECKED") == "1";
  return checked;
}

Device& Device::opened(int index) noexcept {
  const std::lock_guard lock(open_devices().mutex);
  return *open_devices().devices[index];
}

Device& Device::get(int index, std::string_view op) {
  Device& device = find(index, op);
  device.health_.check(op, index);
  return device;
}

Device& Device::find(int index, std::string_view op) {
  Device* device = nullptr;
  {
    const std::lock_guard lock(open_devices().mutex);
    auto& slot = open_devices().devices[index];
    if (slot == nullptr) {
      slot = std::unique_ptr<Device>(new Device(index, adapter_at(index, op)));
    }
    device = slot.get();
  }
  if (device->process_ != system::process_id()) {
    fail(Errc::device, op,
         text("device: got ", named(index),
              " in a forked process, expected the one that opened it"));
  }
  if (device->health_.lost()) device->health_.check(op, index);
  device->prepare();
  return *device;
}

Device::Device(int index, const Adapter& adapter)
    : index_(index), adapter_(adapter), process_(system::process_id()) {
  open();
  const WGPULimits& l = adapter.limits;
  limits_.max_workgroup = l.maxComputeInvocationsPerWorkgroup;
  limits_.shared_bytes = l.maxComputeWorkgroupStorageSize;
  limits_.binding_bytes = l.maxStorageBufferBindingSize / 256 * 256;
  limits_.buffer_bytes = l.maxBufferSize / 256 * 256;
  limits_.max_groups = l.maxComputeWorkgroupsPerDimension;
  memory_ = std::make_unique<gpu::Pool>(
      [this](std::uint64_t bytes, std::string& reason) {
        return stream_->create_buffer(bytes, kStorage, reason);
      },
      limits_.buffer_bytes);
  stream_ = std::make_unique<Stream>(handle_, health_, index_);
}

// Not in the constructor: from here on the driver may call back, so the object must stay.
void Device::prepare() {
  const std::lock_guard lock(mutex_);
  if (prepared_) return;
  if (adapter_.subgroups) measure_subgroup();
  start_feeder();
  prepared_ = true;
}

void Device::start_feeder() {
  // The feeder never waits for a call of the program, and leaves its failures to the next.
  const auto between_calls = [this](auto work) {
    return [this, work] {
      const std::unique_lock lock(mutex_, std::try_to_lock);
      try {
        if (lock.owns_lock()) work();
      } catch (...) {
        health_.defer(std::current_exception());
      }
    };
  };
  const auto look = [this] {
    if (!stream_->feed()) feeder_.rest();
  };
  // A software adapter computes with libraries that the end of the process takes apart.
  const auto at_exit = [this] {
    if (adapter_.type == WGPUAdapterType_CPU && !health_.lost()) stream_->drain();
  };
  feeder_.start(between_calls(look), between_calls(at_exit));
}

void Device::open() {
  WGPUDeviceDescriptor descriptor = WGPU_DEVICE_DESCRIPTOR_INIT;
  descriptor.label = view("spiraltorch");
  const WGPUFeatureName subgroup = kFeatureSubgroup;
  descriptor.requiredFeatures = &subgroup;
  descriptor.requiredFeatureCount = adapter_.subgroups ? 1 : 0;
  descriptor.requiredLimits = &adapter_.limits;  // everything the adapter has
  descriptor.deviceLostCallbackInfo.mode = WGPUCallbackMode_AllowSpontaneous;
  descriptor.deviceLostCallbackInfo.userdata1 = &health_;
  descriptor.deviceLostCallbackInfo.callback = [](WGPUDevice const*, WGPUDeviceLostReason reason,
                                                  WGPUStringView message, void* health, void*) {
    static_cast<Health*>(health)->report_loss(
        {.message = to_string(message), .answer = answer(reason)});
  };
  descriptor.uncapturedErrorCallbackInfo.userdata1 = &health_;
  descriptor.uncapturedErrorCallbackInfo.callback = [](WGPUDevice const*, WGPUErrorType type,
                                                       WGPUStringView message, void* health,
                                                       void*) {
    static_cast<Health*>(health)->report({.message = to_string(message), .answer = answer(type)});
  };
  struct Opened {
    WGPUDevice device = nullptr;
    Fault fault;
  } opened;
  WGPURequestDeviceCallbackInfo info = WGPU_REQUEST_DEVICE_CALLBACK_INFO_INIT;
  info.mode = WGPUCallbackMode_AllowSpontaneous;
  info.userdata1 = &opened;
  info.callback = [](WGPURequestDeviceStatus status, WGPUDevice device, WGPUStringView message,
                     void* to, void*) {
    *static_cast<Opened*>(to) = {device,
                                 {to_string(message), "wgpuAdapterRequestDevice", answer(status)}};
  };
  api().AdapterRequestDevice(adapter_.handle, &descriptor, info);  // calls back before it returns
  if (opened.device == nullptr) {
    fail_device("wgpu",
                text("device ", named(index_), " (", adapter_.name,
                     ") cannot be opened: ", opened.fault.message),
                opened.fault.driver(index_));
  }
  handle_ = opened.device;
}

// Adapters may report no subgroup sizes: a kernel tells the one in use.
void Device::measure_subgroup() {
  const gpu::Scratch out(*this, 4);
  const Binding binding{&out.block(), 0, 4};
  dispatch(kSubgroupSize, {}, {&binding, 1}, {}, 1);
  std::uint32_t size = 0;
  download(out.block(), 0, &size, 4);
  limits_.subgroup_min = std::max<std::uint32_t>(1, size);
  limits_.subgroups = size >= 4;  // WGSL's smallest; kernels count on it
}

WGPUComputePipeline Device::pipeline(const Shader& shader, std::span<const Constant> constants,
                                     std::size_t bindings) {
  const gpu::KernelKey key(shader, constants);
  const auto found = pipelines_.find(key);
  if (found != pipelines_.end()) return found->second;
  WGPUComputePipeline made = compile(shader, constants, bindings);
  pipelines_.emplace(key, made);
  return made;
}

WGPUComputePipeline Device::compile(const Shader& shader, std::span<const Constant> constants,
                                    std::size_t bindings) {
  const std::string code = gpu::shader_text(shader.parts, constants);
  keep_source(shader.name, code);
  WGPUShaderSourceWGSL source = WGPU_SHADER_SOURCE_WGSL_INIT;
  source.code = view(code);
  WGPUShaderModuleDescriptor module = WGPU_SHADER_MODULE_DESCRIPTOR_INIT;
  module.label = view(shader.name);
  module.nextInChain = &source.chain;
  WGPUComputePipelineDescriptor descriptor = WGPU_COMPUTE_PIPELINE_DESCRIPTOR_INIT;
  descriptor.label = view(shader.name);
  descriptor.layout = stream_->layout(bindings);
  descriptor.compute.entryPoint = view("main");
  WGPUComputePipeline made = nullptr;
  Fault fault = catch_errors(handle_, "wgpuDeviceCreateShaderModule", [&] {
    descriptor.compute.module = checked_shaders()
                                    ? api().DeviceCreateShaderModule(handle_, &module)
                                    : api().DeviceCreateShaderModuleTrusted(handle_, &module, 0);
  });
  if (fault.message.empty() && descriptor.compute.module != nullptr) {
    fault = catch_errors(handle_, "wgpuDeviceCreateComputePipeline",
                         [&] { made = api().DeviceCreateComputePipeline(handle_, &descriptor); });
  }
  if (descriptor.compute.module != nullptr) api().ShaderModuleRelease(descriptor.compute.module);
  const Fault reported = health_.take();  // a driver's own failure passes the scopes
  if (fault.message.empty()) fault = {reported.message, fault.call, reported.answer};
  if (fault.message.empty() && made != nullptr && !health_.lost()) return made;
  if (made != nullptr) api().ComputePipelineRelease(made);
  stream_->confirm(shader.name, fault.call);  // a loss outweighs the message
  if (fault.message.empty()) fault.message = "no reason given";
  fail_device(
      shader.name,
      text("kernel does not compile on ", named(index_), " (", adapter_.name, "): ", fault.message),
      fault.driver(index_));
}

void Device::shed(std::uint64_t most) {
  std::vector<WGPUBuffer> gone;
  for (void* memory : memory_->shed(most, stream_->ended())) {
    gone.push_back(static_cast<WGPUBuffer>(memory));
  }
  if (gone.empty()) return;
  stream_->forget_groups(gone);
  for (WGPUBuffer buffer : gone) {
    api().BufferDestroy(buffer);
    api().BufferRelease(buffer);
  }
}

void Device::make_room(std::string_view op) {
  stream_->confirm(op);
  stream_->expect_scarcity();
  empty_pool();
}

void Device::empty_pool() {
  stream_->wait();
  if (inbox_ != nullptr) memory_->release(std::exchange(inbox_, nullptr));
  shed(0);
}

void Device::free_unused() {
  const std::lock_guard lock(mutex_);
  empty_pool();
  stream_->drop_staging();
}

Block* Device::allocate(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  const auto refuse = [&](const std::string& reason) {
    fail(Errc::out_of_memory, "allocate",
         text("bytes on ", named(index_), ": got ", bytes, ", expected ", reason));
  };
  if (bytes > limits_.buffer_bytes) {
    refuse(text("at most ", limits_.buffer_bytes, ", the adapter's largest buffer"));
  }
  std::string reason;
  const std::uint64_t held = memory_->held();
  Block* block = memory_->allocate(bytes, reason);
  if (block == nullptr) {
    make_room("allocate");
    block = memory_->allocate(bytes, reason);
  } else if (memory_->held() > held && memory_->held() > memory_->allowed()) {
    shed(memory_->allowed());
  }
  if (block != nullptr) return block;
  stream_->confirm("allocate");
  refuse(text("less than what is free (", reason, ')'));
  return nullptr;
}

void Device::release(Block* block) noexcept {
  if (process_ != system::process_id()) return;
  const std::lock_guard lock(mutex_);
  memory_->release(block);
}

// Runs `attempt`, which is false without memory to copy through, again with the pool's.
template <class Attempt>
void Device::copy_through(std::string_view op, std::uint64_t bytes, Attempt&& attempt) {
  const std::lock_guard lock(mutex_);
  std::string reason;
  if (attempt(reason)) return;
  make_room(op);
  if (attempt(reason)) return;
  stream_->confirm(op);
  fail(Errc::out_of_memory, op,
       text("bytes on ", named(index_), ": got ", bytes, ", expected memory to copy them through (",
            reason, ')'));
}

// A small write to a block that recorded work uses travels with that work, and one dispatch copies
// it in its turn. A copy command would end the pass, which costs as much as a submission.
bool Device::write_in_order(Block& to, std::uint64_t offset, const void* from,
                            std::uint64_t bytes) {
  constexpr std::uint64_t kInboxBytes = std::uint64_t{256} << 10U;
  const bool is_small = bytes <= std::min(kInboxBytes, limits_.binding_bytes / 4);
  if (!stream_->uses(to) || !is_small || offset % 4 != 0 || bytes % 4 != 0) return false;
  if (inbox_ == nullptr) {
    std::string ignored;
    inbox_ = memory_->allocate(kInboxBytes, ignored);
    if (inbox_ == nullptr || stream_->uses(*inbox_)) return false;  // until the next batch
  }
  const auto place = stream_->carry(*inbox_, from, bytes);
  if (place) gpu::copy_block(*this, *inbox_, *place, to, offset, bytes);
  return place.has_value();
}

void Device::upload(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes) {
  copy_through("upload", bytes, [&](std::string& reason) {
    return write_in_order(to, offset, from, bytes) ||
           stream_->upload(to, offset, from, bytes, reason);
  });
}

void Device::download(const Block& from, std::uint64_t offset, void* to, std::uint64_t bytes) {
  copy_through("download", bytes, [&](std::string& reason) {
    if (!stream_->reserve_staging(bytes, reason)) return false;
    feeder_.rest();
    stream_->download(from, offset, to, bytes);
    return true;
  });
}

void Device::synchronize() {
  const std::lock_guard lock(mutex_);
  feeder_.rest();
  stream_->wait();
}

void Device::dispatch(const Shader& shader, std::span<const Constant> constants,
                      std::span<const Binding> bindings, std::span<const std::byte> params,
                      std::uint64_t workgroups) {
  if (workgroups == 0) return;
  const std::lock_guard lock(mutex_);
  const std::size_t known = pipelines_.size();
  stream_->dispatch(shader.name, pipeline(shader, constants, bindings.size()), bindings, params,
                    gpu::spread(workgroups, limits_.max_groups));
  // A software adapter compiles a kernel as it first runs it, and crashes if the process ends
  // meanwhile: its compiler's objects may be destroyed before any handler of ours runs.
  if (adapter_.type == WGPUAdapterType_CPU && pipelines_.size() > known) return synchronize();
  feeder_.wake();
}

}  // namespace spiraltorch::wgpu
