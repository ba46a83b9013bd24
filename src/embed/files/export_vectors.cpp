// Exports points for vector databases. A hyperbolic ball about u is a Euclidean ball about u/(1+t),
// where t = |u−v|²/(1−|v|²) for any v on its surface. If t is set to its typical value for the k-th
// neighbour, L2 distance from u/(1+t) therefore ranks the neighbours first. If all points have
// similar radii, t varies between queries, and inner products on the hyperboloid (−cosh of the
// distance) do better. They lose precision only far from the origin.
#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/text_name.hpp"
#include "embed/ball.hpp"
#include "embed/files/write_records.hpp"
#include "io/csv.hpp"
#include "search/space.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/vectors.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/search/index.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kOp = "export_vectors";
constexpr std::int64_t kNeighbours = 10;
constexpr std::int64_t kMinQueries = 20, kMaxQueries = 200;  // sample queries for tuning
constexpr double kSameDepth = 1.0;  // spread of the radii in the ball of curvature −1

struct UnitPoints {
  std::vector<double> points;  // in the unit ball, row-major
  std::int64_t dim;
  [[nodiscard]] std::int64_t count() const { return std::ssize(points) / dim; }
  [[nodiscard]] std::span<const double> row(std::int64_t i) const {
    return {&points[at(i * dim)], at(dim)};
  }
};

// Whether nine in ten points have nearly the same distance from the origin.
bool is_one_shell(const UnitPoints& unit) {
  std::vector<double> radii;
  for (std::int64_t i = 0; i < unit.count(); ++i) {
    radii.push_back(2 * std::atanh(std::sqrt(ball::square(unit.row(i)))));
  }
  const auto low = radii.begin() + std::ssize(radii) / 20;
  const auto high = radii.begin() + std::ssize(radii) * 19 / 20;
  std::nth_element(radii.begin(), low, radii.end());
  const double least = *low;
  std::nth_element(radii.begin(), high, radii.end());
  return *high - least < kSameDepth;
}

// Maps a point to the hyperboloid, with the time coordinate last.
void to_hyperboloid(std::span<const double> x, double* out) {
  const double square = ball::square(x);
  for (std::size_t j = 0; j < x.size(); ++j) out[j] = 2 * x[j] / (1 - square);
  out[x.size()] = (1 + square) / (1 - square);
}

std::vector<float> to_database_vectors(const UnitPoints& unit, bool inner) {
  if (!inner) return {unit.points.begin(), unit.points.end()};
  std::vector<float> out;
  std::vector<double> all(at(unit.count() * (unit.dim + 1)));
  double time = 0.0;
  for (std::int64_t i = 0; i < unit.count(); ++i) {
    to_hyperboloid(unit.row(i), &all[at(i * (unit.dim + 1))]);
    time += all[at(i * (unit.dim + 1) + unit.dim)] / static_cast<double>(unit.count());
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    const bool is_time = i % at(unit.dim + 1) == at(unit.dim);
    out.push_back(static_cast<float>(all[i] - (is_time ? time : 0.0)));
  }
  return out;
}

// Some nodes and their true neighbours.
struct Sample {
  std::vector<std::int64_t> rows, nearest;  // `nearest` has k entries for each row
  std::int64_t k = 0;
};

Sample sample_queries(const HierarchyEmbedding& embedding, const UnitPoints& unit) {
  constexpr std::int64_t kCompared = 20'000'000;  // the budget of vector comparisons
  const std::int64_t count = unit.count();
  const std::int64_t queries =
      std::min(count, std::clamp(kCompared / count, kMinQueries, kMaxQueries));
  Sample out;
  std::vector<std::string> names;
  for (std::int64_t q = 0; q < queries; ++q) {
    out.rows.push_back(q * count / queries);
    names.push_back(embedding.names()[at(out.rows.back())]);
  }
  out.k = std::min(kNeighbours, count - 1);
  if (out.k > 0) out.nearest = search::Index(embedding).nearest_many(names, out.k).rows.data();
  return out;
}

