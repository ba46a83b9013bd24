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

/// The role of a column, according to its title.
enum class Role : std::uint8_t { none, child, parent, relation, weight, level };

/// Whether a column holds ids, labels, or names of an unspecified kind.
enum class NameKind : std::uint8_t { plain, id, label };

/// A parsed column title. README.md in this folder lists the known words.
struct ColumnTitle {
  std::string word;  ///< lowercase letters and digits: "parentid" for "Parent_ID"
  std::string stem;  ///< what remains without the words for role and kind of name
  Role role = Role::none;
  NameKind kind = NameKind::plain;
  /// Whether the title contains a known word. One such title makes a line a header.
  bool known = false;
  /// Whether the title is like "source", "from" or "id1". Tools disagree on which end of an edge
  /// these mean.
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
  std::optional<int> number{};  ///< the level's number: 2 for "level2"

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
/// Whether a title means the children of the row's own node: "children", "skos:narrower".
[[nodiscard]] bool lists_children(std::string_view name);

/// Returns the levels' ranks, from the root down, in each known scheme that has them all: "country"
/// is above "city", and "level1" above "level2".
[[nodiscard]] std::vector<std::vector<int>> level_ranks(const std::vector<ColumnTitle>& levels);

/// The meaning of the relation in a triple (child, relation, parent).
struct Relation {
  int rank = 0;          ///< 0: unknown; 1: a kind of; 2: a part of; 3: depends on; 4: rdf:type
  bool inverse = false;  ///< the first name is the parent: "has part"
};
[[nodiscard]] Relation parse_relation(std::string_view value);

/// Whether a relation equals the given one, ignoring word separators: "is_a" equals "is a".
[[nodiscard]] bool is_same_relation(std::string_view relation, std::string_view given);

/// Whether a text means "no value" in databases and data frames: NULL, NaN, \N, n/a, or a GUID of
/// zeros. NA does not count, since it may be Namibia.
[[nodiscard]] bool is_missing_value(std::string_view text) noexcept;

/// Like `is_missing_value`, but includes NA. For tables that mark missing levels this way.
[[nodiscard]] inline bool is_missing_level(std::string_view text) noexcept {
  return text == "NA" || is_missing_value(text);
}

/// Whether a word in a numeric column means "none": "NO_MANAGER", "(blank)", "00000000".
[[nodiscard]] bool is_no_parent_word(std::string_view text);

/// Whether a record's name marks it as a total: "Grand Total", "Summe".
[[nodiscard]] bool means_total(std::string_view name);

/// Whether a text has a letter, unlike numbers and dates. All non-ASCII characters count as
/// letters.
[[nodiscard]] bool has_letter(std::string_view text) noexcept;

/// Whether a text has a letter or a digit, unlike the placeholders "-", "#" and "—".
[[nodiscard]] bool has_letter_or_digit(std::string_view text) noexcept;

/// Whether a cell holds a name, rather than nothing or a marker such as NULL, NA or "-".
[[nodiscard]] inline bool holds_name(std::string_view text) noexcept {
  return has_letter_or_digit(text) && !is_missing_level(text);
}

}  // namespace spiraltorch::read
