#include "hierarchy/write/notes.hpp"

#include <algorithm>
#include <climits>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/node_graph.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/concept_columns.hpp"
#include "hierarchy/vocabulary.hpp"
#include "io/graph/rdf_words.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::write {
namespace {

// Escapes an item of a list: see `read::split_items`.
std::string list_item(std::string_view value, bool keeps_lines) {
  std::string out;
  for (const char c : value) {
    if (c == '|') out += '\\';
    out += !keeps_lines && (c == '\n' || c == '\r') ? ' ' : c;
  }
  return out;
}

// Distributes the facts of each node in turn over the columns.
class NoteCollector {
 public:
  explicit NoteCollector(const Hierarchy& h) : h_(h), names_(HierarchyBuilder::names_of(h)) {}

  void add_by_language(std::int32_t node) {
    for (const Fact& fact : begin(node)) add_fact(fact, std::nullopt);
  }

  void add(std::int32_t node) {
    std::vector<Fact> facts = begin(node);

    // The label and the definition go into plain columns, and their language tags into extra ones.
    const std::string& label = h_.label(node);
    const bool has_label = label != h_.nodes()[at(node)];
    // A translated name is written as a preferred label, or readers would take it for an id.
    const bool is_translated_name = !has_label && std::ranges::any_of(facts, [](const Fact& fact) {
      return fact.role == TextRole::preferred && !fact.language().empty();
    });
    const std::string_view language =
        is_translated_name
            ? std::string_view()
            : take_view(facts, TextRole::preferred, label, has_label, read::kLabelLanguage);
    if (const auto found = names_->definitions.find(node); found != names_->definitions.end()) {
      columns_[{kPlain, "definition"}][node] = found->second;
      (void)take_view(facts, TextRole::definition, found->second, true, read::kDefinitionLanguage);
    }
    for (const Fact& fact : facts) add_fact(fact, language);
  }

  [[nodiscard]] NodeNotes finish() {
    NodeNotes out;
    for (auto& [key, cells] : columns_) out.push_back({key.second, std::move(cells)});
    return out;
  }

 private:
  static constexpr std::ptrdiff_t kPlain = -2, kLanguage = -1;  // the columns that come first

  std::vector<Fact> begin(std::int32_t node) {
    std::vector<Fact> facts = facts_of(h_, node);
    for (Fact& fact : facts) {
      fact = vocabulary::without_string_type(fact);
      fact.value = read::stripped(fact.value);
      if (std::string iri = declared_link(h_, fact); !iri.empty() && names_->find(fact.value) < 0) {
        fact.value = iris_.emplace_back(std::move(iri));  // the file will declare no prefixes
      }
    }
    node_ = node;
    known_.clear();
    return facts;
  }

  // Removes from `facts` the fact that a plain column holds, and returns its language. If several
  // languages have the same text, returns the language that the hierarchy displays.
  std::string_view take_view(std::vector<Fact>& facts, TextRole role, std::string_view value,
                             bool has_column, std::string_view title) {
    const auto is_it = [&](const Fact& fact) {
      return fact.role == role && fact.value == value && (has_column || fact.tag.empty());
    };
    const auto view = std::ranges::min_element(facts, {}, [&](const Fact& fact) {
      return is_it(fact) ? language_rank(fact.language(), shown_language_) : INT_MAX;
    });
    if (view == facts.end() || !is_it(*view)) return {};
    const Fact fact = *view;
    std::erase_if(facts, [&](const Fact& f) {
      return f.role == role && f.value == value && f.tag == fact.tag;
    });
    if (!fact.language().empty())
      columns_[{kLanguage, std::string(title)}][node_] = fact.language();
    return fact.language();
  }

  // Adds a fact to its column. If `label_language` is absent, synonyms get no plain column, and all
  // schemes share one column.
  void add_fact(const Fact& fact, std::optional<std::string_view> label_language) {
    const vocabulary::Property* property = column_property(fact);
    if (property == nullptr) return;
    std::pair key(property - vocabulary::kProperties.data(), std::string(property->title));
    const bool is_synonym = fact.role == TextRole::alternative || fact.role == TextRole::related;
    if (is_synonym && fact.language() == label_language) {
      key = {kPlain, fact.role == TextRole::related ? "related_synonyms" : "synonyms"};
    } else if (!label_language && vocabulary::names_scheme(fact)) {
      key = {std::ssize(vocabulary::kProperties), std::string(vocabulary::kSchemeColumn.title)};
    } else if (fact.kind == ValueKind::typed) {
      key.second += text("^^<", fact.tag, '>');
    } else if (!fact.language().empty()) {
      if (fact.role == TextRole::definition) key.second = "definition";
      key.second += text('@', fact.tag);
    }
    if (!known_.emplace(key.second, fact.value).second) return;

    std::string& cell = columns_[key][node_];
    if (!cell.empty()) cell += cell.ends_with('\\') ? " |" : "|";
    const bool is_text = fact.role >= TextRole::definition && !property->is_link;
    cell +=
        fact.role == TextRole::preferred ? std::string(fact.value) : list_item(fact.value, is_text);
  }

