#include "runtime/cpu_fallback.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/per_process.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch {
namespace {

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

}  // namespace

void fall_back_to_cpu(OpId op, const KernelArgs& args, DeviceId device) {
  warn_device(text(op_info(op).name, " has no kernel on '", to_text(device),
                   "': computing on the CPU instead, with copies there and back at each call"));
  HostCopies copies;
  const std::vector<KernelOperand> in = copies.copy_of(args.in);
  const std::vector<KernelOperand> out =
      copies.copy_of(args.out);  // a kernel may write only part of an output
  launch(op, {.in = in, .out = out, .scalars = args.scalars, .ints = args.ints});
  for (const KernelOperand& x : args.out) {
    upload(*x.buffer, 0, copies.copy_of(*x.buffer).native(), x.buffer->bytes());
  }
  Fallbacks& fallbacks = PerProcess<Fallbacks>::get();
  const std::lock_guard lock(fallbacks.mutex);
  ++fallbacks.counts[to_text(device)];
}

std::uint64_t host_detours(DeviceId device) {
  Fallbacks& fallbacks = PerProcess<Fallbacks>::get();
  const std::lock_guard lock(fallbacks.mutex);
  const auto found = fallbacks.counts.find(to_text(device));
  return found == fallbacks.counts.end() ? 0 : found->second;
}

}  // namespace spiraltorch
