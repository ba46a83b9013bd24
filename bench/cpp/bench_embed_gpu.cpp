#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "timing.hpp"

// Times of an embedding's training and exact evaluation on a GPU. Usage: bench_embed_gpu FILE
// [device] [dimensions] [runs] [goal] [epochs] [burn-in] [dtype]. The first run compiles the
// kernels that are not kept yet.
namespace st = spiraltorch;

namespace {

template <class T>
std::shared_ptr<st::Buffer> copy(st::DeviceId device, const std::vector<T>& values) {
  auto out = st::Buffer::allocate(device, values.size() * sizeof(T));
  st::upload(*out, 0, values.data(), values.size() * sizeof(T));
  return out;
}

// Ranks of all ancestors by the kernel alone; the median of some calls in milliseconds.
double ranking(const st::HierarchyEmbedding& embedding, const st::Hierarchy& hierarchy) {
  const auto nodes = static_cast<std::size_t>(hierarchy.len());
  std::vector<std::vector<std::int32_t>> above(nodes);
  for (const st::Edge& e : hierarchy.closure().edges()) {
    above[static_cast<std::size_t>(e.child)].push_back(static_cast<std::int32_t>(e.parent));
  }
  std::vector<std::int64_t> offsets{0};
  std::vector<std::int32_t> linked;
  for (auto& row : above) {
    std::sort(row.begin(), row.end());
    linked.insert(linked.end(), row.begin(), row.end());
    offsets.push_back(std::ssize(linked));
  }
  const st::Tensor table = embedding.to_poincare();
  const st::DeviceId device = table.device();
  const auto first = copy(device, offsets), there = copy(device, linked);
  const auto sums = st::Buffer::allocate(device, 8 * nodes);
  const auto precisions = st::Buffer::allocate(device, 8 * nodes);
  const st::Shape line{1, hierarchy.len()};
  const std::array in{st::detail::operand_of(table),
                      st::operand(*first, {1, hierarchy.len() + 1}, st::ElementType::i64),
                      st::operand(*there, {1, std::ssize(linked)}, st::ElementType::i32)};
  const std::array out{st::operand(*sums, line, st::ElementType::i64),
                       st::operand(*precisions, line, st::ElementType::f64)};
  std::array<double, 11> times{};
  for (double& time : times) {
    time = seconds([&] {
      st::launch(st::OpId::embed_ranks, {.in = in, .out = out, .scalars = {}, .ints = {}});
      st::synchronize(device);
    });
  }
  std::sort(times.begin(), times.end());
  return 1e3 * times[times.size() / 2];
}

// Neighbours of many nodes, where the table is and by the host's tree, which a first call makes.
void print_neighbours(const st::HierarchyEmbedding& embedding) {
  const auto host = st::HierarchyEmbedding::from_bytes(embedding.to_bytes());
  const std::vector<std::string>& all = embedding.names();
  for (const auto& [part, k] : {std::pair{1, 10}, {1, 32}, {2, 10}}) {
    const std::vector<std::string> names(all.begin(),
                                         all.begin() + 1 + (std::ssize(all) - 1) / part);
    const auto time = [&, most = k](const st::HierarchyEmbedding& of) {
      return 1e3 * median_seconds([&] { static_cast<void>(of.nearest_many(names, most)); });
    };
    std::printf("%d neighbours of %zu nodes: %.1f ms, on the host %.1f ms\n", k, names.size(),
                time(embedding), time(host));
  }
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc < 2) return 2;
  const st::Hierarchy hierarchy = st::Hierarchy::read(argv[1]);
  st::EmbeddingOptions options;
  options.device = argc > 2 ? argv[2] : "cuda";
  options.dim = argc > 3 ? std::atoll(argv[3]) : 10;
  options.objective = "focused";
  const int runs = argc > 4 ? std::atoi(argv[4]) : 3;
  if (argc > 5) options.goal = argv[5];
  if (argc > 6) options.epochs = std::atoll(argv[6]);
  if (argc > 7) options.burn_in = std::atoll(argv[7]);
  if (argc > 8) options.dtype = argv[8];
  for (int run = 0; run < runs; ++run) {
    options.seed = static_cast<std::uint64_t>(run);
    st::HierarchyEmbedding embedding(options);
    double epochs = 0.0;
    double training = 0.0;  // the epochs alone
    auto last = std::chrono::steady_clock::now();
    const double all = seconds([&] {
      embedding.fit(hierarchy, [&](const st::EmbeddingProgress& p) {
        const auto now = std::chrono::steady_clock::now();
        if (p.epoch > 1) training += std::chrono::duration<double>(now - last).count();
        last = now;
        epochs = static_cast<double>(p.epochs);
        return true;
      });
    });
    if (options.goal == "distances") {
      std::printf("seed %d: fit %.3f s, of it epochs %.3f s, average distortion %.4f\n", run, all,
                  training, embedding.evaluate_distances(hierarchy).average_distortion);
      std::fflush(stdout);
      continue;
    }
    st::EmbeddingEvaluation result;
    const double evaluation = seconds([&] { result = embedding.evaluate(hierarchy); });
    std::printf(
        "seed %d: fit %.3f s, of it epochs %.3f s (%.3f ms each), evaluate %.3f s, its ranks "
        "%.2f ms, mean rank %.4f, MAP %.4f\n",
        run, all, training, 1e3 * training / std::max(1.0, epochs - 1), evaluation,
        ranking(embedding, hierarchy), result.mean_rank, result.map);
    if (run == 0) print_neighbours(embedding);
    std::fflush(stdout);
  }
  return 0;
} catch (const st::Error& e) {
  std::fprintf(stderr, "%s\n", e.what());
  return 1;
}
