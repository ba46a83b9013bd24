// Launches the shaders that copy, transpose, slice and fill tensors.
#include "runtime/calls/data.hpp"

#include <array>
#include <cmath>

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

const Shader kStrided{"strided", {wgsl::strided}};
const Shader kTranspose{"transpose", {wgsl::transpose}};
const Shader kJoin{"complex_join", {wgsl::complex_join}};
const Shader kUniform{"philox_uniform", {wgsl::philox_words, wgsl::philox, wgsl::philox_uniform}};
const Shader kDropout{"dropout", {wgsl::philox_words, wgsl::philox, wgsl::philox_dropout}};

void move(const KernelArgs& args, const Place& from, const Place& to, std::int64_t rows,
          std::int64_t cols, bool adds = false) {
  Device& device = device_of(args);
  const Walk walks[] = {{args.in[0], from}, {args.out[0], to}};
  in_areas(device, walks, {0, rows, 0, cols}, [&](const Area& area) {
    const std::int64_t count = area.rows * area.cols;
    const std::int64_t blocks = ceil_div(count, kThreads * kEach);
    Task task(device, kStrided, {{"WG", kThreads}, {"EACH", kEach}, {"ADDS", adds ? 1 : 0}});
    const Place positions[] = {bind_area(device, task, walks[0], area),
                               bind_area(device, task, walks[1], area)};
    task.u(count).u(area.cols).u(kThreads / area.cols).u(kThreads % area.cols).u(blocks);
    for (const Place& position : positions) task.u(position.first).u(position.row).u(position.col);
    task.run(static_cast<std::uint64_t>(blocks));
  });
}

void transpose(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  if (x.cols <= kThin) return move(args, {0, x.cols, 1}, {0, 1, x.rows}, x.rows, x.cols);
  if (x.rows <= kThin) return move(args, {0, 1, x.cols}, {0, x.rows, 1}, x.cols, x.rows);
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

void slice(const KernelArgs& args) {
  const std::int64_t x_cols = args.in[0].cols;
  const KernelOperand& y = args.out[0];
  const auto call = read_call<SliceCall>(args);
  move(args, {call.row0 * x_cols + call.col0, call.row_step * x_cols, call.col_step},
       {0, y.cols, 1}, y.rows, y.cols);
}

void slice_assign(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::int64_t y_cols = args.out[0].cols;
  const auto call = read_call<SliceAssignCall>(args);
  move(args, {0, x.row_stride, x.col_stride},
       {call.row0 * y_cols + call.col0, call.row_step * y_cols, call.col_step}, call.rows,
       call.cols, call.accumulate);
}

void complex_plane(const KernelArgs& args) {
  move(args, {args.ints[0], 0, 2}, {0, 0, 1}, 1, args.out[0].size());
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
  set_kernel(table, OpId::slice, slice);
  set_kernel(table, OpId::slice_assign, slice_assign);
  set_kernel(table, OpId::complex_plane, complex_plane);
  set_kernel(table, OpId::complex_join, complex_join);
  set_kernel(table, OpId::philox_uniform, philox_uniform);
  set_kernel(table, OpId::dropout, dropout);
}

}  // namespace spiraltorch::gpu
