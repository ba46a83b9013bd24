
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
  const std::string doc =
      std::string(first_line) +
      "\n\n"
      "The result is that of one process on the whole matrix.\n\n"
      "Parameters\n----------\n"
      "local : Tensor or None\n"
      "    This rank's part of the matrix.\n"
      "k : int\n"
      "    The number of elements to select in each row.\n"
      "comm : Communicator, optional\n"
      "    The ranks; by default the current ones.\n"
      "shard : {'cols', 'rows'}, default 'cols'\n"
      "    With 'cols' the ranks hold consecutive columns, and each gets the whole\n"
      "    result. With 'rows' each gets the result for its own rows.\n"
      "sorted, nan\n"
      "    As in `spiraltorch.topk`.";
  m.def(
      (std::string("sharded_") + name).c_str(),
      [name](const std::optional<st::Tensor>& local, std::int64_t k, const GivenCommunicator& comm,
             const std::string& shard, bool sorted, const std::string& nan) {
        const Unlock unlock;
        return select(local, k, {or_current(comm), shard, sorted, st::parse_nan_policy(name, nan)});
      },
      "local"_a.none(), "k"_a, nb::kw_only(), "comm"_a = nb::none(), "shard"_a = "cols",
      "sorted"_a = true, "nan"_a = "last", doc.c_str());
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
      .def_static(
          "read", read_shards, "paths"_a, "columns"_a = nb::none(), "header"_a = nb::none(),
          "delimiter"_a = nb::none(), "encoding"_a = nb::none(), nb::kw_only(),
          "comm"_a = nb::none(),
          "Reads a hierarchy, of which each rank keeps a part.\n\n"
          "A single file may have any format of `Hierarchy.read`. Several must be tables of\n"
          "child and parent in CSV, TSV or JSON Lines, optionally compressed. Levels, and\n"
          "parents given by label, are refused. A root marker such as NULL or 0 is a node if\n"
          "any file has a record for it. Whether 2.0 means 2, and whether a|b is a list, is\n"
          "decided for each file. A prefixed parent, such as t1_x2 for the record x2, is a\n"
          "separate name.\n\n"
          "Labels are stored and synonyms dropped. Training ignores weights, but each weight\n"
          "other than 1 takes 16 bytes on one rank.\n\n"
          "Parameters\n----------\n"
          "paths : path or list of paths\n"
          "    Files or folders. Every rank names all of them, and reads whole files. Folders\n"
          "    are read recursively in name order, following links. READMEs, licences,\n"
          "    checksums, names that start with . or _, and the output of `save` are ignored;\n"
          "    any other skipped file gives a warning.\n"
          "columns : tuple, optional\n"
          "    Child, parent and perhaps weight, by number or name. By default they are\n"
          "    detected in the first file, which may have only a header.\n"
          "header : bool, optional\n"
          "    Whether the first file has a header. Others may repeat it in any column order,\n"
          "    also as the last comment before the first record. A first record of known\n"
          "    column names that no edge connects to an unambiguous name is an error if it is\n"
          "    the header in another spelling, and otherwise an edge, with a warning. With\n"
          "    False every record is an edge.\n"
          "delimiter : str, optional\n"
          "    The character between cells.\n"
          "encoding : str, optional\n"
          "    By default UTF-8.\n"
          "comm : Communicator, optional\n"
          "    The ranks; by default the current ones.")
      .def("__len__", &ShardedHierarchy::size)
      .def_prop_ro("pairs", &ShardedHierarchy::pairs,
                   "The number of (node, ancestor) pairs on all ranks together.")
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
  c.def_static(
      "load", on_file(&ShardedEmbedding::load), "folder"_a, "hierarchy"_a,
      "Reads the embedding of the sharded `hierarchy` that `save` wrote to `folder`, with\n"
      "any number of ranks.");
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
      "Embeds the sharded `hierarchy`. The `options` are those of HierarchyEmbedding.");
  c.def(
      "plan",
      [](const ShardedEmbedding& self, const std::optional<st::distributed::Cluster>& cluster) {
        return self.plan(cluster.value_or(st::distributed::Cluster()));
      },
      "cluster"_a = nb::none(),
      "Describes what `fit` will do, and its cost on `cluster`, which is `Cluster()` by\n"
      "default.");
  c.def("fit", train_shards<&ShardedEmbedding::fit>, "progress"_a = nb::none(),
        "Trains from the start, and returns whether it ran to the end. The `progress` callback of "
        "any rank can stop all ranks.");
  c.def("resume", train_shards<&ShardedEmbedding::resume>, "progress"_a = nb::none(),
        "Resumes a stopped or loaded training, with the result of an uninterrupted one.\n"
        "`progress` is as in `fit`.");
  c.def("evaluate", &ShardedEmbedding::evaluate, "sample"_a = nb::none(), "seed"_a = 0, Unlocked(),
        "Computes the exact ancestor ranks of all nodes, or of `sample` nodes that `seed`\n"
        "selects.");
  c.def("nearest", &ShardedEmbedding::nearest, "name"_a, "k"_a = 10, Unlocked(),
        "The `k` nearest other nodes of `name` among those of all ranks, with their\n"
        "distances.");
  c.def(
      "nearest_many",
      [](const ShardedEmbedding& self, const std::vector<std::string>& names, std::int64_t k) {
        return self.nearest_many(names, k);
      },
      "names"_a, "k"_a = 10, Unlocked(),
      "The results of `nearest(name, k)` for each of `names`, in one exchange.");
  c.def("gather", &ShardedEmbedding::gather, "names"_a = nb::none(), Unlocked(),
        "The embedding of the nodes `names`, or of all, in the hierarchy's order and on\n"
        "every rank.");
  bind_shard_files(c);
  c.def_prop_ro(
      "options",
      [](const ShardedEmbedding& self) -> AnyDict {
        return nb::cast<nb::dict>(nb::cast(st::HierarchyEmbedding(self.options())).attr("options"));
      },
      "The options of the embedding, as in `HierarchyEmbedding.options`.");
  c.def_prop_ro("epochs_done", &ShardedEmbedding::epochs_done,
                "The finished epochs, burn-in included.");
  c.def_prop_ro("exact_nodes", &ShardedEmbedding::exact_nodes,
                "As HierarchyEmbedding.exact_nodes.");
  c.def("__repr__", &ShardedEmbedding::repr);
}

}  // namespace

