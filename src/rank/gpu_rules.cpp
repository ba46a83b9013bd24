#include <algorithm>

#include "rank/dispatch_layout.hpp"
#include "rank/native_layout.hpp"
#include "rank/rules.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

// CUDA, HIP and WebGPU. The constants are a start, until they are measured on
// devices.
namespace spiraltorch::ranking {
namespace {

constexpr std::int64_t kComposite = 8;               // bytes of key and index
constexpr std::int64_t kHistogram = 2048 * 4;        // bytes of one digit's counters
constexpr std::int64_t kLocalSort = 4096;            // most survivors sorted by one workgroup
constexpr std::int64_t kDispatchElements = 1 << 27;  // WebGPU: most elements of one dispatch
constexpr std::int64_t kChosen = 16;                 // bytes of a walk in one workgroup
constexpr std::int64_t kSlack = 512;                 // WebGPU: bindings begin at multiples of 256
constexpr std::int64_t kManyRows = 512;              // WebGPU: a workgroup each fills a device
constexpr std::int64_t kRowSweeps = 16;              // WebGPU: of a row that is not split
constexpr std::int64_t kManyBlocks = 2048;           // workgroups that fill any device
constexpr std::int64_t kPerThread = 16;              // elements a thread reads per sweep
constexpr std::int64_t kMostX = 2147483647;          // workgroups along x; WebGPU: kMostYZ
constexpr std::int64_t kMostYZ = 65535;              // along y and z
constexpr std::int64_t kMostQueue = 1048576;         // entries of a filter's list

// The wanted number of threads, or what the device has, as whole warps.
std::int64_t threads_of(std::int64_t wanted, const DeviceCaps& caps) {
  const std::int64_t most = std::min(wanted, caps.max_workgroup);
  return std::max(caps.lane_width, most / caps.lane_width * caps.lane_width);
}

// Measured on an H100: where rows are many, by their length; where they are few, as many threads as
// a row keeps busy.
std::int64_t dispatch_threads(const RankProblem& q, const DeviceCaps& caps) {
  const auto fits = [&](std::int64_t block) {
    return kHistogram + dispatch_prefix_bytes(block) + kChosen <= caps.shared_bytes;
  };
  if (q.rows >= kManyRows) {
    if (q.cols <= 4096) return 128;
    return q.cols >= 65536 && fits(512) ? 512 : 256;
  }
  std::int64_t block = 256;
  while (block < 1024 && block * kPerThread < q.cols && fits(2 * block)) block *= 2;
  return block;
}

std::int64_t block_wanted(RankAlgorithm algorithm, const RankProblem& q, const DeviceCaps& caps) {
  if (is_native(algorithm)) return native_threads(algorithm, q, caps);
  if (algorithm == RankAlgorithm::dispatch_radix) return dispatch_threads(q, caps);
  return std::min<std::int64_t>(256, ceil_pow2(q.cols) / 2);  // a thread compares pairs
}

std::int64_t local_sort_limit(std::int64_t shared) {
  return shared < kComposite ? 0 : std::min(kLocalSort, floor_pow2(shared / kComposite));
}

std::int64_t tile_limit(const DeviceCaps& caps) {
  return caps.shared_bytes < kComposite
             ? 0
             : std::min<std::int64_t>(2048, floor_pow2(caps.shared_bytes / kComposite));
}

std::int64_t shared_of(RankAlgorithm algorithm, const RankProblem& q, std::int64_t block) {
  if (algorithm == RankAlgorithm::tile_sort) return ceil_pow2(q.cols) * kComposite;
  return kHistogram + dispatch_prefix_bytes(block) + kChosen;
}

std::int64_t split_of(const RankPlanFields& p, const DeviceCaps& caps) {
  if (is_native(p.algorithm)) return native_stride(p, caps);
  if (p.algorithm != RankAlgorithm::dispatch_radix) return 0;
  // Whole rows where there are many, or where a row takes few sweeps. Else one to four sweeps a
  // piece, as long as the pieces fill a large device.
  const RankProblem& q = p.problem;
  std::int64_t sweep = p.choice.workgroup * kPerThread;
  if (q.rows >= kManyRows || q.cols <= kRowSweeps * sweep) return 0;
  for (int i = 0; i < 2 && q.rows >= ceil_div(kManyBlocks, ceil_div(q.cols, 2 * sweep)); ++i) {
    sweep *= 2;
  }
  const std::int64_t pieces = ceil_div(q.cols, sweep);
  if (pieces < 2) return 0;
  const std::int64_t columns = ceil_div(ceil_div(q.cols, pieces), 32) * 32;
  return columns < q.cols ? columns : 0;
}

// What overrides can ask for beyond the device's limits.
void check_limits(const RankPlanFields& p, const DeviceCaps& caps, std::int64_t pieces,
                  bool own_stride) {
  if (p.algorithm == RankAlgorithm::dispatch_radix) {
    pieces = dispatch_blocks(p.problem, pieces, p.choice.workgroup) / p.problem.rows;
  }
  if (const std::int64_t most = most_blocks(p.device.type) / p.problem.rows; pieces > most) {
    fail(Errc::invalid_value, "replace",
         text(own_stride ? "channel_stride" : "workgroup", ": got ", pieces,
              " pieces a row, expected at most ", most));
  }
  const std::int64_t shared = shared_of(p.algorithm, p.problem, p.choice.workgroup);
  if (shared > caps.shared_bytes) {
    fail(Errc::invalid_value, "replace",
         text("workgroup: got ", p.choice.workgroup, " threads, which need ", shared,
              " shared bytes, expected at most ", caps.shared_bytes));
  }
}

}  // namespace

std::array<std::int64_t, 3> spread(std::int64_t blocks, DeviceType type) {
  const std::int64_t most_x = type == DeviceType::wgpu ? kMostYZ : kMostX;
  if (blocks <= most_x) return {blocks, 1, 1};
  const std::int64_t y = ceil_div(blocks, most_x);
  if (y <= kMostYZ) return {ceil_div(blocks, y), y, 1};
  const std::int64_t z = ceil_div(y, kMostYZ);
  const std::int64_t yz = ceil_div(y, z);
  return {ceil_div(blocks, yz * z), yz, z};
}

void set_merge(RankPlanFields& p) {
  RankChoice& c = p.choice;
  const bool split = c.channel_stride > 0;
  switch (p.algorithm) {
    case RankAlgorithm::warp_rounds:
      c.merge_kind = 2, c.merge_detail = 4;
      return;
    case RankAlgorithm::chunk_maxima:
      c.merge_kind = 1, c.merge_detail = split ? 2 : 1;
      return;
    case RankAlgorithm::tile_sort:
      c.merge_kind = 0, c.merge_detail = 3;
      return;
    default:
      c.merge_kind = 3, c.merge_detail = 7;
  }
}

std::int64_t most_blocks(DeviceType type) {
  return (type == DeviceType::wgpu ? kMostYZ : kMostX) * kMostYZ * kMostYZ;
}

void fill_gpu(RankPlanFields& p, const DeviceCaps& caps, const PlanOverrides& o) {
  const RankProblem& q = p.problem;
  RankChoice& c = p.choice;
  c.workgroup = threads_of(o.workgroup.value_or(block_wanted(p.algorithm, q, caps)), caps);
  if (o.workgroup && c.workgroup != *o.workgroup) {
    fail(Errc::invalid_value, "replace",
         text("workgroup: got ", *o.workgroup, ", expected a multiple of ", caps.lane_width,
              " up to ", caps.max_workgroup));
  }
  p.subgroup = caps.subgroup;
  c.channel_stride = split_of(p, caps);
  if (o.channel_stride) {
    const bool may_split =
        p.algorithm == RankAlgorithm::chunk_maxima || p.algorithm == RankAlgorithm::dispatch_radix;
    if (*o.channel_stride < 0 || *o.channel_stride >= q.cols ||
        (*o.channel_stride > 0 && !may_split)) {
      fail(Errc::invalid_value, "replace",
           text("channel_stride: got ", *o.channel_stride, ", expected ",
                may_split ? text("0 to ", q.cols - 1) : std::string("0")));
    }
    c.channel_stride = *o.channel_stride;
  }
  if (is_native(p.algorithm)) return fill_native(p);
  set_merge(p);
  const std::int64_t pieces = c.channel_stride > 0 ? ceil_div(q.cols, c.channel_stride) : 1;
  check_limits(p, caps, pieces, o.channel_stride.has_value());
  const bool is_radix = p.algorithm == RankAlgorithm::dispatch_radix;
  c.kl = kPerThread;
  c.tile = is_radix ? c.workgroup * kPerThread : ceil_pow2(q.cols);
  c.compaction_tile = is_radix ? c.workgroup * 4 : 0;
  p.grid = spread(q.rows * pieces, p.device.type);
  p.block = c.workgroup;
  p.shared_bytes = shared_of(p.algorithm, q, c.workgroup);
  p.passes = 1;
  if (is_radix) {
    p.passes = c.channel_stride == 0 && q.kind == RankKind::midk ? 7 : 5;
  }
  if (p.k_effective > 1) {
    p.sort_stage =
        p.k_effective <= local_sort_limit(caps.shared_bytes) ? SortStage::local : SortStage::global;
  }
  p.workspace_bytes = gpu_workspace(p);
  c.use_2ce = lower_gpu(p, true).size() > 1;
}

std::int64_t gpu_workspace(const RankPlanFields& p) {
  return p.algorithm == RankAlgorithm::dispatch_radix ? dispatch_layout(p).total_bytes : 0;
}

std::vector<Launch> lower_gpu(const RankPlanFields& p, bool sorted) {
  if (p.algorithm == RankAlgorithm::none) return {};
  if (p.algorithm == RankAlgorithm::dispatch_radix) return lower_dispatch(p, sorted);
  if (is_native(p.algorithm)) return lower_native(p);
  return {{std::string(to_text(p.algorithm)), p.grid, p.block, p.shared_bytes}};
}

std::vector<Candidate> candidates(const RankProblem& q, const DeviceCaps& caps) {
  using A = RankAlgorithm;
  if (!caps.device.is_cpu()) {
    const Candidate tiles{A::tile_sort, q.cols <= tile_limit(caps)};
    const Candidate radix{A::dispatch_radix, true};
    if (!has_native_kernels(caps)) return {tiles, radix};
    // A round costs more with more columns, and most of a row is best got by sorting all of it.
    return {{A::warp_rounds, q.cols <= 128 || q.k <= 20},
            {A::chunk_maxima, !tiles.preferred || 2 * q.k <= q.cols},
            tiles,
            radix};
  }
  const bool mid = q.kind == RankKind::midk;
  return {{A::argreduce, q.k == 1 && !mid},
          {A::reservoir, !mid && q.k <= 4096 && 8 * q.k <= q.cols},
          {A::quickselect, q.cols <= 131072},
          {A::radix, true}};
}

std::optional<std::string> unserved(RankAlgorithm a, const RankProblem& q) {
  if (is_native(a)) return native_unserved(a, q);
  const bool mid = q.kind == RankKind::midk;
  switch (a) {
    case RankAlgorithm::argreduce:
      if (mid) return "kind midk needs two ranks";
      if (q.k != 1) return text("k ", q.k, " != 1");
      return {};
    case RankAlgorithm::reservoir:
    case RankAlgorithm::warp_queue:
    case RankAlgorithm::block_queue:
      if (mid) return "kind midk has no threshold to filter by";
      if (q.k > kMostQueue) return text("k ", q.k, " > ", kMostQueue);
      return {};
    case RankAlgorithm::quickselect:
      if (q.cols > 1048576) return text("cols ", q.cols, " > ", 1048576);
      return {};
    default:
      return {};
  }
}

std::optional<std::string> infeasible(RankAlgorithm a, const RankProblem& q,
                                      const DeviceCaps& caps) {
  if (auto reason = unserved(a, q)) return reason;
  if (caps.device.is_cpu()) return {};
  if (is_native(a)) {
    if (!has_native_kernels(caps)) {
      return "needs an NVIDIA GPU from sm_80 on, with native kernels in use";
    }
    if (native_list_bytes(q) <= caps.shared_bytes) return {};
    return text("shared bytes ", native_list_bytes(q), " > ", caps.shared_bytes);
  }
  if (is_retired(a)) return "no kernel";
  const auto too_much = [](std::string_view what, std::int64_t got, std::int64_t limit) {
    return text(what, " ", got, " > ", limit);
  };
  if (caps.max_workgroup < caps.lane_width) {
    return text("threads per workgroup ", caps.max_workgroup, " < lanes ", caps.lane_width);
  }
  const std::int64_t block = threads_of(block_wanted(a, q, caps), caps);
  const std::int64_t shared = shared_of(a, q, block);
  if (a == RankAlgorithm::tile_sort && q.cols > tile_limit(caps)) {
    return too_much("cols", q.cols, tile_limit(caps));
  }
  if (a == RankAlgorithm::dispatch_radix) {
    if (caps.device.type == DeviceType::wgpu && q.cols > kDispatchElements) {
      return too_much("cols", q.cols, kDispatchElements);
    }
    const std::int64_t k = std::min(q.k, q.cols);
    const bool merges = k > local_sort_limit(caps.shared_bytes);
    const std::int64_t row = std::max(4 * q.cols, merges ? kComposite * k : 0) + kSlack;
    if (caps.binding_bytes > 0 && row > caps.binding_bytes) {
      return too_much("bytes of a row", row, caps.binding_bytes);
    }
    const std::int64_t blocks = dispatch_blocks(q, ceil_div(q.cols, block * kPerThread), block);
    const std::int64_t most = most_blocks(caps.device.type);
    if (blocks > most) return too_much("workgroups", blocks, most);
  }
  if (shared > caps.shared_bytes) return too_much("shared bytes", shared, caps.shared_bytes);
  return {};
}

}  // namespace spiraltorch::ranking
