#include "masks.hpp"

#include <nanobind/ndarray.h>

#include <exception>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/ops/reduce.hpp>
#include <tuple>
#include <utility>

#include "arrays.hpp"
#include "axes.hpp"
#include "buffer.hpp"
#include "integer_arrays.hpp"
#include "lists.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "rank.hpp"
#include "tensor_parts.hpp"

using st::Mask;
using st::Tensor;

namespace {

int get_buffer(const Mask& mask, PyObject* self, Py_buffer* view, int flags) {
  if ((flags & PyBUF_WRITABLE) != 0) return refuse_buffer(view, "masks are read-only");
  try {
    (void)mask.span();  // it may read a GPU, and no exception may leave this function
  } catch (const std::exception& error) {
    return refuse_buffer(view, error.what());
  }
  static char format[] = "?";
  return export_buffer(
      self, view, flags, mask,
      {const_cast<std::uint8_t*>(mask.span().data()), mask.sizes(), 1, format, true});
}

AnyResult nested_flags(const Mask& mask) {
  // Every element is 0 or 1, which is how a bool is stored.
  const std::span flags(reinterpret_cast<const bool*>(mask.span().data()), mask.span().size());
  return NumberLists<bool>().nested(flags, dims_of(mask));
}

using MaskState = std::tuple<std::int64_t, std::int64_t, nb::bytes>;

MaskState mask_state(const Mask& x) {
  return {x.rows(), x.cols(), nb::bytes(x.span().data(), x.span().size())};
}

Mask mask_from_state(const MaskState& state) {
  const auto& [rows, cols, bytes] = state;
  const auto* first = static_cast<const std::uint8_t*>(bytes.data());
  return {rows, cols, {first, first + bytes.size()}};
}

Tensor numbers_of_mask(const Mask& x) { return x.to_tensor(st::default_device()); }

void bind_reductions(nb::class_<Mask>& c) {
  c.def("any", &Mask::any, "Whether any element is true.");
  c.def("all", &Mask::all, "Whether all elements are true.");
  c.def(
      "sum", [](const Mask& x) { return element_object(x.count()); },
      "The number of true elements.");
  c.def(
      "mean",
      [](const Mask& x) {
        return element_object(static_cast<double>(x.count()) / static_cast<double>(x.size()));
      },
      "The fraction of true elements.");

  def_reduction(c, "any", st::ops::any_along,
                "The same along `axis` or `dim`, which `keepdim` or `keepdims` keeps.");
  def_reduction(c, "all", st::ops::all_along,
                "The same along `axis` or `dim`, which `keepdim` or `keepdims` keeps.");
  def_reduction(
      c, "sum",
      +[](const Mask& x, const st::Axes& axes, bool keepdim) {
        return st::ops::sum(numbers_of_mask(x), axes, keepdim);
      },
      "The counts along `axis` or `dim` as a Tensor. `keepdim` or `keepdims` keeps that axis.");
  for (const char* name : {"any", "all", "sum", "mean"}) def_numpy_call(c, name);
}

void def_logical(nb::class_<Mask>& c, const char* name, const char* sign,
                 Mask (Mask::*combine)(const Mask&) const) {
  c.def(
      name,
      [sign, combine](const Mask& a, const Mask& b) {
        return st::detail::combine_broadcasting(sign, a, b, combine);
      },
      nb::is_operator(), nb::sig(st::text("def ", name, "(self, other: Mask, /) -> Mask").c_str()));
}

void bind_mask(nb::module_& m) {
  nb::class_<Mask> c(m, "Mask", nb::type_slots(buffer_slots<Mask, Mask, get_buffer>),
                     "Truth values with up to six axes, the result of comparing tensors.\n\n"
                     ">>> x = Tensor(1, 3, [1.0, -2.0, 3.0])\n>>> x[x > 0].tolist()\n[1.0, 3.0]");
  c.def_prop_ro(
      "dtype",
      [](const Mask&)->Result<"spiraltorch.typing.BoolType"> { return numpy_type("bool"); },
      "The NumPy dtype bool.");
  bind_reductions(c);
  def_reshaping(c);
  c.def("__array_ufunc__", apply_ufunc, nb::sig(kArrayUfunc));
  c.def("count", &Mask::count, "The number of true elements.");
  c.def("tolist", nested_flags, "Nested lists, or a bool without axes.");
  def_array(c, "BoolArray", "The mask as a read-only NumPy array.");
  c.def("to_tensor", numbers_of_mask, "1 for true and 0 for false.");
  def_selection(c);
  def_pickling<Mask*>(c, mask_state, mask_from_state);
  c.def("__copy__", [](const Mask& x) { return x; });
  c.def(
      "__deepcopy__", [](const Mask& x, GivenMemo) { return x; }, "memo"_a);  // a Mask is immutable
  c.def("__bool__", [](const Mask& x) {
    check_truth(dims_of(x));
    return x.all();
  });
  c.def("__int__", [](const Mask& x) { return x ? 1 : 0; });
  c.def("__float__", [](const Mask& x) { return x ? 1.0 : 0.0; });
  c.def("__invert__", [](const Mask& x) { return ~x; });
  def_logical(c, "__and__", "&", &Mask::operator&);
  def_logical(c, "__or__", "|", &Mask::operator|);
  def_logical(c, "__xor__", "^", &Mask::operator^);
}

// Reads a Python or NumPy Boolean. Returns nullopt for other objects.
std::optional<bool> truth_in(nb::handle item) {
  if (PyBool_Check(item.ptr()) != 0) return item.is(nb::handle(Py_True));
  if (PyLong_Check(item.ptr()) != 0 || !class_name(item).starts_with("bool")) return {};
  return nb::cast<bool>(nb::bool_(item));
}

// Converts a Boolean array to a mask. Returns nullopt for numeric arrays and other objects.
std::optional<Mask> mask_of_array(nb::handle object) {
  nb::ndarray<nb::ro> array;
  if (!nb::try_cast(object, array, false)) {
    PyErr_Clear();
    return {};
  }
  if (array.dtype().code != static_cast<std::uint8_t>(nb::dlpack::dtype_code::Bool)) return {};
  const Tensor flags = import_array(object, CopyPolicy::always).to({});
  return flags > 0.0;
}

// Converts nested lists of Booleans to a mask.
std::optional<Mask> mask_of_list(nb::handle object) {
  nb::object first = nb::borrow(object);
  for (int axis = 0; axis < st::kMostAxes && PyList_Check(first.ptr()) != 0 && nb::len(first) > 0;
       ++axis) {
    first = nb::object(first[0]);
  }
  if (!truth_in(first)) return {};

  const st::Sizes sizes = nested_sizes(object);
  std::vector<std::uint8_t> values;
  each_row("Mask", object, sizes, [&values](nb::handle row) {
    for (const nb::handle item : row) {
      if (const auto truth = truth_in(item)) values.push_back(*truth ? 1 : 0);
    }
  });
  if (std::ssize(values) != sizes.numel()) return {};
  return st::detail::relabelled(Mask(1, sizes.numel(), std::move(values)), sizes);
}

// Also accepts an array of dtype `object` with Python Booleans, as a pandas merge produces.
std::optional<Mask> mask_of_any_array(nb::handle object) {
  const nb::object kind = nb::getattr(nb::getattr(object, "dtype", nb::none()), "kind", nb::none());
  if (!nb::str("O").equal(kind) || !nb::hasattr(object, "tolist")) return mask_of_array(object);
  const nb::object items = object.attr("tolist")();
  return PyList_Check(items.ptr()) != 0 ? mask_of_list(items) : std::nullopt;
}

// Returns the items of an array or a data frame's column, with Booleans as Python's bool.
nb::list items_of(nb::handle key) {
  if (nb::hasattr(key, "tolist")) return nb::list(nb::object(key.attr("tolist")()));
  if (nb::hasattr(key, "__iter__") || PySequence_Check(key.ptr()) != 0) return nb::list(key);
  nb::list out;
  for (const double number : ::numbers("index", key)) {
    const nb::object whole = nb::int_(nb::float_(number));
    out.append(whole.equal(nb::float_(number)) ? whole : nb::float_(number));
  }
  return out;
}

std::vector<std::int64_t> true_ones(const char* op, const Mask& mask, const char* axis,
                                    std::int64_t length) {
  if (mask.size() != length || (mask.rows() != 1 && mask.cols() != 1)) {
    st::fail(st::Errc::shape_mismatch, op,
             st::text(axis, ": got a mask of shape ", st::to_text(dims_of(mask)),
                      " for an axis of ", length, ", expected as many truth values"));
  }
  return mask.positions().data();
}

}  // namespace

