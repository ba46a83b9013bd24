#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/embed/vectors.hpp>

#include "arrays.hpp"
#include "embed.hpp"
#include "objects.hpp"
#include "point_rows.hpp"

using st::HierarchyEmbedding;

// Imports points that were trained elsewhere, and exports points for vector databases.
namespace {

// Warns if the path has a text extension, because the default engine "numpy" writes binary data.
void warn_of_text_extension(std::string path) {
  for (char& c : path) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  for (const char* extension : {".csv", ".tsv", ".txt", ".json", ".jsonl"}) {
    if (!path.ends_with(extension)) continue;
    st::warn_usage(
        st::text("[export_vectors] a file named *", extension,
                 " gets NumPy's binary format; name another engine, or call export_table "
                 "for CSV"));
  }
}

// Converts a gensim PoincareModel, or its `kv`.
HierarchyEmbedding from_gensim(Given<"typing.Any"> model) {
  constexpr const char* kOp = "from_gensim";
  const nb::object vectors = nb::getattr(model, "kv", nb::borrow(model));
  if (!nb::hasattr(vectors, "index_to_key") || !nb::hasattr(vectors, "vectors")) {
    fail_type(kOp, model, "a gensim PoincareModel or its kv");
  }
  std::vector<std::string> names;
  for (nb::handle name : vectors.attr("index_to_key")) {
    names.push_back(nb::cast<std::string>(nb::str(name)));
  }
  const auto points = points_of(kOp, vectors.attr("vectors"));
  const Unlock unlock;
  return HierarchyEmbedding::from_points(std::move(names), points);
}

void bind_guide(nb::module_& m) {
  using Guide = st::VectorGuide;
  auto guide = nb::class_<Guide>(m, "VectorGuide",
                                 "Describes how to search exported points in a vector database. "
                                 "Print it for instructions.")
                   .def_ro("engine", &Guide::engine)
                   .def_ro("metric", &Guide::metric, "'l2' or 'ip'.")
                   .def_ro("shrink", &Guide::shrink,
                           "With the metric 'l2', queries are divided by 1 + shrink.")
                   .def_ro("vectors", &Guide::vectors)
                   .def_ro("width", &Guide::width, "The length of an exported vector.")
                   .def_ro("candidates", &Guide::candidates,
                           "How many candidates to fetch and re-rank by distance.")
                   .def_ro("recall", &Guide::recall,
                           "The recall of the true ten neighbours among the candidates, with an "
                           "exhaustive search.")
                   .def(
                       "queries",
                       [](const Guide& g, GivenPoints points) {
                         return g.queries(points_of("queries", points));
                       },
                       "points"_a, "The query vectors for these points.")
                   .def("__str__", &Guide::text)
                   .def("__repr__", [](const Guide& g) {
                     return "VectorGuide(engine='" + g.engine + "', metric='" + g.metric + "')";
                   });
}

}  // namespace

constexpr const char* kReadPointsDoc =
    "Reads points from word2vec's text format, CSV, rows of numbers or safetensors.\n\n"
    "A numeric first column holds names if its values are quoted or are distinct\n"
    "integers, and otherwise a coordinate. Codes such as 1.2 are read as names, with a\n"
    "warning, if they cannot be coordinates and `names` is not given.\n\n"
    "Parameters\n----------\n"
    "path : str or path\n"
    "    The file.\n"
    "names : list of str, optional\n"
    "    The name of each row, for a file without names.\n"
    "manifold : {'poincare', 'lorentz'}, default 'poincare'\n"
    "    The model in which the points are given.\n"
    "curvature : float, default -1.0\n"
    "    The curvature, which is negative. A space that the file records replaces both defaults.\n"
    "    An explicit value that differs from it causes a warning.\n"
    "guard_formulas : bool, default True\n"
    "    As in `Hierarchy.read`.";

