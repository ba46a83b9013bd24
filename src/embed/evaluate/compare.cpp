// Compares dimensions and objectives: trains each setting on the same sample of the hierarchy,
// which contains all ancestors of its nodes, and reports MAP and mean rank.
#include "spiraltorch/embed/compare.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "embed/goal.hpp"
#include "embed/train/schedule.hpp"
#include "hierarchy/ancestors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/dist/communicator.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kCompare = "compare_settings";
constexpr std::uint64_t kSampleBlocks = std::uint64_t{3} << 60;  // evaluate draws from 2 << 60 on

// A set of nodes that has all ancestors of its nodes.
class AncestorClosedSet {
 public:
  AncestorClosedSet(const NodeRows& parents, std::int64_t most)
      : parents_(parents), most_(most), has_(parents.offsets.size() - 1, 0) {}

  // Takes a node and its ancestors in, if there is room for all.
  bool add(std::int32_t node) {
    found_.clear();
    visit(node);
    for (std::size_t i = 0; i < found_.size() && size_ + std::ssize(found_) <= most_; ++i) {
      for (const std::int32_t parent : parents_.row(found_[i])) visit(parent);
    }
    if (size_ + std::ssize(found_) > most_) {
      for (const std::int32_t one : found_) has_[at(one)] = 0;
      return false;
    }
    size_ += std::ssize(found_);
    return true;
  }
  [[nodiscard]] std::int64_t size() const noexcept { return size_; }
  [[nodiscard]] bool has(std::int32_t node) const { return has_[at(node)] != 0; }

 private:
  void visit(std::int32_t node) {
    if (has_[at(node)] != 0) return;
    has_[at(node)] = 1;
    found_.push_back(node);
  }

  const NodeRows& parents_;
  std::int64_t most_;
  std::int64_t size_ = 0;
  std::vector<char> has_;
  std::vector<std::int32_t> found_;
};

// Samples random non-root nodes with all their ancestors, up to `most`. It stops at the first that
// does not fit, unless half of the room is still free.
AncestorClosedSet sample_nodes(const Hierarchy& hierarchy, const NodeRows& parents,
                               std::int64_t most, std::uint64_t seed) {
  const std::vector<std::int64_t> depths =
      longest_paths(topological_order(kCompare, hierarchy, parents), parents);
  std::vector<std::int32_t> nodes;
  for (std::int32_t node = 0; node < hierarchy.len(); ++node) {
    const std::int64_t depth = depths[static_cast<std::size_t>(node)];
    if (depth > 0 && depth < most) nodes.push_back(node);  // a node has at least `depth` ancestors
  }
  AncestorClosedSet out(parents, most);
  for (std::size_t i = 0; i < nodes.size() && out.size() < most; ++i) {
    shuffle_step(nodes, i, seed, kSampleBlocks);
    if (!out.add(nodes[i]) && out.size() * 2 >= most) break;
  }
  if (out.size() == 0) {
    fail(Errc::invalid_value, kCompare,
         text("sample: got ", most, ", expected more: no node has so few ancestors"));
  }
  return out;
}

Hierarchy sample_hierarchy(const Hierarchy& hierarchy, std::int64_t most, std::uint64_t seed) {
  check_count(kCompare, "sample", most, 2);
  if (hierarchy.len() <= most) return hierarchy;
  const NodeRows parents = rows_of_parents(hierarchy);
  const AncestorClosedSet chosen = sample_nodes(hierarchy, parents, most, seed);
  HierarchyParts parts;
  std::vector<std::int32_t> ids(hierarchy.nodes().size(), -1);
  for (std::int32_t node = 0; node < hierarchy.len(); ++node) {
    if (!chosen.has(node)) continue;
    ids[static_cast<std::size_t>(node)] = static_cast<std::int32_t>(parts.nodes.size());
    parts.nodes.push_back(hierarchy.nodes()[static_cast<std::size_t>(node)]);
  }
  for (const Edge& e : hierarchy.edges()) {
    const std::int32_t child = ids[static_cast<std::size_t>(e.child)];
    if (child >= 0) parts.edges.push_back({child, ids[static_cast<std::size_t>(e.parent)], 1.0});
  }
  return Hierarchy::from_parts(std::move(parts));
}

EmbeddingOptions apply_setting(EmbeddingOptions model, const ComparedSetting& setting) {
  model.method = EmbeddingMethod::train;
  model.dim = setting.dim;
  model.objective = setting.objective;
  return model;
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
    bool goes_on = true;
    // Reports the epochs of all trainings as one progress.
    embeddings[i].fit(part, [&](EmbeddingProgress p) {
      if (!progress) return true;
      const std::chrono::duration<double> spent = std::chrono::steady_clock::now() - began;
      p.epochs = std::min(p.epochs, std::numeric_limits<std::int64_t>::max() / trainings);
      p.epoch += static_cast<std::int64_t>(i) * p.epochs;
      p.epochs *= trainings;
      p.seconds_left =
          spent.count() / static_cast<double>(p.epoch) * static_cast<double>(p.epochs - p.epoch);
      return goes_on = progress(p);
    });
    if (!goes_on) return out;
    const EmbeddingEvaluation found = embeddings[i].evaluate(part);
    out.settings.push_back({settings[i].dim, settings[i].objective, found.map, found.mean_rank});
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
  std::vector<ComparedSetting> all{{model.dim, objective}};
  for (const std::int64_t dim : {5, 10, 20}) {
    if (dim > model.dim) all.push_back({dim, objective});
  }
  if (all.size() == 1) all.push_back({2 * model.dim, objective});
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
