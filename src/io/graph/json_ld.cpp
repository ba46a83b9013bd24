#include <algorithm>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/json.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/json_detection.hpp"
#include "io/graph/rdf.hpp"
#include "io/json_tokenizer.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

// Reads JSON-LD and JSKOS as triples. An inline context applies from its position to the end of the
// file. A remote context is never fetched; the common SKOS and RDFS terms are assumed instead.
namespace spiraltorch::io {
namespace {

class JsonLdTable final : public RdfTable {
 public:
  explicit JsonLdTable(Opening o)
      : RdfTable(o),
        json_(o.op, o.path, std::move(o.bytes), o.options.longest_object, o.options.code) {
    terms_ = {{"id", {"@id"}},
              {"uri", {"@id"}},
              {"type", {"@type"}},
              {"rdf", {std::string(kRdfSpace)}},
              {"owl", {std::string(kOwlSpace)}},
              {"rdfs", {"http://www.w3.org/2000/01/rdf-schema#"}},
              {"skos", {"http://www.w3.org/2004/02/skos/core#"}},
              {"label", {"rdfs:label"}},
              {"name", {"rdfs:label"}},
              {"subClassOf", {"rdfs:subClassOf"}}};
    for (const char* term :
         {"prefLabel",     "altLabel",     "notation",      "broader",     "narrower",
          "definition",    "topConceptOf", "hasTopConcept", "Concept",     "ConceptScheme",
          "hiddenLabel",   "note",         "scopeNote",     "example",     "historyNote",
          "editorialNote", "changeNote",   "inScheme",      "related",     "exactMatch",
          "closeMatch",    "broadMatch",   "narrowMatch",   "relatedMatch"}) {
      terms_[term] = {spiraltorch::text("skos:", term)};
      terms_[term].refers = std::string_view(term).ends_with("Match") ||
                            is_listed("topConceptOf hasTopConcept inScheme related", term);
    }
  }

 private:
  struct Term {
    std::string address;
    bool is_reverse = false;
    bool refers = false;          ///< whether its strings are IRIs
    bool is_by_language = false;  ///< whether its objects map languages to texts
    bool is_list = false;         ///< whether its arrays are ordered
    std::string datatype{};
    std::optional<std::string> language{};  ///< overrides the default language
  };

  bool parse() override {
    if (!json_.next_record()) return false;
    set_line(json_.line());
    add_values("", {}, json_.parse_record());
    return true;
  }

  void read_context(const Json& context) {
    if (context.is_array()) {
      for (const Json& one : context) read_context(one);
    } else if (context.is_string() && context.string().find("//schema.org") != std::string::npos) {
      vocabulary_ = "http://schema.org/";
    }
    if (!context.is_object()) return;
    for (const auto& [name, value] : context.items()) {
      const Json* reverse = value.find("@reverse");
      const Json* type = value.find("@type");
      const Json* id = value.is_object() && reverse == nullptr ? value.find("@id") : reverse;
      if (value.is_string()) id = &value;
      Term term{id != nullptr && id->is_string() ? id->string() : name, reverse != nullptr,
                type != nullptr && type->is_string() && is_listed("@id @vocab", type->string())};
      if (type != nullptr && type->is_string() && !term.refers) term.datatype = type->string();
      if (const Json* tag = value.find("@language"))
        term.language = tag->is_string() ? tag->string() : "";
      const Json* container = value.find("@container");
      term.is_by_language =
          container != nullptr && container->dump().find("@language") != std::string::npos;
      term.is_list = container != nullptr && container->dump().find("@list") != std::string::npos;
      if (name == "@language") language_ = value.is_string() ? value.string() : "";
      if (term.address.size() > kLongestRdfBase)
        refuse("an address of over 1000 bytes in a context", "a shorter one");
      if (name == "@vocab" && id != nullptr) vocabulary_ = term.address;
      if (name == "@base" && id != nullptr) base_ = term.address;
      terms_[name] = std::move(term);
    }
  }

  // Expands a compact IRI such as "rdfs:label". A name without a prefix is unchanged.
  [[nodiscard]] std::string expanded(const std::string& name) const {
    const std::size_t colon = name.find(':');
    if (colon == std::string::npos || name.compare(colon, 3, "://") == 0) return name;
    const auto prefix = terms_.find(name.substr(0, colon));
    return prefix == terms_.end() ? name : prefix->second.address + name.substr(colon + 1);
  }

  [[nodiscard]] std::string address_of(const std::string& id) const {
    return id.starts_with(kRdfBlank) ? id : resolved(base_, expanded(id));
  }

  [[nodiscard]] Term term_of(const std::string& key) const {
    const auto known = terms_.find(key);
    Term out = known == terms_.end() ? Term{key} : known->second;
    const bool is_word = out.address.find_first_of(":@") == std::string::npos;
    out.address = is_word ? vocabulary_ + out.address : expanded(out.address);
    const RdfSays says = understand_predicate(out.address).says;
    out.refers = out.refers || says == RdfSays::above || says == RdfSays::below;
    return out;
  }

  std::string add_node(const Json& object) {
    if (const Json* context = object.find("@context")) read_context(*context);
    std::string subject;
    for (const auto& [key, value] : object.items()) {
      const bool is_id = value.is_string() && term_of(key).address == "@id";
      if (is_id && (subject.empty() || key != "id")) subject = address_of(value.string());
    }
    if (subject.empty()) subject = new_blank();
    for (const auto& [key, value] : object.items()) {
      if (key == "@context") continue;
      if (key != "@reverse" || !value.is_object()) {
        add_values(subject, term_of(key), value);
        continue;
      }
      for (const auto& [inner, values] : value.items()) {
        add_values(subject, {term_of(inner).address, true, true}, values);
      }
    }
    return subject;
  }

