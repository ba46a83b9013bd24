// Compares the statements of two versions of a node. Only what both sources can hold is compared.
#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>

#include "base/small_letters.hpp"
#include "base/strings.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "hierarchy/statements.hpp"
#include "hierarchy/write/notes.hpp"
#include "io/graph/rdf_words.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/hierarchy/concept.hpp"
#include "spiraltorch/hierarchy/diff.hpp"

namespace spiraltorch {
namespace {

// Normalizes a text as tables store it: without tabs, and without line breaks in lists.
std::string comparable_text(std::string_view given) {
  std::string out;
  for (const char c : composed(strip(given))) {
    const bool is_space = kWhiteSpace.find(c) != std::string_view::npos;
    if (!is_space || !out.ends_with(' ')) out += is_space ? ' ' : c;
  }
  return out;
}

// Returns the rows about a subject that is not a node.
std::span<const Statements::Row> rows_about(const Statements& statements, std::string_view id) {
  const auto rows = statements.rows_of(Statements::kNoNode);
  const std::int32_t subject = statements.terms.find(id);
  const auto first = std::ranges::lower_bound(rows, subject, {}, &Statements::Row::subject);
  const auto last = std::ranges::upper_bound(rows, subject, {}, &Statements::Row::subject);
  return {first, last};
}

// Whether a scheme's statement is one that the writer of SKOS derives from the concepts.
bool declares_scheme(const Fact& fact) {
  return fact.property == vocabulary::kHasTop ||
         (fact.property == vocabulary::kType && fact.value == vocabulary::kScheme);
}

// Returns the names of the schemes, and of the collections that are not nodes.
std::set<std::string> schemes_and_collections(const Hierarchy& h) {
  std::set<std::string> out;
  for (const Concept& scheme : h.schemes()) out.insert(scheme.name);
  const Statements& statements = statements_of(h);
  for (const Statements::Row& row : statements.rows_of(Statements::kNoNode)) {
    const std::string property = vocabulary::compact_iri(statements.terms[row.property]);
    if (property == "skos:member" || property == "skos:memberList")
      out.emplace(statements.terms[row.subject]);
  }
  return out;
}

// Returns a comparable text for a blank node, whose id differs between files. The text has its own
// statements, and those of the blank nodes that it leads to (as in a list), with their distances.
std::string blank_node_text(const Statements& statements, std::string_view id) {
  std::set<std::string> parts;
  std::set<std::string_view> seen{id};
  std::vector<std::pair<std::string_view, std::int64_t>> queue{{id, 0}};
  for (std::size_t i = 0; i < queue.size(); ++i) {
    const auto [subject, distance] = queue[i];
    for (const Statements::Row& row : rows_about(statements, subject)) {
      const Fact f = vocabulary::without_string_type(statements.fact(row));
      const bool is_blank = f.kind == ValueKind::resource && f.value.starts_with(io::kRdfBlank);
      parts.insert(text(distance, ' ', f.property, ' ', is_blank ? "" : f.value, f.tag));
      if (is_blank && seen.insert(f.value).second) {
        queue.emplace_back(f.value, distance + 1);
      }
    }
  }
  return join({parts.begin(), parts.end()}, "\n");
}

// Whether a hierarchy has all its source's texts. One that is built from edges or comes from a
// saved embedding has only names.
bool has_all_texts(const Hierarchy& h) {
  return HierarchyBuilder::was_read(h) || statements_of(h).traits.is_verbatim ||
         !HierarchyBuilder::names_of(h)->definitions.empty();
}

std::string name_of_property(const Fact& fact) {
  if (fact.role == TextRole::alternative && fact.tag.empty()) return "synonyms";
  const std::string name = vocabulary::compact_iri(vocabulary::skos_property(fact));
  return text(name.starts_with("skos:") ? name.substr(name.find(':') + 1) : name,
              fact.language().empty() ? "" : "@", fact.language());
}

// Returns the name of a scheme's property. The exact property is kept, because a title may be
// either dct:title or skos:prefLabel.
std::string name_of_scheme_property(const Fact& fact) {
  return text(vocabulary::compact_iri(fact.property), fact.language().empty() ? "" : "@",
              fact.language());
}

class StatementComparison {
 public:
  using Key = std::tuple<std::string_view, std::string, std::string>;  // property, tag and value

  StatementComparison(const HierarchyDiff& diff, bool has_moved)
      : diff_(diff),
        is_rdf_(statements_of(diff.older).traits.is_verbatim &&
                statements_of(diff.newer).traits.is_verbatim),
        has_roles_(!statements_of(diff.older).rows.empty() &&
                   !statements_of(diff.newer).rows.empty()),
        has_texts_(has_all_texts(diff.older) && has_all_texts(diff.newer)),
        compares_tops_(is_rdf_ && !has_moved) {}

  /// Whether both versions have language tags, and distinguish the roles of their names.
  [[nodiscard]] bool has_roles() const { return has_roles_; }

