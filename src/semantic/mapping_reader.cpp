#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/strings.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/formats.hpp"
#include "io/graph/formats.hpp"
#include "io/number.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "io/word_list.hpp"
#include "semantic/decisions.hpp"
#include "semantic/sssom.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

// Reads a reviewer's decisions from a mapping's table or SSSOM file.
namespace spiraltorch {
namespace semantic {
namespace {

using Prefixes = std::map<std::string, std::string>;  // maps a prefix to its base IRI

// The columns that `HierarchyMapping::write` produces.
constexpr std::string_view kOwnColumns =
    "source source_label target target_label rank score tier subject_id subject_label predicate_id "
    "predicate_modifier object_id object_label mapping_justification similarity_score other";
constexpr auto kReasons = std::to_array<std::string_view>(
    {"reviewed", "closest", "same label", "same synonym", "related synonym", "ambiguous name",
     "similar names", "name in another language"});

// The YAML of the `curie_map` in a file's first comments. The other comments may be free text, so
// only their line breaks are kept.
std::string embedded_metadata(std::string_view content) {
  std::string yaml;
  std::size_t indent = yaml.npos;  // the key's indentation, while inside its block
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
  return yaml;
}

// The `curie_map` in an SSSOM file's comments, or else in the .yml file beside it.
Prefixes read_prefixes(std::string path, std::string_view content) {
  std::string yaml = embedded_metadata(content);
  if (yaml.find("curie_map") == yaml.npos) {
    path = std::string(io::without_packing(path));
    path = path.substr(0, path.rfind('.')) + ".yml";
    if (!io::is_regular(path)) return {};
    yaml = io::all_bytes(*io::open_bytes("match", path));
  }
  try {
    const Json metadata = Json::parse(io::yaml_as_json("match", path, yaml));
    const Json* map = metadata.find("curie_map");
    return map == nullptr || map->is_null() ? Prefixes() : map->get<Prefixes>();
  } catch (const JsonError&) {
    throw FormatError("match",
                      text("the curie_map of '", path, "' must give an IRI for each prefix"));
  }
}

// The keys of an SSSOM file's metadata whose values `write` did not choose.
std::set<std::string> added_metadata(std::string_view content) {
  std::set<std::string> out;
  if (content.starts_with("\xEF\xBB\xBF")) content.remove_prefix(3);
  while (content.starts_with('#')) {
    const std::string_view line = content.substr(0, content.find('\n'));
    const std::string_view key = strip(line.substr(0, line.find(':')), "# \t\r");
    const bool is_ours =
        io::is_listed("curie_map mapping_tool", key) || line.find(kSssomBase) != line.npos;
    if (!is_ours && !key.empty() && !line.starts_with("#  ")) out.emplace(key);
    content.remove_prefix(std::min(line.size() + 1, content.size()));
  }
  return out;
}

std::string expanded(const Prefixes& prefixes, const std::string& curie) {
  const std::size_t colon = curie.find(':');
  const auto found = colon == curie.npos ? prefixes.end() : prefixes.find(curie.substr(0, colon));
  return found == prefixes.end() ? curie : found->second + curie.substr(colon + 1);
}

// Normalises an IRI's percent-encoding, so that IRIs can be compared.
std::string comparable(std::string_view iri) {
  std::string out = write::percent_encoded(iri, kUriSigns);
  for (std::size_t i = out.find('%'); i != out.npos; i = out.find('%', i + 1))
    out.replace(i + 1, 2, small_letters(out.substr(i + 1, 2)));
  return out;
}

/// Resolves the identifiers in a mapping file to the nodes of one hierarchy.
class NodeFinder {
 public:
  /// `prefixes` is null for a plain table, which has no compact URIs.
  NodeFinder(const Hierarchy& hierarchy, const char* side, const Prefixes* prefixes)
      : hierarchy_(hierarchy), prefixes_(prefixes), side_(side) {
    if (prefixes == nullptr) return;
    // Without a declared prefix, a node's compact URI is the one that `write` gives.
    const auto add = [&](const Curie& curie, const std::string& name) {
      const auto declared = prefixes->find(curie.prefix);
      if (declared == prefixes->end() || declared->second == curie.base)
        by_curie_.emplace(curie.id(), name);
      by_iri_.emplace(comparable(curie.base + curie.local), name);
    };
    const std::vector<Curie> curies = semantic::curies_of(hierarchy, side);
    for (std::size_t i = 0; i < curies.size(); ++i) add(curies[i], hierarchy.nodes()[i]);
    // Files of earlier releases name a node without an id by its name, not by its path.
    for (const std::string& name : hierarchy.nodes()) add(curie_of(name, side), name);
  }

