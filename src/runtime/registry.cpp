#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/per_process.hpp"
#include "runtime/calls/matmul.hpp"
#include "runtime/device_fit.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"

namespace spiraltorch {
namespace {

// The fallback for an operation that has no kernel on a GPU: its operands are copied to the host,
// the CPU kernel runs, and the results are copied back.

struct Fallbacks {
  std::mutex mutex;
  std::map<std::string, std::uint64_t> counts;  // by the device's name
  bool survives_fork() { return is_free_after_fork(mutex); }
};

// Buffers and their copies in the host's memory. Operands that share a buffer share its copy.
class HostCopies {
 public:
  Buffer& copy_of(const Buffer& buffer) {
    std::shared_ptr<Buffer>& copy = copies_[&buffer];
    if (copy == nullptr) {
      copy = Buffer::allocate(DeviceId{}, buffer.bytes());
      download(buffer, 0, copy->native(), buffer.bytes());
    }
    return *copy;
  }
  std::vector<KernelOperand> copy_of(std::span<const KernelOperand> operands) {
    std::vector<KernelOperand> out(operands.begin(), operands.end());
    for (KernelOperand& x : out) x.buffer = &copy_of(*x.buffer);
    return out;
  }

 private:
  std::map<const Buffer*, std::shared_ptr<Buffer>> copies_;
};

// Runs the fallback and counts it in `host_detours`. It warns once per operation and device. If
// the kernel throws, the operands on the device are unchanged.
void fall_back_to_cpu(OpId op, const KernelArgs& args, DeviceId device) {
  warn_once(text(op_info(op).name, " has no kernel on '", to_text(device),
                 "': computing on the CPU instead, with copies there and back at each call"));
  HostCopies copies;
  const std::vector<KernelOperand> in = copies.copy_of(args.in);
  const std::vector<KernelOperand> out =
      copies.copy_of(args.out);  // a kernel may write a part alone
  launch(op, {.in = in, .out = out, .scalars = args.scalars, .ints = args.ints});
  for (const KernelOperand& x : args.out) {
    upload(*x.buffer, 0, copies.copy_of(*x.buffer).native(), x.buffer->bytes());
  }
  Fallbacks& fallbacks = PerProcess<Fallbacks>::get();
  const std::lock_guard lock(fallbacks.mutex);
  ++fallbacks.counts[to_text(device)];
}

}  // namespace

std::uint64_t host_detours(DeviceId device) {
  Fallbacks& fallbacks = PerProcess<Fallbacks>::get();
  const std::lock_guard lock(fallbacks.mutex);
  const auto found = fallbacks.counts.find(to_text(device));
  return found == fallbacks.counts.end() ? 0 : found->second;
}


#include "builtin_backends.inc"

namespace {

// Handles operands without elements before dispatch, so that no arithmetic kernel sees one and the
// result is the same on every device.
bool has_empty_operand(OpId op, const KernelArgs& args) {
  // These kernels treat an empty operand as absent, or check it themselves.
  if (op >= OpId::embed_train && op != OpId::rank_grad) return false;
  const auto is_empty = [](const KernelOperand& x) { return x.rows == 0 || x.cols == 0; };
  return std::any_of(args.in.begin(), args.in.end(), is_empty) ||
         std::any_of(args.out.begin(), args.out.end(), is_empty);
}

template <class T>
void write(const KernelOperand& out, T value) {
  upload(*out.buffer, 0, &value, sizeof value);
}

void write_zeros(const KernelOperand& out) {
  const std::vector<std::byte> zeros(static_cast<std::size_t>(out.size()) * size_of(out.type));
  upload(*out.buffer, 0, zeros.data(), zeros.size());
}

bool is_sum(OpId op) {
  switch (op) {
    case OpId::sum:
    case OpId::norm:
    case OpId::squared_norm:
    case OpId::weighted_sum:
    case OpId::ball_dist:
    case OpId::ball_dist_matrix:
      return true;
    default:
      return op_info(op).name.ends_with("_grad");
  }
}

[[noreturn]] void refuse(OpId op, const KernelArgs& args) {
  Shape shape;
  for (const KernelOperand& x : args.in) {
    if (x.size() == 0) shape = {x.rows, x.cols};
  }
  fail(Errc::invalid_shape, op_info(op).name,
       text("the operand of shape ", to_text(shape), " is empty: it needs at least one element"));
}

// Writes the result for empty operands: sums, norms, products and gradients are 0. Throws
// `invalid_shape` if it is undefined, as the maximum of no elements is.
void settle_empty(OpId op, const KernelArgs& args) {
  if (op == OpId::slice_assign) return;  // nothing to write
  for (const KernelOperand& out : args.out) {
    if (out.size() == 0) continue;
    if (op == OpId::all_close) {
      write(out, std::int32_t{1});
    } else if (op == OpId::first_non_finite) {
      write(out, std::int64_t{-1});
    } else if (is_sum(op)) {
      write_zeros(out);
    } else if (op == OpId::scatter_add_rows) {
      const KernelOperand& x = args.in[0];  // to which no row is added
      const auto bytes = static_cast<std::size_t>(out.size()) * size_of(out.type);
      if (x.buffer != out.buffer) copy_bytes(*x.buffer, 0, *out.buffer, 0, bytes);
    } else if (op == OpId::matmul) {
      if (!read_call<MatmulCall>(args).accumulate) write_zeros(out);
    } else {
      refuse(op, args);
    }
  }
}

std::atomic<bool>& strict_slot() {
  static std::atomic<bool> strict{[] {
    const char* value = std::getenv("SPIRALTORCH_STRICT");
    return value != nullptr && std::string_view(value) == "1";
  }()};
  return strict;
}

DeviceId common_device(OpId op, const KernelArgs& args) {
  const KernelOperand* first = nullptr;
  for (const auto operands : {args.in, args.out}) {
    for (const KernelOperand& x : operands) {
      if (first == nullptr) first = &x;
      if (x.buffer->device() == first->buffer->device()) continue;
      fail(Errc::device, op_info(op).name,
           text("operands: got devices ", to_text(first->buffer->device()), " and ",
                to_text(x.buffer->device()), ", expected one device"));
    }
  }
  return first == nullptr ? DeviceId{} : first->buffer->device();
}

// Hardware devices in the order of preference of "auto".
DeviceId pick_auto() {
  for (const DeviceType type : {DeviceType::cuda, DeviceType::hip, DeviceType::wgpu}) {
    if (device_status({type, 0}).available) return {type, 0};
  }
  return {};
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

// "gpu" is "auto" without the CPU: where there is none, it is a request that cannot be met.
DeviceRequest read_request(std::string_view op, std::string_view name) {
  const DeviceRequest request = place_metal(parse_device(op, name));
  if (!request.is_auto || request.device.is_cpu()) return request;
  const DeviceId found = pick_auto();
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
  warn_once(text("device '", wish, "' is not available (", status.reason,
                 "): computing on the CPU instead"));
  return {};
}

}  // namespace spiraltorch
