#include "dimensions.hpp"

#include <algorithm>
#include <optional>
#include <vector>

#include "array_values.hpp"
#include "objects.hpp"

namespace {

using Sides = std::vector<std::int64_t>;

Sides sides_of(Dims x) {
  const Sides both{x.sides.rows, x.sides.cols};
  return {both.end() - x.ndim, both.end()};
}

// Flat targets beside a model's output would give all pairs, and a loss that trains nothing.
void refuse_vector_beside_column(const char* op, Dims vector, Dims column) {
  const std::int64_t count = vector.sides.cols;
  if (vector.ndim != 1 || count < 2 || column.sides != st::Shape{count, 1}) return;
  st::fail(st::Errc::shape_mismatch, op,
           st::text("a vector ", shape_text(vector), " beside a column ", shape_text(column),
                    " is ambiguous. To pair their elements, write `column.squeeze(1)` or "
                    "`vector[:, None]`. For all pairs, write `vector[None, :]`"));
}

// Returns the shape of an array or a flat list, if it has one or two axes.
std::optional<Dims> dims_of_array(nb::handle object) {
  if (nb::isinstance<st::Tensor>(object)) return dims_of(*nb::inst_ptr<st::Tensor>(object));
  if (PyList_Check(object.ptr()) != 0 || PyTuple_Check(object.ptr()) != 0) {
    const auto count = static_cast<std::int64_t>(nb::len(object));
    if (count == 0 || !is_row_of_numbers(object[0])) return Dims{1, {1, count}};
    return Dims{2, {count, static_cast<std::int64_t>(nb::len(nb::object(object[0])))}};
  }
  const nb::object shape = nb::getattr(object, "shape", nb::none());
  const Py_ssize_t ndim = PyTuple_Check(shape.ptr()) != 0 ? PyTuple_Size(shape.ptr()) : 0;
  if (ndim != 1 && ndim != 2) return {};
  return Dims{
      static_cast<int>(ndim),
      {ndim == 2 ? nb::cast<std::int64_t>(shape[0]) : 1, nb::cast<std::int64_t>(shape[ndim - 1])}};
}

// The classes are never released, because elements may outlive static objects.
nb::handle element_class(const char* name) {
  return nb::object(nb::module_::import_("spiraltorch._elements").attr(name)).release();
}

// Returns the position of an axis among `count`; a negative one counts from the end.
std::ptrdiff_t axis_position(const char* op, std::int64_t dim, std::int64_t count) {
  if (dim < -count || dim >= count) {
    st::fail(st::Errc::out_of_range, op,
             st::text("dim: got ", dim, ", expected ", -count, " to ", count - 1));
  }
  return dim < 0 ? dim + count : dim;
}

template <class T>
T in_shape(const char* op, const T& x, Sides sides) {
  const std::size_t ndim = sides.size();
  if (ndim > 2) fail_axes(op, ndim);
  sides.insert(sides.begin(), 2 - ndim, 1);
  const Unlock unlock;
  return st::detail::reshaped_copy(x, {sides[0], sides[1]}, static_cast<int>(ndim));
}

// Reads sizes that are given one by one, or as one sequence.
Sides given_sides(const char* op, const nb::args& given) {
  Sides out;
  const bool is_packed = given.size() == 1 && is_row_of_numbers(given[0]);
  const nb::handle sides = is_packed ? nb::handle(given[0]) : nb::handle(given);
  for (const nb::handle side : sides) {
    out.push_back(integer(op, "shape", side));
  }
  return out;
}

template <class T>
T flattened_from(const T& x, std::int64_t start_dim) {
  const bool keeps_rows = axis_position("flatten", start_dim, std::max(ndim_of(x), 1)) == 1;
  return in_shape("flatten", x, keeps_rows ? sides_of(dims_of(x)) : Sides{x.size()});
}

template <class T>
T squeezed(const T& x, std::optional<std::int64_t> dim) {
  Sides sides = sides_of(dims_of(x));
  if (!dim || sides.empty()) {
    std::erase(sides, 1);
  } else if (const auto side = sides.begin() + axis_position("squeeze", *dim, std::ssize(sides));
             *side == 1) {
    sides.erase(side);
  }
  return in_shape("squeeze", x, sides);
}

template <class T>
T unsqueezed(const T& x, std::int64_t dim) {
  Sides sides = sides_of(dims_of(x));
  sides.insert(sides.begin() + axis_position("unsqueeze", dim, std::ssize(sides) + 1), 1);
  return in_shape("unsqueeze", x, sides);
}

}  // namespace

std::string shape_text(Dims x) {
  return x.ndim == 2   ? st::to_text(x.sides)
         : x.ndim == 1 ? st::text("(", x.sides.cols, ",)")
                       : "()";
}