  /// Returns the node name that a cell refers to, or the cell unchanged if there is none.
  [[nodiscard]] std::string name_of(const std::string& cell) const {
    if (cell.empty()) return cell;
    if (const auto own = by_curie_.find(cell); own != by_curie_.end()) return own->second;
    std::string iri = prefixes_ == nullptr ? cell : expanded(*prefixes_, cell);
    if (const auto own = by_iri_.find(comparable(iri)); own != by_iri_.end()) return own->second;
    if (hierarchy_.contains(iri)) return iri;  // includes the IRI of a replaced term

    // A node without an id is named by its path, which changes when an ancestor does.
    const std::string base = own_base(side_);
    const auto moved = by_iri_.find(comparable(base + iri.substr(iri.rfind('/') + 1)));
    if (iri.starts_with(base) && moved != by_iri_.end()) {
      if (!std::exchange(has_warned_, true))
        warn_data(
            text("match: paths such as '", shown(cell), "' have changed; they are read by name"));
      return moved->second;
    }

    // pandas writes 3 as 3.0 in a column with missing values; `guard_formulas` prefixes a '.
    const std::size_t first = cell.starts_with('\'') ? 1 : 0;
    const std::size_t zero = cell.ends_with(".0") && io::number_of(cell) ? 2 : 0;
    const std::string plain = cell.substr(first, cell.size() - first - zero);
    return hierarchy_.contains(plain) ? plain : cell;
  }
  [[nodiscard]] bool knows(const std::string& cell) const {
    return cell.empty() || hierarchy_.contains(name_of(cell));
  }
  /// Whether a row's label differs from the label of its id. Other programs spell labels in their
  /// own way, so in SSSOM this counts only if the label names another node.
  [[nodiscard]] bool disagree(const std::string& id, const std::string& label) const {
    if (label.empty() || !knows(id)) return false;
    const std::vector<NodeMatch> named = hierarchy_.resolve(label);
    if (id.empty()) return !named.empty() || prefixes_ == nullptr;
    const std::int32_t node = hierarchy_.index(name_of(id));
    if (std::ranges::count(named, node, &NodeMatch::node) > 0) return false;
    return !named.empty() || (prefixes_ == nullptr && name_of(label) != name_of(id) &&
                              !label.ends_with(hierarchy_.label(node)));
  }

 private:
  const Hierarchy& hierarchy_;
  const Prefixes* prefixes_;
  const char* side_;
  mutable bool has_warned_ = false;
  std::unordered_map<std::string, std::string> by_curie_, by_iri_;
};

/// How clearly a row is a reviewer's choice. `write` ranks all its pairs, and marks at most the
/// first pair of each source as exact.
enum class RowMark : std::uint8_t { exact_or_unranked, graded, none };

/// Orders the rows that give one source a counterpart. The rows that compare lowest are used.
struct RowPreference {
  RowMark mark = RowMark::graded;
  double rank = 0;
  bool is_inexact = false;
  double lack_of_score = 0;
  Tier tier = Tier::exact;
  double lack_of_confidence = 0;
  auto operator<=>(const RowPreference&) const = default;  // NOLINT(modernize-use-nullptr)
};

// Parses a rank or score. Text such as "NA" or the rank "species" ties with the best value, 1.
double cell_number(std::string_view cell, double if_empty = 1) {
  const std::optional<double> value = cell.empty() ? if_empty : io::number_of(cell);
  return value && std::isfinite(*value) ? *value : 1.0;
}

/// Reads the rows of a plain table or an SSSOM file, and returns the effective decisions.
class DecisionReader {
 public:
  using Cells = std::vector<std::string>;

  DecisionReader(const std::string& name, const Cells& titles, bool equivalent)
      : equivalent_(equivalent) {
    for (std::size_t i = 0; i < titles.size(); ++i)
      columns_.emplace(small_letters(io::stripped(titles[i])), i);
    if (is_sssom() || (columns_.contains("source") && columns_.contains("target"))) return;
    throw FormatError(
        "match", text(name, " needs the columns source and target, or subject_id and object_id"));
  }

