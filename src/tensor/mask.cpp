#include "spiraltorch/tensor/mask.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <functional>
#include <limits>
#include <mutex>
#include <optional>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/device_mask.hpp"
#include "tensor/same_count.hpp"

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

}  // namespace

struct Mask::Values {
  std::vector<std::uint8_t> elements;
  std::optional<Tensor> flags;          // the elements on a GPU
  std::atomic<bool> is_unread{false};   // whether only the flags have the elements
  std::atomic<std::int64_t> count{-1};  // of the true flags, once it is known
  std::mutex reading;

  void read_flags() {
    if (!is_unread) return;
    const std::lock_guard lock(reading);
    if (!is_unread || !flags) return;
    const std::vector<float> numbers = flags->data();
    elements.resize(numbers.size());
    std::ranges::transform(numbers, elements.begin(), [](float flag) { return flag != 0.0F; });
    is_unread = false;
  }
};

struct detail::MaskAccess {
  static Mask of_flags(Tensor flags) {
    Mask out;
    out.sizes_ = flags.sizes();
    out.shape_ = flags.shape();
    out.values_ = std::make_shared<Mask::Values>();
    out.values_->flags = std::move(flags);
    out.values_->is_unread = true;
    return out;
  }

  static std::optional<Tensor> flags_of(const Mask& mask) {
    return mask.values_ != nullptr ? mask.values_->flags : std::nullopt;
  }

  static bool is_flat_column(const Mask& mask) noexcept { return mask.is_flat_column_; }

  static Mask relabelled(Mask mask, const Sizes& sizes, bool is_flat_column) {
    if (const auto flags = sizes != mask.sizes_ ? flags_of(mask) : std::nullopt) {
      mask = of_flags(detail::relabelled(*flags, sizes));
    }
    mask.sizes_ = sizes;
    mask.shape_ = sizes.matrix();
    mask.is_flat_column_ = is_flat_column;
    return mask;
  }
};

namespace {

constexpr std::int64_t kMostReadForCount = 256;  // reading so few costs less than a launch

// Returns the mask whose flags a kernel writes.
Mask launched_mask(OpId op, std::span<const KernelOperand> in, Shape shape,
                   std::span<const std::int64_t> ints = {}) {
  Tensor flags = Tensor::empty(shape.rows, shape.cols, in[0].buffer->device());
  const KernelOperand out = detail::operand_of(flags);
  launch(op, {.in = in, .out = {&out, 1}, .scalars = {}, .ints = ints});
  return detail::MaskAccess::of_flags(std::move(flags));
}

// Combines the elements by `on_host`, or the flags by `on_gpu` if either mask has them.
template <class OnHost, class OnGpu>
Mask combined(const Mask& a, const Mask& b, OnHost on_host, OnGpu on_gpu) {
  const std::optional<Tensor> of_a = detail::gpu_flags(a);
  const std::optional<Tensor> of_b = detail::gpu_flags(b);
  detail::check_same_sizes("Mask", "other", b.sizes(), a.sizes());
  if (of_a || of_b) {
    const DeviceId device = of_a ? of_a->device() : of_b->device();
    return detail::like(on_gpu(detail::flags_on(a, device), detail::flags_on(b, device)), a);
  }
  std::vector<std::uint8_t> out(a.span().begin(), a.span().end());
  std::transform(out.begin(), out.end(), b.span().begin(), out.begin(), on_host);
  return detail::like(Mask(a.rows(), a.cols(), std::move(out)), a);
}

template <OpId op>
Mask mask_by_kernel(const Tensor& a, const Tensor& b) {
  return launched_mask(op, std::array{detail::operand_of(a), detail::operand_of(b)}, a.shape());
}

Mask differing_flags(const Tensor& a, const Tensor& b) {
  return detail::compare_on_gpu(a, b, a.shape(), Relation::not_equal);
}

// A byte holds the sum of a block, so a vector register adds many elements at once.
std::int64_t count_elements(std::span<const std::uint8_t> elements) {
  constexpr std::size_t kBlock = 224;
  std::int64_t count = 0;
  for (; elements.size() >= kBlock; elements = elements.subspan(kBlock)) {
    std::uint8_t sum = 0;
    for (const std::uint8_t element : elements.first<kBlock>()) sum += element;
    count += sum;
  }
  return count + std::ranges::count(elements, 1);
}

std::int64_t count_flags(const Tensor& flags) {
  double sum = 0.0;  // a sum in float32 would be exact only up to 2²⁴
  const auto found = Buffer::allocate(flags.device(), sizeof sum);
  launch(OpId::squared_norm, std::array{detail::operand_of(flags)},
         std::array{operand(*found, {1, 1}, ElementType::f64)});
  download(*found, 0, &sum, sizeof sum);
  return std::llround(sum);
}

}  // namespace

