#pragma once

// What is served. It is immutable: a reload builds another, and requests keep the one they began
// with.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/filing/classifier.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"
#include "spiraltorch/serve/server.hpp"

namespace spiraltorch::serve {

struct Taxonomy {
  std::string stamp, title;
  Hierarchy hierarchy;
  std::optional<HierarchyEmbedding> embedding;
  std::optional<SemanticIndex> index;  ///< none if the names have no letters
  std::string page{};
};

struct Model {
  std::shared_ptr<const Taxonomy> taxonomy;
  std::optional<PathClassifier> classifier;
  std::size_t columns = 1;  ///< of the classifier's texts

  /// A text's cells, which tabs separate; those that it lacks are empty.
  [[nodiscard]] std::vector<std::string> cells(std::string_view text) const;
  /// The node where a predicted path ends, or -1.
  [[nodiscard]] std::int32_t node_of(const PathAnswer& answer) const;
};

/// The files by kind. Kinds are detected once, so that a damaged model is never read as a table.
class ModelFiles {
 public:
  explicit ModelFiles(const std::vector<std::string>& paths);
  /// Changes when one of the files does.
  [[nodiscard]] std::string stamp() const;
  /// Shares the taxonomy of `former` if its files have not changed.
  [[nodiscard]] std::shared_ptr<const Model> load(const ServerOptions& options,
                                                  const Model* former) const;

 private:
  [[nodiscard]] Taxonomy load_taxonomy(const ServerOptions& options,
                                       const std::vector<PathAnswer>& classes) const;
  std::vector<std::string> tables_, taxonomy_files_;
  std::string index_, embedding_, classifier_;
};

}  // namespace spiraltorch::serve