  [[nodiscard]] bool is_sssom() const {
    const bool is_plain = columns_.contains("source") && columns_.contains("target");
    return columns_.contains("subject_id") && columns_.contains("object_id") &&
           (!is_plain || columns_.contains("predicate_id"));
  }
  void declare(Prefixes prefixes, std::set<std::string> metadata) {
    prefixes_.merge(prefixes);
    additions_.merge(metadata);
  }

  void add(const Cells& row, const std::string& origin) {
    is_sssom() ? add_sssom(row, origin) : add_plain(row, origin);
    const bool is_plain = !is_sssom();
    labelled_.push_back({cell(row, is_plain ? "target" : "object_id"),
                         cell(row, is_plain ? "target_label" : "object_label"), origin});
    labelled_sources_.push_back({cell(row, is_plain ? "source" : "subject_id"),
                                 cell(row, is_plain ? "source_label" : "subject_label"), origin});
    for (const auto& [title, column] : columns_) {
      const std::string value = cell(row, title.c_str());
      const bool is_ours = io::is_listed("comment reason", title)
                               ? std::ranges::count(kReasons, value) > 0
                               : io::is_listed(kOwnColumns, title);
      if (!is_ours && !value.empty() && !title.empty()) additions_.insert(title);
    }
  }

  [[nodiscard]] std::vector<MatchDecision> decisions(const Hierarchy& source,
                                                     const Hierarchy& target) const {
    // A column that contains no tier name at all is the user's own, and is ignored.
    if (!unknown_tier_.empty() && has_tier_names_) throw FormatError("match", unknown_tier_);
    if (!unknown_tier_.empty())
      warn_data(text("match: ", unknown_tier_, "; the column is ignored"));

    const Prefixes* prefixes = is_sssom() ? &prefixes_ : nullptr;
    const NodeFinder ours(source, "source", prefixes), theirs(target, "target", prefixes);
    std::vector<MatchDecision> out;
    for (MatchDecision d : counted()) {
      if (ours.knows(d.source) && theirs.knows(d.target)) {
        d.source = ours.name_of(d.source);
        d.target = theirs.name_of(d.target);
        out.push_back(std::move(d));
      } else if (!confirms(d, equivalent_)) {  // an unknown node cannot be matched anyway
        warn_data(text("match: ", d.origin, ": left out, because a hierarchy lacks its node"));
      } else if (theirs.knows(d.source) && ours.knows(d.target)) {
        fail(Errc::out_of_range, "match",
             text(d.origin, ": '", shown(d.source), "' is in the target hierarchy, and '",
                  shown(d.target), "' in the source: swap the two hierarchies, or the columns"));
      } else {
        (void)decided_node(source, ours.name_of(d.source), "source", d.origin);
        (void)decided_node(target, theirs.name_of(d.target), "target", d.origin);
      }
    }
    if (!out.empty()) out[0].additions.assign(additions_.begin(), additions_.end());
    warn_of_typed_labels(theirs, labelled_, "target", "object_id");

    // A spreadsheet turns the id 1.10 into 1.1. A renamed source needs no warning.
    std::vector<LabelledRow> sources = labelled_sources_;
    std::erase_if(sources, [&](const LabelledRow& row) {
      return row.label.empty() || source.resolve(row.label).empty();
    });
    warn_of_typed_labels(ours, sources, "source", "subject_id");
    for (const auto& [predicate, count] : unconfirming_) {
      warn_data(text(
          "match: ", count, " rows with the predicate '", shown(predicate), "' confirm no pair; ",
          tier_of(predicate) == Tier::unknown ? "they are left out"
                                              : "they are kept, and exclude their pairs"));
    }
    return out;
  }

 private:
  struct LabelledRow {
    std::string id, label, origin;
  };

  [[nodiscard]] std::string cell(const Cells& row, const char* title) const {
    const auto column = columns_.find(title);
    if (column == columns_.end() || column->second >= row.size()) return "";
    return std::string(io::stripped(row[column->second]));
  }

