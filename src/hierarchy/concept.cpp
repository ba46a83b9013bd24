// The views of a hierarchy's statements: labels, synonyms and definitions in a language, and
// `Concept`.
#include "spiraltorch/hierarchy/concept.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <unordered_set>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/statements.hpp"
#include "hierarchy/vocabulary.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {
namespace {

using StatementRows = std::span<const Statements::Row>;

// Chooses each node's label and definition.
class TextChooser {
 public:
  TextChooser(const Statements& statements, std::string_view language)
      : statements_(statements), language_(language) {}

  /// Returns the label in the best language, or a fact without a value if the node has no label.
  [[nodiscard]] Fact label(StatementRows rows) {
    return best(rows, TextRole::preferred, TextRole::title, [this](const Fact& fact) {
      // As a fallback, prefer the language that comes first in the file, so that all nodes agree.
      const int rank = language_rank(fact.language(), language_);
      const std::int32_t order = rank < 4 ? 0 : first_use(fact.tag);
      return std::tuple(fact.role, rank, order, fact.property != vocabulary::kProperties[0].iri);
    });
  }

  /// Returns the definition in the requested language, or by default in the label's language.
  [[nodiscard]] Fact definition(StatementRows rows, std::string_view label_language) const {
    const std::string_view wanted = language_.empty() ? label_language : language_;
    return best(rows, TextRole::definition, TextRole::definition,
                [&](const Fact& fact) { return language_rank(fact.language(), wanted); });
  }

 private:
  template <class Rank>
  [[nodiscard]] Fact best(StatementRows rows, TextRole first, TextRole last, Rank rank) const {
    Fact out;
    for (const Statements::Row& row : rows) {
      if (row.role < first || row.role > last) continue;
      Fact fact = statements_.fact(row);
      fact.value = read::stripped(fact.value);
      if (!fact.value.empty() && (out.value.empty() || rank(fact) < rank(out))) out = fact;
    }
    return out;
  }

  // The position of the first tag of this language among the terms.
  [[nodiscard]] std::int32_t first_use(std::string_view tag) {
    if (first_uses_.empty()) {
      std::set<std::int32_t> tags;
      for (const Statements::Row& row : statements_.rows) tags.insert(row.tag);
      for (const auto term : tags)
        first_uses_.emplace(primary_language(statements_.terms[term]), term);
    }
    return first_uses_[primary_language(tag)];
  }

