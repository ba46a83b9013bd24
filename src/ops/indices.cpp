#include "spiraltorch/ops/indices.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <utility>
#include <vector>

#include "base/element_index.hpp"
#include "ops/index_parts.hpp"
#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_checks.hpp"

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

// Converts on x's device, or returns nullopt if an element does not fit. On a GPU, one read both
// checks the elements and finds the bounds that the indices' next use needs.
std::optional<IndexTensor> integers_beside(const Tensor& x) {
  constexpr std::int32_t kInvalid = std::numeric_limits<std::int32_t>::min();
  const IndexTensor out = IndexTensor::empty(x.rows(), x.cols(), ElementType::i32, x.device());
  const Shape row{1, x.size()};
  ops::run(
      OpId::convert, {operand(*x.buffer(), row)}, operand(*out.buffer(), row, out.type()),
      ConvertCall{
          .checked = true, .low = -kExactIntegers, .high = kExactIntegers, .substitute = kInvalid});
  return out.bounds().first == kInvalid ? std::nullopt : std::optional(out);
}

// Returns the listed rows of x as numbers that are not negative.
std::vector<std::int64_t> resolved_rows(const IndexTensor& x, const IndexTensor& rows) {
  std::vector<std::int64_t> out = rows.data();
  for (std::int64_t& row : out) {
    row = element_index("at", x.shape(), row, 0).first;
  }
  return out;
}

// Returns the elements as the words that a kernel for float32 moves bit for bit.
KernelOperand as_words(const IndexTensor& x) {
  return operand(*x.buffer(), {x.rows(), x.cols() * (x.type() == ElementType::i64 ? 2 : 1)});
}

}  // namespace

IndexTensor detail::flattened(const IndexTensor& x) {
  return selected(x, Region::of({1, x.size()}));
}

IndexTensor detail::flat_positions(const IndexTensor& index, const FlatPositionsCall& steps,
                                   std::int64_t count) {
  const ElementType type = std::in_range<std::int32_t>(count) ? ElementType::i32 : ElementType::i64;
  IndexTensor out = IndexTensor::empty(1, index.size(), type, index.device());
  if (out.size() == 0) return out;
  ops::run(OpId::flat_positions, {index.operand()}, operand(*out.buffer(), index.shape(), type),
           steps);
  set_known_range(out, IndexRange{0, count - 1});
  return out;
}

void detail::check_row_numbers(std::string_view op, const IndexTensor& rows, std::int64_t count) {
  if (lies_within(rows, {0, count - 1})) return;
  const auto [low, high] = rows.bounds();
  const auto values = rows.data();
  const auto bad =
      std::ranges::find_if(values, [&](std::int64_t v) { return v < 0 || v >= count; });
  const std::int64_t value = bad != values.end() ? *bad : (low < 0 ? low : high);
  fail(Errc::out_of_range, op,
       text("rows, position ", bad - values.begin(), ": got ", value, ", expected a value in [0, ",
            count, ")"));
}

IndexTensor detail::checked_row_numbers(const KernelOperand& x, std::int64_t count,
                                        std::function<void()> explain) {
  const DeviceId device = x.buffer->device();
  const auto last = static_cast<std::int32_t>(
      std::min<std::int64_t>(count - 1, std::numeric_limits<std::int32_t>::max()));
  IndexTensor out = IndexTensor::empty(x.rows, x.cols, ElementType::i32, device);
  const Tensor probe = Tensor::empty(x.rows, x.cols, device);
  launch(OpId::convert, {&x, 1}, std::array{out.operand(), operand_of(probe)},
         ConvertCall{.checked = true, .high = last});
  check_if_non_finite(probe, std::move(explain));
  set_known_range(out, IndexRange{0, last});
  return out;
}

IndexTensor detail::integers_of(std::string_view op, const Tensor& x, DeviceId device) {
  if (x.device() == device && x.size() > 0) {
    if (std::optional<IndexTensor> found = integers_beside(x)) return *std::move(found);
  }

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
  return detail::relabelled(detail::integers_of("IndexTensor", x, x.device()), x.sizes());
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
  if (!detail::lies_within(x, {-kExactIntegers, kExactIntegers})) {
    const auto [low, high] = x.bounds();
    fail(Errc::invalid_value, "to_tensor",
         text("index: got ", high > kExactIntegers ? high : low,
              ", expected at most 2^24, beyond which float32 skips integers"));
  }
  if (x.size() == 0) return detail::empty_tensor(x.sizes(), x.device());
  return detail::relabelled(run_new(OpId::convert, x.shape(), x.device(), {x.operand()}),
                            x.sizes());
}

IndexTensor ops::select_index_rows(const IndexTensor& x, const IndexTensor& rows) {
  detail::check_matrices("index", x, rows);
  if (rows.rows() > 1 && rows.cols() > 1) {
    fail(Errc::shape_mismatch, "index",
         text("rows: got shape ", to_text(rows.shape()), ", expected one row or column"));
  }
  IndexTensor out = IndexTensor::empty(rows.size(), x.cols(), x.type(), x.device());
  if (out.size() == 0) return out;

  const IndexTensor listed = detail::lies_within(rows, {0, x.rows() - 1})
                                 ? rows.to(x.device())
                                 : IndexTensor::from_values(1, rows.size(), resolved_rows(x, rows),
                                                            ElementType::i64, x.device());
  run(OpId::gather_rows, {as_words(x), operand(*listed.buffer(), {1, rows.size()}, listed.type())},
      as_words(out));
  detail::set_known_range(out, detail::known_range(x));
  return out;
}

IndexTensor ops::slice_indices(const IndexTensor& x, Slice rows, Slice cols) {
  return detail::selected(x, block_of("slice", x.sizes(), rows, cols));
}

IndexTensor IndexTensor::slice(Slice rows, Slice cols) const {
  return ops::slice_indices(*this, rows, cols);
}

IndexTensor IndexTensor::transpose() const {
  detail::check_matrices("transpose", *this);
  return detail::selected(*this, {{cols(), rows()}, {1, cols()}});
}

IndexTensor IndexTensor::row(std::int64_t i) const {
  return slice(ops::index_slice("row", "row", i, rows()), {});
}

IndexTensor IndexTensor::operator[](const IndexTensor& rows) const {
  return ops::select_index_rows(*this, rows);
}

}  // namespace spiraltorch
