// Completes the concept schemes that a table names. Users edit the parents, so the top concepts are
// derived from the edges.
#include <algorithm>
#include <memory>
#include <set>

#include "base/shown.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/read/rows.hpp"

namespace spiraltorch::read {

void complete_schemes(const TableLayout& layout, HierarchyBuilder& builder) {
  NodeNames& names = builder.names();
  const Statements& known = statements_of(names);
  std::set<std::string_view> all;
  for (const Statements::Row& row : known.rows) {
    if (vocabulary::names_scheme(known.fact(row))) all.insert(known.terms[row.value]);
  }
  if (all.empty()) return;
  const NodeRows parents = rows_by(names.size(), builder.edges(), &Edge::child, &Edge::parent);
  const auto out = std::make_shared<Statements>(known);

  // A declared top concept that now has a parent becomes an ordinary member of its scheme.
  std::vector<std::string> demoted, outside;
  for (Statements::Row& row : out->rows) {
    if (known.terms[row.property] != vocabulary::kTopOf ||
        !known.has_parent_in(known.terms[row.value], parents.row(row.node)))
      continue;
    row.property = out->terms.intern(vocabulary::kInScheme);
    demoted.push_back(names[row.node]);
  }

  // Only the column "conceptScheme" implies statements beyond those in its cells.
  const bool is_implied = std::ranges::count(layout.concept_columns, &vocabulary::kSchemeColumn,
                                             &ConceptColumn::property) > 0;
  const bool lists_members = known.terms.find(vocabulary::kInScheme) >= 0;
  for (std::int32_t node = 0; node < names.size(); ++node) {
    check_interrupt();
    std::set<std::string_view> own = known.schemes_of(node);
    if (own.empty() && is_implied && all.size() == 1) own = all;
    if (own.empty() && lists_members && !known.rows_of(node).empty())
      outside.push_back(names[node]);
    if (!is_implied) continue;
    for (const std::string_view scheme : own) {
      out->add(node, {TextRole::other, vocabulary::kInScheme, scheme, {}, ValueKind::resource});
      if (!known.has_parent_in(scheme, parents.row(node)))
        out->add(node, {TextRole::other, vocabulary::kTopOf, scheme, {}, ValueKind::resource});
    }
  }
  out->sort();
  names.statements = out;

  if (!demoted.empty())
    builder.add_warning("concepts with parents are no top concepts: ", shown_names(demoted));
  if (!outside.empty())
    builder.add_warning("concepts are in no scheme, unlike the others: ", shown_names(outside));
}

}  // namespace spiraltorch::read