  /// Returns the statements of a node of `older` or `newer`, under keys that match across versions.
  [[nodiscard]] std::multimap<Key, Fact> keyed(const Hierarchy& h, std::int32_t node) const {
    std::multimap<Key, Fact> out;
    for (Fact fact : facts_of(h, node)) {
      fact = vocabulary::without_string_type(fact);
      if (vocabulary::is_structural(fact) || (!has_texts_ && fact.role > TextRole::identifier))
        continue;
      if (fact.property == vocabulary::kTopOf) {  // which implies skos:inScheme
        if (compares_tops_) out.emplace(key_of(h, fact), fact);
        fact.property = vocabulary::kInScheme;
      }
      if (is_rdf_ || write::column_property(fact) != nullptr) out.emplace(key_of(h, fact), fact);
    }
    return out;
  }

  /// Returns the keyed statements of a scheme, except those that its concepts imply.
  [[nodiscard]] std::multimap<Key, Fact> keyed(const Hierarchy& h, std::string_view scheme) const {
    std::multimap<Key, Fact> out;
    for (const Statements::Row& row : rows_about(statements_of(h), scheme)) {
      const Fact fact = vocabulary::without_string_type(statements_of(h).fact(row));
      if (!declares_scheme(fact) || is_only_sign_of_top(fact, scheme)) {
        out.emplace(key_of(h, fact), fact);
      }
    }
    return out;
  }

  /// Whether a statement that only one version has is an edit. A missing skos:inScheme may not be
  /// one, because a table with a single scheme may leave that cell empty.
  [[nodiscard]] bool counts(const Fact& fact, const Hierarchy& other, std::int32_t node) const {
    return is_rdf_ || fact.property != vocabulary::kInScheme ||
           !statements_of(other).schemes_of(node).empty() || statements_of(other).rows.empty();
  }

 private:
  // Whether a fact is a skos:hasTopConcept that must be reported for the scheme, because the
  // concept itself would show no change.
  [[nodiscard]] bool is_only_sign_of_top(const Fact& fact, std::string_view scheme) const {
    const auto is_silent = [&](const Hierarchy& h) {
      const std::int32_t node = HierarchyBuilder::names_of(h)->find(fact.value);
      return node >= 0 && std::ranges::none_of(facts_of(h, node), [&](const Fact& own) {
               return own.property == vocabulary::kTopOf && own.value == scheme;
             });
    };
    return fact.property == vocabulary::kHasTop && is_silent(diff_.older) &&
           is_silent(diff_.newer) && std::ranges::count(diff_.moved, fact.value) == 0;
  }

  // A source without statements has no language tags, and does not distinguish the roles of names.
  [[nodiscard]] Key key_of(const Hierarchy& h, const Fact& fact) const {
    const bool is_any_name = !has_roles_ && fact.role <= TextRole::identifier;
    Key out{is_any_name ? "" : vocabulary::skos_property(fact),
            has_roles_ ? small_letters(fact.tag) : "", comparable_text(fact.value)};
    if (fact.kind != ValueKind::resource || is_any_name) return out;

    // A link to a node is compared by the matching node of the new version.
    std::int32_t target = HierarchyBuilder::names_of(h)->find_any(fact.value);
    if (target >= 0 && &h == &diff_.older) target = diff_.new_indices[at(target)];
    if (target >= 0) std::get<2>(out) = diff_.newer.nodes()[at(target)];
    if (std::string iri = write::declared_link(h, fact); target < 0 && !iri.empty()) {
      std::get<2>(out) = std::move(iri);
    }
    if (target < 0 && fact.value.starts_with(io::kRdfBlank))
      std::get<2>(out) = blank_node_text(statements_of(h), fact.value);
    return out;
  }

