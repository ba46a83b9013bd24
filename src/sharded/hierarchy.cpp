// Reads a sharded hierarchy. In each round every rank reads one file with the ordinary reader, the
// name directory numbers its nodes, and all ranks exchange the edges as pairs of ids. Names, labels
// and weights are held by one rank each.
#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/checksum.hpp"
#include "embed/train/tiles/distributed_engine.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/table_parts.hpp"
#include "sharded/folder.hpp"
#include "sharded/name_directory.hpp"
#include "sharded/state.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::distributed {
namespace {

// Writes or reads a plain value, a string, or a list of these.
template <class T>
void transfer_field(Packet& packet, bool writes, T& field) {
  if constexpr (std::is_trivially_copyable_v<T>) {
    writes ? packet.put(field) : void(field = packet.take<T>());
  } else {
    std::size_t size = field.size();
    transfer_field(packet, writes, size);
    field.resize(size);
    for (auto& item : field) transfer_field(packet, writes, item);
  }
}

read::PartLayout share_layout(Group& group, const std::vector<std::string>& files,
                              const ReadOptions& options) {
  read::PartLayout layout;
  Packets packets = group.gather_results([&](Packet& own) {
    if (group.rank() > 0) return;
    read::find_part_layout(files, options).visit([&](auto&... fields) {
      (transfer_field(own, true, fields), ...);
    });
  });
  layout.visit([&](auto&... fields) { (transfer_field(packets[0], false, fields), ...); });
  return layout;
}

// A single file needs no shared layout, and may have any format.
read::TablePart read_file(const std::string& path, const std::optional<read::PartLayout>& layout,
                          const ReadOptions& options) {
  read::TablePart out = layout ? read::read_part(path, *layout, options)
                               : read::TablePart{Hierarchy::read(path, options)};
  if (!out.tree) return out;
  const Hierarchy& tree = *out.tree;
  out.flags.resize(at(tree.size()));
  for (const std::string& warning : tree.report().warnings)
    warn_data(text("[read] ", path, ": ", warning));
  if (tree.edges().empty() && tree.size() > 1)
    warn_data(
        text("[read] ", path, ": got ", tree.size(), " names without any parent, which are roots"));
  return out;
}

// Returns whether the first edge is disconnected from all others, as a header that was read as an
// edge would be. The first record's child is node 0.
bool is_first_edge_isolated(const std::vector<BareEdge>& edges) {
  const auto is_first = [](const BareEdge& e) { return e.child < 2 && e.parent < 2; };
  const auto joins = [](const BareEdge& e) { return (e.child < 2) != (e.parent < 2); };
  return !std::ranges::all_of(edges, is_first) && edges.front().child == 0 &&
         edges.front().parent == 1 && std::ranges::none_of(edges, joins);
}

struct DoubtedEdge {
  BareEdge edge;
  std::string file, cells;
  bool is_respelt = false;
};

// Reports first records that may be headers, because their names are linked only to names of other
// first records. A forest's smallest tree can look the same, so most cases are only warnings.
void check_doubted(const std::vector<DoubtedEdge>& doubted, const std::vector<BareEdge>& edges) {
  if (doubted.empty()) return;
  std::unordered_map<std::int32_t, bool> is_linked;
  for (const DoubtedEdge& d : doubted) is_linked[d.edge.child] = is_linked[d.edge.parent] = false;
  for (const BareEdge& e : edges) {
    const auto child = is_linked.find(e.child), parent = is_linked.find(e.parent);
    if ((child == is_linked.end()) != (parent == is_linked.end()))
      (child == is_linked.end() ? parent : child)->second = true;
  }
  for (const DoubtedEdge& d : doubted) {
    if (is_linked[d.edge.child] || is_linked[d.edge.parent]) continue;
    const std::string got = text(d.file, ": first record: got ", d.cells);
    if (d.is_respelt) {
      fail(Errc::invalid_value, "read",
           text(got, ", expected the header as the first file spells it, below no other record"));
    }
    warn_data(text("[read] ", got,
                   ", which is read as an edge; if it is a header, give the file the ",
                   "header and the columns of the first"));
  }
}

// Returns the edges of all files. The weighted edges of this rank's files also go to `weights`.
std::vector<BareEdge> read_edges(const std::vector<std::string>& files, const ShardOptions& given,
                                 NameDirectory& directory, std::vector<Edge>& weights) {
  Group& group = *given.comm.group();
  const ReadOptions options{given.columns, given.header, given.delimiter, given.encoding};
  std::optional<read::PartLayout> layout;
  if (files.size() > 1) layout = share_layout(group, files, options);

  std::vector<BareEdge> edges;
  std::vector<DoubtedEdge> doubted;
  for (std::size_t first = 0; first < files.size(); first += at(group.ranks())) {
    // Each rank reads one file, and gets the ids of its nodes.
    read::TablePart file;
    group.alike([&] {
      if (const std::size_t own = first + at(group.rank()); own < files.size())
        file = read_file(files[own], layout, options);
    });
    const std::vector<std::int32_t> ids = directory.assign_ids(file);

    // Pack the edges as pairs of ids, and keep their weights.
    Packet own;
    own.put_list(file.header_like);
    own.put(file.is_respelt);
    for (const Edge& e : file.tree ? std::move(*file.tree).edges() : std::vector<Edge>()) {
      const BareEdge edge{ids[at(e.child)], ids[at(e.parent)]};
      if (edge.child == edge.parent) continue;
      own.put(edge);
      if (e.weight != 1) weights.push_back({edge.child, edge.parent, e.weight});
    }
    file = {};

    // All ranks receive all edges. A file's first edge may be its header.
    std::size_t next = first;
    for (Packet& from : group.gather(own)) {
      const std::string cells(from.take_text());
      const bool is_respelt = from.take<bool>();
      const std::size_t before = edges.size();
      while (!from.is_read()) edges.push_back(from.take<BareEdge>());
      if (!cells.empty() && edges.size() > before)
        doubted.push_back({edges[before], files[next], cells, is_respelt});
      ++next;
    }
  }

  // Check the first records that may be headers.
  group.same([&] {
    require(
        !layout || options.header || !layout->table.titles.empty() ||
            !is_first_edge_isolated(edges),
        Errc::invalid_value, "read",
        "first record: got two names that are linked to no other, expected the option header to "
        "say whether they name the columns");
    check_doubted(doubted, edges);
  });
  return edges;
}

template <class E>
void remove_nodes(const std::vector<std::int32_t>& removed, std::vector<E>& edges) {
  if (removed.empty()) return;
  for (E& e : edges) {
    e.child = renumbered(e.child, removed);
    e.parent = renumbered(e.parent, removed);
  }
  std::erase_if(edges, [](const E& e) { return e.child < 0 || e.parent < 0; });
}

std::string describe_options(const std::vector<std::string>& files, const ShardOptions& o) {
  std::string out = "columns";
  for (const auto& column : o.columns)
    out += std::visit([](const auto& c) { return text(' ', c); }, column);
  out += text("\nheader ", o.header ? (*o.header ? "true" : "false") : "none", "\ndelimiter ",
              o.delimiter.value_or('?'), "\nencoding ", o.encoding.value_or("none"), '\n');
  for (const std::string& file : files) out += text("the file '", file, "'\n");
  return out;
}

}  // namespace

