#include "hierarchy/read/graph_rows.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/rdf_statements.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/read/tree_names.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

using io::GraphTable;

// Throws an error about the whole file, after all its records have been read.
[[noreturn]] void refuse_graph(const GraphTable& table, std::string_view got,
                               std::string_view expected) {
  table.refuse(Errc::invalid_value, text(table.title(), " with ", got), expected);
}

/// Collects the nodes and edges of a format that distinguishes them explicitly.
class GraphRows {
 public:
  explicit GraphRows(std::string_view op) : builder_(op) {}

  void take(const GraphTable& record) {
    if (triples_.take(record)) return;
    const std::string_view key = stripped(record.text(GraphTable::kNode));
    const std::string_view label = stripped(record.text(GraphTable::kLabel));
    const GraphTable::Record kind = record.record_kind();
    if (key.empty()) return;
    const std::int32_t child = node(key);

    // Handle records that remove a node, or give it a definition or a related synonym.
    if (kind == GraphTable::Record::removed) {
      nodes_[at(child)].removed = true;
      return;
    }
    if (kind == GraphTable::Record::definition || kind == GraphTable::Record::related) {
      auto& texts = kind == GraphTable::Record::related ? related_ : definitions_;
      if (!label.empty()) texts.emplace_back(child, label);
      return;
    }

    if (kind == GraphTable::Record::cell) {
      cells_[child].emplace(record.text(GraphTable::kRelation), label);
      return;
    }

    // The first text is the node's label. Later ones are a second label, or synonyms.
    if (!label.empty()) {
      const std::int32_t text = texts_.intern(label);
      Node& one = nodes_[at(child)];
      if (one.label < 0 && kind != GraphTable::Record::synonym) {
        one.label = text;
      } else if (kind == GraphTable::Record::label && one.second_label < 0 &&
                 record.node_names() != GraphTable::Names::keys) {
        one.second_label = text;
      } else if (one.label != text) {
        synonyms_.emplace_back(child, text);
      }
    }

    // An edge without a parent only declares its node.
    if (kind == GraphTable::Record::node) nodes_[at(child)].exists = true;
    if (kind != GraphTable::Record::edge) return;
    const std::string_view above = stripped(record.text(GraphTable::kParent));
    if (above.empty()) {
      nodes_[at(child)].exists = true;
      return;
    }

    // Keep the edge, with its weight and relation.
    GraphEdge link{child, node(above), -1, 1.0};
    if (const auto weight = io::number_of(record.text(GraphTable::kWeight))) {
      if (std::isfinite(*weight) && *weight > 0) link.weight = *weight;
      builder_.has_weights = true;
    }
    const std::string_view relation = stripped(record.text(GraphTable::kRelation));
    if (!relation.empty()) {
      link.relation = relations_.intern(relation);
      uses_.resize(at(relations_.size()));
      ++uses_[at(link.relation)];
    }
    links_.push_back(link);
  }

  /// Chooses relations, finds out which end of an edge is the parent, and names the nodes. `table`
  /// has been read whole.
  [[nodiscard]] HierarchyBuilder finish(const GraphTable& table, const ReadOptions& options) {
    filter_relations(table, options.relations);
    std::erase_if(links_, [&](const GraphEdge& link) {
      return nodes_[at(link.child)].removed || nodes_[at(link.parent)].removed;
    });
    // If relations are given, keep only the nodes that they join.
    for (Node& node : nodes_) {
      check_interrupt();
      node.exists = node.exists && options.relations.empty();
    }
    for (const GraphEdge& link : links_) {
      check_interrupt();
      nodes_[at(link.child)].exists = nodes_[at(link.parent)].exists = true;
    }
    orient_edges(table, options.reverse);
    builder_.report().read_as = text(table.title(), read_as_);
    if (table.node_names() == GraphTable::Names::keys) {
      name_by_keys();
      triples_.finish(table, options.language.value_or(""), builder_.names());
    } else {
      name_by_labels(table.node_names());
    }
    return std::move(builder_);
  }