constexpr const char* kExportVectorsDoc =
    "Writes the points for a vector database.\n\n"
    "Parameters\n----------\n"
    "path : str or path\n"
    "    The file.\n"
    "for_ : {'numpy', 'faiss', 'qdrant', 'milvus', 'pgvector'}, default 'numpy'\n"
    "    The first two get float32 rows as .npy. Qdrant gets JSON Lines with id,\n"
    "    vector, and the name as payload. Milvus gets a JSON list of rows with id, name\n"
    "    and vector, and pgvector CSV for COPY with id, name and embedding.\n\n"
    "Returns\n-------\n"
    "VectorGuide\n"
    "    The metric, and the transformation of queries.";

constexpr const char* kFromPointsDoc =
    "An embedding of points that were trained elsewhere.\n\n"
    "Parameters\n----------\n"
    "names : list of str\n"
    "    The name of each row.\n"
    "points : array of shape (nodes, dim)\n"
    "    They are stored in float64 if float32 would change them.\n"
    "manifold : {'poincare', 'lorentz'}, default 'poincare'\n"
    "    The model in which the points are given.\n"
    "curvature : float, default -1.0\n"
    "    The curvature, which is negative. The manifold of a Parameter replaces both defaults.\n"
    "    An explicit value that differs from it causes a warning.";

void bind_embed_points(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  bind_guide(m);
  c.def_static(
      "from_points",
      [](std::vector<std::string> names, GivenPoints points, const Stated<std::string>& manifold,
         Stated<double> curvature) {
        auto rows = points_of("from_points", points);
        const st::detail::StatedSpace stated{manifold.value, curvature.value};
        const auto space = stated.settle("from_points", rows.space);
        const Unlock unlock;
        return HierarchyEmbedding::from_points(std::move(names), rows, {space.first, space.second});
      },
      "names"_a, "points"_a, "manifold"_a = unstated("poincare"), "curvature"_a = unstated(-1.0),
      kFromPointsDoc);
  c.def_static(
      "read_points",
      [](GivenPath path, std::optional<std::vector<std::string>> names,
         const Stated<std::string>& manifold, Stated<double> curvature, bool guard_formulas) {
        const std::string file = path_of(path);
        const Unlock unlock;
        return st::detail::read_points(file, names ? *std::move(names) : std::vector<std::string>(),
                                       {manifold.value, curvature.value}, guard_formulas);
      },
      "path"_a, "names"_a = nb::none(), "manifold"_a = unstated("poincare"),
      "curvature"_a = unstated(-1.0), nb::kw_only(), "guard_formulas"_a = true, kReadPointsDoc);
  c.def_static("from_gensim", from_gensim, "model"_a,
               "An embedding of the points of `model`, a PoincareModel of gensim.");
  c.def(
      "export_table",
      [](const HierarchyEmbedding& e, GivenPath path, const std::optional<std::string>& format,
         bool guard_formulas) {
        const std::string file = path_of(path);
        const Unlock unlock;
        st::export_table(e, file, format, guard_formulas);
      },
      "path"_a, "format"_a = nb::none(), "guard_formulas"_a = true,
      "Writes a table with the columns id, label if there are labels, and x0, x1, …\n\n"
      "Parameters\n----------\n"
      "path : str or path\n"
      "    The file. Text has as many digits as the precision of the points needs.\n"
      "format : {'csv', 'tsv', 'parquet', 'feather'}, optional\n"
      "    By default the extension selects it.\n"
      "guard_formulas : bool, default True\n"
      "    As in `Hierarchy.write`.");
  c.def(
      "export_vectors",
      [](const HierarchyEmbedding& e, GivenPath path, const std::string& engine) {
        const std::string file = path_of(path);
        if (engine == "numpy") warn_of_text_extension(file);
        const Unlock unlock;
        return st::export_vectors(e, file, engine);
      },
      "path"_a, "for_"_a = "numpy", kExportVectorsDoc);
}
