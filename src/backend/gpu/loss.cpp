#include "runtime/calls/loss.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/row_teams.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"

// Losses: one kernel writes the gradient and partial sums, which the sum kernel adds.
namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kThreads = 256;
constexpr std::int64_t kEach = 8;

using LossShaders = std::array<Shader, 2>;  // [0] without subgroups, [1] with subgroups

LossShaders loss_shaders(std::string_view name, std::string_view terms) {
  return {Shader{name, {wgsl::bits, wgsl::math, wgsl::total_plain, terms, wgsl::loss_main}},
          Shader{name, {wgsl::bits, wgsl::math, wgsl::total_subgroup, terms, wgsl::loss_main}}};
}

const LossShaders kSquared = loss_shaders("squared_error", wgsl::loss_squared);
const LossShaders kLogistic = loss_shaders("logistic_loss", wgsl::loss_logistic);
const LossShaders kAbsolute = loss_shaders("entry_loss", wgsl::loss_absolute);
const LossShaders kHuber = loss_shaders("entry_loss", wgsl::loss_huber);
const Shader kShares{
    "row_shares",
    {wgsl::bits, wgsl::math, wgsl::sums, wgsl::team_plain, wgsl::loss_targets, wgsl::loss_shares}};
const Shader kWeighted{"cross_entropy",
                       {wgsl::bits, wgsl::math, wgsl::sums, wgsl::team_plain, wgsl::loss_targets,
                        wgsl::loss_weighted_entropy}};

// If no gradient is requested, the prediction is bound in its place and not written.
const KernelOperand& gradient_of(const KernelArgs& args) {
  return args.out.size() > 1 ? args.out[1] : args.in[0];
}

// The operands that loss_targets.wgsl reads. One that the call does not use is bound, but not read.
struct Targets {
  KernelOperand target;
  KernelOperand class_weights;
  CrossEntropyCall call;
  std::int64_t classes = 0;  // their number if the target is a column of classes

  Task& bind_to(Task& task, std::int64_t blocks) const {
    task.bind(target).bind(class_weights).u(target.rows).u(classes).u(blocks);
    return task.u(call.weighs_classes).f(call.ignored);
  }
};

// Writes each row's weight over the mean's denominator. Many rows need a launch for partial sums.
void share_rows(const Targets& targets, const KernelOperand& weights, const KernelOperand& out) {
  enum Stage : std::uint8_t { kPartialSums, kFromPartialSums, kBoth };
  const std::int64_t blocks = std::min(kThreads, ceil_div(out.rows, kThreads * kEach));
  const Temporary parts(out, {blocks, 2});
  const auto run = [&](Stage stage) {
    Task task(Device::get(out.buffer->device(), "launch"), kShares,
              {{"WG", kThreads}, {"TEAM", kThreads}});
    targets.bind_to(task, blocks).bind(weights).bind(parts.operand).bind(out);
    task.u(targets.call.weighs_rows).u(stage).u(0).run(static_cast<std::uint64_t>(blocks));
  };
  if (blocks == 1) return run(kBoth);
  run(kPartialSums);
  run(kFromPartialSums);
}

void share_by_weights(const KernelOperand& weights, const KernelOperand& out) {
  share_rows({weights, weights, {.weighs_rows = true}}, weights, out);
}

void row_shares(const KernelArgs& args) { share_by_weights(args.in[0], args.out[0]); }

// A third operand holds the rows' weights.
void elementwise(const KernelArgs& args, const LossShaders& shaders, const LogisticLossCall& call) {
  const KernelOperand& p = args.in[0];
  Device& device = device_of(args);
  std::optional<Temporary> shares;
  if (args.in.size() > 2) share_by_weights(args.in[2], shares.emplace(p, Shape{p.rows, 1}).operand);

  const std::int64_t blocks = ceil_div(p.size(), kThreads * kEach);
  const Temporary sums(p, {1, blocks});
  Task task(device, shaders[device.limits().subgroups ? 1 : 0],
            {{"WG", kThreads}, {"EACH", kEach}, {"WEIGHTED", shares.has_value()}});
  task.bind(p).bind(args.in[1]).bind(blocks == 1 ? args.out[0] : sums.operand);
  task.bind(gradient_of(args)).bind(shares ? shares->operand : p);
  task.u(p.size()).u(blocks).f(1.0 / static_cast<double>(shares ? p.cols : p.size()));
  task.u(args.out.size() > 1).u(call.checked);
  task.f(call.slope).f(call.shift).f(call.low).f(call.high).u(p.cols);
  task.run(static_cast<std::uint64_t>(blocks));
  if (blocks > 1) run_op(OpId::sum, {sums.operand}, {args.out[0]}, {-1});
}

void squared_error(const KernelArgs& args) { elementwise(args, kSquared, {}); }
void logistic_loss(const KernelArgs& args) {
  elementwise(args, kLogistic, read_call<LogisticLossCall>(args));
}

void entry_loss(const KernelArgs& args) {
  const auto call = read_call<EntryLossCall>(args);
  switch (call.kind) {
    case EntryLoss::squared:
      return elementwise(args, kSquared, {});
    case EntryLoss::absolute:
      return elementwise(args, kAbsolute, {});
    case EntryLoss::huber:
      return elementwise(args, kHuber, {.high = call.delta});
    case EntryLoss::logistic:
      return elementwise(args, kLogistic, {call.slope, call.shift, call.low, call.high});
  }
}

