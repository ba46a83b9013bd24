/// Searches for another reading of a table. Several sources offer candidate options. The search
/// reads the first records with each, and keeps the advice of those that explain more of the table.
/// That advice goes into a warning or an error; the reading itself never changes.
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

  /// Tries the options. If they give an edge that the present reading lacks, adds them to the
  /// advice, between `before` and `after`, and returns true. For a rejected table they must pass
  /// the vetoes, and a layout must link most nodes.
  bool offer(const ReadOptions& options, std::string_view before = {}, std::string_view after = {});
  /// Tries the option `columns` with the link's child and parent, like the overload above.
  bool offer(const Link& link, std::string_view before = {}, std::string_view after = {});
};

// The sources of candidates.

/// refused_tables.cpp: the keys of children in JSON, paths, codes, depths, edges and levels.
void offer_layouts(ReadingSearch& search);
/// rival_layouts.cpp: offers the reading that the other columns' titles give, if only a title or
/// only values support the parent column. Returns whether there is such a reading.
bool offer_rival(ReadingSearch& search);
/// omitted_columns.cpp: unused columns as levels, labels, leaves or parents, and skipped relations.
void offer_omitted_columns(ReadingSearch& search);

}  // namespace spiraltorch::read
