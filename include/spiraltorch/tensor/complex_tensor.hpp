#pragma once

#include <complex>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// A two-dimensional, row-major complex64 matrix. A handle, as Tensor; not differentiable.
/// Storage is the interleaved (r, 2c) float32 matrix.
class SPIRALTORCH_API ComplexTensor {
 public:
  /// Without rows and columns, until it is assigned to.
  ComplexTensor() noexcept = default;
  /// Zeros.
  ComplexTensor(std::int64_t rows, std::int64_t cols, DeviceId device = default_device());
  /// Copies rows·cols numbers; `length_mismatch` otherwise.
  ComplexTensor(std::int64_t rows, std::int64_t cols, std::span<const std::complex<float>> data,
                DeviceId device = default_device());
  /// From re, im interleaved: (r, 2c) → (r, c); `shape_mismatch` for odd columns. Copies.
  [[nodiscard]] static ComplexTensor from_tensor(const Tensor& interleaved);
  /// Shares the storage of an interleaved tensor that nobody else writes (zero-copy exchange).
  [[nodiscard]] static ComplexTensor adopt(Tensor interleaved);
  /// re + i·im, equal shapes.
  [[nodiscard]] static ComplexTensor from_parts(const Tensor& re, const Tensor& im);

  [[nodiscard]] std::int64_t rows() const noexcept { return values_.rows(); }
  [[nodiscard]] std::int64_t cols() const noexcept { return values_.cols() / 2; }
  [[nodiscard]] Shape shape() const noexcept { return {rows(), cols()}; }
  [[nodiscard]] DeviceId device() const noexcept { return values_.device(); }
  [[nodiscard]] std::vector<std::complex<float>> data() const;
  [[nodiscard]] std::vector<std::vector<std::complex<double>>> tolist() const;
  /// One element; negative numbers count from the end. `out_of_range`.
  [[nodiscard]] std::complex<double> at(std::int64_t i, std::int64_t j) const;
  [[nodiscard]] std::string repr() const;
  [[nodiscard]] ComplexTensor clone() const;
  [[nodiscard]] ComplexTensor to(DeviceId device) const;
  /// Rows and columns selected as by Python's slices, a copy.
  [[nodiscard]] const ComplexTensor slice(Slice rows, Slice cols) const;
  /// Replaces the selected elements.
  void assign(Slice rows, Slice cols, const ComplexTensor& value);

  /// The sum, element by element.
  [[nodiscard]] ComplexTensor add(const ComplexTensor& o) const;
  /// The difference, element by element.
  [[nodiscard]] ComplexTensor sub(const ComplexTensor& o) const;
  /// The product, element by element.
  [[nodiscard]] ComplexTensor mul(const ComplexTensor& o) const;
  /// Quotients in double on the host, rounded once; by 0 and infinity as C's Annex G has it.
  [[nodiscard]] ComplexTensor div(const ComplexTensor& o) const;
  [[nodiscard]] ComplexTensor div(std::complex<double> value) const;
  /// value / z.
  [[nodiscard]] ComplexTensor reciprocal(std::complex<double> value = 1.0) const;
  /// Each element times one number.
  [[nodiscard]] ComplexTensor scale(std::complex<double> value) const;
  /// No conjugation.
  [[nodiscard]] ComplexTensor matmul(const ComplexTensor& o) const;
  [[nodiscard]] ComplexTensor conj() const;
  [[nodiscard]] ComplexTensor neg() const;
  /// Swaps rows and columns, without conjugation.
  [[nodiscard]] ComplexTensor transpose() const;
  /// Sums over an axis, as `Tensor::sum` does.
  [[nodiscard]] ComplexTensor sum(Axis axis = Axis::all) const;
  [[nodiscard]] const Tensor real() const;
  [[nodiscard]] const Tensor imag() const;
  /// Moduli (hypot) and arguments (atan2).
  [[nodiscard]] Tensor abs() const;
  [[nodiscard]] Tensor angle() const;
  /// (r, 2c) with re, im interleaved; a copy.
  [[nodiscard]] Tensor to_tensor() const;
  /// The interleaved storage itself.
  [[nodiscard]] const Tensor& storage() const noexcept { return values_; }

 private:
  explicit ComplexTensor(Tensor values) : values_(std::move(values)) {}
  Tensor values_;
};

}  // namespace spiraltorch
