// The base class for graph formats with explicit edges, such as GraphML, GEXF and JSON graphs. It
// counts undirected edges, and uses the nesting of nodes as the hierarchy if a file has no edges.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/graph/graph_table.hpp"

namespace spiraltorch::io {

class DrawnTable : public GraphTable {
 public:
  [[nodiscard]] Ends ends() const noexcept override;

 protected:
  using GraphTable::GraphTable;

  /// Parses more input, with the contract of `GraphTable::read`.
  virtual bool parse_next() = 0;

  void draw_edge(std::string_view from, std::string_view to, bool directed,
                 std::string_view relation = {}, std::string_view weight = {});
  /// Records that `node` is nested in `outer`. The caller adds the node itself.
  void nest_node(std::string_view node, std::string_view outer);

 private:
  bool read() final;

  std::vector<std::pair<std::string, std::string>> nested_;
  std::size_t next_ = 0;  // the next entry of `nested_` to yield
  std::int64_t edges_ = 0;
  std::int64_t undirected_ = 0;  // number of undirected edges
  bool is_parsed_ = false;       // whether the whole file has been parsed
};

}  // namespace spiraltorch::io
