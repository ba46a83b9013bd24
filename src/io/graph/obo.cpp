// Reads ontologies in the OBO flat file format.
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/strings.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/lines.hpp"
#include "io/split.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::string_view kOboBlanks = " \t";
constexpr std::string_view kOboAlternativeId =
    "http://www.geneontology.org/formats/oboInOwl#hasAlternativeId";

// Removes and returns the first word, an id. A modifier in braces or a comment may follow without a
// space.
std::string take_obo_word(std::string_view& value) {
  constexpr std::string_view kEnds = " \t!{";
  std::string out;
  while (!value.empty() && kEnds.find(value[0]) == std::string_view::npos) {
    if (value[0] == '\\' && value.size() > 1) value.remove_prefix(1);
    out.push_back(value[0]);
    value.remove_prefix(1);
  }
  value.remove_prefix(std::min(value.find_first_not_of(kOboBlanks), value.size()));
  return out;
}

// Whether what follows an edge's term restricts the edge to a part of the class (a general class
// inclusion): {gci_relation="part_of", gci_filler="X:9"}.
bool is_conditional(std::string_view rest) {
  if (!rest.starts_with('{')) return false;
  bool quoted = false;
  for (std::size_t i = 1; i < rest.size() && (quoted || rest[i] != '}'); ++i) {
    if (rest[i] == '\\') {
      ++i;
    } else if (rest[i] == '"') {
      quoted = !quoted;
    } else if (!quoted && rest.substr(i).starts_with("gci_filler")) {
      return true;
    }
  }
  return false;
}

// Strips a trailing modifier {source="x"} and a comment. A chemical name can also end with braces.
std::string_view obo_value(std::string_view value) {
  value = value.substr(0, value.find(" ! "));
  value = value.substr(0, value.find_last_not_of(kOboBlanks) + 1);
  const std::size_t brace = value.ends_with('}') ? value.rfind(" {") : std::string_view::npos;
  if (brace == std::string_view::npos) return value;
  const std::string_view modifier = value.substr(brace + 2);
  return modifier[modifier.find_first_of("=} ")] == '=' ? value.substr(0, brace) : value;
}

// Unescapes a value. A quoted one ends at its closing quote.
std::string obo_text(std::string_view value, bool quoted) {
  constexpr std::string_view kNames = "nWt", kMeant = "\n \t";
  std::string out;
  for (std::size_t i = 0; i < value.size() && !(quoted && value[i] == '"'); ++i) {
    if (value[i] == '\\' && i + 1 < value.size()) {
      const std::size_t name = kNames.find(value[++i]);
      out.push_back(name == std::string_view::npos ? value[i] : kMeant[name]);
    } else {
      out.push_back(value[i]);
    }
  }
  return out;
}

bool is_obo_number(std::string_view id) {
  const std::size_t digits = id.find_last_not_of("0123456789") + 1;
  return digits > 0 && digits < id.size() && (id[digits - 1] == ':' || id[digits - 1] == '_');
}

/// Reads OBO, in which each term is a stanza of "tag: value" lines.
class OboTable final : public GraphTable {
 public:
  explicit OboTable(Opening o)
      : GraphTable(o),
        lines_(o.op, o.path, std::move(o.bytes),
               {.longest = o.options.longest_object, .code = o.options.code}) {}

 private:
  enum class Stanza : std::uint8_t { term, relation, other };
  struct Edge {
    std::string child;
    std::string parent;
    std::string relation;
    std::int64_t line;
  };

