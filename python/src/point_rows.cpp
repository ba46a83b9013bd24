#include "point_rows.hpp"

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"

using st::search::PointRows;

namespace {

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
  if (auto array = try_numbers(op, object)) return {std::move(array->values), array->rows};
  if (!is_sequence(object) && nb::hasattr(object, "__array__")) {
    const nb::object array = object.attr("__array__")();
    if (!array.type().is(object.type())) return points_of(op, array);
  }
  if (!is_sequence(object))
    fail_type(op, object, "points: a Tensor, an array or a sequence of rows");
  return of_sequence(op, object);
}
