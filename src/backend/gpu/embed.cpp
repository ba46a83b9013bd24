// Training and exact evaluation of hierarchy embeddings. What does not depend on the table, the
// candidates and their order by row, is found for many batches at once; a batch is then two
// dispatches: its items' terms, and a step of each row they touch.
#include "runtime/calls/embed.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <vector>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/calls/embed_draws.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kTile{"sort_pairs_tile", {wgsl::sort_pairs_params, wgsl::sort_pairs_tile}};
const Shader kMerge{"sort_pairs_step", {wgsl::sort_pairs_params, wgsl::sort_pairs_step}};
constexpr std::uint64_t kThreads = 256;
constexpr std::uint64_t kTilePairs = 2048;

// Sorts pairs of u32 (key, value) by key, then value, within each of `blocks` runs of `block`
// pairs, a power of two from 2.
void sort_pairs(Device& device, const Scratch& pairs, std::uint64_t block, std::uint64_t blocks) {
  const std::uint64_t count = block * blocks;
  const std::uint64_t tile = std::min(block, kTilePairs);
  const auto merge_tiles = [&](std::uint64_t first, std::uint64_t last) {
    Task task(device, kTile,
              {{"WG", static_cast<std::int64_t>(std::min(kThreads, tile / 2))},
               {"TILE", static_cast<std::int64_t>(tile)}});
    task.bind(pairs).u(count / tile).u(count).u(block - 1).u(first).u(last).u(0);
    task.run(count / tile);
  };
  merge_tiles(2, tile);
  for (std::uint64_t run = 2 * tile; run <= block; run *= 2) {
    for (std::uint64_t stride = run / 2; stride >= tile; stride /= 2) {
      const std::uint64_t groups = (count / 2 + kThreads - 1) / kThreads;
      Task task(device, kMerge, {{"WG", kThreads}});
      task.bind(pairs).u(groups).u(count).u(block - 1).u(run).u(run).u(stride).run(groups);
    }
    merge_tiles(run, run);
  }
}

const Shader kDraw{"embed_draw", {wgsl::philox_words, wgsl::embed_draw}};
const Shader kSegments{"embed_segments", {wgsl::embed_segments}};
const Shader kTerms{"embed_terms",
                    {wgsl::pair, wgsl::pair_math, wgsl::embed_points, wgsl::embed_terms}};
const Shader kStep{"embed_step", {wgsl::pair, wgsl::pair_math, wgsl::embed_step}};
const Shader kLoss{"embed_loss", {wgsl::pair, wgsl::embed_loss}};
const Shader kFill{"fill", {wgsl::fill}};
const Shader kInverses{"embed_inverses", {wgsl::pair, wgsl::embed_points, wgsl::embed_inverses}};
const Shader kRanks{"embed_ranks", {wgsl::pair, wgsl::embed_points, wgsl::embed_ranks}};

constexpr std::uint64_t kFewThreads = 64;
constexpr std::uint64_t kChunk = 480;  // hits ranked at once
// Workgroup memory of wgsl/embed_ranks.wgsl: adapters have 16 KiB at least, and none checks it.
static_assert(24 * kChunk + 16 * kThreads + 16 <= 16384);
constexpr std::uint64_t kDrawnBytes = std::uint64_t{64} << 20U;  // of the pairs drawn at once
constexpr std::uint64_t kVisits = std::uint64_t{1} << 30U;       // of coordinates in a dispatch
constexpr std::uint64_t kWordLimit = std::uint64_t{1} << 31U;    // of counts in shaders

// Waits for the card.
template <class T>
std::vector<T> on_host(Device& device, const KernelOperand& x) {
  std::vector<T> out(static_cast<std::size_t>(x.size()));
  device.download(block_of(x), 0, out.data(), out.size() * sizeof(T));
  return out;
}

struct Training {
  const KernelArgs& args;
  EmbedTrainCall call;
  Device& device;
  std::uint64_t nodes, items, dim, batch, negatives;
  std::uint64_t slots = 0;  // candidates of an item, at most
  std::uint64_t pairs = 0;  // of a batch: an item's candidates and itself
  std::uint64_t block = 0;  // padded

