// The result of inferring relatives from an embedding's vectors.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Nodes that are predicted from an embedding's vectors, without using its edges. If a hierarchy
/// was given, the prediction is compared with the true result from that hierarchy.
///
/// @code
///   for (const auto& [name, distance] : embedding.ancestors("dog.n.01")) …
///   std::cout << embedding.ancestors("dog.n.01", &hierarchy);
/// @endcode
struct SPIRALTORCH_API EmbeddingGuess {
  using Node = std::pair<std::string, double>;

  std::string question{};             ///< "ancestors", "closest parents", …
  std::vector<std::string> of{};      ///< the nodes that were queried
  std::vector<Node> nodes{};          ///< names, with distances from the first queried node
  std::vector<std::string> labels{};  ///< the label of each of `nodes`, or its name if it has none
  /// For each node, whether it is in the true result. It is nullopt without a hierarchy.
  std::optional<std::vector<bool>> in_hierarchy{};
  /// The nodes of the true result that were not predicted. It is nullopt without a hierarchy.
  std::optional<std::vector<std::string>> missing{};
  std::vector<std::string> of_labels{};       ///< the labels of the queried nodes
  std::vector<std::string> missing_labels{};  ///< the labels of `missing`

  [[nodiscard]] auto begin() const noexcept { return nodes.begin(); }
  [[nodiscard]] auto end() const noexcept { return nodes.end(); }
  [[nodiscard]] std::size_t size() const noexcept { return nodes.size(); }
  [[nodiscard]] bool empty() const noexcept { return nodes.empty(); }
  [[nodiscard]] const Node& operator[](std::size_t i) const& { return nodes[i]; }
  [[nodiscard]] Node operator[](std::size_t i) const&& { return nodes[i]; }
  /// Returns the names of `nodes`.
  [[nodiscard]] std::vector<std::string> names() const;
  /// Returns the first name, or nullopt if nothing was found.
  [[nodiscard]] std::optional<std::string> best() const;

  /// Returns one line for each of up to `most` nodes. Each line shows whether the hierarchy
  /// confirms that prediction.
  [[nodiscard]] std::string text(std::size_t most = 20) const;
  /// Returns all members as a JSON object.
  [[nodiscard]] std::string json() const;
};

}  // namespace spiraltorch
