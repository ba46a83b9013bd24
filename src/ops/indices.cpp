#include "spiraltorch/ops/indices.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <utility>
#include <vector>

#include "ops/range.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kExactIntegers = std::int64_t{1} << 24;  // float32 is exact up to here

// Copies the array's elements of type From to the host, or returns nullopt if one does not fit To.
template <class To, class From>
std::optional<IndexTensor> converted_integers(const ArrayView& array) {
  IndexTensor out = IndexTensor::empty(array.rows, array.cols,
                                       sizeof(To) == 4 ? ElementType::i32 : ElementType::i64);
  auto* next = static_cast<To*>(host_view(*out.buffer()));
  for (std::int64_t i = 0; i < array.rows; ++i) {
    const char* row = static_cast<const char*>(array.data) + i * array.row_stride;
    for (std::int64_t j = 0, cols = array.cols, stride = array.col_stride; j < cols; ++j) {
      From value;
      std::memcpy(&value, row + j * stride, sizeof value);  // it may be unaligned
      if (!std::in_range<To>(value)) return {};
      *next++ = static_cast<To>(+value);
    }
  }
  return out;
}

template <class From>
IndexTensor copied_integers(const ArrayView& array) {
  auto out = converted_integers<std::int32_t, From>(array);
  if (!out) out = converted_integers<std::int64_t, From>(array);
  require(out.has_value(), Errc::invalid_value, "IndexTensor",
          "an index exceeds the range of int64");
  return *std::move(out);
}

// Reads a slice of a host tensor in place.
template <class T>
std::vector<std::int64_t> sliced_values(const IndexTensor& x, ops::Range down, ops::Range across) {
  const auto* all = static_cast<const T*>(host_view(*x.buffer()));
  std::vector<std::int64_t> part(static_cast<std::size_t>(down.length * across.length));
  auto next = part.begin();
  for (std::int64_t i = 0; i < down.length; ++i) {
    const std::int64_t first = (down.start + i * down.step) * x.cols() + across.start;
    for (std::int64_t j = 0; j < across.length; ++j) {
      *next++ = all[first + j * across.step];
    }
  }
  return part;
}

}  // namespace

IndexTensor detail::integers_of(std::string_view op, const Tensor& x, DeviceId device) {
  const auto host = x.host();
  std::vector<std::int64_t> numbers(static_cast<std::size_t>(x.size()));
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const double value = host.get()[i];
    if (std::abs(value) <= kExactIntegers) numbers[i] = static_cast<std::int64_t>(value);
    if (static_cast<double>(numbers[i]) == value) continue;
    fail(Errc::invalid_value, op,
         text("input, position ", i, ": got ", value, ", expected an integer of at most 2^24"));
  }
  return IndexTensor::from_values(x.rows(), x.cols(), numbers, ElementType::i32, device);
}

IndexTensor ops::to_indices(const Tensor& x) {
  return detail::integers_of("IndexTensor", x, x.device());
}

IndexTensor ops::to_indices(const ArrayView& array, DeviceId device) {
  // In the order of NumberType, from int8 on.
  constexpr std::array kCopies{copied_integers<std::int8_t>,   copied_integers<std::int16_t>,
                               copied_integers<std::int32_t>,  copied_integers<std::int64_t>,
                               copied_integers<std::uint8_t>,  copied_integers<std::uint16_t>,
                               copied_integers<std::uint32_t>, copied_integers<std::uint64_t>};
  require(array.type >= NumberType::int8 && array.type <= NumberType::uint64, Errc::dtype,
          "IndexTensor", "the elements are no integers: convert the array to an integer type");
  const auto kind =
      static_cast<std::size_t>(array.type) - static_cast<std::size_t>(NumberType::int8);
  return kCopies[kind](array).to(device);
}

Tensor ops::to_tensor(const IndexTensor& x) {
  const auto [low, high] = x.bounds();
  if (low < -kExactIntegers || high > kExactIntegers) {
    fail(Errc::invalid_value, "to_tensor",
         text("index: got ", high > kExactIntegers ? high : low,
              ", expected at most 2^24, beyond which float32 skips integers"));
  }
  if (x.size() == 0) return Tensor::empty(x.rows(), x.cols(), x.device());

  const std::vector<std::int64_t> indices = x.data();
  std::vector<float> values(indices.size());
  std::ranges::transform(indices, values.begin(),
                         [](std::int64_t i) { return static_cast<float>(i); });
  return {x.rows(), x.cols(), std::span<const float>(values), {.device = x.device()}};
}

IndexTensor ops::select_index_rows(const IndexTensor& x, const IndexTensor& rows) {
  if (rows.rows() > 1 && rows.cols() > 1) {
    fail(Errc::shape_mismatch, "index",
         text("rows: got shape ", to_text(rows.shape()), ", expected one row or column"));
  }
  const IndexTensor host = x.to(DeviceId());
  std::vector<std::int64_t> part;
  for (const std::int64_t row : rows.data()) {
    if (x.rows() == 1 && x.cols() > 1 && row != 0 && row != -1) {
      fail(Errc::out_of_range, "index",
           text("rows: got ", row, ", expected 0. A vector is a row, so write x.T[rows]"));
    }
    for (std::int64_t j = 0; j < x.cols(); ++j) part.push_back(host.at(row, j));
  }
  return IndexTensor::from_values(rows.size(), x.cols(), part, x.type(), x.device());
}

IndexTensor ops::slice_indices(const IndexTensor& x, Slice rows, Slice cols) {
  Range down = resolve("slice", rows, x.rows());
  const Range across = resolve("slice", cols, x.cols());

  // A GPU transfers only the rows from the first selected one to the last.
  IndexTensor host = x;
  if (!x.device().is_cpu() && down.length * across.length > 0) {
    const std::int64_t last = down.start + (down.length - 1) * down.step;
    const std::int64_t first = std::min(down.start, last);
    host = IndexTensor::empty(std::abs(last - down.start) + 1, x.cols(), x.type());
    const std::size_t row_bytes = static_cast<std::size_t>(x.cols()) * size_of(x.type());
    download(*x.buffer(), static_cast<std::size_t>(first) * row_bytes, host_view(*host.buffer()),
             static_cast<std::size_t>(host.rows()) * row_bytes);
    down.start -= first;
  }

  const auto part = x.type() == ElementType::i32 ? sliced_values<std::int32_t>(host, down, across)
                                                 : sliced_values<std::int64_t>(host, down, across);
  return IndexTensor::from_values(down.length, across.length, part, x.type(), x.device());
}

IndexTensor IndexTensor::slice(Slice rows, Slice cols) const {
  return ops::slice_indices(*this, rows, cols);
}

IndexTensor IndexTensor::transpose() const {
  const std::vector<std::int64_t> values = data();
  std::vector<std::int64_t> out;
  out.reserve(values.size());
  for (std::int64_t j = 0; j < cols(); ++j) {
    for (std::int64_t i = 0; i < rows(); ++i) {
      out.push_back(values[static_cast<std::size_t>(i * cols() + j)]);
    }
  }
  return from_values(cols(), rows(), out, type(), device());
}

IndexTensor IndexTensor::row(std::int64_t i) const {
  return slice(ops::index_slice("row", "row", i, rows()), {});
}

IndexTensor IndexTensor::operator[](const IndexTensor& rows) const {
  return ops::select_index_rows(*this, rows);
}

}  // namespace spiraltorch
