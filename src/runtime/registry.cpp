#include <atomic>
#include <cstdlib>
#include <optional>
#include <string>

#include "base/subnormals.hpp"
#include "runtime/cpu_fallback.hpp"
#include "runtime/device_fit.hpp"
#include "runtime/empty_operands.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/runtime/placeholder.hpp"

namespace spiraltorch {
#include "builtin_backends.inc"

namespace {

std::atomic<bool>& strict_slot() {
  static std::atomic<bool> strict{[] {
    const char* value = std::getenv("SPIRALTORCH_STRICT");
    return value != nullptr && std::string_view(value) == "1";
  }()};
  return strict;
}

// Also refuses operands without values.
DeviceId common_device(OpId op, const KernelArgs& args) {
  const KernelOperand* first = nullptr;
  for (const auto operands : {args.in, args.out}) {
    for (const KernelOperand& x : operands) {
      if (detail::is_placeholder(*x.buffer)) {
        detail::refuse_placeholder(op_info(op).name,
                                   text("a parameter of shape ", to_text(Shape{x.rows, x.cols})));
      }
      if (first == nullptr) first = &x;
      if (x.buffer->device() == first->buffer->device()) continue;
      fail(Errc::device, op_info(op).name,
           text("operands: got devices ", to_text(first->buffer->device()), " and ",
                to_text(x.buffer->device()), ", expected one device"));
    }
  }
  return first == nullptr ? DeviceId{} : first->buffer->device();
}

// The kernels that flush subnormal numbers in a backward pass. They only add and multiply
// gradients. One that divides by a saved value or compares it would get far more wrong than the
// flushed number.
bool flushes_gradients(OpId op) {
  switch (op) {
    case OpId::add:
    case OpId::sub:
    case OpId::mul:
    case OpId::dropout:
    case OpId::add_scaled:
    case OpId::sum:
    case OpId::strided_copy:
    case OpId::scatter_add_rows:
    case OpId::tanh_grad:
    case OpId::sigmoid_grad:
    case OpId::gelu_grad:
    case OpId::gelu_tanh_grad:
    case OpId::silu_grad:
    case OpId::softmax_grad:
    case OpId::log_softmax_grad:
    case OpId::layer_norm_grad:
    case OpId::sparse_values_grad:
    case OpId::sparse_softmax_grad:
      return true;
    default:
      return false;
  }
}

// Returns the first usable GPU in the order of preference, or else the CPU.
DeviceId first_gpu() {
  for (const DeviceType type : {DeviceType::cuda, DeviceType::hip, DeviceType::wgpu}) {
    if (device_status({type, 0}).available) return {type, 0};
  }
  return {};
}

// Metal must be asked for: it has never run on hardware, and a kernel can fail there silently.
DeviceId pick_auto() {
  const DeviceId found = first_gpu();
  const auto is_metal = find_backend(found.type)->driver->is_metal;
  return is_metal != nullptr && is_metal(found.index) ? DeviceId{} : found;
}

// "mps" is the first WebGPU adapter on Metal; without one, the request's ordinal stays.
DeviceRequest place_metal(DeviceRequest request) {
  if (!request.is_metal) return request;
  const BackendInfo* backend = find_backend(request.device.type);
  if (backend == nullptr) return request;
  for (int i = 0, count = backend->driver->device_count(); i < count; ++i) {
    if (backend->driver->is_metal(i)) return {.device = {request.device.type, i}};
  }
  return request;
}

// Those that have found their adapter no longer ask for Metal.
bool is_elsewhere(const DeviceRequest& request) {
  return request.is_metal && device_status(request.device).available;
}

// What a user asks for; "auto" is SPIRALTORCH_DEVICE's wish where there is one.
struct Wish {
  std::string name;
  DeviceRequest request;
};

// "gpu" is the first GPU: where there is none, it is a request that cannot be met.
DeviceRequest read_request(std::string_view op, std::string_view name) {
  const DeviceRequest request = place_metal(parse_device(op, name));
  if (!request.is_auto || request.device.is_cpu()) return request;
  const DeviceId found = first_gpu();
  return {.device = found.is_cpu() ? request.device : found};
}

Wish read_wish(std::string_view op, std::string_view name) {
  const DeviceRequest request = read_request(op, name);
  const char* wish = std::getenv("SPIRALTORCH_DEVICE");
  if (!request.is_auto || wish == nullptr || *wish == '\0') return {std::string(name), request};
  return {wish, read_request(op, wish)};
}

}  // namespace

std::span<const BackendInfo> backends() { return builtin_backends(); }

const BackendInfo* find_backend(DeviceType type) {
  for (const BackendInfo& backend : backends()) {
    if (backend.type == type) return &backend;
  }
  return nullptr;
}

bool supports(const BackendInfo& backend, OpId op) {
  return (*backend.kernels)[static_cast<std::size_t>(op)] != nullptr;
}

void synchronize(DeviceId device) {
  const BackendInfo* backend = find_backend(device.type);
  require(backend != nullptr, Errc::device, "synchronize", "no such back end in this build");
  backend->driver->synchronize(device.index);
}

void free_unused_memory(DeviceId device) {
  const BackendInfo* backend = find_backend(device.type);
  require(backend != nullptr, Errc::device, "free_unused_memory", "no such back end in this build");
  if (backend->driver->free_unused != nullptr) backend->driver->free_unused(device.index);
}

void launch(OpId op, const KernelArgs& args) {
  const DeviceId device = common_device(op, args);
  if (has_empty_operand(op, args)) return settle_empty(op, args);
  const BackendInfo* backend = find_backend(device.type);
  if (backend != nullptr && supports(*backend, op)) {
    std::optional<SubnormalScope> flush;
    if (device.is_cpu() && flushes_gradients(op) && is_in_backward_pass()) {
      flush.emplace(SubnormalMode::flush_results);
    }
    return (*backend->kernels)[static_cast<std::size_t>(op)](args);
  }
  if (device.is_cpu() || args.rank != nullptr || is_strict()) {
    fail(Errc::unsupported, op_info(op).name,
         text("device: got ", to_text(device), ", expected one with a kernel for this operation"));
  }
  fall_back_to_cpu(op, args, device);
}

DeviceStatus device_status(DeviceId device) {
  const BackendInfo* backend = find_backend(device.type);
  if (backend == nullptr) {
    return {false, text("no ", backend_name(device.type), " back end in this build")};
  }
  const int count = backend->driver->device_count();
  if (count == 0) return {false, backend->driver->unavailable_reason()};
  if (device.index >= count) {
    return {false, text("no device ", device.index, ", ", count, " present")};
  }
  const auto obstacle = offer_of<DeviceObstacle>(device.type);
  const std::string reason = obstacle == nullptr ? "" : obstacle(device);
  return {reason.empty(), reason};
}

void set_strict(bool strict) { strict_slot().store(strict); }
bool is_strict() { return strict_slot().load(); }

DeviceId requested_device(std::string_view op, std::string_view name) {
  const DeviceRequest request = read_wish(op, name).request;
  return request.is_auto ? pick_auto() : request.device;
}

bool lacks_metal(std::string_view op, std::string_view name) {
  return is_elsewhere(read_wish(op, name).request);
}

DeviceId resolve_device(std::string_view name) { return resolve_device("resolve_device", name); }

DeviceId resolve_device(std::string_view op, std::string_view name, bool strict) {
  const auto [wish, request] = read_wish(op, name);
  if (request.is_auto) return pick_auto();
  const DeviceStatus status = is_elsewhere(request) ? DeviceStatus{false, std::string(kNoMetal)}
                                                    : device_status(request.device);
  if (status.available) return request.device;
  if (strict || is_strict()) {
    fail(Errc::device, op,
         text("device: got '", wish, "' (", status.reason, "), expected a usable device"));
  }
  warn_device(text("device '", wish, "' is not available (", status.reason,
                   "): computing on the CPU instead"));
  return {};
}

}  // namespace spiraltorch