  explicit Training(const KernelArgs& a)
      : args(a),
        call(read_call<EmbedTrainCall>(a)),
        device(device_of(a)),
        nodes(static_cast<std::uint64_t>(a.out[0].rows)),
        items(static_cast<std::uint64_t>(a.in[2].size())),
        dim(static_cast<std::uint64_t>(a.out[0].cols)),
        batch(std::max<std::uint64_t>(1, std::min(static_cast<std::uint64_t>(call.batch), items))),
        negatives(static_cast<std::uint64_t>(call.negatives)) {
    slots = negatives + (call.grouped ? most_linked() : 1);
    const std::uint64_t links = static_cast<std::uint64_t>(a.in[1].size());
    if (std::max({links, 20 * negatives + 100, batch * (slots + 1), nodes * dim}) >= kWordLimit) {
      fail(Errc::unsupported, "embed_train",
           text("batch on a GPU: got ", batch, " items of ", slots, " candidates and ", links,
                " pairs, expected less than 2^31 in all"));
    }
    pairs = batch * (slots + 1);
    block = std::bit_ceil(pairs);
  }

 private:
  [[nodiscard]] std::uint64_t most_linked() const {
    if (call.most_linked > 0) return static_cast<std::uint64_t>(call.most_linked);
    return static_cast<std::uint64_t>(most_linked_of(on_host<std::int64_t>(device, args.in[0])));
  }
};

// Candidates of several batches: rows of each item's, and each batch's pairs sorted by row.
struct Drawn {
  std::uint64_t batches, most_rows;
  Scratch rows, heads, pairs, segments;
  std::optional<Scratch> last_words;  // where they are needed and not given

  explicit Drawn(const Training& t)
      : batches(
            std::clamp<std::uint64_t>(kDrawnBytes / (8 * t.block), 1, ceil_div(t.items, t.batch))),
        most_rows(std::min(t.nodes, t.pairs)),
        rows(t.device, 4 * std::max<std::uint64_t>(1, batches * t.batch * t.slots)),
        heads(t.device, 12 * batches * t.batch),
        pairs(t.device, 8 * batches * t.block),
        segments(t.device, 4 * batches * (most_rows + 1)) {
    if (!t.call.weighted || t.args.in.size() > 4) return;
    const auto words = last_words_of(on_host<double>(t.device, t.args.in[3]));
    last_words.emplace(t.device, 4 * words.size());
    t.device.upload(last_words->block(), 0, words.data(), last_words->bytes());
  }

  // Items [first, first + count).
  void draw(const Training& t, std::uint64_t first, std::uint64_t count) const {
    fill(t.device, pairs, 0xFFFFFFFFU);
    Task task(t.device, kDraw,
              {{"WG", kFewThreads},
               {"GROUPED", t.call.grouped ? 1 : 0},
               {"WEIGHTED", t.call.weighted ? 1 : 0}});
    task.bind(t.args.in[0]).bind(t.args.in[1]).bind(t.args.in[2]);
    last_words ? task.bind(*last_words) : task.bind(t.args.in.back());
    task.bind(rows).bind(heads).bind(pairs);
    task.u(count).u(first).u(t.nodes).u(t.slots).u(t.negatives).u(20 * t.negatives + 100);
    task.u(t.batch).u(t.block);
    task.u(t.call.seed).u(t.call.seed >> 32U).u(t.call.epoch).run(count);
    find_rows(t, ceil_div(count, t.batch));
  }

 private:
  static void fill(Device& device, const Scratch& memory, std::uint32_t word) {
    const std::uint64_t words = memory.bytes() / 4;
    Task task(device, kFill);
    task.bind(memory).u(words).u(word).run(ceil_div(words, 1024));
  }

  void find_rows(const Training& t, std::uint64_t drawn_batches) const {
    sort_pairs(t.device, pairs, t.block, drawn_batches);
    fill(t.device, segments, 0);
    const std::uint64_t count = drawn_batches * t.block;
    const std::uint64_t groups = ceil_div(count, kThreads);
    Task task(t.device, kSegments, {{"WG", kThreads}});
    task.bind(pairs).bind(segments).u(groups).u(count).u(t.block).u(most_rows).run(groups);
  }
};

std::uint64_t power_within(std::uint64_t n, std::uint64_t least, std::uint64_t most) {
  return std::clamp(std::bit_ceil(n), least, most);
}

// A batch's coefficients, copies of the items' nodes and their own gradients.
struct Batch {
  Scratch coefficients, points, gradients;

