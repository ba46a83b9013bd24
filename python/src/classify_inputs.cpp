#include "classify_inputs.hpp"

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>

#include "arrays.hpp"
#include "cells.hpp"
#include "objects.hpp"
#include "sequences.hpp"

namespace {

[[noreturn]] void refuse_type(const char* op, const char* what, nb::handle got,
                              const char* wanted) {
  st::fail(st::Errc::dtype, op,
           st::text(what, ": got ", nb::inst_name(got).c_str(), ", expected ", wanted));
}

// Whether the object is an ordered collection other than a string.
bool is_listing(nb::handle object) {
  return !nb::isinstance<nb::str>(object) && !nb::isinstance<nb::bytes>(object) &&
         !nb::isinstance<nb::dict>(object) && PyAnySet_Check(object.ptr()) == 0 &&
         nb::hasattr(object, "__iter__");
}

// Converts a cell to text. A missing value becomes "", and True and False become "1" and "0".
std::string cell_of(const char* op, const char* what, nb::handle given) {
  using Kind = PyCell::Kind;
  const nb::object value = without_arrow(given);
  const PyCell cell(value);
  if (cell.kind() == Kind::boolean) return nb::cast<bool>(value) ? "1" : "0";
  if (cell.kind() == Kind::other_float || cell.kind() == Kind::other ||
      (cell.kind() == Kind::integer && is_listing(value))) {
    refuse_type(op, what, value, "a string, an integer or None");
  }
  if (cell.is_rounded()) {
    st::fail(st::Errc::invalid_value, op,
             st::text(what, ": got the float ", PyFloat_AsDouble(value.ptr()),
                      ", too large to be exact, expected a string or an integer (pandas: read the "
                      "column with dtype=str or 'Int64')"));
  }
  const nb::bytes bytes(
      owned(PyUnicode_AsEncodedString(cell.name().ptr(), "utf-8", "surrogatepass")));
  return {bytes.c_str(), bytes.size()};
}

// Whether the row is a plain string, number, tuple, list or None, and so has no column names.
bool is_plain_row(nb::handle row) {
  PyObject* o = row.ptr();
  return PyUnicode_Check(o) != 0 || PyTuple_CheckExact(o) != 0 || PyList_CheckExact(o) != 0 ||
         PyLong_Check(o) != 0 || PyFloat_Check(o) != 0 || row.is_none();
}

// A string, or the items of a row, as texts.
std::vector<std::string> cells_of(const char* op, const char* what, nb::handle row) {
  if (!is_listing(row)) return {cell_of(op, what, row)};
  std::vector<std::string> out;
  for (nb::handle cell : row) out.push_back(cell_of(op, what, cell));
  return out;
}

}  // namespace

std::vector<std::string> InputReader::row(nb::handle given) {
  if (is_plain_row(given)) return cells_of(op_, what_, given);
  return cells_of(op_, what_, arranged("row", given));
}

st::TextRows InputReader::rows(nb::handle given) {
  const nb::object all = arranged("rows", without_arrow(given));
  if (!is_listing(all)) refuse_type(op_, what_, given, "a list with an item for each text");
  st::TextRows out;
  for (nb::handle one : all) {
    if (PyErr_CheckSignals() != 0) nb::raise_python_error();
    out.add_row();
    for (const std::string& cell : row(one)) out.add_cell(cell);
  }
  return out;
}

std::optional<st::Tensor> InputReader::numbers(nb::handle given) {
  if (given.is_none()) return {};
  if (const st::Tensor* tensor = tensor_in(given)) return *tensor;
  auto out = try_tensor_like(arranged("numbers", given));
  if (!out) fail_type(op_, given, "features as a Tensor, an array or a data frame");
  return out;
}

std::vector<std::string> InputReader::names() const {
  if (!matcher_.is_valid()) return {};
  return cells_of(op_, what_, matcher_.attr("names"));
}

void InputReader::prefer(const std::vector<std::string>& columns) {
  matcher_ = nb::module_::import_("spiraltorch._columns")
                 .attr("ColumnMatcher")(op_, what_, columns, "required"_a = false);
}

nb::object InputReader::arranged(const char* method, nb::handle given) {
  if (!matcher_.is_valid()) {
    const st::PathColumnNames names = classifier_.column_names();
    matcher_ = nb::module_::import_("spiraltorch._columns")
                   .attr("ColumnMatcher")(op_, what_, names.*trained_);
  }
  return matcher_.attr(method)(given);
}

st::TextRows InputReader::rows_or_none(nb::handle given) {
  return given.is_none() ? st::TextRows() : rows(given);
}

st::TextRows Inputs::label_rows(nb::handle given, bool has_hierarchy) {
  if (!classifier_.options().multilabel || given.is_none()) return labels.rows_or_none(given);
  const nb::object module = nb::module_::import_("spiraltorch._columns");
  const std::vector<std::string> trained = classifier_.column_names().label;
  if (!nb::hasattr(given, "tocsr"))
    return labels.rows(module.attr("label_lists")(op_, without_arrow(given), trained));
  const nb::object names =
      module.attr("sparse_columns")(op_, given, trained, classifier_.classes(), has_hierarchy);
  classes = nb::cast<std::vector<std::string>>(names);
  return labels.rows(module.attr("sparse_lists")(op_, given, names));
}

std::vector<std::string> column_names(const char* op, const char* what, nb::handle names) {
  if (names.is_none()) return {};
  return cells_of(op, what, column_items(op, what, names));
}
