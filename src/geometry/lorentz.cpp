#include "spiraltorch/geometry/lorentz.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "geometry/gradient.hpp"
#include "geometry/layers.hpp"
#include "geometry/operands.hpp"
#include "ops/launch.hpp"
#include "ops/temporary.hpp"
#include "runtime/calls/ball_sums.hpp"
#include "runtime/calls/lorentz.hpp"
#include "runtime/lorentz_op.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch {
namespace {

using detail::operand_of;
using geometry::Operands;
using geometry::repeated;
using Gradients = std::vector<std::optional<Tensor>>;

Gradients gradients_of(const LorentzInfo& info, double kappa, const std::vector<Tensor>& operands,
                       const Tensor& g, const std::vector<bool>& needed) {
  return geometry::row_gradients(operands, g, needed, OpId::lorentz_rows_grad,
                                 LorentzRowsGradCall{kappa, info.op, 0});
}

Tensor run_rows(LorentzOp op, double kappa, const geometry::PointRows& given) {
  const std::vector<Tensor>& operands = given.matrices;
  const std::int64_t rows = given.shape.rows;
  const LorentzInfo& info = lorentz_info(op);
  const std::int64_t space = lorentz_space(info, operands[0].cols());
  if (space < 1) {
    fail(Errc::shape_mismatch, info.name,
         text("columns: got ", operands[0].cols(), ", expected time and at least one of space"));
  }
  Tensor out = Tensor::empty(rows, lorentz_result_cols(info, space), operands[0].device());
  std::vector<KernelOperand> in;
  in.reserve(operands.size());
  for (const Tensor& x : operands) in.push_back(repeated(x, rows));
  const KernelOperand result = operand_of(out);
  launch(OpId::lorentz_rows, in, {&result, 1}, LorentzRowsCall{kappa, op});
  if (info.result == LorentzResult::point || op == LorentzOp::to_poincare) {
    out = detail::computed_in(std::move(out), {op != LorentzOp::to_poincare, -kappa});
  }
  const auto backward = [&info, kappa](const BackwardContext& c) {
    return gradients_of(info, kappa, c.saved, c.gradient, c.needed);
  };
  return given.unfolded(record(std::move(out), info.name, operands, operands, backward));
}

Tensor run(LorentzOp op, double kappa, Operands operands) {
  return run_rows(op, kappa, {lorentz_info(op).name, operands});
}

// By y, of the distances of all pairs. The CPU's kernel sums over the rows of x. For small sets, a
// GPU's gives the terms of that sum, for a block of rows at a time.
Tensor gradient_by_second(const Tensor& x, const Tensor& y, const Tensor& g, double kappa) {
  const auto run_kernel = [&](const Tensor& rows, const Tensor& arriving, Shape shape) {
    return ops::run_new(OpId::lorentz_dist_matrix, shape, y.device(),
                        {operand_of(rows), operand_of(y), operand_of(arriving)}, {kappa});
  };
  if (g.size() == 0) {
    return ops::zeros(y.shape(), y.device());
  }
  if (y.device().is_cpu()) {
    return run_kernel(x, g, y.shape());
  }

  const auto step = std::max<std::int64_t>(1, ops::most_temporary_numbers(y.device()) / y.size());
  Tensor sum;
  for (std::int64_t first = 0; first < x.rows(); first += step) {
    const auto block = [&](const Tensor& all) {
      return step < x.rows() ? all.slice({first, std::min(first + step, x.rows())}, {}) : all;
    };
    const Tensor rows = block(x);
    const Tensor part = ops::sum(run_kernel(rows, block(g), {rows.rows(), y.size()}), Axis::rows);
    sum = sum.defined() ? ops::add(sum, part) : part;
  }
  return ops::reshape(sum, y.rows(), y.cols());
}

// By x (r,c) and y (s,c) of the distances of all pairs.
Gradients dist_matrix_gradients(const Tensor& x, const Tensor& y, const Tensor& g, double kappa,
                                bool by_x, bool by_y) {
  if (!x.device().is_cpu() && multiplies_pairs(operand_of(x), operand_of(y))) {
    const auto by_second = [kappa](const Tensor& a, const Tensor& b, const KernelOperand& pairs) {
      return std::optional(ops::run_new(OpId::lorentz_dist_matrix, b.shape(), b.device(),
                                        {operand_of(a), operand_of(b), pairs}, {kappa}));
    };
    return {by_x ? by_second(y, x, geometry::transposed(g)) : std::nullopt,
            by_y ? by_second(x, y, operand_of(g)) : std::nullopt};
  }
  return {by_x ? std::optional(gradient_by_second(y, x, ops::transpose(g), kappa)) : std::nullopt,
          by_y ? std::optional(gradient_by_second(x, y, g, kappa)) : std::nullopt};
}

// The first coordinate of such a vector is 0, up to rounding. In a GPU's training step, the check
// adds no wait.
void check_tangent_at_origin(const Tensor& v) {
  constexpr double kTolerance = 1e-3;
  if (v.size() == 0) return;
  const Tensor times = v.slice({}, {0, 1});
  const auto explain = [v, times] {
    const std::vector<float> all = times.data();
    for (std::int64_t i = 0; i < v.rows(); ++i) {
      const double time = std::abs(all[static_cast<std::size_t>(i)]);
      if (!(time > kTolerance &&
            time > kTolerance * v.slice({i, i + 1}, {}).norm(Axis::cols).item()))
        continue;
      fail(Errc::invalid_value, "expmap0",
           text("v, row ", i, ": got the first coordinate ", all[static_cast<std::size_t>(i)],
                ", expected 0, as in every tangent vector at the origin. For features, call "
                "expmap0(lift(x))"));
    }
  };
  if (!spiraltorch::detail::DeferredChecks::defers(times)) return explain();
  spiraltorch::detail::DeferredChecks::add(times, kTolerance, explain);
}

}  // namespace

