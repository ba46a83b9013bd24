// Runs a dense network's steps with one upload, one launch and one download.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <span>
#include <vector>

#include "backend/gpu/task.hpp"
#include "backend/rtc/dense_plan.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/own_kernels.hpp"

namespace spiraltorch::rtc {
namespace {

// These three structs match native/dense_network.cuh.
struct DenseSettings {
  std::int32_t steps, rows;
  float rate, decay, beta1, rest1, beta2, rest2, eps, keep, clip;
};
struct DenseBatch {
  const void* input;
  const void* target;
  float inverse1, inverse2;
};
struct DenseControl {
  std::uint32_t arrivals, sound_steps;
};

DenseSettings settings_of(const dense::Training& training, std::size_t steps) {
  const OptimStepCall& rule = training.rule;
  const auto single = [](double x) { return static_cast<float>(std::clamp(x, -3e38, 3e38)); };
  return {.steps = static_cast<std::int32_t>(steps),
          .rows = static_cast<std::int32_t>(training.rows),
          .rate = single(rule.rate),
          .decay = single(rule.decoupled ? 0.0 : rule.decay),
          .beta1 = single(rule.beta1),
          .rest1 = single(rule.adam ? 1.0 - rule.beta1 : 1.0),
          .beta2 = single(rule.beta2),
          .rest2 = single(1.0 - rule.beta2),
          .eps = single(rule.narrow_eps()),
          .keep = single(rule.decoupled ? 1.0 - rule.rate * rule.decay : 1.0),
          .clip = single(training.clip_norm.value_or(0.0))};
}

const void* on_gpu(const Buffer* buffer) { return address(gpu::block_of(*buffer), 0); }

// One GPU allocation for all that a launch needs. Its first parts are uploaded from the host.
class Parcel {
 public:
  static constexpr std::uint64_t kAlignment = 256;

  Parcel(Device& device, std::uint64_t bytes) : device_(device), memory_(device, bytes) {}

  gpu::Binding room(std::uint64_t bytes) {
    const gpu::Binding part{&memory_.block(), used_, bytes};
    used_ += gpu::ceil_div(bytes, kAlignment) * kAlignment;
    return part;
  }
  gpu::Binding add(const void* from, std::uint64_t bytes) {
    const auto* first = static_cast<const std::byte*>(from);
    packed_.resize(used_);
    packed_.insert(packed_.end(), first, first + bytes);
    return room(bytes);
  }
  template <class T>
  gpu::Binding add(const std::vector<T>& list) {
    return add(list.data(), std::span(list).size_bytes());
  }
  /// The device address of a GPU buffer, or of a host buffer's copy.
  const void* place(const Buffer* buffer) {
    if (buffer->device() == device_.id()) return on_gpu(buffer);
    return address(memory_.block(), add(host_view(*buffer), buffer->bytes()).offset);
  }
  void send() { device_.upload(memory_.block(), 0, packed_.data(), packed_.size()); }

 private:
  Device& device_;
  gpu::Scratch memory_;
  std::vector<std::byte> packed_;
  std::uint64_t used_ = 0;
};

std::vector<const void*> tensors_of(const dense::Training& training) {
  std::vector<const void*> all;
  for (const dense::Layer& layer : training.layers) {
    for (std::size_t plane = 0; plane < layer.weight.size(); ++plane) {
      all.push_back(on_gpu(layer.weight[plane]));
      all.push_back(layer.bias.empty() ? nullptr : on_gpu(layer.bias[plane]));
    }
  }
  return all;
}

std::uint64_t bytes_on_host(std::span<const dense::Samples> batches) {
  std::uint64_t bytes = 0;
  for (const dense::Samples& batch : batches) {
    for (const Buffer* part : {batch.input, batch.target}) {
      if (part->device() == DeviceId{}) bytes += part->bytes() + Parcel::kAlignment;
    }
  }
  return bytes;
}

std::vector<DenseBatch> batches_in(Parcel& parcel, const dense::Training& training,
                                   std::size_t steps) {
  std::vector<DenseBatch> all;
  all.reserve(steps);
  for (const dense::Samples& batch : std::span(training.batches).first(steps)) {
    const auto t = static_cast<double>(training.steps_before + std::ssize(all) + 1);
    const auto inverse = [&](double beta) {
      return training.rule.adam ? static_cast<float>(1.0 / (1.0 - std::pow(beta, t))) : 1.0F;
    };
    all.push_back({parcel.place(batch.input), parcel.place(batch.target),
                   inverse(training.rule.beta1), inverse(training.rule.beta2)});
  }
  return all;
}

// `results` has the number of steps taken, then each step's sum of losses and squared gradient
// norm.
std::vector<dense::Figures> figures_of(const dense::Training& training,
                                       const std::vector<double>& results) {
  const bool by_entry = training.loss == dense::Loss::squares;
  const auto terms =
      static_cast<double>(training.rows * (by_entry ? training.layers.back().out : 1));
  std::vector<dense::Figures> all(static_cast<std::size_t>(results[0]));
  for (std::size_t n = 0; n < all.size(); ++n) {
    all[n] = {static_cast<float>(results[1 + 2 * n] / terms), std::sqrt(results[2 + 2 * n])};
  }
  return all;
}

bool serves_dense(const dense::Training& training) {
  const Device& device = Device::get(training.device, "train_epoch");
  return device.has_warps() && device.uses_native() && steps_of_launch(training) > 0;
}

std::vector<dense::Figures> train_dense(const dense::Training& training) {
  Device& device = Device::get(training.device, "train_epoch");
  const DensePlan plan = plan_dense(training, device.caps().compute_units);
  const auto steps =
      std::min(training.batches.size(), static_cast<std::size_t>(steps_of_launch(training)));
  const auto groups = static_cast<std::uint64_t>(plan.groups);
  const std::vector<const void*> tensors = tensors_of(training);
  std::vector<double> results(1 + 2 * steps);

  const std::uint64_t states = 2 * static_cast<std::uint64_t>(plan.state) * sizeof(float);
  const std::uint64_t outputs =
      static_cast<std::uint64_t>(training.rows * plan.columns) * sizeof(float);
  const std::uint64_t totals = 2 * steps * groups * (kDenseThreads / 32) * sizeof(double);
  const std::uint64_t of_results = std::span(results).size_bytes();
  const std::uint64_t sent = bytes_on_host(std::span(training.batches).first(steps)) +
                             std::span(tensors).size_bytes() + steps * sizeof(DenseBatch);
  Parcel parcel(device, sent + states + 2 * outputs + totals + of_results +
                            gpu::kMaxBindings * Parcel::kAlignment);
  const DenseControl control{0, static_cast<std::uint32_t>(steps)};
  const std::vector<DenseBatch> batches = batches_in(parcel, training, steps);
  const std::array bindings{parcel.add(&control, sizeof control),
                            parcel.add(tensors),
                            parcel.add(batches),
                            parcel.room(states),
                            parcel.room(outputs),
                            parcel.room(outputs),
                            parcel.room(totals),
                            parcel.room(of_results)};
  parcel.send();

  const DenseSettings settings = settings_of(training, steps);
  const std::array constants{gpu::Constant{"WG", kDenseThreads}};
  if (!device.dispatch_together(*plan.shader, constants, bindings,
                                std::as_bytes(std::span(&settings, 1)), groups)) {
    return {};
  }
  device.download(*bindings.back().block, bindings.back().offset, results.data(), of_results);
  return figures_of(training, results);
}

}  // namespace

void offer_dense_steps(DeviceType type) {
  offer_of<dense::Trainer>(type) = {serves_dense, train_dense};
}

}  // namespace spiraltorch::rtc
