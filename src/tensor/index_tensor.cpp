#include "spiraltorch/tensor/index_tensor.hpp"

#include <algorithm>
#include <atomic>
#include <limits>
#include <mutex>
#include <span>
#include <utility>

#include "base/element_index.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/index_ranges.hpp"
#include "tensor/nested_text.hpp"
#include "tensor/same_count.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMostGiven = std::size_t{1} << 16U;
constexpr std::int64_t kMostReadForBounds = 256;  // reading so few costs less than a launch
constexpr std::int64_t kLeastForKernel = 4096;    // on the CPU

template <class T>
std::vector<std::int64_t> widened(const Buffer& buffer, std::int64_t n) {
  std::vector<T> values(static_cast<std::size_t>(n));
  if (n > 0) download(buffer, 0, values.data(), values.size() * sizeof(T));
  return {values.begin(), values.end()};
}

template <class T>
std::pair<std::int64_t, std::int64_t> bounds_of(std::span<const T> values) {
  if (values.empty()) return {0, -1};
  T low = values[0];
  T high = low;
  for (const T value : values) {
    low = std::min(low, value);
    high = std::max(high, value);
  }
  return {low, high};
}

// A kernel finds them, unless there are few elements or its result may have saturated.
std::pair<std::int64_t, std::int64_t> bounds_on_device(const IndexTensor& x) {
  if (x.size() > kMostReadForBounds) {
    const IndexTensor found = IndexTensor::empty(1, 2, ElementType::i32, x.device());
    const KernelOperand in = x.operand();
    const KernelOperand out = found.operand();
    launch(OpId::index_bounds, {.in = {&in, 1}, .out = {&out, 1}, .scalars = {}, .ints = {}});
    const std::vector<std::int64_t> ends = found.data();
    const bool is_inside = ends[0] > std::numeric_limits<std::int32_t>::min() &&
                           ends[1] < std::numeric_limits<std::int32_t>::max();
    if (is_inside || x.type() == ElementType::i32) return {ends[0], ends[1]};
  }
  const std::vector<std::int64_t> values = x.data();
  return bounds_of(std::span(values));
}

std::vector<std::int64_t> listed_values(std::initializer_list<detail::ListedInteger> list) {
  std::vector<std::int64_t> out;
  out.reserve(list.size());
  for (const detail::ListedInteger number : list) {
    out.push_back(number.value);
  }
  return out;
}

// Returns the buffer of empty tensors. It is never freed, since static tensors may outlive any
// other static object, and so its pointers need not be counted.
std::shared_ptr<Buffer> no_indices() noexcept {
  static const auto& none =
      *new const std::shared_ptr<Buffer>(Buffer::allocate({}, sizeof(std::int32_t)));
  return {std::shared_ptr<Buffer>(), none.get()};
}

}  // namespace

// What the host knows about an index tensor on a GPU.
struct KnownIndices {
  std::once_flag once;
  std::pair<std::int64_t, std::int64_t> value;  // the exact bounds
  std::atomic<bool> has_value{false};
  std::optional<detail::IndexRange> range;  // a wider range, from the operation that made it
  std::vector<std::int64_t> given;  // few elements that came from the host: no wait to read them

  template <class Find>
  std::pair<std::int64_t, std::int64_t> bounds(const Find& find) {
    std::call_once(once, [&] {
      value = find();
      has_value = true;
    });
    return value;
  }
};

// Returns null for a tensor on the CPU.
inline KnownIndices* known_indices(const IndexTensor& x);

struct IndexTensor::Bounds : KnownIndices {
  static KnownIndices* of(const IndexTensor& x) { return x.bounds_.get(); }
  friend KnownIndices* known_indices(const IndexTensor& x) { return of(x); }
};

std::optional<detail::IndexRange> detail::known_range(const IndexTensor& x) {
  const KnownIndices* known = known_indices(x);
  if (known == nullptr) return {};
  return known->has_value ? IndexRange{known->value.first, known->value.second} : known->range;
}

void detail::set_known_range(const IndexTensor& x, std::optional<IndexRange> range) {
  if (KnownIndices* known = known_indices(x)) known->range = range;
}

