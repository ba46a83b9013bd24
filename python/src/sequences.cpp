#include "sequences.hpp"

#include <exception>

#include "objects.hpp"

bool is_frame(nb::handle object) { return nb::hasattr(object.type(), "columns"); }

bool is_series(nb::handle object) {
  return nb::hasattr(object.type(), "iloc") && !is_frame(object);
}

nb::object column_items(const char* op, const char* what, nb::handle object) {
  if (PyList_Check(object.ptr()) == 0 && is_frame(object)) {
    fail_type(op, object, "one of its columns", what);
  }
  return without_arrow(object);
}

std::size_t length_or_zero(nb::handle object) {
  const Py_ssize_t length = PyObject_Size(object.ptr());
  if (length >= 0) return static_cast<std::size_t>(length);
  PyErr_Clear();
  return 0;
}

nb::object first_item(nb::handle sequence) {
  const auto first = sequence.begin();
  return first != sequence.end() ? nb::borrow(*first) : nb::none();
}

std::vector<std::size_t> label_order(const char* op, const char* what, nb::handle series,
                                     Labels allowed) {
  const nb::object order = nb::module_::import_("spiraltorch._frames").attr("label_order");
  return nb::cast<std::vector<std::size_t>>(
      order(op, what, series, allowed == Labels::numbers_or_ascending));
}

// All of nanobind's casters of vectors, arrays, pairs and tuples get their items from `seq_get` or
// `seq_get_with_size`. Under the stable ABI these functions use `seq[i]` instead of iterating, and
// pandas interprets i as a label. CMakeLists.txt therefore renames nanobind's versions, and the
// wrappers below pass them only lists and tuples.
namespace nanobind::detail {

PyObject** plain_seq_get(PyObject* seq, std::size_t* size, PyObject** temp) noexcept;
PyObject** plain_seq_get_with_size(PyObject* seq, std::size_t size, PyObject** temp) noexcept;

namespace {

bool is_plain(PyObject* seq) { return PyList_CheckExact(seq) != 0 || PyTuple_CheckExact(seq) != 0; }

// Returns a sequence's items in iteration order, or null for other objects. Mappings and frames are
// excluded, since they would yield their keys or columns. Unlike a tuple, a list reserves the whole
// length first in every Python, so a sequence that is too long for memory fails at once.
object list_of(handle source) noexcept {
  try {
    const bool is_mapping = hasattr(source.type(), "keys") &&
                            isinstance(source, module_::import_("collections.abc").attr("Mapping"));
    if (!::is_sequence(source) || is_frame(source) || is_mapping) return {};
    return owned(PySequence_List(without_arrow(source).ptr()));
  } catch (const std::exception&) {
    return {};
  }
}

// Calls `get` with a list of the items. Unless `get` sets `*temp` itself, the list is stored
// there to keep it alive.
template <class Get>
PyObject** with_list(PyObject* seq, PyObject** temp, const Get& get) noexcept {
  *temp = nullptr;
  object items = PySequence_Check(seq) != 0 ? list_of(seq) : object();
  if (!items.is_valid()) return nullptr;
  PyObject** out = get(items.ptr());
  if (out != nullptr && *temp == nullptr) *temp = items.release().ptr();
  return out;
}

}  // namespace

PyObject** seq_get(PyObject* seq, std::size_t* size, PyObject** temp) noexcept {
  if (is_plain(seq)) return plain_seq_get(seq, size, temp);
  *size = 0;
  return with_list(seq, temp, [&](PyObject* items) { return plain_seq_get(items, size, temp); });
}

PyObject** seq_get_with_size(PyObject* seq, std::size_t size, PyObject** temp) noexcept {
  if (is_plain(seq)) return plain_seq_get_with_size(seq, size, temp);
  if (PySequence_Check(seq) == 0 || PySequence_Size(seq) != static_cast<Py_ssize_t>(size)) {
    PyErr_Clear();
    *temp = nullptr;
    return nullptr;
  }
  return with_list(seq, temp,
                   [&](PyObject* items) { return plain_seq_get_with_size(items, size, temp); });
}

}  // namespace nanobind::detail
