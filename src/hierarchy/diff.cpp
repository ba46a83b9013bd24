// `Hierarchy::diff`, and its result as text, JSON and CSV.
#include "spiraltorch/hierarchy/diff.hpp"

#include <map>

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/strings.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/statements.hpp"
#include "io/csv.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch {
namespace {

bool has_moved(const HierarchyDiff& diff, std::int32_t old, std::int32_t node) {
  const auto before = graph_of(diff.older).parents.row(old);
  const auto after = graph_of(diff.newer).parents.row(node);
  const auto renumber = [&](std::int32_t parent) { return diff.new_indices[at(parent)]; };
  if (std::ranges::equal(before, after, {}, renumber)) return false;
  NodeIds were(before.size()), are(after.begin(), after.end());
  std::ranges::transform(before, were.begin(), renumber);
  std::ranges::sort(were);
  std::ranges::sort(are);
  return were != are;
}

std::vector<std::string> synonyms_of(const Hierarchy& h, std::int32_t node) {
  std::vector<std::string> out;
  if (HierarchyBuilder::names_of(h)->synonyms().empty()) return out;
  for (const std::int32_t synonym : labels_of(h).synonyms_of.row(node)) {
    const std::string& name = labels_of(h).synonyms[synonym];
    if (name != h.label(node) && name != h.nodes()[at(node)]) out.push_back(name);
  }
  std::ranges::sort(out);
  return out;
}

std::vector<std::string> edits_of(const HierarchyDiff& diff, std::int32_t old, std::int32_t node) {
  return edited_properties(diff, old, node, has_moved(diff, old, node));
}

// Warns if two trees that were read with their branch lengths differ in them.
void warn_of_lengths(const HierarchyDiff& diff) {
  const auto has_lengths = [](auto& h) { return HierarchyBuilder::report_of(h).options.lengths; };
  if (!has_lengths(diff.older) || !has_lengths(diff.newer)) return;
  std::map<std::pair<std::int32_t, std::int32_t>, double> lengths;
  for (const Edge& e : diff.older.edges())
    lengths[{diff.new_indices[at(e.child)], diff.new_indices[at(e.parent)]}] = e.weight;
  const auto count = std::ranges::count_if(diff.newer.edges(), [&](const Edge& e) {
    const auto old = lengths.find({e.child, e.parent});
    return old != lengths.end() && old->second != e.weight;
  });
  if (count > 0)
    warn_data(text("diff: the result leaves out changed branch lengths (", count, ')'));
}

// Returns a change's edited properties, if its definitions and synonyms do not show them all.
std::vector<std::string> further_edits(const HierarchyDiff& diff, const NodeChange& change) {
  if (change.kind != "edited") return {};
  std::vector<std::string> out = edits_of(diff, change.old_index, change.new_index);
  const auto is_shown = [](const auto& name) { return name == "definition" || name == "synonyms"; };
  return std::ranges::all_of(out, is_shown) ? std::vector<std::string>() : out;
}

std::string nodes_text(const Hierarchy& h, List<std::int32_t> nodes) {
  std::string out;
  for (const std::int32_t node : nodes)
    out += (out.empty() ? "" : " and ") + label_and_name(h, node);
  return out.empty() ? "the top level" : out;
}

// A change as JSON. Its fields are null for a version that lacks the node.
Json change_record(const HierarchyDiff& diff, const NodeChange& change) {
  Json out = Json::object();
  const auto put = [&](const std::string& prefix, const Hierarchy& h, std::int32_t node) {
    out.set(prefix + "name", node < 0 ? Json() : h.nodes()[at(node)]);
    out.set(prefix + "label", node < 0 ? Json() : h.label(node));
    out.set(prefix + "path", node < 0 ? Json() : listed_path(h, node));
    out.set(prefix + "parents", node < 0 ? Json() : names_at(h, graph_of(h).parents.row(node)));
    if (change.kind != "edited") return;
    out.set(prefix + "definition", h.definition(h.nodes()[at(node)]));
    out.set(prefix + "synonyms", synonyms_of(h, node));
  };
  check_interrupt();
  put("", diff.newer, change.new_index);
  put("old_", diff.older, change.old_index);
  if (const NodeIds others = diff.replacements(change); !others.empty())
    out.set("replaced_by", names_at(diff.newer, others));
  if (const auto names = further_edits(diff, change); !names.empty()) out.set("properties", names);
  return out;
}

Json scheme_records(const HierarchyDiff& diff) {
  Json out = Json::array();
  for (const auto& [scheme, properties] : diff.edited_schemes) {
    out.push_back(Json{{"name", scheme}, {"properties", properties}});
  }
  return out;
}

}  // namespace

