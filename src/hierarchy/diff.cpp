// `Hierarchy::diff`, and its result as text, JSON and CSV.
#include "spiraltorch/hierarchy/diff.hpp"

#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/csv_quoting.hpp"
#include "spiraltorch/base/text.hpp"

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

std::string parents_text(const Hierarchy& h, std::int32_t node) {
  std::string out;
  for (const std::int32_t parent : graph_of(h).parents.row(node)) {
    out += (out.empty() ? "" : " and ") + label_and_name(h, parent);
  }
  return out.empty() ? "the top level" : out;
}

// Null in a version that lacks the node.
Json change_record(const HierarchyDiff& diff, const NodeChange& change) {
  Json out = Json::object();
  const auto put = [&](const std::string& prefix, const Hierarchy& h, std::int32_t node) {
    out.set(prefix + "name", node < 0 ? Json() : h.nodes()[at(node)]);
    out.set(prefix + "label", node < 0 ? Json() : h.label(node));
    out.set(prefix + "path", node < 0 ? Json() : listed_path(h, node));
    out.set(prefix + "parents", node < 0 ? Json() : names_at(h, graph_of(h).parents.row(node)));
  };
  check_interrupt();
  put("", diff.newer, change.new_index);
  put("old_", diff.older, change.old_index);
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
    const std::string_view was = short_label(*this, old), is = short_label(newer, node);
    if (was != is && composed(was) != composed(is)) note("renamed", out.renamed, old, node);
  }
  for (std::int32_t old = 0; old < size(); ++old) {
    if (out.new_indices[at(old)] < 0) note("removed", out.removed, old, -1);
  }
  std::ranges::stable_sort(out.changes, {}, &NodeChange::kind);
  return out;
}

std::string HierarchyDiff::summary() const {
  return spiraltorch::text(added.size(), " added, ", removed.size(), " removed, ", moved.size(),
                           " moved, ", renamed.size(), " renamed");
}

std::string HierarchyDiff::detail(const NodeChange& change) const {
  if (change.kind == "renamed") return "was " + printable(short_label(older, change.old_index));
  if (change.kind != "moved") return {};
  return "from " + parents_text(older, change.old_index) + " to " +
         parents_text(newer, change.new_index);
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
  return out;
}

std::string HierarchyDiff::json() const {
  Json out = Json::object();
  for (const char* kind : {"added", "removed", "moved", "renamed"}) {
    Json records = Json::array();
    for (const NodeChange& change : changes) {
      if (change.kind == kind) records.push_back(change_record(*this, change));
    }
    out.set(kind, std::move(records));
  }
  return out.dump({.spaced = true});
}

std::string HierarchyDiff::csv() const {
  std::string out = "change,name,label,path,parents,old_name,old_label,old_path,old_parents\n";
  for (const NodeChange& change : changes) {
    out += change.kind;
    const Json record = change_record(*this, change);
    for (const auto& [key, value] : record.items()) {
      std::string cell = value.is_string() ? value.string() : "";
      for (std::size_t i = 0; i < value.size(); ++i) cell += (i > 0 ? "|" : "") + value[i].string();
      out += ',';
      if (!cell.empty()) io::put_quoted(out, cell);
    }
    out += '\n';
  }
  return out;
}

}  // namespace spiraltorch
