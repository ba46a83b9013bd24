#include "spiraltorch/ops/custom.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "base/non_copyable.hpp"
#include "base/subnormals.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/joint_backward.hpp"
#include "spiraltorch/tensor/recording.hpp"
#include "tensor/operand_devices.hpp"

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
    gradient = gradient->detach();
    if (gradient->device() != inputs[i].device) {
      gradient = spiraltorch::detail::brought_to(name, inputs[i].device, *gradient);
    }
  }
  return gradients;
}

// Detaches a result, and copies it if it is an input or a parameter.
Tensor own_result(const std::string& name, const Tensor& result,
                  const std::vector<Tensor>& inputs) {
  require(result.defined(), Errc::empty_input, name, "forward returned a tensor without a shape");
  const bool is_input = std::ranges::any_of(
      inputs, [&result](const Tensor& x) { return x.buffer() == result.buffer(); });
  return is_input || result.requires_grad() ? result.detach().clone() : result.detach();
}

std::vector<InputLayout> layouts_of(const std::vector<Tensor>& tensors) {
  std::vector<InputLayout> out;
  out.reserve(tensors.size());
  for (const Tensor& x : tensors) out.push_back({x.shape(), x.device()});
  return out;
}

bool depends_on(const Tensor& output, const Tensor& leaf) {
  const Tensor ones = Tensor::ones(output.rows(), output.cols(), {.device = output.device()});
  return gradient_by(leaf, output, ones).has_value();
}

// Temporarily gives a tensor and all its handles other values, without writing to its memory.
class Substitution : NonCopyable {
 public:
  Substitution(Tensor tensor, const Tensor& values)
      : tensor_(std::move(tensor)),
        own_(std::exchange(tensor_.impl()->storage, values.impl()->storage)) {}
  ~Substitution() { tensor_.impl()->storage = own_; }

 private:
  Tensor tensor_;
  std::shared_ptr<detail::Storage> own_;
};

// Returns the Jacobian from autograd. Row k holds the derivatives of element k of `output` with
// respect to the elements of a leaf and of the tensor that it was copied from.
std::vector<std::vector<float>> recorded_jacobian(const Tensor& leaf,
                                                  const std::optional<Tensor>& original,
                                                  const Tensor& output) {
  std::vector<std::vector<float>> rows;
  for (std::int64_t k = 0; k < output.size(); ++k) {
    check_interrupt();
    Tensor unit(output.rows(), output.cols(), {.device = output.device()});
    unit.set(k / output.cols(), k % output.cols(), 1.0);
    const Tensor zeros = ops::zeros(leaf.sizes(), {.device = leaf.device()});
    Tensor sum = gradient_by(leaf, output, unit).value_or(zeros);
    if (original) sum = sum + gradient_by(*original, output, unit).value_or(zeros);
    rows.push_back(sum.data());
  }
  return rows;
}

// Describes the first mismatch, if any, in the Jacobian with respect to input `which`. That input
// is a copy of `given`. Both are perturbed, since the function may read `given` directly.
std::optional<std::string> find_mismatch(const CheckedFunction& function,
                                         std::vector<Tensor> inputs, std::size_t which,
                                         const std::optional<Tensor>& given, const Tensor& output,
                                         const GradcheckOptions& options) {
  const Tensor leaf = inputs[which];
  const auto jacobian = recorded_jacobian(leaf, given, output);
  const NoGrad guard;
  for (std::int64_t e = 0; e < leaf.size(); ++e) {
    check_interrupt();
    const Shape at{e / leaf.cols(), e % leaf.cols()};
    const auto evaluate = [&](float value) {
      inputs[which] = leaf.clone();
      detail::folded(inputs[which]).set(at.rows, at.cols, value);
      std::optional<Substitution> substitution;
      if (given) substitution.emplace(*given, inputs[which]);
      const Tensor result = function(inputs);
      check_same_shape("gradcheck", "result at a nearby input", result.shape(), output.shape());
      return result.data();
    };

    // The step size is the difference of the rounded end points that the function actually
    // received.
    const double x = detail::folded(leaf).at(at.rows, at.cols);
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

// Whether the function's result changes with the values of a tensor that is not among its inputs.
bool reads(const CheckedFunction& function, const std::vector<Tensor>& inputs, const Tensor& x) {
  const NoGrad guard;
  const std::vector<float> before = function(inputs).data();
  const Substitution nearby(x, x.detach() * 0.999 + 1e-4);
  return function(inputs).data() != before;
}

}  // namespace

Tensor Function::operator()(const std::vector<Tensor>& inputs) const {
  require(forward && backward, Errc::invalid_value, name, "forward and backward are required");
  std::vector<Tensor> saved;
  Tensor result;
  {
    const NoGrad guard;
    result = own_result(name, forward(inputs, saved), inputs);
  }
  return record(
      std::move(result), "custom function", inputs, saved,
      [own = name, given = backward, layouts = layouts_of(inputs)](const BackwardContext& c) {
        const CallbackScope callback;
        return checked_gradients(own, given({c.gradient, c.saved, c.needed}), layouts, c.needed);
      });
}

std::vector<Tensor> MultiFunction::operator()(const std::vector<Tensor>& inputs) const {
  require(forward && backward, Errc::invalid_value, name, "forward and backward are required");
  std::vector<Tensor> saved;
  std::vector<Tensor> results;
  {
    const NoGrad guard;
    std::vector<Tensor> taken = inputs;  // two results must not share memory either
    for (const Tensor& result : forward(inputs, saved)) {
      results.push_back(own_result(name, result, taken));
      taken.push_back(result);
    }
  }

  const auto joint = [own = name, given = backward, of_inputs = layouts_of(inputs),
                      of_results = layouts_of(results)](const Gradients& found, const auto& kept,
                                                        const std::vector<bool>& needed) {
    std::vector<Tensor> gradients;
    for (const auto& [shape, device] : of_results) {
      const std::optional<Tensor>& one = found[gradients.size()];
      gradients.push_back(one ? *one : Tensor(shape.rows, shape.cols, {.device = device}));
    }
    const CallbackScope callback;
    return checked_gradients(own, given(gradients, kept), of_inputs, needed);
  };
  detail::record_results(results, "custom function", inputs, saved, {joint, owner});
  return results;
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
    const auto check = [&](const std::optional<Tensor>& given) {
      return find_mismatch(function, leaves, i, given, output, options);
    };

    // A function may read the input itself, or a constant that was computed from it earlier.
    const bool uses_copy = depends_on(output, leaves[i]);
    const bool uses_input = !uses_copy || depends_on(output, inputs[i]);
    auto mismatch = check(uses_input ? std::optional(inputs[i]) : std::nullopt);
    if (mismatch && uses_copy && uses_input && !reads(function, leaves, inputs[i])) {
      mismatch = check(std::nullopt);
    }
    if (mismatch && options.raise_exception) fail(Errc::invalid_value, "gradcheck", *mismatch);
    if (mismatch) return false;
  }
  return true;
}

}  // namespace spiraltorch::autograd
