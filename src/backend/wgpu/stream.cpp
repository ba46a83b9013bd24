#include "backend/wgpu/stream.hpp"

#include <algorithm>
#include <cstring>
#include <unordered_set>
#include <utility>

#include "backend/wgpu/survive.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::wgpu {
namespace {

constexpr std::size_t kMostGroups = 8192;
constexpr std::size_t kMostInFlight = 8;  // submissions: the host may not run ahead without end
constexpr std::uint64_t kMostStaging = std::uint64_t{64} << 20U;
constexpr std::uint64_t kMostWritten = std::uint64_t{256} << 20U;
constexpr std::uint64_t kStagedWrite = std::uint64_t{1} << 20U;
constexpr std::size_t kMostNames = 400;
constexpr std::string_view kBrokeOff = "wgpu-native broke off; its words are on stderr";

}  // namespace

Stream::Stream(WGPUDevice device, Health& health, int index)
    : device_(device),
      health_(health),
      index_(index),
      queue_(api().DeviceGetQueue(device)),
      params_(std::size_t{kBatch} * kParamSlot) {
  WGPUBufferDescriptor descriptor = WGPU_BUFFER_DESCRIPTOR_INIT;
  descriptor.size = params_.size();
  descriptor.usage = WGPUBufferUsage_Uniform | WGPUBufferUsage_CopyDst;
  params_buffer_ = api().DeviceCreateBuffer(device_, &descriptor);
}

void Stream::check(std::string_view op) {
  if (!health_.is_good()) confirm(op);
}

// The library calls back for a loss when an encoder is made, not when it meets it.
void Stream::confirm(std::string_view op, std::string_view call) {
  api().CommandEncoderRelease(api().DeviceCreateCommandEncoder(device_, nullptr));
  health_.check(op, index_, call);
}

void Stream::raise(std::string_view op, const Fault& fault) {
  confirm(op, fault.call);
  fail_device(
      op, text("device ", to_text(DeviceId{DeviceType::wgpu, index_}), " failed: ", fault.message),
      fault.driver(index_));
}

const Stream::Layouts& Stream::layouts(std::size_t bindings) {
  Layouts& out = layouts_[bindings];
  if (out.pipeline != nullptr) return out;
  std::vector<WGPUBindGroupLayoutEntry> entries(bindings + 1, WGPU_BIND_GROUP_LAYOUT_ENTRY_INIT);
  for (std::size_t i = 0; i <= bindings; ++i) {
    entries[i].binding = static_cast<std::uint32_t>(i);
    entries[i].visibility = WGPUShaderStage_Compute;
    entries[i].buffer.type = i == 0 ? WGPUBufferBindingType_Uniform : WGPUBufferBindingType_Storage;
    entries[i].buffer.hasDynamicOffset = i == 0 ? 1 : 0;
  }
  WGPUBindGroupLayoutDescriptor group = WGPU_BIND_GROUP_LAYOUT_DESCRIPTOR_INIT;
  group.entryCount = entries.size();
  group.entries = entries.data();
  out.group = api().DeviceCreateBindGroupLayout(device_, &group);
  WGPUPipelineLayoutDescriptor pipeline = WGPU_PIPELINE_LAYOUT_DESCRIPTOR_INIT;
  pipeline.bindGroupLayoutCount = 1;
  pipeline.bindGroupLayouts = &out.group;
  out.pipeline = api().DeviceCreatePipelineLayout(device_, &pipeline);
  return out;
}

WGPUPipelineLayout Stream::layout(std::size_t bindings) { return layouts(bindings).pipeline; }

std::size_t Stream::GroupHash::operator()(const GroupKey& key) const noexcept {
  std::size_t hash = key.size();
  for (const Range& range : key) {
    for (const std::uint64_t part :
         {reinterpret_cast<std::uint64_t>(range.buffer), range.offset, range.bytes}) {
      hash = (hash ^ static_cast<std::size_t>(part)) * 0x9E3779B97F4A7C15ULL;
      hash ^= hash >> 29U;
    }
  }
  return hash;
}

