#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/tensor.hpp"

// Tensor's methods and operators: the same functions under the names users expect.
namespace spiraltorch {

Tensor Tensor::cat_rows(List<Tensor> parts) { return ops::cat(parts, Axis::rows); }
Tensor Tensor::cat_cols(List<Tensor> parts) { return ops::cat(parts, Axis::cols); }
Tensor Tensor::clone() const {
  Tensor out = ops::clone(*this);
  out.impl()->storage->origin = impl()->storage->valid_origin();
  return out;
}
Tensor Tensor::to(DeviceId device) const { return ops::to_device(*this, device); }
const Tensor Tensor::transpose() const { return ops::transpose(*this); }
const Tensor Tensor::reshape(std::int64_t r, std::int64_t c) const {
  return ops::reshape(*this, r, c);
}
const Tensor Tensor::reshape(const Sizes& sizes) const { return ops::reshape(*this, sizes); }
const Tensor Tensor::slice(Slice r, Slice c) const { return ops::slice(*this, r, c); }
const Tensor Tensor::row(std::int64_t i) const {
  return ops::slice(*this, ops::index_slice("row", "row", i, rows()), Slice{});
}

Tensor Tensor::add(const Tensor& o) const { return ops::add(*this, o); }
Tensor Tensor::sub(const Tensor& o) const { return ops::sub(*this, o); }
Tensor Tensor::hadamard(const Tensor& o) const { return ops::mul(*this, o); }
Tensor Tensor::div(const Tensor& o) const { return ops::div(*this, o); }
Tensor Tensor::scale(double value) const { return ops::scale(*this, value); }
Tensor Tensor::neg() const { return ops::neg(*this); }
Tensor Tensor::pow(double exponent) const { return ops::pow(*this, exponent); }
Tensor Tensor::matmul(const Tensor& o) const { return ops::matmul(*this, o); }
Tensor Tensor::exp() const { return ops::exp(*this); }
Tensor Tensor::log() const { return ops::log(*this); }
Tensor Tensor::sin() const { return ops::sin(*this); }
Tensor Tensor::cos() const { return ops::cos(*this); }
Tensor Tensor::tanh() const { return ops::tanh(*this); }
Tensor Tensor::sigmoid() const { return ops::sigmoid(*this); }
Tensor Tensor::relu() const { return ops::relu(*this); }
Tensor Tensor::sqrt() const { return ops::sqrt(*this); }
Tensor Tensor::abs() const { return ops::abs(*this); }
Tensor Tensor::sinh() const { return ops::sinh(*this); }
Tensor Tensor::cosh() const { return ops::cosh(*this); }
Tensor Tensor::asinh() const { return ops::asinh(*this); }
Tensor Tensor::acosh() const { return ops::acosh(*this); }
Tensor Tensor::atanh() const { return ops::atanh(*this); }
Tensor Tensor::asin() const { return ops::asin(*this); }
Tensor Tensor::acos() const { return ops::acos(*this); }
Tensor Tensor::softplus() const { return ops::softplus(*this); }
Tensor Tensor::log1p() const { return ops::log1p(*this); }
Tensor Tensor::expm1() const { return ops::expm1(*this); }
Tensor Tensor::leaky_relu(double slope) const { return ops::leaky_relu(*this, slope); }
Tensor Tensor::atan2(const Tensor& o) const { return ops::atan2(*this, o); }
Tensor Tensor::maximum(const Tensor& o) const { return ops::maximum(*this, o); }
Tensor Tensor::minimum(const Tensor& o) const { return ops::minimum(*this, o); }
Tensor Tensor::clamp(std::optional<double> lo, std::optional<double> hi) const {
  return ops::clamp(*this, lo, hi);
}
Tensor Tensor::softmax() const { return ops::softmax(*this); }
Tensor Tensor::log_softmax() const { return ops::log_softmax(*this); }

Tensor Tensor::sum(Axis axis) const { return ops::sum(*this, axis); }
Tensor Tensor::mean(Axis axis) const { return ops::mean(*this, axis); }
Tensor Tensor::max(Axis axis) const { return ops::max(*this, axis); }
Tensor Tensor::min(Axis axis) const { return ops::min(*this, axis); }
Tensor Tensor::amax(Axis axis) const { return ops::amax(*this, axis); }
Tensor Tensor::amin(Axis axis) const { return ops::amin(*this, axis); }
Tensor Tensor::norm(Axis axis) const { return ops::norm(*this, axis); }
std::vector<float> Tensor::sum_axis0() const { return ops::sum(detach(), Axis::rows).data(); }
double Tensor::squared_l2_norm() const { return ops::squared_norm(*this); }
bool Tensor::allclose(const Tensor& o, double rtol, double atol, bool equal_nan) const {
  return ops::allclose(*this, o, rtol, atol, equal_nan);
}

Tensor operator+(const Tensor& a, const Tensor& b) { return ops::add(a, b); }
Tensor operator-(const Tensor& a, const Tensor& b) { return ops::sub(a, b); }
Tensor operator*(const Tensor& a, const Tensor& b) { return ops::mul(a, b); }
Tensor operator/(const Tensor& a, const Tensor& b) { return ops::div(a, b); }
Tensor operator+(const Tensor& a, double b) { return ops::add(a, detail::beside(a, b)); }
Tensor operator-(const Tensor& a, double b) { return ops::sub(a, detail::beside(a, b)); }
Tensor operator*(const Tensor& a, double b) { return ops::scale(a, b); }
Tensor operator/(const Tensor& a, double b) { return ops::div(a, detail::beside(a, b)); }
Tensor operator+(double a, const Tensor& b) { return ops::add(detail::beside(b, a), b); }
Tensor operator-(double a, const Tensor& b) { return ops::sub(detail::beside(b, a), b); }
Tensor operator*(double a, const Tensor& b) { return ops::scale(b, a); }
Tensor operator/(double a, const Tensor& b) { return ops::div(detail::beside(b, a), b); }
Tensor operator-(const Tensor& a) { return ops::neg(a); }

}  // namespace spiraltorch
