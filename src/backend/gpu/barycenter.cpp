// Launches the steps of a geometric barycenter.
#include <algorithm>
#include <numeric>
#include <vector>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/barycenter_kernel.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kBarycenter{"barycenter",
                         {wgsl::bits, wgsl::math, wgsl::sums, wgsl::order_key, wgsl::team_plain,
                          wgsl::team_repeated, wgsl::barycenter}};

class BarycenterSteps {
 public:
  BarycenterSteps(Device& device, const BarycenterJob& job)
      : device_(device),
        job_(job),
        cells_(job.densities[0].size()),
        count_(std::ssize(job.densities)),
        stacked_(std::clamp<std::int64_t>(most_stacked(device) / cells_, 1, count_)),
        collects_(std::min<std::int64_t>(ceil_div(cells_, 16 * kThreads), 1024)),
        pools_(std::min<std::int64_t>(ceil_div(cells_, kThreads), 1024)),
        powers_(std::min<std::int64_t>(ceil_div(cells_, 4 * kThreads), 256)),
        stack_(device, bytes(stacked_ * cells_)),
        weights_(device, bytes(count_)),
        logs_(device, bytes(cells_)),
        means_(device, bytes(cells_)),
        parts_(device, bytes(std::max(stacked_ * collects_, 2 * pools_ + powers_))),
        report_(device, bytes(count_ + 2 * powers_ * std::ssize(job.stages))) {}

  [[nodiscard]] BarycenterSums run() const {
    std::vector<float> weights;
    for (const double weight : job_.weights) {
      weights.push_back(weight > 0 ? static_cast<float>(weight) : -1.0F);
    }
    device_.upload(weights_.block(), 0, weights.data(), weights_.bytes());
    for (std::int64_t first = 0; first < count_; first += stacked_) {
      pool(first, std::min(stacked_, count_ - first));
    }

    const Step exponentiate{.kind = Kind::exponentiate, .blocks = powers_};
    task_of(exponentiate).run(static_cast<std::uint64_t>(powers_));
    TaskList stages;
    for (std::size_t k = 0; k < job_.stages.size(); ++k) {
      stages.add(task_of({.kind = Kind::mix,
                          .blocks = powers_,
                          .density = &job_.stages[k],
                          .first = count_ + 2 * powers_ * static_cast<std::int64_t>(k),
                          .alpha = job_.alphas[k]}),
                 static_cast<std::uint64_t>(powers_));
    }
    stages.run();
    return read();
  }

 private:
  static constexpr std::int64_t kThreads = 256;
  enum class Kind : std::uint8_t { collect, weigh, pool, exponentiate, mix };

  // One dispatch, in the terms of the shader's parameters.
  struct Step {
    Kind kind;
    std::int64_t blocks;
    const KernelOperand* density = nullptr;
    std::int64_t slot = 0, first = 0;
    double alpha = 0.0;
  };

  static std::uint64_t bytes(std::int64_t numbers) {
    return 4 * static_cast<std::uint64_t>(numbers);
  }

  // A kernel binds few buffers, so the densities are copied into one, up to 256 MiB at a time.
  static std::int64_t most_stacked(const Device& device) {
    return std::min<std::int64_t>(most_part_bytes(device) / 4, 1 << 26);
  }

  [[nodiscard]] Task task_of(const Step& step) const {
    Task task(device_, kBarycenter,
              {{"WG", kThreads}, {"STEP", static_cast<std::int64_t>(step.kind)}});
    task.bind(step.density != nullptr ? *step.density : job_.densities[0]);
    task.bind(stack_).bind(weights_).bind(logs_).bind(means_).bind(parts_).bind(report_);
    task.u(cells_).u(step.blocks).u(step.slot).u(step.first);
    task.u(step.kind == Kind::weigh ? collects_ : pools_).u(powers_);
    task.f(job_.power).f(step.alpha).u(0);
    return task;
  }

  void pool(std::int64_t first, std::int64_t count) const {
    TaskList densities;
    for (std::int64_t u = 0; u < count; ++u) {
      const KernelOperand& density = job_.densities[static_cast<std::size_t>(first + u)];
      densities.add(
          task_of({.kind = Kind::collect, .blocks = collects_, .density = &density, .slot = u}),
          static_cast<std::uint64_t>(collects_));
    }
    densities.run();
    task_of({.kind = Kind::weigh, .blocks = count, .first = first})
        .run(static_cast<std::uint64_t>(count));
    task_of({.kind = Kind::pool, .blocks = pools_, .slot = count, .first = first})
        .run(static_cast<std::uint64_t>(pools_));
  }

  [[nodiscard]] BarycenterSums read() const {
    std::vector<float> numbers(report_.bytes() / 4);
    device_.download(report_.block(), 0, numbers.data(), report_.bytes());
    auto next = numbers.begin() + count_;
    BarycenterSums out{.masses = {numbers.begin(), next}, .entropies = {}, .divergences = {}};
    while (next != numbers.end()) {
      for (std::vector<double>* sums : {&out.entropies, &out.divergences}) {
        sums->push_back(std::accumulate(next, next + powers_, 0.0));
        next += powers_;
      }
    }
    return out;
  }

  Device& device_;
  const BarycenterJob& job_;
  std::int64_t cells_, count_, stacked_;
  std::int64_t collects_, pools_, powers_;  // the workgroups of these steps
  Scratch stack_, weights_, logs_, means_, parts_, report_;
};

std::optional<BarycenterSums> run_barycenter(const BarycenterJob& job) {
  Device& device = Device::get(job.densities[0].buffer->device(), "barycenter");
  if (!fits_whole(device, job.densities[0])) {
    return std::nullopt;
  }
  return BarycenterSteps(device, job).run();
}

}  // namespace

void offer_barycenter(DeviceType type) { offer_of<BarycenterKernel>(type) = run_barycenter; }

}  // namespace spiraltorch::gpu
