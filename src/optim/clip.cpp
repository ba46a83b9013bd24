#include "spiraltorch/optim/clip.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <map>
#include <vector>

#include "base/checks.hpp"
#include "optim/checks.hpp"
#include "optim/gradient.hpp"
#include "optim/gradient_norms.hpp"
#include "optim/hyperboloid.hpp"
#include "runtime/calls/optim.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "tensor/leaf_gradients.hpp"
#include "tensor/listed_rows.hpp"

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
  return term_at(flat ? gradient.values : detail::listed_rows(p, gradient.rows), p.manifold(),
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

// Whether a GPU's sparse gradient has no handle but the stored one and this.
bool is_unshared(const std::shared_ptr<const detail::RowGradient>& rows) {
  return !rows->values.device().is_cpu() && rows.use_count() == 2 &&
         detail::is_exclusive(rows->values);
}

// Scales each device's gradients in one launch. Another thread may have taken a handle since they
// were found unshared.
void scale_in_place(const std::map<std::uintptr_t, nn::Parameter*>& parameters, double factor) {
  const detail::GradientLock lock;
  std::map<std::pair<DeviceType, int>, std::vector<KernelOperand>> by_device;
  const auto add = [&](const Tensor& x) {
    if (x.size() > 0)
      by_device[{x.device().type, x.device().index}].push_back(detail::operand_of(x));
  };
  for (const auto& [identity, p] : parameters) {
    if (const auto rows = detail::row_gradient(*p)) {
      if (rows->empty()) continue;
      is_unshared(rows) ? add(rows->values)
                        : detail::set_row_gradient(*p, {rows->rows, rows->values.scale(factor)});
    } else if (const auto gradient = gradient_of(*p)) {
      is_unshared(*gradient) ? add(*gradient) : p->set_grad(gradient->scale(factor));
    }
  }
  for (const auto& [device, gradients] : by_device) {
    launch(OpId::list_scale, {.in = {}, .out = gradients, .scalars = {&factor, 1}, .ints = {}});
  }
}

}  // namespace

bool are_on_gpu(std::span<const nn::Parameter> parameters) {
  const auto is_on_host = [](const nn::Parameter& p) { return p.device().is_cpu(); };
  return !parameters.empty() && std::ranges::none_of(parameters, is_on_host);
}

GradientNorms::GradientNorms(detail::Readout& readout, std::span<const nn::Parameter> parameters,
                             bool for_tapes) {
  const NoGrad guard;
  for (const nn::Parameter& p : parameters) {
    auto& request = requests_.emplace_back();
    const bool with_sizes = for_tapes;
    if (const auto rows = detail::row_gradient(p)) {
      if (rows->empty()) continue;
      request.emplace(readout, p.manifold(), p, rows->values, &rows->rows, with_sizes);
    } else if (const auto gradient = gradient_of(p)) {
      check_same_device("gradient_norm", {&p, &*gradient});
      request.emplace(readout, p.manifold(), p, *gradient, nullptr, with_sizes);
    }
  }
}

std::optional<double> GradientNorms::norm(const detail::Readout& readout) const {
  constexpr double kLeastNorm = 1e8 * detail::kLeastSummed;  // the lost squares do not matter
  double squares = 0.0;
  bool is_zero = true;
  for (const auto& request : requests_) {
    if (!request) continue;
    const auto sums = request->result(readout);
    if (!sums) return {};
    squares += sums->squared_length;
    is_zero = is_zero && sums->entries == 0;
  }
  const double norm = std::sqrt(squares);
  return is_zero || norm >= kLeastNorm ? std::optional(norm) : std::nullopt;
}

std::vector<std::optional<detail::RowSums>> GradientNorms::sums(
    const detail::Readout& readout) const {
  std::vector<std::optional<detail::RowSums>> out;
  out.reserve(requests_.size());
  for (const auto& request : requests_) {
    out.push_back(request ? request->result(readout) : std::nullopt);
  }
  return out;
}

double exact_gradient_norm(std::span<const nn::Parameter> parameters) {
  return gradient_norm(parameters, {}).norm;
}

double gradient_norm(List<nn::Parameter> parameters) {
  if (are_on_gpu(parameters)) {
    detail::Readout readout;
    const GradientNorms norms(readout, parameters, false);
    readout.read();
    if (const auto norm = norms.norm(readout)) return *norm;
  }
  return exact_gradient_norm(parameters);
}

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

void scale_gradients(std::span<nn::Parameter> parameters, double factor) {
  const NoGrad guard;

  // Copies come first, so that a lack of memory changes nothing.
  std::map<std::uintptr_t, nn::Parameter*> unshared;  // each once, however often it is listed
  std::vector<std::pair<nn::Parameter*, Tensor>> scaled;
  std::vector<std::pair<nn::Parameter*, detail::RowGradient>> scaled_rows;
  for (nn::Parameter& p : parameters) {
    if (const auto rows = detail::row_gradient(p)) {
      if (rows->empty()) continue;
      if (is_unshared(rows)) {
        unshared.emplace(p.identity(), &p);
      } else {
        scaled_rows.emplace_back(&p, detail::RowGradient{rows->rows, rows->values.scale(factor)});
      }
    } else if (const auto gradient = gradient_of(p)) {
      if (is_unshared(*gradient)) {
        unshared.emplace(p.identity(), &p);
      } else {
        scaled.emplace_back(&p, gradient->scale(factor));
      }
    }
  }

  const NoInterrupt whole;
  scale_in_place(unshared, factor);
  for (auto& [p, gradient] : scaled) p->set_grad(gradient);
  for (auto& [p, gradient] : scaled_rows) detail::set_row_gradient(*p, std::move(gradient));
}

double clip_grad_norm_(List<nn::Parameter> parameters, double max_norm) {
  constexpr std::string_view kName = "clip_grad_norm_";
  check_setting(kName, "max_norm", max_norm, max_norm > 0.0, "> 0");
  const double norm = gradient_norm(parameters);
  check_finite(kName, "norm of the gradients", norm);
  if (norm > max_norm) {
    std::vector<nn::Parameter> handles(parameters.begin(), parameters.end());
    scale_gradients(handles, max_norm / norm);
  }
  return norm;
}

}  // namespace spiraltorch::optim
