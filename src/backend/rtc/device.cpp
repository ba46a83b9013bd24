#include "backend/rtc/device.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <utility>

#include "backend/gpu/shader_text.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/kernel_cache.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/prelude.hpp"
#include "backend/rtc/translate.hpp"
#include "base/per_process.hpp"
#include "spiraltorch/base/device_caps.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/process.hpp"

namespace spiraltorch::rtc {
namespace {

// The CUDA-specific parts of the geometry kernels: double arithmetic and tiled row access, around
// the shared formulas.

// Sets `doubles` and `tiles_from` in `limits`, which decide when a kernel uses double arithmetic
// and tiled row access.
void offer_ball_parts(const DeviceCaps& caps, gpu::Limits& limits) {
  // A100, H100 and B200 compute double at half the float32 rate, and other GPUs at 1/64 of it.
  limits.doubles = caps.arch == "sm_80" || caps.arch == "sm_90" || caps.arch == "sm_100";
  // Tiled kernels are compiled for each width, which is not worthwhile for small inputs.
  limits.tiles_from = 1U << 18U;
}

// Returns the native parts that a kernel requests through its constants DOUBLES, TILED and IN_LIST.
NativeParts native_parts(std::span<const gpu::Constant> constants) {
  NativeParts parts;
  for (const gpu::Constant& c : constants) {
    if (c.name == "DOUBLES" && c.value != 0) parts.pairs = native::pair_double;
    if (c.name == "TILED" && c.value != 0) parts.main = native::ball_tiles;
    if (c.name == "IN_LIST") parts.takes_list = true;
  }
  return parts;
}

// Kernels index words with 32 bits.
constexpr std::uint64_t kMostBytes = std::uint64_t{8} << 30U;
// The shared memory that a kernel may use without opting in to more.
constexpr std::int64_t kSharedBytes = 49152;
// Uploads up to this size are staged, since a driver may read a caller's pinned memory after the
// call returns.
constexpr std::size_t kStagedUpload = std::size_t{256} << 10U;
// Larger ones, such as batches, go through this much pinned memory, so that the host need not wait.
constexpr std::size_t kPinnedBytes = std::size_t{16} << 20U;

// These match the structs in prelude.cuh.
struct Arguments {
  std::array<void*, gpu::kMaxBindings> bindings{};
  alignas(16) std::array<std::byte, gpu::kParamBytes> words{};
};

struct ListedArguments {
  std::array<void*, gpu::kMaxBindings> bindings{};
  std::array<std::byte, gpu::kListedParamBytes> words{};
  std::uint32_t first = UINT32_MAX;
};
using ArgumentList = std::array<ListedArguments, 25>;

struct OpenDevices {
  ForkMutex mutex;
  std::map<std::pair<DeviceType, int>, std::unique_ptr<Device>> devices;
};

// The devices are never closed, because static destructors may still release buffers.
OpenDevices& open_devices() {
  static auto& all = *new OpenDevices;
  return all;
}

// Returns a native kernel's CUDA C++ source, with its constants as macros and WG as its thread
// count.
Translation native_text(const gpu::Shader& shader, std::span<const gpu::Constant> constants) {
  Translation out;
  for (const gpu::Constant& c : constants) {
    out.text += text("#define ", c.name, ' ', c.value, '\n');
    if (c.name == "WG") out.threads = static_cast<std::uint32_t>(c.value);
  }
  for (const std::string_view part : shader.parts) out.text += part;
  return out;
}

// Returns the name by which a driver and a profiler know a kernel.
std::string entry_of(const gpu::Shader& shader) {
  std::string entry = text(kEntry, '_', shader.name, shader.stage.empty() ? "" : "_", shader.stage);
  const auto is_other = [](char c) {
    return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9');
  };
  std::ranges::replace_if(entry, is_other, '_');
  return entry;
}

template <class Result = Arguments>
Result arguments_of(std::span<const gpu::Binding> bindings, std::span<const std::byte> params) {
  Result arguments;
  for (std::size_t i = 0; i < bindings.size(); ++i) {
    arguments.bindings[i] = address(*bindings[i].block, bindings[i].offset);
  }
  if (!params.empty()) std::memcpy(arguments.words.data(), params.data(), params.size());
  return arguments;
}

}  // namespace

Device::Turn::Turn(Device& device, std::string_view op) : lock_(device.mutex_) {
  device.check_health(op);
  in_.emplace(device.platform_, device.context_);
  if (in_->failed() != 0) device.refuse(op, "enter", in_->failed());
}

bool allows_native() { return system::variable("SPIRALTORCH_NATIVE_KERNELS") != "0"; }

std::uint64_t largest_buffer(const DeviceCaps& caps) noexcept {
  const auto memory = static_cast<std::uint64_t>(caps.memory_bytes) / 256 * 256;
  return memory == 0 ? kMostBytes : std::min(kMostBytes, memory);
}

Device& Device::opened(DeviceId id) noexcept {
  const std::lock_guard lock(open_devices().mutex);
  return *open_devices().devices[{id.type, id.index}];
}

Device& Device::get(DeviceId id, std::string_view op) {
  Device* device = nullptr;
  {
    const std::lock_guard lock(open_devices().mutex);
    auto& slot = open_devices().devices[{id.type, id.index}];
    if (slot == nullptr) slot = open(id, op);
    device = slot.get();
  }
  if (device->process_ != system::process_id()) {
    fail(
        Errc::device, op,
        text("device: got ", to_text(id), " in a forked process, expected the one that opened it"));
  }
  return *device;
}

std::unique_ptr<Device> Device::open(DeviceId id, std::string_view op) {
  std::string reason;
  const Platform* platform = Platform::find(id.type, reason);
  if (platform != nullptr && id.index >= platform->count()) {
    reason = text(platform->count(), " present");
  }
  const Compiler* compiler = reason.empty() ? Compiler::find(*platform, id, reason) : nullptr;
  if (compiler == nullptr) {
    fail(Errc::device, op, text("device: got ", to_text(id), " (", reason, "), expected a GPU"));
  }
  return std::unique_ptr<Device>(new Device(id, *platform, *compiler, op));
}

Device::Device(DeviceId id, const Platform& platform, const Compiler& compiler, std::string_view op)
    : id_(id), platform_(platform), compiler_(compiler), process_(system::process_id()) {
  caps_ = platform_.describe(id.index);
  has_warps_ = id.type == DeviceType::cuda && number_of(caps_.arch) >= 80;
  uses_native_ = allows_native();
  check(op, "open", platform_.open(id.index, &context_));
  limits_.max_workgroup = static_cast<std::uint32_t>(caps_.max_workgroup);
  limits_.shared_bytes = static_cast<std::uint32_t>(std::min(caps_.shared_bytes, kSharedBytes));
  limits_.binding_bytes = limits_.buffer_bytes = largest_buffer(caps_);
  if (has_warps_ && uses_native_) offer_ball_parts(caps_, limits_);
  pool_ = std::make_unique<gpu::Pool>(
      [this](std::uint64_t bytes, std::string& reason) { return obtain(bytes, reason); },
      limits_.buffer_bytes);
}

void Device::check_health(std::string_view op) const {
  if (!lost_) return;
  fail_device(op,
              text("device: ", to_text(id_), " (", caps_.name, ") has failed: ", words_of(*lost_),
                   "; restart the process"),
              *lost_);
}

void Device::check(std::string_view op, std::string_view call, int code) {
  if (code == 0) return;
  // Waiting is itself an error during graph capture, which does not mean a lost device.
  constexpr int kFirstOfCapture = 900, kLastOfCapture = 908;
  const int waited = pool_ == nullptr ? 0 : platform_.calls().wait(stream());
  if (waited != 0 && (waited < kFirstOfCapture || waited > kLastOfCapture)) {
    lost_ = platform_.failure(call, code, id_);
    check_health(op);
  }
  refuse(op, call, code);
}

void Device::refuse(std::string_view op, std::string_view call, int code) const {
  constexpr int kOutOfMemory = 2;  // the same code in CUDA and HIP
  const DriverFailure failure = platform_.failure(call, code, id_);
  const std::string message = text("call on ", to_text(id_), " (", caps_.name, "): got ",
                                   words_of(failure), ", expected success");
  if (code == kOutOfMemory) fail(Errc::out_of_memory, op, message);
  fail_device(op, message, failure);
}

void* Device::obtain(std::uint64_t bytes, std::string& reason) {
  void* memory = nullptr;
  const int code = platform_.calls().allocate(&memory, bytes);
  if (code == 0) return memory;
  reason = platform_.failed("allocate", code);
  return nullptr;
}

void* Device::stream() const noexcept {
  const StreamScope* scope = StreamScope::current(id_);
  return scope == nullptr ? nullptr : scope->stream();
}

// Frees pooled memory beyond `most` bytes. Callers wait first, since enqueued work may still use
// it.
void Device::shed(std::uint64_t most) {
  for (void* memory : pool_->shed(most, 0)) platform_.calls().release(memory);
}

void Device::check_size(std::string_view op, std::uint64_t bytes) const {
  if (bytes <= limits_.buffer_bytes) return;
  fail(Errc::out_of_memory, op,
       text("bytes on ", to_text(id_), ": got ", bytes, ", expected at most ", limits_.buffer_bytes,
            ", the largest buffer"));
}

gpu::Block* Device::allocate(std::uint64_t bytes) {
  check_size("allocate", bytes);
  if (const StreamScope* scope = StreamScope::current(id_)) {
    const std::uint64_t padded = std::max<std::uint64_t>(gpu::ceil_div(bytes, 16), 1) * 16;
    return borrow(scope->allocate(padded), padded);
  }
  const Turn turn(*this, "allocate");
  if (exported_bytes_ > kMostDeferredBytes) reclaim_exported();
  std::string reason;
  const std::uint64_t held = pool_->held();
  gpu::Block* block = pool_->allocate(bytes, reason);
  if (block == nullptr) {
    wait("allocate");
    reclaim_exported();
    shed(0);
    block = pool_->allocate(bytes, reason);
  } else if (pool_->held() > held && pool_->held() > pool_->allowed()) {
    wait("allocate");
    shed(pool_->allowed());
  }
  if (block != nullptr) return block;
  fail(Errc::out_of_memory, "allocate",
       text("bytes on ", to_text(id_), ": got ", bytes, ", expected less than what is free (",
            reason, ')'));
}

void Device::release(gpu::Block* block) noexcept {
  if (process_ != system::process_id()) return;
  if (block->is_borrowed)
    return give_back(std::unique_ptr<Borrowed>(static_cast<Borrowed*>(block)));
  const std::lock_guard lock(mutex_);
  if (!block->is_exported) return pool_->release(block);
  try {
    exported_.push_back(block);
    exported_bytes_ += block->capacity;
  } catch (...) {  // no memory for the list: the block stays unused
  }
}

void Device::wait(std::string_view op) {
  check(op, "wait", platform_.calls().wait(stream()));
  if (stream() == nullptr) pinned_used_ = 0;
}

const void* Device::staged(const void* from, std::uint64_t bytes) {
  if (bytes <= kStagedUpload) {
    const auto* first = static_cast<const std::byte*>(from);
    staging_.assign(first, first + bytes);
    return staging_.data();
  }
  if (stream() != nullptr || pinned_used_ + bytes > kPinnedBytes) return nullptr;
  if (!pinned_) {
    void* memory = nullptr;
    const auto allocate = platform_.calls().allocate_pinned;
    const bool succeeded = allocate && allocate(&memory, kPinnedBytes, 0) == 0;
    pinned_ = succeeded ? static_cast<std::byte*>(memory) : nullptr;
  }
  if (*pinned_ == nullptr) return nullptr;
  const std::uint64_t first = std::exchange(pinned_used_, pinned_used_ + (bytes + 255) / 256 * 256);
  return std::memcpy(*pinned_ + first, from, bytes);
}

void Device::upload(gpu::Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes) {
  const Turn turn(*this, "upload");
  const void* copy = staged(from, bytes);
  check("upload", "upload",
        platform_.calls().upload(address(to, offset), copy != nullptr ? copy : from, bytes,
                                 stream()));
  if (copy == nullptr) wait("upload");
}

void Device::download(const gpu::Block& from, std::uint64_t offset, void* to, std::uint64_t bytes) {
  const Turn turn(*this, "download");
  check("download", "download",
        platform_.calls().download(to, address(from, offset), bytes, stream()));
  wait("download");
}

void Device::synchronize() {
  {
    const Turn turn(*this, "synchronize");
    wait("synchronize");
  }
  return_finished();
}

void Device::free_unused() {
  {
    const Turn turn(*this, "free_unused_memory");
    check("free_unused_memory", "wait", platform_.calls().wait(nullptr));
    reclaim_exported();
    shed(0);
  }
  return_finished();
}

std::string Device::code_of(std::string_view name, const std::string& text_of_kernel) {
  const std::string key =
      cache_key(text_of_kernel, text(caps_.arch, ' ', caps_.driver), compiler_.key());
  if (auto found = load_cached(key)) return std::move(*found);
  Compiler::Result made = compiler_.compile(std::string(name), text_of_kernel, caps_.arch);
  if (made.code.empty()) {
    fail(Errc::device, name,
         text("kernel does not compile on ", to_text(id_), " (", caps_.name, "): ", made.log));
  }
  store_cached(key, made.code);
  return std::move(made.code);
}

Device::Kernel Device::make_kernel(const gpu::Shader& shader,
                                   std::span<const gpu::Constant> constants) {
  const Translation made = shader.is_native
                               ? native_text(shader, constants)
                               : translate(shader.name, gpu::shader_text(shader.parts, constants),
                                           native_parts(constants));
  const std::string entry = entry_of(shader);
  const std::string code =
      code_of(shader.name, text(kPrelude, "#define ", kEntry, ' ', entry, '\n', made.text));
  Kernel out{.threads = made.threads};
  void* module = nullptr;  // never unloaded, since it owns the function
  check(shader.name, "load", platform_.calls().load(&module, code.data()));
  check(shader.name, "function", platform_.calls().function(&out.function, module, entry.c_str()));
  for (const gpu::Constant& c : constants) {
    if (!shader.is_native || c.name != "SHARED" || c.value <= kSharedBytes) continue;
    constexpr int kMostDynamicShared = 8;  // a value of CUfunction_attribute
    check(shader.name, "set_attribute",
          platform_.calls().set_attribute(out.function, kMostDynamicShared,
                                          static_cast<int>(c.value)));
    out.requested_bytes = static_cast<std::uint32_t>(c.value);
  }
  return out;
}

const Device::Kernel& Device::kernel(const gpu::Shader& shader,
                                     std::span<const gpu::Constant> constants) {
  const gpu::KernelKey key(shader, constants);
  const auto found = kernels_.find(key);
  if (found != kernels_.end()) return found->second;
  return kernels_.emplace(key, make_kernel(shader, constants)).first->second;
}

void Device::prepare(const gpu::Shader& shader, std::span<const gpu::Constant> constants) {
  const Turn turn(*this, shader.name);
  (void)kernel(shader, constants);
}

void Device::launch(std::string_view name, const Kernel& kernel, void* arguments,
                    std::uint64_t workgroups) {
  const auto groups = gpu::spread(workgroups, limits_.max_groups);
  check(name, "run",
        platform_.calls().run(kernel.function, groups[0], groups[1], groups[2], kernel.threads, 1,
                              1, kernel.requested_bytes, stream(), &arguments, nullptr));
}

void Device::dispatch(const gpu::Shader& shader, std::span<const gpu::Constant> constants,
                      std::span<const gpu::Binding> bindings, std::span<const std::byte> params,
                      std::uint64_t workgroups) {
  if (workgroups == 0) return;
  const Turn turn(*this, shader.name);
  Arguments arguments = arguments_of(bindings, params);
  launch(shader.name, kernel(shader, constants), &arguments, workgroups);
}

void Device::dispatch_all(const gpu::Shader& shader, std::span<const gpu::Constant> constants,
                          std::span<const gpu::Dispatch> dispatches) {
  constexpr std::uint64_t kFullGrid = std::uint64_t{1} << 30U;  // workgroups have 32-bit numbers
  std::vector<gpu::Constant> of_list(constants.begin(), constants.end());
  of_list.push_back({"IN_LIST", 1});
  const Turn turn(*this, shader.name);
  const Kernel& found = kernel(shader, of_list);
  for (auto next = dispatches.begin(); next != dispatches.end();) {
    ArgumentList list;
    std::uint64_t workgroups = 0;
    for (ListedArguments& arguments : list) {
      if (next == dispatches.end() || workgroups >= kFullGrid) break;
      arguments = arguments_of<ListedArguments>(next->bindings, next->params);
      arguments.first = static_cast<std::uint32_t>(workgroups);
      workgroups += (next++)->workgroups;
    }
    launch(shader.name, found, &list, workgroups);
  }
}

bool Device::dispatch_together(const gpu::Shader& shader, std::span<const gpu::Constant> constants,
                               std::span<const gpu::Binding> bindings,
                               std::span<const std::byte> params, std::uint64_t workgroups) {
  constexpr int kTooLarge = 720, kNotSupported = 801;
  const auto run = platform_.calls().run_together;
  if (!run) return false;
  const Turn turn(*this, shader.name);
  const Kernel& found = kernel(shader, constants);
  Arguments arguments = arguments_of(bindings, params);
  void* given[] = {&arguments};
  const int code = run(found.function, static_cast<unsigned>(workgroups), 1, 1, found.threads, 1, 1,
                       0, stream(), given);
  if (code == kTooLarge || code == kNotSupported) return false;
  check(shader.name, "run_together", code);
  return true;
}

bool Device::multiply(Gemm product) {
  // cuBLASLt's kernels assume 256-byte alignment, which borrowed operands may lack.
  const auto place = [](const void* p) { return reinterpret_cast<std::uintptr_t>(p); };
  if (!uses_native_ || (place(product.a) | place(product.b) | place(product.c)) % 256 != 0) {
    return false;
  }
  std::size_t bytes = 0;
  {
    const Turn turn(*this, "matmul");
    if (!blas_) blas_ = id_.type == DeviceType::hip ? open_rocblas(caps_.arch) : open_cublas();
    if (*blas_ == nullptr) return false;
    bytes = (*blas_)->workspace_for(product);
  }
  // Allocated outside the lock, because a scope's allocator may take Python's GIL.
  std::optional<gpu::Scratch> workspace;
  if (bytes > 0) product.workspace = address(workspace.emplace(*this, bytes).block(), 0);
  product.stream = stream();
  const Turn turn(*this, "matmul");
  const Blas::Outcome outcome = (*blas_)->multiply(product);
  if (outcome.status == 0) return outcome.is_enqueued;
  if (platform_.calls().clear_error) platform_.calls().clear_error();  // of the library's own calls
  wait("matmul");                                                      // reports a lost device
  const DriverFailure failure{outcome.call, outcome.status, {}, id_};
  fail_device("matmul",
              text("call on ", to_text(id_), " (", caps_.name, "): got ", words_of(failure),
                   ", expected success; SPIRALTORCH_NATIVE_KERNELS=0 does without that library"),
              failure);
}

}  // namespace spiraltorch::rtc
