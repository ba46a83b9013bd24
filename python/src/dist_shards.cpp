
#include <spiraltorch/dist/selection.hpp>
#include <spiraltorch/search/sharded.hpp>
#include <spiraltorch/sharded/sharded.hpp>

#include "dist.hpp"
#include "embed.hpp"
#include "point_rows.hpp"
#include "rank.hpp"
#include "stored.hpp"

using st::distributed::ShardedEmbedding;
using st::distributed::ShardedHierarchy;

namespace {

template <auto select>
void def_selection(nb::module_& m, const char* name, const char* first_line) {
  const std::string help =
      std::string(first_line) +
      "\n\n"
      "The bytes are those of one tensor. With shard='cols' ranks hold consecutive columns, or "
      "None,\n"
      "and each gets the whole result. With 'rows' each gets that of its own rows.";
  m.def(
      (std::string("sharded_") + name).c_str(),
      [name](const std::optional<st::Tensor>& local, std::int64_t k, const GivenCommunicator& comm,
             const std::string& shard, bool sorted, const std::string& nan) {
        const Unlock unlock;
        return select(local, k, {or_current(comm), shard, sorted, st::parse_nan_policy(name, nan)});
      },
      "local"_a.none(), "k"_a, nb::kw_only(), "comm"_a = nb::none(), "shard"_a = "cols",
      "sorted"_a = true, "nan"_a = "last", help.c_str());
}

using GivenShards =
    Given<"spiraltorch.typing.AnyPath | collections.abc.Sequence[spiraltorch.typing.AnyPath]">;

ShardedHierarchy read_shards(GivenShards paths,
                             const std::optional<std::vector<st::ArrowEdgeColumn>>& columns,
                             std::optional<bool> header,
                             const std::optional<std::string>& delimiter,
                             const std::optional<std::string>& encoding,
                             const GivenCommunicator& comm) {
  const std::vector<std::string> files = file_list(paths);
  const Unlock unlock;
  return ShardedHierarchy::read(
      files, {columns.value_or(std::vector<st::ArrowEdgeColumn>()), header,
              character("read", "delimiter", delimiter), encoding, or_current(comm)});
}

void bind_sharded_hierarchy(nb::module_& m) {
  nb::class_<ShardedHierarchy>(m, "ShardedHierarchy",
                               "A hierarchy of which each rank holds a part of the names.")
      .def_static("read", read_shards, "paths"_a, "columns"_a = nb::none(), "header"_a = nb::none(),
                  "delimiter"_a = nb::none(), "encoding"_a = nb::none(), nb::kw_only(),
                  "comm"_a = nb::none(),
                  "Tables of child and parent, or folders of them, read as by `Hierarchy.read`.\n\n"
                  "Every rank names all files, and opens its part of them.\n\n"
                  "- `columns`: child, parent and perhaps weight, by number or name. By default "
                  "they are detected in the first file.\n"
                  "- `header`: whether the first file has one; the others may repeat it.\n"
                  "- `delimiter`: between the cells of a text.\n"
                  "- `encoding`: by default UTF-8.\n"
                  "- `comm`: whose ranks hold the shards.")
      .def("__len__", &ShardedHierarchy::size)
      .def_prop_ro("pairs", &ShardedHierarchy::pairs,
                   "Pairs of a node and an ancestor, of all ranks.")
      .def("local_names", &ShardedHierarchy::local_names, "This rank's nodes.")
      .def("gather", &ShardedHierarchy::gather, Unlocked(),
           "The whole hierarchy with labels and weights, on every rank. Edges are sorted by child.")
      .def("__repr__", &ShardedHierarchy::repr);
}

template <auto train>
bool train_shards(ShardedEmbedding& self, GivenEmbeddingProgress progress) {
  const auto callback = progress_of(progress);
  const Unlock unlock;
  return (self.*train)(callback);
}

void bind_shard_files(nb::class_<ShardedEmbedding>& c) {
  c.def("save", on_file(&ShardedEmbedding::save), "folder"_a,
        "Writes files that HierarchyEmbedding.load reads, and their list, into a folder that all "
        "ranks see.");
  c.def_static("load", on_file(&ShardedEmbedding::load), "folder"_a, "hierarchy"_a,
               "Reads what `save` wrote, with any number of ranks.");
}

void bind_sharded_embedding(nb::module_& m) {
  nb::class_<ShardedEmbedding> c(
      m, "ShardedEmbedding",
      "An embedding of which each rank holds and trains a part of the points.\n\n"
      "Its results are bit-identical to those of a HierarchyEmbedding with mode='tiles'. Every "
      "rank makes\n"
      "each call but `plan`, with the same arguments.");
  c.def(
      "__init__",
      [](ShardedEmbedding* self, const ShardedHierarchy& hierarchy, const nb::kwargs& options) {
        const nb::object model = nb::type<st::HierarchyEmbedding>()(**options);
        new (self)
            ShardedEmbedding(hierarchy, nb::cast<const st::HierarchyEmbedding&>(model).options());
      },
      "hierarchy"_a, "options"_a,
      nb::sig("def __init__(self, hierarchy: ShardedHierarchy, **options: typing.Any) -> None"),
      "The options are those of HierarchyEmbedding.");
  c.def(
      "plan",
      [](const ShardedEmbedding& self, const std::optional<st::distributed::Cluster>& cluster) {
        return self.plan(cluster.value_or(st::distributed::Cluster()));
      },
      "cluster"_a = nb::none(), "What `fit` will do and cost, in words.");
  c.def("fit", train_shards<&ShardedEmbedding::fit>, "progress"_a = nb::none(),
        "Trains from the start, and returns whether it ran to the end. Any rank's `progress` stops "
        "all.");
  c.def(
      "resume", train_shards<&ShardedEmbedding::resume>, "progress"_a = nb::none(),
      "Resumes a stopped or loaded training. The result is bit-identical to an uninterrupted run.");
  c.def("evaluate", &ShardedEmbedding::evaluate, "sample"_a = nb::none(), "seed"_a = 0, Unlocked(),
        "Ranks the ancestors of all nodes, or of a sample, exactly.");
  c.def("nearest", &ShardedEmbedding::nearest, "name"_a, "k"_a = 10, Unlocked(),
        "The k nearest other nodes among those of all ranks, with their distances.");
  c.def(
      "nearest_many",
      [](const ShardedEmbedding& self, const std::vector<std::string>& names, std::int64_t k) {
        return self.nearest_many(names, k);
      },
      "names"_a, "k"_a = 10, Unlocked(),
      "The results of `nearest` for several nodes, in one exchange.");
  c.def("gather", &ShardedEmbedding::gather, "names"_a = nb::none(), Unlocked(),
        "The embedding of these nodes, in the hierarchy's order, on every rank. By default of all "
        "nodes.");
  bind_shard_files(c);
  c.def_prop_ro(
      "options",
      [](const ShardedEmbedding& self) -> AnyDict {
        return nb::cast<nb::dict>(nb::cast(st::HierarchyEmbedding(self.options())).attr("options"));
      },
      "As HierarchyEmbedding has them.");
  c.def_prop_ro("epochs_done", &ShardedEmbedding::epochs_done,
                "The finished epochs, burn-in included.");
  c.def_prop_ro("exact_nodes", &ShardedEmbedding::exact_nodes,
                "As HierarchyEmbedding.exact_nodes.");
  c.def("__repr__", &ShardedEmbedding::repr);
}

}  // namespace

