#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/text_name.hpp"
#include "hierarchy/node_graph.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/statements.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/csv.hpp"
#include "semantic/decisions.hpp"
#include "semantic/sssom.hpp"
#include "semantic/tree_space.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"

// Writes mappings as plain tables and as SSSOM.
namespace spiraltorch {

std::string semantic::own_base(const char* side) {
  return text(kSssomBase, "unknown_prefix/", side, '/');
}

semantic::Curie semantic::curie_of(const std::string& name, const char* side) {
  using write::percent_encoded;
  const std::size_t colon = name.find(':');
  if (name.find("://") != name.npos && name.find(' ') == name.npos) {
    const std::string uri = percent_encoded(name, kUriSigns);
    const std::string base = uri.substr(0, uri.find_last_of("#/", uri.size() - 2) + 1);
    const auto known = std::ranges::find(kBuiltIn, base, &BuiltIn::second);
    return {known != kBuiltIn.end() ? known->first : "ns" + hex_digits(checksum_of(base), 10), base,
            uri.substr(base.size())};
  }
  const std::string prefix = name.substr(0, colon), local = name.substr(colon + 1);
  if (colon != name.npos && name[0] >= 'A' && name[0] <= 'Z' && read::is_digit(name.back()) &&
      percent_encoded(prefix + local) == prefix + local) {
    return {prefix, text("http://purl.obolibrary.org/obo/", prefix, '_'), local};
  }
  return {side, own_base(side), percent_encoded(name)};
}

std::vector<semantic::Curie> semantic::curies_of(const Hierarchy& hierarchy, const char* side) {
  const std::string own = own_base(side);
  std::vector<Curie> out;
  for (const std::string& iri : node_iris(hierarchy, own)) {
    const std::string& name = hierarchy.nodes()[out.size()];
    if (iri.starts_with(own)) {
      out.push_back({side, own, iri.substr(own.size())});
    } else if (!declared_iri(statements_of(hierarchy), name).empty()) {
      const std::string prefix = name.substr(0, name.find(':'));
      const std::string base = declared_iri(statements_of(hierarchy), prefix + ':');
      out.push_back({prefix, base, iri.substr(std::min(base.size(), iri.size()))});
    } else if (iri.find("://") != iri.npos) {
      out.push_back(curie_of(iri == obo_iri(name) ? name : iri, side));
    } else {  // "urn:isbn:0451450523"
      const std::string base = iri.substr(0, iri.rfind(':') + 1);
      out.push_back({"ns" + hex_digits(checksum_of(base), 10), base, iri.substr(base.size())});
    }
  }
  return out;
}

namespace {

using semantic::Curie;
using semantic::kSssomBase;

void put_csv_text(std::string& out, std::string_view cell) {
  if (cell.find_first_of(",;\t\"\r\n#") != cell.npos) return io::put_quoted(out, cell);
  out += cell;
}

// Few readers of TSV allow tabs and line breaks, even in quotes.
void put_tsv_text(std::string& out, std::string_view given) {
  std::string cell(given);
  std::ranges::replace_if(cell, [](char c) { return c == '\t' || c == '\r' || c == '\n'; }, ' ');
  if (cell.find_first_of("\"#") != cell.npos) return io::put_quoted(out, cell);
  out += cell;
}

double rounded_score(double score) { return std::round(score * 1e6) / 1e6; }

void check_lengths(const HierarchyMapping& mapping) {
  require(std::ssize(mapping.matches) == mapping.source.size() &&
              mapping.confirmed.size() == mapping.matches.size() &&
              (mapping.grades.empty() || mapping.grades.size() == mapping.matches.size()),
          Errc::length_mismatch, "write",
          "matches, confirmed and grades need one entry for each node of the source");
}

constexpr const char* kReviewed = "reviewed";

// Whether a node shares its first parent's counterpart, and is named differently from that target.
bool is_broader(const HierarchyMapping& mapping, std::int32_t node,
                const std::string& counterpart) {
  const auto parents = graph_of(mapping.source).parents.row(node);
  if (parents.empty()) return false;
  const RankedNodes& above = mapping.matches[at(parents[0])];
  return !above.empty() && above[0].first == counterpart &&
         small_letters(short_label(mapping.source, node)) !=
             small_letters(short_label(mapping.target, mapping.target.index(counterpart)));
}

// Returns the grade of a node's i-th counterpart, with defaults for whatever `grades` lacks.
MatchGrade grade_of(const HierarchyMapping& mapping, std::int32_t node, std::size_t i) {
  MatchGrade out = i > 0 || mapping.grades.empty() ? MatchGrade() : mapping.grades[at(node)];
  const bool is_confirmed = i == 0 && mapping.confirmed[at(node)];
  if (is_confirmed) out.reason = kReviewed;
  if (out.reason.empty()) out.reason = "closest";
  if (!out.predicate.empty()) return out;
  out.predicate = semantic::kCloseMatch;
  if (mapping.equivalent && is_confirmed) out.predicate = semantic::kExactMatch;
  if (!mapping.equivalent && is_broader(mapping, node, mapping.matches[at(node)][i].first))
    out.predicate = semantic::kBroadMatch;
  return out;
}

MatchGrade first_grade(const HierarchyMapping& mapping, std::string_view name) {
  check_lengths(mapping);
  const std::int32_t node = mapping.source.index(name);
  return mapping.matches[at(node)].empty() ? MatchGrade() : grade_of(mapping, node, 0);
}

// Equivalences from an older pickle have no grades, and keep their columns.
bool has_tiers(const HierarchyMapping& mapping) {
  return (mapping.equivalent && !mapping.grades.empty()) || !mapping.exclusions.empty() ||
         std::ranges::any_of(mapping.grades, [](auto& one) { return !one.predicate.empty(); });
}

std::string_view label_or_none(const Hierarchy& hierarchy, const std::string& name) {
  return name.empty() ? std::string_view() : hierarchy.label(hierarchy.index(name));
}

const char* excluded_tier(const MatchDecision& decision) {
  if (decision.source.empty() || decision.target.empty()) return "no match";
  return decision.rejected ? "rejected"
                           : semantic::tier_name(semantic::tier_of(decision.predicate));
}

void visit_pairs(const HierarchyMapping& mapping, const ResultTable::Visitor& visit) {
  const Hierarchy &source = mapping.source, &target = mapping.target;
  const ResultTable::Cell none;
  const bool is_wide = has_tiers(mapping);
  const auto put = [&](const std::string& from, const std::string& to, ResultTable::Cell rank,
                       ResultTable::Cell score, std::string_view tier, std::string_view reason) {
    ResultTable::Row row{from, label_or_none(source, from), to, label_or_none(target, to), rank,
                         score};
    if (is_wide) row.insert(row.end(), {tier, reason});
    visit(row);
  };

  // A node that a reviewer has left without a counterpart is not listed again as unmatched.
  std::set<std::string_view> listed_sources, listed_targets;
  for (const MatchDecision& d : mapping.exclusions) {
    if (d.target.empty()) listed_sources.insert(d.source);
    if (d.source.empty()) listed_targets.insert(d.target);
  }

  // The matches of each source, and then the targets without a match.
  std::set<std::pair<std::string_view, std::string_view>> confirmed;  // one side may be empty
  for (std::int32_t i = 0; i < source.size(); ++i) {
    const std::string& node = source.nodes()[at(i)];
    const RankedNodes& found = mapping.matches[at(i)];
    if (mapping.equivalent && found.empty() && !listed_sources.contains(node))
      put(node, "", none, none, "", "");
    if (mapping.confirmed[at(i)] && !found.empty())
      confirmed.insert({{node, found[0].first}, {node, ""}, {"", found[0].first}});
    for (std::size_t k = 0; k < found.size(); ++k) {
      const MatchGrade grade = is_wide ? grade_of(mapping, i, k) : MatchGrade();
      if (mapping.equivalent) listed_targets.insert(found[k].first);
      put(node, found[k].first, static_cast<std::int64_t>(k + 1), rounded_score(found[k].second),
          semantic::tier_name(semantic::tier_of(grade.predicate)), grade.reason);
    }
  }
  for (const std::string& node : target.nodes()) {
    if (mapping.equivalent && !listed_targets.contains(node)) put("", node, none, none, "", "");
  }

  // A table cannot deny one predicate and confirm another, so confirmed pairs get no exclusions.
  for (const MatchDecision& d : mapping.exclusions) {
    if (!confirmed.contains({d.source, d.target}))
      put(d.source, d.target, none, none, excluded_tier(d), kReviewed);
  }
}

class SssomWriter {
 public:
  SssomWriter(const HierarchyMapping& mapping, bool uses_paths)
      : mapping_(mapping),
        sources_(ids_of(mapping.source, "source", uses_paths)),
        targets_(ids_of(mapping.target, "target", uses_paths)),
        has_tiers_(has_tiers(mapping)),
        is_ranked_(std::ranges::any_of(mapping.matches, [](auto& m) { return m.size() > 1; })) {}

