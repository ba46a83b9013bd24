#pragma once

// A hierarchy as an undirected weighted graph: shortest-path lengths, nearest vertices and a
// shortest-path tree. They are the targets of the goal "distances" and of its evaluation.

#include <cmath>
#include <cstdint>
#include <span>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// The lengths of shortest paths between a hierarchy's nodes. Edges are undirected, and their
/// weights are lengths. If the hierarchy has several components, a virtual vertex joins their top
/// nodes by edges of the mean length.
///
/// Lengths are measured in units of `unit`, so that float32 holds them and their squares whatever
/// the weights are. Edges far shorter than the mean get the length 0, so their two ends coincide.
class PathLengths {
 public:
  /// A vertex and its distance.
  struct Neighbour {
    std::int32_t vertex;
    double length;
  };
  /// The shortest-path tree from the hierarchy's central vertex.
  struct Tree {
    std::vector<std::int32_t> order;   ///< parents before children, from the central vertex
    std::vector<std::int32_t> parent;  ///< −1 for the central vertex
    std::vector<double> length;        ///< the length of the edge to the parent
    double radius = 0.0;               ///< the distance of the farthest vertex
  };

  explicit PathLengths(const Hierarchy& hierarchy);

  [[nodiscard]] std::int64_t nodes() const noexcept { return nodes_; }
  /// The number of nodes, plus one if a virtual vertex joins several components.
  [[nodiscard]] std::int64_t vertices() const noexcept { return std::ssize(begins_) - 1; }
  /// The largest power of two that is no longer than the mean edge.
  [[nodiscard]] double unit() const noexcept { return std::ldexp(1.0, exponent_); }
  /// The mean edge length in units of `unit`, between 1 and 2.
  [[nodiscard]] double mean_edge() const noexcept { return mean_edge_; }
  [[nodiscard]] const Tree& tree() const noexcept { return tree_; }
  /// Whether the graph has no edges besides those of the tree.
  [[nodiscard]] bool is_tree() const noexcept { return is_tree_; }
  /// The graph in CSR format: where each vertex's edges begin, and all edges.
  [[nodiscard]] const std::vector<std::int64_t>& begins() const noexcept { return begins_; }
  [[nodiscard]] const std::vector<Neighbour>& edges() const noexcept { return edges_; }
  /// The shortest-path lengths from one vertex to all.
  void lengths_from(std::int32_t vertex, std::span<double> lengths) const;
  /// Returns up to `count` nodes nearest to a vertex, sorted by path length.
  [[nodiscard]] std::vector<Neighbour> find_nearest(std::int32_t vertex, std::size_t count) const;

 private:
  [[nodiscard]] std::span<const Neighbour> edges_of(std::int32_t vertex) const;
  void join(const Hierarchy& hierarchy);
  [[nodiscard]] double length_of(double weight) const;
  void sort_edges(const std::vector<std::int64_t>& ends);
  void run_dijkstra(std::int32_t vertex, std::span<double> lengths,
                    std::vector<std::int32_t>* order, std::vector<std::int32_t>* parent) const;
  void run_breadth_first(std::int32_t vertex, std::span<double> lengths) const;
  void build_tree();

  std::int64_t nodes_;
  int exponent_ = 0;  // log₂ of `unit`
  double mean_edge_ = 1.0;
  std::vector<std::int64_t> begins_;  // CSR offsets into `edges_`
  std::vector<Neighbour> edges_;      // each vertex's edges, shortest first
  Tree tree_;
  bool is_tree_ = false;
  bool has_equal_lengths_ = false;
};

}  // namespace spiraltorch
