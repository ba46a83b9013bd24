#include <algorithm>
#include <charconv>

#include "backend/gpu/rank_job.hpp"
#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

// The kernel launches of the radix top-k selection (`dispatch_radix`).
namespace spiraltorch::gpu {

using Reads = RankShaders::Reads;
const RankShaders kRankClear{"clear", Reads::no, {wgsl::rank_clear}};
const RankShaders kRankHistogram{
    "histogram", Reads::yes, {wgsl::uniform_value, wgsl::rank_bins, wgsl::rank_histogram}};
const RankShaders kRankCollect{
    "collect", Reads::yes, {wgsl::rank_bins, wgsl::rank_list, wgsl::rank_collect}};
const RankShaders kRankChoose{"choose", Reads::no, {wgsl::rank_choose}};
const RankShaders kRankCount{
    "count", Reads::yes, {wgsl::rank_class, wgsl::rank_bounds, wgsl::rank_count}};
const RankShaders kRankScan{"scan", Reads::no, {wgsl::rank_scan}};

namespace {

const RankShaders kEmit{
    "emit",
    Reads::yes,
    {wgsl::uniform_value, wgsl::rank_class, wgsl::rank_bounds, wgsl::rank_put, wgsl::rank_emit}};
const RankShaders kRow{"select_row",
                       Reads::yes,
                       {wgsl::uniform_value, wgsl::rank_class, wgsl::rank_list, wgsl::rank_put,
                        wgsl::rank_walk, wgsl::rank_row}};
const RankShaders kSort{"sort_local", Reads::yes, {wgsl::rank_bitonic, wgsl::rank_sort}};
const RankShaders kTiles{"sort_tiles", Reads::no, {wgsl::rank_bitonic, wgsl::rank_tiles}};
const RankShaders kMerge{"sort_merge", Reads::yes, {wgsl::rank_merge}};

// Dispatches one launch over a range of rows.
class Radix {
 public:
  Radix(const RankJob& job, const Launch& launch, const DispatchLayout& layout, RowRange range)
      : job_(job), launch_(launch), layout_(layout), range_(range) {}

  // Parses the launch's name, a word with an optional number, and runs the matching kernel.
  void issue() {
    const std::string_view name = launch_.kernel;
    const std::size_t letters = std::min(name.find_first_of("0123456789"), name.size());
    int number = 0;
    std::from_chars(name.data() + letters, name.data() + name.size(), number);
    const std::string_view word = name.substr(0, letters);
    if (word == "clear") return clear();
    if (word == "histogram") return histogram(number);
    if (word == "choose") return choose(number);
    if (word == "count") return count();
    if (word == "scan") return scan();
    if (word == "emit") return emit();
    if (word == "select_row") return select_row();
    if (word == "sort_local") return sort_local();
    if (word == "sort_tiles") return sort_tiles();
    if (word == "sort_merge") return merge(number);
    fail(Errc::internal, "rank_select", text("launch: got ", name, ", expected one of a plan's"));
  }

 private:
  void clear() {
    RankTask t = task(kRankClear);
    counters(t).run(1);
  }

  void histogram(std::int64_t digit) {
    RankTask t = digit == 1 ? task(kRankCollect) : task(kRankHistogram, {"DIGIT", digit});
    keys(counts(state(counters(x(t)))));
    if (digit == 1) columns(t);
    t.run(layout_.pieces);
  }

  void choose(std::int64_t digit) {
    RankTask t = task(kRankChoose, {"DIGIT", digit});
    state(counters(t)).run(1);
  }

  void count() {
    RankTask t = task(kRankCount);
    keys(counts(state(x(t)))).run(layout_.pieces);
  }

  void scan() {
    RankTask t = task(kRankScan);
    counts(t).run(1);
  }

  void emit() {
    RankTask t = task(kEmit);
    counts(state(results(columns(keys(x(t)))))).run(layout_.pieces);
  }

  void select_row() {
    RankTask t = task(kRow);
    state(results(columns(keys(x(t))))).run(1);
  }

  void sort_local() {
    RankTask t =
        task(kSort, {"N", launch_.shared_bytes / 8}, {"DONE", layout_.pieces == 1 ? 1 : 0});
    state(results(x(t))).run(1);
  }

  void sort_tiles() {
    const std::int64_t tiles = (job_.plan.problem.k + kRankSortTile - 1) / kRankSortTile;
    RankTask t = task(kTiles, {"N", kRankSortTile});
    part(results(t), layout_.lists, &RankParams::merged, 8).run(tiles);
  }

  void merge(int step) {
    const std::int64_t k = job_.plan.problem.k;
    const std::int64_t run = kRankSortTile << step;
    const std::int64_t each = launch_.block * kRankMergeItems;
    params_.run = static_cast<std::uint32_t>(run);
    const bool forth = step % 2 == 0;
    RankTask t = task(kMerge, {"LAST", 2 * run >= k ? 1 : 0});
    part(results(x(t)), forth ? layout_.lists : layout_.merged, &RankParams::lists, 8);
    part(t, forth ? layout_.merged : layout_.lists, &RankParams::merged, 8);
    t.run((k + each - 1) / each);
  }

  RankTask task(const RankShaders& shaders, Constant more = {"UNUSED", 0},
                Constant last = {"UNUSED2", 0}) const {
    return {job_.device,
            shaders.pick(job_.fours, job_.subgroups),
            {{"WG", launch_.block}, more, last},
            range_,
            params_};
  }
  RankTask& results(RankTask& to) const {
    return to.bind(job_.values, &RankParams::values).bind(job_.indices, &RankParams::indices);
  }
  RankTask& x(RankTask& to) const { return to.bind(job_.x, &RankParams::x); }
  RankTask& counters(RankTask& to) const { return part(to, layout_.counters, &RankParams::bins); }
  RankTask& state(RankTask& to) const { return part(to, layout_.state, &RankParams::state); }
  RankTask& counts(RankTask& to) const { return part(to, layout_.counts, &RankParams::pieces_at); }
  RankTask& keys(RankTask& to) const { return part(to, layout_.keys, &RankParams::keys); }
  RankTask& columns(RankTask& to) const { return part(to, layout_.columns, &RankParams::columns); }
  RankTask& part(RankTask& to, RankRegion region, std::uint32_t RankParams::* place,
                 std::int64_t item = 4) const {
    return to.bind(*job_.workspace, region, place, item);
  }

  const RankJob& job_;
  const Launch& launch_;
  const DispatchLayout& layout_;
  RowRange range_;
  RankParams params_ = job_.params;
};

}  // namespace

void issue_radix(const RankJob& job, const Launch& launch) {
  const RankProblem& q = job.plan.problem;
  const DispatchLayout layout = dispatch_layout(job.plan);
  const std::int64_t row_bytes = std::max(
      {q.cols * 4, layout.counters.row_bytes, layout.counts.row_bytes, layout.lists.row_bytes});
  for (const RowRange range : row_ranges(job.device, q.rows, q.cols, row_bytes)) {
    Radix(job, launch, layout, range).issue();
  }
}

}  // namespace spiraltorch::gpu
