#include "spiraltorch/tensor/tensor.hpp"

#include <algorithm>
#include <cmath>

#include "base/element_index.hpp"
#include "runtime/calls/random.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_copy.hpp"

namespace spiraltorch {
namespace {

using detail::Storage;
using detail::TensorImpl;

std::shared_ptr<TensorImpl> make_impl(std::shared_ptr<Buffer> buffer, Shape shape,
                                      bool requires_grad) {
  auto storage = std::make_shared<Storage>();
  storage->buffer = std::move(buffer);
  auto impl = std::make_shared<TensorImpl>();
  impl->storage = std::move(storage);
  impl->sizes = Sizes(shape);
  impl->shape = shape;
  impl->requires_grad = requires_grad;
  return impl;
}

std::size_t bytes_of(Shape shape) { return static_cast<std::size_t>(shape.size()) * sizeof(float); }

Tensor allocate(std::string_view op, Shape shape, TensorOptions options) {
  check_shape(op, shape.rows, shape.cols);
  return Tensor(
      make_impl(Buffer::allocate(options.device, bytes_of(shape)), shape, options.requires_grad));
}

void check_length(Shape shape, std::size_t count) {
  if (std::cmp_equal(count, shape.size())) return;
  fail(Errc::length_mismatch, "Tensor",
       text("values: got ", count, ", expected ", shape.size(), " for shape ", to_text(shape)));
}

void fill_new(Tensor& x, double value) {
  const KernelOperand out = detail::operand_of(x);
  launch(OpId::fill, {.in = {}, .out = {&out, 1}, .scalars = {&value, 1}, .ints = {}});
}

// A float from a double as IEEE rounds it: beyond the range it is infinite.
std::vector<float> round_all(std::span<const double> values) {
  return {values.begin(), values.end()};
}

}  // namespace

void detail::explain_nan(const Tensor& result, std::function<void()> explain) {
  if (host_view(*result.buffer()) == nullptr) {
    result.impl()->storage->explain = std::move(explain);
  } else if (std::isnan(*result.host())) {
    explain();
  }
}

Tensor::Tensor(const Tensor& other) noexcept = default;
Tensor& Tensor::operator=(const Tensor& other) & noexcept = default;
Tensor& Tensor::operator=(Tensor&& other) & noexcept = default;
Tensor::~Tensor() = default;

Tensor::Tensor(std::int64_t rows, std::int64_t cols, TensorOptions options)
    : impl_(allocate("Tensor", {rows, cols}, options).impl()) {
  fill_new(*this, 0.0);
}

Tensor::Tensor(std::int64_t rows, std::int64_t cols, std::span<const float> data,
               TensorOptions options) {
  check_shape("Tensor", rows, cols);
  check_length({rows, cols}, data.size());
  impl_ = allocate("Tensor", {rows, cols}, options).impl();
  upload(*buffer(), 0, data.data(), data.size_bytes());
}

Tensor::Tensor(std::int64_t rows, std::int64_t cols, std::span<const double> data,
               TensorOptions options)
    : Tensor(rows, cols, std::span<const float>(round_all(data)), options) {}

Tensor::Tensor(std::int64_t rows, std::int64_t cols, std::initializer_list<detail::Number> data,
               TensorOptions options) {
  std::vector<double> values;
  values.reserve(data.size());
  for (const detail::Number number : data) values.push_back(number.value);
  *this = Tensor(rows, cols, std::span<const double>(values), options);
}

Tensor Tensor::zeros(std::int64_t rows, std::int64_t cols, TensorOptions o) {
  return {rows, cols, o};
}

Tensor Tensor::ones(std::int64_t rows, std::int64_t cols, TensorOptions o) {
  return full(rows, cols, 1.0, o);
}

Tensor Tensor::full(std::int64_t rows, std::int64_t cols, double value, TensorOptions o) {
  Tensor out = allocate("full", {rows, cols}, o);
  fill_new(out, value);
  return out;
}

Tensor Tensor::eye(std::int64_t n, std::optional<std::int64_t> cols, TensorOptions o) {
  Tensor out = allocate("eye", {n, cols.value_or(n)}, o);
  fill_new(out, 0.0);
  const std::int64_t length = std::min(out.rows(), out.cols());
  const std::int64_t step = out.cols() + 1;
  if (auto* values = static_cast<float*>(host_view(*out.buffer()))) {
    for (std::int64_t i = 0; i < length; ++i) values[i * step] = 1.0F;
    return out;
  }

  detail::copy_region(ones(1, 1, {.device = o.device}), {{length}, {0}}, out, {{length}, {step}});
  return out;
}

Tensor Tensor::rand(std::int64_t rows, std::int64_t cols, std::optional<std::uint64_t> seed,
                    TensorOptions o) {
  Tensor out = allocate("rand", {rows, cols}, o);
  const PhiloxState state =
      seed ? PhiloxState{*seed, 0} : reserve_random_words(static_cast<std::uint64_t>(out.size()));
  const KernelOperand result = detail::operand_of(out);
  launch(OpId::philox_uniform, {}, {&result, 1},
         PhiloxUniformCall{.seed = state.seed, .block = state.block});
  return out;
}

Tensor Tensor::randn(std::int64_t rows, std::int64_t cols, std::optional<std::uint64_t> seed,
                     TensorOptions o) {
  check_shape("randn", rows, cols);
  const std::int64_t n = rows * cols;
  const PhiloxState state =
      seed ? PhiloxState{*seed, 0} : reserve_random_words(static_cast<std::uint64_t>(n + n % 2));

  // A device without doubles cannot match the CPU exactly, so the host draws its numbers.
  const BackendInfo* backend = find_backend(o.device.type);
  const bool draws_there = backend != nullptr && supports(*backend, OpId::philox_normal);
  Tensor out = allocate("randn", {rows, cols}, {.device = draws_there ? o.device : DeviceId()});
  const KernelOperand result = detail::operand_of(out);
  launch(OpId::philox_normal, {}, {&result, 1},
         PhiloxNormalCall{.seed = state.seed, .block = state.block});
  if (!draws_there) out = out.to(o.device);
  out.requires_grad_(o.requires_grad);
  return out;
}

Tensor Tensor::from_rows(List<std::vector<double>> rows, TensorOptions o) {
  require(!rows.empty(), Errc::empty_input, "from_rows", "rows must not be empty");
  std::vector<double> flat;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (rows[i].size() != rows[0].size()) {
      fail(Errc::length_mismatch, "from_rows",
           text("length of row ", i, ": got ", rows[i].size(), ", expected ", rows[0].size()));
    }
    flat.insert(flat.end(), rows[i].begin(), rows[i].end());
  }
  return {static_cast<std::int64_t>(rows.size()), static_cast<std::int64_t>(rows[0].size()),
          std::span<const double>(flat), o};
}

