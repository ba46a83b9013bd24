#include <limits>
#include <set>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/statements.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

// Converts a hierarchy to plain lists of nodes, edges, labels and aliases, and back. `from_parts`
// validates the lists, since they may come from a file or a pickle.
namespace spiraltorch {

HierarchyParts Hierarchy::parts() const {
  HierarchyParts out{nodes(), edges_, {}, {}, report_};
  if (!names_) return out;
  if (names_->has_labels()) {
    for (std::int32_t i = 0; std::cmp_less(i, len()); ++i) out.labels.push_back(names_->label(i));
  }
  for (const auto& [other, node] : std::set(names_->synonyms().begin(), names_->synonyms().end())) {
    const std::string& name = names_->others()[other];
    if (names_->label(node) != name) out.aliases.emplace_back(name, node);
  }
  for (const auto& [node, definition] : names_->definitions)
    out.definitions.emplace_back(definition, node);
  out.related_synonyms = names_->related_synonyms;
  out.statements = names_->statements;
  bool is_implied = true;
  for (std::int32_t i = 0; i < size() && names_->has_id_record(); ++i) {
    out.has_id.push_back(names_->has_id(i));
    is_implied = is_implied && out.has_id.back() == names_->is_spelled_as_id(i);
  }
  if (is_implied) out.has_id.clear();
  return out;
}

std::string Hierarchy::definition(NodeKey key) const {
  const std::int32_t node = key.name ? index(*key.name, "definition") : key.position;
  (void)label(node);  // checks the index
  const auto found = names_->definitions.find(node);
  return found == names_->definitions.end() ? std::string() : found->second;
}

Hierarchy Hierarchy::from_parts(HierarchyParts parts) {
  constexpr const char* kName = "from_parts";
  const auto count = std::ssize(parts.nodes);
  const auto check = [&](std::int64_t node, const char* what) {
    if (node >= 0 && node < count) return;
    fail(Errc::out_of_range, kName, text(what, ": got node ", node, ", expected one of ", count));
  };
  HierarchyBuilder builder(kName);
  builder.trust_names();
  builder.reserve(parts.nodes.size(), parts.edges.size());
  for (std::int32_t i = 0; i < count; ++i) {
    const std::string& name = parts.nodes[at(i)];
    if (name.empty() || builder.node(name) != i) {
      fail(Errc::invalid_value, kName,
           text("nodes: got '", shown(name), "' as node ", i, ", expected a name of its own"));
    }
    if (parts.edges.empty()) builder.root(i);
  }
  builder.has_weights = true;
  for (const Edge& e : parts.edges) {
    check(e.child, "edges");
    check(e.parent, "edges");
    if (!(e.weight > 0) || e.weight > std::numeric_limits<double>::max()) {
      fail(Errc::invalid_value, kName,
           text("edges: got weight ", e.weight, ", expected a finite one > 0"));
    }
    builder.edge(e.child, e.parent, e.weight);
  }
  for (const auto& [what, size] :
       {std::pair("labels", parts.labels.size()), std::pair("has_id", parts.has_id.size())}) {
    if (size == 0 || size == parts.nodes.size()) continue;
    fail(Errc::length_mismatch, kName,
         text(what, ": got ", size, ", expected one for each of ", count, " nodes"));
  }
  for (std::size_t i = 0; i < parts.labels.size(); ++i) {
    if (parts.labels[i] == parts.nodes[i]) continue;
    builder.names().set_label(static_cast<std::int32_t>(i), parts.labels[i]);
  }
  for (std::int32_t i = 0; i < std::ssize(parts.has_id); ++i)
    builder.names().set_has_id(i, parts.has_id[at(i)]);
  for (const auto& [name, node] : parts.aliases) {
    check(node, "aliases");
    builder.names().add_alias(node, name);
  }
  for (auto& [definition, node] : parts.definitions) {
    check(node, "definitions");
    builder.names().definitions.emplace(node, std::move(definition));
  }
  for (const auto& synonym : parts.related_synonyms) check(synonym.second, "related_synonyms");
  builder.names().related_synonyms = std::move(parts.related_synonyms);
  if (parts.statements && !parts.statements->rows.empty())
    check(std::max(parts.statements->rows.back().node, 0), "statements");
  builder.names().statements = std::move(parts.statements);
  HierarchyReport& report = builder.report();
  parts.report.duplicate_edges += report.duplicate_edges;
  parts.report.self_edges += report.self_edges;
  report = std::move(parts.report);
  return builder.finish();
}

void HierarchyBuilder::add_further_texts(const HierarchyParts& parts,
                                         const std::vector<std::int32_t>& ids) {
  for (const auto& [name, node] : parts.aliases) {
    if (ids[at(node)] >= 0) names().add_alias(ids[at(node)], name);
  }
  for (const auto& [definition, node] : parts.definitions) {
    if (ids[at(node)] >= 0) names().definitions.emplace(ids[at(node)], definition);
  }
  for (const auto& [synonym, node] : parts.related_synonyms) {
    if (ids[at(node)] >= 0) names().related_synonyms.emplace_back(synonym, ids[at(node)]);
  }
  for (std::size_t i = 0; i < parts.has_id.size(); ++i) {
    if (ids[i] >= 0 && names()[ids[i]] == parts.nodes[i])
      names().set_has_id(ids[i], parts.has_id[i]);
  }
  if (parts.statements) add_statements(names(), *parts.statements, parts.nodes, ids);
}

}  // namespace spiraltorch
