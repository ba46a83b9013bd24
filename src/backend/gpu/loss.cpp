#include "runtime/calls/loss.hpp"

#include <array>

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

// If no gradient is requested, the prediction is bound in its place and not written.
const KernelOperand& gradient_of(const KernelArgs& args) {
  return args.out.size() > 1 ? args.out[1] : args.in[0];
}

void elementwise(const KernelArgs& args, const LossShaders& shaders, const LogisticLossCall& call) {
  const KernelOperand& p = args.in[0];
  Device& device = device_of(args);
  const std::int64_t blocks = ceil_div(p.size(), kThreads * kEach);
  const Temporary sums(p, {1, blocks});
  Task task(device, shaders[device.limits().subgroups ? 1 : 0],
            {{"WG", kThreads}, {"EACH", kEach}});
  task.bind(p).bind(args.in[1]).bind(blocks == 1 ? args.out[0] : sums.operand);
  task.bind(gradient_of(args));
  task.u(p.size()).u(blocks).f(1.0 / static_cast<double>(p.size())).u(args.out.size() > 1);
  task.u(call.checked).f(call.slope).f(call.shift).f(call.low).f(call.high);
  task.run(static_cast<std::uint64_t>(blocks));
  if (blocks > 1) run_op(OpId::sum, {sums.operand}, {args.out[0]}, {-1});
}

void squared_error(const KernelArgs& args) { elementwise(args, kSquared, {}); }
void logistic_loss(const KernelArgs& args) {
  elementwise(args, kLogistic, read_call<LogisticLossCall>(args));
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

void cross_entropy(const KernelArgs& args) {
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

}  // namespace

void register_loss(KernelTable& table) {
  set_kernel(table, OpId::squared_error, squared_error);
  set_kernel(table, OpId::cross_entropy, cross_entropy);
  set_kernel(table, OpId::logistic_loss, logistic_loss);
}

}  // namespace spiraltorch::gpu
