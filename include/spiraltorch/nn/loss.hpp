#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {
namespace nn {

class Module;

/// A loss' number and its derivative by the prediction.
struct LossResult {
  Tensor value;     ///< (1,1), not tracked
  Tensor gradient;  ///< of the prediction's shape
};

/// How a loss combines the losses of its elements, or for `CrossEntropy` those of its rows.
enum class LossReduction : std::uint8_t { mean, sum, none };

/// A number to be made small: `forward(prediction, target)` is (1,1) and differentiable by the
/// prediction. `MeanSquaredError`, `MeanAbsoluteError`, `Huber` and both cross entropies also
/// differentiate a tracked target. For other losses it is `unsupported` unless they say otherwise.
///
/// The operands may have any axes, which must agree apart from those of length 1. A sample's weight
/// counts for each of its tokens or pixels.
///
/// Errors: `shape_mismatch` for shapes that do not fit, `invalid_value` for values that do not.
class SPIRALTORCH_API Loss {
 public:
  using PrintedBase = Loss;
  Loss() = default;
  Loss(const Loss&) = delete;
  Loss& operator=(const Loss&) = delete;
  virtual ~Loss() = default;

  /// The loss of a batch, (1,1): what a training makes smaller.
  [[nodiscard]] virtual Tensor forward(const Tensor& prediction, const Tensor& target) const = 0;
  [[nodiscard]] Tensor operator()(const Tensor& prediction, const Tensor& target) const {
    return forward(prediction, target);
  }
  /// The derivative by the prediction.
  [[nodiscard]] Tensor backward(const Tensor& prediction, const Tensor& target) const;
  /// Both at once, as a training step needs them; the prediction's own graph is left alone.
  [[nodiscard]] virtual LossResult value_and_gradient(const Tensor& prediction,
                                                      const Tensor& target) const;
  /// The same where row i counts `weight` w_i >= 0 (a column): Σw_i·ℓ_i/Σw_i; 0 where all are 0.
  /// `unsupported` for losses that are no mean over rows.
  [[nodiscard]] virtual LossResult weighted(const Tensor& prediction, const Tensor& target,
                                            const Tensor& weight) const;
  [[nodiscard]] virtual std::string repr() const = 0;
  /// Trainers and `weighted` need the mean. With `none`, the result of `forward` is not (1,1).
  [[nodiscard]] LossReduction reduction() const noexcept { return reduction_; }

 protected:
  explicit Loss(LossReduction reduction) noexcept : reduction_(reduction) {}
  Loss(Loss&&) = default;

 private:
  LossReduction reduction_ = LossReduction::mean;
};

template <int = 0>
std::ostream& operator<<(std::ostream& out, const Loss& x) {
  return detail::put(out, x.repr());
}

/// A loss that a function computes: of prediction and target, and of a column of weights where
/// batches have them. It gives a (1,1) tensor, made by operations on the prediction.
class SPIRALTORCH_API FunctionLoss final : public Loss {
 public:
  using Function = std::function<Tensor(const Tensor& prediction, const Tensor& target)>;
  using Weighted =
      std::function<Tensor(const Tensor& prediction, const Tensor& target, const Tensor& weight)>;
  /// Either may be missing: batches with weights are `unsupported` then, and those without get
  /// weights of 1.
  explicit FunctionLoss(Function function, Weighted weighted = {}, std::string name = {});
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;

 private:
  Function function_;
  Weighted weighted_;
  std::string name_;
};

}  // namespace nn

namespace detail {
template <class F>
concept LossOfTwo = std::is_invocable_r_v<Tensor, F&, const Tensor&, const Tensor&>;
template <class F>  // std::bind's functions take any number of arguments, and leave them out
concept LossOfThree =
    !std::is_bind_expression_v<F> &&
    std::is_invocable_r_v<Tensor, F&, const Tensor&, const Tensor&, const Tensor&>;
}  // namespace detail

namespace nn {

/// What trainers take: a loss, or a function as `FunctionLoss` has them. A loss that has a name of
/// its own must live as long as this.
///
/// @code
///   trainer.fit(model, [](const Tensor& p, const Tensor& t) { return (p - t).abs().mean(); },
///   data, 9);
/// @endcode
class AnyLoss {
 public:
  AnyLoss(const Loss& loss) noexcept  // NOLINT(google-explicit-constructor)
      : loss_(std::shared_ptr<const Loss>(), &loss) {}
  template <class T>
    requires(std::derived_from<T, Loss> && std::move_constructible<T>)
  AnyLoss(T&& loss)  // NOLINT(google-explicit-constructor)
      : loss_(std::make_shared<T>(std::move(loss))) {}
  AnyLoss(std::shared_ptr<const Loss> loss) noexcept  // NOLINT(google-explicit-constructor)
      : loss_(std::move(loss)) {}
  template <class T>
    requires(!std::derived_from<T, Loss> && std::convertible_to<const T&, const Loss&>)
  AnyLoss(const T& loss)  // NOLINT(google-explicit-constructor)
      : AnyLoss(static_cast<const Loss&>(loss)) {}
  template <class F>
    requires(!std::derived_from<F, Loss> && !std::convertible_to<const F&, const Loss&> &&
             !std::convertible_to<const F&, std::shared_ptr<const Loss>> &&
             (detail::LossOfTwo<F> || detail::LossOfThree<F>))
  AnyLoss(F function)  // NOLINT(google-explicit-constructor)
      : loss_(from(std::move(function))) {}
  AnyLoss(const AnyLoss&) = default;
  AnyLoss& operator=(const AnyLoss&) = default;
  ~AnyLoss() = default;
  [[nodiscard]] const Loss& operator*() const noexcept { return *loss_; }

