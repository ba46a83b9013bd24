#include <nanobind/ndarray.h>

#include <cstring>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/hierarchy/concept.hpp>
#include <spiraltorch/hierarchy/hierarchy.hpp>

#include "aliases.hpp"
#include "arrays.hpp"
#include "arrow_stream.hpp"
#include "cached.hpp"
#include "frames.hpp"
#include "hierarchy_edges.hpp"
#include "rank.hpp"
#include "sequences.hpp"
#include "stored.hpp"
#include "tables.hpp"

using st::Hierarchy;

namespace {

// What a reader doubts is a warning in Python too.
Hierarchy warned(Hierarchy h) {
  for (const std::string& warning : h.warnings()) st::warn_data(warning);
  return h;
}

Hierarchy from_edges(Given<"spiraltorch.typing.Edges"> edges, bool reverse) {
  return warned(hierarchy_of(edges, reverse));
}

// The default of from_csv's columns. Who gives (0, 1) gives another object, and means these
// columns; who gives nothing wants them found.
nb::handle default_columns() {
  static const nb::handle kColumns = nb::make_tuple(0, 1).release();
  return kColumns;
}

Hierarchy from_csv(GivenPath path, std::optional<std::string> delimiter, Given<"bool | str"> header,
                   Given<"tuple[int, int]"> columns, std::optional<int> weight,
                   std::optional<std::string> comment) {
  const std::string file = path_of(path);
  const bool look = PyUnicode_Check(header.ptr()) != 0;
  if (look && nb::cast<std::string>(header) != "auto") {
    st::fail(st::Errc::invalid_value, "from_csv", "header must be True, False or 'auto'");
  }
  const bool find =
      columns.is(default_columns()) && look && !delimiter && !weight && comment == "#";
  st::CsvOptions o;
  o.delimiter = character("from_csv", "delimiter", delimiter);
  if (!look) o.header = nb::cast<bool>(header);
  o.columns = nb::cast<std::pair<int, int>>(columns);
  o.weight = weight;
  o.comment = comment.value_or("");
  return warned(
      unlocked([&] { return find ? Hierarchy::from_csv(file) : Hierarchy::from_csv(file, o); }));
}

using GivenPaths = Given<
    "spiraltorch.typing.AnyPath | collections.abc.Sequence[spiraltorch.typing.AnyPath] | "
    "spiraltorch.typing.Frame | collections.abc.Mapping[typing.Any, typing.Any] | "
    "spiraltorch.typing.Readable">;
using Texts = std::variant<std::string, std::vector<std::string>>;

using Column = st::ReadOptions::Column;
using Columns = std::variant<Column, std::vector<Column>>;
using ColumnOrPair = std::variant<Column, std::pair<Column, Column>>;

// The items of an argument that is one item or a list.
template <class T>
std::vector<T> listed(const std::optional<std::variant<T, std::vector<T>>>& given) {
  if (!given) return {};
  return given->index() == 0 ? std::vector<T>{std::get<0>(*given)} : std::get<1>(*given);
}

// Python's keywords, one each. NOLINTNEXTLINE(readability-function-size)
Hierarchy read_any(GivenPaths path, const std::optional<std::vector<ColumnOrPair>>& columns,
                   std::optional<bool> header, const std::optional<std::string>& delimiter,
                   std::optional<std::string> encoding, bool reverse,
                   const std::optional<Texts>& relation, std::optional<std::string> format,
                   std::optional<std::string> part, bool lengths, std::optional<std::string> layout,
                   std::optional<Column> id, const std::optional<Columns>& label,
                   std::optional<Column> definition, const std::optional<Texts>& children,
                   std::optional<std::string> language, const std::optional<std::string>& quotechar,
                   const std::optional<Columns>& parents, bool guard_formulas, bool synonyms) {
  st::ReadOptions options;
  options.synonyms = synonyms;
  options.guard_formulas = guard_formulas;
  options.parents = listed(parents);
  st::require(!parents || !options.parents.empty(), st::Errc::invalid_value, "read",
              "parents must name at least one column");
  st::require(!columns || columns->size() > (layout || parents ? 0 : 1), st::Errc::invalid_value,
              "read", "columns must name the child and the parent, or the columns of the layout");
  for (const ColumnOrPair& column : columns.value_or(std::vector<ColumnOrPair>{})) {
    const auto* pair = std::get_if<1>(&column);
    options.columns.push_back(pair != nullptr ? pair->first : std::get<0>(column));
    if (pair == nullptr) continue;
    options.level_labels.resize(options.columns.size());
    options.level_labels.back() = pair->second;
  }
  options.id = std::move(id);
  options.label = listed(label);
  options.no_label = label && options.label.empty();
  options.definition = std::move(definition);
  options.children = listed(children);
  options.language = std::move(language);
  options.quotechar = character("read", "quotechar", quotechar);
  options.header = header;
  options.delimiter = character("read", "delimiter", delimiter);
  options.encoding = std::move(encoding);
  options.reverse = reverse;
  options.relations = listed(relation);
  options.format = std::move(format);
  options.part = std::move(part);
  options.lengths = lengths;
  options.layout = std::move(layout);
  if (auto in_memory = read_object(path, options)) return warned(std::move(*in_memory));
  const std::vector<std::string> files = file_list(path);
  return warned(unlocked([&] {
    return files.size() == 1 ? Hierarchy::read(files[0], options) : Hierarchy::read(files, options);
  }));
}

Hierarchy from_arrow(GivenArrowStream source, const st::ArrowEdgeColumn& child,
                     const st::ArrowEdgeColumn& parent,
                     const std::optional<st::ArrowEdgeColumn>& weight) {
  warn_of_integer_names("from_arrow", "child", source, {&child, 1});
  warn_of_integer_names("from_arrow", "parent", source, {&parent, 1});
  if (weight) warn_of_integer_names("from_arrow", "weight", source, {&*weight, 1});
  ArrowArrayStream stream = export_arrow_stream("from_arrow", source);
  const Unlock unlock;
  return Hierarchy::from_arrow(&stream, child, parent, weight);
}

template <class T>
using Parents = nb::ndarray<const T, nb::ndim<1>, nb::device::cpu>;

template <class T>
Hierarchy from_parents(Parents<T> parents) {
  std::vector<std::int64_t> out;
  out.reserve(parents.shape(0));
  for (std::size_t i = 0; i < parents.shape(0); ++i) out.push_back(parents(i));
  const Unlock unlock;
  return Hierarchy::from_parents(out);
}

template <auto read>
Hierarchy from_wordnet(GivenPath path) {
  const auto file = optional_path(path);
  const Unlock unlock;
  return read(file);
}

st::CyclePolicy cycle_policy(const char* op, const std::string& cycles) {
  using enum st::CyclePolicy;
  return parse_option<st::CyclePolicy>(op, "cycles", cycles,
                                       {{"raise", raise}, {"collapse", collapse}, {"drop", drop}});
}

st::SplitPairs split_pairs(const std::string& pairs) {
  using enum st::SplitPairs;
  return parse_option<st::SplitPairs>("split", "pairs", pairs,
                                      {{"any", any}, {"inferred", inferred}, {"inner", inner}});
}

Result<"list[tuple[int, int, float]]"> edges_of(const Hierarchy& h) {
  nb::list out;
  for (const st::Edge& e : h.edges()) out.append(nb::make_tuple(e.child, e.parent, e.weight));
  return out;
}

using NamePairs = nb::typed<nb::list, nb::typed<nb::tuple, nb::str, nb::str>>;

// Pairs of names: what networkx and others take as edges.
NamePairs edges_by_name(const Hierarchy& h) {
  nb::list names;
  for (const std::string& name : h.nodes()) names.append(nb::cast(name));
  nb::list out;
  for (const st::Edge& e : h.edges()) out.append(nb::make_tuple(names[e.child], names[e.parent]));
  return out;
}

AnyResult to_networkx(const Hierarchy& h) {
  const nb::object graph = nb::module_::import_("networkx").attr("DiGraph")();
  for (std::int32_t i = 0; i < h.len(); ++i) {
    const std::string& name = h.nodes()[static_cast<std::size_t>(i)];
    if (h.has_labels()) {
      graph.attr("add_node")(name, nb::arg("label") = h.label(i));
    } else {
      graph.attr("add_node")(name);
    }
  }
  const nb::list names = edges_by_name(h);
  for (std::size_t i = 0; i < h.edges().size(); ++i) {
    const nb::object edge = names[i];
    graph.attr("add_edge")(edge[0], edge[1], nb::arg("weight") = h.edges()[i].weight);
  }
  return graph;
}

std::vector<std::string> labels_of(const Hierarchy& h) {
  std::vector<std::string> out;
  for (std::int32_t i = 0; i < h.len(); ++i) out.push_back(h.label(i));
  return out;
}

bool contains(const Hierarchy& h, nb::handle name) {
  const auto text = name_looked_for(name);
  return text && h.contains(*text);
}

AnyDict report_of(const Hierarchy& h) {
  const auto report = h.report();
  nb::dict skipped;
  for (const auto& [what, count] : report.skipped) skipped[what.c_str()] = count;
  nb::dict d;
  d["nodes"] = report.nodes;
  d["edges"] = report.edges;
  d["duplicate_edges"] = report.duplicate_edges;
  d["self_edges"] = report.self_edges;
  d["roots"] = report.roots;
  d["first_roots"] = report.first_roots;
  d["depth"] = report.depth;
  d["read_as"] = report.read_as;
  d["skipped"] = skipped;
  d["warnings"] = report.warnings;
  d["options"] = nb::module_::import_("json").attr("loads")(report.options.json());
  d["unused_columns"] = report.unused_columns;
  d["records_without_node"] = report.records_without_node;
  d["sample_paths"] = report.sample_paths;
  return d;
}

// Edges as bytes: lists of a million tuples would be slow to store.
using HierarchyState =
    std::tuple<int, std::vector<std::string>, nb::bytes, std::vector<std::string>,
               std::vector<std::pair<std::string, std::int32_t>>, std::int64_t, std::int64_t,
               std::string, std::vector<std::pair<std::string, std::int64_t>>,
               std::vector<std::string>>;
// Since version 2 an edge without nodes ends the edges, so that a truncated list is noticed.
constexpr int kStateVersion = 2;
constexpr std::int32_t kNoNode = -1;

// The options of a file that was read, its unused columns and its records without a node.
using ReadingState = std::tuple<std::string, std::vector<std::string>, std::int64_t>;

// Definitions, `has_id`, related synonyms, the reading and the statements follow the state, up to
// the last that is not empty.
AnyTuple state_of(const Hierarchy& h) {
  st::HierarchyParts p = h.parts();
  p.edges.push_back({kNoNode, kNoNode, static_cast<double>(p.edges.size())});
  const bool was_read = !p.report.read_as.empty();
  const nb::object state = nb::cast(HierarchyState{
      kStateVersion, std::move(p.nodes),
      nb::bytes(p.edges.data(), p.edges.size() * sizeof(st::Edge)), std::move(p.labels),
      std::move(p.aliases), p.report.duplicate_edges, p.report.self_edges,
      std::move(p.report.read_as), std::move(p.report.skipped), std::move(p.report.warnings)});
  const std::vector<int> has_id(p.has_id.begin(), p.has_id.end());
  if (was_read || p.statements) {
    const ReadingState reading{p.report.options.json(), p.report.unused_columns,
                               p.report.records_without_node};
    if (!p.statements)
      return {nb::make_tuple(state, p.definitions, has_id, p.related_synonyms, reading)};
    return {nb::make_tuple(state, p.definitions, has_id, p.related_synonyms, reading,
                           st::statements_json(*p.statements))};
  }
  if (!p.related_synonyms.empty())
    return {nb::make_tuple(state, p.definitions, has_id, p.related_synonyms)};
  if (!has_id.empty()) return {nb::make_tuple(state, p.definitions, has_id)};
  return {p.definitions.empty() ? nb::tuple(state) : nb::make_tuple(state, p.definitions)};
}

void set_state(Hierarchy& h, const AnyTuple& stored) {
  HierarchyState state;
  decltype(st::HierarchyParts::definitions) definitions, related;
  std::vector<int> has_id;
  ReadingState reading{"{}", {}, 0};
  std::string statements;
  const bool fits = stored.size() >= 2 && stored.size() <= 6
                        ? nb::try_cast(stored[0], state) && nb::try_cast(stored[1], definitions) &&
                              (stored.size() < 3 || nb::try_cast(stored[2], has_id)) &&
                              (stored.size() < 4 || nb::try_cast(stored[3], related)) &&
                              (stored.size() < 5 || nb::try_cast(stored[4], reading)) &&
                              (stored.size() < 6 || nb::try_cast(stored[5], statements))
                        : nb::try_cast(stored, state);
  st::require(fits, st::Errc::dtype, "Hierarchy", "the pickled state is damaged");
  auto& [version, nodes, edges, labels, aliases, duplicates, loops, read_as, skipped, warnings] =
      state;
  if (version < 1 || version > kStateVersion || edges.size() % sizeof(st::Edge) != 0) {
    st::fail(st::Errc::invalid_value, "Hierarchy",
             st::text("state: got version ", version, ", expected ", kStateVersion));
  }
  st::HierarchyParts p{std::move(nodes), {}, std::move(labels), std::move(aliases), {}};
  p.edges.resize(edges.size() / sizeof(st::Edge));
  if (edges.size() > 0) std::memcpy(p.edges.data(), edges.data(), edges.size());
  if (version > 1) {
    const st::Edge end = p.edges.empty() ? st::Edge{0, 0} : p.edges.back();
    st::require(end.child == kNoNode && end.weight + 1 == static_cast<double>(p.edges.size()),
                st::Errc::invalid_value, "Hierarchy", "the pickled edges are incomplete");
    p.edges.pop_back();
  }
  p.definitions = std::move(definitions);
  p.related_synonyms = std::move(related);
  p.has_id.assign(has_id.begin(), has_id.end());
  if (!statements.empty()) p.statements = st::statements_from_json(statements);
  p.report.duplicate_edges = duplicates;
  p.report.self_edges = loops;
  p.report.read_as = std::move(read_as);
  p.report.skipped = std::move(skipped);
  p.report.warnings = std::move(warnings);
  p.report.options = st::ReadOptions::from_json(std::get<0>(reading));
  std::tie(std::ignore, p.report.unused_columns, p.report.records_without_node) = reading;
  new (&h) Hierarchy(Hierarchy::from_parts(std::move(p)));
}

void bind_hierarchy_lists() {
  const auto c = class_of<Hierarchy>();
  def_cached(
      c, "nodes", [](const Hierarchy& h) { return h.nodes(); },
      "Names by id, as a read-only list.");
  def_cached(c, "edges", edges_of, "(child id, parent id, weight) triples, as a read-only list.");
  def_cached(c, "labels", labels_of,
             "By id, the label beside a name, else the name, as a read-only list.");
}

}  // namespace