// Computes the log-probabilities in the gradient's memory, and then replaces them by the gradient.
void weighted_entropy(const KernelArgs& args, const CrossEntropyCall& call) {
  const KernelOperand& p = args.in[0];
  const KernelOperand& t = args.in[1];
  std::optional<Temporary> spare;
  const KernelOperand& logs =
      args.out.size() > 1 ? args.out[1] : spare.emplace(p, Shape{p.rows, p.cols}).operand;
  run_op(OpId::log_softmax, {p}, {logs});

  const Targets targets{t, args.in.back(), call, t.cols == 1 ? p.cols : 0};
  const Temporary terms(p, {p.rows, 1});  // it holds the rows' shares at first
  share_rows(targets, call.weighs_rows ? args.in[2] : t, terms.operand);

  // A few team sizes suffice, and each needs a compilation.
  const std::int64_t team = p.cols <= 64 ? 4 : p.cols <= 2048 ? 32 : kThreads;
  const std::int64_t blocks = ceil_div(p.rows, kThreads / team);
  Task task(device_of(args), kWeighted, {{"WG", kThreads}, {"TEAM", team}});
  targets.bind_to(task, blocks).bind(logs).bind(terms.operand);
  task.u(p.cols).f(1.0 - call.smoothing).f(call.smoothing / static_cast<double>(p.cols)).u(0);
  task.run(static_cast<std::uint64_t>(blocks));
  run_op(OpId::sum, {terms.operand}, {args.out[0]}, {-1});
}

// The shaders of log_softmax compute a long row's statistics before the loss terms.
struct EntropyShaders {
  Shader pieces, combine, terms;

  EntropyShaders(bool fours, bool subgroups) {
    combine = {"cross_entropy",
               {wgsl::bits, wgsl::math, wgsl::softmax_params, wgsl::sums, wgsl::order_key,
                subgroups ? wgsl::team_subgroup : wgsl::team_plain}};
    pieces = combine;
    pieces.parts.insert(pieces.parts.end(), {fours ? wgsl::softmax_vector : wgsl::softmax_scalar,
                                             wgsl::softmax_g_none, wgsl::softmax_terms});
    terms = pieces;
    combine.parts.push_back(wgsl::softmax_combine);
    pieces.parts.push_back(wgsl::softmax_pieces);
    terms.parts.push_back(wgsl::loss_entropy);
  }

  static const EntropyShaders& of(bool fours, bool subgroups) {
    static const std::array<EntropyShaders, 4> shaders{
        {{false, false}, {false, true}, {true, false}, {true, true}}};
    return shaders[(fours ? 2U : 0U) + (subgroups ? 1U : 0U)];
  }
};

void plain_entropy(const KernelArgs& args) {
  constexpr std::uint64_t kStatsBytes = 12;
  const KernelOperand& p = args.in[0];
  const KernelOperand& t = args.in[1];
  Device& device = device_of(args);
  const RowTeams teams(device, p);
  const bool fours = p.cols % 4 == 0, classes = t.cols == 1, is_long = teams.splits > 1;
  const EntropyShaders& shaders = EntropyShaders::of(fours, device.limits().subgroups);
  const Constant log_softmax{"OP", 1}, slots{"PER", teams.slots};
  const Constant team{"TEAM", teams.team}, threads{"WG", teams.threads};
  const auto run = [&](Task& task, std::int64_t groups) {
    task.u(p.rows).u(p.cols).u(teams.splits).u(teams.blocks).u(0).u(0);
    task.run(static_cast<std::uint64_t>(groups));
  };
  const std::int64_t long_rows = is_long ? p.rows : 1;  // a binding cannot be empty
  const Scratch whole(device, static_cast<std::uint64_t>(long_rows) * kStatsBytes);
  const Temporary masses(p, {long_rows, 1});
  if (is_long) {
    const Scratch pieces(device, static_cast<std::uint64_t>(teams.blocks) * kStatsBytes);
    Task of_pieces(device, shaders.pieces, {log_softmax, slots, team, threads});
    run(of_pieces.bind(p).bind(pieces), teams.blocks);
    Task of_rows(device, shaders.combine, {log_softmax, slots, team, threads});
    run(of_rows.bind(pieces).bind(whole), p.rows);
    if (!classes) run_op(OpId::sum, {t}, {masses.operand}, {1});
  }
  const Temporary terms(p, {p.rows, classes ? 1 : teams.splits});
  const Constant step{"STEP", fours ? 1 : teams.team}, grad{"GRAD", args.out.size() > 1};
  Task task(device, shaders.terms,
            {log_softmax, slots, team, threads, step, grad, {"CLASSES", classes}});
  task.bind(p).bind(gradient_of(args)).bind(t).bind(terms.operand);
  run(task.bind(whole).bind(masses.operand), teams.blocks);
  run_op(OpId::sum, {terms.operand}, {args.out[0]}, {-1});
}

void cross_entropy(const KernelArgs& args) {
  const auto call = read_call<CrossEntropyCall>(args);
  const bool is_plain = args.in.size() == 2 && call.smoothing == 0.0 && std::isnan(call.ignored);
  is_plain ? plain_entropy(args) : weighted_entropy(args, call);
}

}  // namespace

void register_loss(KernelTable& table) {
  set_kernel(table, OpId::squared_error, squared_error);
  set_kernel(table, OpId::cross_entropy, cross_entropy);
  set_kernel(table, OpId::logistic_loss, logistic_loss);
  set_kernel(table, OpId::entry_loss, entry_loss);
  set_kernel(table, OpId::row_shares, row_shares);
}

}  // namespace spiraltorch::gpu
