/// Searches for a better way to read a table. Several functions propose candidate options. The
/// search reads the first records with each candidate, and recommends those that explain more of
/// the table. The recommendation goes into a warning or an error; the reading itself never changes.
#pragma once

#include <string>
#include <vector>

#include "hierarchy/read/layout_rules.hpp"

namespace spiraltorch::read {

struct ReadingSearch {
  const Evidence& e;
  /// The layout and result of the present reading. Both are null if the table was rejected.
  const TableLayout* layout = nullptr;
  HierarchyBuilder* result = nullptr;
  std::vector<std::string> advice{};
  bool is_grave = false;  ///< whether the present reading is likely to be wrong, given the advice

  /// Tries reading with these options. If they give an edge that the present reading lacks, adds
  /// them to the advice, between `before` and `after`, and returns true. If the table was rejected,
  /// the result must also pass the checks of veto.cpp, and a layout must link most nodes.
  bool offer(const ReadOptions& options, std::string_view before = {}, std::string_view after = {});
  /// Tries the option `columns` with the link's child and parent, like the overload above.
  bool offer(const Link& link, std::string_view before = {}, std::string_view after = {});
};

// The following functions propose the candidate options.

/// Proposes paths, depths, indents and row numbers (refused_tables.cpp).
void offer_node_layouts(ReadingSearch& search);
/// Proposes the columns of words, from left to right, as levels.
void offer_columns_in_order(ReadingSearch& search);
/// Proposes those, and JSON keys of children, codes, edges and levels.
void offer_layouts(ReadingSearch& search);
/// Proposes the reading that the other columns' titles give, if the parent column is supported by
/// its title or by its values but not by both. Returns whether there is such a reading
/// (rival_layouts.cpp).
bool offer_rival(ReadingSearch& search);
/// Proposes unused columns as levels, labels, leaves or parents, and proposes skipped relations
/// (omitted_columns.cpp).
void offer_omitted_columns(ReadingSearch& search);

}  // namespace spiraltorch::read
