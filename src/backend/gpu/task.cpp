#include "backend/gpu/task.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kCopy{"copy", {wgsl::copy}};
const Shader kCopy4{"copy", {wgsl::copy4}};

}  // namespace

Task::Task(Device& device, const Shader& shader, std::initializer_list<Constant> constants)
    : device_(device), shader_(shader), constant_count_(constants.size()) {
  require(constants.size() <= kMaxConstants, Errc::internal, shader.name, "too many constants");
  std::copy(constants.begin(), constants.end(), constants_.begin());
}

Task& Task::bind(Block& block, std::uint64_t offset, std::uint64_t bytes) {
  require(binding_count_ < kMaxBindings, Errc::internal, shader_.name, "too many bindings");
  bindings_[binding_count_++] = {&block, offset, bytes};
  return *this;
}

Task& Task::word(std::uint32_t value) {
  require(param_count_ < params_.size(), Errc::internal, shader_.name, "too many parameters");
  params_[param_count_++] = value;
  return *this;
}

void Task::check_bindings() const {
  const std::uint64_t most = device_.limits().binding_bytes;
  for (std::size_t i = 0; i < binding_count_; ++i) {
    if (bindings_[i].bytes <= most) continue;
    fail(Errc::unsupported, shader_.name,
         text("operand on ", to_text(device_.id()), ": got ", bindings_[i].bytes,
              " bytes, expected at most ", most, ", the device's largest binding"));
  }
}

void Task::run(std::uint64_t workgroups) {
  check_bindings();
  device_.dispatch(shader_, {constants_.data(), constant_count_},
                   {bindings_.data(), binding_count_},
                   std::as_bytes(std::span(params_.data(), param_count_)), workgroups);
}

void Task::run_in_list(std::uint64_t workgroups) {
  LaunchList* list = LaunchList::current();
  if (list == nullptr) return run(workgroups);
  if (list->pending() == nullptr) list->pending() = std::make_unique<TaskList>();
  static_cast<TaskList&>(*list->pending()).add(*this, workgroups);
}

void TaskList::add(const Task& task, std::uint64_t workgroups) {
  task.check_bindings();
  require(task.param_count_ * 4 <= kListedParamBytes && task.constant_count_ < kMaxConstants,
          Errc::internal, task.shader_.name, "too many parameters for a list");
  if (workgroups == 0) return;
  const auto key_of = [](const Task& one) {
    return std::pair(&one.device_, KernelKey(one.shader_, one.constants_));
  };
  const auto same = std::ranges::find(by_kernel_, key_of(task),
                                      [&](const auto& all) { return key_of(all.front().task); });
  (same != by_kernel_.end() ? *same : by_kernel_.emplace_back()).push_back({task, workgroups});
}

void TaskList::run() {
  for (const std::vector<Entry>& entries : std::exchange(by_kernel_, {})) {
    std::vector<Dispatch> dispatches;
    dispatches.reserve(entries.size());
    for (const auto& [task, workgroups] : entries) {
      dispatches.push_back({{task.bindings_.data(), task.binding_count_},
                            std::as_bytes(std::span(task.params_.data(), task.param_count_)),
                            workgroups});
    }
    const Task& first = entries.front().task;
    first.device_.dispatch_all(first.shader_, {first.constants_.data(), first.constant_count_},
                               dispatches);
  }
}

std::vector<std::uint32_t> read_words(Device& device, const Block& from, std::uint64_t count) {
  std::vector<std::uint32_t> out(count);
  device.download(from, 0, out.data(), count * 4);
  return out;
}

// A kernel, because WebGPU copies only between different buffers, and its blocks share buffers.
void copy_block(Device& device, Block& from, std::uint64_t from_offset, Block& to,
                std::uint64_t to_offset, std::uint64_t bytes) {
  const std::uint64_t piece = device.limits().binding_bytes / 512 * 256;
  for (std::uint64_t done = 0; done < bytes; done += piece) {
    const std::uint64_t part = std::min(piece, bytes - done);
    const std::uint64_t from_first = from_offset + done;
    const std::uint64_t to_first = to_offset + done;
    const std::uint64_t from_rest = from_first % 256;
    const std::uint64_t to_rest = to_first % 256;
    const bool fours = from_rest % 16 == 0 && to_rest % 16 == 0 && part % 16 == 0;
    const std::uint64_t unit = fours ? 16 : 4;
    const std::uint64_t of_group = fours ? 256 : 1024;
    Task task(device, fours ? kCopy4 : kCopy);
    task.bind(from, from_first - from_rest, part + from_rest);
    task.bind(to, to_first - to_rest, part + to_rest);
    task.u(from_rest / unit).u(to_rest / unit).u(part / unit);
    task.run((part / unit + of_group - 1) / of_group);
  }
}

}  // namespace spiraltorch::gpu