void bind_dist_shards(nb::module_& m) {
  def_selection<st::distributed::topk>(m, "topk",
                                       "The k largest elements of each row of a sharded matrix.");
  def_selection<st::distributed::midk>(m, "midk",
                                       "The k central elements of each row of a sharded matrix.");
  def_selection<st::distributed::bottomk>(
      m, "bottomk", "The k smallest elements of each row of a sharded matrix.");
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
      "Searches the indexes of all ranks, with the result that one index would give.\n\n"
      "Parameters\n----------\n"
      "local : Index or None\n"
      "    This rank's part. Ranks hold consecutive rows.\n"
      "points : array of shape (queries, dim)\n"
      "    The queries, equal on all ranks.\n"
      "k : int, default 10\n"
      "    The number of neighbours.\n"
      "comm : Communicator, optional\n"
      "    The ranks; by default the current ones.\n\n"
      "Returns\n-------\n"
      "(rows, distances)\n"
      "    Each of shape (queries, k).");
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
      "Evaluates an embedding, with each rank ranking a part of the nodes.\n\n"
      "Parameters\n----------\n"
      "embedding : HierarchyEmbedding\n"
      "    The whole embedding, on every rank.\n"
      "hierarchy, sample, seed, relation\n"
      "    As in `HierarchyEmbedding.evaluate`.\n"
      "comm : Communicator, optional\n"
      "    The ranks; by default the current ones.");
  bind_sharded_hierarchy(m);
  bind_sharded_embedding(m);
}
