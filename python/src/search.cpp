#include <cstddef>
#include <span>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/embed/embedding.hpp>
#include <spiraltorch/search/index.hpp>
#include <vector>

#include "arrays.hpp"
#include "hierarchy_edges.hpp"
#include "masks.hpp"
#include "node_arguments.hpp"
#include "objects.hpp"
#include "point_rows.hpp"
#include "sequences.hpp"
#include "stored.hpp"

using st::search::Among;
using st::search::Index;

/// An integer that names a point. NumPy integers are accepted, but one-element arrays are not.
struct RowName {
  nb::object number{};
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator nb::handle() const { return number; }
  static bool is_one(nb::handle object) noexcept {
    return PyIndex_Check(object.ptr()) != 0 && !nb::hasattr(object, "__len__");
  }
};

template <>
struct nanobind::detail::type_caster<RowName> {
  NB_TYPE_CASTER(RowName, const_name("int"))
  bool from_python(handle source, std::uint8_t, cleanup_list*) noexcept {
    value.number = borrow(source);
    return RowName::is_one(source);
  }
};

/// A selection of rows, by a mask or by indices such as `nearest` and faiss return.
struct SomeRows {
  std::vector<std::int64_t> all{};
  std::optional<st::Mask> mask{};
};

template <>
struct nanobind::detail::type_caster<SomeRows> {
  NB_TYPE_CASTER(
      SomeRows,
      const_name(
          "collections.abc.Sequence[int] | IndexTensor | Mask | spiraltorch.typing.SupportsArray"))
  bool from_python(handle source, std::uint8_t flags, cleanup_list* cleanup) noexcept {
    try {
      if (isinstance<st::IndexTensor>(source)) {
        value.all = cast<const st::IndexTensor&>(source).data();
        return true;
      }
      value.mask = try_mask(PyTuple_Check(source.ptr()) != 0 ? list(source) : borrow(source));
      if (value.mask) return true;
      const object flat = hasattr(source, "ravel") && axes_of(source) == 2 ? source.attr("ravel")()
                                                                           : borrow(source);
      make_caster<std::vector<std::int64_t>> listed;
      if (!listed.from_python(flat, flags, cleanup)) return false;
      value.all = std::move(listed.value);
      return true;
    } catch (...) {
      return false;
    }
  }
};

