// An exact nearest-neighbour index for points in hyperbolic space.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/search/points.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {
class HierarchyEmbedding;
struct SafetensorsFile;
}  // namespace spiraltorch

/// Exact nearest neighbours in hyperbolic space.
namespace spiraltorch::search {

class IndexParts;

/// The space and the names of an index's points. If the points record their own space (see
/// `nn::Parameter`), that space replaces the defaults "poincare" and −1. Other values that conflict
/// with it give a warning.
struct IndexOptions {
  /// The model: "poincare" for points of the ball, or "lorentz" for points of the hyperboloid, with
  /// the time coordinate first.
  std::string manifold = "poincare";
  double curvature = -1.0;
  /// A name for each point. Without names, points are named by their rows: "0", "1", …
  std::vector<std::string> names{};
};

/// Filters on the points that a query may return.
struct Among {
  /// Keeps only points that are nearer the origin than the query, as more general nodes are.
  bool ancestors = false;
  /// Keeps only these rows. An entry of −1, which faiss and `Neighbours` use for a missing result,
  /// is ignored.
  std::optional<std::vector<std::int64_t>> rows{};
};

/// The nearest points of several queries, nearest first. Ties are ordered by row.
struct Neighbours {
  IndexTensor rows;  ///< (queries, k); padded with −1 if there are fewer results
  Tensor distances;  ///< (queries, k); infinite where the row is −1
};

/// An exact nearest-neighbour index, based on k-d trees. Results equal those of a brute-force
/// search in double precision, in the order that `HierarchyEmbedding::evaluate` ranks by. Other
/// threads may query while one adds points, and they see each addition atomically.
///
/// Its functions throw `InvalidArgument` if there is no point, a point is not finite, has the wrong
/// width or lies outside the space, k is below 1, or a name occurs twice. They throw `OutOfRange`
/// if a name or row is unknown, and `IoError` if a file cannot be read or written.
///
/// @code
///   const search::Index index(embedding);
///   const auto [rows, distances] = index.nearest(embedding.vectors(), 10);
///   for (const auto& [name, distance] : index.within("dog.n.01", 3.0)) { … }
/// @endcode
class SPIRALTORCH_API Index {
 public:
  /// Names and distances, nearest first.
  using Found = std::vector<std::pair<std::string, double>>;

  /// Indexes a snapshot of an embedding, with its rows and names. Throws `InvalidArgument`
  /// (`empty_input`) if it is not fitted.
  explicit Index(const HierarchyEmbedding& embedding);
  /// Indexes the rows of a matrix.
  explicit Index(const PointRows& points, IndexOptions options = {});

  Index(const Index& other);
  Index& operator=(const Index& other);
  ~Index();

  /// Returns the k nearest neighbours of each point, which is given in the index's coordinates. The
  /// result has fewer than k columns if the index has fewer than k points.
  [[nodiscard]] Neighbours nearest(const PointRows& points, std::int64_t k = 10,
                                   const Among& among = {}) const;
  /// Returns the neighbours of named points of the index, excluding the points themselves.
  [[nodiscard]] Neighbours nearest_many(List<std::string> names, std::int64_t k = 10,
                                        const Among& among = {}) const;
  [[nodiscard]] Found nearest(std::string_view name, std::int64_t k = 10,
                              const Among& among = {}) const;
  /// Returns all other points within `radius` of a named point.
  [[nodiscard]] Found within(std::string_view name, double radius, const Among& among = {}) const;
  /// Returns all points within `radius` of a single query point.
  [[nodiscard]] Found within(const PointRows& point, double radius, const Among& among = {}) const;

  /// Inserts points without a rebuild, and returns the row of the first. If the index has names,
  /// the new points need names too.
  std::int64_t add(const PointRows& points, List<std::string> names = {});

  [[nodiscard]] std::int64_t size() const noexcept;
  /// Returns the number of coordinates of an input point.
  [[nodiscard]] std::int64_t width() const noexcept;
  [[nodiscard]] double curvature() const noexcept;
  /// Returns the bytes that coordinates and tree take, without the names.
  [[nodiscard]] std::size_t bytes() const noexcept;
  /// Returns the row of a name. Throws `OutOfRange` if it is unknown.
  [[nodiscard]] std::int64_t row(std::string_view name) const;
  /// Returns the name of a row. Throws `OutOfRange` if there is no such row.
  [[nodiscard]] std::string name(std::int64_t row) const;

  /// Saves as safetensors. `load` also reads an embedding's file that was saved with an index. It
  /// memory-maps the file, so that processes share it; the file may be replaced meanwhile, but not
  /// truncated.
  void save(const std::string& path) const;
  [[nodiscard]] static Index load(const std::string& path);
  /// Returns what `save` writes, in memory.
  [[nodiscard]] std::vector<std::byte> to_bytes() const;
  /// Reads what `to_bytes` returned.
  [[nodiscard]] static Index from_bytes(std::span<const std::byte> bytes);
  [[nodiscard]] std::string repr() const;

 private:
  friend class IndexParts;
  explicit Index(std::unique_ptr<IndexParts> parts) noexcept;
  [[nodiscard]] static Index read(const SafetensorsFile& file, const std::string& path);
  std::unique_ptr<IndexParts> parts_;
};

}  // namespace spiraltorch::search