Tensor Tensor::from_fn(std::int64_t rows, std::int64_t cols,
                       const std::function<double(std::int64_t, std::int64_t)>& f,
                       TensorOptions o) {
  check_shape("from_fn", rows, cols);
  std::vector<float> values;
  values.reserve(static_cast<std::size_t>(rows * cols));
  for (std::int64_t i = 0; i < rows; ++i) {
    for (std::int64_t j = 0; j < cols; ++j) values.push_back(static_cast<float>(f(i, j)));
  }
  return {rows, cols, std::span<const float>(values), o};
}

Tensor Tensor::adopt(float* data, std::int64_t rows, std::int64_t cols, std::shared_ptr<void> owner,
                     bool requires_grad) {
  check_shape("adopt", rows, cols);
  require(data != nullptr, Errc::invalid_value, "adopt", "data: got null, expected memory");
  const Shape shape{rows, cols};
  auto impl =
      make_impl(Buffer::adopt_host(data, bytes_of(shape), std::move(owner)), shape, requires_grad);
  impl->storage->writers = 1;  // whoever gave the memory
  return Tensor(std::move(impl));
}

Tensor Tensor::empty(std::int64_t rows, std::int64_t cols, DeviceId device) {
  check_axes("empty", rows, cols);
  const Shape shape{rows, cols};
  const std::size_t bytes = std::max(bytes_of(shape), sizeof(float));
  return Tensor(make_impl(Buffer::allocate(device, bytes), shape, false));
}

Tensor detail::empty_tensor(const Sizes& sizes, DeviceId device) {
  if (sizes.ndim() > 2) check_sizes("empty", sizes);
  const Shape shape = sizes.matrix();
  Tensor out = Tensor::empty(shape.rows, shape.cols, device);
  out.impl()->sizes = sizes;
  return out;
}

