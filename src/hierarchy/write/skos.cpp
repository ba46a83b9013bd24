// Writes SKOS (W3C 2009) in Turtle, whose string escapes include those of JSON. A thesaurus that
// was read from RDF gets its own triples back. Other hierarchies get their texts in the terms of
// SKOS.
#include <map>
#include <set>
#include <unordered_map>
#include <unordered_set>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/statements.hpp"
#include "hierarchy/vocabulary.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/graph/rdf_words.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::write {
namespace {

constexpr const char* kDefaultBase = "https://example.org/thesaurus/";

void check_skos_options(const WriteOptions& options) {
  const std::string base = options.base_iri.value_or(kDefaultBase);
  require(is_absolute_iri(base) && valid_iri(base) == base &&
              base.find_last_of("/#:_=") + 1 == base.size(),
          Errc::invalid_value, kWrite,
          text("base_iri: got '", shown(base),
               "', expected an IRI that ends in / or #, such as 'https://example.org/'"));
  const std::string tag = options.language.value_or("en");
  require(vocabulary::is_language_tag(tag), Errc::invalid_value, kWrite,
          text("language: got '", shown(tag), "', expected a tag such as 'de' or 'pt-BR'"));
}

// Whether a language tag is well formed. BCP 47 allows subtags of up to eight characters, and a
// single-character subtag begins an extension.
bool is_well_formed(const std::string& tag) {
  for (std::size_t i = 0, end = 0; i < tag.size(); i = end + 1) {
    end = std::min(tag.find('-', i), tag.size());
    const bool is_private = ('-' + tag).find("-x-") < i;
    if (end - i > 8 || (end - i == 1 && end == tag.size() && !is_private)) return false;
  }
  return vocabulary::is_language_tag(tag);
}

// SKOS allows one preferred label for each language (S14), and one role for each label (S13).
// Returns the number of labels that it has removed.
std::int64_t enforce_label_conditions(std::vector<Fact>& facts, std::string_view language) {
  std::vector<Fact*> labels;
  for (Fact& fact : facts) {
    if (fact.role <= TextRole::hidden) labels.push_back(&fact);
  }
  std::ranges::stable_sort(labels, {}, [](Fact* f) { return std::pair(f->role, f->tag.empty()); });
  std::set<std::string> languages;
  std::set<std::pair<std::string, std::string_view>> texts;
  std::int64_t removed = 0;
  for (Fact* fact : labels) {
    const std::string tag = small_letters(fact->tag.empty() ? language : fact->tag);
    if (!texts.emplace(tag, fact->value).second) {
      removed += fact->role == TextRole::preferred ? 0 : 1;
      fact->value = {};
    } else if (fact->role == TextRole::preferred && !languages.insert(tag).second) {
      fact->role = TextRole::alternative;
    }
  }
  std::erase_if(facts, [](const Fact& f) { return f.role <= TextRole::hidden && f.value.empty(); });
  return removed;
}

// Whether an id has the form "prefix:local".
bool is_compact_iri(std::string_view id) {
  const std::size_t colon = id.find(':');
  return colon != id.npos && colon + 1 < id.size() && io::is_letter(id[0]) &&
         percent_encoded(id, ":/#") == id;
}

// Lists the first few names. They are not truncated, since IRIs differ at their ends.
std::string whole_names(const std::set<std::string>& names) {
  constexpr std::size_t kMostNames = 5, kLongest = 200;
  std::string out;
  auto name = names.begin();
  for (std::size_t i = 0; i < std::min(kMostNames, names.size()); ++i, ++name) {
    out +=
        text(i == 0 ? "'" : ", '", name->size() > kLongest ? shown(*name) : printable(*name), "'");
  }
  return names.size() > kMostNames ? text(out, " and ", names.size() - kMostNames, " more") : out;
}

class SkosWriter {
 public:
  SkosWriter(const Hierarchy& h, const WriteOptions& options, StatementCounts& left_out)
      : h_(h),
        names_(*HierarchyBuilder::names_of(h)),
        statements_(statements_of(h)),
        is_verbatim_(statements_.traits.is_verbatim),
        graph_(is_verbatim_ ? graph_of(h) : acyclic_graph_of(kWrite, h)),
        language_(options.language.value_or("")),
        base_(options.base_iri.value_or(kDefaultBase)),
        iris_(node_iris(h, base_,
                        {.keeps_obo = !options.base_iri && options.iris != "names",
                         .uses_paths = options.iris ? options.iris == "paths" : !options.base_iri,
                         .forces_paths = options.iris == "paths"})),
        left_out_(left_out),
        has_default_base_(!options.base_iri) {
    if (has_default_base_ && !options.iris && statements_.traits.aliases_are_ids) {
      use_iris_among_ids();
    }
    // Create a scheme if this writer generates IRIs for concepts, unless the source names a scheme.
    const auto is_new = [this](const std::string& iri) { return iri.starts_with(base_); };
    has_own_scheme_ = !is_verbatim_ && (options.base_iri || std::ranges::any_of(iris_, is_new)) &&
                      statements_.terms.find(vocabulary::kInScheme) < 0 &&
                      statements_.terms.find(vocabulary::kTopOf) < 0;
    has_notations_ =
        std::ranges::count(statements_.rows, TextRole::notation, &Statements::Row::role) > 0;
  }

