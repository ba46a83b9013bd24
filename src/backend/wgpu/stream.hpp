#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "backend/gpu/device.hpp"
#include "backend/wgpu/health.hpp"
#include "backend/wgpu/native.hpp"

namespace spiraltorch::wgpu {

using gpu::Binding;
using gpu::Block;

/// Records dispatches into one compute pass and submits them together: when a host read or write
/// demands it, after `kBatch` of them, or when `feed` finds it time.
class Stream {
 public:
  static constexpr std::uint32_t kBatch = 128;
  static constexpr std::uint32_t kParamSlot = 256;  // alignment of a dynamic uniform offset

  Stream(WGPUDevice device, Health& health, int index);

  void dispatch(std::string_view name, WGPUComputePipeline pipeline,
                std::span<const Binding> bindings, std::span<const std::byte> params,
                std::array<std::uint32_t, 3> groups);
  /// Submits what is recorded.
  void flush();
  /// Called at intervals: submits what was recorded before the last call, if the queue is empty or
  /// the host has recorded no more. Never waits. False once nothing is left to look after.
  [[nodiscard]] bool feed();
  /// Waits for what has been submitted.
  void drain();
  /// Memory has run out once: writes are to expect it from now on.
  void expect_scarcity() noexcept { is_scarce_ = true; }
  /// Whether recorded work uses the block, so that `upload` would have to submit it.
  [[nodiscard]] bool uses(const Block& block) const noexcept { return block.last_batch == batch_; }
  /// Bytes that are to be in `inbox` when the present batch begins: their offset, if there is room.
  [[nodiscard]] std::optional<std::uint64_t> carry(const Block& inbox, const void* from,
                                                   std::uint64_t bytes);
  /// Null without memory for it. A buffer that the host writes is mapped at creation.
  [[nodiscard]] WGPUBuffer create_buffer(std::uint64_t bytes, WGPUBufferUsage usage,
                                         std::string& reason);
  /// False without memory to write through.
  [[nodiscard]] bool upload(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes,
                            std::string& reason);
  /// Makes the buffers that a download of `bytes` goes through; false without memory for them.
  [[nodiscard]] bool reserve_staging(std::uint64_t bytes, std::string& reason);
  void drop_staging();
  void download(const Block& from, std::uint64_t offset, void* to, std::uint64_t bytes);
  /// Submits, and waits until the queue is empty.
  void wait();
  /// Throws what was reported.
  void check(std::string_view op);
  /// The same after a failure, of `call` if that is known: a loss may be behind it, of which the
  /// library has not told yet.
  void confirm(std::string_view op, std::string_view call = {});
  /// The last batch that is known to have ended: dispatches mark their blocks with its number.
  [[nodiscard]] std::uint64_t ended() const noexcept { return ended_; }
  /// Forgets the bind groups of buffers that go: they keep them alive, and a new buffer may get the
  /// handle of an old one.
  void forget_groups(std::span<const WGPUBuffer> gone);
  /// The layout of a pipeline with `bindings` storage bindings beside its parameters.
  [[nodiscard]] WGPUPipelineLayout layout(std::size_t bindings);

 private:
  struct Layouts {
    WGPUBindGroupLayout group = nullptr;
    WGPUPipelineLayout pipeline = nullptr;
  };
  struct Range {
    WGPUBuffer buffer;
    std::uint64_t offset;
    std::uint64_t bytes;
    bool operator==(const Range&) const = default;
  };
  using GroupKey = std::vector<Range>;
  struct GroupHash {
    std::size_t operator()(const GroupKey& key) const noexcept;
  };
  struct Flight {
    SubmissionIndex index;
    std::uint64_t batch;
  };
  struct Mapped {                // a member: the answer of a lost device may come late
    std::uintptr_t request = 0;  // counts them: a dropped buffer's answer is none to the next
    bool done = false;
    bool good = false;
    Fault fault;
  };
  struct Staging {
    WGPUBuffer buffer = nullptr;
    std::uint64_t capacity = 0;
    std::uint64_t bytes = 0;  // on their way
    SubmissionIndex submission = 0;
    Mapped mapped;
    void drop();
  };
  static WGPUBuffer buffer_of(const Block& block) {
    return static_cast<WGPUBuffer>(block.slab->memory);
  }
  const Layouts& layouts(std::size_t bindings);
  WGPUBindGroup group(std::span<const Binding> bindings);
  WGPUBindGroup make_group(const GroupKey& key);
  void begin_pass();
  void end_pass();
  void forget_all_groups();
  SubmissionIndex submit(WGPUCommandEncoder encoder, Fault& refusal);
  /// Whether nothing is under way; waits for a submission, or for all.
  bool poll(std::string_view op, bool wait, const SubmissionIndex* index);
  void all_ended();
  void submit_writes();
  void under_way(SubmissionIndex index);
  bool write_staged(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes,
                    std::string& reason);
  void begin_read(Staging& staging, const Block& from, std::uint64_t offset, std::uint64_t bytes);
  void end_read(Staging& staging, void* to);
  [[noreturn]] void raise(std::string_view op, const Fault& fault);

  WGPUDevice device_;
  Health& health_;
  int index_;
  WGPUQueue queue_;
  WGPUCommandEncoder encoder_ = nullptr;
  WGPUComputePassEncoder pass_ = nullptr;
  WGPUComputePipeline pipeline_ = nullptr;  // the pass's current one
  std::uint64_t batch_ = 1;
  std::uint32_t recorded_ = 0;
  std::uint64_t written_ = 0;     // bytes since the last submission
  std::uint64_t seen_batch_ = 0;  // by the last `feed`
  std::uint32_t seen_recorded_ = 0;
  std::vector<std::byte> params_;
  WGPUBuffer params_buffer_ = nullptr;
  std::vector<std::byte> carried_;
  const Block* inbox_ = nullptr;  // where they go
  std::array<Staging, 2> staging_{};
  SubmissionIndex latest_ = 0;
  std::deque<Flight> in_flight_;
  std::uint64_t ended_ = 0;
  bool is_scarce_ = false;
  std::string last_names_;  // of the kernels in this batch, for error messages
  std::array<Layouts, 9> layouts_{};
  std::unordered_map<GroupKey, WGPUBindGroup, GroupHash> groups_;
  GroupKey key_;  // reused
};

}  // namespace spiraltorch::wgpu