  bool read() override {
    if (!lines_.next()) {
      finish();
      stanza_ = Stanza::other;
      return emit_numbered();
    }
    const std::string_view line = this->line();
    set_line(lines_.number());
    if (line.empty() || line[0] == '!') return true;
    if (line[0] == '[' && line.find(']') != std::string_view::npos) {
      finish();
      begin(line.substr(1, line.find(']') - 1));
      return true;
    }
    if (begun_ == 0 && line.starts_with("idspace:")) take_idspace(line.substr(line.find(':') + 1));
    if (stanza_ == Stanza::other) return true;
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) refuse("a line without a colon", "'tag: value'");
    take(line.substr(0, colon), strip(line.substr(colon + 1), kOboBlanks));
    return true;
  }

  // The current line, trimmed, and joined with the next if it ends with a backslash.
  [[nodiscard]] std::string_view line() {
    const auto goes_on = [](std::string_view text) {
      return (text.size() - (text.find_last_not_of('\\') + 1)) % 2 == 1;
    };
    std::string_view line = lines_.line();
    if (goes_on(line)) {
      while (goes_on(lines_.line()) && lines_.join()) {
      }
      joined_.clear();
      std::string_view rest = lines_.line();
      for (std::size_t end = rest.find('\n'); end != std::string_view::npos;
           end = rest.find('\n')) {
        joined_.append(rest.substr(0, end - 1));
        rest.remove_prefix(end + 1);
      }
      line = joined_.append(rest);
    }
    return strip(line, kOboBlanks);
  }

  void begin(std::string_view name) {
    begun_ = lines_.number();
    id_.clear();
    name_.clear();
    explanation_.clear();
    obsolete_ = false;
    synonyms_.clear();
    related_.clear();
    other_ids_.clear();
    replacements_.clear();
    edges_.clear();
    definition_.clear();
    stanza_ = name == "Term" || name == "Instance" ? Stanza::term
              : name == "Typedef"                  ? Stanza::relation
                                                   : Stanza::other;
  }

  void take(std::string_view tag, std::string_view value) {
    if (tag == "id") {
      id_ = take_obo_word(value);
    } else if (tag == "name") {
      name_ = obo_text(obo_value(value), false);
    } else if (tag == "is_a" || tag == "instance_of") {
      take_edge(std::string(tag), value, edges_);
    } else if (tag == "relationship") {
      take_relation(value, edges_);
    } else if (tag == "intersection_of") {
      take_relation(value, definition_);
    } else if (tag == "is_obsolete") {
      obsolete_ = take_obo_word(value) == "true";
    } else if (tag == "replaced_by") {
      replacements_.push_back(take_obo_word(value));
    } else if (tag == "def" && value.starts_with('"')) {
      explanation_ = obo_text(value.substr(1), true);
    } else if (tag == "alt_id") {
      other_ids_.push_back(take_obo_word(value));
    } else if (tag == "synonym" || tag == "exact_synonym" || tag == "related_synonym") {
      take_synonym(value, tag == "related_synonym");
    } else {
      count_unread(tag);
    }
  }

  // Reads "GO http://example.org/GO_".
  void take_idspace(std::string_view value) {
    value = strip(value, kOboBlanks);
    const std::string prefix = take_obo_word(value), base = take_obo_word(value);
    if (!base.empty()) add_statement(Record::prefix, prefix, {}, base);
  }

  void count_unread(std::string_view tag) {
    if (stanza_ == Stanza::term) add_statement(Record::unread, {}, tag, {});
  }

  void take_edge(std::string relation, std::string_view value, std::vector<Edge>& edges) {
    std::string parent = take_obo_word(value);
    if (is_conditional(value)) return leave_out("conditional edges");
    edges.push_back({{}, std::move(parent), std::move(relation), lines_.number()});
  }

  // Reads "part_of X:1 ! leg" or, in a logical definition, "X:1 ! leg".
  void take_relation(std::string_view value, std::vector<Edge>& edges) {
    std::string relation = take_obo_word(value);
    const bool alone = value.empty() || value[0] == '!' || value[0] == '{';
    if (alone && &edges == &edges_) refuse("a relationship without a term", "'part_of X:1'");
    if (alone) {
      edges.push_back({{}, std::move(relation), "is_a", lines_.number()});
    } else {
      take_edge(std::move(relation), value, edges);
    }
  }

  // Reads a synonym: "text" EXACT [sources]. Broad and narrow ones name other things, and are
  // skipped.
  void take_synonym(std::string_view value, bool is_related) {
    if (!value.starts_with('"')) return;
    value.remove_prefix(1);
    std::string text = obo_text(value, true);
    std::size_t end = 0;
    while (end < value.size() && value[end] != '"') end += value[end] == '\\' ? 2 : 1;
    value = value.substr(std::min(end + 1, value.size()));
    value.remove_prefix(std::min(value.find_first_not_of(kOboBlanks), value.size()));
    const std::string scope = take_obo_word(value);
    if (scope != "BROAD" && scope != "NARROW") {
      (is_related || scope == "RELATED" ? related_ : synonyms_).push_back(std::move(text));
    } else {
      count_unread("broad and narrow synonyms");
    }
  }

  void finish() {
    if (stanza_ == Stanza::other) return;
    set_line(begun_);
    if (id_.empty()) refuse("a stanza without an id", "a line 'id: …'");
    if (stanza_ == Stanza::term) {
      emit_term();
    } else if (!name_.empty()) {
      relation_names_.emplace(id_, name_);
    }
  }

  // Adds the records of the current term. A logical definition supplies parents only if the term
  // has no "is_a", since its genus may be a distant ancestor.
  void emit_term() {
    if (obsolete_) {
      remove_node(id_);
      leave_out("obsolete terms");
      for (const std::string& other : replacements_) add_synonym(other, id_, Record::replaces);
      return;
    }
    add_node(id_, name_);
    add_definition(id_, explanation_);
    for (const std::string& synonym : synonyms_) add_synonym(id_, synonym);
    for (const std::string& synonym : related_) add_synonym(id_, synonym, Record::related);
    for (const std::string& id : other_ids_)
      add_statement(Record::text, id_, kOboAlternativeId, id);
    const bool below = std::ranges::count(edges_, "is_a", &Edge::relation) > 0;
    if (!below) edges_.insert(edges_.end(), definition_.begin(), definition_.end());
    std::set<std::pair<std::string, std::string>> known;  // a repeated line adds no weight
    for (Edge& edge : edges_) {
      if (edges_.size() > 1 && !known.emplace(edge.relation, edge.parent).second) continue;
      edge.child = id_;
      if (is_obo_number(edge.relation)) {
        numbered_.push_back(std::move(edge));
      } else {
        tell(edge);
      }
    }
  }

  void tell(const Edge& edge) {
    set_line(edge.line);
    add_edge(edge.child, edge.parent, edge.relation);
  }

  // Yields the deferred edges in batches after the last stanza. False when none is left.
  bool emit_numbered() {
    for (std::size_t i = 0; i < kBatchRecords && !numbered_.empty(); ++i) {
      Edge& edge = numbered_.back();
      const auto name = relation_names_.find(edge.relation);
      if (name != relation_names_.end()) edge.relation = name->second;
      tell(edge);
      numbered_.pop_back();
    }
    return !numbered_.empty();
  }

  LineReader lines_;
  std::string joined_;
  Stanza stanza_ = Stanza::other;
  std::int64_t begun_ = 0;
  std::string id_;
  std::string name_;
  bool obsolete_ = false;
  std::string explanation_;
  std::vector<std::string> synonyms_, related_, other_ids_;
  std::vector<std::string> replacements_;
  std::vector<Edge> edges_;
  std::vector<Edge> definition_;
  // Edges whose relation is an id such as "RO:0002202". They are deferred, since the relation's
  // name may come later.
  std::vector<Edge> numbered_;
  std::unordered_map<std::string, std::string> relation_names_;
};

}  // namespace

// Detects OBO by a header with the format version or, without a header, by the first stanza.
bool is_obo(std::string_view head) {
  bool stanza = false;
  while (!head.empty()) {
    std::string_view line = take_until(head, "\r\n");
    line = line.substr(0, line.find_last_not_of(kOboBlanks) + 1);
    if (line.empty() || line[0] == '!') continue;
    if (stanza) return line.starts_with("id:");
    if (line.starts_with("format-version:")) return true;
    stanza = line == "[Term]" || line == "[Typedef]" || line == "[Instance]";
    if (!stanza && line.find(':') == std::string_view::npos) return false;
  }
  return false;
}

std::unique_ptr<Table> open_obo(Opening opening) {
  return std::make_unique<OboTable>(std::move(opening));
}

}  // namespace spiraltorch::io
