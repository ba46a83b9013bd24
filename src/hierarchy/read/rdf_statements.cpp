#include "hierarchy/read/rdf_statements.hpp"

#include <memory>
#include <unordered_map>
#include <utility>

#include "base/index.hpp"
#include "base/unicode.hpp"
#include "hierarchy/vocabulary.hpp"
#include "io/graph/rdf_words.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::read {
namespace {

bool is_plain_text(std::string_view text) {
  return !find_invalid_utf8(text) && text.find('\0') == std::string_view::npos;
}

TextRole role_in_rdf(std::string_view property) {
  const std::string name = vocabulary::compact_iri(property);
  if (io::is_listed("skos:hiddenLabel skosxl:hiddenLabel", name)) return TextRole::hidden;
  if (io::is_listed("skos:notation oboInOwl:id", name)) return TextRole::notation;
  if (name == "oboInOwl:hasAlternativeId") return TextRole::identifier;
  switch (io::understand_predicate(property).says) {
    case io::RdfSays::label:
      return TextRole::preferred;
    case io::RdfSays::title:
      return TextRole::title;
    case io::RdfSays::synonym:
      return TextRole::alternative;
    case io::RdfSays::related:
      return TextRole::related;
    case io::RdfSays::explanation:
      return TextRole::definition;
    default:
      return TextRole::other;
  }
}

}  // namespace

TextRole TripleRows::role_of(std::string_view property) {
  const std::size_t number = at(properties_.intern(property));
  if (number == roles_.size()) roles_.push_back(role_in_rdf(property));
  return roles_[number];
}

bool TripleRows::take(const io::GraphTable& record) {
  using Record = io::GraphTable::Record;
  const Record kind = record.record_kind();
  if (kind < Record::replaces) return false;
  const std::string_view subject = record.text(io::GraphTable::kNode);
  Fact fact{.property = record.text(io::GraphTable::kRelation),
            .value = record.text(io::GraphTable::kLabel),
            .tag = record.text(io::GraphTable::kWeight),
            .kind = kind == Record::text    ? ValueKind::text
                    : kind == Record::typed ? ValueKind::typed
                                            : ValueKind::resource,
            .is_implied = kind == Record::replaces};
  if (fact.is_implied) fact.property = vocabulary::kReplaces;
  const TextRole role = fact.is_implied ? TextRole::identifier : role_of(fact.property);
  if (fact.kind != ValueKind::resource || fact.is_implied) fact.role = role;

  if (fact.role != TextRole::other && !is_plain_text(fact.value)) {
    record.refuse(
        find_invalid_utf8(fact.value) ? "a name with invalid UTF-8" : "a name with a NUL byte",
        "text in UTF-8, or encoding= (such as windows-1252)");
  }
  if (!std::ranges::all_of(std::array{subject, fact.property, fact.value, fact.tag},
                           is_plain_text)) {
    ++statements_.left_out["statements that are not UTF-8"];
  } else if (kind == Record::prefix) {
    statements_.prefixes.emplace(subject, fact.value);
  } else if (kind == Record::unread) {
    ++statements_.left_out[std::string(fact.property)];
  } else if (fact.value.empty() && fact.kind == ValueKind::typed &&
             fact.tag.ends_with("#XMLLiteral")) {
    ++statements_.left_out["XML literals"];
  } else {
    statements_.add(Statements::kNoNode, fact, subject);
  }
  return true;
}

// Resolves SKOS-XL labels and definitions with rdf:value, which are resources that hold the text.
void TripleRows::spell_out_resources() {
  const auto role_of_link = [this](const Statements::Row& row) {
    const bool is_link = row.kind == ValueKind::resource && !row.is_implied;
    return is_link ? role_of(statements_.terms[row.property]) : TextRole::other;
  };
  std::unordered_map<std::int32_t, std::vector<Statements::Row>> texts;  // by resource
  std::vector<Statements::Row> links;
  for (const Statements::Row& row : statements_.rows) {
    if (role_of_link(row) == TextRole::other) continue;
    links.push_back(row);
    texts.try_emplace(row.value);
  }
  const std::int32_t rdf_value = statements_.terms.find(text(io::kRdfSpace, "value"));
  for (const Statements::Row& row : statements_.rows) {
    const bool holds_text = row.role == TextRole::preferred || row.property == rdf_value;
    if (holds_text && row.kind != ValueKind::resource && texts.contains(row.subject))
      texts[row.subject].push_back(row);
  }
  for (const Statements::Row& link : links) {
    check_interrupt();
    if (texts[link.value].empty()) continue;
    const Statements::Row& form = texts[link.value][0];
    statements_.rows.push_back({link.node, link.subject, link.property, form.value, form.tag,
                                role_of_link(link), form.kind, true});
  }
}

void TripleRows::finish(const io::GraphTable& table, std::string_view language, NodeNames& names) {
  if (statements_.rows.empty() && statements_.left_out.empty() && statements_.prefixes.empty())
    return;
  spell_out_resources();
  for (Statements::Row& row : statements_.rows) {
    check_interrupt();
    row.node = names.find(statements_.terms[row.subject]);
    if (row.node >= 0) row.subject = 0;
  }
  statements_.traits.names_are_iris = table.is_rdf();
  statements_.traits.is_verbatim = table.is_thesaurus();
  if (!table.is_thesaurus()) {
    // Drop the subClassOf statements of an ontology, since its edges are written as skos:broader.
    std::erase_if(statements_.rows, [&](const Statements::Row& row) {
      const Fact fact = statements_.fact(row);
      return row.node >= 0 && fact.kind == ValueKind::resource &&
             fact.property.ends_with("#subClassOf") && names.find(fact.value) >= 0;
    });
    statements_ = statements_.up_to(TextRole::definition);
  }
  statements_.sort();
  names.statements = std::make_shared<const Statements>(std::move(statements_));

  if (table.is_rdf() && !language.empty()) check_language(table, names, language);
  show_statements(names, language, false);
}

void check_language(const io::Table& table, const NodeNames& names, std::string_view language) {
  const std::string known = find_language_fault(statements_of(names), language);
  if (!known.empty()) table.fail_file("no label has the given language. The file has " + known);
}

}  // namespace spiraltorch::read
