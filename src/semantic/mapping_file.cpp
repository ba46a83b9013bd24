#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <unordered_map>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/csv.hpp"
#include "io/formats.hpp"
#include "io/graph/formats.hpp"
#include "io/number.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "semantic/tree_space.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"

// Mappings as plain tables, and as SSSOM 1.0 (Matentzoglu et al. 2022).
namespace spiraltorch {
namespace {

constexpr const char* kSssomBase = "https://w3id.org/sssom/";
constexpr const char* kUriSigns = "%~:/?#@!$&'()*+,;=";  // RFC 3987, section 3.1
constexpr const char* kNoTerm = "sssom:NoTermFound";
// The prefixes that SSSOM reserves for vocabularies with classes, and their bases.
using BuiltIn = std::pair<const char*, std::string_view>;
constexpr std::array<BuiltIn, 4> kBuiltIn{{{"owl", "http://www.w3.org/2002/07/owl#"},
                                           {"rdf", "http://www.w3.org/1999/02/22-rdf-syntax-ns#"},
                                           {"rdfs", "http://www.w3.org/2000/01/rdf-schema#"},
                                           {"skos", "http://www.w3.org/2004/02/skos/core#"}}};

using write::percent_encoded;

// SSSOM names nodes by compact URIs: `prefix:local` stands for `base` followed by `local`.
struct Curie {
  std::string prefix, base, local;
  [[nodiscard]] std::string id() const { return prefix + ':' + local; }
};

// OBO ids and IRIs keep their meaning, and a base has the same prefix on both sides. Other names
// get their side as the prefix.
Curie curie_of(const std::string& name, const char* side) {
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
  return {side, text(kSssomBase, "unknown_prefix/", side, '/'), percent_encoded(name)};
}

void put_csv_text(std::string& out, std::string_view cell) {
  if (cell.find_first_of(",;\t\"\r\n#") != cell.npos) return io::put_quoted(out, cell);
  out += cell;
}

// Few readers of TSV allow tabs and line breaks, even in quotes.
void put_tsv_text(std::string& out, std::string_view given) {
  std::string cell(given);
  std::ranges::replace_if(
      cell, [](char c) { return c == '\t' || c == '\r' || c == '\n'; }, ' ');
  if (cell.find_first_of("\"#") != cell.npos) return io::put_quoted(out, cell);
  out += cell;
}

double rounded_score(double score) { return std::round(score * 1e6) / 1e6; }

void check_lengths(const HierarchyMapping& mapping) {
  require(std::ssize(mapping.matches) == mapping.source.size() &&
              mapping.confirmed.size() == mapping.matches.size(),
          Errc::length_mismatch, "write",
          "matches and confirmed need one entry for each node of the source");
}

void visit_pairs(const HierarchyMapping& mapping, const ResultTable::Visitor& visit) {
  const Hierarchy &source = mapping.source, &target = mapping.target;
  const ResultTable::Cell none;
  std::vector<bool> is_matched(at(target.size()));
  for (std::int32_t i = 0; i < source.size(); ++i) {
    const std::string &node = source.nodes()[at(i)], &label = source.label(i);
    if (mapping.equivalent && mapping.matches[at(i)].empty())
      visit({node, label, none, none, none, none});
    std::int64_t rank = 0;
    for (const auto& [name, score] : mapping.matches[at(i)]) {
      is_matched[at(target.index(name))] = true;
      visit({node, label, name, target.label(target.index(name)), ++rank, rounded_score(score)});
    }
  }
  for (std::int32_t j = 0; mapping.equivalent && j < target.size(); ++j) {
    if (!is_matched[at(j)]) visit({none, none, target.nodes()[at(j)], target.label(j), none, none});
  }
}

std::string sssom_text(const HierarchyMapping& mapping, bool guard) {
  check_lengths(mapping);
  const Hierarchy &source = mapping.source, &target = mapping.target;
  const std::vector<std::int32_t> parents = semantic::first_parents(source);
  std::map<std::string, std::string> bases;  // by prefix
  std::string rows;
  std::vector<std::string> cells{"subject_id",      "subject_label", "predicate_id",
                                 "object_id",       "object_label",  "mapping_justification",
                                 "similarity_score"};
  // SSSOM has no column for ranks, but one for further keys and values.
  const bool is_ranked = std::ranges::any_of(mapping.matches, [](auto& m) { return m.size() > 1; });
  if (is_ranked) cells.emplace_back("other");
  io::put_row(rows, {cells.begin(), cells.end()}, {'\t', false, put_tsv_text});
  for (std::int32_t i = 0; i < source.size(); ++i) {
    const RankedNodes& above =
        parents[at(i)] < 0 ? RankedNodes() : mapping.matches[at(parents[at(i)])];
    std::int64_t rank = 0;
    for (const auto& [name, score] : mapping.matches[at(i)]) {
      const std::int32_t j = target.index(name);
      const bool is_broader =
          !above.empty() && above[0].first == name &&
          small_letters(short_label(source, i)) != small_letters(short_label(target, j));
      const Curie subject = curie_of(source.nodes()[at(i)], "source"),
                  object = curie_of(name, "target");
      bases.insert({{subject.prefix, subject.base}, {object.prefix, object.base}});
      const bool is_confirmed = ++rank == 1 && mapping.confirmed[at(i)];
      cells = {subject.id(),
               source.label(i),
               mapping.equivalent ? "skos:exactMatch"
               : is_broader       ? "skos:broadMatch"
                                  : "skos:closeMatch",
               object.id(),
               target.label(j),
               is_confirmed ? "semapv:ManualMappingCuration" : "semapv:CompositeMatching",
               to_text(rounded_score(score))};
      if (is_ranked) cells.push_back(text("rank=", rank));
      io::put_row(rows, {cells.begin(), cells.end()}, {'\t', guard, put_tsv_text});
    }
  }
  std::string head = "#curie_map:\n";
  for (const auto& [prefix, base] : bases) {
    head += text("#  ", Json(prefix).dump(), ": ", Json(base).dump(), '\n');
  }
  return text(head, "#license: ", kSssomBase, "license/unspecified\n#mapping_set_id: ", kSssomBase,
              "mappings/", hex_digits(checksum_of(rows)), "\n#mapping_tool: SpiralTorch\n", rows);
}

using Prefixes = std::map<std::string, std::string>;  // with their bases

// The built-in ones, and the `curie_map` of the YAML in a file's first comments. The other
// comments may be free text, so only their line breaks reach the parser.
Prefixes read_prefixes(const std::string& path, std::string_view content) {
  std::string yaml;
  std::size_t indent = yaml.npos;  // of the key, while its block lasts
  if (content.starts_with("\xEF\xBB\xBF")) content.remove_prefix(3);
  while (content.starts_with('#')) {
    const std::string_view line = content.substr(0, content.find('\n'));
    const std::string_view body = line.substr(1, line.find_last_not_of("\t\r"));
    const bool is_key = body.substr(0, body.find(':')).find("curie_map") != body.npos;
    if (const std::size_t depth = body.find_first_not_of(' '); depth <= indent)
      indent = is_key && body.find(':') != body.npos ? depth : yaml.npos;
    yaml.append(indent == yaml.npos ? "" : body) += '\n';
    content.remove_prefix(std::min(line.size() + 1, content.size()));
  }
  Prefixes out(kBuiltIn.begin(), kBuiltIn.end());
  if (yaml.find("curie_map") == yaml.npos) return out;
  try {
    const Json metadata = Json::parse(io::yaml_as_json("match", path, yaml));
    const Json* map = metadata.find("curie_map");
    if (map != nullptr && !map->is_null()) out.merge(map->get<Prefixes>());
  } catch (const JsonError&) {
    throw FormatError("match",
                      text("the curie_map of '", path, "' must give an IRI for each prefix"));
  }
  return out;
}

std::string expanded(const Prefixes& prefixes, const std::string& curie) {
  const std::size_t colon = curie.find(':');
  const auto found = colon == curie.npos ? prefixes.end() : prefixes.find(curie.substr(0, colon));
  return found == prefixes.end() ? curie : found->second + curie.substr(colon + 1);
}

// One spelling of an IRI, however it is percent-encoded.
std::string comparable(std::string_view iri) {
  std::string out = percent_encoded(iri, kUriSigns);
  for (std::size_t i = out.find('%'); i != out.npos; i = out.find('%', i + 1))
    out.replace(i + 1, 2, small_letters(out.substr(i + 1, 2)));
  return out;
}

// Replaces compact URIs by the names of the nodes with their IRIs, and leaves other texts as they
// are. Without a declared prefix, it is the one that `write` gives.
void resolve_curies(NodePairs& pairs, std::string NodePairs::value_type::*member,
                    const Hierarchy& hierarchy, const char* side, const Prefixes& prefixes) {
  std::unordered_map<std::string, std::string> by_curie, by_iri;
  for (const std::string& name : hierarchy.nodes()) {
    const Curie curie = curie_of(name, side);
    const auto declared = prefixes.find(curie.prefix);
    if (declared == prefixes.end() || declared->second == curie.base)
      by_curie.emplace(curie.id(), name);
    by_iri.emplace(comparable(curie.base + curie.local), name);
  }
  for (auto& pair : pairs) {
    std::string& name = pair.*member;
    const std::string iri = expanded(prefixes, name);
    if (const auto own = by_curie.find(name); own != by_curie.end()) {
      name = own->second;
    } else if (const auto found = by_iri.find(comparable(iri)); found != by_iri.end()) {
      name = found->second;
    } else if (hierarchy.contains(iri)) {
      name = iri;  // of a replaced term
    }
  }
}

// 0 if the object is the same as the subject, 1 if it is close, 2 if it is broader.
std::optional<double> looseness(const Prefixes& prefixes, const std::string& predicate) {
  constexpr std::array kPredicates{
      "skos:exactMatch owl:equivalentClass owl:equivalentProperty owl:sameAs", "skos:closeMatch",
      "skos:broadMatch rdfs:subClassOf"};
  const std::string curie = curie_of(expanded(prefixes, predicate), "").id();
  const auto found =
      std::ranges::find_if(kPredicates, [&](auto list) { return io::is_listed(list, curie); });
  if (found == kPredicates.end()) return {};
  return static_cast<double>(found - kPredicates.begin());
}

// A row of a mapping file. Of those of one source node, the ones with the least `order` count.
struct MappingRow {
  std::string source, target;
  std::array<double, 5> order;
};

NodePairs best_pairs(const std::vector<MappingRow>& rows) {
  std::unordered_map<std::string_view, decltype(MappingRow::order)> least;
  for (const MappingRow& row : rows) {
    auto& order = least.try_emplace(row.source, row.order).first->second;
    order = std::min(order, row.order);
  }
  NodePairs out;
  for (const auto& [source, target, order] : rows) {
    if (order == least[source] && !source.empty() && !target.empty())
      out.emplace_back(source, target);
  }
  return out;
}

}  // namespace

std::string HierarchyMapping::format_of(const std::string& path,
                                        const std::optional<std::string>& format) {
  const std::string lower = small_letters(path);
  std::string chosen =
      format.value_or(lower.ends_with(".sssom.tsv") ? "sssom" : lower.substr(lower.rfind('.') + 1));
  if (chosen == "csv" || chosen == "tsv" || chosen == "sssom") return chosen;
  fail(Errc::invalid_value, "write",
       format ? text("format: got '", shown(*format), "', expected 'csv', 'tsv' or 'sssom'")
              : text("cannot tell the format of '", shown(path),
                     "': use the extension .csv, .tsv or .sssom.tsv"));
}

ResultTable HierarchyMapping::table() const {
  using enum ResultTable::Type;
  check_lengths(*this);
  return {{{"source"},
           {"source_label"},
           {"target"},
           {"target_label"},
           {"rank", integer},
           {"score", number}},
          std::bind_front(visit_pairs, *this)};
}

std::string HierarchyMapping::write_text(const std::string& format, bool guard_formulas) const {
  if (format_of("", format) == "sssom") return sssom_text(*this, guard_formulas);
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

NodePairs HierarchyMapping::read_pairs(const std::string& path, const Hierarchy& source,
                                       const Hierarchy& target) {
  const std::string content = io::all_bytes(*io::open_bytes("match", path));
  const auto table = io::open_table("match", std::string(io::without_packing(path)),
                                    std::make_unique<io::TextBytes>(content), {.format = "csv"});
  std::vector<std::string> titles;
  if (table->next()) {
    for (std::size_t i = 0; i < table->size(); ++i)
      titles.push_back(small_letters(io::stripped(table->text(i))));
  }
  const auto column = [&](const char* title) {
    return at(std::ranges::find(titles, title) - titles.begin());
  };
  const bool is_sssom = column("subject_id") < titles.size();
  const std::size_t from = column(is_sssom ? "subject_id" : "source"),
                    to = column(is_sssom ? "object_id" : "target");
  if (std::max(from, to) == titles.size()) {
    throw FormatError(
        "match",
        text("'", path, "' needs the columns source and target, or subject_id and object_id"));
  }
  const auto cell = [&](std::size_t i) {
    return std::string(i < titles.size() ? io::stripped(table->text(i)) : "");
  };
  // Another text, such as "NA" or the rank "species", ties with the best rank or score.
  const auto number = [](const std::string& given, double if_empty = 1) {
    const std::optional<double> value = given.empty() ? if_empty : io::number_of(given);
    return value && std::isfinite(*value) ? *value : 1.0;
  };
  const Prefixes prefixes = is_sssom ? read_prefixes(path, content) : Prefixes();
  std::vector<MappingRow> rows;
  std::map<std::string, std::int64_t> ignored;  // rows by predicate
  while (table->next()) {
    MappingRow row{cell(from), cell(to), {number(cell(column("rank")), 0)}};
    if (is_sssom) {
      const std::string predicate = cell(column("predicate_id")), other = cell(column("other"));
      if (row.source == kNoTerm || row.target == kNoTerm || row.target.empty() ||
          small_letters(cell(column("predicate_modifier"))) == "not")
        continue;
      const auto loose = predicate.empty() ? 0.0 : looseness(prefixes, predicate);
      if (!loose) {
        ++ignored[predicate];
        continue;
      }
      if (other.starts_with("rank=")) row.order[0] = number(other.substr(5, other.find('|') - 5));
      row.order = {row.order[0], std::min(*loose, 1.0), -number(cell(column("similarity_score"))),
                   *loose, -number(cell(column("confidence")))};
    }
    rows.push_back(std::move(row));
  }
  for (const auto& [predicate, count] : ignored) {
    warn(text("match: left out ", count, " rows with the predicate '", shown(predicate),
              "'; only exact, close and broad matches confirm a pair"));
  }
  NodePairs out = best_pairs(rows);
  if (is_sssom) {
    resolve_curies(out, &NodePairs::value_type::first, source, "source", prefixes);
    resolve_curies(out, &NodePairs::value_type::second, target, "target", prefixes);
  }
  return out;
}

}  // namespace spiraltorch
