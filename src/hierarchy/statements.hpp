// The concept model: a source's data about its nodes, other than edges, as RDF-like statements. A
// node's label, synonyms and definition are views of these statements in one language.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/fact.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/name_table.hpp"

namespace spiraltorch {

struct HierarchyDiff;

/// Numbers of statements by their kind, such as "skos:note".
using StatementCounts = std::map<std::string, std::int64_t>;

class Statements {
 public:
  static constexpr std::int32_t kNoNode = -1;

  /// A `Fact` whose texts are indices into `terms`. A row without a node describes `subject`.
  struct Row {
    std::int32_t node, subject, property, value, tag;
    TextRole role;
    ValueKind kind;
    bool is_implied;
  };
  /// Properties of the whole hierarchy.
  struct Traits {
    bool is_verbatim = false;      ///< the rows are all triples of a SKOS file
    bool names_are_iris = false;   ///< all names are IRIs, whatever they look like
    bool names_are_paths = false;  ///< a node without an id is identified by its path
    bool aliases_are_ids = false;  ///< other names without a row are notations, not synonyms
  };

  Statements() { (void)terms.add(""); }

  void add(std::int32_t node, const Fact& fact, std::string_view subject = {});
  /// Orders the rows by node and subject, and removes repeated ones.
  void sort();
  /// Returns the rows of a node, or of `kNoNode`. `sort` must have been called.
  [[nodiscard]] std::span<const Row> rows_of(std::int32_t node) const;
  [[nodiscard]] Fact fact(const Row& row) const;
  /// The nodes' rows with a role up to `last`. The others are counted in `left_out`.
  [[nodiscard]] Statements up_to(TextRole last) const;
  /// The tags of the labels in lower case, sorted.
  [[nodiscard]] std::vector<std::string> languages() const;
  /// The schemes that a node is in, or a top concept of.
  [[nodiscard]] std::set<std::string_view> schemes_of(std::int32_t node) const;
  /// Whether one of a concept's parents is in this scheme or in no scheme. The concept is then not
  /// a top concept.
  [[nodiscard]] bool has_parent_in(std::string_view scheme,
                                   std::span<const std::int32_t> parents) const;

  NameTable terms;
  std::vector<Row> rows;
  Traits traits;
  StatementCounts left_out;                     ///< the source's statements that the rows lack
  std::map<std::string, std::string> prefixes;  ///< the IRI of each prefix that the source declares
  /// The relative IRI of a subtree's root, if nodes are identified by their paths.
  std::string root_path;
};

/// The statements of a hierarchy; empty ones if it has none.
[[nodiscard]] const Statements& statements_of(const NodeNames& names);
[[nodiscard]] const Statements& statements_of(const Hierarchy& hierarchy);
/// Sets one of the traits.
void set_trait(NodeNames& names, bool Statements::Traits::* trait);
/// Adds the statements of another hierarchy. Its node i is named `old_names[i]`, and corresponds to
/// node `ids[i]` here, or to none if that is -1.
void add_statements(NodeNames& to, const Statements& from,
                    const std::vector<std::string>& old_names,
                    const std::vector<std::int32_t>& ids);

// concept.cpp

/// Returns a tag's primary language: "de" for "de-AT".
[[nodiscard]] std::string primary_language(std::string_view tag);
/// Ranks a language tag; lower is better. Varieties of the requested language get negative ranks,
/// and the longest prefix of the requested tag ranks best (RFC 4647). English comes next, then
/// untagged text, then all other languages.
[[nodiscard]] int language_rank(std::string_view tag, std::string_view wanted);
/// Derives labels, synonyms and definitions from the statements, after reading. With `keeps_texts`,
/// a node keeps any label or definition that it already has.
void show_statements(NodeNames& names, std::string_view language, bool keeps_texts);
/// Returns a message that lists the available languages if none is `language` or a variety of it,
/// and otherwise "".
[[nodiscard]] std::string find_language_fault(const Statements& statements,
                                              std::string_view language);
/// Returns all facts about a node: its statements, and the texts that have no statement. At most
/// one label per language has the role `preferred`, and none has the role `title`.
[[nodiscard]] std::vector<Fact> facts_of(const Hierarchy& hierarchy, std::int32_t node);

// statement_diff.cpp

/// The properties in which two versions of a node differ, such as "exactMatch" and "prefLabel@fr",
/// in alphabetical order. Its label and its parents do not count.
[[nodiscard]] std::vector<std::string> edited_properties(const HierarchyDiff& diff,
                                                         std::int32_t old, std::int32_t node,
                                                         bool has_moved);
/// Whether a node's label has changed. A label that is only displaced by a translation does not
/// count.
[[nodiscard]] bool is_renamed(const HierarchyDiff& diff, std::int32_t old, std::int32_t node);
/// Sets `edited_schemes`.
void compare_schemes(HierarchyDiff& diff);
/// If an RDF file is compared with a table, warns of the statements that the table cannot hold.
void warn_of_uncompared(const HierarchyDiff& diff);

}  // namespace spiraltorch
