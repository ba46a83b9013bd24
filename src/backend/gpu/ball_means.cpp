// The gyromidpoint and the Fréchet mean of groups of points, and their gradients. The device
// decides when an iteration ends, and later launches for a finished group return at once.
#include <algorithm>
#include <bit>
#include <cstdint>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "backend/gpu/ball.hpp"
#include "backend/gpu/kernels.hpp"
#include "backend/gpu/point_sets.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/ball_sums.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kMeanSteps{
    "ball_mean",
    {wgsl::bits, wgsl::pair, wgsl::pair_math, wgsl::pair_teams, wgsl::point_notes,
     wgsl::uniform_value, wgsl::mean_state, wgsl::mean_sweep, wgsl::mean_steps}};
const Shader kMeanGradient{
    "ball_mean_grad",
    {wgsl::bits, wgsl::pair, wgsl::pair_math, wgsl::pair_teams, wgsl::point_notes,
     wgsl::uniform_value, wgsl::mean_state, wgsl::mean_gradient}};

// Values of TASK in wgsl/mean_state.wgsl.
enum class MeanTask : std::uint8_t { midpoint, frechet, midpoint_gradient, frechet_gradient };

class MeanIteration {
 public:
  MeanIteration(const KernelArgs& args, MeanTask task, const BallFrechetMeanCall& call)
      : args_(args),
        task_(task),
        call_(call),
        device_(device_of(args)),
        x_(args.in[0]),
        means_(is_gradient() ? args.in[2] : args.out[0]),
        is_grouped_(args.in.size() == (is_gradient() ? 5U : 3U)),
        space_{call.ball.kappa, call.ball.rim},
        points_(device_, space_, x_),
        rows_(ceil_div(x_.rows, means_.rows)),
        work_(rows_ * (x_.cols + kWorkOfRow)),
        blocks_(wanted_blocks()),
        stride_(kScalars + (kVectors + blocks_) * (x_.cols + kNumbers)),
        most_groups_(std::clamp<std::int64_t>(kMostState / stride_, 1, means_.rows)),
        state_(device_, static_cast<std::uint64_t>(most_groups_ * stride_ * 8)) {}

  // `extra` is the binding of that name in wgsl/mean_steps.wgsl.
  void run(const KernelOperand& extra, bool may_wait) {
    extra_ = &extra;
    for (first_group_ = 0; first_group_ < means_.rows; first_group_ += most_groups_) {
      may_wait ? iterate_and_watch() : iterate_blindly();
      if (!is_gradient()) continue;
      Task task = task_of(kMeanGradient, {.blocks = blocks_});
      task.bind(args_.out[0]).bind(args_.out[1]).run(workgroups(blocks_));
    }
    if (may_wait) check_mean_statuses(statuses_, call_.tol, call_.max_iter);
  }

 private:
  static constexpr std::int64_t kThreads = 256;
  // The sizes in wgsl/mean_state.wgsl, in pairs.
  static constexpr std::int64_t kScalars = 12, kVectors = 6, kNumbers = 4;
  static constexpr std::int64_t kMostState = 1 << 23;
  // Work counts elements. A row's functions take about as long as this many.
  static constexpr std::int64_t kWorkOfRow = 32;
  static constexpr std::int64_t kWorkOfBlock = 1 << 13;
  static constexpr std::int64_t kMostWorkAlone = 1 << 16;
  static constexpr std::int64_t kEndless = std::numeric_limits<std::uint32_t>::max();
  static constexpr unsigned kBegins = 1, kSweeps = 2, kAdvances = 4;

  struct Launch {
    unsigned stages = 0;
    std::int64_t blocks = 1;
    std::int64_t rounds = 1;
  };

  [[nodiscard]] bool is_gradient() const { return task_ >= MeanTask::midpoint_gradient; }
  [[nodiscard]] bool is_frechet() const {
    return task_ == MeanTask::frechet || task_ == MeanTask::frechet_gradient;
  }
  [[nodiscard]] std::int64_t groups() const {
    return std::min(most_groups_, means_.rows - first_group_);
  }
  [[nodiscard]] std::uint64_t workgroups(std::int64_t blocks) const {
    return static_cast<std::uint64_t>(groups() * blocks);
  }

  // Large groups are shared among workgroups, unless there are enough groups to fill a GPU.
  [[nodiscard]] std::int64_t wanted_blocks() const {
    constexpr std::int64_t kBusyWorkgroups = 256;
    if (work_ <= kMostWorkAlone) return 1;
    return std::max<std::int64_t>(
        1, std::min({work_ / kWorkOfBlock, rows_, kBusyWorkgroups / means_.rows}));
  }

