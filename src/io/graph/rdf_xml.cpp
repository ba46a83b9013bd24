// Reads RDF/XML as triples.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/graph/formats.hpp"
#include "io/graph/rdf.hpp"
#include "io/xml.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::string_view kXmlSpace = "http://www.w3.org/XML/1998/namespace";
constexpr std::string_view kRdfXmlRoot = "http://www.w3.org/1999/02/22-rdf-syntax-ns# RDF";
constexpr std::string_view kOwlXmlRoot = "http://www.w3.org/2002/07/owl# Ontology";

// Accepts attributes without a namespace too, since early RDF files write them that way.
bool is_rdf_attribute(XmlName name) { return name.space == kRdfSpace || name.space.empty(); }

/// Reads RDF/XML, in which resource elements and property elements alternate by depth.
class RdfXmlTable final : public RdfTable, private XmlEvents {
 public:
  explicit RdfXmlTable(Opening o)
      : RdfTable(o), reader_(o.op, o.path, std::move(o.bytes), o.options, *this) {}

 private:
  enum class Holds : std::uint8_t {
    things,     // resources: inside the root element
    relations,  // properties of `subject`
    object,     // the object of `predicate`: a resource or a literal
    list,       // a collection of resources
    markup      // an XML literal; only its property is recorded
  };
  struct Level {
    Holds holds = Holds::markup;
    std::string subject{};    // in a list, its last cell
    std::string predicate{};  // in a list, the predicate that links the next cell
    std::string text{};
    std::string datatype{};
    std::int64_t items = 0;  // the rdf:li elements so far
    bool has_object = false;
    std::size_t bases = 0;  // the sizes of bases_ and languages_ inside the element
    std::size_t languages = 0;
  };
  // The values of RDF's syntax attributes. All other attributes are triples.
  struct Marks {
    std::optional<std::string> thing;   // a resource's about, ID or nodeID
    std::optional<std::string> object;  // a property's resource or nodeID
    std::string_view parse_type, datatype;
    bool has_others = false;
  };

  bool parse() override { return reader_.next(); }

  void begin(XmlName name, const XmlAttributes& attributes) override {
    set_line(reader_.line());
    Level level;
    inherit(level, attributes);
    if (levels_.empty()) {
      begin_document(name);
      level.holds = Holds::things;
    } else if (levels_.back().holds == Holds::relations) {
      begin_relation(level, name, attributes);
    } else if (levels_.back().holds != Holds::markup) {
      begin_thing(level, name, attributes);
    }
    levels_.push_back(std::move(level));
  }

  void end(XmlName) override {
    const Level& level = levels_.back();
    if (level.holds == Holds::object && !level.has_object) {
      triple(level.subject, level.predicate, {level.text, true, languages_.back(), level.datatype});
    } else if (level.holds == Holds::list) {
      triple(level.subject, level.predicate, {.text = kRdfNil});
    }
    levels_.pop_back();
    if (levels_.empty()) return;
    bases_.resize(levels_.back().bases);
    languages_.resize(levels_.back().languages);
  }

  void text(std::string_view piece) override {
    if (levels_.empty() || levels_.back().holds != Holds::object) return;
    if (!levels_.back().has_object) levels_.back().text += piece;
  }

  void begin_document(XmlName name) {
    if (name.space == kOwlSpace && name.local == "Ontology") {
      refuse("an ontology in OWL/XML", "RDF/XML or Turtle, as Protégé saves it too");
    }
    if (name.space != kRdfSpace || name.local != "RDF") {
      refuse(spiraltorch::text("an element '", name.local, "'"), "rdf:RDF");
    }
  }

  void begin_thing(Level& level, XmlName name, const XmlAttributes& attributes) {
    level.holds = Holds::relations;
    level.subject = marks(attributes).thing.value_or("");
    if (level.subject.empty()) level.subject = new_blank();
    if (name.space != kRdfSpace || name.local != "Description") {
      triple(level.subject, kRdfType, {.text = address(name)});
    }
    count_others(level.subject, attributes);
    if (levels_.back().holds != Holds::things) begin_object(level.subject);
  }