  explicit Batch(const Training& t)
      : coefficients(t.device, 32 * std::max<std::uint64_t>(1, t.batch * t.slots)),
        points(t.device, 4 * t.batch * t.dim),
        gradients(t.device, 8 * t.batch * t.dim) {}

  // Items [first, first + count) of the epoch, from `drawn_first` on among those drawn.
  void compute(const Training& t, const Drawn& drawn, const Scratch& losses, std::uint64_t first,
               std::uint64_t drawn_first, std::uint64_t count) const {
    const std::uint64_t threads = power_within(t.slots, 32, kThreads);
    Task task(t.device, kTerms,
              {{"WG", static_cast<std::int64_t>(threads)},
               {"ACROSS", static_cast<std::int64_t>(power_within(t.dim, 4, 32))}});
    task.bind(t.args.out[0]).bind(drawn.rows).bind(drawn.heads).bind(coefficients);
    task.bind(points).bind(gradients).bind(losses);
    task.u(count).u(drawn_first).u(first).u(t.dim).u(t.slots);
    task.pair(t.call.scale);
    task.u(0).run(count);
  }

  void step(const Training& t, const Drawn& drawn, std::uint64_t number) const {
    const std::uint64_t lanes = power_within(t.dim, 4, kFewThreads);
    const std::uint64_t groups = ceil_div(drawn.most_rows, kFewThreads / lanes);
    Task task(t.device, kStep,
              {{"WG", kFewThreads},
               {"LANES", static_cast<std::int64_t>(lanes)},
               {"EACH", static_cast<std::int64_t>(ceil_div(t.dim, lanes))}});
    task.bind(t.args.out[0]).bind(drawn.pairs).bind(coefficients).bind(points).bind(gradients);
    task.bind(drawn.segments);
    int power = 0;
    const double rate = std::frexp(t.call.rate, &power);
    task.u(groups).u(t.block).u(number * t.block).u(number * (drawn.most_rows + 1));
    task.u(t.dim).u(t.slots);
    task.pair(rate);
    task.i(power);
    task.pair(kBallMax);
    task.u(0).run(groups);
  }
};

void train(const KernelArgs& args) {
  const Training t(args);
  const Scratch losses(t.device, 8 * std::max<std::uint64_t>(1, t.items));
  if (t.items > 0) {
    const Drawn drawn(t);
    const Batch batch(t);
    for (std::uint64_t first = 0; first < t.items; first += drawn.batches * t.batch) {
      const std::uint64_t count = std::min(drawn.batches * t.batch, t.items - first);
      drawn.draw(t, first, count);
      for (std::uint64_t at = 0; at < count; at += t.batch) {
        batch.compute(t, drawn, losses, first + at, at, std::min(t.batch, count - at));
        batch.step(t, drawn, at / t.batch);
      }
    }
  }
  Task task(t.device, kLoss, {{"WG", kThreads}});
  task.bind(losses).bind(args.out[1]).u(t.items).u(0).run(1);
}

void ranks(const KernelArgs& args) {
  Device& device = device_of(args);
  const KernelOperand& table = args.in[0];
  const auto nodes = static_cast<std::uint64_t>(table.rows);
  const auto size = static_cast<std::uint64_t>(table.size());
  const Scratch inverses(device, 8 * nodes);
  const std::uint64_t inverse_groups = ceil_div(nodes, kThreads);
  Task invert(device, kInverses, {{"WG", kThreads}});
  invert.bind(table).bind(inverses).u(inverse_groups).u(nodes).u(table.cols).u(0);
  invert.run(inverse_groups);
  const std::uint64_t each = std::max<std::uint64_t>(1, kVisits / size);
  for (std::uint64_t first = 0; first < nodes; first += each) {
    const std::uint64_t groups = std::min(each, nodes - first);
    Task task(device, kRanks, {{"WG", kThreads}, {"CHUNK", kChunk}});
    task.bind(table).bind(args.in[1]).bind(args.in[2]).bind(inverses);
    task.bind(args.out[0]).bind(args.out[1]);
    task.u(groups).u(first).u(nodes).u(table.cols).u(args.in[1].rows - 1).u(0).run(groups);
  }
}

}  // namespace

void register_embed(KernelTable& table) {
  set_kernel(table, OpId::embed_train, train);
  set_kernel(table, OpId::embed_ranks, ranks);
}

}  // namespace spiraltorch::gpu
