#pragma once

// Joins a table of attributes to a view's nodes: detects the column that identifies the node of
// each record, and resolves its cells to rows.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "base/unicode_nfc.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::detail {

// The row of the node that a text names, or -1.
using FindNode = std::function<std::int64_t(std::string_view)>;

// Resolves a record's cell to a node. If several nodes are called "Other", their names are like
// "Japan/Other", and the cells to the left complete the name.
class CellNodes {
 public:
  // `names` and `find` outlive it.
  CellNodes(const std::vector<std::string>& names, const FindNode& find);

  template <class Cell>
  [[nodiscard]] std::int64_t node(const Cell& cell, std::size_t column) const {
    std::string name(cell(column));
    std::int64_t node = name.empty() ? -1 : find_(name);
    while (node < 0 && column > 0 && ends_a_name(name)) {
      const std::string_view above = cell(--column);
      if (above.empty()) continue;
      name = text(above, '/', name);
      node = find_(name);
    }
    return node;
  }
  [[nodiscard]] std::int64_t node(std::string_view name) const { return find_(name); }

 private:
  [[nodiscard]] bool ends_a_name(const std::string& end) const {
    return ends_.contains(end) || (may_compose(end) && ends_.contains(composed(end)));
  }

  const FindNode& find_;
  std::unordered_set<std::string_view> ends_;  // what follows each '/' of the names
};

// The column that says which node a record is about. `invalid_value` if none names a node; a
// warning if another one fits as well and names other nodes.
[[nodiscard]] std::size_t key_column(const io::TableHead& sample, const read::TableLayout& titled,
                                     const CellNodes& nodes, const Hierarchy* hierarchy);

}  // namespace spiraltorch::detail