  std::string file() {
    put_cells({"subject_id", "subject_label", "predicate_id", "object_id", "object_label",
               "mapping_justification", "similarity_score"},
              "predicate_modifier", "comment", "other");
    for (std::int32_t i = 0; i < mapping_.source.size(); ++i) {
      for (std::size_t k = 0; const auto& [name, score] : mapping_.matches[at(i)]) {
        const auto [predicate, reason] = grade_of(mapping_, i, k++);
        put_pair({mapping_.source.nodes()[at(i)], name, predicate}, reason,
                 to_text(rounded_score(score)), text("rank=", k));
      }
    }
    for (const MatchDecision& decision : mapping_.exclusions) put_pair(decision, kReviewed, "", "");

    // An empty curie_map is invalid. Avoid double quotes, or spreadsheets would quote the line.
    if (bases_.empty()) bases_.emplace(semantic::kBuiltIn.back());
    std::string head = "#curie_map:\n";
    for (const auto& [prefix, base] : bases_)
      head += text("#  ", yaml_quoted(prefix), ": ", yaml_quoted(base), '\n');
    return text(head, "#license: ", kSssomBase,
                "license/unspecified\n#mapping_set_id: ", kSssomBase, "mappings/",
                hex_digits(checksum_of(rows_)), "\n#mapping_tool: SpiralTorch\n", rows_);
  }

