#include <algorithm>
#include <array>
#include <bit>
#include <vector>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kThreads = 256;
constexpr std::int64_t kPiece = 16 * kThreads;  // columns of a long row's piece
constexpr std::uint64_t kStatsBytes = 12;
constexpr std::uint64_t kExchangeBytes = 24;  // workgroup memory of a thread

enum class Op : std::uint8_t { softmax, log_softmax, softmax_grad, log_softmax_grad };
enum class Step : std::uint8_t { rows, pieces, combine, apply };

Shader shader_of(Step step, bool grad, bool vector, bool subgroups) {
  Shader out{"softmax",
             {wgsl::bits, wgsl::math, wgsl::softmax_params, wgsl::sums, wgsl::order_key,
              subgroups ? wgsl::team_subgroup : wgsl::team_plain}};
  constexpr std::array<std::string_view, 4> kStages{"rows", "pieces", "combine", "apply"};
  out.stage = kStages[static_cast<std::size_t>(step)];
  auto& parts = out.parts;
  if (step == Step::combine) {
    parts.push_back(wgsl::softmax_combine);
    return out;
  }
  const std::string_view g = vector ? wgsl::softmax_g_vector : wgsl::softmax_g_scalar;
  parts.push_back(vector ? wgsl::softmax_vector : wgsl::softmax_scalar);
  parts.push_back(grad ? g : wgsl::softmax_g_none);
  parts.push_back(wgsl::softmax_terms);
  parts.push_back(step == Step::rows     ? wgsl::softmax_rows
                  : step == Step::pieces ? wgsl::softmax_pieces
                                         : wgsl::softmax_apply);
  return out;
}

const Shader& shader(Step step, bool grad, bool vector, bool subgroups) {
  static const auto shaders = [] {
    std::array<Shader, 32> all;
    for (std::size_t i = 0; i < all.size(); ++i) {
      all[i] = shader_of(static_cast<Step>(i / 8), (i & 4U) != 0, (i & 2U) != 0, (i & 1U) != 0);
    }
    return all;
  }();
  return shaders[static_cast<std::size_t>(step) * 8 + (grad ? 4 : 0) + (vector ? 2 : 0) +
                 (subgroups ? 1 : 0)];
}

// How rows are spread over threads: 4 * per elements a thread, `team` threads a row.
// Many elements a thread keep teams, and so waits at barriers, small: 256 threads of 32 elements
// take an 8192-wide row 4 % faster than 512 of 16, 1024 of 8 take 30 % longer (H100).
struct Layout {
  std::int64_t per;
  std::int64_t team;
  std::int64_t threads;
};

Layout layout_of(std::int64_t cols) {
  const std::int64_t per = cols <= 128 ? 1 : (cols <= 512 ? 2 : cols <= 2048 ? 4 : 8);
  const auto needed = static_cast<std::uint64_t>((cols + 4 * per - 1) / (4 * per));
  const auto team = static_cast<std::int64_t>(std::bit_ceil(needed));
  return {per, team, std::max(team, kThreads)};
}

struct Call {
  Device& device;
  Op op;
  const KernelArgs& args;
  std::int64_t first;  // of the rows that the call handles
  std::int64_t rows;

  [[nodiscard]] bool grad() const { return op >= Op::softmax_grad; }
  [[nodiscard]] const KernelOperand& x() const { return args.in[0]; }
  [[nodiscard]] Task task(Step step, const Layout& layout) const {
    return {device,
            shader(step, grad(), x().cols % 4 == 0, device.limits().subgroups),
            {{"OP", static_cast<std::int64_t>(op)},
             {"PER", layout.per},
             {"TEAM", layout.team},
             {"WG", layout.threads}}};
  }
  // All operands have one shape, and so one place in their bindings.
  [[nodiscard]] std::int64_t begin() const { return first * x().cols; }
  void bind(Task& task, const KernelOperand& in) const {
    if (rows == in.rows) {
      task.bind(in);
    } else {
      bind_run(task, in, begin() / 64 * 64, begin() % 64 + rows * in.cols);
    }
  }
  void bind_inputs(Task& task) const {
    for (const KernelOperand& in : args.in) bind(task, in);
  }
  void run(Task& task, std::int64_t splits, std::int64_t blocks, std::int64_t groups) const {
    task.u(rows).u(x().cols).u(splits).u(blocks).u(begin() % 64).u(0);
    task.run(static_cast<std::uint64_t>(groups));
  }
};

// Statistics of each piece, then of each row, then the results: elements are read twice.
void long_rows(const Call& call) {
  const Layout layout{4, kThreads, kThreads};
  const std::int64_t splits = (call.x().cols + kPiece - 1) / kPiece;
  const std::int64_t blocks = call.rows * splits;
  const Scratch pieces(call.device, static_cast<std::uint64_t>(blocks) * kStatsBytes);
  const Scratch whole(call.device, static_cast<std::uint64_t>(call.rows) * kStatsBytes);
  Task first = call.task(Step::pieces, layout);
  call.bind_inputs(first);
  first.bind(pieces);
  call.run(first, splits, blocks, blocks);
  Task second = call.task(Step::combine, layout);
  second.bind(pieces).bind(whole);
  call.run(second, splits, blocks, call.rows);
  Task third = call.task(Step::apply, layout);
  call.bind_inputs(third);
  call.bind(third, call.args.out[0]);
  third.bind(whole);
  call.run(third, splits, blocks, blocks);
}

void short_rows(const Call& call, const Layout& layout) {
  const std::int64_t teams = layout.threads / layout.team;
  Task task = call.task(Step::rows, layout);
  call.bind_inputs(task);
  call.bind(task, call.args.out[0]);
  const std::int64_t blocks = (call.rows + teams - 1) / teams;
  call.run(task, 1, blocks, blocks);
}

template <Op op>
void softmax(const KernelArgs& args) {
  Device& device = device_of(args);
  const KernelOperand& x = args.in[0];
  const Layout layout = layout_of(x.cols);
  const Limits& limits = device.limits();
  const bool is_long =
      layout.threads > limits.max_workgroup || layout.threads > 512 ||
      static_cast<std::uint64_t>(layout.threads) * kExchangeBytes > limits.shared_bytes;
  in_row_ranges(device, x.rows, x.cols * 4, [&](std::int64_t first, std::int64_t rows) {
    const Call call{device, op, args, first, rows};
    is_long ? long_rows(call) : short_rows(call, layout);
  });
}

}  // namespace

void register_softmax(KernelTable& table) {
  set_kernel(table, OpId::softmax, softmax<Op::softmax>);
  set_kernel(table, OpId::log_softmax, softmax<Op::log_softmax>);
  set_kernel(table, OpId::softmax_grad, softmax<Op::softmax_grad>);
  set_kernel(table, OpId::log_softmax_grad, softmax<Op::log_softmax_grad>);
}

}  // namespace spiraltorch::gpu