std::optional<Mask> try_mask(nb::handle object) {
  if (nb::isinstance<Mask>(object)) return nb::cast<const Mask&>(object);
  if (PyList_Check(object.ptr()) != 0) return mask_of_list(object);
  if (auto mask = mask_of_any_array(object)) return mask;
  // Convert frames and their columns. An object with a buffer has been checked already.
  if (PyObject_CheckBuffer(object.ptr()) != 0 || PyType_Check(object.ptr()) != 0 ||
      !nb::hasattr(object, "__array__")) {
    return {};
  }
  return mask_of_any_array(nb::object(object.attr("__array__")()));
}

st::IndexTensor rows_named_by(const char* op, const char* what, nb::handle object,
                              std::int64_t length) {
  std::optional<Mask> mask;
  if (PyTuple_Check(object.ptr()) != 0) {
    mask = mask_of_list(nb::list(object));
  } else if (!nb::isinstance<st::IndexTensor>(object) && tensor_in(object) == nullptr) {
    mask = try_mask(object);
  }
  if (!mask) return index_tensor_of(op, what, object);
  const std::vector<std::int64_t> rows = true_ones(op, *mask, what, length);
  return st::IndexTensor::from_values(1, std::ssize(rows), rows, st::ElementType::i64, {});
}

st::Index listed_index(nb::handle key) {
  if (nb::isinstance<st::IndexTensor>(key)) return nb::cast<const st::IndexTensor&>(key);
  if (auto mask = try_mask(key)) return *std::move(mask);
  if (tensor_in(key) != nullptr || !is_array_like(key)) {
    fail_type("index", key,
              "numbers, a slice, a list of numbers or a mask. Convert a Tensor of row numbers by "
              "`rows.long()`, and one of truth values by `flags != 0`");
  }
  if (PyList_Check(key.ptr()) != 0) return any_indices("index", "key", key);
  if (auto listed = try_integer_array("index", key, st::kMostAxes)) return *std::move(listed);
  return listed_index(items_of(unframed(key)));
}