  const Statements& statements_;
  std::string_view language_;
  std::map<std::string, std::int32_t> first_uses_;
};

void choose_texts(NodeNames& names, std::string_view language, bool keeps_texts) {
  const Statements& statements = statements_of(names);
  TextChooser chooser(statements, language);
  for (std::int32_t node = 0; node < names.size(); ++node) {
    check_interrupt();
    const StatementRows rows = statements.rows_of(node);
    const auto current = std::ranges::find_if(rows, [&](const Statements::Row& row) {
      return keeps_texts && row.role == TextRole::preferred &&
             statements.terms[row.value] == names.label(node);
    });
    const Fact label = current != rows.end() ? statements.fact(*current) : chooser.label(rows);
    if (!label.value.empty()) names.replace_label(node, label.value);

    const Fact definition = chooser.definition(rows, label.language());
    if (!definition.value.empty() && !(keeps_texts && names.definitions.contains(node)))
      names.definitions[node] = definition.value;
  }
}

// SKOS allows one preferred label per language. Keeps the node's label, or else the first one.
void keep_one_preferred_label(std::vector<Fact>& facts, std::string_view label) {
  std::vector<Fact*> labels;
  for (Fact& fact : facts) {
    if (fact.role <= TextRole::title) labels.push_back(&fact);
  }
  std::ranges::stable_sort(labels, {}, [label](const Fact* fact) {
    return std::tuple(fact->role, read::stripped(fact->value) != label,
                      fact->property != vocabulary::kProperties[0].iri);
  });

  std::map<std::string, std::string_view> preferred;  // by language
  const TextRole best = labels.empty() ? TextRole::preferred : labels[0]->role;
  for (Fact* fact : labels) {
    const std::string language = small_letters(fact->language());
    if (fact->role == best) preferred.emplace(language, fact->value);
    const auto chosen = preferred.find(language);
    const bool is_chosen = chosen != preferred.end() && chosen->second == fact->value;
    fact->role = is_chosen ? TextRole::preferred : TextRole::alternative;
  }
}

// Whether the name of a node without a label consists of words, rather than being only an id.
bool is_named_in_words(const NodeNames& names, std::int32_t node) {
  const std::string& name = names[node];
  if (statements_of(names).traits.names_are_iris && !statements_of(names).rows_of(node).empty())
    return false;
  if (is_absolute_iri(name) || !obo_iri(name).empty()) return false;
  if (!declared_iri(statements_of(names), name).empty()) return false;
  return !names.has_labels() || !names.has_id(node) || !read::has_digit(name);
}

OtherTexts index_other_texts(const NodeNames& names) {
  OtherTexts out;
  for (const auto& [other, node] : names.synonyms())
    out.aliases.emplace_back(node, names.others()[other]);
  for (const auto& [synonym, node] : names.related_synonyms)
    out.related.emplace_back(node, synonym);
  for (auto* texts : {&out.aliases, &out.related})
    std::ranges::stable_sort(*texts, {}, &OtherTexts::Text::first);
  return out;
}

Concept concept_from(std::string_view name, const std::vector<Fact>& facts) {
  Concept out{std::string(name)};
  std::set<std::tuple<TextRole, std::string_view, std::string_view>> listed;
  for (const Fact& fact : facts) {
    const auto add = [&](auto& list, auto item) {
      const std::string_view tag = fact.role == TextRole::notation ? "" : fact.language();
      if (listed.emplace(fact.role, fact.value, tag).second) list.push_back(std::move(item));
    };
    const TaggedText text{std::string(fact.value), std::string(fact.language())};
    if (fact.role == TextRole::preferred) {
      out.preferred_labels.emplace(text.language, text.text);
    } else if (fact.role == TextRole::alternative) {
      add(out.alternative_labels, text);
    } else if (fact.role == TextRole::hidden) {
      add(out.hidden_labels, text);
    } else if (fact.role == TextRole::definition) {
      add(out.definitions, text);
    } else if (fact.role == TextRole::notation) {
      add(out.notations, text.text);
    } else if (vocabulary::names_scheme(fact)) {
      add(out.schemes, text.text);
    } else if (!vocabulary::is_structural(fact)) {
      out.statements.push_back(
          {std::string(vocabulary::skos_property(fact)), text.text, text.language});
    }
  }
  return out;
}

}  // namespace

std::string primary_language(std::string_view tag) {
  return small_letters(tag.substr(0, tag.find_first_of("-_")));
}

int language_rank(std::string_view tag, std::string_view wanted) {
  if (tag.empty()) return 3;
  const std::string primary = primary_language(tag);
  if (primary != primary_language(wanted)) return primary == "en" ? 2 : 4;
  std::string own = small_letters(tag) + '-', other = small_letters(wanted) + '-';
  std::ranges::replace(other, '_', '-');
  const auto shared =
      static_cast<int>(std::count(own.begin(), std::ranges::mismatch(own, other).in1, '-'));
  constexpr int kPrefix = 1000;
  return -1 - shared - (other.starts_with(own) ? kPrefix : 0);
}

void show_statements(NodeNames& names, std::string_view language, bool keeps_texts) {
  const Statements& statements = statements_of(names);
  if (statements.rows.empty()) return;
  choose_texts(names, language, keeps_texts);
  for (const Statements::Row& row : statements.rows) {
    check_interrupt();
    if (row.node < 0 || row.role > TextRole::related) continue;
    const std::string_view value = read::stripped(statements.terms[row.value]);
    if (value.empty() || value == names.label(row.node)) continue;
    if (row.role == TextRole::related) {
      names.related_synonyms.emplace_back(value, row.node);
    } else {
      names.add_alias(row.node, value);
    }
  }
}

std::string find_language_fault(const Statements& statements, std::string_view language) {
  const std::vector<std::string> tags = statements.languages();
  const auto fits = [&](const std::string& tag) { return language_rank(tag, language) < 0; };
  if (std::ranges::any_of(tags, fits)) return {};
  return tags.empty() ? "no language tags" : shown_names(tags);
}

