
#include "ops/launch.hpp"
#include "runtime/calls/pointwise.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "tensor/operand_devices.hpp"

// Complex arithmetic on real planes: every kernel stays real, whatever the device.
namespace spiraltorch {
namespace {

Tensor plane(const Tensor& interleaved, std::int64_t part) {
  return ops::run_new(OpId::complex_plane, {interleaved.rows(), interleaved.cols() / 2},
                      interleaved.device(), {detail::operand_of(interleaved)}, {}, {part});
}

// Complex numbers carry no gradients.
void check_constant(std::initializer_list<const Tensor*> parts) {
  require(!is_recorded(parts), Errc::unsupported, "ComplexTensor",
          "operand: got a tracked tensor, expected a constant: not differentiable (detach() it)");
}

// Returns z as an operand of 8-byte elements, repeated to `shape` by zero strides.
KernelOperand complex_operand(const ComplexTensor& z, Shape shape) {
  KernelOperand out = operand(*z.storage().buffer(), shape, ElementType::f64);
  out.row_stride = z.rows() == 1 ? 0 : z.cols();
  out.col_stride = z.cols() == 1 ? 0 : 1;
  return out;
}

ComplexTensor quotients(std::initializer_list<KernelOperand> in, const ComplexDivCall& call) {
  const KernelOperand& first = *in.begin();
  check_shape("ComplexTensor", first.rows, first.cols);
  const Tensor out = Tensor::empty(first.rows, 2 * first.cols, first.buffer->device());
  ops::run(OpId::complex_div, in,
           operand(*out.buffer(), {first.rows, first.cols}, ElementType::f64), call);
  return ComplexTensor::adopt(out);
}

}  // namespace

ComplexTensor ComplexTensor::from_parts(const Tensor& re, const Tensor& im) {
  detail::check_matrices("from_parts", re, im);
  check_same_shape("ComplexTensor", "imaginary part", im.shape(), re.shape());
  check_constant({&re, &im});
  if (const auto gpu = detail::gpu_to_follow("ComplexTensor", {re.device(), im.device()})) {
    return from_parts(re.to(*gpu), im.to(*gpu));
  }
  return adopt(ops::run_new(OpId::complex_join, {re.rows(), 2 * re.cols()}, re.device(),
                            {detail::operand_of(re), detail::operand_of(im)}));
}

ComplexTensor ComplexTensor::from_tensor(const Tensor& interleaved) {
  detail::check_matrices("from_tensor", interleaved);
  check_constant({&interleaved});
  return adopt(interleaved.clone());
}

const Tensor ComplexTensor::real() const { return plane(values_, 0); }
const Tensor ComplexTensor::imag() const { return plane(values_, 1); }
Tensor ComplexTensor::abs() const { return ops::hypot(real(), imag()); }
Tensor ComplexTensor::angle() const { return ops::atan2(imag(), real()); }
Tensor ComplexTensor::to_tensor() const { return values_.clone(); }
ComplexTensor ComplexTensor::clone() const { return ComplexTensor(values_.clone()); }
ComplexTensor ComplexTensor::to(DeviceId device) const { return ComplexTensor(values_.to(device)); }
ComplexTensor ComplexTensor::conj() const { return from_parts(real(), ops::neg(imag())); }

ComplexTensor ComplexTensor::neg() const { return ComplexTensor(ops::neg(values_)); }

ComplexTensor ComplexTensor::transpose() const {
  return from_parts(real().transpose(), imag().transpose());
}

ComplexTensor ComplexTensor::sum(Axis axis) const {
  return from_parts(real().sum(axis), imag().sum(axis));
}

ComplexTensor ComplexTensor::add(const ComplexTensor& o) const {
  return from_parts(real() + o.real(), imag() + o.imag());
}

ComplexTensor ComplexTensor::sub(const ComplexTensor& o) const {
  return from_parts(real() - o.real(), imag() - o.imag());
}

ComplexTensor ComplexTensor::mul(const ComplexTensor& o) const {
  const Tensor a = real();
  const Tensor b = imag();
  const Tensor c = o.real();
  const Tensor d = o.imag();
  return from_parts(a * c - b * d, a * d + b * c);
}

ComplexTensor ComplexTensor::div(const ComplexTensor& o) const {
  if (const auto gpu = detail::gpu_to_follow("div", {&values_, &o.values_})) {
    return to(*gpu).div(o.to(*gpu));
  }
  const Shape shape = broadcast_shape("div", this->shape(), o.shape());
  return quotients({complex_operand(*this, shape), complex_operand(o, shape)}, {});
}

ComplexTensor ComplexTensor::div(std::complex<double> value) const {
  return quotients({complex_operand(*this, shape())}, {value.real(), value.imag()});
}

ComplexTensor ComplexTensor::reciprocal(std::complex<double> value) const {
  return quotients({complex_operand(*this, shape())}, {value.real(), value.imag(), true});
}

ComplexTensor ComplexTensor::scale(std::complex<double> value) const {
  const Tensor a = real();
  const Tensor b = imag();
  return from_parts(a * value.real() - b * value.imag(), a * value.imag() + b * value.real());
}

ComplexTensor ComplexTensor::matmul(const ComplexTensor& o) const {
  const Tensor a = real();
  const Tensor b = imag();
  const Tensor c = o.real();
  const Tensor d = o.imag();
  return from_parts(ops::matmul(a, c) - ops::matmul(b, d), ops::matmul(a, d) + ops::matmul(b, c));
}

const ComplexTensor ComplexTensor::slice(Slice rows, Slice cols) const {
  return from_parts(real().slice(rows, cols), imag().slice(rows, cols));
}

void ComplexTensor::assign(Slice rows, Slice cols, const ComplexTensor& value) {
  Tensor re = real();
  Tensor im = imag();
  re.assign(rows, cols, value.real());
  im.assign(rows, cols, value.imag());
  values_.copy_(from_parts(re, im).values_);
}

}  // namespace spiraltorch