  const HierarchyDiff& diff_;
  bool is_rdf_, has_roles_, has_texts_, compares_tops_;
};

// Whether a preferred label has the same text as one in another language, and the other version has
// no label in its language. A rename does not explain such a change.
bool is_own_translation(const Fact& label, const std::multimap<StatementComparison::Key, Fact>& own,
                        const std::multimap<StatementComparison::Key, Fact>& other) {
  const auto has_text = [&](const auto& one) {
    return one.second.role == TextRole::preferred && one.second.value == label.value;
  };
  const auto has_language = [&](const auto& one) {
    return one.second.role == TextRole::preferred &&
           small_letters(one.second.tag) == small_letters(label.tag);
  };
  return std::ranges::count_if(own, has_text) > 1 && std::ranges::none_of(other, has_language);
}

// Whether the other version has a node's label as a preferred one, in as many languages.
bool keeps_label(const Hierarchy& h, std::int32_t node, const Hierarchy& other,
                 std::int32_t there) {
  const auto is_label = [&label = h.label(node)](const Fact& fact) {
    return fact.role == TextRole::preferred &&
           comparable_text(fact.value) == comparable_text(label);
  };
  const auto languages = std::ranges::count_if(facts_of(h, node), is_label);
  return languages > 0 && std::ranges::count_if(facts_of(other, there), is_label) >= languages;
}

// Whether the label differs only because a translation was added or removed.
bool is_translated(const HierarchyDiff& diff, std::int32_t old, std::int32_t node) {
  return comparable_text(diff.older.label(old)) != comparable_text(diff.newer.label(node)) &&
         (keeps_label(diff.older, old, diff.newer, node) ||
          keeps_label(diff.newer, node, diff.older, old));
}

}  // namespace

bool is_renamed(const HierarchyDiff& diff, std::int32_t old, std::int32_t node) {
  const std::string_view was = short_label(diff.older, old), is = short_label(diff.newer, node);
  return was != is && composed(was) != composed(is) && !is_translated(diff, old, node);
}

void compare_schemes(HierarchyDiff& diff) {
  if (!statements_of(diff.older).traits.is_verbatim ||
      !statements_of(diff.newer).traits.is_verbatim) {
    return;
  }
  const StatementComparison comparison(diff, false);
  for (const auto& [h, other] :
       {std::tie(diff.older, diff.newer), std::tie(diff.newer, diff.older)}) {
    for (const std::string& scheme : schemes_and_collections(h)) {
      const auto theirs = comparison.keyed(other, scheme);
      for (const auto& [key, fact] : comparison.keyed(h, scheme)) {
        if (!theirs.contains(key) && !scheme.starts_with(io::kRdfBlank)) {
          diff.edited_schemes[scheme].push_back(name_of_scheme_property(fact));
        }
      }
    }
  }
  for (auto& [scheme, names] : diff.edited_schemes) {
    sort_distinct(names);
  }
}

void warn_of_uncompared(const HierarchyDiff& diff) {
  const auto is_rdf = [](const Hierarchy& h) { return statements_of(h).traits.names_are_iris; };
  const bool was_rdf = is_rdf(diff.older);
  const Hierarchy& source = was_rdf ? diff.older : diff.newer;
  if (was_rdf == is_rdf(diff.newer) ||
      !HierarchyBuilder::was_read(was_rdf ? diff.newer : diff.older)) {
    return;
  }

  const Statements& statements = statements_of(source);
  StatementCounts counts = statements.left_out;
  write::count_left_out(source, true, counts);
  counts[write::kOtherResources] -=
      std::ranges::count_if(statements.rows_of(Statements::kNoNode),
                            [&](const auto& row) { return declares_scheme(statements.fact(row)); });
  if (const auto items = write::describe_counts(counts); !items.empty()) {
    warn_data(text("diff: a table cannot hold these statements of the ", was_rdf ? "old" : "new",
                   " version, so they are not compared: ", join(items, ", "),
                   ". A file that is written from the table lacks them: keep the RDF file"));
  }
}

std::vector<std::string> edited_properties(const HierarchyDiff& diff, std::int32_t old,
                                           std::int32_t node, bool has_moved) {
  if (!write::has_more_than_labels(diff.older) && !write::has_more_than_labels(diff.newer))
    return {};
  const StatementComparison comparison(diff, has_moved);
  const auto were = comparison.keyed(diff.older, old), are = comparison.keyed(diff.newer, node);
  const auto before = HierarchyBuilder::names_of(diff.older);
  const auto after = HierarchyBuilder::names_of(diff.newer);
  const bool has_new_label = before->label(old) != after->label(node);
  const bool is_translation = has_new_label && is_translated(diff, old, node);

  // The node's own ids and labels are not edits, and neither is the id of a node that it replaces.
  const auto is_told_otherwise = [&](const Fact& fact, bool is_new) {
    if (fact.role > TextRole::identifier) return false;
    const std::string_view name = strip(fact.value);
    const std::string& label = is_new ? after->label(node) : before->label(old);
    // A text with a language tag is not an id.
    const bool is_word = comparison.has_roles() && !fact.language().empty();
    if (name == label && fact.role == TextRole::preferred) {
      return !is_translation && (has_new_label || fact.tag.empty()) &&
             !(is_word && is_own_translation(fact, is_new ? are : were, is_new ? were : are));
    }
    return (!is_word && (name == (*before)[old] || name == (*after)[node])) ||
           (is_new && before->find(name) >= 0 && after->find(name) < 0);
  };
  std::set<std::string> out;
  for (const auto& [key, fact] : were) {
    if (!are.contains(key) && !is_told_otherwise(fact, false) &&
        comparison.counts(fact, diff.newer, node))
      out.insert(name_of_property(fact));
  }
  for (const auto& [key, fact] : are) {
    if (!were.contains(key) && !is_told_otherwise(fact, true) &&
        comparison.counts(fact, diff.older, old))
      out.insert(name_of_property(fact));
  }
  return {out.begin(), out.end()};
}

}  // namespace spiraltorch