ShardedHierarchy::ShardedHierarchy(std::shared_ptr<const Parts> parts) : parts_(std::move(parts)) {}

ShardedHierarchy ShardedHierarchy::read(const std::vector<std::string>& paths,
                                        const ShardOptions& options) {
  Group& group = *options.comm.group();
  std::shared_ptr<Parts> parts;
  group.together("read", "", [&] {
    // All ranks must have the same files and options.
    std::vector<std::string> files;
    group.alike([&] { files = files_in(paths); });
    group.agree(describe_options(files, options));

    // Read the edges, and remove the names that only mark roots.
    NameDirectory directory(group);
    std::vector<Edge> weights;
    std::vector<BareEdge> edges = read_edges(files, options, directory, weights);
    const std::vector<std::int32_t> marks = directory.remove_root_marks();
    remove_nodes(marks, edges);
    remove_nodes(marks, weights);
    group.same([&] {
      require(!edges.empty(), Errc::empty_input, "read",
              "no edges: a hierarchy needs at least one edge between two nodes");
    });

    // Build the skeleton, which determines each node's rank, and send each name to that rank.
    const std::uint64_t sum = checksum_of(std::as_bytes(std::span(edges)), 0);
    const auto repeat = [&](const BareEdge& e) {
      if (e.child % group.ranks() == group.rank()) weights.push_back({e.child, e.parent, 0});
    };
    parts = std::make_shared<Parts>(
        Parts{options.comm.group(),
              Skeleton::of(directory.size(), std::move(edges), repeat,
                           [&](std::int32_t node) { directory.refuse_cycle(node); })});
    parts->weights = std::move(weights);
    parts->nodes = parts->skeleton.nodes_of(tiles::partition_of(group));
    parts->checksum = hex_digits(sum + directory.distribute_names(*parts));
  });
  return ShardedHierarchy(std::move(parts));
}

