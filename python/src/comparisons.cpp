#include "comparisons.hpp"

#include <nanobind/stl/complex.h>

#include <complex>
#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <spiraltorch/nn/parameter.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/tensor/dimensions.hpp>
#include <utility>
#include <variant>
#include <vector>

#include "arrays.hpp"
#include "numpy_calls.hpp"

using st::Mask;
using st::detail::Comparable;

namespace {

// The result of == or !=. Python also asks for its truth value in `x in list` and for dictionary
// keys, where it must neither raise nor read the elements.
struct Comparison : Mask {
  bool truth;
  bool counts_objects = false;  // whether `sum(p == q for q in parameters)` adds the truth value

  // Throws for several elements, of which a sum would silently be 0.
  [[nodiscard]] bool number() const { return counts_objects ? truth : static_cast<bool>(*this); }
};

// A truth value never raises, so an error waits for the first read of the mask.
template <class Compute>
Mask mask_or_error(st::Shape shape, const Compute& compute) {
  try {
    return compute();
  } catch (const st::Error&) {
    return st::detail::deferred_mask(
        shape, [error = std::current_exception()]() -> Mask { std::rethrow_exception(error); });
  }
}

const Comparison* comparison_in(nb::handle object) {
  return nb::isinstance<Comparison>(object) ? &nb::cast<const Comparison&>(object) : nullptr;
}

std::optional<Comparable> matrix_in(nb::handle object) {
  if (const st::Tensor* tensor = tensor_in(object)) return *tensor;
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  if (nb::isinstance<Mask>(object)) return nb::cast<const Mask&>(object);
  if (nb::isinstance<st::ComplexTensor>(object)) return nb::cast<const st::ComplexTensor&>(object);
  return {};
}

// NumPy's scalars are left to NumPy, which returns an array.
std::optional<Comparable> python_number_in(nb::handle object) {
  PyObject* number = object.ptr();
  if (std::int64_t whole = 0; PyLong_Check(number) != 0 && nb::try_cast(object, whole)) {
    return st::detail::comparable_number(whole);
  }
  const bool is_real = PyLong_Check(number) != 0 || PyFloat_Check(number) != 0;
  if ((!is_real && PyComplex_Check(number) == 0) || nb::hasattr(object, "__array_interface__")) {
    return {};
  }
  if (!is_real) return st::detail::comparable_number(nb::cast<std::complex<double>>(object));
  // The plain value of a tracked element is taken, because a comparison has no gradient to lose.
  return st::detail::comparable_number(PyFloat_Check(number) != 0 ? PyFloat_AsDouble(number)
                                                                  : ::number("==", object));
}

// Returns nothing for a list that is no matrix, which then equals no tensor.
std::optional<Comparable> list_in(nb::handle object) {
  if (PyList_CheckExact(object.ptr()) == 0 || nb::len(object) == 0) return {};
  try {
    return import_array(object, st::CopyPolicy::always);
  } catch (const std::exception&) {
    return {};
  }
}

bool is_single(const Comparable& x) {
  return std::visit([](const auto& matrix) { return matrix.shape() == st::Shape{1, 1}; }, x);
}

bool is_mutable(const Comparable& x) {
  return std::holds_alternative<st::Tensor>(x) || std::holds_alternative<st::ComplexTensor>(x);
}

// Whether x is a parameter or another tracked leaf, which programs look for in lists.
bool is_trainable(const Comparable& x) {
  const auto* tensor = std::get_if<st::Tensor>(&x);
  if (tensor == nullptr) return false;
  return (tensor->is_leaf() && tensor->requires_grad()) || st::nn::Parameter::of(*tensor);
}

nb::object compare(nb::handle self, nb::handle other, bool is_equal) {
  const std::optional<Comparable> a = matrix_in(self);
  std::optional<Comparable> b = matrix_in(other);
  if (!b) b = list_in(other);
  const bool is_number = !b;
  if (is_number) b = python_number_in(other);
  if (!a || !b) {
    // pandas leaves `frame == x` to x, so Python would otherwise compare their identities.
    const bool asks_pandas = a && is_mutable(*a) && is_of_pandas(other);
    return asks_pandas ? answer_to_array(self, other, is_equal ? "__eq__" : "__ne__")
                       : not_implemented();
  }

  const Comparison* first = comparison_in(self);
  const auto compute = [&] {
    return is_number ? st::detail::compare_elements(*a, *b, is_equal)
                     : st::detail::compare_elements_later(*a, *b, is_equal);
  };
  const st::Shape shape = std::visit([](const auto& matrix) { return matrix.shape(); }, *a);
  Comparison out{mask_or_error(shape, compute), self.is(other) == is_equal};

  // The truth value is that of a single element, as in `if loss == 0`. Otherwise it is the
  // identity, also for a trainable (1, 1) tensor, which may equal another one in the same list.
  const bool are_single = is_single(*a) && is_single(*b);
  const bool are_objects = !is_number && is_mutable(*a) && is_mutable(*b);
  const bool is_searched = are_objects && (is_trainable(*a) || is_trainable(*b));
  if (first != nullptr && (is_number || comparison_in(other) != nullptr)) {
    const nb::object second = is_number ? nb::borrow(other) : nb::bool_(other);
    out.truth = nb::bool_(first->truth).equal(second) == is_equal;
  } else if (are_single && !is_searched && PyList_Check(other.ptr()) == 0) {
    out.truth = out.all();
  }
  out.counts_objects = are_objects && (!are_single || nb::isinstance<st::nn::Parameter>(self));
  return nb::cast(out);
}

template <class Class>
void def_equality(nb::class_<Class> c) {
  for (const bool is_equal : {true, false}) {
    c.def(
        is_equal ? "__eq__" : "__ne__",
        [is_equal](nb::handle self, nb::handle other) { return compare(self, other, is_equal); },
        nb::arg().none(), nb::is_operator());
  }
}

// A logical operator combines the masks, and apart from them the truth values.
template <class Operator>
void def_logical(nb::class_<Comparison, Mask>& c, const char* name, const char* reflected) {
  const auto combine = [](const Comparison& a, const Comparison& b) {
    const auto compute = [&] { return Operator()(Mask(a), Mask(b)); };
    return Comparison{mask_or_error(a.shape(), compute), Operator()(a.truth, b.truth) != 0,
                      a.counts_objects && b.counts_objects};
  };
  const auto with_flag = [combine](const Comparison& a, bool flag) {
    const std::vector<std::uint8_t> flags(static_cast<std::size_t>(a.size()), flag ? 1 : 0);
    return combine(a, Comparison{Mask(a.rows(), a.cols(), flags), flag, true});
  };
  c.def(name, combine, nb::is_operator());
  c.def(
      name, [](const Comparison& a, const Mask& b) { return Operator()(a, b); }, nb::is_operator());
  c.def(name, with_flag, nb::is_operator());
  c.def(reflected, with_flag, nb::is_operator());
}

}  // namespace

