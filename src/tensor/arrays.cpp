#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <type_traits>
#include <utility>

#include "base/half.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch {
namespace {

// Two floating-point types that libc++ has no names for.
struct Half {
  std::uint16_t bits;
  explicit operator double() const { return half_value(bits); }
};
struct Bfloat {
  std::uint16_t bits;
  explicit operator double() const {
    return std::bit_cast<float>(static_cast<std::uint32_t>(bits) << 16);
  }
};

template <class From, class To>
To element(const std::byte* at) {
  From value;
  std::memcpy(&value, at, sizeof value);  // the source may be unaligned
  return static_cast<To>(static_cast<double>(value));
}

template <class From, class To>
void copy_row(const std::byte* from, std::int64_t stride, To* to, std::int64_t count) {
  constexpr std::int64_t kSize = sizeof(From);
  if (std::is_same_v<From, To> && stride == kSize) {
    std::memcpy(to, from, static_cast<std::size_t>(count * kSize));
  } else if (stride == kSize) {
    for (std::int64_t j = 0; j < count; ++j) to[j] = element<From, To>(from + j * kSize);
  } else {
    for (std::int64_t j = 0; j < count; ++j) to[j] = element<From, To>(from + j * stride);
  }
}

// Copies a column-major array in blocks of rows, so that each cache line is read once.
template <class From, class To>
void copy_columns(const ArrayView& array, std::int64_t begin, std::int64_t end, To* to) {
  constexpr std::int64_t kRows = 64;
  const auto* data = static_cast<const std::byte*>(array.data);
  for (std::int64_t i = begin; i < end; i += kRows) {
    const std::int64_t last = std::min(end, i + kRows);
    for (std::int64_t j = 0; j < array.cols; ++j) {
      const std::byte* column = data + j * array.col_stride;
      for (std::int64_t r = i; r < last; ++r) {
        to[r * array.cols + j] = element<From, To>(column + r * array.row_stride);
      }
    }
  }
}

template <class From, class To>
void copy_all(ArrayView array, To* to) {
  constexpr std::int64_t kGrain = 1 << 16;  // the fewest elements per thread
  if (array.is_contiguous()) {              // one long row, which threads can share
    array.cols *= std::exchange(array.rows, 1);
    array.col_stride = sizeof(From);
  }
  const auto* data = static_cast<const std::byte*>(array.data);
  if (array.rows == 1) {
    parallel_for(array.cols, kGrain, [&](std::int64_t begin, std::int64_t end) {
      copy_row<From>(data + begin * array.col_stride, array.col_stride, to + begin, end - begin);
    });
    return;
  }
  const bool by_columns = std::abs(array.row_stride) < std::abs(array.col_stride);
  parallel_for(array.rows, std::max<std::int64_t>(1, kGrain / array.cols),
               [&](std::int64_t begin, std::int64_t end) {
                 if (by_columns) return copy_columns<From>(array, begin, end, to);
                 for (std::int64_t i = begin; i < end; ++i) {
                   copy_row<From>(data + i * array.row_stride, array.col_stride,
                                  to + i * array.cols, array.cols);
                 }
               });
}

template <class To>
void copy_numbers(const ArrayView& array, To* to) {
  switch (array.type) {
    case NumberType::float16:
      return copy_all<Half>(array, to);
    case NumberType::bfloat16:
      return copy_all<Bfloat>(array, to);
    case NumberType::float32:
      return copy_all<float>(array, to);
    case NumberType::float64:
      return copy_all<double>(array, to);
    case NumberType::int8:
      return copy_all<std::int8_t>(array, to);
    case NumberType::int16:
      return copy_all<std::int16_t>(array, to);
    case NumberType::int32:
      return copy_all<std::int32_t>(array, to);
    case NumberType::int64:
      return copy_all<std::int64_t>(array, to);
    case NumberType::uint8:
    case NumberType::boolean:
      return copy_all<std::uint8_t>(array, to);
    case NumberType::uint16:
      return copy_all<std::uint16_t>(array, to);
    case NumberType::uint32:
      return copy_all<std::uint32_t>(array, to);
    case NumberType::uint64:
      return copy_all<std::uint64_t>(array, to);
  }
}

void check(const char* op, const ArrayView& array) {
  check_axes(op, array.rows, array.cols);
  require(array.data != nullptr || array.rows * array.cols == 0, Errc::invalid_value, op,
          "array: got null, expected memory");
}

template <class To>
void copy_checked(const ArrayView& array, std::span<To> to) {
  check("copy_array", array);
  const std::int64_t count = array.rows * array.cols;
  if (!std::cmp_equal(to.size(), count)) {
    fail(Errc::length_mismatch, "copy_array",
         text("the destination holds ", to.size(), " numbers, expected ", count));
  }
  if (count > 0) copy_numbers(array, to.data());
}

}  // namespace

