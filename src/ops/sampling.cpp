#include "spiraltorch/ops/sampling.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <vector>

#include "base/checks.hpp"
#include "ops/index_parts.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/gradient_parts.hpp"
#include "tensor/value_checks.hpp"

namespace spiraltorch::ops {
namespace {

void check_one_axis(std::string_view op, Axis axis) {
  require(axis != Axis::all, Errc::invalid_value, op, "dim: got none, expected 0 or 1");
}

// Returns the row-major index in x of each element that `gather` selects.
IndexTensor gathered_positions(const Tensor& x, Axis axis, const IndexTensor& index) {
  const bool is_down = axis == Axis::rows;
  if (is_down ? index.cols() > x.cols() : index.rows() > x.rows()) {
    fail(Errc::shape_mismatch, "gather",
         text("index: got shape ", to_text(index.shape()), ", expected at most ",
              is_down ? text(x.cols(), " columns") : text(x.rows(), " rows")));
  }
  const std::int64_t length = is_down ? x.rows() : x.cols();
  if (!detail::lies_within(index, {0, length - 1})) {
    const std::vector<std::int64_t> values = index.data();
    const auto is_outside = [length](std::int64_t k) { return k < 0 || k >= length; };
    const auto at = std::find_if(values.begin(), values.end() - 1, is_outside) - values.begin();
    fail(Errc::out_of_range, "gather",
         text("index (", at / index.cols(), ", ", at % index.cols(), "): got ", values.data()[at],
              ", expected a value in [0, ", length, ")"));
  }
  const FlatPositionsCall steps = is_down
                                      ? FlatPositionsCall{.col_step = 1, .index_step = x.cols()}
                                      : FlatPositionsCall{.row_step = x.cols(), .index_step = 1};
  return detail::flat_positions(index.to(x.device()), steps, x.size());
}

KernelOperand as_column(const Tensor& x) { return operand(*x.buffer(), {x.size(), 1}); }

Tensor running_sums(const Tensor& x, bool reversed) {
  return run_new(OpId::cumsum, x.shape(), x.device(), {operand_of(x)}, {}, {reversed ? 1 : 0});
}

void check_choices(std::string_view op, const Tensor& x) {
  detail::check_matrices(op, x);
  if (x.size() == 0 || x.cols() > std::numeric_limits<std::int32_t>::max()) {
    fail(
        Errc::invalid_shape, op,
        text("tensor: got shape ", to_text(x.shape()), ", expected rows of 1 to 2^31 - 1 columns"));
  }
}

// The literals of the error for a row that cannot be sampled from.
struct BadRowError {
  std::string_view op, problem;
};

// Samples a column of `weights` for each uniform number, and maps it through `names` if given. The
// results lie in [0, count), but −1 reveals a row whose sum is not positive and finite.
IndexTensor draw_columns(const Tensor& weights, const Tensor& uniforms, double top_p,
                         const std::optional<IndexTensor>& names, std::int64_t count,
                         BadRowError error) {
  const Tensor sums = running_sums(weights, false);
  IndexTensor out =
      IndexTensor::empty(uniforms.rows(), uniforms.cols(), ElementType::i32, weights.device());
  if (names) {
    run(OpId::inverse_cdf, {operand_of(sums), operand_of(uniforms), names->operand()},
        out.operand(), {top_p});
  } else {
    run(OpId::inverse_cdf, {operand_of(sums), operand_of(uniforms)}, out.operand(), {top_p});
  }

  const auto explain = [out, error] {
    const std::vector<std::int64_t> drawn = out.data();
    const std::int64_t row = (std::ranges::find(drawn, -1) - drawn.begin()) / out.cols();
    fail(Errc::non_finite, error.op, text("row ", row, ' ', error.problem));
  };
  if (detail::DeferredChecks::defers(weights)) {
    return detail::checked_row_numbers(out.operand(), count, explain);
  }
  if (out.bounds().first < 0) explain();
  return out;
}

void check_sampling_weights(std::string_view op, const Tensor& weights) {
  const auto explain = [op, given = weights.detach()] {
    const auto extremes = Tensor::cat_cols({given.min(), given.max()}).data();
    if (extremes[0] >= 0 && std::isfinite(extremes[1])) return;
    fail(Errc::invalid_value, op,
         text("weights: got ", extremes[extremes[0] >= 0 ? 1 : 0],
              ", expected finite numbers >= 0"));
  };
  detail::check_if_outside(weights, 0.0F, std::numeric_limits<float>::max(), explain);
}

}  // namespace

Tensor cumsum(const Tensor& x, Axis axis) {
  check_one_axis("cumsum", axis);
  detail::check_matrices("cumsum", x);
  if (axis == Axis::rows) {
    return transpose(cumsum(transpose(x), Axis::cols));
  }
  return record(running_sums(x, false), "cumsum", {x}, {},
                [](const BackwardContext& c) { return Gradients{running_sums(c.gradient, true)}; });
}

Tensor gather(const Tensor& x, Axis axis, const IndexTensor& index) {
  check_one_axis("gather", axis);
  detail::check_matrices("gather", x, index);
  const IndexTensor positions = gathered_positions(x, axis, index);
  Tensor out = Tensor::empty(index.rows(), index.cols(), x.device());
  run(OpId::gather_rows, {as_column(x), positions.operand()}, as_column(out));
  return detail::record_parts(std::move(out), "gather", {x}, {detail::ListedElements{positions}},
                              {}, [](const BackwardContext& c) { return Gradients{c.gradient}; });
}

IndexTensor multinomial(const Tensor& weights, std::int64_t num_samples, bool replacement,
                        std::optional<std::uint64_t> seed) {
  constexpr std::string_view kOp = "multinomial";
  const NoGrad guard;
  check_choices(kOp, weights);
  check_count(kOp, "num_samples", num_samples, 1);
  check_sampling_weights(kOp, weights);

  const TensorOptions beside{.requires_grad = false, .device = weights.device()};
  if (replacement || num_samples == 1) {
    const Tensor uniforms = Tensor::rand(weights.rows(), num_samples, seed, beside);
    return draw_columns(weights / weights.max(Axis::cols), uniforms, 1.0, {}, weights.cols(),
                        {kOp, "has no positive weight"});
  }

  // Top-k of the log-weights plus Gumbel noise samples without replacement (Kool et al. 2019).
  check_count(kOp, "num_samples", num_samples, 1, weights.cols());
  const Tensor uniforms = Tensor::rand(weights.rows(), weights.cols(), seed, beside);
  const Tensor noise = uniforms.clamp(0x1p-25, 1.0).log().neg().log();
  const RankResult drawn = topk(weights.log() - noise, num_samples);
  detail::check_if_non_finite(drawn.values, [kOp, num_samples, keys = drawn.values] {
    if (std::isfinite(keys.min().item())) return;
    fail(Errc::invalid_value, kOp,
         text("a row has fewer than ", num_samples, " positive weights: draw with replacement"));
  });
  return drawn.indices;
}

IndexTensor sample_logits(const Tensor& logits, const SamplingOptions& options) {
  constexpr std::string_view kOp = "sample_logits";
  const NoGrad guard;
  check_choices(kOp, logits);
  check_count(kOp, "top_k", options.top_k.value_or(1), 1);
  if (!(options.temperature >= 0 && std::isfinite(options.temperature))) {
    fail(Errc::invalid_value, kOp,
         text("temperature: got ", options.temperature, ", expected a finite number >= 0"));
  }
  if (!(options.top_p > 0 && options.top_p <= 1)) {
    fail(Errc::invalid_value, kOp,
         text("top_p: got ", options.top_p, ", expected a number in (0, 1]"));
  }

  // Select the candidates. Top-p needs them in descending order.
  const std::int64_t k =
      options.temperature == 0 ? 1 : std::min(options.top_k.value_or(logits.cols()), logits.cols());
  Tensor candidates = logits;
  std::optional<IndexTensor> tokens;
  if (k < logits.cols() || options.top_p < 1) {
    std::tie(candidates, tokens) = topk(logits, k).pair();
  }

  // Weight the candidates. Top-k skips NaN, so the maximum of all logits is used to propagate it.
  constexpr double kLargest = std::numeric_limits<float>::max();
  const double factor = std::clamp(1.0 / std::abs(options.temperature), 1e-37, kLargest);
  const Tensor weights = ((candidates - logits.max(Axis::cols)) * factor).exp();
  const Tensor uniforms = k == 1
                              ? zeros({logits.rows(), 1}, logits.device())
                              : Tensor::rand(logits.rows(), 1, options.seed,
                                             {.requires_grad = false, .device = logits.device()});
  return draw_columns(weights, uniforms, options.top_p, tokens, logits.cols(),
                      {kOp, "of the logits has NaN, +inf, or no finite number"});
}

}  // namespace spiraltorch::ops
