#include "conformance.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/session/spiral_session.hpp"

using namespace conformance;
using spiraltorch::OpId;

namespace {

void check(std::int64_t rows, std::int64_t in, std::int64_t out) {
  CAPTURE(rows);
  CAPTURE(in);
  CAPTURE(out);
  const In x = normal(rows, in, 1);
  const In w = normal(in, out, 2);
  const In b = normal(1, out, 3);
  const In g = normal(rows, out, 4);
  const double slack = 1e-6 * static_cast<double>(in + rows + out);
  for (const bool relu : {false, true}) {
    const std::vector<Out> result{{{rows, out}}};
    const auto y = run(kCpu, OpId::linear, {x, w, b}, result, {}, {relu});
    check_close(as_floats(run(kGpu, OpId::linear, {x, w, b}, result, {}, {relu})[0]),
                as_floats(y[0]), 1e-6, slack);
    check_close(as_floats(run(kGpu, OpId::linear, {x, w}, result, {}, {relu})[0]),
                as_floats(run(kCpu, OpId::linear, {x, w}, result, {}, {relu})[0]), 1e-6, slack);
    std::vector<In> operands{x, w, g};
    if (relu) operands.push_back({rows, out, y[0], out});
    for (const std::int64_t wanted : {1, 2, 4, 6, 7}) {
      std::vector<Out> outs;
      if ((wanted & 1) != 0) outs.push_back({{rows, in}});
      if ((wanted & 2) != 0) outs.push_back({{in, out}});
      if ((wanted & 4) != 0) outs.push_back({{1, out}});
      const auto want = run(kCpu, OpId::linear_grad, operands, outs, {}, {wanted});
      const auto got = run(kGpu, OpId::linear_grad, operands, outs, {}, {wanted});
      for (std::size_t i = 0; i < outs.size(); ++i) {
        check_close(as_floats(got[i]), as_floats(want[i]), 1e-6, slack);
      }
    }
  }
}

// Returns a block's result, and the gradients of its input and of its parameters.
std::vector<std::vector<float>> passes_of_block(
    spiraltorch::DeviceId device, spiraltorch::Shape shape,
    const spiraltorch::nn::TransformerOptions& options) {
  using namespace spiraltorch;
  manual_seed(3);
  Tensor x = Tensor::randn(shape.rows, shape.cols).to(device);
  const Tensor weights = Tensor::randn(shape.rows, shape.cols).to(device);
  const SpiralSession session({.device = to_text(device)});
  const auto scope = session.enter();
  nn::TransformerBlock block(shape.cols, 2, options);
  x.requires_grad_();
  const Tensor y = block(x, Sequences::uniform(shape.rows, 5));
  y.backward(weights);

  std::vector out{y.data(), x.grad()->data()};
  for (const nn::Parameter& parameter : block.parameters()) {
    out.push_back(parameter.grad()->data());
  }
  return out;
}

// The CPU applies bias, activation, dropout and residual sum one by one, with the same masks.
void check_block(spiraltorch::Shape shape, const spiraltorch::nn::TransformerOptions& options) {
  CAPTURE(shape.cols);
  CAPTURE(options.activation);
  const auto got = passes_of_block(kGpu, shape, options);
  const auto wanted = passes_of_block(kCpu, shape, options);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    CAPTURE(i);
    check_close(got[i], wanted[i], 1e-5, 1e-5 + 1e-6 * static_cast<double>(shape.rows));
  }
}

}  // namespace

TEST_CASE("linear and its gradients: shapes, with and without bias and cut") {
  if (!adapter_here()) return;
  check(1, 1, 1);
  check(5, 3, 10);
  check(64, 64, 10);
  check(70, 130, 33);
  check(12, 600, 8);    // in pieces
  check(9, 100, 1);     // a workgroup an element
  check(16389, 3, 10);  // narrow tiles
}

TEST_CASE("linear: the cut keeps NaN of either sign") {
  if (!adapter_here()) return;
  const float nan = std::numeric_limits<float>::quiet_NaN();
  const float inf = std::numeric_limits<float>::infinity();
  const std::vector<In> in{floats(1, 1, {2}), floats(1, 5, {nan, -nan, -inf, 1, -1}),
                           floats(1, 5, {0, 0, 0, -3, 3})};
  check_close(as_floats(run(kGpu, OpId::linear, in, {{{1, 5}}}, {}, {1})[0]), {nan, nan, 0, 0, 1},
              0, 0);
}

TEST_CASE("linear: some columns of the weight, aligned or not") {
  if (!adapter_here()) return;
  const std::vector<In> in{normal(5, 70, 1), normal(70, 24, 2), normal(1, 24, 3)};
  for (const auto& columns : {std::pair<std::int64_t, std::int64_t>{8, 16}, {3, 8}, {23, 1}}) {
    const auto on = [&](auto device) {
      const std::vector<Out> result{{{5, columns.second}}};
      return as_floats(run(device, OpId::linear, in, result, {}, {0, columns.first})[0]);
    };
    check_close(on(kGpu), on(kCpu), 1e-5, 1e-5);
  }
}

TEST_CASE("linear: a block's fused steps") {
  if (!adapter_here()) return;
  check_block({135, 36}, {.dropout = 0.3, .activation = "gelu", .norm_first = true});
}

TEST_CASE("linear: the fused steps of other blocks") {
  if (!adapter_here()) return;
  check_block({10, 8}, {.dropout = 0.3, .activation = "relu"});
  check_block({10, 8}, {.activation = "gelu_tanh"});
  check_block({10, 8}, {.dropout = 0.3, .activation = "silu", .bias = false});
  check_block({10, 8}, {.dropout = 0.3, .activation = "silu", .gated = true});
  check_block({10, 6}, {.dropout = 0.3, .activation = "gelu"});  // only the hidden layer is fused
}