std::int64_t byte_size(NumberType type) noexcept {
  constexpr std::array<std::int8_t, 13> kSizes{2, 2, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 1};
  return kSizes[static_cast<std::size_t>(type)];
}

ArrayView::ArrayView(const void* first, NumberType number, std::int64_t row_count,
                     std::int64_t col_count, std::optional<std::int64_t> row_bytes,
                     std::optional<std::int64_t> col_bytes)
    : data(first),
      type(number),
      rows(row_count),
      cols(col_count),
      row_stride(0),
      col_stride(col_bytes.value_or(byte_size(number))) {
  check_axes("from_array", rows, cols);
  row_stride = row_bytes.value_or(cols * col_stride);
}

ArrayView ArrayView::within(std::span<const std::byte> memory, std::int64_t offset) const {
  // Compute in double, because a malicious shape could overflow integer products.
  double first = static_cast<double>(offset);
  double end = first + static_cast<double>(byte_size(type));
  for (const auto& [size, stride] : {std::pair(rows, row_stride), std::pair(cols, col_stride)}) {
    const double way = static_cast<double>(size - 1) * static_cast<double>(stride);
    (way < 0 ? first : end) += way;
  }
  const bool is_empty = rows == 0 || cols == 0;
  if (!is_empty && (first < 0 || end > static_cast<double>(memory.size()))) {
    fail(Errc::invalid_shape, "from_array",
         text("array: got ", rows, " x ", cols, " elements in a buffer of ", memory.size(),
              " bytes, expected that it holds them"));
  }
  ArrayView out = *this;
  out.data = is_empty ? memory.data() : memory.data() + offset;
  out.writable = false;
  return out;
}

bool ArrayView::is_contiguous() const noexcept {
  const std::int64_t size = byte_size(type);
  return (cols <= 1 || col_stride == size) && (rows <= 1 || row_stride == cols * size);
}

bool ArrayView::is_shareable() const noexcept {
  return type == NumberType::float32 && writable && rows > 0 && cols > 0 && is_contiguous() &&
         data != nullptr && reinterpret_cast<std::uintptr_t>(data) % alignof(float) == 0;
}

void copy_array(const ArrayView& array, std::span<float> to) { copy_checked(array, to); }
void copy_array(const ArrayView& array, std::span<double> to) { copy_checked(array, to); }

Tensor from_array(const ArrayView& array, TensorOptions options) {
  check("from_array", array);
  Tensor out = Tensor::empty(array.rows, array.cols);
  if (out.size() > 0) copy_numbers(array, static_cast<float*>(host_view(*out.buffer())));
  if (!options.device.is_cpu()) out = out.to(options.device);
  if (options.requires_grad) out.requires_grad_();
  return out;
}

Tensor adopt_array(const ArrayView& array, std::shared_ptr<void> owner, CopyPolicy copy) {
  if (copy != CopyPolicy::always && array.is_shareable()) {
    auto* data = static_cast<float*>(const_cast<void*>(array.data));
    return Tensor::adopt(data, array.rows, array.cols, std::move(owner));
  }
  require(copy != CopyPolicy::never, Errc::no_copy, "adopt_array",
          "sharing memory needs an aligned, contiguous, writable float32 array");
  return from_array(array, kOnHost);
}

}  // namespace spiraltorch
