#include "spiraltorch/tensor/mask.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <limits>
#include <mutex>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

std::int64_t place(std::string_view axis, std::int64_t i, std::int64_t length) {
  const std::int64_t found = i < 0 ? i + length : i;
  if (found < 0 || found >= length) {
    fail(Errc::out_of_range, "Mask",
         text(axis, ": got ", i, ", expected one of an axis of ", length));
  }
  return found;
}

template <class F>
Mask combined(const Mask& a, const Mask& b, F f) {
  std::vector<std::uint8_t> out(a.span().begin(), a.span().end());
  const std::span<const std::uint8_t> other = b.span();
  check_same_shape("Mask", "other", b.shape(), a.shape());
  std::transform(out.begin(), out.end(), other.begin(), out.begin(), f);
  return {a.rows(), a.cols(), std::move(out)};
}

}  // namespace

struct Mask::Values {
  std::vector<std::uint8_t> elements;
  std::atomic<bool> is_pending{false};  // whether `compute` has yet to give the elements
  std::function<Mask()> compute;
  std::mutex computing;
};

Mask detail::deferred_mask(Shape shape, std::function<Mask()> compute) {
  Mask out;
  out.shape_ = shape;
  out.values_ = std::make_shared<Mask::Values>();
  out.values_->compute = std::move(compute);
  out.values_->is_pending = true;
  return out;
}

Mask::Mask(std::int64_t rows, std::int64_t cols, std::vector<std::uint8_t> values)
    : shape_{rows, cols} {
  check_axes("Mask", rows, cols);
  if (std::ssize(values) != shape_.size()) {
    fail(Errc::length_mismatch, "Mask",
         text("values: got ", values.size(), ", expected ", shape_.size()));
  }
  for (std::uint8_t& value : values) value = value != 0 ? 1 : 0;
  values_ = std::make_shared<Values>();
  values_->elements = std::move(values);
}

std::span<const std::uint8_t> Mask::span() const& {
  if (values_ == nullptr) return {};
  if (values_->is_pending) {
    const std::lock_guard lock(values_->computing);
    if (values_->is_pending) {
      const Mask computed = values_->compute();
      values_->elements.assign(computed.span().begin(), computed.span().end());
      values_->compute = nullptr;  // releases the operands
      values_->is_pending = false;
    }
  }
  return values_->elements;
}

bool Mask::at(std::int64_t i, std::int64_t j) const {
  const std::int64_t row = place("row", i, rows());
  return span()[static_cast<std::size_t>(row * cols() + place("column", j, cols()))] != 0;
}

Mask::operator bool() const {
  if (size() == 1) return all();
  fail(Errc::shape_mismatch, "Mask",
       text("truth value: got shape ", to_text(shape()),
            ", expected (1, 1): any() or all() reduce several"));
}

std::int64_t Mask::count() const { return std::count(span().begin(), span().end(), 1); }

IndexTensor Mask::positions(DeviceId device) const {
  std::vector<std::int64_t> found;
  const std::span<const std::uint8_t> values = span();
  for (std::int64_t i = 0; i < size(); ++i) {
    if (values[static_cast<std::size_t>(i)] != 0) found.push_back(i);
  }
  const bool narrow = size() <= std::numeric_limits<std::int32_t>::max();
  return IndexTensor::from_values(1, std::ssize(found), found,
                                  narrow ? ElementType::i32 : ElementType::i64, device);
}

Tensor Mask::to_tensor(DeviceId device) const {
  if (size() == 0) return Tensor::empty(rows(), cols(), device);
  const std::vector<float> numbers(span().begin(), span().end());
  return {rows(), cols(), std::span<const float>(numbers), {.device = device}};
}

Mask Mask::transpose() const {
  const std::uint8_t* values = span().data();
  std::vector<std::uint8_t> out;
  out.reserve(static_cast<std::size_t>(size()));
  for (std::int64_t j = 0; j < cols(); ++j) {
    for (std::int64_t i = 0; i < rows(); ++i) out.push_back(values[i * cols() + j]);
  }
  return {cols(), rows(), std::move(out)};
}

std::string Mask::repr() const {
  const std::string numbers = to_tensor().repr();
  return "Mask" + numbers.substr(numbers.find('('));
}

Mask Mask::operator~() const {
  std::vector<std::uint8_t> out(span().begin(), span().end());
  for (std::uint8_t& value : out) value ^= 1;
  return {rows(), cols(), std::move(out)};
}

Mask Mask::operator&(const Mask& other) const { return combined(*this, other, std::bit_and()); }
Mask Mask::operator|(const Mask& other) const { return combined(*this, other, std::bit_or()); }
Mask Mask::operator^(const Mask& other) const { return combined(*this, other, std::bit_xor()); }

}  // namespace spiraltorch
