#include "view/data.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/base64.hpp"
#include "base/shown.hpp"
#include "embed/state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "view/layout.hpp"
#include "view/node_attributes.hpp"

namespace spiraltorch::detail {
namespace {

// Encodes little-endian words in base64.
struct Base64 {
  std::string bytes{};
  void put(std::uint32_t word, int bits = 32) {
    for (int shift = 0; shift < bits; shift += 8) bytes += static_cast<char>(word >> shift);
  }
  [[nodiscard]] std::string finish() const { return encode_base64(bytes); }
};

template <class Numbers>
std::string floats_of(const Numbers& numbers) {
  Base64 out;
  for (const auto v : numbers) out.put(std::bit_cast<std::uint32_t>(static_cast<float>(v)));
  return out.finish();
}

// Returns the points in the unit ball. Rejects a Euclidean embedding, which the disk cannot show.
std::vector<double> unit_points(const HierarchyEmbedding& embedding) {
  const EmbeddingOptions& o = embedding.options();
  require(o.manifold != "euclidean", Errc::unsupported, "view",
          "manifold: got 'euclidean', expected a hyperbolic embedding ('poincare' or 'lorentz')");
  (void)EmbeddingState::of(embedding, "view");  // refuses coordinates that are not finite
  return embedding.unit_coordinates();
}

// Writes one parent for each of the page's rows (a root is its own parent), and then any further
// edges as pairs. `row_of` has the row of each node.
void put_edges(Json& data, const Hierarchy& hierarchy, const std::vector<std::uint32_t>& row_of,
               std::size_t rows) {
  std::vector<std::uint32_t> up(rows);
  std::iota(up.begin(), up.end(), 0U);
  Base64 further;
  for (const Edge& e : hierarchy.edges()) {
    const std::uint32_t child = row_of[static_cast<std::size_t>(e.child)];
    const std::uint32_t parent = row_of[static_cast<std::size_t>(e.parent)];
    if (up[child] == child) {  // also true if the child was merged with a parent
      up[child] = parent;
    } else if (child != parent) {
      further.put(child);
      further.put(parent);
    }
  }
  Base64 first;
  for (const std::uint32_t parent : up) first.put(parent);
  data.set("up", first.finish());
  data.set("edges", further.finish());
}

std::vector<double> lengths_of(const std::vector<double>& tangents, std::size_t dim) {
  std::vector<double> out;
  for (std::size_t i = 0; i < tangents.size(); i += dim) {
    const std::span row(tangents.data() + i, dim);
    out.push_back(std::sqrt(std::inner_product(row.begin(), row.end(), row.begin(), 0.0)));
  }
  return out;
}

// Encodes unit directions in 24-bit fixed point, which is as accurate as float32 and a quarter
// shorter.
std::string directions_of(const std::vector<double>& tangents, const std::vector<double>& lengths,
                          std::size_t dim) {
  constexpr double kOne = 0x7FFFFF;
  Base64 out;
  for (std::size_t i = 0; i < tangents.size(); ++i) {
    const double part = lengths[i / dim] > 0.0 ? tangents[i] / lengths[i / dim] : 0.0;
    out.put(static_cast<std::uint32_t>(static_cast<std::int32_t>(std::lround(part * kOne))), 24);
  }
  return out.finish();
}

std::string doubles_of(const std::vector<double>& numbers) {
  Base64 out;
  for (const double x : numbers) {
    const auto bits = std::bit_cast<std::uint64_t>(x);
    out.put(static_cast<std::uint32_t>(bits));
    out.put(static_cast<std::uint32_t>(bits >> 32));
  }
  return out.finish();
}

// Writes the data from which the page computes distances. At distance r from the centre, rounding a
// direction moves a point by about 1e-7 sinh r. If that exceeds 0.01, the page gets the embedding's
// own coordinates instead.
void put_distance_data(Json& data, const std::vector<double>& points,
                       const EmbeddingOptions& options, std::optional<std::size_t> centre) {
  constexpr double kFarthestRounded = 12.5;
  const auto dim = static_cast<std::size_t>(options.dim);
  const std::vector<double> tangents = tangents_at(points, dim, dim > 2 ? centre : std::nullopt);
  const std::vector<double> far = lengths_of(tangents, dim);
  if (dim > 2) data.set("far", floats_of(far));
  const double error = std::sinh(std::ranges::max(far)) / std::sqrt(-options.curvature);
  if (error <= std::sinh(kFarthestRounded)) {
    if (dim > 2) data.set("space", directions_of(tangents, far, dim));
  } else if (options.dtype == "float64") {
    data.set("float64", doubles_of(points));
  } else {
    data.set("float32", floats_of(points));
  }
}

std::vector<std::uint32_t> rows_of(const HierarchyEmbedding& embedding,
                                   const Hierarchy& hierarchy) {
  std::vector<std::uint32_t> out;
  out.reserve(hierarchy.nodes().size());
  for (const std::string& name : hierarchy.nodes()) {
    check_interrupt();
    if (!embedding.contains(name)) {
      fail(Errc::out_of_range, "view",
           text("hierarchy: got the node '", shown(name), "', expected those of the embedding, of ",
                embedding.size(), " nodes in ", embedding.options().dim, " dimensions"));
    }
    out.push_back(static_cast<std::uint32_t>(embedding.index(name)));
  }
  return out;
}

// Returns the hierarchy translated into the options' language, if they specify one.
std::optional<Hierarchy> translation_of(const Hierarchy* hierarchy, const ViewOptions& options) {
  if (!options.language) return {};
  return hierarchy->with_language(*options.language);
}

// Returns each node's label, from the hierarchy if it has one, and otherwise from the embedding.
std::vector<std::string> labels_of(const HierarchyEmbedding& embedding,
                                   const Hierarchy* hierarchy) {
  std::vector<std::string> out;
  out.reserve(embedding.names().size());
  for (const std::string& name : embedding.names()) {
    check_interrupt();
    const bool here = hierarchy != nullptr && hierarchy->has_labels() && hierarchy->contains(name);
    out.push_back(here ? hierarchy->label(hierarchy->index(name))
                       : embedding.label(std::ssize(out)));
  }
  return out;
}

std::string note_of(std::int64_t dim, std::string_view centre, bool laid_out) {
  if (dim <= 2) return "Poincaré disk: an isometry moves it, distances are hyperbolic.";
  if (laid_out) {
    return text("An embedding in ", dim, " dimensions, laid out by its hierarchy. Distances from ",
                centre, " are true, and so are those in the details panel.");
  }
  return text("Projection of ", dim, " dimensions: tangent vectors at ", centre,
              ", on their two principal axes, each at its own length. Distances from ", centre,
              " are true; angles are the projection's.");
}

// Writes the node attributes that the page shows besides labels. `shown` is an embedding or a
// hierarchy.
template <class Shown>
void put_cells(Json& data, const ViewOptions& options, const std::vector<std::string>& names,
               const Shown& shown, const Hierarchy* hierarchy) {
  const FindNode find = [&](std::string_view name) -> std::int64_t {
    return shown.contains(name) ? shown.index(name) : -1;
  };
  Json cells = view_cells(options, names, find, hierarchy);
  if (!options.marks.empty()) {
    if (options.columns.colour)
      warn_usage("[view] colour is ignored with marks, which colour the nodes");
    std::vector<std::string> categories(names.size());
    auto texts = cells.value("text", categories);
    for (const auto& [node, category, note] : options.marks) {
      const auto row = static_cast<std::size_t>(shown.index(node));
      if (categories[row].empty()) categories[row] = category;
      texts[row] += text(texts[row].empty() ? "" : "\n", category, note.empty() ? "" : ": ", note);
    }
    cells.set("colour", categories);
    cells.set("text", texts);
    data.set("marked", true);
  }
  if (!cells.empty()) data.set("cells", std::move(cells));
  if (!(data["names"] == Json(names))) data.set("ids", names);
}

}  // namespace

std::shared_ptr<const Hierarchy> default_hierarchy(const HierarchyEmbedding& embedding) {
  auto stored = embedding.hierarchy();
  return stored && stored->report().depth ? stored : nullptr;
}

Json view_data(const HierarchyEmbedding& embedding, const ViewOptions& options) {
  const auto stored = options.hierarchy == nullptr ? default_hierarchy(embedding) : nullptr;
  const Hierarchy* hierarchy = stored ? stored.get() : options.hierarchy;
  require(hierarchy != nullptr || !options.language, Errc::invalid_value, "view",
          "language: the embedding contains no hierarchy: pass the one that it was fitted to");
  const auto translated = translation_of(hierarchy, options);
  const std::int64_t dim = embedding.options().dim;
  const auto width = static_cast<std::size_t>(dim);
  std::optional<std::size_t> centre;
  std::vector<std::uint32_t> rows;
  if (hierarchy != nullptr) {
    const auto roots = hierarchy->roots();
    rows = rows_of(embedding, *hierarchy);
    if (roots.size() == 1) centre = static_cast<std::size_t>(embedding.index(roots[0]));
  }
  const std::string_view from = centre && dim > 2 ? "the root" : "the origin";
  const bool laid_out = dim > 2 && hierarchy != nullptr;
  const std::vector<double> points = unit_points(embedding);
  Json data{{"note", note_of(dim, from, laid_out)},
            {"unit", PoincareBall(embedding.options().curvature).radius()},
            {"from", from},
            {"names", labels_of(embedding, translated ? &*translated : hierarchy)}};
  if (hierarchy != nullptr) put_edges(data, *hierarchy, rows, embedding.names().size());
  if (laid_out && embedding.exact_nodes()) {  // true radii would crowd the boundary
    data.set("schematic", true);
    data.set("note",
             text("A constructed embedding in ", dim, " dimensions, laid out by its hierarchy. ",
                  "Distances in the details panel are true."));
  }
  put_distance_data(data, points, embedding.options(), centre);
  if (!laid_out) {
    const ViewLayout layout = view_layout(points, width, centre);
    data.set("home", layout.home);
    data.set("points", floats_of(layout.tangents));
  }
  put_cells(data, options, embedding.names(), embedding, hierarchy);
  return data;
}

Json view_data(const Hierarchy& hierarchy, const ViewOptions& options) {
  (void)hierarchy.depth();  // rejects cycles, which have no root
  const auto translated = translation_of(&hierarchy, options);
  const Hierarchy& labelled = translated ? *translated : hierarchy;
  std::vector<std::string> names;
  std::vector<std::uint32_t> rows;
  names.reserve(hierarchy.nodes().size());
  rows.reserve(hierarchy.nodes().size());
  for (std::int32_t i = 0; i < hierarchy.len(); ++i) {
    check_interrupt();
    names.push_back(labelled.label(i));
    rows.push_back(static_cast<std::uint32_t>(i));
  }
  Json data{{"note", ""}, {"names", names}};
  put_edges(data, hierarchy, rows, names.size());
  put_cells(data, options, hierarchy.nodes(), hierarchy, &hierarchy);
  return data;
}

}  // namespace spiraltorch::detail