void bind_masks(nb::module_& m, nb::class_<Tensor>& c) {
  bind_mask(m);
  const auto def = [&c](const char* name, Mask (*f)(const Tensor&, const Tensor&),
                        const char* doc) {
    c.def(
        name,
        [name, f](const Tensor& t, GivenOperand other) {
          const auto operand = try_any_operand(other, t);
          if (!operand) fail_type(name, other, "a Tensor, an array or a number");
          (void)st::broadcast_sizes(name, t.sizes(), operand->sizes());
          const Unlock unlock;
          return f(t, *operand);
        },
        "other"_a, doc);
  };
  def("eq", st::ops::equal,
      "The Mask of the elements that equal `other`, which is a tensor, an array or a\n"
      "number.");
  def("ne", st::ops::not_equal, "The Mask of the elements that differ from `other`; see `eq`.");
  c.def(
      "masked_fill",
      [](const Tensor& t, Given<"Mask | spiraltorch.typing.ListLike[bool]"> mask,
         Given<"Tensor | float"> value) {
        const auto holds = try_mask(mask);
        if (!holds) fail_type("masked_fill", mask, "a Mask or an array of truth values", "mask");
        const auto filler = try_operand(value, t);
        if (!filler) fail_type("masked_fill", value, "a number", "value");
        const Unlock unlock;
        return st::ops::masked_fill(t, *holds, *filler);
      },
      "mask"_a, "value"_a, "A copy with `value` where `mask` is true. The mask broadcasts.");
  m.def(
      "where",
      [](Given<"Mask | spiraltorch.typing.ListLike[bool]"> mask, GivenOperand a, GivenOperand b) {
        const auto holds = try_mask(mask);
        if (!holds) fail_type("where", mask, "a Mask or an array of truth values");
        const Tensor* beside = tensor_in(a) != nullptr ? tensor_in(a) : tensor_in(b);
        const Tensor home = beside != nullptr ? *beside : Tensor::empty(1, 1, st::default_device());
        const auto yes = try_any_operand(a, home);
        const auto no = try_any_operand(b, home);
        if (!yes) fail_type("where", a, "a Tensor, an array or a number");
        if (!no) fail_type("where", b, "a Tensor, an array or a number");
        (void)st::broadcast_sizes("where", dims_of(*holds), dims_of(*yes));
        (void)st::broadcast_sizes("where", dims_of(*holds), dims_of(*no));
        (void)st::broadcast_sizes("where", dims_of(*yes), dims_of(*no));
        const Unlock unlock;
        return st::ops::where(*holds, *yes, *no);
      },
      "mask"_a, "a"_a, "b"_a,
      "Selects each element from one of two operands, with their gradients.\n\n"
      "Parameters\n----------\n"
      "mask : Mask or array of bool\n"
      "    The condition.\n"
      "a, b : Tensor, array or float\n"
      "    The values where it is true, and where it is false.\n\n"
      "Returns\n-------\n"
      "Tensor\n"
      "    The result, with the broadcast shape of `mask`, `a` and `b`.");
}
