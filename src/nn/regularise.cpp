#include "spiraltorch/nn/regularise.hpp"

#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "nn/epilogue.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "ops/norm.hpp"
#include "ops/random.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {

Dropout::Dropout(double p) : p_(p) { check_dropout("Dropout", "p", p); }

Tensor Dropout::forward(const Tensor& input) {
  check_not_moved_from();
  if (!is_dropping(*this) || input.size() == 0) return input;
  const PhiloxState first = reserve_random_words(static_cast<std::uint64_t>(input.size()));
  return detail::in_space_of(detail::dropout(input, p_, first), input);
}

std::string Dropout::repr() const { return text("Dropout(", p_, ")"); }

LayerNorm::LayerNorm(std::int64_t dim, double eps, std::string name, LayerNormOptions options)
    : dim_(dim), eps_(eps), name_(std::move(name)) {
  check_size("LayerNorm", "dim", dim);
  check_positive("LayerNorm", "eps", eps);
  if (!options.affine) return;
  weight_.emplace(constant_weight(1, dim, 1.0));
  register_parameter(name_ + "::weight", *weight_);
  if (!options.bias) return;
  bias_.emplace(constant_weight(1, dim, 0.0));
  register_parameter(name_ + "::bias", *bias_);
}

Tensor LayerNorm::forward(const Tensor& input) {
  if (input.ndim() != 2) return forward_by_rows(*this, {"LayerNorm", input, dim_});
  check_columns("LayerNorm", input, dim_);
  return ops::layer_norm(input, weight_ ? &*weight_ : nullptr, bias_ ? &*bias_ : nullptr, eps_);
}

std::vector<Parameter*> LayerNorm::kept_parameters() {
  if (!weight_) return {};
  if (!bias_) return {&*weight_};
  return {&*weight_, &*bias_};
}

std::string LayerNorm::repr() const {
  return text("LayerNorm(", dim_, eps_ == 1e-5 ? "" : text(", eps=", eps_), ", name='", name_, "'",
              bias_     ? ")"
              : weight_ ? ", bias=False)"
                        : ", affine=False)");
}

RMSNorm::RMSNorm(std::int64_t dim, std::optional<double> eps, std::string name,
                 RMSNormOptions options)
    : dim_(dim), eps_(eps), name_(std::move(name)) {
  check_size("RMSNorm", "dim", dim);
  check_positive("RMSNorm", "eps", eps.value_or(1.0));
  if (options.affine) {
    weight_ = register_parameter(name_ + "::weight", Parameter(constant_weight(1, dim, 1.0)));
  }
}

Tensor RMSNorm::forward(const Tensor& input) {
  if (input.ndim() != 2) return forward_by_rows(*this, {"RMSNorm", input, dim_});
  check_columns("RMSNorm", input, dim_);

  // √(mean(x²) + ε) as the norm of two numbers, so that no square overflows.
  const double root_of_eps = std::sqrt(eps_.value_or(std::numeric_limits<float>::epsilon()));
  const Tensor rms = input.norm(Axis::cols).scale(1.0 / std::sqrt(static_cast<double>(dim_)));
  const Tensor least = Tensor::full(input.rows(), 1, root_of_eps, {.device = input.device()});
  const Tensor normalised = input / Tensor::cat_cols({rms, least}).norm(Axis::cols);
  return weight_ ? normalised * *weight_ : normalised;
}

std::vector<Parameter*> RMSNorm::kept_parameters() {
  if (!weight_) return {};
  return {&*weight_};
}

std::string RMSNorm::repr() const {
  return text("RMSNorm(", dim_, eps_ ? text(", eps=", *eps_) : "", ", name='", name_, "'",
              weight_ ? ")" : ", affine=False)");
}

}  // namespace spiraltorch::nn
