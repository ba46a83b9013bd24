#include "hierarchy_edges.hpp"

#include <algorithm>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/hierarchy/detail.hpp>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "arrow_stream.hpp"
#include "cells.hpp"
#include "frames.hpp"
#include "objects.hpp"
#include "sequences.hpp"

using st::Hierarchy;
using st::NamedEdge;

namespace {

constexpr const char* kName = "from_edges";

// Describes an object for an error message.
std::string shown(nb::handle object) {
  return st::text(nb::cast<std::string>(nb::repr(object)).substr(0, 80), " (", class_name(object),
                  ")");
}

// Whether the object is a str or bytes, which are sequences but must not be read as pairs.
bool is_text(nb::handle object) {
  PyObject* o = object.ptr();
  return PyUnicode_Check(o) || PyBytes_Check(o) || PyByteArray_Check(o) || PyMemoryView_Check(o);
}

// Reads a name from a string or a whole number. Returns nullopt for None, NaN and pandas' NA.
std::optional<std::string> name_of(const char* op, const std::string& where, nb::handle given) {
  using Kind = PyCell::Kind;
  const nb::object object = without_arrow(given);
  const PyCell cell(object);
  if (cell.kind() == Kind::missing) return {};
  if (cell.kind() == Kind::text || cell.kind() == Kind::integer ||
      cell.kind() == Kind::whole_float) {
    return utf8_bytes(op, where.c_str(), cell.name());
  }
  const char* advice = is_text(object) ? " (decode bytes first)" : "";
  st::fail(st::Errc::dtype, op,
           st::text(where, ": got ", shown(object), ", expected a string or an integer", advice));
}

// Reads an edge's weight from a number or a networkx data dict, if it has one.
std::optional<double> weight_of(const std::string& where, nb::handle object) {
  if (object.is_none()) return {};
  if (PyDict_Check(object.ptr())) return weight_of(where, object.attr("get")("weight"));
  if (!is_text(object) && PyNumber_Check(object.ptr()) != 0) return number(kName, object);
  st::fail(st::Errc::dtype, kName,
           st::text(where, ": weight: got ", shown(object), ", expected a number"));
}

// Rejects a row of pandas' itertuples that starts with the frame's index, unless the row can be
// read as (child name, parent name, weight).
void check_index(const std::string& where, nb::handle item) {
  const nb::object fields = nb::getattr(item, "_fields", nb::none());
  if (!PyTuple_Check(fields.ptr()) || nb::len(fields) < 3) return;
  if (!fields[0].equal(nb::str("Index"))) return;
  const auto is_string = [&](int i) { return PyUnicode_Check(nb::object(item[i]).ptr()) != 0; };
  if (nb::len(fields) == 3 && is_string(0) && is_string(1) && !is_string(2)) return;
  st::fail(st::Errc::dtype, kName,
           st::text(where, ": got ", shown(item),
                    ", whose first part is the frame's index, expected child and parent: "
                    "itertuples(index=False), or the frame itself"));
}

class Edges {
 public:
  explicit Edges(bool reverse) : reverse_(reverse) {}

  void add(nb::handle item) {
    // Iterating over a list runs no Python code, so signals are polled at this interval.
    constexpr std::size_t kBetweenSignals = 65536;
    if (edges_.size() % kBetweenSignals == 0 && PyErr_CheckSignals() != 0) {
      nb::raise_python_error();
    }
    const std::string where = st::text("edge ", edges_.size());
    PyObject* o = item.ptr();
    if (is_text(item) || PySequence_Check(o) == 0) {
      st::fail(st::Errc::dtype, kName,
               st::text(where, ": got ", shown(item),
                        ", expected a pair (child, parent) or a triple with a weight"));
    }
    if (PyTuple_Check(o) && !PyTuple_CheckExact(o)) check_index(where, item);
    const std::size_t parts = nb::len(item);
    if (parts != 2 && parts != 3) {
      st::fail(
          st::Errc::length_mismatch, kName,
          st::text(where, ": got ", parts, " parts, expected child, parent and perhaps a weight"));
    }
    const nb::object all = owned(PySequence_Tuple(o));  // iterate: a frame's row has labels
    const auto part = [&](Py_ssize_t i) { return owned(PySequence_GetItem(all.ptr(), i)); };
    add(where, part(0), part(1), parts == 3 ? weight_of(where, part(2)) : std::nullopt);
  }

