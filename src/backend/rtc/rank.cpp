#include <bit>
#include <cstdint>

#include "backend/gpu/rank_job.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "rank/native_layout.hpp"

// The launches of `warp_rounds` and `chunk_maxima`.
namespace spiraltorch::rtc {
namespace {

const gpu::Shader kWarpRounds{"warp_rounds", {native::rank_keys, native::rank_warp}, true};
const gpu::Shader kFindMaxima{
    "find_maxima", {native::rank_keys, native::rank_chunks, native::rank_maxima}, true};
const gpu::Shader kSelectChunks{"select_chunks",
                                {native::rank_keys, native::rank_chunks, native::rank_bound,
                                 native::rank_order, native::rank_select},
                                true};

gpu::Task selection_task(const gpu::RankJob& job, const Launch& launch,
                         const ranking::ChunkLayout& layout) {
  const gpu::Constant threads{"WG", launch.block};
  const gpu::Constant items{"ITEMS", job.plan.choice.kl};
  const gpu::Constant element{"ELEMENT", static_cast<std::int64_t>(job.element)};
  for (const gpu::Shader* shader : {&kWarpRounds, &kFindMaxima}) {
    if (launch.kernel == shader->name) return {job.device, *shader, {threads, items, element}};
  }
  return {job.device,
          kSelectChunks,
          {threads,
           items,
           element,
           {"SPLIT", layout.pieces > 1 ? 1 : 0},
           {"MOST_K", layout.most_k},
           {"CHOSEN", layout.chosen},
           {"LISTED", layout.listed},
           {"HELD", layout.held},
           {"SHARED", launch.shared_bytes}}};
}

void issue_selection(const gpu::RankJob& job, const Launch& launch) {
  if (!ranking::is_native(job.plan.algorithm)) return gpu::issue_shared(job, launch);
  const RankProblem& q = job.plan.problem;
  const ranking::ChunkLayout layout = ranking::chunk_layout(job.plan);
  gpu::Task task = selection_task(job, launch, layout);
  task.bind(job.x).bind(job.values).bind(job.indices);
  if (job.workspace != nullptr) task.bind(*job.workspace);
  task.u(q.rows).u(q.cols).u(q.k).f(q.kind == RankKind::topk ? -1.0 : 1.0);
  task.u(job.params.nan_key).u(job.params.all).u(job.params.sorted);
  task.u(std::countr_zero(static_cast<std::uint64_t>(job.plan.choice.tile)));
  task.u(layout.pitch).u(layout.pieces).u(job.indices.type == ElementType::i64);
  task.run(static_cast<std::uint64_t>(launch.grid[0] * launch.grid[1] * launch.grid[2]));
}

}  // namespace

void register_rank(KernelTable& table) {
  gpu::set_kernel(table, OpId::rank_select,
                  [](const KernelArgs& args) { gpu::execute_plan(args, issue_selection); });
}

}  // namespace spiraltorch::rtc
