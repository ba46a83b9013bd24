// Converts an embedding to a search index: its space, its points and its nodes' names.
#include <stdexcept>

#include "base/json.hpp"
#include "embed/query/nearest.hpp"
#include "search/index_state.hpp"
#include "search/segmented_tree.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {
namespace {

// The names of an embedding's nodes, and their labels.
class EmbeddedNames : public search::RowNames {
 public:
  explicit EmbeddedNames(std::shared_ptr<const EmbeddedNodes> nodes) : nodes_(std::move(nodes)) {}
  [[nodiscard]] std::int64_t find(std::string_view name) const override {
    return nodes_->find(name);
  }
  [[nodiscard]] const std::vector<std::string>& all() const override { return nodes_->names; }
  void put_others(SafetensorsMetadata& metadata) const override {
    SafetensorsMetadata others;
    nodes_->put_labels(others);
    others.erase("labels");  // an index may get more points than there are labels
    metadata.merge(others);
  }

 private:
  std::shared_ptr<const EmbeddedNodes> nodes_;
};

}  // namespace

search::Space HierarchyEmbedding::space() const {
  using search::Model;
  if (is_euclidean()) return {Model::flat, 0.0, radius(), options_.dim};
  return {options_.manifold == "lorentz" ? Model::hyperboloid : Model::ball, options_.curvature,
          radius(), options_.dim};
}

namespace search {

Index::Index(const HierarchyEmbedding& embedding) {
  const auto now = embedding.finite("Index");
  auto state = std::make_shared<IndexState>();
  state->segments = *now->tree->get(now->table, embedding.is_euclidean());
  state->space = embedding.space();
  state->names = std::make_shared<const EmbeddedNames>(now->nodes);
  parts_ = std::make_unique<IndexParts>(std::move(state));
}

std::shared_ptr<const RowNames> embedded_names(const SafetensorsMetadata& metadata) {
  EmbeddedNodes nodes(Json::parse(metadata.at("names")).get<std::vector<std::string>>());
  if (!nodes.is_distinct) throw std::out_of_range("a name given twice");
  nodes.read_labels(metadata);
  return std::make_shared<EmbeddedNames>(std::make_shared<const EmbeddedNodes>(std::move(nodes)));
}

}  // namespace search
}  // namespace spiraltorch
