// The operators == and != of all kinds of matrices.
#include <complex>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "ops/broadcast.hpp"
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

// Each of these returns the elements in host memory, which the pointer keeps alive.

std::shared_ptr<const float> host_elements(const Tensor& x) { return x.host(); }

template <class Matrix>
auto host_elements(const Matrix& x) {
  const auto values = std::make_shared<decltype(x.data())>(x.data());
  using Element = typename decltype(x.data())::value_type;
  return std::shared_ptr<const Element>(values, values->data());
}

std::shared_ptr<const std::uint8_t> host_elements(const Mask& x) {
  return {std::make_shared<Mask>(x), x.span().data()};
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

// Compares a matrix with one that broadcasts to its shape.
template <class A, class B>
Mask compare_broadcast(const A* whole, Shape shape, const B* part, Shape part_shape,
                       bool is_equal) {
  const std::int64_t row_stride = part_shape.rows == 1 ? 0 : part_shape.cols;
  std::vector<std::uint8_t> out(static_cast<std::size_t>(shape.size()));
  std::uint8_t* to = out.data();

  // The inner loops have no stride, so that they are vectorised. Equal shapes are one long row.
  const Shape loops = shape == part_shape ? Shape{1, shape.size()} : shape;
  const std::uint8_t negation = is_equal ? 0 : 1;
  for (std::int64_t i = 0; i < loops.rows; ++i, whole += loops.cols, to += loops.cols) {
    const B* row = part + i * row_stride;
    if (part_shape.cols == shape.cols) {
      for (std::int64_t j = 0; j < loops.cols; ++j) {
        to[j] = static_cast<std::uint8_t>(are_equal(whole[j], row[j])) ^ negation;
      }
    } else {
      const B single = *row;
      for (std::int64_t j = 0; j < loops.cols; ++j) {
        to[j] = static_cast<std::uint8_t>(are_equal(whole[j], single)) ^ negation;
      }
    }
  }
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
  const auto compare = [is_equal](const auto& whole, const auto& part) {
    return compare_broadcast(host_elements(whole).get(), whole.shape(), host_elements(part).get(),
                             part.shape(), is_equal);
  };
  return broadcasts_to(shape_of(a), shape_of(b)) ? std::visit(compare, b, a)
                                                 : std::visit(compare, a, b);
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
  return with_ndim(IndexTensor::from_values(1, 1, {value}, ElementType::i64, {}), 0);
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
  const ops::Broadcast plan(sign_of(is_equal), {sizes_of_any(a), sizes_of_any(b)});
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
