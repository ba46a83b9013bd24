#include "tensor/readout.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <utility>

#include "runtime/calls/optim.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

TensorSums sums_from(const ListedSums& listed) {
  const auto total = [](const std::array<float, 2>& pair) { return double{pair[0]} + pair[1]; };
  return {total(listed.squares), total(listed.weight_squares), listed.rows, listed.first,
          std::isfinite(listed.squares[0])};
}

void add_once(std::vector<DeviceId>& devices, DeviceId device) {
  if (std::ranges::find(devices, device) == devices.end()) devices.push_back(device);
}

}  // namespace

std::size_t Readout::add_sums(const Tensor& x, const Tensor& weights) {
  const auto known = numbers_.find(x.buffer().get());
  if (known != numbers_.end() && !weights.defined()) return known->second;
  if (x.size() > 0) add_once(devices_, x.device());
  numbers_.emplace(x.buffer().get(), summed_.size());
  summed_.push_back({x, weights});
  return summed_.size() - 1;
}

std::size_t Readout::add_copy(std::shared_ptr<Buffer> buffer, std::size_t bytes) {
  if (bytes > 0) add_once(devices_, buffer->device());
  copied_.push_back({std::move(buffer), std::vector<std::byte>(bytes)});
  return copied_.size() - 1;
}

void Readout::read() {
  for (const DeviceId device : devices_) read_from(device);

  // A gradient without other handles can be clipped in place.
  for (Summed& one : summed_) one.x = one.weights = Tensor();
  numbers_.clear();
  devices_.clear();
}

void Readout::read_from(DeviceId device) {
  // Select this device's requests.
  std::vector<Summed*> summed;
  std::vector<KernelOperand> in;
  std::vector<std::int64_t> has_weights;
  for (Summed& one : summed_) {
    if (one.x.size() == 0 || one.x.device() != device) continue;
    summed.push_back(&one);
    in.push_back(operand_of(one.x));
    if (one.weights.defined()) in.push_back(operand_of(one.weights));
    has_weights.push_back(one.weights.defined() ? 1 : 0);
  }
  std::vector<std::pair<Copied*, std::size_t>> copied;  // with their offsets in the result
  std::size_t bytes = summed.size() * sizeof(ListedSums);
  for (Copied& one : copied_) {
    if (one.bytes.empty() || one.buffer->device() != device) continue;
    copied.emplace_back(&one, std::exchange(bytes, bytes + one.bytes.size()));
  }

  // Write all results into one buffer.
  const auto results = Buffer::allocate(device, bytes);
  if (!summed.empty()) {
    const KernelOperand out = operand(*results, {std::ssize(summed), sizeof(ListedSums) / 4});
    launch(OpId::list_sums, {.in = in, .out = {&out, 1}, .scalars = {}, .ints = has_weights});
  }
  for (const auto& [one, at] : copied) copy_bytes(*one->buffer, 0, *results, at, one->bytes.size());

  // Read it, and hand out its parts.
  std::vector<std::byte> all(bytes);
  download(*results, 0, all.data(), bytes);
  for (std::size_t i = 0; i < summed.size(); ++i) {
    ListedSums listed{};
    std::memcpy(&listed, all.data() + i * sizeof listed, sizeof listed);
    summed[i]->sums = sums_from(listed);
  }
  for (const auto& [one, at] : copied) {
    std::memcpy(one->bytes.data(), all.data() + at, one->bytes.size());
  }
}

}  // namespace spiraltorch::detail
