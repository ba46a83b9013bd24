// Interactive HTML maps of hierarchies and their embeddings.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

struct ArrowArrayStream;

namespace spiraltorch {

/// Columns of a table, by name or number, whose cells a view shows for its nodes.
struct ViewColumns {
  std::optional<std::string> link{};    ///< an address: http, https, mailto, or beside the page
  std::optional<std::string> image{};   ///< the same of a picture, loaded when its node is selected
  std::optional<std::string> text{};    ///< what the node's card says
  std::optional<std::string> colour{};  ///< kinds, numbers, or colours as "#2b6fdb"
  std::optional<std::string> size{};    ///< numbers >= 0: areas of the dots
};

/// A node that a view highlights.
struct NodeMark {
  std::string node;      ///< named as for `Hierarchy::index`
  std::string category;  ///< gives the colour and the legend's entry
  std::string text{};    ///< shown in the details panel
};

/// What a view shows besides the points.
struct ViewOptions {
  std::optional<std::string> title{};  ///< by default the page's file name
  /// Edges, sizes and colours; its one root is the centre. By default the embedding's own, unless
  /// that has a cycle.
  const Hierarchy* hierarchy = nullptr;
  /// A table for `columns`: a file, or in `rows` record batches, which are released after reading.
  /// The column that names nodes is detected.
  std::string table{};
  ArrowArrayStream* rows = nullptr;
  ViewColumns columns{};
  /// A second embedding, shown on the right. Selecting a node there also selects it here.
  const HierarchyEmbedding* beside = nullptr;
  ReadOptions reading{};  ///< of the table's file: its part, encoding, delimiter and header
  /// Of several marks of a node the first gives the colour. They replace `columns.colour`.
  std::vector<NodeMark> marks{};
  std::optional<std::string> language{};  ///< of the labels: see `Hierarchy::with_language`
};

/// Writes the Poincaré disk of an embedding as one HTML file that needs no network: drag to
/// translate by an isometry, wheel to zoom, search to fly to a node.
///
/// One and two dimensions are shown as they are. Of more, the hierarchy is laid out for the page:
/// each branch has a sector of its own, and each node its distance from the one root (without one:
/// from the origin). Without a hierarchy (`HierarchyEmbedding::without_hierarchy`) a projection is
/// shown: tangent vectors at the origin on their two principal axes, each at its own length.
/// Distances and neighbours in a node's details always come from the embedding.
///
/// Throws `InvalidArgument` if the embedding is not fitted or not finite, the table names no node,
/// or the column for `size` has no numbers. Throws `Unsupported` if the embedding is not in the
/// Poincaré ball, `OutOfRange` if it lacks a node of the hierarchy or a column is unknown, and
/// `IoError` if the file cannot be written. An existing file is then unchanged.
///
/// @code
///   write_view(embedding, "disk.html", {.title = "Mammals", .hierarchy = &mammals});
/// @endcode
SPIRALTORCH_API void write_view(const HierarchyEmbedding& embedding, const std::string& path,
                                const ViewOptions& options = {});
/// Writes the map of a hierarchy without an embedding, in about a second per million nodes.
SPIRALTORCH_API void write_view(const Hierarchy& hierarchy, const std::string& path,
                                const ViewOptions& options = {});
/// Writes the map of the newer version together with the removed nodes, and a mark for each change.
SPIRALTORCH_API void write_view(const HierarchyDiff& diff, const std::string& path,
                                ViewOptions options = {});

/// Returns the page that `write_view` would write, for a server or a frame in another page.
[[nodiscard]] SPIRALTORCH_API std::string view_html(const HierarchyEmbedding& embedding,
                                                    const ViewOptions& options = {});
[[nodiscard]] SPIRALTORCH_API std::string view_html(const Hierarchy& hierarchy,
                                                    const ViewOptions& options = {});

}  // namespace spiraltorch
