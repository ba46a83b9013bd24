#include "spiraltorch/ops/custom.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/recording.hpp"

namespace spiraltorch::autograd {
namespace {

using CheckedFunction = std::function<Tensor(const std::vector<Tensor>&)>;

// What the gradient of an input must look like.
struct InputLayout {
  Shape shape;
  DeviceId device;
};

Gradients checked_gradients(const std::string& name, Gradients gradients,
                            const std::vector<InputLayout>& inputs,
                            const std::vector<bool>& needed) {
  if (gradients.size() != inputs.size()) {
    fail(Errc::length_mismatch, name,
         text("backward returned ", gradients.size(), " gradients for ", inputs.size(),
              " inputs: return one for each"));
  }
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    std::optional<Tensor>& gradient = gradients[i];
    if (!gradient || !needed[i]) continue;
    const std::string what = text("gradient that backward returned for tensor input ", i);
    check_same_shape(name, what, gradient->shape(), inputs[i].shape);
    if (gradient->device() != inputs[i].device) {
      fail(Errc::device, name,
           text(what, ": got device ", to_text(gradient->device()), ", expected ",
                to_text(inputs[i].device)));
    }
    gradient = gradient->detach();
  }
  return gradients;
}

// Row k holds the derivatives of element k of `output` by the elements of `leaf`.
std::vector<std::vector<float>> recorded_jacobian(const Tensor& leaf, const Tensor& output) {
  std::vector<std::vector<float>> rows;
  for (std::int64_t k = 0; k < output.size(); ++k) {
    check_interrupt();
    Tensor unit(output.rows(), output.cols(), {.device = output.device()});
    unit.set(k / output.cols(), k % output.cols(), 1.0);
    const std::optional<Tensor> gradient = gradient_by(leaf, output, unit);
    rows.push_back(gradient ? gradient->data()
                            : std::vector<float>(static_cast<std::size_t>(leaf.size())));
  }
  return rows;
}

// Describes the first entry of the Jacobian by input `which` that disagrees, if one does.
std::optional<std::string> find_mismatch(const CheckedFunction& function,
                                         std::vector<Tensor> inputs, std::size_t which,
                                         const Tensor& output, const GradcheckOptions& options) {
  const Tensor leaf = inputs[which];
  const auto jacobian = recorded_jacobian(leaf, output);
  const NoGrad guard;
  for (std::int64_t e = 0; e < leaf.size(); ++e) {
    check_interrupt();
    const Shape at{e / leaf.cols(), e % leaf.cols()};
    const auto evaluate = [&](float value) {
      inputs[which] = leaf.clone();
      inputs[which].set(at.rows, at.cols, value);
      const Tensor result = function(inputs);
      check_same_shape("gradcheck", "result at a nearby input", result.shape(), output.shape());
      return result.data();
    };

    // The step is the difference of the rounded ends, which the function really saw.
    const double x = leaf.at(at.rows, at.cols);
    const auto low = static_cast<float>(x - options.eps * std::max(1.0, std::abs(x)));
    const auto high = static_cast<float>(x + options.eps * std::max(1.0, std::abs(x)));
    const double step = double{high} - low;
    const std::vector<float> before = evaluate(low);
    const std::vector<float> after = evaluate(high);

    for (std::size_t k = 0; k < jacobian.size(); ++k) {
      const double numerical = (double{after[k]} - before[k]) / step;
      const double recorded = jacobian[k][static_cast<std::size_t>(e)];
      const double rounding = 0x1p-23 * (std::abs(double{after[k]}) + std::abs(before[k])) / step;
      const double allowed = options.atol + options.rtol * std::abs(numerical) + rounding;
      if (std::isfinite(numerical) && std::abs(recorded - numerical) <= allowed) continue;
      const auto flat = static_cast<std::int64_t>(k);
      return text("derivative of output ",
                  to_text(Shape{flat / output.cols(), flat % output.cols()}), " by element ",
                  to_text(at), " of tensor input ", which, ": got ", recorded,
                  " from backward, expected ", numerical, " from finite differences");
    }
  }
  return {};
}

}  // namespace

Tensor Function::operator()(const std::vector<Tensor>& inputs) const {
  require(forward && backward, Errc::invalid_value, name, "forward and backward are required");
  std::vector<Tensor> saved;
  Tensor result;
  {
    const NoGrad guard;
    result = forward(inputs, saved);
    require(result.defined(), Errc::empty_input, name, "forward returned a tensor without a shape");
    // The result gets a handle of its own, and memory of its own if it is an input or a parameter.
    const bool is_input = std::ranges::any_of(
        inputs, [&result](const Tensor& x) { return x.buffer() == result.buffer(); });
    result = is_input || result.requires_grad() ? result.clone() : result.detach();
  }

  std::vector<InputLayout> layouts;
  layouts.reserve(inputs.size());
  for (const Tensor& x : inputs) layouts.push_back({x.shape(), x.device()});
  return record(
      std::move(result), "custom function", inputs, saved,
      [own = name, given = backward, layouts](const BackwardContext& c) {
        return checked_gradients(own, given({c.gradient, c.saved, c.needed}), layouts, c.needed);
      });
}

bool gradcheck(const CheckedFunction& function, const std::vector<Tensor>& inputs,
               const GradcheckOptions& options) {
  check_positive("gradcheck", "eps", options.eps);
  check_range("gradcheck", "atol", options.atol, 0.0, HUGE_VAL);
  check_range("gradcheck", "rtol", options.rtol, 0.0, HUGE_VAL);
  require(std::ranges::any_of(inputs, &Tensor::requires_grad), Errc::invalid_value, "gradcheck",
          "no input requires a gradient: call requires_grad_() on those to check");

  std::vector<Tensor> leaves;
  for (const Tensor& x : inputs) {
    leaves.push_back(x.detach().clone());
    leaves.back().requires_grad_(x.requires_grad());
  }
  const Recording recording;
  const Tensor output = function(leaves);

  for (std::size_t i = 0; i < leaves.size(); ++i) {
    if (!leaves[i].requires_grad()) continue;
    const auto mismatch = find_mismatch(function, leaves, i, output, options);
    if (mismatch && options.raise_exception) fail(Errc::invalid_value, "gradcheck", *mismatch);
    if (mismatch) return false;
  }
  return true;
}

}  // namespace spiraltorch::autograd