Mask detail::compare_on_gpu(const Tensor& a, const Tensor& b, Shape shape, Relation relation) {
  return launched_mask(OpId::compare, std::array{operand_of(a, shape), operand_of(b, shape)}, shape,
                       std::array{static_cast<std::int64_t>(relation)});
}

std::optional<Tensor> detail::gpu_flags(const Mask& mask) { return MaskAccess::flags_of(mask); }

Tensor detail::flags_on(const Mask& mask, DeviceId device) {
  const std::optional<Tensor> flags = gpu_flags(mask);
  return flags && flags->device() == device ? flags->detach() : mask.to_tensor(device);
}

bool detail::is_flat_column(const Mask& x) noexcept { return MaskAccess::is_flat_column(x); }

Mask detail::relabelled(Mask x, const Sizes& sizes) {
  check_same_count(x.size(), sizes);
  return MaskAccess::relabelled(std::move(x), sizes, false);
}

Mask detail::flat_column(Mask x) {
  const Sizes column{x.size(), 1};
  return MaskAccess::relabelled(std::move(x), column, true);
}

Mask::Mask(std::int64_t rows, std::int64_t cols, std::vector<std::uint8_t> values)
    : sizes_{rows, cols}, shape_{rows, cols} {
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
  values_->read_flags();
  return values_->elements;
}

bool Mask::at(std::int64_t i, std::int64_t j) const {
  detail::check_matrices("at", *this);
  const std::int64_t row = place("row", i, rows());
  return span()[static_cast<std::size_t>(row * cols() + place("column", j, cols()))] != 0;
}

Mask::operator bool() const {
  if (size() == 1) return all();
  fail(Errc::shape_mismatch, "Mask",
       text("truth value: got shape ", to_text(sizes()),
            ", expected one element: any() or all() reduce several"));
}

std::int64_t Mask::count() const {
  const std::optional<Tensor> flags = detail::gpu_flags(*this);
  if (!flags || !values_->is_unread || size() <= kMostReadForCount) {
    return count_elements(span());
  }
  if (values_->count < 0) values_->count = count_flags(*flags);
  return values_->count;
}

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
  if (size() == 0) return detail::empty_tensor(sizes(), device);
  if (const auto flags = detail::gpu_flags(*this); flags && flags->device() == device) {
    return detail::reshaped(*flags, sizes());  // a copy, which the caller may change
  }
  const Tensor out = detail::empty_tensor(sizes(), DeviceId());
  std::ranges::copy(span(), static_cast<float*>(host_view(*out.buffer())));
  return out.to(device);
}

Mask Mask::transpose() const {
  detail::check_matrices("transpose", *this);
  if (const auto flags = detail::gpu_flags(*this)) {
    return launched_mask(OpId::transpose, std::array{detail::operand_of(*flags)}, {cols(), rows()});
  }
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
  if (const auto flags = detail::gpu_flags(*this)) {
    const Tensor one = Tensor::ones(1, 1, {.device = flags->device()});
    return detail::like(differing_flags(*flags, one), *this);
  }
  std::vector<std::uint8_t> out(span().begin(), span().end());
  for (std::uint8_t& value : out) value ^= 1;
  return detail::like(Mask(rows(), cols(), std::move(out)), *this);
}

Mask Mask::operator&(const Mask& other) const {
  return combined(*this, other, std::bit_and(), mask_by_kernel<OpId::mul>);
}
Mask Mask::operator|(const Mask& other) const {
  return combined(*this, other, std::bit_or(), mask_by_kernel<OpId::maximum>);
}
Mask Mask::operator^(const Mask& other) const {
  return combined(*this, other, std::bit_xor(), differing_flags);
}

}  // namespace spiraltorch