  const Hierarchy& h_;
  std::shared_ptr<const NodeNames> names_;
  std::map<std::pair<std::ptrdiff_t, std::string>, std::map<std::int32_t, std::string>> columns_;
  std::string shown_language_ = HierarchyBuilder::report_of(h_).options.language.value_or("");
  std::deque<std::string> iris_;  // owns the IRIs that facts point to
  std::int32_t node_ = 0;
  std::set<std::pair<std::string, std::string_view>> known_;  // the node's titles and values
};

// Returns the kind under which an omitted fact is counted.
std::string kind_of_fact(const Fact& fact) {
  if (!fact.property.empty()) return vocabulary::compact_iri(fact.property);
  if (fact.role == TextRole::definition) return "definitions";
  return fact.role == TextRole::notation || fact.role == TextRole::identifier ? "other ids"
                                                                              : "synonyms";
}

}  // namespace

bool has_more_than_labels(const Hierarchy& h) {
  const auto names = HierarchyBuilder::names_of(h);
  return !statements_of(*names).rows.empty() || !names->synonyms().empty() ||
         !names->definitions.empty() || !names->related_synonyms.empty();
}

const vocabulary::Property* column_property(const Fact& fact) {
  const bool is_link = fact.kind == ValueKind::resource;
  const auto* found = std::ranges::find(vocabulary::kProperties, vocabulary::skos_property(fact),
                                        &vocabulary::Property::iri);
  const bool fits = found != vocabulary::kProperties.end() && found->role == fact.role &&
                    found->is_link == is_link &&
                    !(is_link && fact.value.starts_with(io::kRdfBlank)) &&
                    !read::stripped(fact.value).empty();
  return fits ? found : nullptr;
}

std::string declared_link(const Hierarchy& h, const Fact& fact) {
  const bool is_link = fact.kind == ValueKind::resource && fact.role == TextRole::other;
  return is_link && !is_absolute_iri(fact.value) ? declared_iri(statements_of(h), fact.value) : "";
}

std::int64_t count_declared_ids(const Hierarchy& h) {
  return std::ranges::count_if(h.nodes(), [&h](const std::string& name) {
    const std::string iri = declared_iri(statements_of(h), name);
    return !iri.empty() && !is_absolute_iri(name) && iri != obo_iri(name);
  });
}

NodeNotes concept_columns_of(const Hierarchy& h) {
  NoteCollector collector(h);
  for (std::int32_t node = 0; node < h.size(); ++node) {
    check_interrupt();
    collector.add_by_language(node);
  }
  NodeNotes out = collector.finish();

  // Keep the order of the languages, since it selects the fallback when a translation is missing.
  constexpr std::string_view kLabel = "prefLabel@";
  const auto is_label = [&](const auto& column) { return column.title.starts_with(kLabel); };
  const auto first = std::ranges::find_if(out, is_label);
  std::ranges::stable_sort(first, std::find_if_not(first, out.end(), is_label), {},
                           [&](const auto& column) {
                             return statements_of(h).terms.find(column.title.substr(kLabel.size()));
                           });
  return out;
}

NodeNotes notes_of(const Hierarchy& h) {
  if (!has_more_than_labels(h)) return {};
  NoteCollector collector(h);
  for (std::int32_t node = 0; node < h.size(); ++node) {
    check_interrupt();
    collector.add(node);
  }
  return collector.finish();
}

void count_left_out(const Hierarchy& h, bool has_notes, StatementCounts& left_out) {
  if (!has_more_than_labels(h)) return;
  const Statements& statements = statements_of(h);
  const auto names = HierarchyBuilder::names_of(h);
  if (const auto others = std::ssize(statements.rows_of(Statements::kNoNode)); others > 0)
    left_out[kOtherResources] += others;
  for (std::int32_t node = 0; node < h.size(); ++node) {
    check_interrupt();
    for (const Fact& fact : facts_of(h, node)) {
      const bool is_edge = fact.property == vocabulary::kType || names->find(fact.value) >= 0;
      if ((vocabulary::is_structural(fact) && is_edge) || (has_notes && fact.is_implied)) continue;
      const bool is_label =
          fact.role == TextRole::preferred && read::stripped(fact.value) == h.label(node);
      // A thesaurus's rdfs:label counts as lost, since a table would turn it into skos:prefLabel.
      const bool is_changed = statements.traits.is_verbatim && !fact.property.empty() &&
                              fact.property != vocabulary::skos_property(fact);
      if (has_notes ? column_property(fact) == nullptr || is_changed : !is_label) {
        ++left_out[kind_of_fact(fact)];
      } else if (!has_notes && !fact.language().empty()) {
        ++left_out["language tags of labels"];
      }
    }
  }
}

std::vector<std::string> describe_counts(const StatementCounts& left_out) {
  constexpr std::size_t kMostKinds = 20;
  std::vector<std::pair<std::string, std::int64_t>> kinds(left_out.begin(), left_out.end());
  std::erase_if(kinds, [](const auto& kind) { return kind.second == 0; });
  std::ranges::stable_sort(kinds, std::greater(), [](const auto& kind) { return kind.second; });
  std::vector<std::string> items;
  std::int64_t others = 0;
  for (const auto& [kind, count] : kinds) {
    if (items.size() < kMostKinds) {
      items.push_back(text(printable(kind), " (", count, ')'));
    } else {
      others += count;
    }
  }
  if (others > 0) items.push_back(text("other statements (", others, ')'));
  return items;
}

std::int64_t count_inner_top_concepts(const Hierarchy& h) {
  const Statements& statements = statements_of(h);
  return std::ranges::count_if(statements.rows, [&](const Statements::Row& row) {
    return row.node >= 0 && statements.terms[row.property] == vocabulary::kTopOf &&
           statements.has_parent_in(statements.terms[row.value], graph_of(h).parents.row(row.node));
  });
}

}  // namespace spiraltorch::write