  void warn_of_typed_labels(const NodeFinder& nodes, const std::vector<LabelledRow>& labelled,
                            const char* side, const char* sssom_column) const {
    std::vector<const LabelledRow*> rows;
    for (const LabelledRow& row : labelled) {
      if (nodes.disagree(row.id, row.label)) rows.push_back(&row);
    }
    if (rows.empty()) return;
    warn_data(text("match: ", rows[0]->origin, ": the label '", shown(rows[0]->label),
                   "' is not that of the ", side, " '", shown(rows[0]->id), "', and is ignored",
                   rows.size() > 1 ? text(", as in ", rows.size() - 1, " further rows") : "",
                   ". To choose another node, type its id or label in the column ",
                   is_sssom() ? sssom_column : side));
  }

  [[nodiscard]] bool is_negated(const Cells& row, const std::string& origin) const {
    const std::string modifier = cell(row, "predicate_modifier");
    if (modifier.empty() || small_letters(modifier) == "not") return !modifier.empty();
    throw FormatError("match", text(origin, ": predicate_modifier: got '", shown(modifier),
                                    "', expected Not or an empty cell"));
  }

  // A ranked row that has lost its target keeps the next suggestion from counting as confirmed.
  void withhold_rank(const std::string& source, const std::string& rank) {
    if (rank.empty()) return;
    candidates_.emplace_back(
        MatchDecision{source, ""},
        RowPreference{RowMark::graded, cell_number(rank), true, 0, Tier::unknown});
  }

  void add_plain(const Cells& row, const std::string& origin) {
    MatchDecision d{cell(row, "source"), cell(row, "target"), "", false, origin};
    const std::string tier = small_letters(cell(row, "tier")), rank = cell(row, "rank");
    const bool is_pair = !d.source.empty() && !d.target.empty();
    if (tier == "no match" || tier == "rejected" || !predicate_of_tier(tier).empty()) {
      has_tier_names_ = true;
    } else if (unknown_tier_.empty() && !tier.empty() && !io::number_of(tier)) {
      unknown_tier_ =
          text(origin, ": tier: got '", shown(tier),
               "', expected exact, close, broad, narrow, related, rejected or no match");
    }
    if (tier == "no match") {
      if (!d.source.empty()) d.target.clear();
      withhold_rank(d.source, rank);
      if (!d.source.empty() || !d.target.empty()) exclusions_.push_back(std::move(d));
      return;
    }

    d.rejected = is_negated(row, origin) || tier == "rejected";
    if (d.rejected && !is_pair)
      throw FormatError("match", text(origin, ": reject a pair with both nodes, or say no match"));

    if (!d.rejected) d.predicate = predicate_of_tier(tier);

    // Ignore the row of an unmatched node. A row whose suggestion was erased still has its rank,
    // and keeps the next suggestion from counting as confirmed.
    if (is_pair && !confirms(d, equivalent_)) {
      exclusions_.push_back(std::move(d));
    } else if (is_pair || !rank.empty()) {
      // A table with reasons got its tiers from `write`, so an empty tier was erased there.
      RowMark mark =
          d.predicate.empty() && !columns_.contains("reason") ? RowMark::none : RowMark::graded;
      if (rank.empty() || (is_pair && tier == "exact")) mark = RowMark::exact_or_unranked;
      candidates_.emplace_back(std::move(d), RowPreference{mark, cell_number(rank, 0)});
    }
  }

  void add_sssom(const Cells& row, const std::string& origin) {
    MatchDecision d{cell(row, "subject_id"), cell(row, "object_id"), cell(row, "predicate_id"),
                    is_negated(row, origin), origin};
    const std::string other = cell(row, "other");
    const std::string rank =
        other.starts_with("rank=") ? other.substr(5, other.find('|') - 5) : cell(row, "rank");
    if (d.target.empty()) withhold_rank(d.source, rank);
    if (d.source.empty() || d.target.empty()) return;
    for (std::string* id : {&d.source, &d.target}) {
      if (*id == kNoTerm || expanded(prefixes_, *id) == text(kSssomBase, "NoTermFound"))
        id->clear();
    }
    const bool is_pair = !d.source.empty() && !d.target.empty();
    if (!is_pair && (d.rejected || d.source == d.target)) return;
    if (d.target.empty()) withhold_rank(d.source, rank);

    // The predicate gets its built-in prefix, whichever the file declares.
    const std::string own =
        d.predicate.empty() ? "" : curie_of(expanded(prefixes_, d.predicate), "").id();
    const Tier tier = tier_of(own);
    if (tier != Tier::unknown) d.predicate = own;
    if (!confirms(d, equivalent_)) {
      if (tier == Tier::unknown || (is_pair && !d.rejected)) ++unconfirming_[d.predicate];
      if (tier != Tier::unknown) exclusions_.push_back(std::move(d));
      return;
    }

    const RowMark mark =
        rank.empty() || tier == Tier::exact ? RowMark::exact_or_unranked : RowMark::graded;
    candidates_.emplace_back(std::move(d),
                             RowPreference{mark, cell_number(rank, 0), tier != Tier::exact,
                                           -cell_number(cell(row, "similarity_score")), tier,
                                           -cell_number(cell(row, "confidence"))});
  }

