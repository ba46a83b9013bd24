#include <optional>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/row_teams.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/reduce.hpp"

// Layer normalisation, with one team of threads per row. The gradients of weight and bias are
// column sums.
namespace spiraltorch::gpu {
namespace {

const Shader kWords{"layer_norm", {wgsl::bits, wgsl::layer_norm_words, wgsl::layer_norm}};
const Shader kFours{"layer_norm", {wgsl::bits, wgsl::layer_norm_fours, wgsl::layer_norm}};

// Absent operands are null. If g is given, y receives the gradient with respect to x.
struct NormOperands {
  const KernelOperand* g = nullptr;
  const KernelOperand* w = nullptr;
  const KernelOperand* b = nullptr;
  const KernelOperand* y = nullptr;
  // Receives each workgroup's column sums of g⊙x̂. If `sums` is 2, those of g follow below them.
  const KernelOperand* products = nullptr;
  std::int64_t sums = 0;
};

const KernelOperand* input(const KernelArgs& args, std::size_t i) {
  return i < args.in.size() ? &args.in[i] : nullptr;
}

void normalise(const KernelArgs& args, const NormOperands& with, double eps) {
  const KernelOperand& x = args.in[0];
  Device& device = device_of(args);
  const RowTeams teams(device, x);
  const auto run = [&](int known, const Temporary& pieces, const Temporary& levels,
                       const Temporary& spreads) {
    Task task(device, x.cols % 4 == 0 ? kFours : kWords,
              {{"WG", teams.threads},
               {"TEAM", teams.team},
               {"PER", teams.slots},
               {"GRAD", with.g != nullptr}});
    for (const auto* given :
         {&x, with.g != nullptr ? with.g : with.b, with.w, with.y, with.products}) {
      task.bind(given != nullptr ? *given : x);
    }
    task.bind(pieces.operand).bind(levels.operand).bind(spreads.operand);
    task.u(x.rows).u(x.cols).u(teams.splits).u(teams.blocks).u(known).f(eps);
    for (const auto* given : {with.w, with.b, with.y}) task.u(given != nullptr);
    task.u(with.sums).u(0).run(static_cast<std::uint64_t>(teams.blocks));
  };
  if (teams.splits == 1) {
    const Temporary unused(x, {4, 1});
    return run(0, unused, unused, unused);
  }
  const Temporary pieces(x, {4 * x.rows, teams.splits});
  const Temporary levels(x, {4 * x.rows, 1}), spreads(x, {4 * x.rows, 1});
  run(0, pieces, levels, spreads);
  run_op(OpId::sum, {pieces.operand}, {levels.operand}, {1});
  run(1, pieces, levels, spreads);
  run_op(OpId::sum, {pieces.operand}, {spreads.operand}, {1});
  run(2, pieces, levels, spreads);
}

void layer_norm(const KernelArgs& args) {
  normalise(args, {.w = input(args, 1), .b = input(args, 2), .y = args.out.data()},
            args.scalars[0]);
}

void layer_norm_grad(const KernelArgs& args) {
  const KernelOperand& g = args.in[1];
  const auto call = read_call<LayerNormGradCall>(args);
  const KernelOperand* out = args.out.data();
  NormOperands with{.g = &g, .w = input(args, 2)};
  std::optional<Temporary> products;
  if ((call.wanted & 1) != 0) with.y = out++;

  // A workgroup with one row would only copy g, so the bias then sums g itself.
  const RowTeams teams(device_of(args), g);
  const std::int64_t rows_of_group = teams.threads / teams.team;
  if ((call.wanted & 2) != 0) {
    with.sums = (call.wanted & 4) != 0 && rows_of_group > 1 ? 2 : 1;
    const Shape shape{with.sums * ceil_div(g.rows, rows_of_group), g.cols};
    with.products = &products.emplace(g, shape).operand;
  }
  if ((call.wanted & 3) != 0) normalise(args, with, call.eps);
  if (products) sum_stacked_columns(products->operand, {out, out + with.sums});
  if ((call.wanted & 4) != 0 && with.sums < 2) run_op(OpId::sum, {g}, {out[with.sums]}, {0});
}

}  // namespace

void register_norm(KernelTable& table) {
  set_kernel(table, OpId::layer_norm, layer_norm);
  set_kernel(table, OpId::layer_norm_grad, layer_norm_grad);
}

}  // namespace spiraltorch::gpu