 private:
  struct Node {
    std::int32_t label = -1;         // an index into texts_
    std::int32_t second_label = -1;  // a further label, if the first one is the node's name
    bool exists = false;             // whether the node belongs to the hierarchy
    bool removed = false;
  };
  struct GraphEdge {
    std::int32_t child;
    std::int32_t parent;
    std::int32_t relation;  // in relations_, or -1
    double weight;
    bool oriented = false;  // the relation has determined which end is the parent
  };
  std::int32_t node(std::string_view key) {
    if (const std::int32_t known = keys_.find(key); known >= 0) return known;
    nodes_.emplace_back();
    return keys_.add(key);
  }

  std::string describe_relations() const {
    constexpr std::int32_t kMost = 8;  // the most relations to show
    std::string out;
    const auto count = static_cast<std::int32_t>(relations_.size());
    for (std::int32_t r = 0; r < std::min(count, kMost); ++r) {
      out += text(r == 0 ? "" : ", ", shown(relations_[r]), " (", uses_[at(r)], ")");
    }
    return count > kMost ? out + " …" : out;
  }

  std::vector<bool> select_given_relations(const GraphTable& table,
                                           const std::vector<std::string>& given) const {
    std::vector<bool> out(at(relations_.size()), false);
    for (const std::string& name : given) {
      bool found = false;
      for (std::size_t r = 0; r < out.size(); ++r) {
        if (is_same_relation(relations_.names()[r], name)) out[r] = found = true;
      }
      if (found) continue;
      table.refuse(Errc::invalid_value, text("relation '", shown(name), "'"),
                   out.empty() ? std::string("none: it names no relations")
                               : "one of " + describe_relations());
    }
    return out;
  }

  // Selects the relations of the best known kind: "is a" before "part of". If none is known,
  // selects all edges of a drawn graph, or the only relation.
  std::vector<bool> select_default_relations(const GraphTable& table) const {
    std::vector<int> ranks;
    int first = 0;
    for (const std::string& name : relations_.names()) {
      ranks.push_back(parse_relation(name).rank);
      if (ranks.back() != 0 && (first == 0 || ranks.back() < first)) first = ranks.back();
    }
    std::vector<bool> out(ranks.size(), true);
    if (first == 0 && ranks.size() > 1 && table.ends() == GraphTable::Ends::known) {
      refuse_graph(table, "several relations, " + describe_relations(),
                   "the one to read by relation=");
    }
    for (std::size_t r = 0; r < ranks.size() && first != 0; ++r) out[r] = ranks[r] == first;
    return out;
  }

  void filter_relations(const GraphTable& table, const std::vector<std::string>& given) {
    if (relations_.size() == 0 && given.empty()) return;
    const std::vector<bool> selected =
        given.empty() ? select_default_relations(table) : select_given_relations(table, given);
    std::vector<bool> inverse, known;
    for (std::size_t r = 0; r < selected.size(); ++r) {
      const std::string& name = relations_.names()[r];
      const Relation relation = parse_relation(name);
      inverse.push_back(relation.inverse);
      known.push_back(relation.rank != 0);
      if (!selected[r] || (given.empty() && !known[r])) continue;
      read_as_ += (read_as_.empty() ? ", relation " : " and ") + shown(name);
    }
    const auto left_out = std::erase_if(links_, [&](const GraphEdge& link) {
      return link.relation >= 0 ? !selected[at(link.relation)] : !given.empty();
    });
    for (GraphEdge& link : links_) {
      check_interrupt();
      if (link.relation >= 0 && inverse[at(link.relation)]) std::swap(link.child, link.parent);
      link.oriented = link.relation >= 0 && known[at(link.relation)];
    }
    builder_.add_skipped("other relations", static_cast<std::int64_t>(left_out));
  }

