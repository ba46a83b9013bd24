// The methods of an embedding that default to its stored hierarchy. Read-only methods work on a
// copy, so that hierarchy and points stay consistent while another thread trains.
#include "embed/state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/embed/report.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kPassIt =
    "the embedding contains no hierarchy: pass the one that it was fitted to as the first argument";
constexpr const char* kQueryIt =
    "the embedding contains no hierarchy: call this method on the one that it was fitted to";

std::shared_ptr<const Hierarchy> stored_hierarchy(std::string_view op,
                                                  const HierarchyEmbedding& embedding,
                                                  const char* if_missing = kPassIt) {
  auto hierarchy = EmbeddingState::of(embedding, op)->hierarchy;
  require(hierarchy != nullptr, Errc::invalid_value, op, if_missing);
  return hierarchy;
}

}  // namespace

HierarchyEmbedding HierarchyEmbedding::without_hierarchy() const {
  const State now = current_.get();
  if (!now) return *this;
  EmbeddingState state = *now;
  state.stored_checksum = now->edges_checksum(options_);  // so `resume` can check its edges
  state.hierarchy = nullptr;
  return EmbeddingState::embedding(options_, std::move(state));
}

bool HierarchyEmbedding::resume(const ProgressCallback& progress) {
  return resume(*stored_hierarchy("resume", *this), progress);
}

EmbeddingEvaluation HierarchyEmbedding::evaluate(std::optional<std::int64_t> sample,
                                                 std::uint64_t seed,
                                                 const std::string& relation) const {
  const HierarchyEmbedding now(*this);
  return now.evaluate(*stored_hierarchy("evaluate", now), sample, seed, relation);
}

EmbeddingEvaluation HierarchyEmbedding::evaluate_links(const Hierarchy& test) const {
  const HierarchyEmbedding now(*this);
  return now.evaluate_links(*stored_hierarchy("evaluate_links", now), test);
}

DistanceEvaluation HierarchyEmbedding::evaluate_distances(std::optional<std::int64_t> sample,
                                                          std::uint64_t seed) const {
  const HierarchyEmbedding now(*this);
  return now.evaluate_distances(*stored_hierarchy("evaluate_distances", now), sample, seed);
}

double HierarchyEmbedding::similarity(std::string_view a, std::string_view b,
                                      std::string_view method) const {
  return stored_hierarchy("similarity", *this, kQueryIt)->similarity(a, b, method);
}

std::vector<std::pair<std::string, double>> HierarchyEmbedding::most_similar(
    std::string_view node, std::int64_t k, const SimilarOptions& options) const {
  return stored_hierarchy("most_similar", *this, kQueryIt)->most_similar(node, k, options);
}

EmbeddingReport embedding_report(const HierarchyEmbedding& embedding, const ReportOptions& options,
                                 const ProgressCallback& progress) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): a snapshot
  const HierarchyEmbedding now(embedding);
  return embedding_report(now, *stored_hierarchy("report", now), options, progress);
}

}  // namespace spiraltorch
