#include <algorithm>
#include <array>
#include <map>
#include <unordered_map>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "io/csv_quoting.hpp"
#include "io/table_head.hpp"
#include "semantic/tree_space.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"

// Mappings as plain tables, and as SSSOM 1.0 (Matentzoglu et al. 2022).
namespace spiraltorch {
namespace {

constexpr const char* kSssomBase = "https://w3id.org/sssom/";
// The prefixes that SSSOM reserves for vocabularies with classes, and their bases.
using BuiltIn = std::pair<const char*, std::string_view>;
constexpr std::array<BuiltIn, 4> kBuiltIn{{{"owl", "http://www.w3.org/2002/07/owl#"},
                                           {"rdf", "http://www.w3.org/1999/02/22-rdf-syntax-ns#"},
                                           {"rdfs", "http://www.w3.org/2000/01/rdf-schema#"},
                                           {"skos", "http://www.w3.org/2004/02/skos/core#"}}};

bool is_plain(char c) {
  return (small_letter(c) >= 'a' && small_letter(c) <= 'z') || read::is_digit(c) || c == '_' ||
         c == '-' || c == '.';
}

// Percent-encodes all but plain characters and those in `allowed`.
std::string escaped(std::string_view text, std::string_view allowed = {}) {
  std::string out;
  for (const char c : text) {
    const bool stays = is_plain(c) || allowed.find(c) != allowed.npos;
    out += stays ? std::string(1, c) : '%' + hex_digits(static_cast<unsigned char>(c), 2);
  }
  return out;
}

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
    const std::string uri = escaped(name, "%~:/?#@!$&'()*+,;=");  // RFC 3987, section 3.1
    const std::string base = uri.substr(0, uri.find_last_of("#/", uri.size() - 2) + 1);
    const auto known = std::ranges::find(kBuiltIn, base, &BuiltIn::second);
    return {known != kBuiltIn.end() ? known->first : "ns" + hex_digits(checksum_of(base), 10), base,
            uri.substr(base.size())};
  }
  const std::string prefix = name.substr(0, colon), local = name.substr(colon + 1);
  if (colon != name.npos && name[0] >= 'A' && name[0] <= 'Z' && read::is_digit(name.back()) &&
      std::ranges::all_of(prefix + local, is_plain)) {
    return {prefix, text("http://purl.obolibrary.org/obo/", prefix, '_'), local};
  }
  return {side, text(kSssomBase, "unknown_prefix/", side, '/'), escaped(name)};
}

void put_row(std::string& out, std::initializer_list<std::string> cells, char delimiter,
             bool guard) {
  for (const std::string& given : cells) {
    std::string cell = guard ? io::without_formula(io::without_inner_formulas(given)) : given;
    if (delimiter == '\t') {  // few readers of TSV allow these, even in quotes
      std::ranges::replace_if(
          cell, [](char c) { return c == '\t' || c == '\r' || c == '\n'; }, ' ');
    }
    if (cell.find_first_of(delimiter == ',' ? ",;\t\"\r\n#" : "\"#") == cell.npos) {
      out += cell;
    } else {
      io::put_quoted(out, cell);
    }
    out += delimiter;
  }
  out.back() = '\n';
}

std::string score_text(double score) { return to_text(std::round(score * 1e6) / 1e6); }

