#include <optional>
#include <spiraltorch/nn/hyperbolic_loss.hpp>
#include <spiraltorch/nn/loss.hpp>
#include <string>
#include <utility>
#include <vector>

#include "nn.hpp"
#include "sample_losses.hpp"
#include "sequences.hpp"
#include "train_rows.hpp"

using st::nn::Loss;

namespace {

// Of a prediction and a target, where an array of one axis has a number for each row.
template <st::Tensor (Loss::*function)(const st::Tensor&, const st::Tensor&) const>
st::Tensor of_samples(const Loss& loss, GivenTensor prediction, GivenTensor target) {
  const st::Tensor x = samples_in("Loss", prediction);
  const st::Tensor y = samples_in("Loss", target);
  const Unlock unlock;
  return (loss.*function)(x, y);
}

st::Tensor value_of_loss(const Loss& loss, GivenTensor prediction, GivenTensor target) {
  st::Tensor out = of_samples<&Loss::forward>(loss, prediction, target);
  if (loss.reduction() == st::nn::LossReduction::none) {
    mark_sample_losses(out, is_one_dimensional(target) ? Pairing::always : Pairing::in_products);
  }
  return out;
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
           "The loss, which is (1, 1) unless the reduction is 'none'. If that gives a column, "
           "`losses * weights` pairs it with a one-dimensional array of weights.")
      .def("__call__", value_of_loss, "prediction"_a, "target"_a)
      .def("backward", of_samples<&Loss::backward>, "prediction"_a, "target"_a,
           "The derivative by the prediction.")
      .def(
          "weighted",
          [](const Loss& loss, GivenTensor prediction, GivenTensor target, GivenTensor weight) {
            const st::Tensor x = samples_in("Loss", prediction);
            const st::Tensor y = samples_in("Loss", target);
            const st::Tensor w = samples_in("Loss", weight);
            const Unlock unlock;
            const auto result = loss.weighted(x, y, w);
            return std::pair(result.value, result.gradient);
          },
          "prediction"_a, "target"_a, "weight"_a,
          "The loss where row i counts weight i, a column, and its derivative by the prediction.")
      .def("__repr__", &Loss::repr);
  m.def("doubtful", st::nn::doubtful, "module"_a, "loss"_a,
        "A reason why a module and a loss will hardly train together; empty if there is none.");
  bind_reduced_loss<st::nn::MeanSquaredError>(m, "MeanSquaredError",
                                              "Mean of (prediction - target)².");
  nb::class_<st::nn::CrossEntropy, Loss>(
      m, "CrossEntropy", nb::is_final(),
      "Of softmax(prediction) and a column of class numbers, or rows of probabilities. Rows of the "
      "class ignore_index are left out.\n\n"
      "`class_weights` has a weight for each class. A pandas Series, such as\n"
      "`1 / y.value_counts()`, is read by label if its labels are the class numbers, and\n"
      "otherwise by position.\n\n"
      "The `reduction` 'sum' adds the rows' losses, and 'none' returns one for each row.")
      .def(
          "__init__",
          [](st::nn::CrossEntropy* self, const std::optional<ByLabel<double>>& given,
             double label_smoothing, std::optional<std::int64_t> ignore_index,
             const std::string& reduction) {
            auto weights =
                given ? given->values("CrossEntropy", "class_weights", Labels::numbers_or_ascending)
                      : std::vector<double>();
            new (self) st::nn::CrossEntropy(std::move(weights), label_smoothing, ignore_index,
                                            reduction_named(reduction));
          },
          "class_weights"_a = nb::none(), "label_smoothing"_a = 0.0, "ignore_index"_a = nb::none(),
          nb::kw_only(), "reduction"_a = "mean");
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
  m.def("fermi_dirac", st::nn::fermi_dirac, "distance"_a, "radius"_a = 2.0, "temperature"_a = 1.0,
        Unlocked(), "1/(1 + exp((distance - radius)/temperature)).");
}
