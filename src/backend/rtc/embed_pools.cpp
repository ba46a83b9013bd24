#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "backend/gpu/task.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "runtime/calls/embed.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"

// embed_pools on CUDA and HIP. A GPU needs thousands of items at once, so an epoch is a few large
// batches over the whole table, with damped steps.
namespace spiraltorch::rtc {
namespace {

using gpu::Shader;

const Shader kPlaces{"embed_pools", {native::pool_rows, native::pool_positions}, true, "positions"};
const Shader kWeights{"embed_pools", {native::pool_rows, native::pool_weights}, true, "weights"};
const Shader kBegin{"embed_pools", {native::pool_rows, native::pool_begin}, true, "begin"};
const Shader kStep{"embed_pools",
                   {native::pool_rows, native::pool_item, native::pool_layers, native::pool_step},
                   true,
                   "step"};
const Shader kWeightedStep{
    "embed_pools",
    {native::pool_rows, native::pool_item, native::pool_weighted, native::pool_step},
    true,
    "weighted_step"};
const Shader kApply{"embed_pools", {native::pool_rows, native::pool_apply}, true, "apply"};

constexpr std::int64_t kThreads = 128;     // one per row
constexpr std::int64_t kItemThreads = 64;  // threads per item
constexpr std::int64_t kSumThreads = 256;
constexpr std::uint64_t kWordLimit = std::uint64_t{1} << 31U;
// Extra damping of attraction and repulsion. Rows that attract each other move at once, and would
// otherwise overshoot. Tuned on WordNet's nouns and animals.
constexpr double kFirmPull = 3.0, kFirmPush = 4.0;
constexpr double kMostPoolRate = 1e9;        // larger rates would be clipped to the same steps
constexpr std::int64_t kMostPoolDim = 1024;  // a row must fit a workgroup's shared memory

// A random key derived from the seed and the epoch.
std::uint32_t key_of(std::uint64_t seed, std::int64_t epoch) {
  std::uint64_t x = seed + 0x9E3779B97F4A7C15U * (static_cast<std::uint64_t>(epoch) + 1);
  x = (x ^ (x >> 30U)) * 0xBF58476D1CE4E5B9U;
  x = (x ^ (x >> 27U)) * 0x94D049BB133111EBU;
  return static_cast<std::uint32_t>((x ^ (x >> 31U)) >> 32U);
}

// Returns the scale of the fixed-point sums of updates. A row moves by at most 2 per item, plus 1
// when it is itself the item, so the sum stays below 2^62.
double fineness_of(std::uint64_t batch, bool wide) {
  return std::ldexp(1.0, std::min(wide ? 48 : 40, 60 - static_cast<int>(std::bit_width(batch))));
}

// Returns the batches per epoch. Small hierarchies get more because they are cheap, and so do
// embeddings in 2 dimensions, where points can hardly pass each other.
std::uint64_t batches_of(std::uint64_t items, std::int64_t dim) {
  constexpr std::uint64_t kMany = 20000;
  if (dim == 2) return 32;
  return items > kMany ? 4 : 16;
}

class Epoch {
 public:
  explicit Epoch(const KernelArgs& args)
      : args_(args),
        call_(read_call<EmbedPoolsCall>(args)),
        device_(gpu::device_of(args)),
        nodes_(static_cast<std::uint64_t>(args.out[0].rows)),
        pairs_(static_cast<std::uint64_t>(args.in[1].size())),
        items_(call_.grouped ? nodes_ : pairs_),
        groups_(gpu::ceil_div(nodes_, kThreads)) {
    const std::int64_t dim = args.out[0].cols;
    if (dim <= kMostPoolDim && pairs_ < kWordLimit && nodes_ < kWordLimit) return;
    fail(Errc::unsupported, "embed_pools",
         text("training on a GPU: got ", dim, " dimensions and ", pairs_,
              " pairs, expected at most ", kMostPoolDim, " and less than 2^31"));
  }

