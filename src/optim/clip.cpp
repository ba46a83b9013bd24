#include "spiraltorch/optim/clip.hpp"

#include <array>
#include <cmath>
#include <cstdint>
#include <map>
#include <vector>

#include "base/checks.hpp"
#include "optim/checks.hpp"
#include "optim/gradient.hpp"
#include "optim/hyperboloid.hpp"
#include "runtime/calls/optim.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/leaf_gradients.hpp"

namespace spiraltorch::optim {
namespace {

// A gradient and, on the ball, its points. Of a gradient in few rows: those.
struct Term {
  Tensor gradient;
  Tensor points;
  Manifold manifold = Euclidean();
  bool watched = false;  // not part of the norm
};

// On the hyperboloid, the Riemannian gradient is carried to the origin and measured there.
Term term_at(const Tensor& points, const Manifold& manifold, const Tensor& gradient) {
  const auto* hyperboloid = std::get_if<Lorentz>(&manifold);
  if (hyperboloid == nullptr) return {gradient, points, manifold};
  return {vectors_at_origin(*hyperboloid, points, hyperboloid->egrad2rgrad(points, gradient)),
          points};
}

Term term_of(const nn::Parameter& p, const Tensor& gradient) {
  return term_at(p, p.manifold(), gradient);
}

Term term_of(const nn::Parameter& p, const detail::RowGradient& gradient) {
  const bool flat = std::holds_alternative<Euclidean>(p.manifold());
  return term_at(flat ? gradient.values : ops::index_select(p, gradient.rows), p.manifold(),
                 gradient.values);
}

// Sums of squares of one device's gradients, side by side in one buffer that the host reads once.
std::vector<double> squares_of(const std::vector<Term>& terms) {
  const auto n = static_cast<std::int64_t>(terms.size());
  const auto buffer =
      Buffer::allocate(terms.front().gradient.device(), terms.size() * sizeof(double));
  const KernelOperand out = operand(*buffer, {1, n}, ElementType::f64);
  for (std::int64_t i = 0; i < n; ++i) {
    const Term& term = terms[static_cast<std::size_t>(i)];
    const std::array in{detail::operand_of(term.gradient), detail::operand_of(term.points)};
    const BallSpace ball{-curvature_of(term.manifold), rim_of(term.manifold)};
    launch(OpId::optim_squares, std::span(in).first(ball.kappa > 0.0 ? 2 : 1), {&out, 1},
           OptimSquaresCall{.ball = ball, .slot = i});
  }
  std::vector<double> sums(terms.size());
  download(*buffer, 0, sums.data(), sums.size() * sizeof(double));
  return sums;
}

// Whether a parameter's dense gradient has no handle but the stored one and this.
bool is_unshared(const Tensor& gradient) {
  const auto& storage = gradient.impl()->storage;
  return gradient.impl().use_count() == 2 && storage.use_count() == 1 &&
         gradient.buffer().use_count() == 1 && storage->writers == 0;
}

// Another thread may have taken a handle since it was found unshared.
void scale_gradient(nn::Parameter& p, double factor) {
  const detail::GradientLock lock;
  const auto gradient = gradient_of(p);
  if (!gradient) {
    return;
  }
  if (!is_unshared(*gradient)) {
    return p.set_grad(gradient->scale(factor));
  }
  const Tensor by = Tensor::full(1, 1, factor, {.requires_grad = false, .device = p.device()});
  const KernelOperand values = detail::operand_of(*gradient);
  const std::array in{values, detail::operand_of(by, gradient->shape())};
  launch(OpId::mul, {.in = in, .out = {&values, 1}, .scalars = {}, .ints = {}});
}

}  // namespace

double gradient_norm(List<nn::Parameter> parameters) { return gradient_norm(parameters, {}).norm; }

WatchedNorm gradient_norm(List<nn::Parameter> parameters, List<Tensor> watched) {
  const NoGrad guard;
  std::map<std::string, std::vector<Term>> by_device;
  for (const Tensor& x : watched)
    by_device[to_text(x.device())].push_back({x, x, Euclidean(), true});
  for (const nn::Parameter& p : parameters) {
    if (const auto rows = detail::row_gradient(p)) {
      if (rows->empty()) continue;
      by_device[to_text(p.device())].push_back(term_of(p, *rows));
    } else if (const auto gradient = gradient_of(p)) {
      check_same_device("gradient_norm", {&p, &*gradient});
      by_device[to_text(p.device())].push_back(term_of(p, *gradient));
    }
  }
  WatchedNorm out;
  for (const auto& [device, terms] : by_device) {
    const auto squares = squares_of(terms);
    for (std::size_t i = 0; i < terms.size(); ++i) {
      if (terms[i].watched) {
        out.squares.push_back(squares[i]);
      } else {
        out.norm += squares[i];
      }
    }
  }
  out.norm = std::sqrt(out.norm);
  return out;
}

double clip_grad_norm_(std::span<nn::Parameter> parameters, double max_norm) {
  constexpr std::string_view kName = "clip_grad_norm_";
  check_setting(kName, "max_norm", max_norm, max_norm > 0.0, "> 0");
  const double norm = gradient_norm(parameters);
  check_finite(kName, "norm of the gradients", norm);
  if (norm <= max_norm) return norm;
  const NoGrad guard;
  const double factor = max_norm / norm;

  // Copies come first, so that a lack of memory changes nothing.
  std::map<std::uintptr_t, nn::Parameter*> unshared;  // each once, however often it is listed
  std::vector<std::pair<nn::Parameter*, Tensor>> scaled;
  std::vector<std::pair<nn::Parameter*, detail::RowGradient>> scaled_rows;
  for (nn::Parameter& p : parameters) {
    if (const auto rows = detail::row_gradient(p)) {
      if (rows->empty()) continue;
      scaled_rows.emplace_back(&p, detail::RowGradient{rows->rows, rows->values.scale(factor)});
    } else if (const auto gradient = gradient_of(p)) {
      if (is_unshared(*gradient)) {
        unshared.emplace(p.identity(), &p);
      } else {
        scaled.emplace_back(&p, gradient->scale(factor));
      }
    }
  }

  const NoInterrupt whole;
  for (const auto& [identity, p] : unshared) scale_gradient(*p, factor);
  for (auto& [p, gradient] : scaled) p->set_grad(gradient);
  for (auto& [p, gradient] : scaled_rows) detail::set_row_gradient(*p, std::move(gradient));
  return norm;
}

double clip_grad_norm_(const std::vector<nn::Parameter>& parameters, double max_norm) {
  std::vector<nn::Parameter> handles = parameters;
  return clip_grad_norm_(std::span(handles), max_norm);
}

}  // namespace spiraltorch::optim
