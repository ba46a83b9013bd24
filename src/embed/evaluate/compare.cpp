// Compares dimensions and objectives: fits each setting to the same sample of the hierarchy,
// which contains all ancestors of its nodes, and reports MAP and mean rank.
#include "spiraltorch/embed/compare.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>
#include <utility>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "embed/goal.hpp"
#include "embed/method.hpp"
#include "embed/train/schedule.hpp"
#include "hierarchy/node_graph.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/dist/communicator.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kCompare = "compare_settings";
// The first Philox block of the sample's random stream. The stream of `evaluate` begins at 2 << 60.
constexpr std::uint64_t kSampleBlocks = std::uint64_t{3} << 60;

// Samples random non-root nodes with all their ancestors, up to `most` nodes. Sampling stops at the
// first node that does not fit, unless the sample is still half empty.
std::set<std::int32_t> sample_nodes(const Hierarchy& hierarchy, std::int64_t most,
                                    std::uint64_t seed) {
  const NodeGraph& graph = acyclic_graph_of(kCompare, hierarchy);
  std::vector<std::int32_t> nodes;
  for (std::int32_t node = 0; node < hierarchy.len(); ++node) {
    const std::int64_t depth = graph[node].depth;
    if (depth > 0 && depth < most) nodes.push_back(node);  // a node has at least `depth` ancestors
  }
  std::set<std::int32_t> out;
  for (std::size_t i = 0; i < nodes.size() && std::ssize(out) < most; ++i) {
    shuffle_step(nodes, i, seed, kSampleBlocks);
    NodeIds more = graph.reach(graph.parents, nodes[i]);
    std::erase_if(more, [&](std::int32_t node) { return out.contains(node); });
    if (std::ssize(out) + std::ssize(more) <= most) {
      out.insert(more.begin(), more.end());
    } else if (2 * std::ssize(out) >= most) {
      break;
    }
  }
  if (out.empty()) {
    fail(Errc::invalid_value, kCompare,
         text("sample: got ", most, ", expected more: no node has so few ancestors"));
  }
  return out;
}

Hierarchy sample_hierarchy(const Hierarchy& hierarchy, std::int64_t most, std::uint64_t seed) {
  check_count(kCompare, "sample", most, 2);
  if (hierarchy.len() <= most) return hierarchy;
  HierarchyParts parts;
  std::vector<std::int32_t> ids(hierarchy.nodes().size(), -1);
  for (const std::int32_t node : sample_nodes(hierarchy, most, seed)) {
    ids[at(node)] = static_cast<std::int32_t>(parts.nodes.size());
    parts.nodes.push_back(hierarchy.nodes()[at(node)]);
  }
  for (const Edge& e : hierarchy.edges()) {
    if (ids[at(e.child)] >= 0) parts.edges.push_back({ids[at(e.child)], ids[at(e.parent)], 1.0});
  }
  return Hierarchy::from_parts(std::move(parts));
}

EmbeddingOptions apply_setting(EmbeddingOptions model, const ComparedSetting& setting) {
  model.method = setting.method;
  model.dim = setting.dim;
  model.objective = constructs(model) ? with_goal(model).objective : setting.objective;
  model.method = EmbeddingMethod::train;  // this also suppresses the warnings of "auto"
  return model;
}

// Whether to skip a setting because the default method was already nearly exact in fewer
// dimensions. The first setting is always compared with at least one other.
bool is_needless(const ComparedSetting& setting, const std::vector<ComparedSetting>& measured) {
  constexpr double kNearlyExactMap = 0.995;
  return setting.method == EmbeddingMethod::automatic && measured.size() > 1 &&
         measured.back().map >= kNearlyExactMap;
}

