#include "spiraltorch/geometry/detail.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <tuple>
#include <utility>
#include <vector>

#include "runtime/calls/ball.hpp"
#include "runtime/calls/lorentz.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"

namespace spiraltorch::detail {
namespace {

// The one argument of `lorentz_dist_matrix`.
struct LorentzPairsCall {
  double kappa = 1.0;

  auto fields() { return std::tie(kappa); }
};

OpId ball_op_named(std::string_view name) {
  if (name == "squared_dist") return OpId::ball_dist;
  const auto* found = std::ranges::find_if(kOps, [name](const auto& info) {
    return info.name.starts_with("ball_") && info.name.substr(5) == name;
  });
  require(found != kOps.end(), Errc::internal, name, "the ball has no such kernel");
  return found->id;
}

LorentzOp lorentz_op_named(std::string_view name) {
  if (name == "squared_dist") return LorentzOp::squared_dist;
  const auto* found = std::ranges::find(kLorentzOps, name, &LorentzInfo::name);
  require(found != kLorentzOps.end(), Errc::internal, name, "the hyperboloid has no such kernel");
  return found->op;
}

std::vector<KernelOperand> operands_with_rows(const GeometryCall& call, std::int64_t rows) {
  check_curvature(call.name, call.curvature);
  std::vector<KernelOperand> in(call.operands.begin(), call.operands.end());
  for (KernelOperand& x : in) {
    if (x.rows == rows || call.name == "dist_matrix") continue;
    x.rows = rows;
    x.row_stride = 0;
  }
  return in;
}

// Swaps the two point sets of `dist_matrix`, so that a gradient with respect to the first becomes
// one with respect to the second, and vice versa.
void swap_sets(std::vector<KernelOperand>& in) {
  std::swap(in[0], in[1]);
  for (KernelOperand& matrix : std::span(in).subspan(2)) {
    std::swap(matrix.rows, matrix.cols);
    std::swap(matrix.row_stride, matrix.col_stride);
  }
}

// The ball's kernel differentiates with respect to its first operand, the hyperboloid's with
// respect to its second.
void dist_matrix_backward(const GeometryCall& call, std::vector<KernelOperand> in,
                          std::span<const std::optional<KernelOperand>> gradients) {
  std::swap(in[2], in.back());  // the kernel takes the distances after the upstream gradient
  if (!call.rim) swap_sets(in);
  for (const std::optional<KernelOperand>& gradient : gradients) {
    if (gradient && call.rim) {
      launch(OpId::ball_dist_matrix_grad, in, std::array{*gradient},
             BallSpace{-call.curvature, *call.rim});
    } else if (gradient) {
      launch(OpId::lorentz_dist_matrix, in, std::array{*gradient},
             LorentzPairsCall{-call.curvature});
    }
    swap_sets(in);
  }
}

// Returns ⟨x, y⟩ in double. Several partial sums let the compiler vectorise the loop.
template <class T>
double inner_product(const T* x, const T* y, std::int64_t count) {
  constexpr std::int64_t kLanes = 8;
  std::array<double, kLanes> sums{};
  std::int64_t j = 0;
  for (; j + kLanes <= count; j += kLanes) {
    for (std::int64_t k = 0; k < kLanes; ++k) sums.data()[k] += double{x[j + k]} * y[j + k];
  }
  double sum = std::accumulate(sums.begin(), sums.end(), 0.0);
  for (; j < count; ++j) sum += double{x[j]} * y[j];
  return sum;
}

template <class T>
double sum_of_typed_products(const KernelOperand& a, const KernelOperand& b, double* rows) {
  const auto* x = static_cast<const T*>(a.buffer->native());
  const auto* y = static_cast<const T*>(b.buffer->native());
  double total = 0.0;
  for (std::int64_t i = 0; i < a.rows; ++i) {
    const double sum = inner_product(x + i * a.cols, y + (b.rows == 1 ? 0 : i * a.cols), a.cols);
    if (rows != nullptr) rows[i] = sum;
    total += sum;
  }
  return total;
}

}  // namespace

void geometry_forward(const GeometryCall& call, const KernelOperand& result) {
  const std::vector<KernelOperand> in = operands_with_rows(call, result.rows);
  const std::array out{result};
  if (!call.rim && call.name == "dist_matrix") {
    return launch(OpId::lorentz_dist_matrix, in, out, LorentzPairsCall{-call.curvature});
  }
  if (!call.rim) {
    return launch(OpId::lorentz_rows, in, out,
                  LorentzRowsCall{-call.curvature, lorentz_op_named(call.name)});
  }
  const BallSpace ball{-call.curvature, *call.rim};
  const OpId op = ball_op_named(call.name);
  const bool squared = call.name == "squared_dist";
  if (result.type == ElementType::f32) return launch(op, in, out, BallDistCall{ball, squared});
  launch(OpId::ball_grad, in, out, BallGradCall{ball, op, squared, 0});
}

void geometry_backward(const GeometryCall& call, const KernelOperand& arriving,
                       std::span<const std::optional<KernelOperand>> gradients) {
  std::vector<KernelOperand> in = operands_with_rows(call, arriving.rows);
  in.push_back(arriving);
  if (call.name == "dist_matrix") return dist_matrix_backward(call, std::move(in), gradients);
  std::vector<KernelOperand> out;
  std::int64_t wanted = 0;
  for (std::size_t k = 0; const std::optional<KernelOperand>& gradient : gradients) {
    wanted |= std::int64_t{gradient.has_value()} << k++;
    if (gradient) out.push_back(*gradient);
  }
  if (wanted == 0) return;
  if (!call.rim) {
    return launch(OpId::lorentz_rows_grad, in, out,
                  LorentzRowsGradCall{-call.curvature, lorentz_op_named(call.name), wanted});
  }
  const BallSpace ball{-call.curvature, *call.rim};
  launch(OpId::ball_grad, in, out,
         BallGradCall{ball, ball_op_named(call.name), call.name == "squared_dist", wanted});
}

double sum_of_products(const KernelOperand& a, const KernelOperand& b, double* rows) {
  return a.type == ElementType::f64 ? sum_of_typed_products<double>(a, b, rows)
                                    : sum_of_typed_products<float>(a, b, rows);
}

}  // namespace spiraltorch::detail