void bind_dist_shards(nb::module_& m) {
  def_selection<st::distributed::topk>(m, "topk",
                                       "The k largest elements of each row of a matrix in shards.");
  def_selection<st::distributed::midk>(m, "midk",
                                       "The k central elements of each row of a matrix in shards.");
  def_selection<st::distributed::bottomk>(
      m, "bottomk", "The k smallest elements of each row of a matrix in shards.");
  m.def(
      "sharded_nearest",
      [](const st::search::Index* local, GivenPoints points, std::int64_t k,
         const GivenCommunicator& comm) {
        const auto requested = points_of("nearest", points);
        const Unlock unlock;
        const auto found = st::distributed::nearest(local, requested, k, or_current(comm));
        return std::pair(found.rows, found.distances);
      },
      "local"_a.none(), "points"_a, "k"_a = 10, nb::kw_only(), "comm"_a = nb::none(),
      "Rows and distances of the k nearest of each point among the indexes of all ranks.\n\n"
      "Ranks hold consecutive rows, or None. All give the same points, and get the bytes of one "
      "index.");
  m.def(
      "sharded_evaluate",
      [](const st::HierarchyEmbedding& embedding, const st::Hierarchy& hierarchy,
         std::optional<std::int64_t> sample, std::uint64_t seed, const std::string& relation,
         const GivenCommunicator& comm) {
        return st::distributed::evaluate(embedding, hierarchy, sample, seed, relation,
                                         or_current(comm));
      },
      "embedding"_a, "hierarchy"_a, "sample"_a = nb::none(), "seed"_a = 0, nb::kw_only(),
      "relation"_a = "ancestors", "comm"_a = nb::none(), Unlocked(),
      "`embedding.evaluate` where every rank holds the whole embedding, and ranks a part of the "
      "nodes.");
  bind_sharded_hierarchy(m);
  bind_sharded_embedding(m);
}
