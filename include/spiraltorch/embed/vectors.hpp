// Exporting an embedding's vectors as tables and for vector databases.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/search/points.hpp"

namespace spiraltorch {

/// How to query a vector database so that it ranks exported points by hyperbolic distance.
struct SPIRALTORCH_API VectorGuide {
  std::string engine;
  /// The database metric to use. With "l2", the vectors are ball coordinates u, and queries are
  /// u/(1 + shrink). With "ip" (inner product), the vectors are points of the hyperboloid with a
  /// centred time coordinate in the last column, and queries negate that coordinate.
  std::string metric;
  double shrink = 0.0;
  std::int64_t vectors = 0;
  std::int64_t width = 0;        ///< the dimension of a vector
  std::int64_t candidates = 50;  ///< results to request, and to re-rank exactly
  /// The fraction of the true ten nearest neighbours that an exact search returns among
  /// `candidates` results, measured on a sample of nodes. Approximate graph indexes find fewer.
  double recall = 0.0;
  double radius = 1.0;  ///< the radius of the ball
  bool lorentz = false;

  /// Transforms points in the embedding's coordinates into query vectors for the database.
  [[nodiscard]] Tensor queries(const search::PointRows& points) const;
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string json() const;
};

/// Writes an embedding's points for a vector database, and returns how to query it:
/// - "numpy", "faiss": a .npy file of float32, by row;
/// - "qdrant": a JSON object a line with id, vector and the name as payload;
/// - "milvus": a JSON list of rows with id, name and vector;
/// - "pgvector": CSV for COPY with id, name and embedding.
///
/// Throws `InvalidArgument` if the engine is unknown, `Unsupported` if the embedding is Euclidean,
/// and `IoError` if the file cannot be written.
SPIRALTORCH_API VectorGuide export_vectors(const HierarchyEmbedding& embedding,
                                           const std::string& path, const std::string& engine);

/// Writes a table with a header: `id`, `label` if the nodes have labels, and the coordinates `x0`,
/// `x1`, … as `export_csv` writes them. `format` is "csv", "tsv", "parquet" or "feather"; by
/// default it follows from the extension, or else is "csv". `HierarchyEmbedding::read_points` reads
/// CSV and TSV. Throws `InvalidArgument` if the format is unknown or the extension names another,
/// and `IoError` if the file cannot be written. `guard_formulas` is as for `Hierarchy::write`.
SPIRALTORCH_API void export_table(const HierarchyEmbedding& embedding, const std::string& path,
                                  const std::optional<std::string>& format = {},
                                  bool guard_formulas = true);

}  // namespace spiraltorch