std::string sssom_text(const HierarchyMapping& mapping, bool guard) {
  const Hierarchy &source = mapping.source, &target = mapping.target;
  const std::vector<std::int32_t> parents = semantic::first_parents(source);
  std::map<std::string, std::string> bases;  // by prefix
  std::string rows;
  put_row(rows,
          {"subject_id", "subject_label", "predicate_id", "object_id", "object_label",
           "mapping_justification", "similarity_score"},
          '\t', false);
  for (std::int32_t i = 0; i < source.size(); ++i) {
    const RankedNodes& above =
        parents[at(i)] < 0 ? RankedNodes() : mapping.matches[at(parents[at(i)])];
    for (const auto& [name, score] : mapping.matches[at(i)]) {
      const std::int32_t j = target.index(name);
      const bool is_broader =
          !above.empty() && above[0].first == name &&
          small_letters(short_label(source, i)) != small_letters(short_label(target, j));
      const Curie subject = curie_of(source.nodes()[at(i)], "source"),
                  object = curie_of(name, "target");
      bases.insert({{subject.prefix, subject.base}, {object.prefix, object.base}});
      put_row(
          rows,
          {subject.id(), source.label(i), is_broader ? "skos:broadMatch" : "skos:closeMatch",
           object.id(), target.label(j),
           mapping.confirmed[at(i)] ? "semapv:ManualMappingCuration" : "semapv:CompositeMatching",
           score_text(score)},
          '\t', guard);
    }
  }
  std::string head = "#curie_map:\n";
  for (const auto& [prefix, base] : bases) {
    head += text("#  ", Json(prefix).dump(), ": ", Json(base).dump(), '\n');
  }
  return text(head, "#license: ", kSssomBase, "license/unspecified\n#mapping_set_id: ", kSssomBase,
              "mappings/", hex_digits(checksum_of(rows)), "\n#mapping_tool: SpiralTorch\n", rows);
}

// Replaces the compact URIs that `write` gives by names, and leaves other texts as they are.
void resolve_curies(NodePairs& pairs, std::string NodePairs::value_type::*member,
                    const Hierarchy& hierarchy, const char* side) {
  std::unordered_map<std::string, std::string> names;
  for (const std::string& name : hierarchy.nodes()) names.emplace(curie_of(name, side).id(), name);
  for (auto& pair : pairs) {
    if (const auto found = names.find(pair.*member); found != names.end())
      pair.*member = found->second;
  }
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

std::string HierarchyMapping::write_text(const std::string& format, bool guard_formulas) const {
  require(std::ssize(matches) == source.size() && confirmed.size() == matches.size(),
          Errc::length_mismatch, "write",
          "matches and confirmed need one entry for each node of the source");
  if (format_of("", format) == "sssom") return sssom_text(*this, guard_formulas);
  const char delimiter = format == "csv" ? ',' : '\t';
  const auto breaks_tsv = [](const std::string& name) {
    return name.find_first_of("\t\r\n") != name.npos;
  };
  require(delimiter == ',' || !(std::ranges::any_of(source.nodes(), breaks_tsv) ||
                                std::ranges::any_of(target.nodes(), breaks_tsv)),
          Errc::invalid_value, "write",
          "a node's name has a tab or a line break: write CSV instead");
  std::string out;
  put_row(out, {"source", "source_label", "target", "target_label", "rank", "score"}, delimiter,
          false);
  for (std::int32_t i = 0; i < source.size(); ++i) {
    std::int64_t rank = 0;
    for (const auto& [name, score] : matches[at(i)]) {
      put_row(out,
              {source.nodes()[at(i)], source.label(i), name, target.label(target.index(name)),
               text(++rank), score_text(score)},
              delimiter, guard_formulas);
    }
  }
  return out;
}

void HierarchyMapping::write(const std::string& path, const std::optional<std::string>& format,
                             bool guard_formulas) const {
  const std::string content = write_text(format_of(path, format), guard_formulas);
  write_file("write", path, std::array{std::as_bytes(std::span(content))});
}

NodePairs HierarchyMapping::read_pairs(const std::string& path, const Hierarchy& source,
                                       const Hierarchy& target) {
  const auto table = io::open_table("match", path, {.format = "csv"});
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
  NodePairs out;
  while (table->next()) {
    const std::string first(io::stripped(table->text(from))), second(io::stripped(table->text(to)));
    const bool is_rejected = is_sssom && table->text(column("predicate_modifier")) == "Not";
    if (second.empty() || second == "sssom:NoTermFound" || is_rejected) continue;
    out.emplace_back(first, second);
  }
  if (is_sssom) {
    resolve_curies(out, &NodePairs::value_type::first, source, "source");
    resolve_curies(out, &NodePairs::value_type::second, target, "target");
  }
  return out;
}

}  // namespace spiraltorch
