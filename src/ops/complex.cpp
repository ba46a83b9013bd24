#include <bit>
#include <cmath>
#include <complex>
#include <cstdint>
#include <type_traits>

#include "ops/host_pairs.hpp"
#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "ops/selection.hpp"
#include "runtime/calls/pointwise.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/operand_devices.hpp"

// Complex arithmetic. The CPU computes on the interleaved numbers, and a GPU on real planes.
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

using ComplexFloat = std::complex<float>;

bool is_on_host(const ComplexTensor& a, const ComplexTensor& b) {
  return a.device().is_cpu() && b.device().is_cpu();
}

// Returns f(a, b) for the broadcast elements. The result has one column for a float, and two for a
// complex number.
template <class Function>
Tensor mapped_on_host(std::string_view op, const ComplexTensor& a, const ComplexTensor& b,
                      Function f) {
  using Result = decltype(f(ComplexFloat(), ComplexFloat()));
  constexpr std::int64_t kWidth = std::is_same_v<Result, float> ? 1 : 2;
  const Shape shape = broadcast_shape(op, a.shape(), b.shape());
  Tensor out = Tensor::empty(shape.rows, kWidth * shape.cols, DeviceId());
  if (out.size() == 0) return out;

  const auto elements = [](const ComplexTensor& z) {
    const auto* first = static_cast<const ComplexFloat*>(host_view(*z.storage().buffer()));
    return ops::HostOperand<ComplexFloat>{first, z.shape()};
  };
  auto* const results = static_cast<Result*>(host_view(*out.buffer()));
  ops::map_pairs(elements(a), elements(b), shape, results, f);
  return out;
}

// In double, the squares of float32 numbers neither overflow nor vanish. An infinite part beside a
// NaN gives infinity, which is selected by bits so that the loop is vectorised.
float modulus_of(const ComplexFloat& z) {
  constexpr std::uint32_t kInfinity = 0x7F800000, kMagnitude = 0x7FFFFFFF;
  const auto if_infinite = [](float part) {
    return 0U - static_cast<std::uint32_t>((std::bit_cast<std::uint32_t>(part) & kMagnitude) ==
                                           kInfinity);
  };
  const double re = z.real(), im = z.imag();
  const auto root = std::bit_cast<std::uint32_t>(static_cast<float>(std::sqrt(re * re + im * im)));
  const std::uint32_t mask = if_infinite(z.real()) | if_infinite(z.imag());
  return std::bit_cast<float>((root & ~mask) | (kInfinity & mask));
}

// Returns the storage with a last axis for the two parts.
Tensor as_pairs(const ComplexTensor& z) {
  return detail::relabelled(z.storage().detach(), {z.rows(), z.cols(), 2});
}

// Returns where the storage has the parts of a region of complex numbers.
detail::Region pairs_of(detail::Region region) {
  region.offset *= 2;
  for (int axis = 0; axis < region.strides.ndim(); ++axis) region.strides[axis] *= 2;
  region.add_axis(2, 1);
  return region;
}

ComplexTensor copy_of(const ComplexTensor& z, const detail::Region& region) {
  return ComplexTensor::adopt(
      detail::relabelled(detail::copy_of_region(z.storage(), pairs_of(region)),
                         {region.sizes[0], 2 * region.sizes[1]}));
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
Tensor ComplexTensor::angle() const { return ops::atan2(imag(), real()); }
Tensor ComplexTensor::to_tensor() const { return values_.clone(); }
ComplexTensor ComplexTensor::clone() const { return ComplexTensor(values_.clone()); }
ComplexTensor ComplexTensor::to(DeviceId device) const { return ComplexTensor(values_.to(device)); }

Tensor ComplexTensor::abs() const {
  if (!device().is_cpu()) return ops::hypot(real(), imag());
  return mapped_on_host("abs", *this, *this,
                        [](const ComplexFloat& z, const ComplexFloat&) { return modulus_of(z); });
}

ComplexTensor ComplexTensor::conj() const {
  if (!device().is_cpu()) return from_parts(real(), ops::neg(imag()));
  return adopt(mapped_on_host("conj", *this, *this, [](const ComplexFloat& z, const ComplexFloat&) {
    return std::conj(z);
  }));
}

ComplexTensor ComplexTensor::neg() const { return ComplexTensor(ops::neg(values_)); }

ComplexTensor ComplexTensor::transpose() const {
  return copy_of(*this, {{cols(), rows()}, {1, cols()}});
}

ComplexTensor ComplexTensor::sum(Axis axis) const {
  if (axis == Axis::rows) return adopt(values_.sum(axis));
  return from_parts(real().sum(axis), imag().sum(axis));
}

ComplexTensor ComplexTensor::add(const ComplexTensor& o) const {
  if (shape() == o.shape()) return adopt(values_ + o.values_);
  return from_parts(real() + o.real(), imag() + o.imag());
}

ComplexTensor ComplexTensor::sub(const ComplexTensor& o) const {
  if (shape() == o.shape()) return adopt(values_ - o.values_);
  return from_parts(real() - o.real(), imag() - o.imag());
}

ComplexTensor ComplexTensor::mul(const ComplexTensor& o) const {
  if (is_on_host(*this, o)) {
    return adopt(mapped_on_host("mul", *this, o, [](const ComplexFloat& x, const ComplexFloat& y) {
      return ComplexFloat(x.real() * y.real() - x.imag() * y.imag(),
                          x.real() * y.imag() + x.imag() * y.real());
    }));
  }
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
  return copy_of(*this, ops::block_of("slice", Sizes(shape()), rows, cols));
}

void ComplexTensor::assign(Slice rows, Slice cols, const ComplexTensor& value) {
  const detail::Region block = ops::block_of("assign", Sizes(shape()), rows, cols);
  (void)ops::repeated_value(Sizes(value.shape()), block.sizes);  // its error names these shapes
  ops::assign_region(values_, pairs_of(block), as_pairs(value));
}

}  // namespace spiraltorch