  std::string run() {
    check_distinct_iris();
    find_stated_edges();
    if (has_own_scheme_) {
      begin(bracketed(base_));
      put(vocabulary::kType, name_of(vocabulary::kScheme));
      for (const std::int32_t root : graph_.roots) put(vocabulary::kHasTop, iri_of(root));
    }
    put_other_subjects();
    for (std::int32_t node = 0; node < h_.size(); ++node) {
      check_interrupt();
      put_concept(node);
    }
    put_named_schemes();
    if (!is_verbatim_) {
      warn_of_violations();
      warn_of_dangling_links();
    }
    if (has_default_base_) {
      warn_of_placeholders();
    }

    std::string head;
    for (const auto& [prefix, space] : vocabulary::kPrefixes) {
      if (prefix == "skos:" || used_prefixes_.contains(std::string(prefix)))
        head += text("@prefix ", prefix, " <", space, "> .\n");
    }
    out_.insert(0, head);
    return std::move(out_ += " .\n");
  }

 private:
  // Replaces a placeholder IRI by an alias of the node that is an absolute IRI.
  void use_iris_among_ids() {
    for (const auto& [alias, node] : names_.synonyms()) {
      const std::string& id = names_.others()[alias];
      if (is_absolute_iri(id) && names_.meant(alias) == node &&
          iris_[at(node)].starts_with(base_)) {
        iris_[at(node)] = valid_iri(id);
      }
    }
  }

  static std::string bracketed(std::string_view iri) { return text('<', iri, '>'); }
  [[nodiscard]] std::string iri_of(std::int32_t node) const { return bracketed(iris_[at(node)]); }

  std::string name_of(std::string_view iri) {
    std::string compact = vocabulary::compact_iri(iri);
    if (compact == iri)
      return bracketed(valid_iri(iri.find(':') == iri.npos ? text(base_, iri) : std::string(iri)));
    used_prefixes_.insert(compact.substr(0, compact.find(':') + 1));
    return compact;
  }

  // Returns a link's target, or "" if it is neither a node nor an IRI. A table may refer to a node
  // by any of its names. The node with the IRI `excluded` is never matched.
  std::string resource(std::string_view value, std::string_view excluded = {}) {
    if (is_verbatim_ && value.starts_with(io::kRdfBlank))
      return text("_:b", blanks_.try_emplace(value, blanks_.size()).first->second);
    if (const std::int32_t node = names_.find(value); node >= 0 && iri_of(node) != excluded)
      return iri_of(node);
    if (is_verbatim_ || is_absolute_iri(value)) return name_of(value);
    if (const auto own = declared_iri(statements_, value); !own.empty()) return bracketed(own);
    if (const std::string obo = obo_iri(value); !obo.empty()) return bracketed(obo);
    const std::int32_t node = names_.find_any(value);
    return node >= 0 && iri_of(node) != excluded ? iri_of(node) : std::string();
  }

  std::string literal(const Fact& fact) {
    std::string quoted = Json(fact.value).dump({.repair = true});
    if (fact.kind == ValueKind::typed) return text(quoted, "^^", name_of(fact.tag));
    const bool is_words = fact.role == TextRole::other ? !is_verbatim_
                                                       : fact.role != TextRole::notation &&
                                                             fact.role != TextRole::identifier;
    std::string tag(fact.tag.empty() && is_words ? language_ : fact.tag);
    std::ranges::replace(tag, '_', '-');
    if (is_well_formed(tag)) return text(quoted, '@', tag);
    if (!tag.empty()) ++left_out_["invalid language tags"];
    return quoted;
  }

  void begin(std::string subject) {
    subject_ = std::move(subject);
    written_ = decltype(written_)();  // `clear` would visit the buckets of the widest concept
  }

  void put(std::string_view property, const std::string& object) {
    const std::string line =
        text(property == vocabulary::kType ? "a" : name_of(property), ' ', object);
    const bool is_first = written_.empty();
    if (!written_.insert(line).second) return;
    out_ += is_first ? text(out_.empty() ? "\n" : " .\n\n", subject_, ' ', line) : " ;\n  " + line;
  }