  // Decides the direction of the edges, which in a drawn graph may point up or down. A relation
  // such as "is a" determines it; otherwise the end with more distinct nodes is taken for the
  // child.
  void orient_edges(const GraphTable& table, bool reverse) {
    // Some formats define which end is the parent. Their edges are reversed later, after naming.
    if (table.ends() == GraphTable::Ends::known) return;

    // Count the nodes at each end of the edges whose direction is open.
    const bool undirected = table.ends() == GraphTable::Ends::undirected && !reverse;
    const auto open = [&](const GraphEdge& link) {
      return undirected || reverse || !link.oriented;
    };
    if (std::none_of(links_.begin(), links_.end(), open)) return;
    std::vector<std::int32_t> out(nodes_.size(), 0), in(nodes_.size(), 0);
    for (const GraphEdge& link : links_) {
      check_interrupt();
      if (link.child == link.parent || !open(link)) continue;
      ++out[at(link.child)];
      ++in[at(link.parent)];
    }
    const auto distinct = [](const std::vector<std::int32_t>& uses) {
      return std::count_if(uses.begin(), uses.end(), [](std::int32_t n) { return n > 0; });
    };
    const auto first = distinct(out), second = distinct(in);
    const bool down =
        reverse || first < second || (first == second && table.ends() != GraphTable::Ends::drawn);

    // Undirected edges must form a forest, and are oriented towards its roots.
    if (undirected) {
      std::vector<std::int32_t>& parents = down ? in : out;
      const bool tree = std::ranges::all_of(parents, [](std::int32_t n) { return n < 2; });
      if (!tree) parents.assign(nodes_.size(), 0);
      if (!orient_from_roots(parents)) {
        refuse_graph(table, "undirected edges in a circle", "a tree, or directed edges");
      }
      read_as_ += tree ? describe_edge() : ", hung from its first node";
      return;
    }

    // Reverse either all directed edges or none.
    for (GraphEdge& link : links_) {
      check_interrupt();
      if (down && open(link)) std::swap(link.child, link.parent);
    }
    read_as_ += describe_edge();
  }

  // Describes one edge, so that the report shows the direction in which all were read.
  std::string describe_edge() const {
    const auto shown_link = std::ranges::find_if(
        links_, [](const GraphEdge& link) { return link.child != link.parent; });
    if (shown_link == links_.end()) return {};
    const auto name = [this](std::int32_t node) {
      const std::int32_t label = nodes_[at(node)].label;
      return shown(label >= 0 ? texts_[label] : keys_[node]);
    };
    return text(", such as '", name(shown_link->child), "' below '", name(shown_link->parent), "'");
  }

  // Orients the edges towards a root of each connected component. Returns false if there is a
  // cycle.
  bool orient_from_roots(const std::vector<std::int32_t>& parents) {
    constexpr std::int32_t kUnvisited = -2, kTop = -1;
    const std::size_t count = nodes_.size();

    // List the edges at each node.
    std::vector<EdgeEnd> ends;
    ends.reserve(2 * links_.size());
    for (std::int32_t i = 0; std::cmp_less(i, links_.size()); ++i) {
      ends.insert(ends.end(), {{links_[at(i)].child, i}, {links_[at(i)].parent, i}});
    }
    const NodeRows incident = rows_by(std::ssize(nodes_), ends, &EdgeEnd::node, &EdgeEnd::edge);

    // Search depth first from each root. Nodes without `parents` are tried as roots first, and then
    // any node that is still unvisited.
    std::vector<std::int32_t> above(count, kUnvisited), open;
    for (std::size_t turn = 0; turn < 2 * count; ++turn) {
      check_interrupt();
      const std::size_t first = turn % count;
      if (above[first] != kUnvisited || (turn < count && parents[first] > 0)) continue;
      above[first] = kTop;
      open.push_back(static_cast<std::int32_t>(first));
      while (!open.empty()) {
        const std::int32_t parent = open.back();
        open.pop_back();
        for (const std::int32_t edge : incident.row(parent)) {
          GraphEdge& link = links_[at(edge)];
          const std::int32_t child = link.child == parent ? link.parent : link.child;
          if (child == parent || child == above[at(parent)]) continue;
          if (above[at(child)] != kUnvisited && above[at(child)] != parent) return false;
          if (above[at(child)] == kUnvisited) open.push_back(child);
          above[at(child)] = parent;
          link.child = child;
          link.parent = parent;
        }
      }
    }
    return true;
  }

  void name_by_keys() {
    // Add the nodes, with their labels.
    std::vector<std::int32_t> ids(nodes_.size(), -1);
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      check_interrupt();
      if (!nodes_[i].exists || nodes_[i].removed) continue;
      ids[i] = builder_.node(keys_.names()[i]);
      if (nodes_[i].label >= 0 && texts_[nodes_[i].label] != keys_.names()[i]) {
        builder_.names().set_label(ids[i], texts_[nodes_[i].label]);
      }
    }

