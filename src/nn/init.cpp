#include "nn/init.hpp"

#include <cmath>
#include <utility>

#include "base/process_limits.hpp"
#include "ops/launch.hpp"
#include "ops/random.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/skip_init.hpp"

namespace spiraltorch::nn {
namespace {

thread_local bool skips_init = false;
thread_local bool skips_buffers = false;

Tensor skipped_weight(std::int64_t rows, std::int64_t cols) {
  check_shape("init", rows, cols);
  return ops::placeholder({rows, cols}, default_device());
}

}  // namespace

SkipInit::SkipInit() noexcept : before_(std::exchange(skips_init, true)) {}
SkipInit::~SkipInit() { skips_init = before_; }

SkipInitOfBuffers::SkipInitOfBuffers() noexcept : before_(std::exchange(skips_buffers, true)) {}
SkipInitOfBuffers::~SkipInitOfBuffers() { skips_buffers = before_; }

Tensor initial_buffer(Shape shape, const std::function<double(std::int64_t, std::int64_t)>& entry) {
  return skips_buffers ? skipped_weight(shape.rows, shape.cols)
                       : Tensor::from_fn(shape.rows, shape.cols, entry);
}

Tensor constant_weight(std::int64_t rows, std::int64_t cols, double value) {
  return skips_init ? skipped_weight(rows, cols) : Tensor::full(rows, cols, value);
}

Tensor symmetric(std::int64_t rows, std::int64_t cols, double bound) {
  if (skips_init) return skipped_weight(rows, cols);
  check_shape("init", rows, cols);
  constexpr std::int64_t kBytes = 2 * sizeof(float);  // the values and their parameter
  if (const std::int64_t most = usable_memory() / kBytes; rows * cols > most) {
    fail(Errc::out_of_memory, "init",
         text("shape: got ", to_text(Shape{rows, cols}), ", expected at most ", most,
              " elements, which memory holds"));
  }

  const PhiloxState first = reserve_random_words(static_cast<std::uint64_t>(rows * cols));
  return detail::symmetric_uniform({rows, cols}, bound, first);
}

Tensor uniform_weight(std::string_view op, std::int64_t in, std::int64_t out, double gain,
                      double factor) {
  check_size(op, "input size", in);
  check_size(op, "output size", out);
  check_positive(op, "gain", gain);
  return symmetric(in, out, factor * gain / std::sqrt(static_cast<double>(in)));
}

Tensor normal_weight(std::string_view op, Shape shape, double deviation) {
  check_positive(op, "std", deviation);
  if (skips_init) return skipped_weight(shape.rows, shape.cols);
  Tensor out = Tensor::randn(shape.rows, shape.cols);
  if (deviation != 1.0) {
    out *= deviation;
  }
  return out;
}

std::string shown_deviation(double deviation) {
  return deviation == 1.0 ? "" : text(", std=", deviation);
}

Tensor head_weight(std::string_view op, Shape shape, double gain, double logit_scale) {
  check_positive(op, "logit_scale", logit_scale);
  return uniform_weight(op, shape.rows, shape.cols, gain, 1.0 / logit_scale);
}

Tensor near_identity(const Tensor& random, double scale) {
  if (random.rows() != random.cols() || ops::is_placeholder(random)) return random;
  Tensor out = random.detach().scale(0.1);
  out.add_scaled_inplace(Tensor::eye(out.rows(), {}, {.device = out.device()}), scale);
  return out.to(default_device());
}

void check_dropout(std::string_view op, std::string_view what, double p) {
  if (p >= 0 && p < 1) return;
  fail(Errc::invalid_value, op, text(what, ": got ", p, ", expected a number in [0, 1)"));
}

void check_momentum(std::string_view op, double momentum) {
  if (momentum >= 0 && momentum <= 1) return;
  fail(Errc::invalid_value, op, text("momentum: got ", momentum, ", expected a number in [0, 1]"));
}

void check_columns(std::string_view op, const Tensor& x, std::int64_t cols) {
  if (x.cols() == cols) return;
  fail(Errc::shape_mismatch, op,
       text("input: got ", to_text(x.sizes()), ", expected ", cols,
            x.ndim() > 2 ? " as the length of the last axis" : " columns"));
}

void check_tokens(std::string_view op, const Tensor& x, std::int64_t cols) {
  if (x.cols() == cols) return;
  fail(Errc::shape_mismatch, op,
       text("the input has shape ", to_text(x.sizes()), ", but a token needs ", cols,
            " columns. Give a batch of sequences the shape (B, T, ", cols, ")"));
}

}  // namespace spiraltorch::nn