 private:
  static std::vector<Curie> ids_of(const Hierarchy& hierarchy, const char* side, bool uses_paths) {
    if (uses_paths) return semantic::curies_of(hierarchy, side);
    std::vector<Curie> out;
    for (const std::string& name : hierarchy.nodes()) out.push_back(semantic::curie_of(name, side));
    return out;
  }

  static std::string yaml_quoted(std::string_view given) {
    std::string out = "'";
    for (const char c : given) out.append(c == '\'' ? 2 : 1, c);
    return out + '\'';
  }

  std::string id_of(const std::string& name, const Hierarchy& side, const std::vector<Curie>& all) {
    if (name.empty()) return semantic::kNoTerm;
    const Curie& curie = all[at(side.index(name))];
    bases_.emplace(curie.prefix, curie.base);
    return curie.id();
  }

  void put_pair(const MatchDecision& d, const std::string& reason, const std::string& score,
                const std::string& rank) {
    const char* method = d.predicate == semantic::kExactMatch ? "semapv:LexicalMatching"
                                                              : "semapv:CompositeMatching";
    const bool is_negated = d.rejected && !d.source.empty() && !d.target.empty();
    put_cells({id_of(d.source, mapping_.source, sources_),
               std::string(label_or_none(mapping_.source, d.source)),
               d.predicate.empty() ? semantic::kExactMatch : d.predicate,
               id_of(d.target, mapping_.target, targets_),
               std::string(label_or_none(mapping_.target, d.target)),
               reason == kReviewed ? "semapv:ManualMappingCuration" : method, score},
              is_negated ? "Not" : "", reason, rank);
  }