WGPUBindGroup Stream::make_group(const GroupKey& key) {
  std::array<WGPUBindGroupEntry, 9> entries{};
  entries[0] = WGPU_BIND_GROUP_ENTRY_INIT;
  entries[0].buffer = params_buffer_;
  entries[0].size = kParamSlot;
  for (std::size_t i = 0; i < key.size(); ++i) {
    WGPUBindGroupEntry& entry = entries[i + 1] = WGPU_BIND_GROUP_ENTRY_INIT;
    entry.binding = static_cast<std::uint32_t>(i + 1);
    entry.buffer = key[i].buffer;
    entry.offset = key[i].offset;
    entry.size = key[i].bytes;
  }
  WGPUBindGroupDescriptor descriptor = WGPU_BIND_GROUP_DESCRIPTOR_INIT;
  descriptor.layout = layouts(key.size()).group;
  descriptor.entryCount = key.size() + 1;
  descriptor.entries = entries.data();
  WGPUBindGroup group = nullptr;
  Fault caught = catch_errors(device_, "wgpuDeviceCreateBindGroup",
                              [&] { group = api().DeviceCreateBindGroup(device_, &descriptor); });
  if (caught.message.empty() && group != nullptr) return group;
  if (group != nullptr) api().BindGroupRelease(group);
  if (caught.message.empty()) caught.message = "no bind group";
  raise("wgpu", caught);
}

WGPUBindGroup Stream::group(std::span<const Binding> bindings) {
  key_.clear();
  for (const Binding& b : bindings) {
    key_.push_back({buffer_of(*b.block), b.block->offset + b.offset, (b.bytes + 3) / 4 * 4});
  }
  const auto found = groups_.find(key_);
  if (found != groups_.end()) return found->second;
  if (groups_.size() >= kMostGroups) forget_all_groups();
  WGPUBindGroup group = make_group(key_);
  groups_.emplace(key_, group);
  return group;
}

// The pass may still use them: a recorded bind group is kept alive by its command buffer.
void Stream::forget_all_groups() {
  for (const auto& [key, group] : groups_) api().BindGroupRelease(group);
  groups_.clear();
}

void Stream::forget_groups(std::span<const WGPUBuffer> gone) {
  const std::unordered_set<WGPUBuffer> buffers(gone.begin(), gone.end());
  std::erase_if(groups_, [&](const auto& entry) {
    const auto uses = [&](const Range& range) { return buffers.contains(range.buffer); };
    if (std::none_of(entry.first.begin(), entry.first.end(), uses)) return false;
    api().BindGroupRelease(entry.second);
    return true;
  });
}

void Stream::begin_pass() {
  if (encoder_ == nullptr) {
    encoder_ = api().DeviceCreateCommandEncoder(device_, nullptr);
    last_names_.clear();
    if (health_.lost()) confirm("wgpu");
  }
  if (pass_ == nullptr) {
    pass_ = api().CommandEncoderBeginComputePass(encoder_, nullptr);
    pipeline_ = nullptr;
  }
}

void Stream::end_pass() {
  if (pass_ == nullptr) return;
  api().ComputePassEncoderEnd(pass_);
  api().ComputePassEncoderRelease(pass_);
  pass_ = nullptr;
}

void Stream::dispatch(std::string_view name, WGPUComputePipeline pipeline,
                      std::span<const Binding> bindings, std::span<const std::byte> params,
                      std::array<std::uint32_t, 3> groups) {
  WGPUBindGroup bound = group(bindings);
  begin_pass();
  if (pipeline != pipeline_) {
    api().ComputePassEncoderSetPipeline(pass_, pipeline);
    pipeline_ = pipeline;
  }
  const std::uint32_t slot = recorded_ * kParamSlot;
  if (!params.empty()) std::memcpy(params_.data() + slot, params.data(), params.size());
  api().ComputePassEncoderSetBindGroup(pass_, 0, bound, 1, &slot);
  api().ComputePassEncoderDispatchWorkgroups(pass_, groups[0], groups[1], groups[2]);
  for (const Binding& b : bindings) b.block->last_batch = batch_;
  if (last_names_.size() < kMostNames)
    last_names_.append(last_names_.empty() ? "" : ", ").append(name);
  if (++recorded_ == kBatch) flush();
}