  void run() {
    const auto dim = static_cast<std::uint64_t>(args_.out[0].cols);
    const std::uint64_t real = width_.value == 0 ? 4 : 8;
    // Divides one allocation into parts, each aligned to 256 bytes.
    std::uint64_t units = 0;
    const auto take = [&](std::uint64_t bytes) {
      return std::exchange(units, units + gpu::ceil_div(bytes, 256));
    };
    take(16 * nodes_);  // a Branch for each node
    rows_ = take((dim + 4) / 4 * 4 * real * nodes_);
    sums_ = take(8 * ((dim + 1) * nodes_ + 1));
    links_ = take(4 * pairs_);
    owners_ = take(call_.grouped ? 0 : 4 * pairs_);
    const gpu::Scratch work(device_, 256 * units);
    const gpu::Scratch cumulative(device_, call_.weighted ? 8 * nodes_ : 8);
    begin(work);
    if (call_.weighted) {
      gpu::Task sum(device_, kWeights, {{"WG", kSumThreads}, width_, across_, flat_});
      sum.bind(args_.in[4]).bind(args_.in[2]).bind(cumulative).u(nodes_).run(1);
    }
    const std::uint64_t batch =
        std::max<std::uint64_t>(1, gpu::ceil_div(items_, batches_of(items_, args_.out[0].cols)));
    const double fine = fineness_of(batch, width_.value != 0);
    std::uint64_t first = 0;
    do {  // runs once even without items, to write a loss of 0
      step(work, cumulative, first, batch, fine);
      first += batch;
      gpu::Task apply(device_, kApply, {threads_, width_, across_, flat_});
      apply.bind(work).bind(args_.in[2]).bind(args_.out[0]).bind(args_.out[1]);
      apply.u(nodes_).u(rows_).u(sums_).u(first >= items_ ? 1 : 0).f(call_.unit).f(fine);
      constexpr auto kRim = std::bit_cast<std::uint64_t>(kWidestRim);
      apply.bind(args_.out.back()).u(args_.out.size() > 2).u(kRim).u(kRim >> 32U);
      apply.run(groups_);
    } while (first < items_);
  }

 private:
  void begin(const gpu::Scratch& work) const {
    const gpu::Scratch places(device_, 4 * nodes_);
    gpu::Task place(device_, kPlaces, {threads_, width_, across_, flat_});
    place.bind(args_.in[2]).bind(places).u(nodes_).run(groups_);
    gpu::Task task(device_, kBegin, {threads_, width_, across_, flat_, grouped_});
    task.bind(args_.out[0]).bind(args_.in[0]).bind(args_.in[1]).bind(args_.in[2]);
    task.bind(args_.in[3]).bind(places).bind(work);
    task.u(nodes_).u(rows_).u(sums_).u(links_).u(owners_).f(call_.unit).run(groups_);
  }

  void step(const gpu::Scratch& work, const gpu::Scratch& cumulative, std::uint64_t first,
            std::uint64_t batch, double fine) const {
    const gpu::Constant weighted{"WEIGHTED", call_.weighted ? 1 : 0};
    const gpu::Constant parents{"PARENTS", call_.parent > 0 ? 1 : 0};
    const gpu::Constant shifted{"SHIFTED", call_.euclidean || call_.scale != 1.0 ? 1 : 0};
    const auto half = static_cast<std::uint64_t>(std::bit_width(items_) + 1) / 2;
    gpu::Task task(
        device_, call_.weighted ? kWeightedStep : kStep,
        {{"WG", kItemThreads}, width_, across_, flat_, grouped_, shifted, weighted, parents});
    task.bind(work).bind(cumulative).bind(args_.in[call_.parent > 0 ? 5 : 1]);
    task.u(nodes_).u(rows_).u(sums_).u(links_).u(owners_);
    task.u(items_).u(first).u(half).u(key_of(call_.seed, call_.epoch)).u(batch);
    task.f(static_cast<double>(call_.negatives));
    task.f(static_cast<double>(std::min(call_.local, call_.negatives)));
    task.f(std::min(call_.rate, kMostPoolRate)).f(call_.power).f(call_.scale);
    task.f(kFirmPull).f(kFirmPush).f(fine).f(call_.parent).f(kParentRival);
    task.run(std::min(batch, items_ - first));
  }

  const KernelArgs& args_;
  EmbedPoolsCall call_;
  gpu::Device& device_;
  std::uint64_t nodes_, pairs_, items_, groups_;
  std::uint64_t rows_ = 0, sums_ = 0, links_ = 0, owners_ = 0;  // offsets in the allocation
  gpu::Constant threads_{"WG", kThreads};
  gpu::Constant width_{"WIDE", args_.out[0].type == ElementType::f64 ? 1 : 0};
  gpu::Constant across_{"DIM", args_.out[0].cols};
  gpu::Constant flat_{"EUCLIDEAN", call_.euclidean ? 1 : 0};
  gpu::Constant grouped_{"GROUPED", call_.grouped ? 1 : 0};
};

void train_pools(const KernelArgs& args) { Epoch(args).run(); }

}  // namespace

void register_embed_pools(KernelTable& table) {
  gpu::set_kernel(table, OpId::embed_pools, train_pools);
}

}  // namespace spiraltorch::rtc