  // Adds {"@value": …} with its language or its type.
  void add_literal(const std::string& subject, const Term& term, const Json& object) {
    const auto member = [&object](const char* key) {
      const Json* value = object.find(key);
      return value != nullptr && value->is_string() ? value->string() : std::string();
    };
    const Term plain{
        .address = term.address, .datatype = member("@type"), .language = member("@language")};
    add_values(subject, plain, object.at("@value"));
  }

  void add_scalar(const std::string& subject, const Term& term, const Json& value) {
    std::string datatype = expanded(term.datatype);
    if (datatype.empty() && !value.is_string()) {
      datatype = spiraltorch::text(kXsdSpace, value.is_boolean()          ? "boolean"
                                              : value.is_number_integer() ? "integer"
                                                                          : "double");
    }
    triple(subject, term.address,
           {value.is_string() ? value.string() : value.dump(), true,
            term.language.value_or(language_), datatype});
  }

  void add_values(const std::string& subject, const Term& term, const Json& value) {
    const RdfSays says = understand_predicate(term.address).says;
    const bool is_name =
        says == RdfSays::label || says == RdfSays::title || says == RdfSays::synonym ||
        says == RdfSays::related || says == RdfSays::explanation || term.is_by_language ||
        term.address.ends_with("Note") || is_listed("note example", rdf_local_name(term.address));

    // Lists of names, parents or children are read as sets, since their order does not matter.
    const bool is_edge =
        (says == RdfSays::above || says == RdfSays::below) && !term.address.ends_with("List");
    const Json* items = term.is_list && value.is_array() ? &value : value.find("@list");
    if (items != nullptr && items->is_array() && !is_name && !is_edge && is_property(term)) {
      add_list(subject, term, *items);
    } else if (value.is_array()) {
      for (const Json& one : value) add_values(subject, term, one);
    } else if (value.contains("@value")) {
      add_literal(subject, term, value);
    } else if (const Json* list =
                   value.contains("@set") ? value.find("@set") : value.find("@list")) {
      add_values(subject, term, *list);
    } else if (is_name && is_language_map(value)) {
      for (const auto& [tag, name] : value.items())
        add_values(subject, {.address = term.address, .language = tag == "@none" ? "" : tag}, name);
    } else if (value.is_object()) {
      add_link(subject, term, add_node(value));
    } else if (value.is_string() && term.address == "@type") {
      triple(subject, kRdfType, {term_of(value.string()).address});
    } else if (value.is_string() && term.refers) {
      add_link(subject, term, address_of(value.string()));
    } else if (!value.is_null() && is_property(term)) {
      add_scalar(subject, term, value);
    }
  }

  // An RDF list is a chain of blank nodes, each with one item.
  void add_list(const std::string& subject, const Term& term, const Json& items) {
    const Term first{.address = std::string(kRdfFirst),
                     .refers = term.refers,
                     .datatype = term.datatype,
                     .language = term.language};
    std::string last = subject;
    std::string_view link = term.address;
    for (const Json& item : items) {
      const std::string cell = new_blank();
      triple(last, link, {cell});
      add_values(cell, first, item);
      last = cell;
      link = kRdfRest;
    }
    triple(last, link, {kRdfNil});
  }

  // Returns whether a value is a language map such as {"en": …, "de": …}, rather than a resource.
  static bool is_language_map(const Json& value) {
    return value.is_object() && std::ranges::none_of(value.items(), [](const JsonMember& member) {
             return member.name != "@none" && member.name.find_first_of("@:") != std::string::npos;
           });
  }

  static bool is_property(const Term& term) {
    return !term.address.empty() && term.address[0] != '@';
  }

  void add_link(const std::string& subject, const Term& term, const std::string& object) {
    if (!is_property(term)) return;
    triple(term.is_reverse ? object : subject, term.address, {term.is_reverse ? subject : object});
  }

  JsonTokenizer json_;
  std::unordered_map<std::string, Term> terms_;
  std::string vocabulary_, base_, language_;
};

// Whether a list is a flat thesaurus, which defines each term once. Its "narrower" and "broader"
// objects are only references to other terms, not nested definitions.
bool is_list_of_terms(const Json& list) {
  const auto has_links = [](const Json& term, std::string_view key) {
    const Json* links = term.find(key);
    return links != nullptr && links->is_array() && !links->empty() && links->at(0).contains("uri");
  };
  const auto has_narrower = [&](const Json& term) { return has_links(term, "narrower"); };
  bool refers_up = false;
  for (const Json& term : list) {
    if (has_narrower(term) && std::ranges::any_of(*term.find("narrower"), has_narrower))
      return false;
    refers_up = refers_up || has_links(term, "broader");
  }
  return refers_up;
}

}  // namespace

// Detects JSON-LD. An RDF term must appear, since plain trees and tables may also have an "@id" or
// a context.
bool is_json_ld(std::string_view head) {
  if (!begins_json(head)) return false;
  const auto has = [head](std::string_view word) {
    return head.find(word) != std::string_view::npos;
  };
  if (has("\"@context\"") && has("\"@graph\"")) return true;
  const Json beginning = json_beginning(head);
  const Json& first = beginning.is_array() && !beginning.empty() ? beginning.at(0) : beginning;
  const Json* label = first.find("prefLabel");
  if (first.contains("uri") && label != nullptr && label->is_object()) return true;  // JSKOS
  if (beginning.is_array() && first.contains("uri") && is_list_of_terms(beginning)) return true;
  return (first.contains("@context") || first.contains("@id")) &&
         (has("broader\"") || has("narrower\"") || has("subClassOf\""));
}

std::unique_ptr<Table> open_json_ld(Opening o) {
  return std::make_unique<JsonLdTable>(std::move(o));
}

}  // namespace spiraltorch::io