void bind_comparisons(nb::module_& m) {
  nb::class_<Comparison, Mask> c(m, "_Comparison", nb::is_final(),
                                 "A Mask that also has the truth value of its == or !=.");
  c.def("__bool__", [](const Comparison& x) { return x.truth; });
  c.def("__hash__", [](const Comparison& x) { return x.truth ? 1 : 0; });
  c.def("__int__", [](const Comparison& x) { return x.number() ? 1 : 0; });
  c.def("__float__", [](const Comparison& x) { return x.number() ? 1.0 : 0.0; });
  c.def(
      "__radd__",
      [](const Comparison& x, nb::handle count) {
        const bool is_count = PyLong_Check(count.ptr()) != 0 || PyFloat_Check(count.ptr()) != 0;
        return is_count ? count + nb::bool_(x.number()) : not_implemented();
      },
      nb::is_operator());

  // Other masks return a plain int, which released programs store with `torch.save` or as YAML.
  c.def("sum", [](nb::handle self, const nb::args& args, const nb::kwargs& options) {
    nb::object sum = nb::type<Mask>().attr("sum")(self, *args, **options);
    if (PyLong_CheckExact(sum.ptr()) == 0) return sum;
    return nb::module_::import_("spiraltorch._elements").attr("Count")(sum);
  });
  c.def("__reduce_ex__", [](const Comparison& x, nb::handle /*protocol*/) {
    return nb::make_tuple(nb::module_::import_("copy").attr("copy"), nb::make_tuple(Mask(x)));
  });
  def_logical<std::bit_and<>>(c, "__and__", "__rand__");
  def_logical<std::bit_or<>>(c, "__or__", "__ror__");
  def_logical<std::bit_xor<>>(c, "__xor__", "__rxor__");

  def_equality(class_of<st::Tensor>());
  def_equality(class_of<st::IndexTensor>());
  def_equality(class_of<st::ComplexTensor>());
  def_equality(class_of<Mask>());
}