Hierarchy ShardedHierarchy::gather() const {
  const Parts& parts = *parts_;

  // Exchange all ranks' weights, names and labels.
  Packets packets;
  parts.group->together("gather", parts.checksum, [&] {
    Packet own;
    own.put_list(parts.weights);
    for (std::int32_t row = 0; row < parts.names.size(); ++row) {
      own.put(parts.nodes[at(row)]);
      NodeText::of(parts.names, row).put(own);
    }
    packets = parts.group->gather(own);
  });

  // Add up the weights of each edge, and order the names by node.
  struct Weight {
    double given = 0;             // sum of the weights that files specify
    std::int64_t unweighted = 1;  // files that list the edge without a weight
  };
  std::map<std::pair<std::int32_t, std::int32_t>, Weight> weights;
  bool has_weights = false;  // without any, a repeated edge counts once
  std::vector<NodeText> nodes(at(size()));
  for (Packet& from : packets) {
    for (const Edge& e : from.take_list<Edge>()) {
      Weight& weight = weights[{e.child, e.parent}];
      weight.given += e.weight;
      has_weights = has_weights || e.weight != 0;
      weight.unweighted += e.weight == 0 ? 1 : -1;
    }
    while (!from.is_read()) {
      const auto node = from.take<std::int32_t>();
      nodes[at(node)] = NodeText::take(from);
    }
  }

  // Build the hierarchy from the skeleton's edges.
  HierarchyBuilder out("gather");
  for (const NodeText& node : nodes) node.add_to(out);
  for (std::int32_t child = 0; child < size(); ++child) {
    for (const std::int32_t parent : parts.skeleton.parents.row(child)) {
      const auto found = weights.find({child, parent});
      const auto [given, unweighted] = found == weights.end() ? Weight() : found->second;
      out.distinct_edge(child, parent, has_weights ? given + static_cast<double>(unweighted) : 1.0);
    }
  }
  return out.finish();
}

NodeText NodeText::of(const NodeNames& names, std::int32_t node) {
  const std::string_view name = names.names()[at(node)], label = names.label(node);
  return {name, label == name ? std::string_view() : label};
}

void NodeText::put(Packet& to) const {
  to.put_list(name);
  to.put(!label.empty());
  if (!label.empty()) to.put_list(label);
}

NodeText NodeText::take(Packet& from) {
  return {from.take_text(), from.take<bool>() ? from.take_text() : std::string_view()};
}

void NodeText::add_to(HierarchyBuilder& builder) const {
  const std::int32_t node = builder.node(name);
  if (!label.empty()) builder.names().set_label(node, label);
}

std::int32_t ShardedHierarchy::Parts::row_of(std::int32_t node) const {
  const auto found = std::ranges::lower_bound(nodes, node);
  return found != nodes.end() && *found == node ? static_cast<std::int32_t>(found - nodes.begin())
                                                : -1;
}

std::int64_t ShardedHierarchy::size() const noexcept { return parts_->skeleton.size(); }
std::int64_t ShardedHierarchy::pairs() const noexcept { return parts_->skeleton.pairs; }
std::vector<std::string> ShardedHierarchy::local_names() const { return parts_->names.names(); }

std::string ShardedHierarchy::repr() const {
  const Skeleton& s = parts_->skeleton;
  return text("ShardedHierarchy(nodes=", size(), ", edges=", s.parents.ids.size(),
              ", roots=", std::ranges::count(s.forest.parent, -1),
              ", world_size=", parts_->group->ranks(), ')');
}

}  // namespace spiraltorch::distributed