const std::shared_ptr<TensorImpl>& Tensor::undefined() noexcept {
  // Never freed: static tensors may outlive any other static object.
  static const auto& none = *new const std::shared_ptr<TensorImpl>(
      make_impl(Buffer::allocate({}, sizeof(float)), {}, false));
  return none;
}

TensorImpl& Tensor::own() {
  if (impl_ == nullptr) impl_ = empty(0, 0).impl_;
  return *impl_;
}

const Sizes& Tensor::sizes() const noexcept { return impl()->sizes; }
std::int64_t Tensor::rows() const noexcept { return impl()->shape.rows; }
std::int64_t Tensor::cols() const noexcept { return impl()->shape.cols; }
std::int64_t Tensor::size() const noexcept { return impl()->shape.size(); }
Shape Tensor::shape() const noexcept { return impl()->shape; }
DeviceId Tensor::device() const noexcept { return impl()->storage->buffer->device(); }
const std::shared_ptr<Buffer>& Tensor::buffer() const noexcept {
  Storage& storage = *impl()->storage;
  if (storage.is_deferred) detail::settle(storage);
  return storage.is_in_own ? storage.own : storage.buffer;
}

std::shared_ptr<const float> Tensor::host() const {
  if (void* view = host_view(*buffer())) {
    return {buffer(), static_cast<const float*>(view)};
  }
  auto copy = std::make_shared<std::vector<float>>(data());
  return {copy, copy->data()};
}

std::span<const float> Tensor::span() const& {
  detail::pin(*this);
  const void* view = host_view(*buffer());
  if (view == nullptr) {
    fail(Errc::device, "span",
         text("the tensor is on ", to_text(device()),
              ": copy its values with data(), or move it to the CPU with to({})"));
  }
  return {static_cast<const float*>(view), static_cast<std::size_t>(size())};
}

std::span<float> Tensor::writable_span() & {
  if (requires_grad() || is_kept_by_graph()) {
    fail(Errc::graph, "writable_span",
         "cannot write to a tensor that is tracked or saved by a live graph: use assign or set, "
         "which are recorded, or detach().clone()");
  }
  const std::span<const float> all = span();
  if (!defined()) return {};
  detail::add_outside_writer(*this);
  impl_->storage->always_copied = true;
  return {const_cast<float*>(all.data()), all.size()};
}

std::vector<float> Tensor::data() const {
  std::vector<float> out(static_cast<std::size_t>(size()));
  download(*buffer(), 0, out.data(), bytes_of(shape()));
  if (impl()->storage->explain && !out.empty() && std::isnan(out[0])) impl()->storage->explain();
  return out;
}

std::vector<std::vector<double>> Tensor::tolist() const {
  detail::check_matrices("tolist", *this);
  const auto values = host();
  std::vector<std::vector<double>> out;
  out.reserve(static_cast<std::size_t>(rows()));
  for (std::int64_t i = 0; i < rows(); ++i) {
    const float* row = values.get() + i * cols();
    out.emplace_back(row, row + cols());
  }
  return out;
}

double Tensor::item() const {
  if (size() != 1) {
    fail(Errc::shape_mismatch, "item",
         text("shape: got ", to_text(sizes()),
              ", expected one element. x.data() lists all elements"));
  }
  return *host();
}

double Tensor::at(std::int64_t i, std::int64_t j) const {
  detail::check_matrices("at", *this);
  const auto [r, c] = element_index("at", shape(), i, j);
  if (const void* view = host_view(*buffer())) {
    return static_cast<const float*>(view)[r * cols() + c];
  }
  float value = 0.0F;
  download(*buffer(), static_cast<std::size_t>(r * cols() + c) * sizeof(float), &value,
           sizeof value);
  if (impl()->storage->explain && std::isnan(value)) impl()->storage->explain();
  return value;
}

Tensor Tensor::detach() const {
  auto alias = std::make_shared<TensorImpl>();
  alias->storage = impl()->storage;
  alias->sizes = impl()->sizes;
  alias->shape = impl()->shape;
  alias->mark = impl()->mark;
  alias->changes_at_mark = impl()->changes_at_mark;
  return detail::flat_like(Tensor(std::move(alias)), *this);
}

}  // namespace spiraltorch