nb::typed<nb::tuple, int, nb::ellipsis> shape_tuple(Dims x) {
  if (x.ndim == 2) return nb::make_tuple(x.sides.rows, x.sides.cols);
  return x.ndim == 1 ? nb::make_tuple(x.sides.cols) : nb::make_tuple();
}

Dims broadcast_dims(const char* op, Dims a, Dims b) {
  refuse_vector_beside_column(op, a, b);
  refuse_vector_beside_column(op, b, a);
  const auto fit = [](std::int64_t x, std::int64_t y) { return x == y || x == 1 || y == 1; };
  const bool has_vector = a.ndim == 1 || b.ndim == 1;
  if (has_vector && !fit(a.sides.cols, b.sides.cols)) {
    const bool is_by_row = a.sides.rows == b.sides.cols || b.sides.rows == a.sides.cols;
    st::fail(st::Errc::shape_mismatch, op,
             st::text("shapes: got ", shape_text(a), " and ", shape_text(b),
                      ", expected last axes of equal length",
                      is_by_row ? ". For a number per row, write `vector[:, None]`, or reduce "
                                  "with `keepdim=True`"
                                : ""));
  }
  return {std::max(a.ndim, b.ndim), st::broadcast_shape(op, a.sides, b.sides)};
}

void check_no_vector_beside_column(const char* op, nb::handle a, nb::handle b) {
  const std::optional<Dims> left = dims_of_array(a);
  if (!left || (left->ndim == 2 && left->sides.cols != 1)) return;
  const std::optional<Dims> right = dims_of_array(b);
  if (!right) return;
  refuse_vector_beside_column(op, *left, *right);
  refuse_vector_beside_column(op, *right, *left);
}

void check_matrix(const char* what, Dims x) {
  if (x.ndim == 2) return;
  st::fail(st::Errc::invalid_shape, what,
           st::text("shape: got ", shape_text(x),
                    ", expected a matrix. A vector `v` has the length `len(v)`; `v[:, None]` is a "
                    "column, and `v[None, :]` a row"));
}

void check_truth(Dims x) {
  if (x.sides.size() == 1) return;
  st::fail(st::Errc::shape_mismatch, "bool",
           st::text("shape: got ", shape_text(x),
                    ", expected one element: any() or all() reduce a comparison, as in `(a == "
                    "b).all()`. To find a tensor in a list, write `any(a is b for b in tensors)`"));
}

Result<"spiraltorch.typing.Number"> element_object(double value) {
  static nb::handle kind;
  if (!kind.is_valid()) kind = element_class("Number");
  return kind(nb::float_(value));
}

Result<"spiraltorch.typing.Whole"> element_object(std::int64_t value) {
  static nb::handle kind;
  if (!kind.is_valid()) kind = element_class("Whole");
  return kind(nb::int_(value));
}

template <class T>
void def_reshaping(nb::class_<T>& c) {
  c.def(
      "reshape",
      [](const T& x, std::int64_t rows, std::int64_t cols) {
        return st::detail::reshaped_copy(x, {rows, cols}, 2);
      },
      "rows"_a, "cols"_a, Unlocked(),
      "A copy as a matrix of `rows` and `cols`; -1 for one of them infers it.");
  c.def(
      "reshape",
      [](const T& x, const nb::args& shape) {
        return in_shape("reshape", x, given_sides("reshape", shape));
      },
      nb::arg("shape: int | collections.abc.Sequence[int]"),
      "A copy in a `shape` of up to two axes, as in `x.reshape(-1)` or `x.reshape(y.shape)`.");
  c.def(
      "view",
      [](const T& x, const nb::args& shape) {
        T out = in_shape("view", x, given_sides("view", shape));
        if constexpr (std::is_same_v<T, st::Tensor>) out.impl()->storage->is_read_only_copy = true;
        return out;
      },
      nb::arg("shape: int | collections.abc.Sequence[int]"),
      "A read-only copy in another `shape`, as `reshape` takes it.");
  c.def("flatten", flattened_from<T>, "start_dim"_a = 0,
        "A copy as a vector. With `start_dim` 1, a matrix keeps its shape.");
  c.def("squeeze", squeezed<T>, "dim"_a = nb::none(),
        "A copy without the axis `dim` if its length is 1, or by default without all such axes.");
  c.def("unsqueeze", unsqueezed<T>, "dim"_a, "A copy with a new axis of length 1 at `dim`.");
  c.def_prop_ro(
      "T",
      [](const T& x) {
        check_matrix("T", dims_of(x));
        const Unlock unlock;
        return T(x.transpose());
      },
      "The transposed matrix, a copy.");
}

template void def_reshaping(nb::class_<st::Tensor>& c);
template void def_reshaping(nb::class_<st::IndexTensor>& c);
template void def_reshaping(nb::class_<st::Mask>& c);
