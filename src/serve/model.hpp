#pragma once

// The served files in memory. A model is immutable: a reload builds another, and each request uses
// the one that it began with.

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/lazy.hpp"
#include "spiraltorch/classify/classifier.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"
#include "spiraltorch/serve/server.hpp"

namespace spiraltorch::serve {

enum class IndexUse : std::uint8_t { none, search, parents };

class Taxonomy {
 public:
  Taxonomy(Hierarchy nodes, std::optional<SentenceEncoder> encoder,
           std::optional<SemanticIndex> saved)
      : hierarchy(std::move(nodes)), encoder_(std::move(encoder)), index_(std::move(saved)) {}

  /// Returns the index, or null if the names have no letters. Preparing it takes seconds for a
  /// large hierarchy. The first request for each `use` prepares it while other requests wait. A
  /// saved index is prepared on loading.
  const SemanticIndex* index(IndexUse use) const;
  [[nodiscard]] IndexUse prepared() const { return prepared_; }
  /// Returns the nodes with this id, label, synonym or path, or else with this label ignoring case.
  [[nodiscard]] std::vector<std::int32_t> nodes_named(std::string_view name) const;
  /// The hierarchy with its labels in a language, which is cached. Throws `out_of_range` if no
  /// label has the language.
  [[nodiscard]] const Hierarchy& in_language(std::string_view language) const;

  Hierarchy hierarchy;
  std::optional<HierarchyEmbedding> embedding{};
  std::string stamp{}, title{}, page{};

 private:
  std::optional<SentenceEncoder> encoder_;
  mutable std::optional<SemanticIndex> index_;
  mutable std::atomic<IndexUse> prepared_{IndexUse::none};
  mutable std::mutex preparing_;
  mutable Lazy<std::map<std::string, std::vector<std::int32_t>>> by_lower_case_;
  mutable Lazy<std::vector<std::string>> languages_;
  mutable std::mutex translating_;
  mutable std::map<std::string, Hierarchy> translations_;
};

struct Model {
  std::shared_ptr<const Taxonomy> taxonomy;
  std::optional<PathClassifier> classifier;
  std::size_t columns = 1;  ///< number of text columns that the classifier takes
  /// For the log: how the embedding's and the classifier's hierarchies differ from the served one.
  std::vector<std::string> differences;

  /// Splits a text at tabs into `columns` cells, padding with empty ones.
  [[nodiscard]] std::vector<std::string> cells(std::string_view text) const;
  /// The node where a predicted path ends, or -1.
  [[nodiscard]] std::int32_t node_of(const PathAnswer& answer) const;
};

/// The files by kind. Kinds are detected once, so that a damaged model is never read as a table.
class ModelFiles {
 public:
  explicit ModelFiles(const std::vector<std::string>& paths);
  /// Returns a string that changes whenever one of the files changes.
  [[nodiscard]] std::string stamp() const;
  /// Whether one of the files is still open for writing.
  [[nodiscard]] bool are_being_written() const;
  /// Shares the taxonomy of `former` if its files have not changed.
  [[nodiscard]] std::shared_ptr<const Model> load(const ServerOptions& options,
                                                  const Model* former) const;

 private:
  [[nodiscard]] std::shared_ptr<const Taxonomy> load_taxonomy(
      const ServerOptions& options, const std::vector<PathAnswer>& classes) const;
  std::vector<std::string> tables_, taxonomy_files_;
  std::string index_, embedding_, classifier_;
};

}  // namespace spiraltorch::serve