// The recall of an exact search in the database's metric.
double measure_recall(const VectorGuide& guide, const UnitPoints& unit,
                      const std::vector<float>& all, const Sample& sample) {
  const std::int64_t count = unit.count(), width = guide.width, k = sample.k;
  const bool l2 = guide.metric == "l2";
  std::vector<std::int64_t> right(sample.rows.size());
  parallel_for(std::ssize(sample.rows), 1, [&](std::int64_t begin, std::int64_t end) {
    std::vector<std::pair<float, std::int64_t>> found(at(count));
    for (std::int64_t q = begin; q < end; ++q) {
      const auto self = unit.row(sample.rows[at(q)]);
      const std::vector<float> u = guide.queries({{self.begin(), self.end()}, 1}).data();
      for (std::int64_t v = 0; v < count; ++v) {
        const float* y = &all[at(v * width)];
        float sum = 0;
        for (std::int64_t j = 0; j < width; ++j) {
          const float apart = u[at(j)] - y[j];
          sum += l2 ? apart * apart : -u[at(j)] * y[j];
        }
        found[at(v)] = {sum, v};
      }
      const auto most = found.begin() + std::min(guide.candidates + 1, count);
      std::nth_element(found.begin(), most - 1, found.end());
      for (std::int64_t i = 0; i < k; ++i) {
        const std::int64_t wanted = sample.nearest[at(q * k + i)];
        right[at(q)] += std::any_of(found.begin(), most,
                                    [wanted](const auto& one) { return one.second == wanted; });
      }
    }
  });
  const std::int64_t sum = std::reduce(right.begin(), right.end());
  return static_cast<double>(sum) / static_cast<double>(k * std::ssize(sample.rows));
}

// Tunes the query transformation u/(1+t), and measures its recall. t is the typical value of
// |u−v|²/(1−|v|²) for the last neighbour v. Too large a t wastes candidates, and too small a t
// misses neighbours.
void tune_queries(const HierarchyEmbedding& embedding, const UnitPoints& unit,
                  const std::vector<float>& all, VectorGuide& guide) {
  const Sample sample = sample_queries(embedding, unit);
  if (sample.k == 0) {
    guide.recall = 1.0;
    return;
  }
  if (guide.metric == "ip") {
    guide.recall = measure_recall(guide, unit, all, sample);
    return;
  }
  std::vector<double> last;
  for (std::size_t q = 0; q < sample.rows.size(); ++q) {
    const auto v = unit.row(sample.nearest[(q + 1) * at(sample.k) - 1]);
    last.push_back(ball::squared_distance(unit.row(sample.rows[q]), v) / (1.0 - ball::square(v)));
  }
  std::sort(last.begin(), last.end());
  VectorGuide tried = guide;
  guide.recall = -1.0;
  for (const double share : {0.5, 0.75, 0.9, 0.97}) {
    tried.shrink = last[static_cast<std::size_t>(share * static_cast<double>(last.size() - 1))];
    tried.recall = measure_recall(tried, unit, all, sample);
    if (tried.recall > guide.recall) guide = tried;
  }
}

// An engine's import format: the text before, between and after the rows, and in each row the
// text before and after its vector.
struct RecordFormat {
  std::string_view engine, first, between, last;
  std::string (*head)(std::size_t row, const std::string& name);
  char tail;
};

std::string qdrant_head(std::size_t row, const std::string& name) {
  return text("{\"id\":", row, ",\"payload\":{\"name\":", Json(name).dump(), "},\"vector\":");
}

std::string milvus_head(std::size_t row, const std::string& name) {
  return text("{\"id\":", row, ",\"name\":", Json(name).dump(), ",\"vector\":");
}

std::string pgvector_head(std::size_t row, const std::string& name) {
  std::string out = text(row, ',');
  io::put_quoted(out, name);
  return out + ",\"";
}

constexpr std::array kRecordFormats{
    RecordFormat{"qdrant", "", "\n", "\n", qdrant_head, '}'},
    RecordFormat{"milvus", "[\n", ",\n", "\n]\n", milvus_head, '}'},
    RecordFormat{"pgvector", "id,name,embedding\n", "\n", "\n", pgvector_head, '"'}};

void write_rows(const std::string& path, const RecordFormat& format,
                const std::vector<std::string>& names, const std::vector<float>& all,
                std::size_t width) {
  const auto append = [&](std::string& out, std::size_t i) {
    out += format.head(i, names[i]);
    for (std::size_t j = 0; j < width; ++j)
      (out += j == 0 ? '[' : ',') += to_text(all[i * width + j]);
    out += text(']', format.tail, i + 1 < names.size() ? format.between : format.last);
  };
  write_records(kOp, path, std::string(format.first), names.size(), append);
}