namespace {

using Rows = std::optional<SomeRows>;
using Names = std::optional<GivenNodeList>;

std::vector<std::string> point_names(const char* op, const Names& names) {
  if (!names || names->is_none()) return {};
  if (is_one_node(*names)) fail_type(op, *names, "a list of names");
  return names_in(op, *names);
}

bool is_name(nb::handle object) {
  return nb::isinstance<nb::str>(object) || RowName::is_one(object);
}

Among among_of(const Index& index, bool ancestors, Rows rows) {
  Among out{.ancestors = ancestors};
  if (!rows) return out;
  out.rows = std::move(rows->all);
  if (!rows->mask) return out;
  const st::Mask& mask = *rows->mask;
  if (mask.size() != index.size() || (mask.rows() != 1 && mask.cols() != 1)) {
    st::fail(st::Errc::shape_mismatch, "Index",
             st::text("rows: got a mask of shape ", st::to_text(mask.shape()),
                      ", expected one truth value for each of the ", index.size(), " points"));
  }
  out.rows = mask.positions().data();
  return out;
}

using Pair = std::pair<st::IndexTensor, st::Tensor>;

template <class Name>
Index::Found nearest_to(const Index& index, const Name& requested, std::int64_t k, bool ancestors,
                        Rows rows) {
  const std::string name = node_name("nearest", requested);
  const Unlock unlock;
  return index.nearest(name, k, among_of(index, ancestors, std::move(rows)));
}

using GivenQueries = Given<"spiraltorch.typing.Points | collections.abc.Sequence[str]">;

// Whether it is a list or a column of names. An array of numbers is not iterated.
bool lists_names(nb::handle queries) {
  if (!is_sequence(queries) || is_frame(queries) || nb::inst_check(queries)) return false;
  return !axes_of(queries) && length_or_zero(queries) > 0 &&
         PyUnicode_Check(first_item(queries).ptr()) != 0;
}

Pair nearest(const Index& index, GivenQueries given, std::int64_t k, bool ancestors, Rows rows) {
  const nb::object requested = without_arrow(given);
  constexpr const char* kOp = "nearest";
  const Among among = among_of(index, ancestors, std::move(rows));
  if (lists_names(requested)) {
    std::vector<std::string> names;
    for (nb::handle name : requested) names.push_back(node_name(kOp, name));
    const Unlock unlock;
    auto found = index.nearest_many(names, k, among);
    return {std::move(found.rows), std::move(found.distances)};
  }
  const auto points = points_of(kOp, requested);
  const Unlock unlock;
  auto found = index.nearest(points, k, among);
  return {std::move(found.rows), std::move(found.distances)};
}

Index::Found within(const Index& index, Given<"str | int | spiraltorch.typing.Points"> requested,
                    double radius, bool ancestors, Rows rows) {
  const Among among = among_of(index, ancestors, std::move(rows));
  if (is_name(requested)) {
    const std::string name = node_name("within", requested);
    const Unlock unlock;
    return index.within(name, radius, among);
  }
  const auto point = points_of("within", requested);
  const Unlock unlock;
  return index.within(point, radius, among);
}

void bind_properties(nb::class_<Index>& c) {
  c.def(
      "row",
      [](const Index& index, const NodeArgument& name) { return index.row(name.text("row")); },
      "name"_a, "The row of a name.");
  c.def("name", &Index::name, "row"_a, "The name of a row.");
  c.def_prop_ro("curvature", &Index::curvature);
  c.def_prop_ro("width", &Index::width, "The number of coordinates of a point.");
  c.def_prop_ro("nbytes", &Index::bytes, "Memory of the coordinates and the tree, in bytes.");
  c.def("__len__", &Index::size);
  c.def("__repr__", &Index::repr);
}

void bind_files(nb::class_<Index>& c) {
  c.def("save", on_file(&Index::save), "path"_a,
        "Writes the points, their names and the tree to `path`, as safetensors.");
  c.def_static(
      "load", on_file(&Index::load), "path"_a,
      "Opens the file at `path`, from `save` or from an embedding's `save(index=True)`.\n\n"
      "It is memory-mapped, so processes share it. It may be replaced, but must not be\n"
      "truncated.");
  c.def("__getstate__", [](const Index& index) {
    const auto bytes = unlocked([&] { return index.to_bytes(); });
    return nb::bytes(bytes.data(), bytes.size());
  });
  c.def("__setstate__", [](Index& self, const nb::bytes& state) {
    const std::span bytes(static_cast<const std::byte*>(state.data()), state.size());
    new (&self) Index(Index::from_bytes(bytes));
  });
  // Copies can share the state, because adding points creates a new one.
  c.def("__copy__", [](const Index& index) { return index; });
  c.def("__deepcopy__", [](const Index& index, GivenMemo) { return index; }, "memo"_a);
}

}  // namespace

constexpr const char* kNearestToDoc =
    "Finds the nearest neighbours of a named point, excluding the point itself.\n\n"
    "Parameters\n----------\n"
    "name : str\n"
    "    The query.\n"
    "k : int, default 10\n"
    "    The maximum number of results.\n"
    "ancestors : bool, default False\n"
    "    Whether to search only points that are nearer to the origin than the query.\n"
    "rows : list of int or Boolean mask, optional\n"
    "    Restricts the search to these rows. -1 is ignored.\n\n"
    "Returns\n-------\n"
    "list of (str, float)\n"
    "    Names and distances, the nearest first.";

