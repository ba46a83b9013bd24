#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "backend/gpu/device.hpp"
#include "backend/gpu/pool.hpp"
#include "backend/wgpu/adapters.hpp"
#include "backend/wgpu/feeder.hpp"
#include "backend/wgpu/stream.hpp"

namespace spiraltorch::wgpu {

using gpu::Binding;
using gpu::Block;
using gpu::Constant;
using gpu::Shader;

/// One adapter's device, its memory, its stream and its pipelines. Opened at the first use and kept
/// until the process ends. Calls of several threads are serialised by its mutex.
class Device final : public gpu::Device {
 public:
  /// Throws `device` where there is none, after a fork, once it is lost, or what was reported to
  /// it.
  static Device& get(int index, std::string_view op);
  /// The same, but leaves what was reported to a call that computes.
  static Device& find(int index, std::string_view op);
  /// One that `get` has opened, whatever became of it.
  static Device& opened(int index) noexcept;

  [[nodiscard]] DeviceId id() const noexcept override { return {DeviceType::wgpu, index_}; }
  [[nodiscard]] const Adapter& adapter() const noexcept { return adapter_; }

  [[nodiscard]] Block* allocate(std::uint64_t bytes) override;
  void release(Block* block) noexcept override;
  void upload(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes) override;
  void download(const Block& from, std::uint64_t offset, void* to, std::uint64_t bytes) override;
  void synchronize() override;
  void free_unused() override;

  /// Records one dispatch.
  void dispatch(const Shader& shader, std::span<const Constant> constants,
                std::span<const Binding> bindings, std::span<const std::byte> params,
                std::uint64_t workgroups) override;

 private:
  Device(int index, const Adapter& adapter);
  void open();
  void prepare();
  void measure_subgroup();
  void start_feeder();
  bool write_in_order(Block& to, std::uint64_t offset, const void* from, std::uint64_t bytes);
  void empty_pool();
  /// Gives back unused memory until at most `most` bytes are held.
  void shed(std::uint64_t most);
  /// After a refusal for want of memory: throws if the device is lost, else empties the pool.
  void make_room(std::string_view op);
  template <class Attempt>
  void copy_through(std::string_view op, std::uint64_t bytes, Attempt&& attempt);
  WGPUComputePipeline pipeline(const Shader& shader, std::span<const Constant> constants,
                               std::size_t bindings);
  WGPUComputePipeline compile(const Shader& shader, std::span<const Constant> constants,
                              std::size_t bindings);

  int index_;
  const Adapter& adapter_;
  bool prepared_ = false;
  std::recursive_mutex mutex_;
  int process_;
  Health health_;
  WGPUDevice handle_ = nullptr;
  std::unique_ptr<gpu::Pool> memory_;
  std::unique_ptr<Stream> stream_;
  Block* inbox_ = nullptr;  // of `write_in_order`
  Feeder feeder_;
  std::unordered_map<gpu::KernelKey, WGPUComputePipeline, gpu::KernelKeyHash> pipelines_;
};

/// Whether shaders are compiled with bounds checks (SPIRALTORCH_WGPU_CHECKED=1).
[[nodiscard]] bool checked_shaders();

}  // namespace spiraltorch::wgpu
