// The fused training kernel for small dense networks: plans its launch, and runs the steps with one
// upload, one launch and one download.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "backend/gpu/device.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "base/per_process.hpp"
#include "runtime/dense_training.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {
namespace {

inline constexpr std::int64_t kDenseThreads = 256;

/// How native/dense_steps.cuh trains a network.
struct DensePlan {
  const gpu::Shader* shader = nullptr;  ///< has the network's sizes compiled in
  std::int64_t groups = 0;              ///< workgroups, at most one per multiprocessor
  std::int64_t state = 0;               ///< floats of the padded weights and their moments
  std::int64_t columns = 0;             ///< total output columns of all layers, padded
};

using gpu::ceil_div;

constexpr std::int64_t kSharedNumbers = 12288;  // 48 KiB, which every GPU offers a workgroup
constexpr std::size_t kMostLayers = 8;          // each layer adds compile time
// The longest sum that one workgroup computes, over a batch or a layer's inputs.
constexpr std::int64_t kLongestSum = 4096;
// The limit on weights × rows per step. Beyond it, launch overhead is negligible and the vendor's
// matrix products are faster.
constexpr std::int64_t kMostOfStep = std::int64_t{1} << 30U;
// The limit on weights × rows × steps per launch, since a launch cannot be interrupted. It takes a
// few milliseconds on a large GPU.
constexpr std::int64_t kMostOfLaunch = std::int64_t{1} << 35U;
constexpr std::int64_t kMostSteps = 1024;

std::int64_t in_fours(std::int64_t n) { return ceil_div(n, 4) * 4; }

// An odd multiple of four, so that neighbouring rows use different banks of shared memory.
std::int64_t tail_stride(const dense::Layer& layer) { return in_fours(layer.out) | 4; }

// The last layers, which a workgroup holds in shared memory with some rows of a batch.
struct Tail {
  std::size_t first = 0;
  std::int64_t rows = 1;
};

Tail tail_of(const dense::Training& training, std::int64_t multiprocessors) {
  Tail tail{training.layers.size(), 1};
  const std::int64_t of_loss = 2 * in_fours(training.layers.back().out);  // outputs and targets
  while (tail.rows < kDenseThreads / 32 && tail.rows * multiprocessors < training.rows &&
         2 * tail.rows * of_loss <= kSharedNumbers) {
    tail.rows *= 2;
  }
  for (std::int64_t used = tail.rows * of_loss; tail.first > 0; --tail.first) {
    const dense::Layer& layer = training.layers[tail.first - 1];
    used += (layer.in + 1) * tail_stride(layer) + tail.rows * in_fours(layer.in);
    if (used > kSharedNumbers) break;
  }
  return tail;
}

// Interns the shader, since compiled kernels are cached by its address.
const gpu::Shader& shader_with(std::string macros) {
  struct Known {
    ForkMutex mutex;
    std::map<std::string, gpu::Shader> shaders;
  };
  static auto& known = *new Known;
  const std::lock_guard lock(known.mutex);
  auto& [retained, shader] = *known.shaders.try_emplace(std::move(macros)).first;
  if (shader.parts.empty()) {
    shader = {"dense_steps",
              {retained, native::dense_network, native::dense_tile, native::dense_tail,
               native::dense_update, native::dense_steps},
              true};
  }
  return shader;
}

// Returns the maximum number of training steps in one launch, or 0 if the network is better trained
// operation by operation.
std::int64_t steps_of_launch(const dense::Training& training) {
  if (training.layers.size() > kMostLayers || training.rows > kLongestSum) return 0;
  std::int64_t work = 0;
  for (const dense::Layer& layer : training.layers) {
    if (std::max(layer.in, layer.out) > kLongestSum) return 0;
    // Count at least 256 rows: a small batch still costs a whole tile and moves all weights.
    work += layer.in * layer.out * std::max<std::int64_t>(training.rows, 256);
  }
  return work == 0 || work > kMostOfStep ? 0 : std::min(kMostSteps, kMostOfLaunch / work);
}

DensePlan plan_dense(const dense::Training& training, std::int64_t multiprocessors) {
  DensePlan plan;
  const Tail tail = tail_of(training, multiprocessors);
  plan.groups = ceil_div(training.rows, tail.rows);
  // The smallest tile size at which each workgroup gets at most one tile.
  const auto side_for = [&](const auto& tiles_of) {
    std::int64_t side = 16;
    while (side < 64 && tiles_of(side) > multiprocessors) side *= 2;
    plan.groups = std::min(multiprocessors, std::max(plan.groups, tiles_of(side)));
    return side;
  };
  std::string layers;
  std::int64_t plane = 0;
  for (std::size_t l = 0; l < training.layers.size(); ++l) {
    const dense::Layer& layer = training.layers[l];
    const auto tiles = [&](std::int64_t side) {
      return ceil_div(training.rows, side) * ceil_div(layer.out, side);
    };
    const std::int64_t stride = l < tail.first ? in_fours(layer.out) : tail_stride(layer);
    layers += text('{', layer.in, ',', layer.out, ',', static_cast<int>(layer.activation), ',',
                   layer.bias.empty() ? 0 : 1, ',', stride, ',', plane, ',', plan.columns, ',',
                   l < tail.first ? side_for(tiles) : 0, "},");
    plane += (layer.in + 1) * stride;
    plan.columns += in_fours(layer.out);
  }
  const std::int64_t weight_tile = side_for([&](std::int64_t side) {
    std::int64_t tiles = 0;
    for (const dense::Layer& layer : training.layers) {
      tiles += ceil_div(layer.in + 1, side) * ceil_div(layer.out, side);
    }
    return tiles;
  });
  const std::int64_t tail_end = plane;
  plane = ceil_div(plane, 32) * 32;  // whole cache lines
  const auto planes = static_cast<std::int64_t>(training.layers.front().weight.size());
  plan.state = planes * plane;
  std::string macros;
  const auto define = [&](const char* name, const auto& value) {
    macros += text("#define ", name, ' ', value, '\n');
  };
  define("LAYERS", layers);
  define("DEPTH", training.layers.size());
  define("TAIL", tail.first);
  define("TAIL_END", tail_end);
  define("TAIL_ROWS", tail.rows);
  define("WEIGHT_TILE", weight_tile);
  define("PLANE", plane);
  define("PLANES", planes);
  define("SHARED", kSharedNumbers);
  define("LOSS", static_cast<int>(training.loss));
  define("NESTEROV", training.rule.nesterov ? 1 : 0);
  define("CLIPS", training.clip_norm ? 1 : 0);
  plan.shader = &shader_with(std::move(macros));
  return plan;
}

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

// Returns the number by which a batch's summed loss is divided.
double terms_of_loss(const dense::Training& training) {
  const bool by_entry = training.loss == dense::Loss::squares;
  return static_cast<double>(training.rows * (by_entry ? training.layers.back().out : 1));
}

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

// Decodes `results`: the number of steps taken, then each step's summed loss and squared gradient
// norm.
std::vector<dense::Figures> figures_of(const dense::Training& training,
                                       const std::vector<double>& results) {
  const double terms = terms_of_loss(training);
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
