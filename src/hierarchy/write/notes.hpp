// The columns in which tables, JSON and GraphML hold a node's texts and links.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "hierarchy/statements.hpp"
#include "hierarchy/vocabulary.hpp"

namespace spiraltorch::write {

/// A column, or a key of a node: "definition", "synonyms", "prefLabel@fr", "exactMatch".
struct NoteColumn {
  std::string title;
  std::map<std::int32_t, std::string> cells{};  ///< by node; '|' separates the items of a list
};
using NodeNotes = std::vector<NoteColumn>;

/// The kind under which statements that are not about a node are counted.
inline constexpr const char* kOtherResources = "statements about schemes and other resources";

[[nodiscard]] bool has_more_than_labels(const Hierarchy& h);
/// The property of the column that holds a fact; null if there is none.
[[nodiscard]] const vocabulary::Property* column_property(const Fact& fact);
/// The IRI of a link such as "wd:Q42"; empty unless the source declares its prefix.
[[nodiscard]] std::string declared_link(const Hierarchy& h, const Fact& fact);
/// Counts the nodes whose IRIs depend on a prefix that the source declares.
[[nodiscard]] std::int64_t count_declared_ids(const Hierarchy& h);

/// A column for each property and language, the labels included.
[[nodiscard]] NodeNotes concept_columns_of(const Hierarchy& h);
/// The columns that the hierarchy needs besides ids, labels and parents.
[[nodiscard]] NodeNotes notes_of(const Hierarchy& h);
/// Counts by kind the statements that the note columns cannot hold. Without `has_notes`, counts all
/// that a format of only names, labels and edges cannot hold.
void count_left_out(const Hierarchy& h, bool has_notes, StatementCounts& left_out);
/// Formats counts such as "dct:created (12)", the most frequent kinds first.
[[nodiscard]] std::vector<std::string> describe_counts(const StatementCounts& left_out);
/// Counts the top concepts that do not follow from the edges.
[[nodiscard]] std::int64_t count_inner_top_concepts(const Hierarchy& h);

}  // namespace spiraltorch::write