Lorentz::Lorentz(double curvature) : curvature_(curvature) {
  check_curvature("Lorentz", curvature);
}

double Lorentz::radius() const noexcept { return 1.0 / std::sqrt(-curvature_); }

std::string Lorentz::repr() const { return text("Lorentz(curvature=", curvature_, ")"); }

Tensor Lorentz::project(const Tensor& x) const {
  return run(LorentzOp::project, -curvature_, {&x});
}
Tensor geometry::expmap0_of_tangents(const Lorentz& hyperboloid, const Tensor& v) {
  return run(LorentzOp::expmap0, -hyperboloid.curvature(), {&v});
}
Tensor Lorentz::expmap0(const Tensor& v) const {
  Tensor points = geometry::expmap0_of_tangents(*this, v);
  check_tangent_at_origin(detail::folded(v.detach()));
  return points;
}
Tensor Lorentz::logmap0(const Tensor& y) const {
  return run(LorentzOp::logmap0, -curvature_, {&y});
}
Tensor Lorentz::expmap(const Tensor& x, const Tensor& v) const {
  return run(LorentzOp::expmap, -curvature_, {&x, &v});
}
Tensor Lorentz::logmap(const Tensor& x, const Tensor& y) const {
  return run(LorentzOp::logmap, -curvature_, {&x, &y});
}
Tensor Lorentz::dist(const Tensor& x, const Tensor& y, bool squared) const {
  return run(squared ? LorentzOp::squared_dist : LorentzOp::dist, -curvature_, {&x, &y});
}
Tensor Lorentz::parallel_transport(const Tensor& x, const Tensor& y, const Tensor& v) const {
  return run(LorentzOp::parallel_transport, -curvature_, {&x, &y, &v});
}
Tensor Lorentz::egrad2rgrad(const Tensor& x, const Tensor& g) const {
  return run(LorentzOp::egrad2rgrad, -curvature_, {&x, &g});
}
Tensor Lorentz::conformal_factor(const Tensor& x) const {
  return run(LorentzOp::conformal_factor, -curvature_, {&x});
}
Tensor Lorentz::to_poincare(const Tensor& x) const {
  return run(LorentzOp::to_poincare, -curvature_, {&x});
}
Tensor Lorentz::to_poincare_tangent(const Tensor& x, const Tensor& v) const {
  return run(LorentzOp::to_poincare_tangent, -curvature_, {&x, &v});
}
Tensor Lorentz::from_poincare_tangent(const Tensor& p, const Tensor& w) const {
  return run(LorentzOp::from_poincare_tangent, -curvature_, {&p, &w});
}
Tensor Lorentz::from_poincare(const Tensor& p) const { return ball().to_lorentz(p); }