std::vector<Fact> facts_of(const Hierarchy& hierarchy, std::int32_t node) {
  const NodeNames& names = *HierarchyBuilder::names_of(hierarchy);
  const Statements& statements = statements_of(names);
  const std::string& label = names.label(node);
  std::vector<Fact> out;
  std::unordered_set<std::string_view> stated;
  for (const Statements::Row& row : statements.rows_of(node)) {
    out.push_back(statements.fact(row));
    if (row.role != TextRole::other) stated.insert(read::stripped(out.back().value));
  }
  const auto has_role = [&out](TextRole first, TextRole last) {
    return std::ranges::any_of(out,
                               [=](const Fact& f) { return f.role >= first && f.role <= last; });
  };

  // Add the texts that no statement contains.
  if (!has_role(TextRole::preferred, TextRole::title) &&
      (label != names[node] || is_named_in_words(names, node))) {
    out.insert(out.begin(), {TextRole::preferred, {}, label});
  }
  const auto definition = names.definitions.find(node);
  if (definition != names.definitions.end() &&
      !has_role(TextRole::definition, TextRole::definition))
    out.push_back({TextRole::definition, {}, definition->second});
  stated.insert({label, names[node]});
  const auto add = [&](const std::vector<OtherTexts::Text>& texts, TextRole role) {
    const auto first = std::ranges::lower_bound(texts, node, {}, &OtherTexts::Text::first);
    const auto last = std::ranges::upper_bound(texts, node, {}, &OtherTexts::Text::first);
    for (const auto& one : std::span(first, last)) {
      if (!stated.insert(one.second).second) continue;
      out.push_back({is_absolute_iri(one.second) ? TextRole::identifier : role, {}, one.second});
    }
  };
  const OtherTexts& others =
      HierarchyCache::of(hierarchy).other_texts.get([&] { return index_other_texts(names); });
  add(others.aliases,
      statements.traits.aliases_are_ids ? TextRole::notation : TextRole::alternative);
  add(others.related, TextRole::related);

  keep_one_preferred_label(out, label);
  return out;
}

Concept Hierarchy::concept_of(std::string_view node) const {
  const std::int32_t found = index(node, "concept_of");
  return concept_from(nodes()[at(found)], facts_of(*this, found));
}

std::vector<Concept> Hierarchy::schemes() const {
  const Statements& statements = statements_of(*this);
  std::map<std::string_view, std::vector<Fact>> found;
  for (const Statements::Row& row : statements.rows) {
    const Fact fact = statements.fact(row);
    if (vocabulary::names_scheme(fact)) found.try_emplace(fact.value);
    if (row.node < 0 && fact.property == vocabulary::kType && fact.value == vocabulary::kScheme)
      found.try_emplace(statements.terms[row.subject]);
  }
  for (const Statements::Row& row : statements.rows_of(Statements::kNoNode)) {
    const auto scheme = found.find(statements.terms[row.subject]);
    if (scheme != found.end() && statements.terms[row.value] != vocabulary::kScheme)
      scheme->second.push_back(statements.fact(row));
  }

  std::vector<Concept> out;
  for (auto& [iri, facts] : found) {
    keep_one_preferred_label(facts, {});
    out.push_back(concept_from(iri, facts));
  }
  return out;
}

std::vector<std::string> Hierarchy::languages() const { return statements_of(*this).languages(); }

Hierarchy Hierarchy::with_language(std::string_view language) const {
  if (const std::string known = find_language_fault(statements_of(*this), language);
      !known.empty()) {
    fail(Errc::invalid_value, "with_language",
         text("no label has the language '", shown(language), "'. The hierarchy has ", known));
  }
  HierarchyBuilder builder("with_language");
  builder.begin_with(*this, [](const Edge&) { return true; });
  builder.root(0);
  choose_texts(builder.names(), language, false);
  if (HierarchyBuilder::was_read(*this)) builder.report().options.language = language;
  return builder.finish();
}

}  // namespace spiraltorch
