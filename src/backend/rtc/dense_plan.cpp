#include "backend/rtc/dense_plan.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "backend/gpu/task.hpp"
#include "backend/rtc/native.hpp"
#include "base/per_process.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {
namespace {

using gpu::ceil_div;

constexpr std::int64_t kSharedNumbers = 12288;  // 48 KiB, which every GPU offers a workgroup
constexpr std::size_t kMostLayers = 8;          // each lengthens the compilation
// The longest sum that one workgroup computes, over a batch or a layer's inputs.
constexpr std::int64_t kLongestSum = 4096;
// The most weights times rows in a step. Beyond it, launch overhead is negligible and the vendor's
// products are faster.
constexpr std::int64_t kMostOfStep = std::int64_t{1} << 30U;
// The most such work in one launch, which cannot be interrupted: some milliseconds on a large GPU.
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

}  // namespace

std::int64_t steps_of_launch(const dense::Training& training) {
  if (training.layers.size() > kMostLayers || training.rows > kLongestSum) return 0;
  std::int64_t work = 0;
  for (const dense::Layer& layer : training.layers) {
    if (std::max(layer.in, layer.out) > kLongestSum) return 0;
    // Small batches cost a whole tile, and the weights must be moved anyway.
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

}  // namespace spiraltorch::rtc
