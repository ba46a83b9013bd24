#include <optional>
#include <spiraltorch/nn/entailment_cones.hpp>
#include <spiraltorch/nn/hyperbolic_loss.hpp>
#include <spiraltorch/nn/loss.hpp>
#include <string>
#include <utility>
#include <vector>

#include "arrays.hpp"
#include "dimensions.hpp"
#include "nn.hpp"
#include "objects.hpp"
#include "sequences.hpp"
#include "train_rows.hpp"

using st::nn::Loss;

namespace {

std::pair<st::Tensor, st::Tensor> loss_operands(nb::handle prediction, nb::handle target) {
  auto x = try_tensor_like(prediction);
  if (!x) fail_type("Loss", prediction, "a Tensor or an array");
  auto y = tensor_in(target) != nullptr || is_array_like(target) ? try_tensor_like(target)
                                                                 : try_operand(target, *x);
  if (!y) fail_type("Loss", target, "a Tensor or an array");
  return {*std::move(x), *std::move(y)};
}

st::Tensor value_of_loss(const Loss& loss, GivenTensor prediction, GivenOperand target) {
  const auto [x, y] = loss_operands(prediction, target);
  const Unlock unlock;
  st::Tensor out = loss.forward(x, y);
  if (loss.reduction() != st::nn::LossReduction::none) return with_ndim(std::move(out), 0);

  // For two matrices, C++ gives the rows' cross entropies as a column.
  const bool is_column = typeid(loss) == typeid(st::nn::CrossEntropy) && x.ndim() == 2 &&
                         out.ndim() == 2 && out.cols() == 1;
  return is_column ? with_ndim(std::move(out), 1) : out;
}

st::Tensor gradient_of_loss(const Loss& loss, GivenTensor prediction, GivenOperand target) {
  const auto [x, y] = loss_operands(prediction, target);
  const Unlock unlock;
  return loss.backward(x, y);
}

std::pair<st::Tensor, st::Tensor> weighted_loss(const Loss& loss, GivenTensor prediction,
                                                GivenOperand target, GivenTensor weight) {
  const auto [x, y] = loss_operands(prediction, target);
  const st::Tensor weights = samples_in("Loss", weight);
  const Unlock unlock;
  const auto result = loss.weighted(x, y, weights);
  return {with_ndim(result.value, 0), result.gradient};
}

st::nn::LossReduction reduction_named(const std::string& name) {
  if (name == "mean") return st::nn::LossReduction::mean;
  if (name == "sum") return st::nn::LossReduction::sum;
  if (name == "none") return st::nn::LossReduction::none;
  st::fail(st::Errc::invalid_value, "Loss",
           st::text("reduction: got '", name, "', expected 'mean', 'sum' or 'none'"));
}

// Binds a loss whose only option is its reduction.
template <class Kind>
void bind_reduced_loss(nb::module_& m, const char* name, const char* doc) {
  nb::class_<Kind, Loss>(m, name, nb::is_final(), doc)
      .def(
          "__init__",
          [](Kind* self, const std::string& reduction) {
            new (self) Kind(reduction_named(reduction));
          },
          nb::kw_only(), "reduction"_a = "mean",
          "The `reduction` 'sum' adds the elements' losses, and 'none' returns them all.");
}

}  // namespace

void bind_nn_losses(nb::module_& m) {
  nb::class_<Loss>(m, "Loss", "A differentiable number that is to be made small.")
      .def("forward", value_of_loss, "prediction"_a, "target"_a,
           "The loss, a tensor without dimensions. With the reduction 'none', it has the "
           "target's shape: a loss for each class number, or for each element.")
      .def("__call__", value_of_loss, "prediction"_a, "target"_a)
      .def("backward", gradient_of_loss, "prediction"_a, "target"_a,
           "The derivative by the prediction.")
      .def("weighted", weighted_loss, "prediction"_a, "target"_a, "weight"_a,
           "The loss where row i counts weight i, and its derivative by the prediction.")
      .def("__repr__", &Loss::repr);
  m.def("doubtful", st::nn::doubtful, "module"_a, "loss"_a,
        "A reason why a module and a loss will hardly train together; empty if there is none.");
  bind_reduced_loss<st::nn::MeanSquaredError>(m, "MeanSquaredError",
                                              "Mean of (prediction - target)².");
  nb::class_<st::nn::CrossEntropy, Loss>(
      m, "CrossEntropy", nb::is_final(),
      "The cross entropy of logits (…, C) and class numbers (…), or probabilities (…, C). The "
      "class ignore_index is left out.\n\n"
      "`class_weights`, or PyTorch's `weight`, has a weight for each class. A Series such as\n"
      "`1 / y.value_counts()`, is read by label if its labels are the class numbers, and\n"
      "otherwise by position.\n\n"
      "The `reduction` 'sum' adds the rows' losses, and 'none' returns one for each row.")
      .def(
          "__init__",
          [](st::nn::CrossEntropy* self, const std::optional<ByLabel<double>>& class_weights,
             double label_smoothing, std::optional<std::int64_t> ignore_index,
             const std::string& reduction, const std::optional<ByLabel<double>>& weight) {
            st::require(!class_weights || !weight, st::Errc::invalid_value, "CrossEntropy",
                        "weight: got class_weights as well, expected one of them");
            const auto& given = weight ? weight : class_weights;
            auto weights =
                given ? given->values("CrossEntropy", "class_weights", Labels::numbers_or_ascending)
                      : std::vector<double>();
            new (self) st::nn::CrossEntropy(std::move(weights), label_smoothing, ignore_index,
                                            reduction_named(reduction));
          },
          "class_weights"_a = nb::none(), "label_smoothing"_a = 0.0, "ignore_index"_a = nb::none(),
          nb::kw_only(), "reduction"_a = "mean", "weight"_a = nb::none());
  bind_reduced_loss<st::nn::MeanAbsoluteError>(m, "MeanAbsoluteError",
                                               "Mean of |prediction - target|.");
  nb::class_<st::nn::Huber, Loss>(m, "Huber", nb::is_final(),
                                  "Half the square up to delta, then a line: outliers pull less.")
      .def(nb::init<double>(), "delta"_a = 1.0);
  bind_reduced_loss<st::nn::BinaryCrossEntropy>(
      m, "BinaryCrossEntropy",
      "Of sigmoid(prediction) and labels in [0, 1]: the prediction is a logit.");
  nb::class_<st::nn::HyperbolicCrossEntropy, Loss>(
      m, "HyperbolicCrossEntropy", nb::is_final(),
      "Logistic cross-entropy of signed hyperbolic lengths and labels in [0, 1].")
      .def(nb::init<double, double>(), "curvature"_a = -1.0, "epsilon"_a = 1e-5);
  nb::class_<st::nn::PoincareDistanceLoss, Loss>(m, "PoincareDistanceLoss", nb::is_final(),
                                                 "Mean squared distance of rows in the ball.")
      .def(nb::init<double, double>(), "curvature"_a = -1.0, "rim"_a = st::kBallMax);
  nb::class_<st::nn::FermiDiracLoss, Loss>(
      m, "FermiDiracLoss", nb::is_final(),
      "Cross-entropy of fermi_dirac(distance) and edge labels.")
      .def(nb::init<double, double>(), "radius"_a = 2.0, "temperature"_a = 1.0);
  m.def(
      "fermi_dirac",
      [](const st::Tensor& distance, double radius, double temperature) {
        return st::nn::fermi_dirac(distance, radius, temperature);
      },
      "distance"_a, "radius"_a = 2.0, "temperature"_a = 1.0, Unlocked(),
      "1/(1 + exp((distance - radius)/temperature)).");
}
