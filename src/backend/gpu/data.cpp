// Launches the shaders that copy, transpose, slice and fill tensors.
#include "runtime/calls/data.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <span>
#include <utility>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/random.hpp"

namespace spiraltorch::gpu {
namespace {

constexpr std::int64_t kThreads = 256;
constexpr std::int64_t kEach = 4;  // elements per thread
constexpr std::int64_t kTile = 32;
constexpr std::int64_t kThin = 8;  // a matrix this thin is transposed without tiles

// NOLINTBEGIN(bugprone-throwing-static-initialization): only a lack of memory at the start throws
const Shader kStrided{"strided", {wgsl::strided}};
const Shader kTranspose{"transpose", {wgsl::transpose}};
const Shader kJoin{"complex_join", {wgsl::complex_join}};
const Shader kUniform{"philox_uniform", {wgsl::philox_words, wgsl::philox, wgsl::philox_uniform}};
const Shader kDropout{"dropout", {wgsl::philox_words, wgsl::philox, wgsl::philox_dropout}};
// NOLINTEND(bugprone-throwing-static-initialization)

// The shader walks the columns and four further axes.
constexpr std::size_t kMostWalked = 5;

// Returns the lowest and the highest index that one side of a copy touches.
std::pair<std::int64_t, std::int64_t> touched(const StridedCopyCall& call, std::int64_t first,
                                              std::int64_t CopiedAxis::* side) {
  std::pair ends{first, first};
  for (const CopiedAxis& axis : call.axes) {
    (axis.*side < 0 ? ends.first : ends.second) += (axis.size - 1) * (axis.*side);
  }
  return ends;
}

// Returns the axis to halve, if one dispatch cannot make the copy.
std::optional<std::size_t> axis_to_halve(const Device& device, const KernelArgs& args,
                                         const StridedCopyCall& call) {
  const std::span axes(call.axes.data(), call.count);
  const auto place = [axes](auto axis) { return static_cast<std::size_t>(axis - axes.begin()); };
  if (call.count > kMostWalked) return place(std::ranges::min_element(axes, {}, &CopiedAxis::size));
  for (const auto side : {&CopiedAxis::from, &CopiedAxis::to}) {
    const auto [low, high] = touched(call, 0, side);
    if (fits_whole(device, side == &CopiedAxis::from ? args.in[0] : args.out[0]) ||
        (high - low + 1) * 4 <= most_part_bytes(device)) {
      continue;
    }
    return place(std::ranges::max_element(
        axes, {}, [side](const CopiedAxis& a) { return (a.size - 1) * std::abs(a.*side); }));
  }
  return {};
}

StridedCopyCall part_of_copy(const StridedCopyCall& call, std::size_t axis, std::int64_t start,
                             std::int64_t count) {
  StridedCopyCall out{call.accumulate, call.from_first + start * call.axes.at(axis).from,
                      call.to_first + start * call.axes.at(axis).to};
  for (std::size_t i = 0; i < call.count; ++i) {
    out.add_axis(
        {i == axis ? count : call.axes.at(i).size, call.axes.at(i).from, call.axes.at(i).to});
  }
  return out;
}

void move(const KernelArgs& args, const StridedCopyCall& call) {
  Device& device = device_of(args);
  if (const auto axis = axis_to_halve(device, args, call)) {
    const std::int64_t size = call.axes.at(*axis).size;
    move(args, part_of_copy(call, *axis, 0, size / 2));
    return move(args, part_of_copy(call, *axis, size / 2, size - size / 2));
  }

  std::array<CopiedAxis, kMostWalked> axes{};  // the fastest first
  std::reverse_copy(call.axes.data(), call.axes.data() + call.count, axes.data());
  std::int64_t count = 1;
  for (const CopiedAxis& axis : axes) count *= axis.size;
  const std::int64_t blocks = ceil_div(count, kThreads * kEach), cols = axes[0].size;

  Task task(device, kStrided,
            {{"WG", kThreads},
             {"EACH", kEach},
             {"ADDS", call.accumulate ? 1 : 0},
             {"AXES", call.count > 2 ? 4 : 1}});
  const auto bound = [&](const KernelOperand& x, std::int64_t first, auto side) {
    const auto [low, high] = touched(call, first, side);
    return first - bind_elements(device, task, x, low, high + 1);
  };
  const std::int64_t from = bound(args.in[0], call.from_first, &CopiedAxis::from);
  const std::int64_t to = bound(args.out[0], call.to_first, &CopiedAxis::to);
  task.u(count).u(cols).u(kThreads / cols).u(kThreads % cols).u(blocks);
  task.u(from).u(to).u(axes[0].from).u(axes[0].to);
  for (const CopiedAxis& axis : std::span(axes).subspan(1, 3)) {
    task.u(axis.size).u(axis.from).u(axis.to);
  }
  task.u(axes.back().from).u(axes.back().to).run(static_cast<std::uint64_t>(blocks));
}

void strided_copy(const KernelArgs& args) { move(args, read_call<StridedCopyCall>(args)); }

void transpose(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const CopiedAxis rows{x.rows, x.cols, 1}, cols{x.cols, 1, x.rows};
  if (x.cols <= kThin) return move(args, StridedCopyCall().add_axis(rows).add_axis(cols));
  if (x.rows <= kThin) return move(args, StridedCopyCall().add_axis(cols).add_axis(rows));
  Device& device = device_of(args);
  const Walk walks[] = {{x, {0, x.cols, 1}}, {args.out[0], {0, 1, x.rows}}};
  in_areas(device, walks, {0, x.rows, 0, x.cols}, [&](const Area& area) {
    const std::int64_t across = ceil_div(area.cols, kTile);
    const std::int64_t blocks = across * ceil_div(area.rows, kTile);
    Task task(device, kTranspose);
    const Place from = bind_area(device, task, walks[0], area);
    const Place to = bind_area(device, task, walks[1], area);
    task.u(area.rows).u(area.cols).u(across).u(blocks);
    task.u(from.first).u(from.row).u(to.first).u(to.col);
    task.run(static_cast<std::uint64_t>(blocks));
  });
}

void complex_plane(const KernelArgs& args) {
  move(args, StridedCopyCall{.from_first = args.ints[0]}.add_axis({args.out[0].size(), 2, 1}));
}

void complex_join(const KernelArgs& args) {
  Device& device = device_of(args);
  in_runs(device, args.in[0].size(), 8, [&](std::int64_t first, std::int64_t count) {
    const std::int64_t blocks = ceil_div(count, kThreads * kEach);
    Task task(device, kJoin, {{"WG", kThreads}, {"EACH", kEach}});
    for (const KernelOperand& in : args.in) bind_run(task, in, first, count);
    bind_run(task, args.out[0], 2 * first, 2 * count);
    task.u(count).u(blocks).run(static_cast<std::uint64_t>(blocks));
  });
}

// Runs a shader that turns word i of a random stream into element i of the result.
void draw(const KernelArgs& args, const Shader& shader, std::uint64_t seed, std::uint64_t block,
          const std::array<std::uint32_t, 3>& settings) {
  constexpr std::int64_t kWords = 4;  // words per Philox block
  Device& device = device_of(args);
  in_runs(device, args.out[0].size(), 4, [&](std::int64_t first, std::int64_t count) {
    const std::int64_t blocks = ceil_div(count, kThreads * kEach);
    Task task(device, shader, {{"WG", kThreads}});
    bind_run(task, args.out[0], first, count).u(count).u(blocks);
    for (const KernelOperand& in : args.in) bind_run(task, in, first, count);
    for (const std::uint64_t wide : {seed, block + static_cast<std::uint64_t>(first / kWords)}) {
      task.u(wide).u(wide >> 32U);
    }
    for (const std::uint32_t setting : settings) task.u(setting);
    task.run(static_cast<std::uint64_t>(blocks));
  });
}

void philox_uniform(const KernelArgs& args) {
  const auto call = read_call<PhiloxUniformCall>(args);
  int exponent = 0;
  const double fraction = call.symmetric ? std::frexp(call.bound, &exponent) : 0.0;
  const auto digits = static_cast<std::uint64_t>(std::ldexp(fraction, 64));
  draw(args, kUniform, call.seed, call.block,
       {static_cast<std::uint32_t>(digits >> 32U), static_cast<std::uint32_t>(digits),
        static_cast<std::uint32_t>(exponent)});
}

void dropout(const KernelArgs& args) {
  const auto call = read_call<DropoutCall>(args);
  draw(args, kDropout, call.seed, call.block,
       {call.threshold, std::bit_cast<std::uint32_t>(static_cast<float>(call.scale)), 0});
}

}  // namespace

void register_data(KernelTable& table) {
  set_kernel(table, OpId::transpose, transpose);
  set_kernel(table, OpId::strided_copy, strided_copy);
  set_kernel(table, OpId::complex_plane, complex_plane);
  set_kernel(table, OpId::complex_join, complex_join);
  set_kernel(table, OpId::philox_uniform, philox_uniform);
  set_kernel(table, OpId::dropout, dropout);
}

}  // namespace spiraltorch::gpu