  // Adds the edges of one dict item: a node with its parent, a list or set of parents, or None.
  void add_parents(nb::handle child, nb::handle parents) {
    PyObject* o = parents.ptr();
    const std::string where = "key " + shown(child);
    if (!PyList_Check(o) && !PyTuple_Check(o) && !PyAnySet_Check(o)) {
      return add(where, child, parents, {});
    }
    if (nb::len(parents) == 0) add_node(child);
    for (nb::handle parent : parents) add(where, child, parent, {});
  }

  void add_node(nb::handle node) {
    edges_.push_back({name_of(kName, "node", node).value_or(""), "", 1.0});
  }

  Hierarchy finish() {
    const Unlock unlock;
    return st::detail::hierarchy_of_edges(edges_, has_weights_);
  }

 private:
  void add(const std::string& where, nb::handle first, nb::handle second,
           std::optional<double> weight) {
    const nb::handle child = reverse_ ? second : first;
    const nb::handle parent = reverse_ ? first : second;
    auto low = name_of(kName, where, child);
    if (!low) {
      st::fail(st::Errc::invalid_value, kName,
               where + ": the child is missing (only a root's parent may be None)");
    }
    has_weights_ = has_weights_ || weight;
    edges_.push_back(
        {std::move(*low), name_of(kName, where, parent).value_or(""), weight.value_or(1.0)});
  }

