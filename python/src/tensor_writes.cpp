// Binds the methods and operators that change a tensor in place.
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

void check_fits_in_place(const char* op, const Tensor& x, const Tensor& other) {
  const Dims both = broadcast_dims(op, dims_of(x), dims_of(other));
  if (both.ndim == ndim_of(x) && both.sides == x.shape()) return;
  st::fail(st::Errc::shape_mismatch, op,
           st::text("a result of shape ", shape_text(both), " does not fit into a tensor of ",
                    shape_text(dims_of(x)), ". Make a new tensor, as in `a = a + b`"));
}

SelfResult changed_by(const char* op, Changed self, Change change, const Tensor& other) {
  check_fits_in_place(op, *self.p, other);
  st::require(!(self.p->requires_grad() && self.p->is_leaf() && st::grad_enabled()),
              st::Errc::invalid_value, op,
              "got a tracked leaf outside no_grad. Make a new tensor, as in `a = a + b`, or change "
              "it inside `with st.no_grad():`");
  unlocked([&] { (self.p->*change)(other); });
  return nb::borrow(self.h);
}

Tensor written_operand(const char* op, nb::handle other, const Tensor& beside) {
  auto operand = try_any_operand(other, beside);
  if (!operand) fail_type(op, other, "a Tensor, an array or a number", "other");
  return *std::move(operand);
}

// `x[i] += 1` assigns the result to `x[i]`, so a selection returns a new tensor instead of failing.
void def_augmented(nb::class_<Tensor>& c, const char* name, const char* sign, Change change,
                   Tensor (*compute)(const Tensor&, const Tensor&)) {
  c.def(
      name,
      [=](Changed self, nb::handle other) -> nb::object {
        const auto operand = try_any_operand(other, *self.p);
        if (!operand) return not_implemented();
        if (!self.p->impl()->is_subscript) return changed_by(sign, self, change, *operand);
        check_fits_in_place(sign, *self.p, *operand);
        return nb::cast(unlocked([&] { return like(compute(*self.p, *operand), *self.p); }));
      },
      nb::is_operator(),
      nb::sig(st::text("def ", name, "(self, other: Tensor | float, /) -> typing_extensions.Self")
                  .c_str()));
}

void def_scaled_change(nb::class_<Tensor>& c, const char* name, Change change, const char* doc) {
  c.def(
      name,
      [name, change](Changed self, GivenOperand other, double alpha) {
        const Tensor operand = written_operand(name, other, *self.p);
        return changed_by(name, self, change,
                          alpha == 1.0 ? operand : like(operand * alpha, operand));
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
  def_augmented(c, "__iadd__", "+=", &Tensor::operator+=, st::operator+);
  def_augmented(c, "__isub__", "-=", &Tensor::operator-=, st::operator-);
  def_augmented(c, "__imul__", "*=", &Tensor::operator*=, st::operator*);
  def_augmented(c, "__itruediv__", "/=", &Tensor::operator/=, st::operator/);
  def_scaled_change(c, "add_", &Tensor::operator+=,
                    "Adds `alpha` times `other` in place, and returns the tensor.");
  def_scaled_change(c, "sub_", &Tensor::operator-=,
                    "Subtracts `alpha` times `other` in place, and returns the tensor.");
  def_change(c, "mul_", &Tensor::operator*=,
             "Multiplies by `other` in place, and returns the tensor.");
  def_change(c, "div_", &Tensor::operator/=,
             "Divides by `other` in place, and returns the tensor.");

  c.def("add_scaled_inplace", &Tensor::add_scaled_inplace, "other"_a, "scale"_a, Unlocked(),
        "self += scale·other.");
  c.def(
      "add_row_inplace",
      [](Tensor& t, GivenNumbers bias) {
        if (const Tensor* row = tensor_in(bias)) return t.add_row_inplace(*row);
        const auto values = numbers("add_row_inplace", bias);
        t.add_row_inplace(std::span<const double>(values));
      },
      "bias"_a, "Every row += bias, a vector, a (1, cols) tensor or a sequence.");
  c.def(
      "copy_",
      [](Changed self, const Tensor& other) -> SelfResult {
        unlocked([&] { self.p->copy_(other); });
        return nb::borrow(self.h);
      },
      "other"_a, "Copies the elements of `other`, and returns the tensor.");
  c.def(
      "fill_",
      [](Changed self, double value) -> SelfResult {
        unlocked([&] { self.p->fill_(value); });
        return nb::borrow(self.h);
      },
      "value"_a, "Sets every element to `value`, and returns the tensor.");
}
