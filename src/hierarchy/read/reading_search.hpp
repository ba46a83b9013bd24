/// The search for another reading of a table. Its sources offer candidate options. It reads the
/// first records with each, and keeps the advice of those that explain more of the table. A warning
/// or an error then gives that advice; no reading changes.
#pragma once

#include <string>
#include <vector>

#include "hierarchy/read/layout_rules.hpp"

namespace spiraltorch::read {

struct ReadingSearch {
  const Evidence& e;
  /// The present reading. Both are null for a table that is refused.
  const TableLayout* layout = nullptr;
  HierarchyBuilder* result = nullptr;
  std::vector<std::string> advice{};

  /// Tries the options. If they give an edge that the present reading lacks, it adds them to the
  /// advice, between the two texts, and returns true. For a refused table they must pass the
  /// vetoes, and a layout must link most nodes.
  bool offer(const ReadOptions& options, std::string_view before = {}, std::string_view after = {});
  /// The same for the option `columns` with a child and a parent.
  bool offer(const Link& link, std::string_view before = {}, std::string_view after = {});
};

// The sources of candidates.

/// refused_tables.cpp: the keys of children in JSON, paths, codes, depths, edges and levels.
void offer_layouts(ReadingSearch& search);
/// rival_layouts.cpp: what the titles of other columns give, if only a title or only values support
/// the parents. Returns whether there is such a reading.
bool offer_rival(ReadingSearch& search);
/// omitted_columns.cpp: unused columns as levels, labels, leaves or parents, and skipped relations.
void offer_omitted_columns(ReadingSearch& search);

}  // namespace spiraltorch::read