    // Add the edges and roots.
    std::vector<bool> has_parent(nodes_.size(), false);
    for (const GraphEdge& link : links_) {
      check_interrupt();
      builder_.edge(ids[at(link.child)], ids[at(link.parent)], link.weight);
      has_parent[at(link.child)] = true;
    }
    for (std::size_t i = 0; i < ids.size(); ++i) {
      check_interrupt();
      if (ids[i] >= 0 && !has_parent[i]) builder_.root(ids[i]);
    }

    // Add synonyms and definitions.
    for (const auto& [node, text] : synonyms_) {
      check_interrupt();
      if (ids[at(node)] >= 0) builder_.names().add_alias(ids[at(node)], texts_[text]);
    }
    for (auto& [node, text] : definitions_) {
      if (ids[at(node)] >= 0) builder_.names().definitions.emplace(ids[at(node)], std::move(text));
    }
    for (const auto& [node, text] : related_) {
      if (ids[at(node)] >= 0) builder_.names().related_synonyms.emplace_back(text, ids[at(node)]);
    }
    std::map<std::int32_t, NodeCells> cells;
    for (auto& [node, own] : cells_) {
      if (ids[at(node)] >= 0) cells[ids[at(node)]].merge(own);
    }
    add_node_cells(cells, builder_.names());
  }

  // Names nodes by their labels, where keys are only internal. A parent may come later in the file
  // than its child.
  void name_by_labels(GraphTable::Names names) {
    constexpr std::int32_t kOpen = -2, kOnPath = -3;

    // Find each node's parent.
    std::vector<std::int32_t> parents(nodes_.size(), -1), places(nodes_.size(), kOpen);
    std::vector<double> weights(nodes_.size(), 1.0);
    for (const GraphEdge& link : links_) {
      check_interrupt();
      parents[at(link.child)] = link.parent;
      weights[at(link.child)] = link.weight;
    }

    // Insert each node into the tree, after any of its ancestors that are still missing.
    TreeNames tree;
    std::vector<std::int32_t> above;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      check_interrupt();
      if (!nodes_[i].exists) continue;
      for (auto up = static_cast<std::int32_t>(i); up >= 0 && places[at(up)] == kOpen;
           up = parents[at(up)]) {
        places[at(up)] = kOnPath;
        above.push_back(up);
      }
      for (; !above.empty(); above.pop_back()) {
        const std::int32_t node = above.back();
        const std::int32_t parent = parents[at(node)];
        const std::int32_t label = nodes_[at(node)].label;
        const std::int32_t other = nodes_[at(node)].second_label;
        const std::string_view second_label = other >= 0 ? texts_[other] : std::string_view{};
        const std::string& text = label >= 0 ? texts_[label] : keys_[node];
        const std::int32_t position =
            parent < 0 ? TreeNames::kNoParent : std::max(places[at(parent)], TreeNames::kNoParent);
        places[at(node)] = names == GraphTable::Names::paths
                               ? tree.path(position, text, second_label)
                               : tree.add(position, text, second_label, weights[at(node)]);
      }
    }
    const std::int64_t declared = std::ranges::count(nodes_, true, &Node::exists);
    builder_.report().records_without_node = declared - tree.size();  // repeated paths

    // Give the nodes unique names, and add their synonyms.
    const std::vector<std::int32_t> ids = tree.finish(builder_);
    for (const auto& [node, text] : synonyms_) {
      check_interrupt();
      if (places[at(node)] >= 0) {
        builder_.names().add_alias(ids[at(places[at(node)])], texts_[text]);
      }
    }
    if (!synonyms_.empty()) set_trait(builder_.names(), &Statements::Traits::aliases_are_ids);
  }

  HierarchyBuilder builder_;
  TripleRows triples_;
  NameTable keys_;
  std::vector<Node> nodes_;  // indexed like the keys
  NameTable texts_;
  std::vector<GraphEdge> links_;
  NameTable relations_;
  std::vector<std::int64_t> uses_;  // the number of edges of each relation
  std::vector<std::pair<std::int32_t, std::int32_t>> synonyms_;
  std::vector<std::pair<std::int32_t, std::string>> definitions_, related_;
  std::map<std::int32_t, NodeCells> cells_;
  std::string read_as_;
};

}  // namespace

HierarchyBuilder read_graph_rows(std::string_view op, GraphTable& table,
                                 const ReadOptions& options) {
  GraphRows rows(op);
  while (table.next()) {
    check_interrupt();
    rows.take(table);
  }
  return rows.finish(table, options);
}

}  // namespace spiraltorch::read