  bool reverse_;
  bool has_weights_ = false;
  std::vector<NamedEdge> edges_;
};

bool is_of(nb::handle object, const char* package) {
  const nb::object module = nb::getattr(object.type(), "__module__", nb::str(""));
  return nb::cast<std::string>(nb::str(module)).starts_with(package);
}

bool is_mapping(nb::handle object) {
  return nb::isinstance(object, nb::module_::import_("collections.abc").attr("Mapping"));
}

// Whether a dict is a JSON document: it has nested dicts, or columns that include a parent column.
bool is_document(nb::handle mapping) {
  bool are_columns = true, has_parents = false;
  for (nb::handle item : mapping.attr("items")()) {
    const nb::object key = item[0], value = item[1];
    const bool is_list = PyList_Check(value.ptr()) != 0;
    if (PyDict_Check(value.ptr())) return true;
    if (is_list && nb::len(value) > 0 && PyDict_Check(nb::object(value[0]).ptr())) return true;
    are_columns = are_columns && is_list;
    has_parents = has_parents || key.equal(nb::str("parent")) || key.equal(nb::str("parent_id"));
  }
  return are_columns && has_parents;
}

// Whether a dict of lists probably maps nodes to their children. `h` is the dict read as lists of
// parents, which is then an upside-down forest.
bool lists_children(nb::handle mapping, const Hierarchy& h) {
  for (nb::handle value : mapping.attr("values")()) {
    if (is_text(value) || !(value.is_none() || nb::hasattr(value, "__iter__"))) return false;
  }
  const auto leaves = h.leaves().size();
  return h.edges().size() + leaves == h.nodes().size() && h.roots().size() > leaves;
}

// Reads a hierarchy from a data frame's columns. pandas cannot export an Arrow stream without
// pyarrow, or for a column of mixed objects, so there is a fallback.
Hierarchy of_columns(nb::handle source, st::ReadOptions options) {
  std::optional<ArrowArrayStream> stream;
  try {
    stream = export_arrow_stream(kName, source);
  } catch (nb::python_error&) {
    if (!is_of(source, "pandas")) throw;
  }
  if (stream) {
    const Unlock unlock;
    return Hierarchy::read(&*stream, options);
  }
  const bool named = !source.attr("index").attr("name").is_none();
  const auto text = nb::cast<std::string>(source.attr("to_csv")(nb::arg("index") = named));
  options.header = true;
  options.delimiter = ',';
  options.guard_formulas = false;
  const Unlock unlock;
  return Hierarchy::read_text(text, options);
}

// Warns of ambiguous positions among the columns that the options name. Returns whether there are
// any columns.
bool check_given_columns(nb::handle source, const st::ReadOptions& options) {
  bool has_any = false;
  const auto check = [&](const char* what, std::span<const NamedOrNumbered> columns) {
    has_any = has_any || !columns.empty();
    warn_of_integer_names("read", what, source, columns);
  };
  check("columns", options.columns);
  check("parents", options.parents);
  check("label", options.label);
  for (const auto& label : options.level_labels) {
    if (label) check("columns", {&*label, 1});
  }
  if (options.id) check("id", {&*options.id, 1});
  if (options.definition) check("definition", {&*options.definition, 1});
  return has_any;
}

// Reads a data frame. pandas exports the index as extra columns. Unless they name the nodes, they
// must not change the detected layout, for example to a table of records in which 0 marks a root.
Hierarchy of_frame(nb::handle source, const st::ReadOptions& options) {
  if (check_given_columns(source, options)) return of_columns(source, options);
  const nb::object table = frames_function("without_row_numbers")(source);
  Hierarchy out = of_columns(table, options);
  const auto is_mark = [](const auto& skipped) { return skipped.first.ends_with("(marks roots)"); };
  if (std::ranges::none_of(out.report().skipped, is_mark)) return out;
  const nb::object plain =
      frames_function("without_unused_index")(table, out.report().unused_columns);
  return plain.is(table) ? out : of_columns(plain, options);
}

// Whether the object is a networkx graph, or has the same interface.
bool is_graph(nb::handle object) {
  return nb::hasattr(object, "edges") && nb::hasattr(object, "nodes") &&
         nb::hasattr(object, "is_directed");
}

// Whether the object is an edge view of a networkx graph. The graph may no longer exist.
bool is_edge_view(nb::handle edges) {
  return nb::hasattr(edges, "_adjdict") && nb::hasattr(edges, "_nodes_nbrs");
}

// Checks that a graph or an edge view is directed. Directed view classes start with "Out" or "In".
void check_directed(nb::handle graph) {
  const std::string name = class_name(graph);
  if (is_graph(graph) && nb::bool_(graph.attr("is_directed")())) return;
  if (!is_graph(graph) && (name.starts_with("Out") || name.starts_with("In"))) return;
  st::fail(st::Errc::dtype, kName,
           st::text("edges: got an undirected ", name,
                    ", whose edges have no parents, expected a directed one, such as "
                    "from_edges(nx.bfs_tree(graph, root), reverse=True), or from_edges("
                    "graph.to_directed()) with both directions of each edge, which embed("
                    "goal=\"distances\") takes"));
}

// Builds a hierarchy from a graph's directed edges, their weights, and its isolated nodes.
Hierarchy of_graph(nb::handle graph, bool reverse) {
  check_directed(graph);
  Edges out(reverse);
  for (nb::handle edge : graph.attr("edges")(nb::arg("data") = "weight")) out.add(edge);
  for (nb::handle node : graph.attr("degree")()) {
    if (node[1].equal(nb::int_(0))) out.add_node(node[0]);
  }
  return out.finish();
}

}  // namespace

std::string node_name(const char* op, nb::handle name) {
  auto out = name_of(op, "name", name);
  if (out) return std::move(*out);
  st::fail(st::Errc::dtype, op, "a name has no value: pass a string or an integer");
}

std::optional<std::string> name_looked_for(nb::handle name) {
  try {
    return name_of("in", "name", name);
  } catch (const st::Error&) {
    return {};
  }
}

