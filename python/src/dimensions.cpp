#include "dimensions.hpp"

#include <algorithm>
#include <optional>
#include <vector>

#include "array_values.hpp"
#include "objects.hpp"

namespace {

std::optional<st::Sizes> sizes_of_array(nb::handle object) {
  if (nb::isinstance<st::Tensor>(object)) return nb::inst_ptr<st::Tensor>(object)->sizes();
  if (PyList_Check(object.ptr()) != 0 || PyTuple_Check(object.ptr()) != 0) {
    return nested_sizes(object);
  }
  std::vector<std::int64_t> sizes;
  const nb::object shape = nb::getattr(object, "shape", nb::none());
  if (PyTuple_Check(shape.ptr()) == 0 || !nb::try_cast(shape, sizes)) return {};
  return sizes.size() <= st::kMostAxes ? std::optional<st::Sizes>(sizes) : std::nullopt;
}

// The classes are never released, because elements may outlive static objects.
nb::handle element_class(const char* name) {
  return nb::object(nb::module_::import_("spiraltorch._elements").attr(name)).release();
}

}  // namespace

nb::typed<nb::tuple, int, nb::ellipsis> shape_tuple(const st::Sizes& sizes) {
  nb::tuple out = nb::steal<nb::tuple>(owned(PyTuple_New(sizes.ndim())).release());
  for (int axis = 0; axis < sizes.ndim(); ++axis) {
    PyTuple_SetItem(out.ptr(), axis, nb::int_(sizes[axis]).release().ptr());
  }
  return out;
}

std::vector<std::int64_t> given_integers(const char* op, const char* what, const nb::args& given) {
  std::vector<std::int64_t> out;
  const bool is_packed = given.size() == 1 && is_row_of_numbers(given[0]);
  for (const nb::handle item : is_packed ? nb::handle(given[0]) : nb::handle(given)) {
    out.push_back(integer(op, what, item));
  }
  return out;
}

st::Sizes nested_sizes(nb::handle sequence) {
  st::Sizes out;
  for (nb::object item = nb::borrow(sequence);;) {
    out.push_back(static_cast<std::int64_t>(nb::len(item)));
    if (out[-1] == 0) return out;
    item = nb::borrow(*item.begin());
    const bool is_number =
        PyFloat_CheckExact(item.ptr()) != 0 || PyLong_CheckExact(item.ptr()) != 0;
    if (is_number || !is_row_of_numbers(item)) return out;
  }
}

void each_row(const char* op, nb::handle nested, const st::Sizes& sizes,
              const std::function<void(nb::handle)>& visit) {
  std::int64_t row = 0;
  const auto walk = [&](const auto& self, nb::handle item, int axis) -> void {
    if (!is_sequence(item) || std::cmp_not_equal(nb::len(item), sizes[axis])) {
      const std::string got = is_sequence(item) ? st::text(nb::len(item)) : "a single value";
      st::fail(st::Errc::length_mismatch, op,
               st::text("length of row ", row, ": got ", got, ", expected ", sizes[axis],
                        ", as in the first row"));
    }
    if (axis + 1 < sizes.ndim()) {
      for (const nb::handle inner : item) self(self, inner, axis + 1);
    } else {
      visit(item);
      ++row;
    }
  };
  walk(walk, nested, 0);
}

void check_no_vector_beside_column(const char* op, nb::handle a, nb::handle b) {
  const std::optional<st::Sizes> left = sizes_of_array(a), right = sizes_of_array(b);
  if (!left || !right || std::abs(left->ndim() - right->ndim()) != 1) return;
  const auto [flat, column] = std::ranges::minmax(*left, *right, {}, &st::Sizes::ndim);
  if (flat.ndim() > 0 && flat.replaced(1, 1, {1}) == column) {
    (void)st::broadcast_sizes(op, flat, column);
  }
}

void check_matrix(const char* what, const st::Sizes& x) {
  if (x.ndim() == 2) return;
  st::fail(st::Errc::invalid_shape, what,
           st::text("shape: got ", st::to_text(x), ", expected a matrix. ",
                    x.ndim() > 2 ? "`x.shape` has the length of each axis, `x.transpose(-2, -1)` "
                                   "exchanges the last two, and `x.permute` reorders all"
                                 : "A vector `v` has the length `len(v)`; `v[:, None]` is a "
                                   "column, and `v[None, :]` a row"));
}

void check_truth(const st::Sizes& x) {
  if (x.numel() == 1) return;
  st::fail(st::Errc::shape_mismatch, "bool",
           st::text("shape: got ", st::to_text(x),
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