  void begin_relation(Level& level, XmlName name, const XmlAttributes& attributes) {
    level.holds = Holds::object;
    level.subject = levels_.back().subject;
    level.predicate = address(name);
    if (name.space == kRdfSpace && name.local == "li")
      level.predicate = spiraltorch::text(kRdfSpace, '_', ++levels_.back().items);
    Marks reported = marks(attributes);
    if (!reported.datatype.empty()) level.datatype = resolved(bases_.back(), reported.datatype);
    const bool nested = reported.parse_type == "Resource";
    if (!reported.object && (nested || reported.has_others)) reported.object = new_blank();
    if (reported.object) {
      triple(level.subject, level.predicate, {.text = *reported.object});
      count_others(*reported.object, attributes);
      level.has_object = true;
    }
    if (nested) {
      level.holds = Holds::relations;
      level.subject = *reported.object;
    } else if (reported.parse_type == "Collection") {
      level.holds = Holds::list;
    } else if (!reported.parse_type.empty()) {
      level.holds = Holds::markup;
      add_statement(Record::typed, level.subject, level.predicate, {},
                    spiraltorch::text(kRdfSpace, "XMLLiteral"));
    }
  }

  // Adds a resource as the object of the current property.
  void begin_object(const std::string& thing) {
    Level& relation = levels_.back();
    relation.has_object = true;
    if (relation.holds == Holds::object) {
      triple(relation.subject, relation.predicate, {.text = thing});
      return;
    }
    const std::string cell = new_blank();
    triple(relation.subject, relation.predicate, {.text = cell});
    triple(cell, kRdfFirst, {.text = thing});
    relation.subject = cell;
    relation.predicate = kRdfRest;
  }

  // Records the xml:base and xml:lang that apply inside the element.
  void inherit(Level& level, const XmlAttributes& attributes) {
    attributes.each([&](XmlName name, std::string_view value) {
      if (name.space != kXmlSpace) return;
      if (name.local == "base") {
        bases_.push_back(resolved(bases_.back(), value));
        check_base(bases_.back());
      }
      if (name.local == "lang") languages_.emplace_back(value);
    });
    level.bases = bases_.size();
    level.languages = languages_.size();
  }

  [[nodiscard]] Marks marks(const XmlAttributes& attributes) const {
    Marks out;
    const std::string& base = bases_.back();
    attributes.each([&](XmlName name, std::string_view value) {
      if (name.space == kXmlSpace) return;
      if (!is_rdf_attribute(name)) {
        out.has_others = true;
      } else if (name.local == "about") {
        out.thing = resolved(base, value);
      } else if (name.local == "ID") {
        out.thing = resolved(base, std::string("#").append(value));
      } else if (name.local == "nodeID") {
        out.thing = out.object = std::string(kRdfBlank).append(value);
      } else if (name.local == "resource") {
        out.object = resolved(base, value);
      } else if (name.local == "parseType") {
        out.parse_type = value;
      } else if (name.local == "datatype") {
        out.datatype = value;
      }
    });
    return out;
  }

  void count_others(const std::string& subject, const XmlAttributes& attributes) {
    attributes.each([&](XmlName name, std::string_view value) {
      if (name.space == kXmlSpace) return;
      if (!is_rdf_attribute(name)) {
        triple(subject, address(name),
               {.text = value, .literal = true, .language = languages_.back()});
      } else if (name.local == "type") {
        triple(subject, kRdfType, {.text = resolved(bases_.back(), value)});
      }
    });
  }

  void check_base(std::string_view base) const {
    if (base.size() <= kLongestRdfBase) return;
    refuse(spiraltorch::text("a base or namespace of more than ", kLongestRdfBase, " bytes"),
           "a shorter one");
  }

  [[nodiscard]] std::string address(XmlName name) const {
    check_base(name.space);
    return std::string(name.space).append(name.local);
  }

  std::vector<Level> levels_;
  std::vector<std::string> bases_{""};
  std::vector<std::string> languages_{""};
  XmlReader reader_;
};

}  // namespace

bool is_rdf_xml(std::string_view head) {
  const std::string root = xml_root(head);
  return root == kRdfXmlRoot || root == kOwlXmlRoot;
}

std::unique_ptr<Table> open_rdf_xml(Opening opening) {
  return std::make_unique<RdfXmlTable>(std::move(opening));
}

}  // namespace spiraltorch::io