// The library ends the process over a submission that it refuses, but not over the end of its
// encoder, which finds the same faults and a lost device.
SubmissionIndex Stream::submit(WGPUCommandEncoder encoder, Fault& refusal) {
  WGPUCommandBuffer commands = nullptr;
  refusal = catch_errors(device_, "wgpuCommandEncoderFinish",
                         [&] { commands = api().CommandEncoderFinish(encoder, nullptr); });
  SubmissionIndex index = 0;
  const auto go = [&] { index = api().QueueSubmitForIndex(queue_, 1, &commands); };
  if (refusal.message.empty() && !survives(go)) {
    refusal = {std::string(kBrokeOff), "wgpuQueueSubmitForIndex"};
  }
  api().CommandBufferRelease(commands);
  api().CommandEncoderRelease(encoder);
  return index;
}

bool Stream::poll(std::string_view op, bool wait, const SubmissionIndex* index) {
  bool is_idle = false;
  const auto go = [&] { is_idle = api().DevicePoll(device_, wait ? 1 : 0, index) != 0; };
  if (!survives(go)) raise(op, {std::string(kBrokeOff), "wgpuDevicePoll"});
  return is_idle;
}

void Stream::flush() {
  if (encoder_ == nullptr) return;
  end_pass();
  if (recorded_ > 0) {
    api().QueueWriteBuffer(queue_, params_buffer_, 0, params_.data(),
                           std::size_t{recorded_} * kParamSlot);
  }
  if (!carried_.empty()) {
    api().QueueWriteBuffer(queue_, buffer_of(*inbox_), inbox_->offset, carried_.data(),
                           carried_.size());
    carried_.clear();
  }
  Fault refusal;
  const SubmissionIndex index = submit(std::exchange(encoder_, nullptr), refusal);
  recorded_ = 0;
  written_ = 0;
  if (Fault reported = health_.take(); refusal.message.empty()) refusal = std::move(reported);
  if (!refusal.message.empty()) {
    ++batch_;
    if (!last_names_.empty()) refusal.message += text(" (kernels: ", last_names_, ')');
    raise("wgpu", refusal);
  }
  under_way(index);
}

bool Stream::feed() {
  if (encoder_ == nullptr || !health_.is_good()) return false;
  const bool is_new = std::exchange(seen_batch_, batch_) != batch_;
  const bool grows = std::exchange(seen_recorded_, recorded_) != recorded_;
  if (is_new) return true;
  if (grows || in_flight_.size() >= kMostInFlight) {
    if (!poll("wgpu", false, nullptr)) return true;
    all_ended();
  }
  flush();
  return false;
}

// Only for what was submitted: a refused submission is none to wait for.
void Stream::under_way(SubmissionIndex index) {
  latest_ = index;
  in_flight_.push_back({index, batch_++});
  if (in_flight_.size() > kMostInFlight) {
    poll("wgpu", true, &in_flight_.front().index);
    ended_ = in_flight_.front().batch;
    in_flight_.pop_front();
  } else if (poll("wgpu", false, nullptr)) {
    ended_ = batch_ - 1;
  }
  check("wgpu");
}

// The library keeps a copy of what is written until a submission after it has ended.
void Stream::submit_writes() {
  Fault refusal;
  const SubmissionIndex index = submit(api().DeviceCreateCommandEncoder(device_, nullptr), refusal);
  written_ = 0;
  if (!refusal.message.empty()) raise("upload", refusal);
  check("upload");
  poll("upload", true, &index);
}

