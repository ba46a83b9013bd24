#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/embed/vectors.hpp>

#include "arrays.hpp"
#include "embed.hpp"
#include "objects.hpp"
#include "point_rows.hpp"

using st::HierarchyEmbedding;

// Points from elsewhere, and points for vector databases.
namespace {

// "numpy" is what callers get who name no engine.
void warn_of_text_extension(std::string path) {
  for (char& c : path) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  for (const char* extension : {".csv", ".tsv", ".txt", ".json", ".jsonl"}) {
    if (!path.ends_with(extension)) continue;
    st::warn(st::text("[export_vectors] a file named *", extension,
                      " gets NumPy's binary format; name another engine, or call export_table "
                      "for CSV"));
  }
}

// gensim's: a PoincareModel, or its `kv`.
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
  auto guide =
      nb::class_<Guide>(m, "VectorGuide", "How a vector database ranks exported points; print it.")
          .def_ro("engine", &Guide::engine)
          .def_ro("metric", &Guide::metric, "'l2' or 'ip'.")
          .def_ro("shrink", &Guide::shrink, "Queries of 'l2' are divided by 1 + shrink.")
          .def_ro("vectors", &Guide::vectors)
          .def_ro("width", &Guide::width, "The length of an exported vector.")
          .def_ro("candidates", &Guide::candidates,
                  "How many candidates to fetch and re-rank by distance.")
          .def_ro("recall", &Guide::recall,
                  "The recall of the true ten neighbours among them, with an exhaustive search.")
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

void bind_embed_points(nb::module_& m, nb::class_<HierarchyEmbedding>& c) {
  bind_guide(m);
  c.def_static(
      "from_points",
      [](std::vector<std::string> names, GivenPoints points, std::string manifold,
         double curvature) {
        const auto rows = points_of("from_points", points);
        const Unlock unlock;
        return HierarchyEmbedding::from_points(std::move(names), rows,
                                               {std::move(manifold), curvature});
      },
      "names"_a, "points"_a, "manifold"_a = "poincare", "curvature"_a = -1.0,
      "An embedding of points that were trained elsewhere.");
  c.def_static(
      "read_points",
      [](GivenPath path, std::optional<std::vector<std::string>> names, std::string manifold,
         double curvature) {
        const std::string file = path_of(path);
        const Unlock unlock;
        return HierarchyEmbedding::read_points(
            file, names ? *std::move(names) : std::vector<std::string>(),
            {std::move(manifold), curvature});
      },
      "path"_a, "names"_a = nb::none(), "manifold"_a = "poincare", "curvature"_a = -1.0,
      "Reads points from word2vec's text format, CSV, rows of numbers or safetensors.");
  c.def_static("from_gensim", from_gensim, "model"_a,
               "An embedding of the points of a gensim PoincareModel.");
  c.def(
      "export_table",
      [](const HierarchyEmbedding& e, GivenPath path, const std::optional<std::string>& format,
         bool guard_formulas) {
        const std::string file = path_of(path);
        const Unlock unlock;
        st::export_table(e, file, format, guard_formulas);
      },
      "path"_a, "format"_a = nb::none(), "guard_formulas"_a = false,
      "A table with a header: id, label if the nodes have labels, and the coordinates x0, x1, ... "
      "format: 'csv', 'tsv', 'parquet' or 'feather'; by default the extension selects it.");
  c.def(
      "export_vectors",
      [](const HierarchyEmbedding& e, GivenPath path, const std::string& engine) {
        const std::string file = path_of(path);
        if (engine == "numpy") warn_of_text_extension(file);
        const Unlock unlock;
        return st::export_vectors(e, file, engine);
      },
      "path"_a, "for_"_a = "numpy",
      "Writes the points for 'faiss', 'qdrant', 'milvus', 'pgvector' or 'numpy', and returns a "
      "guide to querying them.");
}
