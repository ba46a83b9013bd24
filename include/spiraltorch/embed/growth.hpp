// Options and results of adding nodes to an existing embedding.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/option_word.hpp"

namespace spiraltorch {

// NOLINTBEGIN(readability-identifier-naming): users write these as the words they stand for
/// The values of `ExtendOptions::refine`.
struct EmbeddingRefine {
  static constexpr OptionWord none{"none"};
#pragma push_macro("near")  // of <windows.h>
#undef near
  static constexpr OptionWord near{"near"};
#pragma pop_macro("near")
  static constexpr OptionWord all{"all"};
};
// NOLINTEND(readability-identifier-naming)

/// Settings of `HierarchyEmbedding::extend`.
struct ExtendOptions {
  /// Which existing points may move: "none", "near" (the new nodes' parents, children and siblings)
  /// or "all". In a constructed embedding, "near" places the new nodes' descendants again, and
  /// "all" constructs all points again.
  std::string refine = "none";
  /// The number of passes over the nodes that may move, 3 by default.
  std::optional<std::int64_t> epochs{};
  /// Whether the given hierarchy holds only new edges. They are then added to the existing ones,
  /// and no node is removed.
  bool add = false;
};

/// The names of the nodes that `HierarchyEmbedding::extend` changed, in node order.
struct EmbeddingGrowth {
  std::vector<std::string> added;
  std::vector<std::string> removed;
  std::vector<std::string> moved;  ///< existing nodes whose point has changed
};

/// Returns a text such as "EmbeddingGrowth(added=2, removed=0, moved=1)"
[[nodiscard]] SPIRALTORCH_API std::string to_text(const EmbeddingGrowth& growth);

}  // namespace spiraltorch
