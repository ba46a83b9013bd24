#include "hierarchy/read/joined_trees.hpp"

#include <algorithm>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

constexpr std::int32_t kNoParent = -1, kSeveralParents = -2;

void record_parent(std::int32_t& known, std::int32_t parent) {
  if (known != parent) known = known == kNoParent ? parent : kSeveralParents;
}

// Adds a tree's nodes and edges to the builder, and returns the nodes' ids in it.
std::vector<std::int32_t> add_tree(const HierarchyParts& parts, HierarchyBuilder& to) {
  std::vector<std::int32_t> ids;
  ids.reserve(parts.nodes.size());
  for (const std::string& name : parts.nodes) ids.push_back(to.node(name));
  std::vector<bool> below(ids.size(), false);
  for (const Edge& e : parts.edges) {
    const auto child = at(e.child);
    to.edge(ids[child], ids[at(e.parent)], e.weight);
    below[child] = true;
  }
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (!below[i]) to.root(ids[i]);
  }
  return ids;
}

}  // namespace

void JoinedTrees::check_numbering(const HierarchyParts& parts, const std::string& file) const {
  const NodeNames& known = builder_.names();
  std::vector<std::int32_t> parents(parts.nodes.size(), kNoParent);
  for (const Edge& e : parts.edges) {
    record_parent(parents[at(e.child)], e.parent);
  }
  for (std::size_t i = 0; i < parts.nodes.size(); ++i) {
    const std::string& name = parts.nodes[i];
    const std::int32_t node = is_whole(name) ? known.find(name) : -1;
    if (node < 0) continue;
    const auto refuse = [&](std::string_view what, std::string_view here, std::string_view there) {
      throw FormatError(op_,
                        text(file, ": got '", shown(name), "' with the ", what, " '", shown(here),
                             "', which has '", shown(there),
                             "' in another file, expected files that number the same things, or "
                             "one of them alone"),
                        Errc::invalid_value);
    };
    const std::int32_t before = parents_[at(node)];
    if (parents[i] >= 0 && before >= 0) {
      const std::string& here = parts.nodes[at(parents[i])];
      const std::string& there = known.names()[at(before)];
      if (here != there) refuse("parent", here, there);
    }
    const std::string& label = known.label(node);
    if (!parts.labels.empty() && parts.labels[i] != name && label != name &&
        label != parts.labels[i]) {
      refuse("label", parts.labels[i], label);
    }
  }
}

void JoinedTrees::add(const Hierarchy& tree, const std::string& file) {
  const HierarchyParts parts = tree.parts();
  if (!files_.empty()) check_numbering(parts, file);
  const std::vector<std::int32_t> ids = add_tree(parts, builder_);
  for (std::size_t i = 0; i < parts.labels.size(); ++i) {
    if (parts.labels[i] != parts.nodes[i]) builder_.names().set_label(ids[i], parts.labels[i]);
  }
  builder_.add_further_texts(parts, ids);
  parents_.resize(at(builder_.names().size()), kNoParent);
  for (const Edge& e : parts.edges) {
    const auto child = at(ids[at(e.child)]);
    record_parent(parents_[child], ids[at(e.parent)]);
  }
  record_shared_nodes(ids, file);
  add_report(parts);
}

void JoinedTrees::record_shared_nodes(const std::vector<std::int32_t>& nodes,
                                      const std::string& file) {
  const std::size_t number = files_.size();
  files_.push_back(file);
  linked_.push_back(false);
  files_of_.resize(at(builder_.names().size()), number);
  for (const std::int32_t node : nodes) {
    const std::size_t first = files_of_[at(node)];
    if (first != number) linked_[first] = linked_[number] = true;
  }
}

// Merges a part's report, without the warnings about its shape, which may not hold for the whole.
void JoinedTrees::add_report(const HierarchyParts& parts) {
  HierarchyReport& report = builder_.report();
  HierarchyBuilder alone(op_);
  if (!parts.report.warnings.empty()) {
    (void)add_tree(parts, alone);
    add_warnings(alone);
  }
  const std::vector<std::string>& shape = alone.report().warnings;
  for (const std::string& warning : parts.report.warnings) {
    if (std::find(shape.begin(), shape.end(), warning) == shape.end()) {
      report.warnings.push_back(warning);
    }
  }
  report.duplicate_edges += parts.report.duplicate_edges;
  report.self_edges += parts.report.self_edges;
  report.records_without_node += parts.report.records_without_node;
  report.skipped.insert(report.skipped.end(), parts.report.skipped.begin(),
                        parts.report.skipped.end());
}

Hierarchy JoinedTrees::finish() {
  add_warnings(builder_);
  const auto apart = std::count(linked_.begin(), linked_.end(), false);
  if (apart > 0 && files_.size() > 1) {
    const auto first = std::find(linked_.begin(), linked_.end(), false) - linked_.begin();
    builder_.report().warnings.push_back(text(apart, " of ", files_.size(), " files with parents, ",
                                              files_[at(first)], apart > 1 ? " first," : "",
                                              " share no node with the others"));
  }
  return builder_.finish();
}

}  // namespace spiraltorch::read
