#include <algorithm>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "runtime/calls/embed.hpp"
#include "spiraltorch/base/interrupt.hpp"

// embed_ranks and embed_nearest on CUDA and HIP. Candidates are screened in float32, and close
// cases are decided in double.
namespace spiraltorch::rtc {
namespace {

const gpu::Shader kPoints{"embed_ranks", {native::ranks, native::ranks_points}, true, "points"};
const gpu::Shader kHits{"embed_ranks", {native::ranks, native::ranks_hits}, true, "hits"};
const gpu::Shader kScreen{"embed_ranks", {native::ranks, native::ranks_screen}, true, "screen"};
const gpu::Shader kFinish{"embed_ranks", {native::ranks, native::ranks_finish}, true, "finish"};
const gpu::Shader kNearest{"embed_nearest", {native::ranks, native::ranks_nearest}, true};

constexpr std::int64_t kQueryThreads = 64;
constexpr std::int64_t kRowThreads = 256;
constexpr std::int64_t kHitThreads = 32;
constexpr std::uint64_t kPart = 8192;  // nodes per workgroup
// The most products per launch, about 12 ms on an H200. A GPU with a display may be reset after 2
// s.
constexpr std::uint64_t kMostProducts = std::uint64_t{1} << 37U;

// A table with the per-point values that ranks_points.cuh computes.
struct RankedTable {
  gpu::Constant dim, width;
  std::uint64_t nodes;
  gpu::Scratch rows, gaps, most;

  RankedTable(gpu::Device& device, const KernelOperand& table)
      : dim{"DIM", table.cols},
        width{"WIDE", table.type == ElementType::f64 ? 1 : 0},
        nodes(static_cast<std::uint64_t>(table.rows)),
        rows(device, 16 * static_cast<std::uint64_t>((table.cols + 4) / 4) * nodes),
        gaps(device, 8 * nodes),
        most(device, 4) {
    constexpr std::uint32_t kNone = 0;
    device.upload(most.block(), 0, &kNone, sizeof kNone);
    gpu::Task points(device, kPoints, {{"WG", kRowThreads}, dim, width});
    points.bind(table).bind(rows).bind(gaps).bind(most).u(nodes);
    points.run(gpu::ceil_div(nodes, kRowThreads));
  }
};

void rank_all(const KernelArgs& args) {
  const KernelOperand& table = args.in[0];
  gpu::Device& device = gpu::device_of(args);
  const auto [dim, width, nodes, rows, gaps, most] = RankedTable(device, table);
  const gpu::Constant threads{"WG", kRowThreads};
  const std::uint64_t groups = gpu::ceil_div(nodes, kRowThreads);
  const auto room = static_cast<std::uint64_t>(std::max<std::int64_t>(1, args.in[2].size()));
  const gpu::Scratch hits(device, 16 * room), counts(device, 4 * room), limits(device, 4 * nodes);
  gpu::Task found(device, kHits, {{"WG", kHitThreads}, dim, width});
  found.bind(table).bind(args.in[1]).bind(args.in[2]).bind(gaps).bind(most);
  found.bind(hits).bind(counts).bind(limits).u(nodes).u(room).run(nodes);
  const std::uint64_t all = groups * gpu::ceil_div(nodes, kPart);
  const std::uint64_t products = kPart * static_cast<std::uint64_t>(kRowThreads * (table.cols + 1));
  const auto slice = std::min<std::uint64_t>(kMostProducts / products, device.limits().max_groups);
  for (std::uint64_t first = 0; first < all; first += slice) {
    if (first > 0) device.synchronize();  // lets an interrupt stop the remaining slices
    check_interrupt();
    gpu::Task screen(device, kScreen, {threads, dim, width});
    screen.bind(table).bind(args.in[1]).bind(rows).bind(gaps).bind(hits).bind(counts).bind(limits);
    screen.u(nodes).u(groups).u(kPart).u(first).run(std::min(slice, all - first));
  }
  gpu::Task finish(device, kFinish, {threads, dim, width});
  finish.bind(table).bind(args.in[1]).bind(args.in[2]).bind(gaps).bind(hits).bind(counts);
  finish.bind(args.out[0]).bind(args.out[1]).u(nodes).u(args.in[1].rows - 1).run(groups);
}

void ranks(const KernelArgs& args) {
  if (args.in[0].cols <= kMostRankedDim) return rank_all(args);
  gpu::kernels()[static_cast<std::size_t>(OpId::embed_ranks)](args);
}

void nearest_nodes(const KernelArgs& args) {
  const KernelOperand& found = args.out[0];
  const auto positions = static_cast<std::uint64_t>(found.size());
  if (positions == 0) return;
  gpu::Device& device = gpu::device_of(args);
  const RankedTable table(device, args.in[0]);
  const gpu::Scratch orders(device, 8 * positions), kept(device, 4 * positions);
  gpu::Task task(device, kNearest, {{"WG", kQueryThreads}, table.dim, table.width});
  task.bind(args.in[0]).bind(args.in[1]).bind(table.gaps).bind(orders).bind(kept).bind(found);
  task.u(table.nodes).u(found.rows).u(found.cols).u(args.ints[0]);
  task.run(static_cast<std::uint64_t>(gpu::ceil_div(found.rows, kQueryThreads)));
}

}  // namespace

void register_embed_ranks(KernelTable& table) {
  gpu::set_kernel(table, OpId::embed_ranks, ranks);
  gpu::set_kernel(table, OpId::embed_nearest, nearest_nodes);
}

}  // namespace spiraltorch::rtc