WGPUBuffer Stream::create_buffer(std::uint64_t bytes, WGPUBufferUsage usage, std::string& reason) {
  const bool is_mapped = (usage & WGPUBufferUsage_MapWrite) != 0;
  WGPUBufferDescriptor descriptor = WGPU_BUFFER_DESCRIPTOR_INIT;
  descriptor.size = bytes;
  descriptor.usage = usage;
  descriptor.mappedAtCreation = is_mapped ? 1 : 0;
  WGPUBuffer buffer = nullptr;
  const Fault caught = catch_errors(device_, "wgpuDeviceCreateBuffer", [&] {
    buffer = api().DeviceCreateBuffer(device_, &descriptor);
  });
  if (caught.message.empty() && buffer != nullptr) return buffer;
  reason = !caught.message.empty() ? caught.message : is_mapped ? "no mapped buffer" : "no buffer";
  if (buffer != nullptr) api().BufferRelease(buffer);
  return nullptr;
}

// Through a buffer of our own: the library loses the device where it finds no memory for its copy.
// Not as a rule, because it fills such buffers with zeros first.
bool Stream::write_staged(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes,
                          std::string& reason) {
  const std::uint64_t aligned = (bytes + 3) / 4 * 4;
  WGPUBuffer buffer =
      create_buffer(aligned, WGPUBufferUsage_MapWrite | WGPUBufferUsage_CopySrc, reason);
  if (buffer == nullptr) return false;
  void* mapped = api().BufferGetMappedRange(buffer, 0, aligned);
  if (mapped == nullptr) {
    reason = "no mapped buffer";
    api().BufferRelease(buffer);
    return false;
  }
  std::memcpy(mapped, from, bytes);
  api().BufferUnmap(buffer);
  WGPUCommandEncoder encoder = api().DeviceCreateCommandEncoder(device_, nullptr);
  api().CommandEncoderCopyBufferToBuffer(encoder, buffer, 0, buffer_of(to), to.offset + offset,
                                         aligned);
  Fault refusal;
  const SubmissionIndex index = submit(encoder, refusal);
  api().BufferRelease(buffer);
  if (!refusal.message.empty()) raise("upload", refusal);
  to.last_batch = batch_;
  if (encoder_ == nullptr) under_way(index);  // else it ends before what is recorded
  return true;
}

std::optional<std::uint64_t> Stream::carry(const Block& inbox, const void* from,
                                           std::uint64_t bytes) {
  const std::uint64_t place = (carried_.size() + 255) / 256 * 256;
  if (place + bytes > inbox.capacity) return std::nullopt;
  carried_.resize(place + bytes);
  std::copy_n(static_cast<const std::byte*>(from), bytes, carried_.data() + place);
  inbox_ = &inbox;
  return place;
}

bool Stream::upload(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes,
                    std::string& reason) {
  if (uses(to)) flush();  // written before anything recorded so far
  const auto* bytes_from = static_cast<const std::byte*>(from);
  for (std::uint64_t done = 0; done < bytes; done += kMostStaging) {
    const std::uint64_t part = std::min(kMostStaging, bytes - done);
    if (!is_scarce_ || part < kStagedWrite) {
      api().QueueWriteBuffer(queue_, buffer_of(to), to.offset + offset + done, bytes_from + done,
                             part);
    } else if (!write_staged(to, offset + done, bytes_from + done, part, reason)) {
      return false;
    }
    written_ += part;
    if (written_ >= kMostWritten) submit_writes();
  }
  check("upload");
  return true;
}

void Stream::all_ended() {
  in_flight_.clear();
  ended_ = batch_ - 1;
}

void Stream::wait() {
  flush();
  if (written_ > 0) submit_writes();  // else the library keeps their copies
  drain();
}

void Stream::drain() {
  poll("synchronize", true, nullptr);
  all_ended();
  check("synchronize");
}

}  // namespace spiraltorch::wgpu