SettingsComparison compare(const Hierarchy& hierarchy, const EmbeddingOptions& model,
                           const std::vector<ComparedSetting>& settings, std::int64_t sample,
                           std::uint64_t seed, const ProgressCallback& progress) {
  require(compares_settings(model), Errc::unsupported, kCompare,
          "goal: got 'distances', expected another: settings are compared by ranks of ancestors");
  const distributed::Scope alone;              // a single rank may request a report
  std::vector<HierarchyEmbedding> embeddings;  // constructed first, so that all options are checked
  embeddings.reserve(settings.size());
  for (const ComparedSetting& setting : settings)
    embeddings.emplace_back(apply_setting(model, setting));
  const Hierarchy part = sample_hierarchy(hierarchy, sample, seed);
  SettingsComparison out;
  out.nodes = part.len();
  out.sampled = part.len() < hierarchy.len();
  const auto began = std::chrono::steady_clock::now();
  const std::int64_t trainings = std::ssize(settings);
  for (std::size_t i = 0; i < settings.size(); ++i) {
    if (is_needless(settings[i], out.settings)) continue;
    bool goes_on = true;
    // Reports the epochs of all training runs as one progress count.
    const auto on_epoch = [&](EmbeddingProgress p) {
      if (!progress) return true;
      const std::chrono::duration<double> spent = std::chrono::steady_clock::now() - began;
      p.epochs = std::min(p.epochs, std::numeric_limits<std::int64_t>::max() / trainings);
      p.epoch += static_cast<std::int64_t>(i) * p.epochs;
      p.epochs *= trainings;
      p.seconds_left =
          spent.count() / static_cast<double>(p.epoch) * static_cast<double>(p.epochs - p.epoch);
      return goes_on = progress(p);
    };
    const auto train = [&] { return embeddings[i].fit(part, on_epoch); };
    if (settings[i].method == EmbeddingMethod::train) {
      train();
    } else if (auto built = construct_or_train(embeddings[i], part, train)) {
      embeddings[i] = EmbeddingState::embedding(embeddings[i].options(), std::move(*built));
    }
    if (!goes_on) return out;
    const EmbeddingEvaluation found = embeddings[i].evaluate(part);
    out.settings.push_back(
        {settings[i].dim, settings[i].objective, found.map, found.mean_rank, settings[i].method});
    embeddings[i] = HierarchyEmbedding();
  }
  out.finished = true;
  return out;
}

bool is_supported(const EmbeddingOptions& model, const ComparedSetting& setting) {
  try {
    check_embedding_options(apply_setting(model, setting));
  } catch (const Error& e) {
    if (e.code() == Errc::unsupported) return false;
    throw;
  }
  return true;
}

}  // namespace

bool has_alternatives(const HierarchyEmbedding& embedding) {
  return compares_settings(embedding.options()) && embedding.exact_nodes() != embedding.size();
}

// A sample of a graph is much easier to construct than the whole graph, so comparing constructions
// needs a larger sample than comparing trainings.
std::int64_t compared_nodes(const EmbeddingOptions& model) {
  return constructs(model) ? 30'000 : 2000;
}

SettingsComparison compare_settings(const Hierarchy& hierarchy, const EmbeddingOptions& model,
                                    const SettingsToCompare& settings,
                                    const ProgressCallback& progress) {
  std::vector<ComparedSetting> all;
  for (const std::string& objective : settings.objectives) {
    for (const std::int64_t dim : settings.dims) all.push_back({dim, objective});
  }
  require(!all.empty(), Errc::empty_input, kCompare, "dims and objectives must not be empty");
  return compare(hierarchy, model, all, settings.sample, settings.seed, progress);
}

SettingsComparison compare_alternatives(const Hierarchy& hierarchy, const EmbeddingOptions& model,
                                        std::int64_t sample, std::uint64_t seed,
                                        const ProgressCallback& progress) {
  // the objective that the goal actually uses
  const std::string objective = with_goal(model).objective;
  const std::string method = constructs(model) ? "auto" : "train";
  std::vector<std::int64_t> dims{5, 10, 20};
  if (constructs(model)) dims.insert(dims.begin(), 3);
  if (constructs(model) && !graph_of(hierarchy).is_forest) dims.insert(dims.end(), {32, 64});
  std::erase_if(dims, [&](std::int64_t dim) { return dim <= model.dim; });
  if (dims.empty()) dims = {2 * model.dim};
  dims.insert(dims.begin(), model.dim);

  std::vector<ComparedSetting> all;
  all.reserve(dims.size() + 1);
  for (const std::int64_t dim : dims) {
    all.push_back({.dim = dim, .objective = objective, .method = method});
  }
  const ComparedSetting focused{model.dim, "focused"};
  if (objective != focused.objective && is_supported(model, focused)) all.push_back(focused);
  return compare(hierarchy, model, all, sample, seed, progress);
}

std::int64_t SettingsComparison::smallest_dim(std::string_view objective, double within) const {
  double best = -1.0;
  for (const ComparedSetting& s : settings) {
    if (s.objective == objective) best = std::max(best, s.map);
  }
  std::int64_t dim = 0;
  for (const ComparedSetting& s : settings) {
    if (s.objective == objective && s.map >= best - within && (dim == 0 || s.dim < dim)) {
      dim = s.dim;
    }
  }
  if (dim > 0) return dim;
  fail(Errc::out_of_range, "smallest_dim",
       spiraltorch::text("objective: got '", objective, "', expected one that was compared"));
}

}  // namespace spiraltorch