bool detail::lies_within(const IndexTensor& x, IndexRange range) {
  const std::optional<IndexRange> known = known_range(x);
  if (x.size() == 0 || (known && known->low >= range.low && known->high <= range.high)) return true;
  const auto [low, high] = x.bounds();
  return low >= range.low && high <= range.high;
}

struct detail::IndexAccess {
  static bool is_flat_column(const IndexTensor& x) noexcept { return x.is_flat_column_; }

  static IndexTensor relabelled(IndexTensor x, const Sizes& sizes, bool is_flat_column) noexcept {
    x.sizes_ = sizes;
    x.shape_ = sizes.matrix();
    x.is_flat_column_ = is_flat_column;
    return x;
  }
};

bool detail::is_flat_column(const IndexTensor& x) noexcept {
  return IndexAccess::is_flat_column(x);
}

IndexTensor detail::relabelled(IndexTensor x, const Sizes& sizes) {
  check_same_count(x.size(), sizes);
  return IndexAccess::relabelled(std::move(x), sizes, false);
}

IndexTensor detail::flat_column(IndexTensor x) {
  const Sizes column{x.size(), 1};
  return IndexAccess::relabelled(std::move(x), column, true);
}

IndexTensor::IndexTensor() noexcept : buffer_(no_indices()), shape_{}, type_(ElementType::i32) {}

IndexTensor::IndexTensor(const IndexTensor& other) noexcept = default;
IndexTensor::IndexTensor(IndexTensor&& other) noexcept : IndexTensor() { *this = std::move(other); }
IndexTensor& IndexTensor::operator=(const IndexTensor& other) noexcept = default;
IndexTensor& IndexTensor::operator=(IndexTensor&& other) noexcept {
  buffer_ = std::exchange(other.buffer_, no_indices());
  bounds_ = std::exchange(other.bounds_, nullptr);
  sizes_ = std::exchange(other.sizes_, Sizes(Shape{}));
  shape_ = std::exchange(other.shape_, {});
  type_ = std::exchange(other.type_, ElementType::i32);
  is_flat_column_ = std::exchange(other.is_flat_column_, false);
  return *this;
}
IndexTensor::~IndexTensor() = default;

IndexTensor::IndexTensor(std::shared_ptr<Buffer> buffer, Shape shape, ElementType type)
    : buffer_(std::move(buffer)), sizes_(shape), shape_(shape), type_(type) {
  if (!buffer_->device().is_cpu()) bounds_ = std::make_shared<Bounds>();
}

IndexTensor::IndexTensor(std::int64_t rows, std::int64_t cols,
                         std::initializer_list<detail::ListedInteger> values)
    : IndexTensor(narrowest({rows, cols}, listed_values(values), true)) {}

IndexTensor IndexTensor::narrowest(Shape shape, const std::vector<std::int64_t>& values,
                                   bool were_signed) {
  const auto [low, high] = bounds_of(std::span(values));
  require(were_signed || low >= 0, Errc::invalid_value, "IndexTensor",
          "an index exceeds the range of int64");
  const bool is_narrow = std::in_range<std::int32_t>(low) && std::in_range<std::int32_t>(high);
  return from_values(shape.rows, shape.cols, values,
                     is_narrow ? ElementType::i32 : ElementType::i64);
}

IndexTensor IndexTensor::empty(std::int64_t rows, std::int64_t cols, ElementType type,
                               DeviceId device) {
  const Shape shape{rows, cols};
  check_axes("IndexTensor", rows, cols);
  require(type == ElementType::i32 || type == ElementType::i64, Errc::dtype, "IndexTensor",
          "type: got a float type, expected i32 or i64");
  const std::size_t bytes = static_cast<std::size_t>(shape.size()) * size_of(type);
  return {Buffer::allocate(device, std::max<std::size_t>(bytes, size_of(type))), shape, type};
}

