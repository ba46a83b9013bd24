#include "classify/removed_classes.hpp"

#include <memory>

#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {
namespace {

// Reduces the tree to its classes and their ancestors. Returns the former index of each node.
std::vector<Node> prune_tree(LabelTree& tree) {
  std::vector<std::uint8_t> stays = tree.is_class;
  for (std::size_t node = tree.size() - 1; node > 0; --node) {
    stays[tree.parents[node]] |= stays[node];
  }

  LabelTree out{.is_class = {tree.is_class[kTop]}, .by_name = true, .hierarchy = tree.hierarchy};
  std::vector<Node> former{kTop}, now(tree.size(), kTop);
  for (Node node = 1; node < tree.size(); ++node) {
    if (stays[node] == 0) {
      continue;
    }
    now[node] = static_cast<Node>(former.size());
    former.push_back(node);
    out.names.push_back(tree.names[node]);
    out.parents.push_back(now[tree.parents[node]]);
    out.depths.push_back(tree.depths[node]);
    out.is_class.push_back(tree.is_class[node]);
    out.labels.insert(tree.labels.extract(tree.names[node]));
  }
  tree = std::move(out);
  return former;
}

StoredLayer remaining_outputs(const Model& whole, const Head& head,
                              const std::vector<Node>& former) {
  const auto rows = std::make_shared<std::vector<Half>>();
  std::vector<float> squares;
  for (const auto [node, stays] : head.choices) {
    const std::size_t row = whole.head.row_of({former[node], stays});
    const auto numbers = whole.outputs.rows.subspan(row * whole.dim, whole.dim);
    rows->insert(rows->end(), numbers.begin(), numbers.end());
    squares.push_back(whole.outputs.squares[row]);
  }
  return {*rows, std::move(squares), rows};
}

}  // namespace

std::optional<Model> without_removed_classes(const char* op, const Model& model,
                                             const Hierarchy& hierarchy) {
  if (!model.tree.by_name) {
    return {};
  }

  // Find the classes that the hierarchy lacks.
  LabelTree renamed = model.tree;
  const std::vector<bool> is_present = LabelReader(op, renamed, "").nodes_in(hierarchy);
  LabelTree tree = model.tree;
  std::vector<std::string> removed;
  for (Node node = 1; node < tree.size(); ++node) {
    if (tree.has_class(node) && !is_present[node]) {
      removed.push_back(shown_node(tree.labels, tree.names[node]));
      tree.is_class[node] = 0;
    }
  }
  if (removed.empty()) {
    return {};
  }
  require(tree.classes() > 0, Errc::invalid_value, op,
          "the hierarchy has none of the classifier's classes: pass its whole new version, or "
          "train again without update");
  warn_data(
      text(op, ": the update removes ", removed.size(),
           " of the classifier's classes, which the hierarchy lacks: ", shown_names(removed)));

  // Keep the rows of the other classes.
  Model out = model;
  const std::vector<Node> former = prune_tree(tree);
  out.tree = std::move(tree);
  out.head = {out.tree, model.head.flat};
  out.outputs = remaining_outputs(model, out.head, former);
  out.lay_panels();
  out.from_names.clear();
  for (Node node = 1; node < out.tree.size(); ++node) {
    if (model.from_names.contains(former[node])) {
      out.from_names.insert(node);
    }
  }
  return out;
}

}  // namespace spiraltorch::classify
