#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "rank/native_layout.hpp"
#include "rank/rules.hpp"
#include "spiraltorch/base/text.hpp"

// Planning rules for the native NVIDIA kernels (src/backend/rtc/native/rank_*.cuh), tuned on an
// H200.
namespace spiraltorch::ranking {
namespace {

constexpr std::int64_t kStaticShared = 49152;  // bytes of shared memory without opting in
constexpr std::int64_t kWarpColumns = 256;     // columns that a warp holds in registers
constexpr std::int64_t kStaticListed = 2048;   // the largest k whose lists fit kStaticShared
constexpr std::int64_t kMostListed = 8192;     // the largest k for an A100's shared memory
constexpr std::int64_t kLongestRow = 1 << 30;  // padded column indices must fit 32 bits
// Column indices must still fit 32 bits after each warp advances by one more chunk.
constexpr std::int64_t kLongestChunk = 1 << 22;
constexpr std::int64_t kQuad = 4;          // columns of one load
constexpr std::int64_t kLaneColumns = 16;  // the fewest columns in flight per lane
constexpr std::int64_t kUsualThreads = 256;

// Counts a row's chunks. An unaligned row is read from the previous multiple of four columns.
std::int64_t chunks_of(const RankProblem& q, std::int64_t chunk) {
  return ceil_div(q.cols + (q.cols % kQuad == 0 ? 0 : kQuad - 1), chunk);
}

// Returns the smallest power-of-two chunk size c for which a row has at most k·c chunks, or 2·k·c
// if the row is not split.
std::int64_t balanced_chunk(const RankProblem& q, bool split) {
  std::int64_t chunk = kQuad;
  while ((split ? 1 : 2) * std::min(q.k, q.cols) * chunk < chunks_of(q, chunk)) chunk *= 2;
  return chunk;
}

bool wants_split(const RankProblem& q, const DeviceCaps& caps) {
  return q.cols > (q.rows < caps.compute_units ? 65536 : 262144);
}

std::int64_t sorting_threads(const RankProblem& q) { return ceil_pow2(std::min(q.k, q.cols)) / 4; }

// Returns the workgroup size for unsplit rows. Small workgroups hide each other's barrier latency,
// but with few rows, large ones are needed to fill the GPU.
std::int64_t whole_row_threads(const RankProblem& q, const DeviceCaps& caps) {
  const std::int64_t busy = floor_pow2(q.cols / (2 * kLaneColumns));
  const std::int64_t filling = floor_pow2(kNativeThreads * caps.compute_units / q.rows);
  const std::int64_t reading = std::min(busy, std::max(kUsualThreads, filling));
  return std::clamp(std::max(reading, sorting_threads(q)), kNativeLanes, kNativeThreads);
}

// Returns the workgroup size of `select_chunks`. If rows are split, the plan's workgroup size
// applies to `find_maxima` instead.
std::int64_t selecting_threads(const RankPlanFields& p) {
  if (p.choice.channel_stride == 0) return p.choice.workgroup;
  const std::int64_t busy = ceil_pow2(chunks_of(p.problem, p.choice.tile) / 8);
  return std::clamp(std::max(busy, sorting_threads(p.problem)), kUsualThreads, kNativeThreads);
}

ChunkLayout lists_for(std::int64_t k) {
  ChunkLayout l;
  l.most_k =
      k > kStaticListed ? ceil_div(k, 1024) * 1024 : std::max<std::int64_t>(64, ceil_pow2(k));
  l.chosen = l.most_k * 9 / 8;
  l.listed = l.most_k * 11 / 8 + 32;
  return l;
}

// Returns sizeof(Memory) of rank_bound.cuh, where an assertion checks this value.
std::int64_t memory_bytes(const ChunkLayout& l, std::int64_t threads) {
  constexpr std::int64_t kCounters = 288;
  return std::max(8 * l.listed, 4 * l.held) + 16 * (threads + 1) + 4 * l.chosen + kCounters;
}

std::int64_t selecting_bytes(const RankPlanFields& p) {
  return memory_bytes(chunk_layout(p), selecting_threads(p));
}

// Returns the number of histogram passes that determine a 32-bit value.
std::int64_t histograms(std::int64_t threads) {
  std::int64_t count = 0;
  for (std::int64_t left = std::int64_t{1} << 32; left > 1; left /= floor_pow2(4 * threads))
    ++count;
  return count;
}

}  // namespace

bool has_native_kernels(const DeviceCaps& caps) {
  const std::string first = "sm_80";  // needed for warp-level reductions
  const bool is_recent =
      caps.arch.starts_with("sm_") && (caps.arch.size() > first.size() || caps.arch >= first);
  const bool is_off = std::ranges::any_of(
      caps.libraries, [](const LibraryStatus& l) { return l.name == kNativeKernels && !l.usable; });
  return caps.device.type == DeviceType::cuda && is_recent && !is_off && caps.subgroup &&
         caps.lane_width == kNativeLanes && caps.max_workgroup == kNativeThreads &&
         caps.shared_bytes >= kStaticShared;
}

std::optional<std::string> native_unserved(RankAlgorithm algorithm, const RankProblem& q) {
  if (q.kind == RankKind::midk) return "kind midk needs two ranks";
  const bool by_warp = algorithm == RankAlgorithm::warp_rounds;
  const std::int64_t most_cols = by_warp ? kWarpColumns : kLongestRow;
  const std::int64_t most_k = by_warp ? kNativeLanes : kMostListed;
  if (q.cols > most_cols) return text("cols ", q.cols, " > ", most_cols);
  if (std::min(q.k, q.cols) > most_k) return text("k ", q.k, " > ", most_k);
  return {};
}

std::int64_t native_list_bytes(const RankProblem& q) {
  return memory_bytes(lists_for(std::min(q.k, q.cols)), kNativeThreads);
}

ChunkLayout chunk_layout(const RankPlanFields& plan) {
  const RankChoice& c = plan.choice;
  ChunkLayout l = lists_for(plan.k_effective);
  if (c.channel_stride > 0) l.pieces = ceil_div(plan.problem.cols, c.channel_stride);
  l.pitch = ceil_div(chunks_of(plan.problem, std::max(kQuad, c.tile)), 8) * 8;
  l.held = l.pieces > 1 ? kQuad : std::min<std::int64_t>(16 * c.workgroup, 4096);
  if (l.pieces == 1 && l.most_k > kStaticListed) l.held = 2 * l.listed;  // reuses the list's memory
  return l;
}

std::int64_t native_threads(RankAlgorithm algorithm, const RankProblem& q, const DeviceCaps& caps) {
  if (algorithm == RankAlgorithm::warp_rounds || wants_split(q, caps)) return kUsualThreads;
  return whole_row_threads(q, caps);
}

std::int64_t native_stride(const RankPlanFields& p, const DeviceCaps& caps) {
  const RankProblem& q = p.problem;
  if (p.algorithm == RankAlgorithm::warp_rounds || !wants_split(q, caps)) return 0;
  const std::int64_t span = std::max(kNativeLanes * kLaneColumns, balanced_chunk(q, true));
  const std::int64_t stride = p.choice.workgroup / kNativeLanes * span;
  return stride < q.cols ? stride : 0;
}

void fill_native(RankPlanFields& p) {
  const RankProblem& q = p.problem;
  RankChoice& c = p.choice;
  p.block = c.workgroup;
  p.sort_stage = p.k_effective > 1 ? SortStage::local : SortStage::none;
  set_merge(p);
  if (p.algorithm == RankAlgorithm::warp_rounds) {
    c.kl = ceil_pow2(ceil_div(q.cols, kNativeLanes));
    c.tile = c.kl * kNativeLanes;
    p.grid = spread(ceil_div(q.rows, c.workgroup / kNativeLanes), p.device.type);
    p.passes = 1;
    return;
  }
  const bool split = c.channel_stride > 0;
  c.use_2ce = split;
  c.kl = split || q.cols < 2 * kLaneColumns * c.workgroup ? kLaneColumns : 2 * kLaneColumns;
  c.tile =
      c.tile > 0 ? ceil_pow2(std::clamp(c.tile, kQuad, kLongestChunk)) : balanced_chunk(q, split);
  while (!split && chunks_of(q, c.tile) > chunk_layout(p).held) c.tile *= 2;
  const ChunkLayout l = chunk_layout(p);
  p.grid = spread(q.rows * l.pieces, p.device.type);
  p.shared_bytes = split ? 0 : selecting_bytes(p);
  p.workspace_bytes = split ? q.rows * l.pitch * 4 : 0;
  // At worst, the chosen chunks are reread for two lists and for each key and column histogram.
  const std::int64_t again = std::min(q.cols, p.k_effective * l.chosen / l.most_k * c.tile);
  p.passes = 1 + ceil_div((2 + 2 * histograms(selecting_threads(p))) * again, q.cols);
}

std::vector<Launch> lower_native(const RankPlanFields& p) {
  if (p.algorithm == RankAlgorithm::warp_rounds) return {{"warp_rounds", p.grid, p.block, 0}};
  const Launch select{"select_chunks", spread(p.problem.rows, p.device.type), selecting_threads(p),
                      selecting_bytes(p)};
  if (p.choice.channel_stride == 0) return {select};
  return {{"find_maxima", p.grid, p.block, 0}, select};
}

}  // namespace spiraltorch::ranking