// Writes NumPy's .npy format 1.0, whose header is padded to a multiple of 64 bytes.
void write_npy(const std::string& path, const std::vector<float>& all, std::int64_t width) {
  std::string head = text("{'descr': '<f4', 'fortran_order': False, 'shape': (",
                          std::ssize(all) / width, ", ", width, "), }");
  head.append(63 - (head.size() + 10) % 64, ' ') += '\n';
  std::string out("\x93NUMPY\x01\x00", 8);
  out += static_cast<char>(head.size() % 256);
  out += static_cast<char>(head.size() / 256);
  out += head;
  const std::array parts{std::as_bytes(std::span(out)), std::as_bytes(std::span(all))};
  write_file(kOp, path, parts);
}

}  // namespace

Tensor VectorGuide::queries(const search::PointRows& points) const {
  const std::int64_t dim = metric == "l2" ? width : width - 1;
  const search::Space space{lorentz ? search::Model::hyperboloid : search::Model::ball,
                            -1.0 / (radius * radius), radius, dim};
  const std::vector<double> unit = space.placed("queries", points);
  std::vector<double> out(at(points.rows * width));
  for (std::int64_t i = 0; i < points.rows; ++i) {
    const double* u = &unit[at(i * dim)];
    double* to = &out[at(i * width)];
    if (metric == "l2") {
      std::transform(u, u + dim, to, [this](double x) { return x / (1.0 + shrink); });
    } else {
      to_hyperboloid({u, at(dim)}, to);
      to[dim] = -to[dim];
    }
  }
  return Tensor(points.rows, width, std::span<const double>(out), kOnHost);
}

std::string VectorGuide::text() const {
  const bool l2 = metric == "l2";
  return spiraltorch::text(
      vectors, " vectors of ", width, " numbers for ", engine,
      "\nmetric: ", l2 ? "L2" : "inner product", "\nquery with: ",
      l2 ? spiraltorch::text("u/(1 + ", to_text(static_cast<float>(shrink)),
                             "), u the query's point of the ball of radius 1")
         : std::string(
               "(x, -t), the query's point of the hyperboloid with its time t last, negated"),
      "\nthen: rank the first ", candidates, " again by hyperbolic distance",
      "\nrecall@10 so: ", to_text(static_cast<float>(recall)),
      " if all vectors are compared; graph indexes find fewer",
      "\nstore as: float32; half precision and quantisation destroy points near the boundary\n");
}

std::string VectorGuide::json() const {
  return Json({{"engine", engine},
               {"metric", metric},
               {"shrink", shrink},
               {"vectors", vectors},
               {"width", width},
               {"candidates", candidates},
               {"recall", recall}})
      .dump();
}

VectorGuide export_vectors(const HierarchyEmbedding& embedding, const std::string& path,
                           const std::string& engine) {
  const auto format = std::find_if(kRecordFormats.begin(), kRecordFormats.end(),
                                   [&](const RecordFormat& f) { return f.engine == engine; });
  check_word(kOp, "engine", engine, {"faiss", "qdrant", "milvus", "pgvector", "numpy"});
  check_unpacked_name(kOp, path);
  if (format != kRecordFormats.end()) check_text_name(kOp, path, "*.jsonl, *.json or *.csv");
  const HierarchyEmbedding now(embedding);  // NOLINT(performance-unnecessary-copy-initialization)
  const EmbeddingOptions& options = now.options();
  const UnitPoints unit{now.unit_coordinates(), options.dim};
  if (now.exact_nodes() && options.dtype == EmbeddingDtype::float64) {
    warn_data(
        "[export_vectors] float32 vectors cannot hold the exact caps of a float64 embedding: "
        "construct it in float32, or use export_table");
  }
  // Exact embeddings are exported as ball coordinates, which their ancestor test needs.
  const bool inner = !now.exact_nodes() && is_one_shell(unit);
  VectorGuide guide{.engine = engine,
                    .metric = inner ? "ip" : "l2",
                    .vectors = unit.count(),
                    .width = options.dim + (inner ? 1 : 0)};
  const std::vector<float> all = to_database_vectors(unit, inner);
  tune_queries(now, unit, all, guide);
  guide.radius = 1.0 / std::sqrt(-options.curvature);
  guide.lorentz = options.manifold == "lorentz";
  if (format == kRecordFormats.end()) {
    write_npy(path, all, guide.width);
  } else {
    write_rows(path, *format, now.names(), all, at(guide.width));
  }
  return guide;
}

}  // namespace spiraltorch