void bind_hierarchy(nb::module_& m) {
  nb::class_<Hierarchy>(m, "Hierarchy", nb::is_weak_referenceable(),
                        "Named nodes and directed, weighted edges child → parent.\n\n"
                        ">>> Hierarchy.from_edges([('dog', 'mammal'), ('cat', 'mammal')])\n"
                        "Hierarchy(nodes=3, edges=2)")
      .def_static(
          "from_edges", from_edges, "edges"_a, "reverse"_a = false,
          "(child, parent) pairs or (child, parent, weight) triples of any iterable; None is "
          "a root's parent. Also a dict that gives each node its parent or a list of them, a "
          "directed networkx graph, whose edges are taken as drawn, or a "
          "data frame, whose columns are found by their names. reverse: the parent comes first.")
      .def_static(
          "from_csv", from_csv, "path"_a, "delimiter"_a = nb::none(), "header"_a = "auto",
          "columns"_a = default_columns(), "weight"_a = nb::none(), "comment"_a = "#",
          "Text with a delimiter, compressed or not, in one streaming pass. With a path alone "
          "the columns are found as by read; else these are child and parent.")
      .def_static("from_jsonl", on_file(&Hierarchy::from_jsonl), "path"_a, "child"_a = "child",
                  "parent"_a = "parent", "weight"_a = nb::none(),
                  "JSON lines, or such a .gz: each an object with these keys. Names are strings or "
                  "integers.")
      .def_static(
          "read", read_any, "path"_a, "columns"_a = nb::none(), "header"_a = nb::none(),
          "delimiter"_a = nb::none(), "encoding"_a = nb::none(), "reverse"_a = false,
          "relation"_a = nb::none(), "format"_a = nb::none(), "part"_a = nb::none(),
          "lengths"_a = false, "layout"_a = nb::none(), nb::kw_only(), "id"_a = nb::none(),
          "label"_a = nb::none(), "definition"_a = nb::none(), "children"_a = nb::none(),
          "language"_a = nb::none(), "quotechar"_a = nb::none(), "parents"_a = nb::none(),
          "guard_formulas"_a = true, "synonyms"_a = false,
          "Reads a hierarchy in any supported format: a table of children and parents, an outline, "
          "paths, a code list, nested JSON, YAML, Parquet, an ontology, a drawn graph, a workbook; "
          "compressed or not. The "
          "roles of a table's columns are detected from their names and values; columns= names "
          "them (child, parent and perhaps weight, by number or name), reverse=True takes the "
          "first for the parent. layout: 'edges', 'levels', 'paths', 'parent_paths', 'codes', "
          "'depth', 'indented', "
          "'stairs', 'children', 'triples', 'parent_rows', 'closure' or 'prefixed_paths', whose "
          "columns columns= then names; for several files with ids of their own, 'file_levels' or "
          "'file_trees'. "
          "parents: the columns of parents, such as ['mum', 'dad']; columns= then omits the "
          "parent. "
          "A level may be a pair of a code and a label column. id, label, definition: the columns "
          "of these roles; several label columns are joined, and label=[] reads none. children: "
          "the "
          "key or keys of the children in nested JSON and YAML, or the elements of XML that are "
          "nodes. language: that of the labels and "
          "definitions. Columns such as prefLabel@fr, altLabel and notation are read too. "
          "guard_formulas=False keeps the apostrophe that write puts before a formula. "
          "synonyms=True: further rows of an id may give it other labels, as its synonyms. "
          "report()['options'] repeats a reading. "
          "relation: those to read, such as 'part_of'. part: a sheet, or a "
          "file of an archive. lengths=True: Newick's branch lengths are weights. Several paths, a "
          "folder or an archive are one hierarchy: files with the same titles are one table, edges "
          "are joined, and tables of ids and names give labels. In place of a path it takes an "
          "object with read(), such as an open file, a data frame, a dict of parents as from_edges "
          "does, a tree as a dict of lists of children, or nested dicts as in JSON.")
      .def_static("from_arrow", from_arrow, "source"_a, "child"_a = "child", "parent"_a = "parent",
                  "weight"_a = nb::none(),
                  "Columns, by name or number, of any object with __arrow_c_stream__. Names are "
                  "strings, integers or dictionaries of either.")
      .def_static("from_parents", from_parents<std::int64_t>, nb::arg("parents").noconvert(),
                  "Node i is named by its number, and parents[i] is its parent, or -1 for a root. "
                  "A pandas Series is read by label if its labels are the nodes' numbers.")
      .def_static("from_parents", from_parents<std::int32_t>, nb::arg("parents").noconvert())
      .def_static(
          "from_parents",
          [](const ByLabel<std::int64_t>& given) {
            const auto parents = given.values("from_parents", "parents", Labels::numbers);
            const Unlock unlock;
            return Hierarchy::from_parents(parents);
          },
          "parents"_a)
      .def_static("wordnet_nouns", from_wordnet<&Hierarchy::wordnet_nouns>, "path"_a = nb::none(),
                  "WordNet's nouns from Princeton's data.noun.")
      .def_static("wordnet_mammals", from_wordnet<&Hierarchy::wordnet_mammals>,
                  "path"_a = nb::none(), "The subtree below mammal.n.01.")
      .def(
          "closure",
          [](const Hierarchy& h, const std::string& cycles) {
            return h.closure(cycle_policy("closure", cycles));
          },
          "cycles"_a = "raise", Unlocked(), "Every node to all its ancestors.")
      .def(
          "without_cycles",
          [](const Hierarchy& h, const std::string& cycles) {
            return h.without_cycles(cycle_policy("without_cycles", cycles));
          },
          "cycles"_a = "drop", Unlocked(),
          "'drop' leaves out the edge that closes a cycle; 'collapse' merges its nodes, whose "
          "names "
          "stay known; 'raise' is an error that names one.")
      .def(
          "split",
          [](const Hierarchy& h, double test, std::uint64_t seed, const std::string& pairs,
             std::optional<std::uint64_t> random_state) {
            st::HierarchySplit out = h.split(test, seed_of(random_state, seed), split_pairs(pairs));
            return std::pair(std::move(out.train), std::move(out.test));
          },
          "test"_a = 0.1, "seed"_a = 0, "pairs"_a = "any", nb::kw_only(),
          "random_state"_a = nb::none(), Unlocked(),
          "(train, test) for link prediction: closure edges, some of them held out whose ends keep "
          "another one in train. pairs: 'any', 'inferred' (none of the hierarchy's own edges) or "
          "'inner' (no root or leaf at an end, as in Nickel & Kiela 2017). Train on train's edges "
          "as they are.")
      .def(
          "subtree",
          [](const Hierarchy& h, const NodeArgument& root) {
            const std::string name = root.text("subtree");
            const Unlock unlock;
            return h.subtree(name);
          },
          "root"_a, "A node and all its descendants.")
      .def("roots", &Hierarchy::roots, "Names of nodes without parents.")
      .def("leaves", &Hierarchy::leaves, "Names of nodes without children.")
      .def("depth", &Hierarchy::depth, Unlocked(), "Edges of the longest path from a root down.")
      .def(
          "index",
          [](const Hierarchy& h, const NodeArgument& name) { return h.index(name.text("index")); },
          "name"_a, "Id of a name, or of a label that one node alone has.")
      .def("write_tsv", on_file(&Hierarchy::write_tsv), "path"_a, "guard_formulas"_a = true,
           "child, parent and, unless all are 1, weight, separated by tabs. guard_formulas is as "
           "in write.")
      .def("report", report_of, "What was read and what was left out, with warnings.")
      .def("summary", &Hierarchy::summary, Unlocked(), "The report in one line.")
      .def("edges_by_name", edges_by_name, "(child, parent) pairs of names.")
      .def("to_networkx", to_networkx,
           "A networkx.DiGraph with an edge from each child to its parent, as from_edges takes it.")
      .def("__contains__", contains, "name"_a.none())
      .def("__copy__", [](const Hierarchy& h) { return h; })
      .def(
          "__deepcopy__", [](const Hierarchy& h, GivenMemo) { return h; }, "memo"_a)
      .def("__getstate__", state_of)
      .def("__setstate__", set_state, "state"_a)
      .def("__len__", &Hierarchy::len)
      .def("__repr__", &Hierarchy::repr);
  bind_hierarchy_lists();
}