IndexTensor IndexTensor::from_values(std::int64_t rows, std::int64_t cols,
                                     const std::vector<std::int64_t>& values, ElementType type,
                                     DeviceId device) {
  IndexTensor out = empty(rows, cols, type, device);
  if (std::ssize(values) != out.size()) {
    fail(Errc::length_mismatch, "IndexTensor",
         text("values: got ", values.size(), ", expected ", out.size()));
  }
  if (values.empty()) return out;
  if (out.bounds_ != nullptr) {
    (void)out.bounds_->bounds([&] { return bounds_of(std::span(values)); });
    if (values.size() <= kMostGiven) out.bounds_->given = values;
  }
  if (type == ElementType::i64) {
    upload(*out.buffer_, 0, values.data(), values.size() * sizeof(std::int64_t));
    return out;
  }
  std::vector<std::int32_t> narrow;
  narrow.reserve(values.size());
  for (const std::int64_t v : values) {
    if (v < std::numeric_limits<std::int32_t>::min() ||
        v > std::numeric_limits<std::int32_t>::max()) {
      fail(Errc::invalid_value, "IndexTensor", text("values: got ", v, ", expected an int32"));
    }
    narrow.push_back(static_cast<std::int32_t>(v));
  }
  upload(*out.buffer_, 0, narrow.data(), narrow.size() * sizeof(std::int32_t));
  return out;
}

std::string IndexTensor::dtype() const { return type_ == ElementType::i32 ? "int32" : "int64"; }

std::vector<std::int64_t> IndexTensor::data() const {
  if (bounds_ != nullptr && !bounds_->given.empty()) return bounds_->given;
  return type_ == ElementType::i32 ? widened<std::int32_t>(*buffer_, size())
                                   : widened<std::int64_t>(*buffer_, size());
}

std::vector<std::vector<std::int64_t>> IndexTensor::tolist() const {
  detail::check_matrices("tolist", *this);
  const auto values = data();
  std::vector<std::vector<std::int64_t>> out;
  out.reserve(static_cast<std::size_t>(rows()));
  for (std::int64_t i = 0; i < rows(); ++i) {
    out.emplace_back(values.begin() + i * cols(), values.begin() + (i + 1) * cols());
  }
  return out;
}

std::int64_t IndexTensor::item() const {
  if (size() != 1) {
    fail(Errc::shape_mismatch, "item",
         text("shape: got ", to_text(sizes_),
              ", expected one element. x.data() lists all elements"));
  }
  return data().front();
}

std::int64_t IndexTensor::at(std::int64_t i, std::int64_t j) const {
  detail::check_matrices("at", *this);
  const auto [r, c] = element_index("at", shape_, i, j);
  const auto offset = static_cast<std::size_t>(r * cols() + c);
  if (type_ == ElementType::i64) {
    std::int64_t value = 0;
    download(*buffer_, offset * sizeof value, &value, sizeof value);
    return value;
  }
  std::int32_t value = 0;
  download(*buffer_, offset * sizeof value, &value, sizeof value);
  return value;
}

IndexTensor IndexTensor::to(DeviceId device) const {
  if (device == buffer_->device()) return *this;
  return detail::like(from_values(rows(), cols(), data(), type_, device), *this);
}

std::pair<std::int64_t, std::int64_t> IndexTensor::bounds() const {
  if (bounds_ != nullptr) return bounds_->bounds([this] { return bounds_on_device(*this); });
  if (size() >= kLeastForKernel) return bounds_on_device(*this);
  const void* host = host_view(*buffer_);
  const auto count = static_cast<std::size_t>(size());
  return type_ == ElementType::i32
             ? bounds_of(std::span(static_cast<const std::int32_t*>(host), count))
             : bounds_of(std::span(static_cast<const std::int64_t*>(host), count));
}

std::string IndexTensor::repr() const {
  const std::vector<std::int64_t> all = data();
  const std::string values = detail::nested_text(
      sizes_, {.whole = 12, .ends = 6}, [&all](std::int64_t i) { return text(all.data()[i]); });
  return text("IndexTensor(", values, ", dtype=", dtype(), ")");
}

KernelOperand IndexTensor::operand() const { return spiraltorch::operand(*buffer_, shape_, type_); }

}  // namespace spiraltorch
