#include <algorithm>
#include <array>
#include <map>
#include <unordered_map>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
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

// SSSOM names nodes by compact URIs. OBO ids and IRIs keep their meaning; other names get a prefix
// for their side.
class Curies {
 public:
  explicit Curies(std::string side) : side_(std::move(side)) {}

  std::string operator()(const std::string& name) {
    const std::size_t colon = name.find(':'), last = name.find_last_of("#/");
    if (name.find("://") != name.npos && name.find(' ') == name.npos &&
        is_word(name.substr(last + 1))) {
      const std::string base = name.substr(0, last + 1);
      return compact(text(side_, '_', hex_digits(checksum_of(base), 6)), base,
                     name.substr(last + 1));
    }
    const std::string prefix = name.substr(0, colon), local = name.substr(colon + 1);
    if (colon != name.npos && is_word(prefix) && prefix[0] >= 'A' && prefix[0] <= 'Z' &&
        !local.empty() && local.find_first_not_of("0123456789") == local.npos) {
      return compact(prefix, text("http://purl.obolibrary.org/obo/", prefix, '_'), local);
    }
    std::string escaped;
    for (const char c : name) {
      escaped +=
          is_plain(c) ? std::string(1, c) : '%' + hex_digits(static_cast<unsigned char>(c), 2);
    }
    return compact(side_, text(kSssomBase, "unknown_prefix/", side_, '/'), escaped);
  }

  std::map<std::string, std::string> bases{};  // by prefix

 private:
  static bool is_plain(char c) {
    return (small_letter(c) >= 'a' && small_letter(c) <= 'z') || (c >= '0' && c <= '9') ||
           c == '_' || c == '-' || c == '.';
  }
  static bool is_word(std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, is_plain);
  }
  std::string compact(const std::string& prefix, const std::string& base,
                      const std::string& local) {
    bases.emplace(prefix, base);
    return prefix + ':' + local;
  }
  std::string side_;
};

void put_row(std::string& out, std::initializer_list<std::string> cells, char delimiter,
             bool guard) {
  for (const std::string& given : cells) {
    std::string cell = guard ? io::without_formula(io::without_inner_formulas(given)) : given;
    if (delimiter == '\t') {  // few readers of TSV allow these, even in quotes
      std::ranges::replace_if(cell, [](char c) { return c == '\t' || c == '\r' || c == '\n'; }, ' ');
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
  Curies subjects("source"), objects("target");
  const std::vector<std::int32_t> parents = semantic::first_parents(mapping.source);
  std::string rows;
  put_row(rows,
          {"subject_id", "subject_label", "predicate_id", "object_id", "object_label",
           "mapping_justification", "similarity_score"},
          '\t', false);
  for (std::int32_t i = 0; i < mapping.source.size(); ++i) {
    for (const auto& [name, score] : mapping.matches[at(i)]) {
      const bool is_broader =
          parents[at(i)] >= 0 && mapping.matches[at(parents[at(i)])].at(0).first == name;
      put_row(
          rows,
          {subjects(mapping.source.nodes()[at(i)]), mapping.source.label(i),
           is_broader ? "skos:broadMatch" : "skos:closeMatch", objects(name),
           mapping.target.label(mapping.target.index(name)),
           mapping.confirmed[at(i)] ? "semapv:ManualMappingCuration" : "semapv:CompositeMatching",
           score_text(score)},
          '\t', guard);
    }
  }
  subjects.bases.merge(objects.bases);
  std::string head = "#curie_map:\n";
  for (const auto& [prefix, base] : subjects.bases) {
    head += text("#  ", Json(prefix).dump(), ": ", Json(base).dump(), '\n');
  }
  return text(head, "#license: ", kSssomBase, "license/unspecified\n#mapping_set_id: ", kSssomBase,
              "mappings/", hex_digits(checksum_of(rows)), "\n#mapping_tool: SpiralTorch\n", rows);
}

// Turns the compact URIs that `write` gives back into names, and leaves other texts as they are.
class NameLookup {
 public:
  NameLookup(const Hierarchy& hierarchy, const char* side, bool is_sssom) {
    Curies curie(side);
    for (const std::string& name : hierarchy.nodes()) {
      if (is_sssom) names_.emplace(curie(name), name);
    }
  }
  std::string operator()(const std::string& cell) const {
    const auto found = names_.find(cell);
    return found == names_.end() ? cell : found->second;
  }

 private:
  std::unordered_map<std::string, std::string> names_;
};

}  // namespace

std::string HierarchyMapping::format_of(const std::string& path,
                                        const std::optional<std::string>& format) {
  const std::string lower = small_letters(path);
  const std::string chosen =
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
  const auto breaks_tsv = [](const std::string& name) { return name.find_first_of("\t\r\n") != name.npos; };
  require(delimiter == ',' || !(std::ranges::any_of(source.nodes(), breaks_tsv) || std::ranges::any_of(target.nodes(), breaks_tsv)),
          Errc::invalid_value, "write", "a node's name has a tab or a line break: write CSV instead");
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
  const NameLookup subject(source, "source", is_sssom), object(target, "target", is_sssom);
  NodePairs out;
  while (table->next()) {
    const std::string first(io::stripped(table->text(from))), second(io::stripped(table->text(to)));
    const bool is_rejected = is_sssom && table->text(column("predicate_modifier")) == "Not";
    if (second.empty() || second == "sssom:NoTermFound" || is_rejected) continue;
    out.emplace_back(subject(first), object(second));
  }
  return out;
}

}  // namespace spiraltorch