void bind_hierarchy_write(nb::module_&) {
  class_of<Hierarchy>()
      .def(
          "write",
          [](const Hierarchy& h, GivenPath path, const std::optional<std::string>& format,
             bool guard_formulas, const std::string& layout,
             const std::optional<std::string>& base_iri, const std::optional<std::string>& language,
             const std::optional<std::string>& iris, bool byte_order_mark) {
            unlocked([&, file = path_of(path)] {
              h.write(file, format,
                      {layout, guard_formulas, base_iri, language, iris, byte_order_mark});
            });
          },
          "path"_a, "format"_a = nb::none(), "guard_formulas"_a = true, nb::kw_only(),
          "layout"_a = "edges", "base_iri"_a = nb::none(), "language"_a = nb::none(),
          "iris"_a = nb::none(), "byte_order_mark"_a = false,
          "Writes .csv, .tsv, .parquet or .feather in a `layout` of `to_pandas`, or .json, .dot, "
          ".graphml, .nwk or .ttl. `format`, such as 'newick' or 'skos', overrides the extension. "
          "JSON is nested for one tree ('jsontree'), else lists of nodes and edges ('jsongraph'). "
          "SKOS puts `base_iri` before names that are no IRIs, and tags the texts that have no tag "
          "with `language`. `iris` names a node without an id by its name ('names', the default "
          "with `base_iri`) or by its path ('paths'). One warning counts what the file leaves out. "
          "In csv and tsv, texts that spreadsheets would run, such as '=1+1' or '@home', get an "
          "apostrophe, which read strips again; guard_formulas=False writes exact cells. "
          "byte_order_mark=True, for csv and tsv, lets Excel recognise UTF-8.")
      .def(
          "to_pandas",
          [](const Hierarchy& h, std::string_view layout) {
            return frame_of(unlocked([&] { return h.table(layout); }));
          },
          "layout"_a = "edges",
          "A data frame of 'edges'; of 'levels' or 'paths', with a row for each path from a root; "
          "of the 'closure': ancestor, descendant and distance, with each node itself at 0; or of "
          "'concepts', with a row for each node and a column for each property and language.")
      .def(
          "to_columns",
          [](const Hierarchy& h, std::string_view layout) {
            return columns_of(unlocked([&] { return h.table(layout); }));
          },
          "layout"_a = "edges", kColumnsDoc);
}
