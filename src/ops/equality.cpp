// The operators == and != of all kinds of matrices, and the loops of all comparisons on the host.
#include <complex>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "ops/broadcast.hpp"
#include "ops/host_pairs.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/device_mask.hpp"
#include "tensor/index_ranges.hpp"

namespace spiraltorch::detail {
namespace {

const char* sign_of(bool is_equal) { return is_equal ? "==" : "!="; }

Shape shape_of(const Comparable& x) {
  return std::visit([](const auto& matrix) { return matrix.shape(); }, x);
}

Sizes sizes_of_any(const Comparable& x) {
  const auto sizes = [](const auto& own) {
    if constexpr (requires { own.sizes(); }) {
      return own.sizes();
    } else {
      return Sizes(own.shape());
    }
  };
  return std::visit(sizes, x);
}

bool broadcasts_to(Shape from, Shape to) {
  return (from.rows == to.rows || from.rows == 1) && (from.cols == to.cols || from.cols == 1);
}

Shape larger_shape(Shape a, Shape b) { return broadcasts_to(a, b) ? b : a; }

// A column against a row would give all pairs, and so a wrong accuracy for predictions and labels.
void check_shapes(Shape a, Shape b, bool is_equal) {
  if (broadcasts_to(a, b) || broadcasts_to(b, a)) return;
  const char* sign = sign_of(is_equal);
  const bool is_crossed = (a.cols == 1 && b.rows == 1) || (a.rows == 1 && b.cols == 1);
  fail(Errc::shape_mismatch, sign,
       text("shapes: got ", to_text(a), " and ", to_text(b),
            ", expected one that broadcasts to the other",
            is_crossed ? text(". To pair a column with a row, write `a ", sign,
                              " b.transpose()`. For all pairs, call ops::",
                              is_equal ? "equal" : "not_equal")
                       : std::string()));
}

template <class T>
using Elements = ops::HostOperand<T>;
using AnyElements = std::variant<Elements<float>, Elements<std::int32_t>, Elements<std::int64_t>,
                                 Elements<std::uint8_t>, Elements<std::complex<float>>>;

// A matrix's elements in host memory, which `owner` or else the matrix keeps alive.
struct HostElements {
  AnyElements typed;
  std::shared_ptr<const void> owner{};
};

HostElements host_elements(const Tensor& x) {
  const std::shared_ptr<const float> host = x.host();
  return {Elements<float>{host.get(), x.shape()}, host};
}

HostElements host_elements(const ComplexTensor& z) {
  const std::shared_ptr<const float> host = z.storage().host();
  const auto* first = reinterpret_cast<const std::complex<float>*>(host.get());
  return {Elements<std::complex<float>>{first, z.shape()}, host};
}

HostElements host_elements(const IndexTensor& x) {
  if (!x.device().is_cpu()) {
    const auto values = std::make_shared<std::vector<std::int64_t>>(x.data());
    return {Elements<std::int64_t>{values->data(), x.shape()}, values};
  }
  const void* first = host_view(*x.buffer());
  if (x.type() == ElementType::i32) {
    return {Elements<std::int32_t>{static_cast<const std::int32_t*>(first), x.shape()}};
  }
  return {Elements<std::int64_t>{static_cast<const std::int64_t*>(first), x.shape()}};
}

HostElements host_elements(const Mask& x) {
  return {Elements<std::uint8_t>{x.span().data(), x.shape()}};
}

template <class A, class B>
bool are_equal(A a, B b) {
  using Complex = std::complex<float>;
  if constexpr (std::is_same_v<A, Complex> && !std::is_same_v<B, Complex>) {
    return a == static_cast<float>(b);
  } else if constexpr (std::is_same_v<B, Complex> && !std::is_same_v<A, Complex>) {
    return static_cast<float>(a) == b;
  } else {
    return static_cast<std::common_type_t<A, B>>(a) == static_cast<std::common_type_t<A, B>>(b);
  }
}

template <class A, class B, class Holds>
Mask mask_of_pairs(Elements<A> a, Elements<B> b, Shape shape, Holds holds) {
  std::vector<std::uint8_t> out(static_cast<std::size_t>(shape.size()));
  ops::map_pairs(a, b, shape, out.data(), holds);
  return {shape.rows, shape.cols, std::move(out)};
}

// Returns the device that has the elements.
DeviceId home_of(const Comparable& x) {
  const auto device = [](const auto& matrix) {
    if constexpr (requires { matrix.device(); }) {
      return matrix.device();
    } else {
      const std::optional<Tensor> flags = gpu_flags(matrix);
      return flags ? flags->device() : DeviceId();
    }
  };
  return std::visit(device, x);
}

// Returns the elements as float32 on their own device, if that type holds them exactly.
std::optional<Tensor> exact_floats(const Comparable& x) {
  constexpr std::int64_t kMostExact = std::int64_t{1} << 24;
  if (const auto* tensor = std::get_if<Tensor>(&x)) return tensor->detach();
  if (const auto* mask = std::get_if<Mask>(&x)) return flags_on(*mask, home_of(x));
  const auto* indices = std::get_if<IndexTensor>(&x);
  if (indices == nullptr || !lies_within(*indices, {-kMostExact, kMostExact})) return {};
  return ops::to_tensor(*indices);
}

// Compares on a GPU, if each operand is there or is a smaller one on the host.
std::optional<Mask> compare_if_on_gpu(const Comparable& a, const Comparable& b, bool is_equal) {
  const Shape shape = larger_shape(shape_of(a), shape_of(b));
  const DeviceId device = home_of(a).is_cpu() ? home_of(b) : home_of(a);
  const auto is_near = [&](const Comparable& x) {
    return home_of(x) == device || (home_of(x).is_cpu() && shape_of(x).size() < shape.size());
  };
  if (device.is_cpu() || !is_near(a) || !is_near(b)) return {};
  const std::optional<Tensor> left = exact_floats(a);
  const std::optional<Tensor> right = exact_floats(b);
  if (!left || !right) return {};

  const auto there = [device](const Tensor& x) {
    const bool is_number = x.size() == 1 && x.device().is_cpu();
    return is_number ? Tensor::full(1, 1, x.item(), {.device = device}) : x.to(device);
  };
  return (is_equal ? ops::equal : ops::not_equal)(there(*left), there(*right));
}

Mask compare_matrices(const Comparable& a, const Comparable& b, bool is_equal) {
  check_shapes(shape_of(a), shape_of(b), is_equal);
  if (std::optional<Mask> found = compare_if_on_gpu(a, b, is_equal)) return *std::move(found);
  const auto on_host = [](const auto& matrix) { return host_elements(matrix); };
  const HostElements left = std::visit(on_host, a), right = std::visit(on_host, b);
  const Shape shape = larger_shape(shape_of(a), shape_of(b));
  const auto holds = [is_equal](auto x, auto y) { return are_equal(x, y) == is_equal; };
  return std::visit([&](auto x, auto y) { return mask_of_pairs(x, y, shape, holds); }, left.typed,
                    right.typed);
}

Comparable as_matrix(const Comparable& x, const ops::Broadcast& plan) {
  const auto matrix = [&plan](const auto& own) -> Comparable {
    if constexpr (requires { own.sizes(); }) {
      return plan.matrix(own);
    } else {
      if (own.shape().size() > 1 && plan.sizes().ndim() > 2) refuse_axes("==", plan.sizes());
      return own;
    }
  };
  return std::visit(matrix, x);
}

}  // namespace

Comparable comparable_number(std::int64_t value) {
  const ElementType type = std::in_range<std::int32_t>(value) ? ElementType::i32 : ElementType::i64;
  return with_ndim(IndexTensor::from_values(1, 1, {value}, type, {}), 0);
}

Comparable comparable_number(double value) {
  return with_ndim(Tensor(1, 1, std::span<const double>(&value, 1), kOnHost), 0);
}

Comparable comparable_number(std::complex<double> value) {
  return ComplexTensor::adopt(Tensor(1, 2, {value.real(), value.imag()}, kOnHost));
}

Mask compare_elements(const Comparable& a, const Comparable& b, bool is_equal) {
  const Sizes left = sizes_of_any(a), right = sizes_of_any(b);
  if (ops::has_axes(left, right)) return compare_broadcasting(a, b, is_equal);
  Mask found = compare_matrices(a, b, is_equal);
  const Sizes sizes = ops::sizes_beside(found.shape(), left, right);
  return relabelled(std::move(found), sizes);
}

Mask compare_broadcasting(const Comparable& a, const Comparable& b, bool is_equal) {
  const Sizes sizes = sizes_of_any(a), other = sizes_of_any(b);
  if (other.ndim() == 0 || other == sizes)
    return relabelled(compare_matrices(a, b, is_equal), sizes);
  const ops::Broadcast plan(sign_of(is_equal), {sizes, other});
  Comparable left = as_matrix(a, plan), right = as_matrix(b, plan);

  // One operand must have the result's shape.
  const Shape all = broadcast_shape(sign_of(is_equal), shape_of(left), shape_of(right));
  const auto expand = [&](auto& x) {
    if constexpr (requires { x.sizes(); }) x = ops::expand(x, Sizes(all));
  };
  if (shape_of(left) != all && shape_of(right) != all) std::visit(expand, left);
  return relabelled(compare_matrices(left, right, is_equal), plan.sizes());
}

}  // namespace spiraltorch::detail

spiraltorch::Mask spiraltorch::ops::compare_on_host(const Tensor& a, const Tensor& b, Shape shape,
                                                    Relation relation) {
  const auto left = a.host(), right = b.host();
  const HostOperand<float> x{left.get(), a.shape()}, y{right.get(), b.shape()};
  switch (relation) {
    case Relation::less:
      return detail::mask_of_pairs(x, y, shape, std::less());
    case Relation::less_equal:
      return detail::mask_of_pairs(x, y, shape, std::less_equal());
    case Relation::greater:
      return detail::mask_of_pairs(y, x, shape, std::less());
    case Relation::greater_equal:
      return detail::mask_of_pairs(y, x, shape, std::less_equal());
    case Relation::equal:
      return detail::mask_of_pairs(x, y, shape, std::equal_to());
    case Relation::not_equal:
      break;
  }
  return detail::mask_of_pairs(x, y, shape, std::not_equal_to());
}