HierarchyDiff Hierarchy::diff(const Hierarchy& newer) const {
  HierarchyDiff out{*this, newer, NodeIds(nodes().size(), -1)};
  const NodeIds old_of = match_nodes(*this, newer, true);
  for (std::int32_t node = 0; node < newer.size(); ++node) {
    if (old_of[at(node)] >= 0) out.new_indices[at(old_of[at(node)])] = node;
  }
  const auto note = [&](const char* kind, auto& names, std::int32_t old, std::int32_t node) {
    out.changes.push_back({kind, old, node});
    names.push_back(node < 0 ? nodes()[at(old)] : newer.nodes()[at(node)]);
  };
  for (std::int32_t node = 0; node < newer.size(); ++node) {
    check_interrupt();
    const std::int32_t old = old_of[at(node)];
    if (old < 0) {
      note("added", out.added, old, node);
      continue;
    }
    if (has_moved(out, old, node)) note("moved", out.moved, old, node);
    if (is_renamed(out, old, node)) note("renamed", out.renamed, old, node);
    if (!edits_of(out, old, node).empty()) note("edited", out.edited, old, node);
  }
  for (std::int32_t old = 0; old < size(); ++old) {
    if (out.new_indices[at(old)] < 0) note("removed", out.removed, old, -1);
  }
  std::ranges::stable_sort(out.changes, {}, &NodeChange::kind);
  compare_schemes(out);
  warn_of_uncompared(out);
  warn_of_lengths(out);
  return out;
}

std::string HierarchyDiff::summary() const {
  return spiraltorch::text(added.size(), " added, ", removed.size(), " removed, ", moved.size(),
                           " moved, ", renamed.size(), " renamed",
                           edited.empty() ? "" : spiraltorch::text(", ", edited.size(), " edited"),
                           edited_schemes.empty() ? "" : ", scheme edited");
}

NodeIds HierarchyDiff::replacements(const NodeChange& change) const {
  NodeIds out;
  if (change.new_index >= 0 || HierarchyBuilder::names_of(newer)->synonyms().empty()) return out;
  for (const auto& [node, kind] : newer.resolve(older.nodes()[at(change.old_index)])) {
    if (kind == MatchKind::synonym) out.push_back(node);
  }
  return out;
}

std::string HierarchyDiff::detail(const NodeChange& change) const {
  if (change.kind == "renamed") return "was " + printable(short_label(older, change.old_index));
  if (change.kind == "edited")
    return printable(join(edits_of(*this, change.old_index, change.new_index), " and "));
  if (const NodeIds others = replacements(change); !others.empty())
    return "replaced by " + nodes_text(newer, others);
  if (change.kind != "moved") return {};
  return "from " + nodes_text(older, graph_of(older).parents.row(change.old_index)) + " to " +
         nodes_text(newer, graph_of(newer).parents.row(change.new_index));
}

std::string HierarchyDiff::text() const {
  constexpr std::size_t kKindWidth = 9;
  std::string out;
  for (const NodeChange& change : changes) {
    check_interrupt();
    const std::string more = detail(change);
    out += change.kind + std::string(kKindWidth - change.kind.size(), ' ');
    out += change.new_index < 0 ? path_and_name(older, change.old_index)
                                : path_and_name(newer, change.new_index);
    out += (more.empty() ? "" : ": ") + more + '\n';
  }
  for (const auto& [scheme, properties] : edited_schemes) {
    out += "edited   scheme " + printable(scheme + ": " + join(properties, " and ")) + '\n';
  }
  return out;
}

std::string HierarchyDiff::json() const {
  Json out = Json::object();
  for (const char* kind : {"added", "removed", "moved", "renamed", "edited"}) {
    Json records = Json::array();
    for (const NodeChange& change : changes) {
      if (change.kind == kind) records.push_back(change_record(*this, change));
    }
    out.set(kind, std::move(records));
  }
  if (!edited_schemes.empty()) {
    out.set("edited_schemes", scheme_records(*this));
  }
  return out.dump({.spaced = true});
}

ResultTable HierarchyDiff::table() const {
  std::vector<std::string> keys{"name",     "label",     "path",     "parents",
                                "old_name", "old_label", "old_path", "old_parents"};
  if (!edited.empty())
    keys.insert(keys.end(), {"definition", "synonyms", "old_definition", "old_synonyms"});
  if (std::ranges::any_of(changes, [&](const auto& one) { return !replacements(one).empty(); }))
    keys.emplace_back("replaced_by");
  if (!edited_schemes.empty() ||
      std::ranges::any_of(changes, [&](auto& one) { return !further_edits(*this, one).empty(); })) {
    keys.emplace_back("properties");
  }
  std::vector<ResultTable::Column> columns{{"change"}};
  for (const std::string& key : keys) columns.push_back({key});
  return {columns, [diff = *this, keys](const ResultTable::Visitor& visit) {
            const auto put = [&](const std::string& kind, const Json& record) {
              std::vector<std::string> cells{kind};
              for (const std::string& key : keys) {
                const Json value = record.contains(key) ? record[key] : Json();
                cells.push_back(value.is_array()  ? join(value.get<std::vector<std::string>>(), "|")
                                : value.is_null() ? ""
                                                  : value.string());
              }
              visit({cells.begin(), cells.end()});
            };
            for (const NodeChange& change : diff.changes) {
              put(change.kind, change_record(diff, change));
            }
            for (const Json& record : scheme_records(diff)) {
              put("edited", record);
            }
          }};
}

std::string HierarchyDiff::csv(bool guard_formulas) const {
  return io::csv_text(table(), {.guard_formulas = guard_formulas});
}

}  // namespace spiraltorch
