#include "spiraltorch/nn/loss.hpp"

#include "check_error.hpp"
#include "conformance.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

const std::vector<Shape> kShapes{{1, 2}, {5, 3}, {64, 10}, {3, 1000}, {1025, 7}, {2, 9001}};

void check(OpId op, const In& p, const In& t, const std::vector<double>& scalars = {},
           const std::vector<std::int64_t>& ints = {}) {
  CAPTURE(std::string(op_info(op).name));
  CAPTURE(p.rows);
  CAPTURE(p.cols);
  const std::vector<Out> both{{{1, 1}}, {{p.rows, p.cols}}};
  const auto want = run(kCpu, op, {p, t}, both, scalars, ints);
  const auto got = run(kGpu, op, {p, t}, both, scalars, ints);
  const double size = 1.0 / static_cast<double>(p.rows);
  check_close(as_floats(got[0]), as_floats(want[0]), 2e-6, 2e-7);
  check_close(as_floats(got[1]), as_floats(want[1]), 2e-6, 3e-7 * size);
  const auto alone = run(kGpu, op, {p, t}, {{{1, 1}}}, scalars, ints);
  CHECK(alone[0] == got[0]);
}

In classes(std::int64_t rows, std::int64_t count) {
  std::vector<float> values;
  for (std::int64_t i = 0; i < rows; ++i) values.push_back(static_cast<float>(i * 8999 % count));
  return floats(rows, 1, values);
}

}  // namespace

TEST_CASE("losses: values and gradients") {
  if (!adapter_here()) return;
  for (const Shape shape : kShapes) {
    const In p = normal(shape.rows, shape.cols, 1, 3.0F);
    const In t = normal(shape.rows, shape.cols, 2);
    In rows = t;
    rows.words = run(kCpu, OpId::softmax, {t}, {{shape}})[0];
    check(OpId::squared_error, p, t);
    check(OpId::cross_entropy, p, classes(shape.rows, shape.cols));
    check(OpId::cross_entropy, p, rows);
    check(OpId::logistic_loss, p, t, {-0.5, 0.75, 0.01, 0.99}, {0});
  }
}

TEST_CASE("cross entropy: classes that are ruled out, and a loss near 0") {
  if (!adapter_here()) return;
  each_variant([] {
    const float inf = std::numeric_limits<float>::infinity();
    const auto loss = [](const In& p, const In& t) {
      return as_floats(run(kGpu, OpId::cross_entropy, {p, t}, {{{1, 1}}})[0]);
    };
    const In p = floats(1, 3, {1, -inf, 1});
    check_close(loss(p, floats(1, 1, {2})), {std::log(2.0F)}, 1e-6, 0);
    check_close(loss(p, floats(1, 3, {.5F, 0, .5F})), {std::log(2.0F)}, 1e-6, 0);
    CHECK(loss(p, floats(1, 1, {1}))[0] == inf);
    check_close(loss(floats(1, 3, {0, 20, 0}), floats(1, 1, {1})), {2 * std::exp(-20.0F)}, 1e-5, 0);
    std::vector<float> masked(9001, -inf);  // whole pieces of the row
    masked[8998] = masked[9000] = 3;
    check_close(loss(floats(1, 9001, masked), floats(1, 1, {9000})), {std::log(2.0F)}, 1e-6, 0);
    CHECK(std::isnan(loss(floats(1, 9001, masked), floats(1, 1, {9001}))[0]));
  });
}

TEST_CASE("squared error: one large error among many") {
  if (!adapter_here()) return;
  std::vector<float> p(1000);
  p[7] = 3e19F;
  const In x = floats(1, 1000, p);
  const In zeros = floats(1, 1000, std::vector<float>(1000));
  const auto got = run(kGpu, OpId::squared_error, {x, zeros}, {{{1, 1}}, {{1, 1000}}});
  CHECK(as_floats(got[0])[0] == doctest::Approx(9e35).epsilon(1e-6));
  CHECK(as_floats(got[1])[7] == doctest::Approx(6e16).epsilon(1e-6));
}

TEST_CASE("losses: what does not fit is NaN, and told when the value is read") {
  if (!adapter_here()) return;
  const float nan = std::numeric_limits<float>::quiet_NaN();
  const Tensor p = Tensor(2, 3, {1, 2, 3, 4, 5, 6}).to(kGpu);
  const auto refused = [&](const nn::Loss& loss, const Tensor& x, const Tensor& t) {
    const nn::LossResult result = loss.value_and_gradient(x, t.to(kGpu));
    check_error(Errc::invalid_value, [&] { (void)result.value.item(); });
    check_error(Errc::invalid_value, [&] { (void)result.value.at(0, 0); });
    Tensor leaf = x.detach();
    leaf.requires_grad_();
    const Tensor value = loss.forward(leaf, t.to(kGpu));
    check_error(Errc::invalid_value, [&] { (void)value.item(); });
  };
  for (const float k : {-1.0F, 3.0F, 0.5F, nan}) {
    refused(nn::CrossEntropy(), p, Tensor(2, 1, {0, k}));
  }
  refused(nn::CrossEntropy(), p, Tensor(2, 3, {1, 0, 0, 1, -1, 1}));
  refused(nn::CrossEntropy(), p, Tensor(2, 3, {1, 0, 0, .5F, 0, 0}));
  refused(nn::FermiDiracLoss(), p, Tensor(2, 3, {0, 0, 0, 0, 0, 2}));
  refused(nn::FermiDiracLoss(), p.neg(), Tensor(2, 3));
  const Tensor lost = Tensor(1, 2, {nan, 1}).to(kGpu);
  const auto value = nn::CrossEntropy().forward(lost, Tensor(1, 1).to(kGpu));
  CHECK(std::isnan(value.item()));  // the prediction's fault is no error here
}