  [[nodiscard]] Task task_of(const Shader& shader, const Launch& launch) const {
    constexpr std::int64_t kMostIterations = 1 << 24;  // the state counts them in a float32
    const std::int64_t spare = std::min(kThreads / ceil_div(rows_, launch.blocks), x_.cols);
    const auto lanes = static_cast<std::uint32_t>(std::clamp<std::int64_t>(spare, 1, 32));
    Task task(device_, shader,
              {{"WG", kThreads}, {"TASK", static_cast<std::int64_t>(task_)}, doubles_on(device_)});
    task.bind(x_).bind(points_.notes()).bind(args_.in[1]).bind(args_.in.back()).bind(state_);
    task.u(x_.rows).u(x_.cols).u(is_grouped_).u(first_group_).u(groups()).u(stride_);
    task.u(launch.blocks).u(std::bit_floor(lanes)).u(launch.stages).u(launch.rounds);
    task.u(std::min(call_.max_iter, kMostIterations)).f(std::min(call_.tol, 1e30));
    space_.add_to(task);
    task.u(0);
    return task;
  }

  void dispatch(const Launch& launch) const {
    const bool advances = (launch.stages & kAdvances) != 0;
    Task task = task_of(kMeanSteps, launch);
    task.bind(means_).bind(*extra_).run(workgroups(advances ? 1 : launch.blocks));
  }

  // Each round is a sweep by many workgroups, and a step by one. The larger a group is, the more
  // rounds are worth their launches.
  void share_rounds(bool begins) const {
    const std::int64_t rounds = is_frechet() ? std::min<std::int64_t>(16 + (work_ >> 18), 128) : 1;
    if (begins) dispatch({.stages = kBegins | kAdvances, .rounds = 0});
    for (std::int64_t round = 0; round < rounds; ++round) {
      dispatch({.stages = kSweeps, .blocks = blocks_});
      dispatch({.stages = kAdvances, .blocks = blocks_});
    }
  }

  void iterate_alone(bool begins, std::int64_t rounds) const {
    dispatch({.stages = (begins ? kBegins : 0U) | kSweeps | kAdvances, .rounds = rounds});
  }

  // WebGPU's launches are short, because a desktop resets a GPU that is busy for seconds, and the
  // software adapter ends a thread's loops after 65,535 iterations.
  [[nodiscard]] std::int64_t rounds_of_launch() const {
    if (device_.id().type != DeviceType::wgpu) return kEndless;
    return std::max<std::int64_t>(1, 40000 / (600 + work_ / 64));
  }

  // Without a wait, the last launch must iterate until the mean has converged.
  void iterate_blindly() const {
    constexpr int kShortLaunches = 7;
    bool begins = blocks_ == 1;
    if (!begins) share_rounds(true);
    if (!begins && !is_frechet()) return;
    const std::int64_t rounds = is_frechet() ? rounds_of_launch() : kEndless;
    for (int i = 0; i < kShortLaunches && rounds != kEndless; ++i) {
      iterate_alone(std::exchange(begins, false), rounds);
    }
    iterate_alone(begins, kEndless);
  }

  void iterate_and_watch() {
    const auto is_running = [](float status) {
      return std::bit_cast<std::uint32_t>(status) == kMeanIsRunning;
    };
    statuses_.resize(static_cast<std::size_t>(2 * (first_group_ + groups())));
    const auto own = std::span(statuses_).last(static_cast<std::size_t>(2 * groups()));
    for (bool begins = true; begins || std::ranges::any_of(own, is_running); begins = false) {
      blocks_ > 1 ? share_rounds(begins) : iterate_alone(begins, rounds_of_launch());
      device_.download(block_of(*extra_), static_cast<std::uint64_t>(8 * first_group_), own.data(),
                       own.size_bytes());
    }
  }

  const KernelArgs& args_;
  MeanTask task_;
  BallFrechetMeanCall call_;
  Device& device_;
  const KernelOperand& x_;
  const KernelOperand& means_;
  bool is_grouped_;
  PointSpace space_;
  PointSets points_;
  std::int64_t rows_, work_;  // of an average group
  std::int64_t blocks_, stride_, most_groups_;
  Scratch state_;
  const KernelOperand* extra_ = nullptr;
  std::int64_t first_group_ = 0;
  std::vector<float> statuses_;
};

void gyromidpoint(const KernelArgs& args) {
  MeanIteration(args, MeanTask::midpoint, {read_call<BallSpace>(args)}).run(args.out[0], false);
}

void frechet_mean(const KernelArgs& args) {
  MeanIteration iteration(args, MeanTask::frechet, read_call<BallFrechetMeanCall>(args));
  if (args.out.size() > 1) return iteration.run(args.out[1], false);
  const Temporary statuses(args.out[0], {args.out[0].rows, 2});
  iteration.run(statuses.operand, true);
}

template <MeanTask task>
void mean_gradient(const KernelArgs& args) {
  MeanIteration(args, task, {read_call<BallSpace>(args)}).run(args.in[3], false);
}

}  // namespace

void register_ball_mean(KernelTable& table) {
  set_kernel(table, OpId::ball_gyromidpoint, gyromidpoint);
  set_kernel(table, OpId::ball_frechet_mean, frechet_mean);
  set_kernel(table, OpId::ball_gyromidpoint_grad, mean_gradient<MeanTask::midpoint_gradient>);
  set_kernel(table, OpId::ball_frechet_mean_grad, mean_gradient<MeanTask::frechet_gradient>);
}

}  // namespace spiraltorch::gpu