  // The preferred counterparts of each source, and all exclusions.
  [[nodiscard]] std::vector<MatchDecision> counted() const {
    std::unordered_map<std::string_view, RowPreference> least;
    for (const auto& [d, preference] : candidates_) {
      RowPreference& best = least.try_emplace(d.source, preference).first->second;
      best = std::min(best, preference);
    }
    std::vector<MatchDecision> out;
    for (const auto& [d, preference] : candidates_) {
      if (preference == least[d.source] && confirms(d, equivalent_)) out.push_back(d);
    }
    out.insert(out.end(), exclusions_.begin(), exclusions_.end());
    return out;
  }

  bool equivalent_, has_tier_names_ = false;
  std::string unknown_tier_;  // the error message for the first unknown tier
  std::map<std::string, std::size_t, std::less<>> columns_;
  Prefixes prefixes_{kBuiltIn.begin(), kBuiltIn.end()};
  std::vector<std::pair<MatchDecision, RowPreference>> candidates_;
  std::vector<MatchDecision> exclusions_;
  std::vector<LabelledRow> labelled_;  // the targets of all rows
  std::vector<LabelledRow> labelled_sources_;
  std::set<std::string> additions_;                   // the reviewer's own metadata and columns
  std::map<std::string, std::int64_t> unconfirming_;  // the number of rows for each predicate
};

}  // namespace
}  // namespace semantic

std::vector<MatchDecision> HierarchyMapping::read_decisions(const std::string& path,
                                                            const Hierarchy& source,
                                                            const Hierarchy& target,
                                                            bool equivalent) {
  const std::string content = io::all_bytes(*io::open_bytes("match", path));
  const auto table = io::open_table("match", std::string(io::without_packing(path)),
                                    std::make_unique<io::TextBytes>(content), {.format = "csv"});
  const auto cells = [&] {
    std::vector<std::string> out(table->size());
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = table->text(i);
    return out;
  };

  // A spreadsheet pads comments with empty cells, so that they look like rows.
  const auto is_comment = [](const std::vector<std::string>& row) {
    return row.empty() ||
           (row[0].starts_with('#') && std::ranges::count(row, "") + 1 == std::ssize(row));
  };
  std::vector<std::string> titles;
  while (is_comment(titles) && table->next()) titles = cells();

  semantic::DecisionReader reader(text("'", path, "'"), titles, equivalent);
  if (reader.is_sssom())
    reader.declare(semantic::read_prefixes(path, content), semantic::added_metadata(content));
  while (table->next()) reader.add(cells(), text(path, ", line ", table->place().line));
  return reader.decisions(source, target);
}

std::vector<MatchDecision> HierarchyMapping::decisions_from_rows(
    const std::vector<std::vector<std::string>>& rows, const Hierarchy& source,
    const Hierarchy& target, bool equivalent) {
  semantic::DecisionReader reader("the table", rows.empty() ? std::vector<std::string>() : rows[0],
                                  equivalent);
  for (std::size_t i = 1; i < rows.size(); ++i) reader.add(rows[i], text("row ", i - 1));
  return reader.decisions(source, target);
}

NodePairs HierarchyMapping::confirmed_pairs(const std::vector<MatchDecision>& decisions,
                                            bool equivalent) {
  NodePairs out;
  for (const MatchDecision& d : decisions) {
    if (semantic::confirms(d, equivalent)) out.emplace_back(d.source, d.target);
  }
  return out;
}

NodePairs HierarchyMapping::read_pairs(const std::string& path, const Hierarchy& source,
                                       const Hierarchy& target, bool equivalent) {
  return confirmed_pairs(read_decisions(path, source, target, equivalent), equivalent);
}

}  // namespace spiraltorch
