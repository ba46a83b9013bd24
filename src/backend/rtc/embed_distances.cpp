// An epoch of the goal "distances": shortest paths from the sampled pivots, then every node's step.
#include <array>
#include <bit>
#include <vector>

#include "backend/gpu/task.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "runtime/distance_epoch.hpp"

namespace spiraltorch::rtc {
namespace {

const gpu::Shader kDistancePaths{
    "distances_paths", {native::distances, native::distances_paths}, true};
const gpu::Shader kDistanceStep{
    "distances_step", {native::distances, native::distances_step}, true};

double run_distance_epoch(const DistanceEpoch& epoch) {
  constexpr std::int64_t kPathThreads = 512, kNodeThreads = 64;
  using Quotient = std::array<double, 2>;
  using Words = std::array<std::uint32_t, sizeof(DistanceEpoch::Numbers) / 4>;
  gpu::Device& device = gpu::Device::get(epoch.points->device(), "fit");
  const auto drawn = static_cast<std::uint64_t>(epoch.numbers.drawn);
  const auto pairs = drawn * static_cast<std::uint64_t>(epoch.numbers.places);
  const auto groups = static_cast<std::uint64_t>(gpu::ceil_div(epoch.numbers.nodes, kNodeThreads));
  const gpu::Scratch lengths(device, pairs * sizeof(double));
  const gpu::Scratch queues(device, pairs * 3 * sizeof(std::uint32_t));
  const gpu::Scratch sums(device, (drawn + groups) * sizeof(Quotient));
  const auto task_of = [&](const gpu::Shader& shader, std::int64_t threads,
                           DistanceEpoch::Lists lists) {
    gpu::Task task(device, shader,
                   {{"WG", threads}, {"DIM", epoch.dim}, {"WIDE", epoch.wide != nullptr ? 1 : 0}});
    task.bind(*lists.begins).bind(*lists.entries).bind(*epoch.drawn).bind(*epoch.points);
    for (const std::uint32_t word : std::bit_cast<Words>(epoch.numbers)) task.u(word);
    return task.bind(lengths).bind(sums);
  };
  task_of(kDistancePaths, kPathThreads, epoch.edges).bind(queues).run(drawn);
  gpu::Task step = task_of(kDistanceStep, kNodeThreads, epoch.near);
  step.bind(*epoch.narrow);
  if (epoch.wide != nullptr) step.bind(*epoch.wide);
  step.run(groups);

  std::vector<Quotient> parts(groups);
  device.download(sums.block(), drawn * sizeof(Quotient), parts.data(), groups * sizeof(Quotient));
  double distortion = 0.0, count = 0.0;
  for (const auto& [above, below] : parts) {
    distortion += above;
    count += below;
  }
  return count > 0 ? distortion / count : 0.0;
}

}  // namespace

void offer_distance_epoch(DeviceType type) {
  offer_of<RunDistanceEpoch>(type) = run_distance_epoch;
}

}  // namespace spiraltorch::rtc