  // Writes a row. SSSOM has no rank column, so ranks go into its column for other keys and values.
  void put_cells(std::vector<std::string> cells, const std::string& modifier,
                 const std::string& reason, const std::string& rank) {
    if (has_tiers_) cells.insert(cells.begin() + 3, modifier);
    if (is_ranked_) cells.push_back(rank);
    if (has_tiers_) cells.push_back(reason);
    io::put_row(rows_, {cells.begin(), cells.end()}, {.delimiter = '\t', .put_text = put_tsv_text});
  }

  const HierarchyMapping& mapping_;
  std::vector<Curie> sources_, targets_;
  bool has_tiers_, is_ranked_;
  std::map<std::string, std::string> bases_;  // by prefix
  std::string rows_;
};

}  // namespace

std::string HierarchyMapping::format_of(const std::string& path,
                                        const std::optional<std::string>& format) {
  check_unpacked_name("write", path);
  const std::string lower = small_letters(path);
  std::string chosen =
      format.value_or(lower.ends_with(".sssom.tsv") ? "sssom" : lower.substr(lower.rfind('.') + 1));
  if (chosen == "csv" || chosen == "tsv" || chosen == "sssom" || format == "sssom-names")
    return chosen;
  fail(Errc::invalid_value, "write",
       format ? text("format: got '", shown(*format),
                     "', expected 'csv', 'tsv', 'sssom' or 'sssom-names'")
              : text("cannot tell the format of '", shown(path),
                     "': use the extension .csv, .tsv or .sssom.tsv"));
}

ResultTable HierarchyMapping::table() const {
  using enum ResultTable::Type;
  check_lengths(*this);
  ResultTable out{{{"source"},
                   {"source_label"},
                   {"target"},
                   {"target_label"},
                   {"rank", integer},
                   {"score", number}},
                  std::bind_front(visit_pairs, *this)};
  if (has_tiers(*this)) out.columns.insert(out.columns.end(), {{"tier"}, {"reason"}});
  return out;
}

std::string HierarchyMapping::tier(std::string_view node) const {
  const std::string predicate = first_grade(*this, node).predicate;
  return predicate.empty() ? "" : semantic::tier_name(semantic::tier_of(predicate));
}

std::string HierarchyMapping::reason(std::string_view node) const {
  return first_grade(*this, node).reason;
}

std::string HierarchyMapping::write_text(const std::string& format, bool guard_formulas) const {
  check_lengths(*this);
  if (!additions.empty()) {
    warn_data(text("write: the file leaves out what was added to the reviewed one: ",
                   shown_names({additions.begin(), additions.end()}),
                   ". Keep that file, or copy them"));
  }
  if (format_of("", format).starts_with("sssom"))
    return SssomWriter(*this, format == "sssom").file();
  if (format == "csv") return io::csv_text(table(), {',', guard_formulas, put_csv_text});
  const auto breaks_tsv = [](const std::string& name) {
    return name.find_first_of("\t\r\n") != name.npos;
  };
  require(std::ranges::none_of(source.nodes(), breaks_tsv) &&
              std::ranges::none_of(target.nodes(), breaks_tsv),
          Errc::invalid_value, "write",
          "a node's name has a tab or a line break: write CSV instead");
  return io::csv_text(table(), {'\t', guard_formulas, put_tsv_text});
}

void HierarchyMapping::write(const std::string& path, const std::optional<std::string>& format,
                             bool guard_formulas) const {
  const std::string content = write_text(format_of(path, format), guard_formulas);
  write_file("write", path, std::array{std::as_bytes(std::span(content))});
}

}  // namespace spiraltorch
