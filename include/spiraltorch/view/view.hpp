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
  /// A link's address: http, https, mailto, or relative to the page.
  std::optional<std::string> link{};
  /// An image's address, in the forms of `link`. It is loaded when its node is selected.
  std::optional<std::string> image{};
  std::optional<std::string> text{};    ///< the text in the node's details panel
  std::optional<std::string> colour{};  ///< categories, numbers, or colours such as "#2b6fdb"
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
  /// The hierarchy that gives the edges, sizes and colours. A single root is drawn at the centre.
  /// The default is the embedding's own hierarchy, unless it has a cycle.
  const Hierarchy* hierarchy = nullptr;
  /// The file of the table that `columns` refers to. Alternatively, `rows` gives the table as
  /// record batches, which are released after reading. The column that names the nodes is detected.
  std::string table{};
  ArrowArrayStream* rows = nullptr;
  ViewColumns columns{};
  /// A second embedding, shown on the right. Selecting a node there also selects it here.
  const HierarchyEmbedding* beside = nullptr;
  /// How the table's file is read: its part, encoding, delimiter and header.
  ReadOptions reading{};
  /// The nodes to highlight. If a node has several marks, the first gives its colour. Marks replace
  /// `columns.colour`.
  std::vector<NodeMark> marks{};
  /// The language of the labels; see `Hierarchy::with_language`.
  std::optional<std::string> language{};
};

/// Writes the Poincaré disk of an embedding as one HTML file that needs no network. In the page,
/// dragging translates by an isometry, the mouse wheel zooms, and a search moves to a node.
///
/// Embeddings of one or two dimensions are shown as they are. With more dimensions, the hierarchy
/// is laid out for the page: each branch has a sector of its own, and each node keeps its distance
/// from the root (or from the origin, if there is no single root). Without a hierarchy
/// (`HierarchyEmbedding::without_hierarchy`), the tangent vectors at the origin are projected onto
/// their two principal axes, and keep their lengths. Distances and neighbours in a node's details
/// always come from the embedding.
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