constexpr const char* kWithinDoc =
    "All points within a distance.\n\n"
    "Parameters\n----------\n"
    "point : str or array\n"
    "    A name, or coordinates.\n"
    "radius : float\n"
    "    The largest hyperbolic distance.\n"
    "ancestors : bool, default False\n"
    "    Whether to search only points that are nearer to the origin than the query.\n"
    "rows : list of int or Boolean mask, optional\n"
    "    Restricts the search to these rows. -1 is ignored.\n\n"
    "Returns\n-------\n"
    "list of (str, float)\n"
    "    Names and distances, the nearest first.";

constexpr const char* kIndexDoc =
    "Indexes any points.\n\n"
    "Parameters\n----------\n"
    "points : array of shape (n, dim)\n"
    "    One point in each row.\n"
    "names : list of str or int, optional\n"
    "    By default points are named by their rows.\n"
    "manifold : {'poincare', 'lorentz'}, default 'poincare'\n"
    "    The model in which the points are given.\n"
    "curvature : float, default -1.0\n"
    "    The curvature, which is negative. The manifold of a Parameter replaces both defaults.\n"
    "    An explicit value that differs from it causes a warning.";

void bind_search(nb::module_& m) {
  auto c = nb::class_<Index>(m, "Index",
                             "Exact nearest neighbours in hyperbolic space.\n\n"
                             "It indexes the nodes of an `embedding`, or any points.\n\n"
                             "Examples\n--------\n"
                             ">>> Index([[0, 0], [0.5, 0], [0.7, 0.1]], [\"animal\", \"dog\", "
                             "\"pug\"]).nearest(\"pug\", 1)[0][0]\n"
                             "'dog'");
  c.def(
      "__init__",
      [](Index* self, const st::HierarchyEmbedding& embedding) {
        const Unlock unlock;
        new (self) Index(embedding);
      },
      "embedding"_a);
  c.def(
      "__init__",
      [](Index* self, GivenPoints points, const Names& names, const Stated<std::string>& manifold,
         Stated<double> curvature) {
        auto rows = points_of("Index", points);
        const st::detail::StatedSpace stated{manifold.value, curvature.value};
        const auto space = stated.settle("Index", rows.space);
        auto listed = point_names("Index", names);
        const Unlock unlock;
        new (self) Index(rows, {space.first, space.second, std::move(listed)});
      },
      "points"_a, "names"_a = nb::none(), "manifold"_a = unstated("poincare"),
      "curvature"_a = unstated(-1.0), kIndexDoc);
  c.def("nearest", nearest_to<nb::str>, "name"_a, "k"_a = 10, "ancestors"_a = false,
        "rows"_a = nb::none(), kNearestToDoc);
  c.def("nearest", nearest_to<RowName>, "row"_a, "k"_a = 10, "ancestors"_a = false,
        "rows"_a = nb::none(),
        "Finds the neighbours of the point whose name is this integer. In an index without\n"
        "names, that is its row. With names, pass `index.name(row)` for a row.");
  c.def("nearest", nearest, "points"_a, "k"_a = 10, "ancestors"_a = false, "rows"_a = nb::none(),
        "Returns (rows, distances), each of shape (queries, k), of the k nearest neighbours, "
        "nearest first. Queries are points or names; a named point is not its own neighbour.");
  c.def("within", within, "point"_a, "radius"_a, "ancestors"_a = false, "rows"_a = nb::none(),
        kWithinDoc);
  c.def(
      "add",
      [](Index& index, GivenPoints points, const Names& names) {
        const auto rows = points_of("add", points);
        const auto listed = point_names("add", names);
        const Unlock unlock;
        return index.add(rows, listed);
      },
      "points"_a, "names"_a = nb::none(),
      "Inserts (n, dim) `points` with their optional `names`, and returns the row of the\n"
      "first. Other threads may query meanwhile.");
  bind_properties(c);
  bind_files(c);
}
