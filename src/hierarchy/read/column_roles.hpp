#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Interprets the words in a table: which role a column's title states (child, parent, level,
/// weight), which kind of relation a value names, and which values mean "missing". The vocabulary
/// is in word_lists.hpp.
namespace spiraltorch::read {

/// What a column's name says that it holds.
enum class Role : std::uint8_t { none, child, parent, relation, weight, level };

/// Which of a thing's names a column holds.
enum class NameKind : std::uint8_t { plain, id, label };

/// A column's name, understood. README.md in this folder has the words as a table.
struct ColumnTitle {
  std::string word;  ///< lowercase letters and digits: "parentid" of "Parent_ID"
  std::string stem;  ///< what remains without the words for role and kind of name
  Role role = Role::none;
  NameKind kind = NameKind::plain;
  /// Whether role or form are those of a known word: one such column makes a line a header.
  bool known = false;
  /// "source", "from", "id1": known, but tools disagree on which end of an edge they mean.
  bool is_edge_end = false;
  bool is_attribute = false;    ///< "type", "depth": describes a node, does not identify it
  bool is_unrelated = false;    ///< "related item", "previous manager": a link, but no parent
  bool is_leader = false;       ///< "manager", "owner": a person who is the parent of persons
  bool is_pedigree = false;     ///< "father", "dam": one of two parents
  bool is_container = false;    ///< "folder", "owner": a parent only where no other is named
  bool is_thing = false;        ///< "store", "org unit": not a person, but may have a manager
  bool is_generic = false;      ///< "course", "connected to": a typical title of no clear role
  bool is_plural = false;       ///< "stores": a numeric column with this title is a count
  bool is_leaf = false;         ///< "product", "employee": a level that groups nothing else
  bool is_dependency = false;   ///< "depends on": a parent only if no other column is
  bool is_kind_first = false;   ///< "código grupo": the word for id or label comes first
  std::optional<int> number{};  ///< of "level2": 2

  [[nodiscard]] bool has(std::string_view part) const { return word.find(part) != word.npos; }
  [[nodiscard]] bool is_id() const { return kind == NameKind::id; }
  [[nodiscard]] bool is_name() const { return word.ends_with("name") || word.ends_with("label"); }
};

[[nodiscard]] ColumnTitle parse_title(std::string_view name);
[[nodiscard]] inline bool is_parent_title(std::string_view name) {
  return parse_title(name).role == Role::parent;
}

/// Whether a column is named for several children: "children", "hyponyms".
[[nodiscard]] bool means_children(std::string_view name);
/// Whether such a column describes the node of its row: "children", "skos:narrower".
[[nodiscard]] bool lists_children(std::string_view name);

/// For each known scheme that has all these levels, their ranks from the root down: "country" is
/// above "city", and "level1" above "level2".
[[nodiscard]] std::vector<std::vector<int>> level_ranks(const std::vector<ColumnTitle>& levels);

/// What the relation of a triple (child, relation, parent) says.
struct Relation {
  int rank = 0;          ///< 0: unknown; 1: a kind of; 2: a part of; 3: depends on; 4: rdf:type
  bool inverse = false;  ///< the first name is the parent: "has part"
};
[[nodiscard]] Relation parse_relation(std::string_view value);

/// Whether a relation is the one that was given, however its words are separated: "is_a", "is a".
[[nodiscard]] bool is_same_relation(std::string_view relation, std::string_view given);

/// Whether a text stands for "no value" in databases and data frames: NULL, NaN, \N, n/a, a GUID of
/// zeros. NA does not: it is Namibia.
[[nodiscard]] bool is_missing_value(std::string_view text) noexcept;

/// The same, but with NA, for a table that uses such markers for the levels that a path lacks.
[[nodiscard]] inline bool is_missing_level(std::string_view text) noexcept {
  return text == "NA" || is_missing_value(text);
}

/// Whether a word among numbers says that there is nothing: "NO_MANAGER", "(blank)", "00000000".
[[nodiscard]] bool is_no_parent_word(std::string_view text);

/// Whether a record's name says that it adds up others: "Grand Total", "Summe".
[[nodiscard]] bool means_total(std::string_view name);

/// False for numbers and dates. Every character outside ASCII counts as a letter.
[[nodiscard]] bool has_letter(std::string_view text) noexcept;

/// False for "-", "#", "—", which people write where there is nothing to name.
[[nodiscard]] bool has_letter_or_digit(std::string_view text) noexcept;

/// False for an empty cell, and for markers such as NULL, NA and "-".
[[nodiscard]] inline bool holds_name(std::string_view text) noexcept {
  return has_letter_or_digit(text) && !is_missing_level(text);
}

}  // namespace spiraltorch::read