  void put_fact(const Fact& fact) {
    if (is_verbatim_ && fact.is_implied) return;
    const std::string_view property =
        is_verbatim_ && !fact.property.empty() ? fact.property : vocabulary::skos_property(fact);
    // A mapping whose target has the row's own name refers to a concept of another vocabulary.
    const bool is_mapping = !is_verbatim_ && property.ends_with("Match");
    const std::string object = fact.kind == ValueKind::resource
                                   ? resource(fact.value, is_mapping ? subject_ : "")
                                   : literal(fact);
    if (object.empty() || property.find(':') == std::string_view::npos) {
      ++left_out_[vocabulary::compact_iri(property) + " without an IRI"];
      return;
    }
    put(property, object);
    if (is_verbatim_ || !vocabulary::names_scheme(fact)) return;
    std::vector<std::string>& tops = named_schemes_[object];
    if (property == vocabulary::kTopOf) tops.push_back(subject_);
  }

  void check_distinct_iris() const {
    std::unordered_set<std::string_view> used;
    if (has_own_scheme_) used.insert(base_);
    for (std::int32_t node = 0; node < h_.size(); ++node) {
      if (!used.insert(iris_[at(node)]).second)
        refuse_name(names_[node], "one with an IRI of its own: choose another base_iri");
    }
  }

  // Finds the edges that the source states with another property, such as skos:member. These are
  // not written as skos:broader.
  void find_stated_edges() {
    std::unordered_map<std::int32_t, io::RdfSays> words;  // by property
    for (const Statements::Row& row : statements_.rows) {
      if (!is_verbatim_ || row.node < 0 || row.kind != ValueKind::resource) continue;
      const Fact fact = statements_.fact(row);
      const std::int32_t other = names_.find(fact.value);
      if (other < 0) continue;
      if (!words.contains(row.property))
        words[row.property] = io::understand_predicate(fact.property).says;
      if (words[row.property] != io::RdfSays::above && words[row.property] != io::RdfSays::below)
        continue;
      is_broader_[std::minmax(row.node, other)] |= vocabulary::is_structural(fact);
    }
  }

  [[nodiscard]] bool writes_edge(std::int32_t one, std::int32_t other) const {
    const auto stated = is_broader_.find(std::minmax(one, other));
    return stated == is_broader_.end() || stated->second;
  }

  void put_concept(std::int32_t node) {
    std::vector<Fact> facts = facts_of(h_, node);
    if (const auto count = is_verbatim_ ? 0 : enforce_label_conditions(facts, language_); count > 0)
      left_out_["labels that repeat another of their concept"] += count;
    std::erase_if(facts, [&](const Fact& f) {
      return !is_verbatim_ && f.role == TextRole::identifier && f.value == iris_[at(node)];
    });
    begin(iri_of(node));
    if (std::ranges::count(facts, vocabulary::kType, &Fact::property) == 0)
      put(vocabulary::kType, name_of(vocabulary::kConcept));
    for (const Fact& fact : facts) {
      const bool is_edge = vocabulary::is_structural(fact) && fact.property != vocabulary::kType;
      const std::int32_t other = is_edge ? names_.find(fact.value) : -1;
      if (other < 0 || other == node) {
        put_fact(fact);
        continue;
      }
      const auto [child, parent] =
          fact.property == vocabulary::kBroader ? std::pair(node, other) : std::pair(other, node);
      if (std::ranges::count(graph_.parents.row(child), parent) == 0)
        ++left_out_["edges that the hierarchy lacks"];
    }

    // A table's id becomes the notation, but a name that a reader derived from the label does not.
    const std::string& name = names_[node];
    const bool has_words = std::ranges::any_of(
        facts, [&](const Fact& f) { return f.role == TextRole::preferred && f.value == name; });
    const bool is_id = names_.has_id(node) || name == names_.label(node);
    if (is_id && !has_words && !has_notations_ && !is_absolute_iri(name) &&
        !statements_.traits.names_are_iris &&
        (declared_iri(statements_, name).empty() || !obo_iri(name).empty()))
      put_fact({TextRole::notation, {}, name});

    if (has_own_scheme_) put(vocabulary::kInScheme, bracketed(base_));
    if (has_own_scheme_ && graph_.parents.size(node) == 0)
      put(vocabulary::kTopOf, bracketed(base_));
    for (const std::int32_t parent : graph_.parents.row(node)) {
      if (writes_edge(node, parent)) put(vocabulary::kBroader, iri_of(parent));
    }
    for (const std::int32_t child : graph_.children.row(node)) {
      if (writes_edge(node, child)) put(vocabulary::kNarrower, iri_of(child));
    }
  }

