// Traces of the rows of a table that a model converts to its own encoding. The points of a path are
// no rows of that table, so its ends are converted beforehand.
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/tensor/mark.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

namespace spiraltorch {

// Returns a copy with converted tensors, or nothing if the seed and the baseline need no
// conversion.
std::optional<SpiralDifferentialTrace> SpiralDifferentialTrace::in_model_encoding() const {
  if (conversion_ == nullptr) return {};
  const std::optional<Tensor> seed = conversion_(seed_);
  if (!seed && !(reference_ && conversion_(*reference_))) return {};
  if (seed && seed->shape() != seed_.shape() && !deformations_.empty()) {
    fail(Errc::shape_mismatch, "resonate",
         text("the model converts the seed's ", seed_.cols(), " columns to ", seed->cols(),
              ", which the deformations do not fit. Encode the rows with the model's encoding"));
  }

  // A tensor without an encoding of its own, such as a mean of rows, is in that of the seed.
  const auto convert = [this](Tensor& rows) {
    const bool has_encoding = detail::mark_of(rows).encoding != nullptr;
    const Tensor known = has_encoding ? rows : detail::marked(rows.clone(), detail::mark_of(seed_));
    rows = conversion_(known).value_or(rows);
  };
  SpiralDifferentialTrace out = *this;
  out.seed_ = seed.value_or(seed_);
  if (out.reference_) convert(*out.reference_);
  if (out.source_) convert(*out.source_);
  for (Tensor& level : out.levels_) convert(level);
  return out;
}

// A function may call a model that converts the seed, which shows only in its output.
void SpiralDifferentialTrace::warn_of_hidden_conversion() const {
  const bool is_function = !model_.empty() && std::holds_alternative<Function>(model_.front());
  if (!is_function || conversion_ != nullptr || detail::mark_of(seed_).encoding == nullptr) return;
  const auto of_plain_rows = [this] { return answer(detail::marked(seed_.clone(), {})); };
  const Tensor explained = of_plain_rows();
  if (explained.allclose(answer(seed_.clone()), 1e-4, 1e-6)) return;
  const bool is_random = !explained.allclose(of_plain_rows(), 1e-4, 1e-6);
  if (is_random) return;
  warn_data(
      "[resonate] the function converts the seed to another table's encoding, but not the points "
      "of the path, so the contributions explain other rows. Pass the module itself to via, or "
      "encode the rows with the model's encoding");
}

}  // namespace spiraltorch
