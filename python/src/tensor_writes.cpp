// Binds the methods and operators that change a tensor in place.
#include <functional>
#include <spiraltorch/ops/elementwise.hpp>
#include <spiraltorch/ops/indexing.hpp>
#include <spiraltorch/tensor/autograd.hpp>

#include "arrays.hpp"
#include "dimensions.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

using Changed = nb::pointer_and_handle<Tensor>;
using Change = Tensor& (Tensor::*)(const Tensor&);

void check_fits_in_place(const char* op, const Tensor& x, const st::Sizes& result) {
  if (result == x.sizes()) return;
  st::fail(st::Errc::shape_mismatch, op,
           st::text("a result of shape ", st::to_text(result), " does not fit into a tensor of ",
                    st::to_text(x.sizes()), ". Make a new tensor, as in `a = a + b`"));
}

// Only a matrix and a vector of one row stand for each other.
void check_same_axes(const char* op, const Tensor& x, const Tensor& other) {
  if (std::max(x.ndim(), other.ndim()) <= 2 || x.sizes() == other.sizes()) return;
  st::fail(
      st::Errc::shape_mismatch, op,
      st::text("other: got ", st::to_text(other.sizes()), ", expected ", st::to_text(x.sizes())));
}

SelfResult written(Changed self, const std::function<void(Tensor&)>& change) {
  unlocked([&] { st::detail::change_through(*self.p, change); });
  return nb::borrow(self.h);
}

void check_no_leaf(const char* op, const Tensor& x) {
  st::require(!(x.requires_grad() && x.is_leaf() && st::grad_enabled()), st::Errc::invalid_value,
              op,
              "got a tracked leaf outside no_grad. Make a new tensor, as in `a = a + b`, or change "
              "it inside `with st.no_grad():`");
}

SelfResult changed_by(const char* op, Changed self, Change change, const Tensor& other) {
  check_fits_in_place(op, *self.p, st::broadcast_sizes(op, self.p->sizes(), other.sizes()));
  check_no_leaf(op, *self.p);
  return written(self, [&](Tensor& x) { (x.*change)(other); });
}

Tensor written_operand(const char* op, nb::handle other, const Tensor& beside) {
  auto operand = try_any_operand(other, beside);
  if (!operand) fail_type(op, other, "a Tensor, an array or a number", "other");
  return *std::move(operand);
}

template <class Write>
void def_in_place(nb::class_<Tensor>& c, const char* name, Write write) {
  c.def(
      name,
      [write](Changed self, nb::handle other) -> nb::object {
        const auto operand = try_any_operand(other, *self.p);
        return operand ? nb::object(write(self, *operand)) : not_implemented();
      },
      nb::is_operator(),
      nb::sig(st::text("def ", name, "(self, other: Tensor | float, /) -> typing_extensions.Self")
                  .c_str()));
}

void def_augmented(nb::class_<Tensor>& c, const char* name, const char* sign, Change change) {
  def_in_place(c, name, [=](Changed self, const Tensor& other) {
    return changed_by(sign, self, change, other);
  });
}

// The gradient of such an operation reads the former values, so it gets a copy of them.
void def_replacing(nb::class_<Tensor>& c, const char* name, const char* sign,
                   Tensor (*compute)(const Tensor&, const Tensor&)) {
  def_in_place(c, name, [=](Changed self, const Tensor& other) {
    check_no_leaf(sign, *self.p);
    return written(self, [&](Tensor& x) {
      const Tensor before = st::is_recorded({&x, &other}) ? x.clone() : x;
      const Tensor result = compute(before, other.is_same(x) ? before : other);
      check_fits_in_place(sign, x, result.sizes());
      x.copy_(result);
    });
  });
}

void def_scaled_change(nb::class_<Tensor>& c, const char* name, Change change, const char* doc) {
  c.def(
      name,
      [name, change](Changed self, GivenOperand other, double alpha) {
        const Tensor operand = written_operand(name, other, *self.p);
        return changed_by(name, self, change, alpha == 1.0 ? operand : operand * alpha);
      },
      "other"_a, nb::kw_only(), "alpha"_a = 1.0, doc);
}

void def_change(nb::class_<Tensor>& c, const char* name, Change change, const char* doc) {
  c.def(
      name,
      [name, change](Changed self, GivenOperand other) {
        return changed_by(name, self, change, written_operand(name, other, *self.p));
      },
      "other"_a, doc);
}

}  // namespace

void bind_tensor_writes(nb::class_<Tensor>& c) {
  def_augmented(c, "__iadd__", "+=", &Tensor::operator+=);
  def_augmented(c, "__isub__", "-=", &Tensor::operator-=);
  def_augmented(c, "__imul__", "*=", &Tensor::operator*=);
  def_augmented(c, "__itruediv__", "/=", &Tensor::operator/=);
  def_replacing(c, "__ipow__", "**=", st::ops::pow);
  def_replacing(c, "__imatmul__",
                "@=", [](const Tensor& a, const Tensor& b) { return a.matmul(b); });
  def_scaled_change(c, "add_", &Tensor::operator+=,
                    "Adds `alpha` times `other` in place, and returns the tensor.");
  def_scaled_change(c, "sub_", &Tensor::operator-=,
                    "Subtracts `alpha` times `other` in place, and returns the tensor.");
  def_change(c, "mul_", &Tensor::operator*=,
             "Multiplies by `other` in place, and returns the tensor.");
  def_change(c, "div_", &Tensor::operator/=,
             "Divides by `other` in place, and returns the tensor.");

  c.def(
      "add_scaled_inplace",
      [](Changed self, const Tensor& other, double scale) {
        check_same_axes("add_scaled_inplace", *self.p, other);
        written(self, [&](Tensor& x) { x.add_scaled_inplace(other, scale); });
      },
      "other"_a, "scale"_a, "self += scale·other.");
  c.def(
      "add_row_inplace",
      [](Changed self, GivenNumbers bias) {
        if (const Tensor* row = tensor_in(bias)) {
          written(self, [row](Tensor& x) { x.add_row_inplace(*row); });
          return;
        }
        const auto values = numbers("add_row_inplace", bias);
        written(self, [&](Tensor& x) { x.add_row_inplace(std::span<const double>(values)); });
      },
      "bias"_a, "Every row += bias, a vector, a (1, cols) tensor or a sequence.");
  c.def(
      "copy_",
      [](Changed self, const Tensor& other) -> SelfResult {
        check_same_axes("copy_", *self.p, other);
        return written(self, [&](Tensor& x) { x.copy_(other); });
      },
      "other"_a, "Copies the elements of `other`, and returns the tensor.");
  c.def(
      "fill_",
      [](Changed self, double value) -> SelfResult {
        return written(self, [value](Tensor& x) { x.fill_(value); });
      },
      "value"_a, "Sets every element to `value`, and returns the tensor.");
}