  // Writes the scheme, collections, SKOS-XL labels, deprecated concepts and all other subjects.
  void put_other_subjects() {
    std::int32_t subject = -1;
    for (const Statements::Row& row : statements_.rows_of(Statements::kNoNode)) {
      check_interrupt();
      if (std::exchange(subject, row.subject) != row.subject)
        begin(resource(statements_.terms[row.subject]));
      put_fact(statements_.fact(row));
    }
  }

  // Writes the schemes that the columns of a table name.
  void put_named_schemes() {
    for (const auto& [scheme, tops] : named_schemes_) {
      begin(scheme);
      put(vocabulary::kType, name_of(vocabulary::kScheme));
      for (const std::string& top : tops) put(vocabulary::kHasTop, top);
    }
  }

  // Warns of data that SKOS forbids (S9 and S27). Only the table's owner can decide what to fix.
  void warn_of_violations() const {
    std::set<std::string> violators;
    for (const Statements::Row& row : statements_.rows) {
      check_interrupt();
      const Fact fact = statements_.fact(row);
      if (row.node < 0 || fact.kind != ValueKind::resource) continue;
      const std::int32_t other = names_.find_any(fact.value);
      if (other < 0) continue;
      const std::string &a = names_[row.node], &b = names_[other];
      const bool is_related = fact.property == vocabulary::kRelated;
      if (is_related ? h_.is_ancestor(a, b) || h_.is_ancestor(b, a)
                     : vocabulary::names_scheme(fact))
        violators.insert(a);
    }
    if (violators.empty()) return;
    warn_data(
        text("write: SKOS forbids skos:related to an ancestor or a descendant, and a scheme that "
             "is a concept. Correct ",
             shown_names({violators.begin(), violators.end()})));
  }

  // Warns of links to a missing concept, as after a row is deleted. Links to other vocabularies use
  // relatedMatch.
  void warn_of_dangling_links() {
    if (statements_.rows.empty()) {
      return;  // a plain hierarchy needs no set of its IRIs
    }
    const std::unordered_set<std::string_view> concepts(iris_.begin(), iris_.end());
    std::set<std::string> rows, targets;
    for (const Statements::Row& row : statements_.rows) {
      check_interrupt();
      const Fact fact = statements_.fact(row);
      if (row.node < 0 || fact.property != vocabulary::kRelated ||
          fact.kind != ValueKind::resource) {
        continue;
      }
      // A value without an IRI is counted as omitted.
      const std::string target = resource(fact.value);
      if (target.starts_with('<') && !concepts.contains(target.substr(1, target.size() - 2))) {
        rows.insert(names_[row.node]);
        targets.emplace(fact.value);
      }
    }
    if (!rows.empty()) {
      warn_data(text("write: skos:related points to ", whole_names(targets),
                     ", which no row defines. Remove the link from ", whole_names(rows),
                     ", or use relatedMatch for a concept of another vocabulary"));
    }
  }

  // Warns if only some nodes get placeholder IRIs. If no node has an IRI, the default base is
  // expected and causes no warning.
  void warn_of_placeholders() const {
    std::set<std::string> invented;
    bool has_iris = false;
    for (std::int32_t node = 0; node < h_.size(); ++node) {
      const std::string& name = names_[node];
      const bool is_invented = !is_absolute_iri(name) && iris_[at(node)].starts_with(base_);
      has_iris = has_iris || is_absolute_iri(name) || (is_compact_iri(name) && has_id(h_, node));
      if (is_invented) {
        invented.insert(name);
      }
    }
    if (has_iris && !invented.empty()) {
      warn_data(text("write: the placeholder ", base_, " begins the IRIs of ",
                     whole_names(invented),
                     has_own_scheme_ ? ", and names the scheme of all concepts" : "",
                     ". Give these rows full IRIs, declare their prefix in a row PREFIX above the "
                     "header, or pass base_iri"));
    }
  }

  const Hierarchy& h_;
  const NodeNames& names_;
  const Statements& statements_;
  bool is_verbatim_;
  const NodeGraph& graph_;
  std::string language_, base_;
  std::vector<std::string> iris_;
  StatementCounts& left_out_;
  bool has_default_base_;
  bool has_own_scheme_ = false, has_notations_ = false;
  std::map<std::pair<std::int32_t, std::int32_t>, bool>
      is_broader_;                                                 // for each linked pair of nodes
  std::map<std::string, std::vector<std::string>> named_schemes_;  // with their top concepts
  std::unordered_map<std::string_view, std::size_t> blanks_;
  std::unordered_set<std::string> used_prefixes_;
  std::string out_, subject_;
  std::unordered_set<std::string> written_;  // the subject's statements so far
};

}  // namespace

std::string skos_text(const Hierarchy& h, const WriteOptions& options, StatementCounts& left_out) {
  check_skos_options(options);
  return SkosWriter(h, options, left_out).run();
}

}  // namespace spiraltorch::write
