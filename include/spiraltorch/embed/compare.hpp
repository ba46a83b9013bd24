// Comparing embedding dimensions and objectives by training each.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// A combination of dimension and objective, with its reconstruction scores.
struct ComparedSetting {
  std::int64_t dim = 0;
  std::string objective{};
  double map = 0.0;
  double mean_rank = 0.0;
  /// "train", or "auto" for the result of `embed_hierarchy`, which chooses its own objective.
  std::string method = "train";
};

/// The scores of several settings, each trained on the same nodes.
struct SettingsComparison {
  std::vector<ComparedSetting> settings{};  ///< in the order of training
  std::int64_t nodes = 0;                   ///< the number of nodes trained on
  bool sampled = false;                     ///< whether they are a sample of the hierarchy
  bool finished = false;                    ///< false if stopped early, with some settings missing

  /// Returns the smallest dimension whose mean average precision (MAP) is at most `within` below
  /// the best that this objective reached. Throws `OutOfRange` if the objective was not tried.
  [[nodiscard]] SPIRALTORCH_API std::int64_t smallest_dim(std::string_view objective,
                                                          double within = 0.005) const;
  /// Returns one sentence on what the other settings gain over the first one. Empty if there is
  /// only one.
  [[nodiscard]] SPIRALTORCH_API std::string advice() const;
  /// Returns a table for a terminal, and the advice.
  [[nodiscard]] SPIRALTORCH_API std::string text() const;
  /// Returns all members as a JSON object.
  [[nodiscard]] SPIRALTORCH_API std::string json() const;
};

/// The grid that `compare_settings` trains: each objective in each dimension.
struct SettingsToCompare {
  std::vector<std::int64_t> dims{2, 3, 5, 10, 20};
  std::vector<std::string> objectives{"papers", "focused"};
  std::int64_t sample = 2000;  ///< the maximum number of nodes to train on
  std::uint64_t seed = 0;      ///< the seed for sampling nodes
};

/// Trains and evaluates an embedding of the hierarchy with each setting. A hierarchy with more than
/// `sample` nodes is reduced to random nodes with all their ancestors and edges. `model` supplies
/// all other options. `progress` is called after each epoch, counted over all trainings, and stops
/// them by returning false. Throws `InvalidArgument` if there is no setting or `sample` is below 2,
/// `Unsupported` if the goal is "distances", and otherwise as `HierarchyEmbedding` does.
///
/// @code
///   const auto tried = compare_settings(Hierarchy::read("tree.csv"));
///   HierarchyEmbedding embedding({.dim = tried.smallest_dim("papers")});
/// @endcode
[[nodiscard]] SPIRALTORCH_API SettingsComparison
compare_settings(const Hierarchy& hierarchy, const EmbeddingOptions& model = {},
                 const SettingsToCompare& settings = {}, const ProgressCallback& progress = {});

/// Compares `model` with its likely improvements: more dimensions, and the focused objective if the
/// other options allow it. `model` itself comes first. If the method of `model` uses the
/// construction, each dimension is embedded by the method "auto". In that case, a hierarchy whose
/// nodes have several parents is tried in up to 64 dimensions, until MAP reaches 0.995.
[[nodiscard]] SPIRALTORCH_API SettingsComparison compare_alternatives(
    const Hierarchy& hierarchy, const EmbeddingOptions& model, std::int64_t sample = 2000,
    std::uint64_t seed = 0, const ProgressCallback& progress = {});

}  // namespace spiraltorch