Hierarchy hierarchy_of(nb::handle edges, bool reverse) {
  if (nb::isinstance<Hierarchy>(edges) && !reverse) return nb::cast<Hierarchy>(edges);
  if (nb::hasattr(edges, "__arrow_c_stream__")) return of_frame(edges, {.reverse = reverse});
  if (is_graph(edges)) return of_graph(edges, reverse);
  nb::object source = nb::borrow(edges);
  if (is_edge_view(edges)) {
    // `_graph` raises if the graph is gone, and `nb::getattr` would print that from Python 3.13 on.
    const nb::object view = nb::getattr(edges, "_viewer", edges);
    const nb::object graph = nb::steal(PyObject_GetAttrString(view.ptr(), "_graph"));
    PyErr_Clear();
    check_directed(graph.is_valid() && is_graph(graph) ? graph : source);
    // A multigraph's edges are triples whose third item is a key, so request the weight explicitly.
    if (PyCallable_Check(edges.ptr()) != 0) source = edges(nb::arg("data") = "weight");
  }
  if (is_text(edges) || !nb::hasattr(source, "__iter__")) {
    st::fail(st::Errc::dtype, kName,
             st::text("edges: got ", class_name(edges),
                      ", expected pairs (child, parent), a dict, a graph or a data frame"));
  }
  Edges out(reverse);
  if (!is_edge_view(edges) && is_mapping(edges)) {
    for (nb::handle item : edges.attr("items")()) out.add_parents(item[0], without_arrow(item[1]));
    return out.finish();
  }
  for (nb::handle item : source) out.add(item);
  return out.finish();
}

namespace {

// Whether an object is an open file. Some classes of paths have a method `read` too.
bool is_file_object(nb::handle source) {
  return nb::hasattr(source, "read") && !is_text(source) && !nb::hasattr(source, "__fspath__");
}

// Returns a file's name for its suffix and for messages. A file may have none, or a descriptor.
std::string name_of_file(nb::handle file) {
  const nb::object name = nb::getattr(file, "name", nb::none());
  const bool is_path =
      PyUnicode_Check(name.ptr()) || PyBytes_Check(name.ptr()) || nb::hasattr(name, "__fspath__");
  if (!is_path) return {};
  const nb::object decoded = nb::module_::import_("os").attr("fsdecode")(name);
  const nb::bytes bytes(decoded.attr("encode")("utf-8", "replace"));
  return {bytes.c_str(), bytes.size()};
}

// Removes the encoding from a declaration of XML, since a text has already been decoded.
nb::object without_declared_encoding(nb::handle text) {
  constexpr const char* kDeclared = R"(\A(\ufeff?\s*<\?xml\s[^>]*?)encoding\s*=\s*(["']).*?\2)";
  return nb::module_::import_("re").attr("sub")(kDeclared, R"(\1)", text);
}

Hierarchy of_file_object(nb::handle file, const st::ReadOptions& options) {
  nb::object content = file.attr("read")();
  if (nb::isinstance<nb::str>(content)) {
    st::require(!options.encoding, st::Errc::invalid_value, "read",
                "encoding has no meaning for a file that gives text: open it in binary mode");
    content = without_declared_encoding(content).attr("encode")();
  }
  if (PyObject_CheckBuffer(content.ptr()) == 0) {
    st::fail(st::Errc::dtype, "read",
             st::text("path.read(): got ", class_name(content), ", expected bytes or a string"));
  }
  const nb::bytes bytes(content);
  const std::string_view text(bytes.c_str(), bytes.size());
  const std::string name = name_of_file(file);
  const Unlock unlock;
  return st::detail::read_hierarchy_content(name, text, options);
}

}  // namespace

std::optional<Hierarchy> read_object(nb::handle source, const st::ReadOptions& options) {
  if (nb::hasattr(source, "__arrow_c_stream__")) return of_frame(source, options);
  if (is_graph(source) || is_edge_view(source)) return hierarchy_of(source, options.reverse);
  if (!is_mapping(source) && is_file_object(source)) return of_file_object(source, options);
  if (!is_mapping(source)) return {};
  const bool has_roles =
      options.id || !options.parents.empty() || !options.label.empty() || !options.children.empty();
  if (options.columns.empty() && !options.layout && !has_roles && !is_document(source)) {
    Hierarchy out = hierarchy_of(source, options.reverse);
    return options.reverse || !lists_children(source, out) ? out : hierarchy_of(source, true);
  }
  const nb::object dumps = nb::module_::import_("json").attr("dumps");
  const auto text = nb::cast<std::string>(dumps(nb::dict().type()(source)));
  const Unlock unlock;
  return Hierarchy::read_text(text, options);
}
