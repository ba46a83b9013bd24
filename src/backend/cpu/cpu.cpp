#include "backend/cpu/cpu.hpp"

#include <cstring>
#include <string>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/simd/level.hpp"
#include "base/process_limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "system/machine.hpp"

namespace spiraltorch {
namespace {

KernelTable make_table() {
  KernelTable table{};
  cpu::register_elementwise(table);
  cpu::register_reduce(table);
  cpu::register_softmax(table);
  cpu::register_data(table);
  cpu::register_strided_copy(table);
  cpu::register_gather(table);
  cpu::register_sparse(table);
  cpu::register_matmul(table);
  cpu::register_linear(table);
  cpu::register_convolution(table);
  cpu::register_channels(table);
  cpu::register_recurrent(table);
  cpu::register_attention(table);
  cpu::register_loss(table);
  cpu::register_entry_loss(table);
  cpu::register_pointwise(table);
  cpu::register_indices(table);
  cpu::register_norm(table);
  cpu::register_ball(table);
  cpu::register_ball_grad(table);
  cpu::register_ball_grad_sums(table);
  cpu::register_lorentz(table);
  cpu::register_affine(table);
  cpu::register_metrics(table);
  cpu::register_mlr(table);
  cpu::register_embed(table);
  cpu::register_optim(table);
  cpu::register_rank(table);
  cpu::register_rank_range(table);
  cpu::register_bands(table);
  cpu::register_sampling(table);
  return table;
}

// What fingerprints have always held of memory and caches: tables of `tune` and stored plans go by
// them, and nothing that is planned depends on these numbers.
std::string machine_text() {
  return text(system::memory_bytes(), ' ', system::cache_bytes(3), ' ', system::cache_bytes(2));
}

DeviceCaps describe(int) {
  DeviceCaps caps;
  caps.available = caps.queried = true;
  caps.lane_width = cpu::simd_lanes(cpu::simd_level());
  caps.max_workgroup = thread_count();
  caps.compute_units = usable_cores();
  caps.memory_bytes = static_cast<std::int64_t>(cpu::whole_memory());
  const CacheSizes caches = usable_caches();
  caps.cache_bytes = caches.last_bytes;
  caps.core_cache_bytes = caches.core_bytes;
  static const std::string machine = machine_text();
  caps.machine = machine;
  static const std::string name = system::processor_name();
  caps.name = name.empty() ? "CPU" : name;
  caps.arch = cpu::simd_level_name(cpu::simd_level());
  return caps;
}

const char* bytes_at(const void* native, std::size_t offset) {
  return static_cast<const char*>(native) + offset;
}
char* bytes_at(void* native, std::size_t offset) { return static_cast<char*>(native) + offset; }

// The CPU's stream runs each kernel at its launch, so copies need not wait and nothing is pending.
constexpr Driver kDriver{
    .device_count = [] { return 1; },
    .unavailable_reason = [] { return std::string(); },
    .describe = describe,
    .allocate = [](int, std::size_t bytes) { return cpu::allocate(bytes); },
    .release = [](int, void* native, std::size_t bytes) noexcept { cpu::release(native, bytes); },
    .upload = [](int, void* native, std::size_t offset, const void* from,
                 std::size_t bytes) { std::memcpy(bytes_at(native, offset), from, bytes); },
    .download = [](int, const void* native, std::size_t offset, void* to,
                   std::size_t bytes) { std::memcpy(to, bytes_at(native, offset), bytes); },
    .copy =
        [](int, const void* from, std::size_t from_offset, void* to, std::size_t to_offset,
           std::size_t bytes) {
          std::memmove(bytes_at(to, to_offset), bytes_at(from, from_offset), bytes);
        },
    .synchronize = [](int) {},
    .free_unused = [](int) { (void)cpu::trim(); },
};

}  // namespace

BackendInfo cpu_backend() {
  static const KernelTable table = make_table();
  return {DeviceType::cpu, "cpu", &table, &kDriver};
}

}  // namespace spiraltorch
