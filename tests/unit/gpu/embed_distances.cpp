// The goal "distances" on a GPU, against the host's epochs.
#include "conformance.hpp"
#include "spiraltorch/embed/embedding.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

// Random trees with lengths, and `more` edges across them.
Hierarchy woods(unsigned nodes, unsigned trees, unsigned more) {
  std::mt19937 random(nodes);
  std::vector<NamedEdge> edges;
  const auto hang = [&](unsigned child) {
    edges.push_back({std::to_string(child), std::to_string(random() % child),
                     0.1 * static_cast<double>(1 + random() % 40)});
  };
  for (unsigned i = trees; i < nodes; ++i) hang(i);
  for (unsigned i = 1; i <= more; ++i) hang(nodes - i);
  return Hierarchy::from_edges(edges);
}

struct Trained {
  HierarchyEmbedding embedding;
  std::vector<double> losses;

  Trained(const Hierarchy& hierarchy, const EmbeddingOptions& options) : embedding(options) {
    embedding.fit(hierarchy, [&](const EmbeddingProgress& p) {
      losses.push_back(p.loss);
      return true;
    });
  }
};

void check_like_host(const Hierarchy& hierarchy, const char* dtype) {
  CAPTURE(hierarchy.len());
  EmbeddingOptions options{.dim = 3, .epochs = 3};
  options.goal = "distances";
  options.dtype = dtype;
  const Trained host(hierarchy, options);
  options.device = to_text(kGpu);
  const Trained on_gpu(hierarchy, options);
  CHECK(on_gpu.embedding.vectors().device() == kGpu);
  for (std::size_t i = 0; i < 3; ++i) CHECK(std::abs(on_gpu.losses[i] - host.losses[i]) < 1e-5);
  const auto got = on_gpu.embedding.vectors().data(), wanted = host.embedding.vectors().data();
  CHECK(std::ranges::equal(got, wanted, [](float a, float b) { return std::abs(a - b) < 1e-5F; }));
  CHECK(std::abs(on_gpu.embedding.evaluate_distances(hierarchy).average_distortion -
                 host.embedding.evaluate_distances(hierarchy).average_distortion) < 1e-5);

  HierarchyEmbedding stopped(options);
  stopped.fit(hierarchy, [](const EmbeddingProgress&) { return false; });
  stopped.resume(hierarchy);
  CHECK(stopped.vectors().data() == got);
}

}  // namespace

TEST_CASE("embed: distances train on CUDA and HIP as on the host") {
  if (!adapter_here() || kGpu.type == DeviceType::wgpu) return;
  check_like_host(woods(2, 1, 0), "float32");
  check_like_host(woods(1100, 3, 0), "float32");
  check_like_host(woods(150, 1, 0), "float64");
  check_like_host(woods(12, 1, 4), "float32");
}
