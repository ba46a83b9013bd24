#include "point_rows.hpp"

#include <optional>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <vector>

#include "arrays.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"

using st::search::PointRows;

namespace {

// Returns the number of rows in an array's shape, or nullopt for an object without a shape.
std::optional<std::int64_t> rows_of(nb::handle object) {
  nb::object shape = nb::getattr(object, "shape", nb::none());
  if (PyCallable_Check(shape.ptr()) != 0) shape = shape();
  if (!nb::isinstance<nb::tuple>(shape)) return {};
  return nb::len(shape) == 2 ? nb::cast<std::int64_t>(shape[0]) : 1;
}

PointRows of_sequence(const char* op, nb::handle object) {
  const auto items = nb::cast<std::vector<nb::object>>(nb::list(object));
  if (items.empty()) return {{}, 0};
  if (PyFloat_Check(items[0].ptr()) != 0 || PyLong_Check(items[0].ptr()) != 0) {
    return {numbers(op, object), 1};
  }
  std::vector<double> all;
  std::size_t width = 0;
  for (const nb::object& item : items) {
    const std::vector<double> row = numbers(op, item);
    if (!all.empty() && row.size() != width) {
      st::fail(st::Errc::length_mismatch, op,
               st::text("all points need the same dimension, but one has ", width,
                        " coordinates and another ", row.size()));
    }
    width = row.size();
    all.insert(all.end(), row.begin(), row.end());
  }
  return {std::move(all), std::ssize(items)};
}

}  // namespace

st::detail::KnownSpace space_in_pytorch(nb::handle object) {
  if (tensor_in(object) != nullptr || !nb::hasattr(object, "manifold")) {
    return {};
  }
  const nb::object found =
      nb::module_::import_("spiraltorch._bridge").attr("space_in_pytorch")(object);
  if (found.is_none()) {
    return {};
  }
  return st::detail::RecordedSpace{nb::cast<bool>(found[0]), nb::cast<double>(found[1]),
                                   nb::cast<double>(found[2])};
}

PointRows points_of(const char* op, nb::handle object) {
  if (const st::Tensor* tensor = tensor_in(object)) return {*tensor};
  if (const st::detail::KnownSpace space = space_in_pytorch(object)) {
    PointRows out = points_of(op, object.attr("detach")());
    out.space = space;
    return out;
  }
  if (const nb::object array = unframed(object); !array.type().is(object.type())) {
    return points_of(op, array);
  }
  if (auto values = try_numbers(op, object)) {
    auto rows = rows_of(object);
    if (!rows) rows = rows_of(nb::steal(PyMemoryView_FromObject(object.ptr())));
    return {*std::move(values), rows.value_or(1)};
  }
  if (!is_sequence(object) && nb::hasattr(object, "__array__")) {
    const nb::object array = object.attr("__array__")();
    if (!array.type().is(object.type())) return points_of(op, array);
  }
  if (!is_sequence(object))
    fail_type(op, object, "points: a Tensor, an array or a sequence of rows");
  return of_sequence(op, object);
}
