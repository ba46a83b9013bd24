#include "base/json.hpp"

#include "base/index.hpp"
#include "hierarchy/write/formats.hpp"
#include "hierarchy/write/notes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Writes a hierarchy as JSON: nested objects for a single tree without weights, or the node-link
// format of networkx for any hierarchy.
namespace spiraltorch::write {
namespace {

// The deepest tree that JSON readers can parse, at two levels of nesting per node.
constexpr std::int64_t kDeepest = Json::kDepth / 2 - 1;

// Why a hierarchy cannot be written as nested objects, or nothing if it can.
std::optional<std::string> find_json_tree_fault(const Hierarchy& h) {
  if (auto fault = find_forest_fault(h)) return fault;
  if (const std::size_t roots = h.roots().size(); roots != 1) return text(roots, " roots");
  if (is_weighted(h)) return "edges with weights";
  if (const std::int64_t depth = h.depth(); depth > kDeepest) return text("a depth of ", depth);
  return {};
}

void put_member(std::string& out, std::string_view name, std::string_view value) {
  append_json(out, name);
  out += ':';
  append_json(out, value);
}

void put_notes(std::string& out, const NodeNotes& notes, std::int32_t node) {
  for (const auto& [key, texts] : notes) {
    if (texts.contains(node)) put_member(out += ',', key, texts.at(node));
  }
}

// Writes nested objects. Some programs expect "id" and others "name", so each node has both.
std::string format_nested_objects(const Hierarchy& h) {
  const NodeRows children = rows_of_children(h);
  const NodeNotes notes = notes_of(h);
  std::string out;
  walk_tree(
      children, h.index(h.roots()[0]),
      [&](std::int32_t node, bool first) {
        out += first ? "{" : ",\n{";
        put_member(out, "id", h.nodes()[at(node)]);
        put_member(out += ',', "name", h.label(node));
        put_notes(out, notes, node);
        if (children.size(node) > 0) out += ",\"children\":[\n";
      },
      [&](std::int32_t node) { out += children.size(node) > 0 ? "]}" : "}"; });
  return out + '\n';
}

}  // namespace

std::string json_text(const Hierarchy& h) {
  return find_json_tree_fault(h) ? json_graph_text(h) : format_nested_objects(h);
}

std::string json_tree_text(const Hierarchy& h) {
  if (const auto fault = find_json_tree_fault(h)) {
    fail(Errc::invalid_value, kWrite,
         text("format 'jsontree': got ", *fault, ", expected one tree without weights, at most ",
              kDeepest, " edges deep ('jsongraph' holds any hierarchy)"));
  }
  return format_nested_objects(h);
}

// NetworkX's node-link format. Edges point from child to parent, and carry that relation.
std::string json_graph_text(const Hierarchy& h) {
  std::string out = "{\"directed\":true,\"multigraph\":false,\"graph\":{},\n\"nodes\":[";
  const bool labelled = h.has_labels(), weighted = is_weighted(h);
  const NodeNotes notes = notes_of(h);
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    out += i == 0 ? "\n{" : ",\n{";
    put_member(out, "id", h.nodes()[at(i)]);
    if (labelled) put_member(out += ',', "label", h.label(i));
    put_notes(out, notes, i);
    out += '}';
  }
  out += "],\n\"edges\":[";
  for (const Edge& e : h.edges()) {
    check_interrupt();
    out += &e == h.edges().data() ? "\n{" : ",\n{";
    put_member(out, "source", h.nodes()[at(e.child)]);
    put_member(out += ',', "target", h.nodes()[at(e.parent)]);
    put_member(out += ',', "relation", "child of");
    if (weighted) out += ",\"weight\":" + to_text(e.weight);
    out += '}';
  }
  return out + "]}\n";
}

}  // namespace spiraltorch::write