Tensor Lorentz::lift(const Tensor& t) const {
  const std::array parts{Tensor::zeros(t.rows(), 1, {.device = t.device()}), detail::folded(t)};
  return detail::unfolded(Tensor::cat_cols(parts), t.sizes());
}

Tensor Lorentz::drop(const Tensor& t) const {
  if (t.cols() < 2) {
    fail(Errc::shape_mismatch, "drop",
         text("columns: got ", t.cols(), ", expected time and at least one of space"));
  }
  return detail::unfolded(Tensor(detail::folded(t).slice({}, {.start = 1})), t.sizes());
}

Tensor Lorentz::geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const {
  return run_rows(LorentzOp::geodesic, -curvature_, {"geodesic", {&x, &y}, &t});
}

Tensor Lorentz::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) const {
  const Tensor& other = y ? *y : x;
  detail::check_matrices("dist_matrix", x, other);
  if (const auto gpu = detail::gpu_to_follow("dist_matrix", {&x, &other})) {
    return dist_matrix(x.to(*gpu), other.to(*gpu));
  }
  if (other.cols() != x.cols() || x.cols() < 2) {
    fail(Errc::shape_mismatch, "dist_matrix",
         text("columns: got ", x.cols(), " and ", other.cols(),
              ", expected equal numbers, time and at least one of space"));
  }
  const double kappa = -curvature_;
  Tensor out = ops::run_new(OpId::lorentz_dist_matrix, {x.rows(), other.rows()}, x.device(),
                            {operand_of(x), operand_of(other)}, {kappa});
  const std::vector<Tensor> inputs = y ? std::vector{x, *y} : std::vector{x};
  return record(std::move(out), "dist_matrix", inputs, inputs, [kappa](const BackwardContext& c) {
    const bool same = c.saved.size() == 1;
    const Tensor& b = c.saved[same ? 0 : 1];
    Gradients both =
        dist_matrix_gradients(c.saved[0], b, c.gradient, kappa, c.needed[0], same || c.needed[1]);
    if (same) return Gradients{ops::add(*both[0], *both[1])};
    return both;
  });
}

Tensor Lorentz::mobius_add(const Tensor& x, const Tensor& y) const {
  return from_poincare(ball().mobius_add(to_poincare(x), to_poincare(y)));
}
Tensor Lorentz::mobius_scalar(const Scalars& t, const Tensor& x) const {
  return from_poincare(ball().mobius_scalar(t, to_poincare(x)));
}
Tensor Lorentz::mobius_matvec(const Tensor& m, const Tensor& x) const {
  return from_poincare(ball().mobius_matvec(m, to_poincare(x)));
}
Tensor Lorentz::gyration(const Tensor& a, const Tensor& b, const Tensor& v) const {
  return from_poincare(ball().gyration(to_poincare(a), to_poincare(b), to_poincare(v)));
}
Tensor Lorentz::gyromidpoint(const Tensor& x, const Weights& weights) const {
  return from_poincare(ball().gyromidpoint(to_poincare(x), weights));
}
Tensor Lorentz::frechet_mean(const Tensor& x, const Weights& weights, double tol,
                             std::int64_t max_iter) const {
  return from_poincare(ball().frechet_mean(to_poincare(x), weights, tol, max_iter));
}

}  // namespace spiraltorch