 private:
  template <class F>
  static std::shared_ptr<const Loss> from(F function) {
    FunctionLoss::Function two;
    FunctionLoss::Weighted three;
    if constexpr (detail::LossOfTwo<F>) two = function;
    if constexpr (detail::LossOfThree<F>) three = function;
    return std::make_shared<FunctionLoss>(std::move(two), std::move(three));
  }

  std::shared_ptr<const Loss> loss_;
};

/// Why a module and a loss hardly learn together, as `CrossEntropy` does with a `Softmax` before
/// it; empty where nothing speaks against them. It sees only built-in layers.
[[nodiscard]] SPIRALTORCH_API std::string doubtful(const Module& module, const Loss& loss);

/// Σ(p - t)²/N.
class SPIRALTORCH_API MeanSquaredError final : public Loss {
 public:
  MeanSquaredError() = default;
  explicit MeanSquaredError(LossReduction reduction) noexcept : Loss(reduction) {}
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult value_and_gradient(const Tensor& prediction,
                                              const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;
};

/// Σ|p - t|/N, with derivative 0 where they are equal.
class SPIRALTORCH_API MeanAbsoluteError final : public Loss {
 public:
  MeanAbsoluteError() = default;
  explicit MeanAbsoluteError(LossReduction reduction) noexcept : Loss(reduction) {}
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult value_and_gradient(const Tensor& prediction,
                                              const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;
};

/// Mean of ½d² for |d| = |p - t| <= delta, else delta·(|d| - delta/2) (Huber 1964): far outliers
/// pull no more than near ones.
class SPIRALTORCH_API Huber final : public Loss {
 public:
  /// Finite, > 0.
  explicit Huber(double delta = 1.0);
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult value_and_gradient(const Tensor& prediction,
                                              const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;

 private:
  double delta_;
};

/// mean[softplus(p) - t·p]: of logits p, whose sigmoid is the probability, and labels t in [0, 1].
class SPIRALTORCH_API BinaryCrossEntropy final : public Loss {
 public:
  BinaryCrossEntropy() = default;
  explicit BinaryCrossEntropy(LossReduction reduction) noexcept : Loss(reduction) {}
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult value_and_gradient(const Tensor& prediction,
                                              const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;
};

/// -(1/B)ΣΣ t·log softmax(p). The prediction has at least two columns; the target is a column of
/// class numbers, or rows of probabilities: >= 0, with sum 1 ± 10⁻⁴. A prediction of B·T tokens
/// also takes (B, T) class numbers. Logits of the shape (…, C) take classes of the shape (…).
///
/// With weights c of the classes, -ΣΣ c_j·t_j·log softmax(p)_j over the sum of the targets' weights
/// (B for probabilities); with smoothing s, t becomes (1 - s)·t + s/C (Szegedy et al. 2016).
class SPIRALTORCH_API CrossEntropy final : public Loss {
 public:
  CrossEntropy() = default;
  /// Finite, >= 0, one a class, not all 0; none: all 1. Smoothing in [0, 1). Rows whose class
  /// number is `ignore_index` are left out of the mean; the loss is 0 if that leaves none.
  /// Without the mean, a row's loss is multiplied by its class' weight, and is 0 if it is ignored.
  explicit CrossEntropy(std::vector<double> class_weights, double label_smoothing = 0.0,
                        std::optional<std::int64_t> ignore_index = {},
                        LossReduction reduction = LossReduction::mean);
  [[nodiscard]] Tensor forward(const Tensor& prediction, const Tensor& target) const override;
  [[nodiscard]] LossResult value_and_gradient(const Tensor& prediction,
                                              const Tensor& target) const override;
  [[nodiscard]] LossResult weighted(const Tensor& prediction, const Tensor& target,
                                    const Tensor& weight) const override;
  [[nodiscard]] std::string repr() const override;
  /// None where all are 1.
  [[nodiscard]] const std::vector<double>& class_weights() const noexcept SPIRALTORCH_BOUND {
    return class_weights_;
  }
  [[nodiscard]] std::optional<std::int64_t> ignore_index() const noexcept { return ignore_index_; }
  /// Whether it has no weights of classes, no smoothing and no ignored class.
  [[nodiscard]] bool plain() const noexcept {
    return class_weights_.empty() && smoothing_ == 0.0 && !ignore_index_;
  }

 private:
  [[nodiscard]] LossResult evaluate(const Tensor& prediction, const Tensor& target,
                                    const Tensor* weight) const;
  [[nodiscard]] Tensor row_losses(const Tensor& prediction, const Tensor& target) const;
  [[nodiscard]] LossResult by_rows(const Tensor& prediction, const Tensor& target,
                                   const Tensor* weight) const;
  std::vector<double> class_weights_{};
  double smoothing_ = 0.0;
  std::optional<std::int64_t> ignore_index_{};
};

}  // namespace nn
}  // namespace spiraltorch
