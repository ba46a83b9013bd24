#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch::detail {

/// A template yields to a plain function, so braces such as `layer({1, 2, {0, 1}})` make a `Tensor`
/// and are not ambiguous.
template <class Rows>
concept DeducedIndices = std::convertible_to<const Rows&, IndexTensor>;

/// Returns the rows of a table that the numbers name, along a new last axis.
[[nodiscard]] SPIRALTORCH_API Tensor look_up(const Tensor& table, const IndexTensor& input,
                                             const FlatSetting& layer);

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// Rows of a table by number: (B, L) numbers give (B, L, dim). Under a `SequenceScope` or a
/// `Packed`, rows are tokens, so a column of n numbers gives (n, dim). Gradients are summed in
/// ascending source order.
///
/// Errors: `out_of_range` for a number outside [0, count), `invalid_value` for one that is no
/// integer.
class SPIRALTORCH_API Embedding final : public Module, public detail::FlatSetting {
 public:
  /// The weights start as normal numbers with the standard deviation `deviation`, which must be
  /// positive. A table that a `TiedLinear` shares needs about 0.02.
  Embedding(std::int64_t count, std::int64_t dim, std::string name = "embedding",
            double deviation = 1.0);

  /// Integers as float32 numbers: exact up to 2²⁴.
  Tensor forward(const Tensor& input) override;
  template <detail::DeducedIndices Rows = IndexTensor>
  Tensor forward(const Rows& input) {
    return detail::look_up(weight_, input, *this);
  }
  /// Two integers in braces are two rows to look up, and not the shape of a tensor of zeros.
  template <std::integral I, std::size_t N>
    requires(N == 2)
  Tensor forward(const I (&rows)[N]) {
    return forward(IndexTensor{rows[0], rows[1]});
  }
  /// The two may also differ in type, or be enumerators.
  template <std::size_t N>
    requires(N == 2)
  Tensor forward(const std::int64_t (&rows)[N]) {
    return forward(IndexTensor{rows[0], rows[1]});
  }
  using Module::operator();
  template <detail::DeducedIndices Rows = IndexTensor>
  Tensor operator()(const Rows& input) {
    return forward(input);
  }
  template <std::integral I, std::size_t N>
    requires(N == 2)
  Tensor operator()(const I (&rows)[N]) {
    return forward(rows);
  }
  template <std::size_t N>
    requires(N == 2)
  Tensor operator()(const std::int64_t (&rows)[N]) {
    return forward(rows);
  }
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] std::string repr() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&weight_}; }
  std::string name_;
  double deviation_;
  Parameter weight_;
};

/// The output layer of a language model whose weights are tied to its `Embedding` (Press & Wolf
/// 2017): x·tableᵀ, a logit for each row of the table. The table is neither copied nor stored
/// twice.
///
/// @code
///   const auto tokens = std::make_shared<Embedding>(100, 32);
///   const auto model = sequential({tokens, TransformerBlock(32, 4), TiedLinear(tokens)});
/// @endcode
class SPIRALTORCH_API TiedLinear final : public Module {
 public:
  explicit TiedLinear(std::shared_ptr<Embedding> embedding);
  Tensor forward(const Tensor& input) override;
  [[nodiscard]] const std::shared_ptr<Embedding>& embedding() const noexcept SPIRALTORCH_BOUND {
    return embedding_;
  }
  [[nodiscard]] std::string repr() const override;

 private:
  std::shared_ptr<Embedding> embedding_;
};

/// The lookup of `Embedding` in a table of points (Nickel & Kiela 2017), at first symmetric within
/// init_radius/√κ. `rim` as of `PoincareBall`.
class SPIRALTORCH_API PoincareEmbedding final : public Module, public detail::FlatSetting {
 public:
  PoincareEmbedding(std::int64_t count, std::int64_t dim, double curvature = -1.0,
                    double init_radius = 1e-3, std::string name = "poincare_embedding",
                    double rim = kBallMax);
  /// Returns a table with a copy of these points, on their device. Each row is projected into the
  /// ball that the points carry (see `Parameter`), or else into that of curvature −1. Throws
  /// `InvalidArgument` if a coordinate is not finite or the points carry a hyperboloid.
  [[nodiscard]] static std::shared_ptr<PoincareEmbedding> from_pretrained(const Tensor& points);
  /// The same with a stated curvature. It throws if the points carry another one, or lie outside
  /// the ball.
  [[nodiscard]] static std::shared_ptr<PoincareEmbedding> from_pretrained(
      const Tensor& points, double curvature, std::string name = "poincare_embedding");
  /// The same in a ball whose rim may lie farther out.
  [[nodiscard]] static std::shared_ptr<PoincareEmbedding> from_pretrained(
      const Tensor& points, const PoincareBall& ball, std::string name = "poincare_embedding");

  Tensor forward(const Tensor& input) override;
  template <detail::DeducedIndices Rows = IndexTensor>
  Tensor forward(const Rows& input) {
    return detail::look_up(weight_, input, *this);
  }
  /// Two integers in braces are two rows to look up, and not the shape of a tensor of zeros.
  template <std::integral I, std::size_t N>
    requires(N == 2)
  Tensor forward(const I (&rows)[N]) {
    return forward(IndexTensor{rows[0], rows[1]});
  }
  /// The two may also differ in type, or be enumerators.
  template <std::size_t N>
    requires(N == 2)
  Tensor forward(const std::int64_t (&rows)[N]) {
    return forward(IndexTensor{rows[0], rows[1]});
  }
  using Module::operator();
  template <detail::DeducedIndices Rows = IndexTensor>
  Tensor operator()(const Rows& input) {
    return forward(input);
  }
  template <std::integral I, std::size_t N>
    requires(N == 2)
  Tensor operator()(const I (&rows)[N]) {
    return forward(rows);
  }
  template <std::size_t N>
    requires(N == 2)
  Tensor operator()(const std::int64_t (&rows)[N]) {
    return forward(rows);
  }
  /// Between the points i and j.
  [[nodiscard]] double distance(std::int64_t i, std::int64_t j) const;
  [[nodiscard]] const Parameter& weight() const noexcept SPIRALTORCH_BOUND { return weight_; }
  [[nodiscard]] double curvature() const noexcept { return ball_.curvature(); }
  /// Where the points lie.
  [[nodiscard]] const PoincareBall& ball() const noexcept SPIRALTORCH_BOUND { return ball_; }
  [[nodiscard]] std::string repr() const override;
  [[nodiscard]] LayerSpaces layer_spaces() const override;

 private:
  friend struct detail::BuiltInLayers;
  [[nodiscard]] std::vector<Parameter*> kept_parameters() override { return {&weight_}; }
  PoincareEmbedding(const Tensor& points, const PoincareBall& ball, std::string name);
  PoincareBall ball_;
  double init_radius_;
  std::string name_;
  Parameter weight_;
};

}  // namespace spiraltorch::nn
