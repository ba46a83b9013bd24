#include "spiraltorch/zspace/resonance.hpp"

#include <cmath>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "check_error.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

using namespace spiraltorch;

namespace {

SpiralDifferentialTrace trace_of(const Tensor& seed) { return {seed, TraceSettings{}}; }

// A network of one hidden layer, with the forward that modules have.
struct Net {
  Tensor first, second;
  bool smooth = false;
  Tensor forward(const Tensor& x) const {
    const Tensor hidden = x.matmul(first);
    return (smooth ? hidden.tanh() : hidden.relu()).matmul(second).softmax();
  }
};

std::shared_ptr<Net> random_net(std::uint64_t seed, bool smooth) {
  auto net = std::make_shared<Net>(
      Net{Tensor::randn(6, 24, seed), Tensor::randn(24, 3, seed + 100), smooth});
  net->first.requires_grad_();
  return net;
}

// Of each row, and of its change along the path.
double largest_gap(const DifferentialResonance& r) {
  const auto shares = r.contributions().sum(Axis::cols).data();
  const Tensor answers = r.path_answers();
  double out = 0.0;
  for (std::int64_t i = 0; i < answers.cols(); ++i) {
    const double change = answers.at(answers.rows() - 1, i) - answers.at(0, i);
    out = std::max(out, std::abs(shares[static_cast<std::size_t>(i)] - change));
  }
  return out;
}

}  // namespace

TEST_CASE("a linear model's contributions are weight times difference") {
  const Tensor x(2, 3, {1, 2, 3, -4, 0.5F, 8}), typical(1, 3, {0.5F, 2, -1});
  const Tensor kernel(3, 2, {2, -1, 3, 0, -0.25F, 1});
  auto trace = trace_of(x);
  const auto r = trace.compared_with(typical).via(kernel, {}, 0).resonate();
  const Tensor expected = (x - typical).hadamard(Tensor(1, 3, {2, 3, -0.25F}));
  CHECK(r.contributions().allclose(expected, 1e-6, 1e-6));
  CHECK(r.contributions().at(0, 1) == 0.0);
  CHECK(r.outputs() == std::vector<std::int64_t>{0, 0});
  CHECK(r.unexplained() < 1e-5);
  auto largest = trace_of(x);  // 2 + 6 − .75 and −1 + 3; −8 + 1.5 − 2 and 4 + 8
  CHECK(largest.via(kernel).compared_with(typical).resonate().outputs() ==
        std::vector<std::int64_t>{0, 1});
}

TEST_CASE("contributions are the integrals of known functions") {
  const Tensor x(1, 2, {3, 2});
  const auto shares = [&x](auto f) { return trace_of(x).via(f).resonate().contributions(); };
  // F = a²b from the origin: ∫ 2ab t² a dt = ⅔a²b and ∫ a²t² b dt = ⅓a²b.
  const Tensor cubic = shares([](const Tensor& p) {
    const Tensor a = p.slice({}, {0, 1}), b = p.slice({}, {1, 2});
    return a.hadamard(a).hadamard(b);
  });
  CHECK(cubic.allclose(Tensor(1, 2, {12, 6}), 1e-5));
  // √(a + b): an infinite slope where the path starts; shares as a to b, together √5.
  const Tensor root = shares([](const Tensor& p) { return p.sum(Axis::cols).sqrt(); });
  CHECK(root.sum().item() == doctest::Approx(std::sqrt(5.0)).epsilon(0.0005));
  CHECK(root.at(0, 0) / root.at(0, 1) == doctest::Approx(1.5));
}

TEST_CASE("contributions of networks add up in every row") {
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    const auto net = random_net(seed, seed % 2 == 0);
    net->first.set_grad(Tensor::ones(6, 24));
    auto trace = trace_of(Tensor::randn(1 + static_cast<std::int64_t>(seed % 4), 6, seed + 50));
    if (seed % 3 > 0) trace.compared_with(Tensor::randn(1, 6, seed + 60));
    const auto r = trace.via(net).resonate();
    CAPTURE(seed);
    CHECK(largest_gap(r) < 0.001);
    CHECK(r.unexplained() < 0.001);
    CHECK(net->first.grad()->allclose(Tensor::ones(6, 24), 0, 0));
    CHECK(!net->first.is_kept_by_graph());
  }
}

TEST_CASE("the shares of steep steps that cancel each other") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {  // s(a) − s(b), with steps at two places
    const Tensor at = Tensor::rand(1, 2, seed);
    const double steepness = 10.0 + 10.0 * static_cast<double>(seed);
    auto trace = trace_of(Tensor::ones(1, 2));
    const auto r = trace
                       .via([=](const Tensor& p) {
                         return ((p - at) * steepness).sigmoid().matmul(Tensor(2, 1, {1, -1}));
                       })
                       .resonate();
    for (const std::int64_t i : {0, 1}) {
      const auto s = [&](double x) {
        return 1.0 / (1.0 + std::exp(-steepness * (x - at.at(0, i))));
      };
      const double change = s(1.0) - s(0.0);
      CAPTURE(seed);
      CHECK(std::abs(r.contributions().at(0, i) - (i == 0 ? change : -change)) < 1e-3);
    }
  }
}

TEST_CASE("a model may write into what it gets") {
  auto trace = trace_of(Tensor(1, 2, {8, 1}));
  trace.via([](const Tensor& p) {
    Tensor mine = p;  // a handle of the same storage
    const Tensor out = p.sum(Axis::cols);
    const NoGrad guard;
    mine.fill_(0);
    return out;
  });
  for (int i = 0; i < 2; ++i) {
    const auto r = trace.resonate();
    CHECK(r.functor_value().item() == 9.0);
    CHECK(r.contributions().data() == std::vector<float>{8, 1});
  }
}

TEST_CASE("models that mix rows are explained in all") {
  const Tensor x = Tensor::randn(3, 4, 1);
  for (const bool keeps_rows : {false, true}) {
    auto trace = trace_of(x);
    const auto r = trace
                       .via(
                           [=](const Tensor& p) {
                             const Tensor mean = p.mean(Axis::rows).tanh();
                             return keeps_rows ? p.hadamard(mean) : mean;
                           },
                           2)
                       .resonate();
    const Tensor answers = r.path_answers();
    CHECK(answers.cols() == (keeps_rows ? 3 : 1));
    CHECK(r.mixes_rows());
    const double change =
        answers.row(answers.rows() - 1).sum().item() - answers.row(0).sum().item();
    CHECK(r.contributions().sum().item() == doctest::Approx(change).epsilon(0.001));
    CHECK(r.unexplained() < 0.001);
  }
}

TEST_CASE("a trace chains matrices and functions") {
  const Tensor x(1, 2, {1, 2});
  const auto square = [](const Tensor& p) { return p.hadamard(p); };
  auto trace = trace_of(x);
  trace.via(Tensor(2, 2, {1, 0, 1, 1})).via(square).via(Tensor(2, 1, {1, -1}));
  const auto r = trace.resonate();
  CHECK(r.functor_value().item() == 9 - 4);  // (a + b)² − b²
  // The integrals of 2(a + b) and 2(a + b) − 2b along (t, 2t).
  CHECK(r.contributions().allclose(Tensor(1, 2, {3, 2}), 1e-5));
  auto wrong = trace_of(x);
  wrong.via(square).via(Tensor(3, 1));
  check_error(Errc::shape_mismatch, [&] { (void)wrong.resonate(); });
}

TEST_CASE("the path leads from the reference to the seed and on along the deformations") {
  const Tensor seed(1, 2, {0.1F, 0.2F}), reference(1, 2, {-0.3F, 0.4F});
  const Tensor generator(1, 2, {1, 0.5F}), direction(1, 2, {0.2F, -0.4F});
  auto trace = trace_of(seed);
  trace.compared_with(reference).deform(generator, direction).with_infinity({&reference, 1});
  const auto r = trace.resonate();
  const Tensor points = r.path_points();
  CHECK(points.shape() == Shape{33, 2});
  CHECK(points.row(0).data() == reference.data());
  CHECK(points.row(16).data() == seed.data());
  CHECK(points.row(32).data() == r.homotopy_flow().data());
  CHECK(points.row(8).allclose((seed + reference) * 0.5));
  const PoincareBall ball;
  const Tensor step = generator.hadamard(direction);
  CHECK(points.row(24).allclose(ball.expmap(seed, step * 0.5), 1e-6));
  const Tensor far = r.path_tower_distances();
  CHECK(far.shape() == Shape{33, 1});
  CHECK(far.at(0, 0) == 0.0);
  CHECK(far.at(32, 0) == doctest::Approx(ball.dist(r.homotopy_flow(), reference).item()));
  check_error(Errc::empty_input, [&] { (void)r.contributions(); });
  check_error(Errc::empty_input, [&] { (void)r.path_barycenter_distances(); });
  CHECK(r.as_dict().size() == 7);  // flow, commutator, two of the tower, three of the path
}

TEST_CASE("a model's derivative along the last direction") {
  const Tensor seed(2, 2, {0.1F, 0.2F, 0.3F, -0.1F}), direction(2, 2, {1, 2, 3, 4});
  auto trace = trace_of(seed);
  trace.deform(seed, direction).via([](const Tensor& p) { return p.hadamard(p); }, 1);
  const Tensor slope = trace.resonate().functor_linearisation();
  CHECK(slope.allclose(Tensor(2, 1, {0.8F, -0.8F}), 1e-6));  // 2bD
}

TEST_CASE("a trace reports what it cannot explain") {
  const Tensor x(1, 1, {1});
  auto jumps = trace_of(x);
  const auto step = [](const Tensor& p) {  // 1 from .3 on, at a slope that floats do not show
    return ((p - 0.3) * 1e30).clamp(0.0, 1.0) + p * 0.0;
  };
  CHECK(jumps.via(step).resonate().unexplained() == doctest::Approx(1.0));
  auto hidden = trace_of(x);
  check_error(Errc::graph, [&] {
    (void)hidden.via([](const Tensor& p) { return p.detach() * 2.0; }).resonate();
  });
  auto constant = trace_of(x);
  CHECK(constant.via([](const Tensor&) { return Tensor::ones(1, 1); })
            .resonate()
            .contributions()
            .item() == 0.0);
  auto infinite = trace_of(x);
  check_error(Errc::non_finite,
              [&] { (void)infinite.via([](const Tensor& p) { return p.log(); }).resonate(); });
}

TEST_CASE("a trace refuses wrong models and references") {
  auto trace = trace_of(Tensor(2, 3));
  const auto same = [](const Tensor& p) { return p; };
  check_error(Errc::invalid_value, [&] { trace.via(std::shared_ptr<Net>()); });
  check_error(Errc::out_of_range, [&] { trace.via(same, -1); });
  check_error(Errc::shape_mismatch, [&] { trace.compared_with(Tensor(2, 2)); });
  check_error(Errc::non_finite, [&] { trace.compared_with(Tensor(1, 3, {0, NAN, 0})); });
  check_error(Errc::empty_input, [&] { (void)trace.resonate(); });  // nothing has changed
  Hypergrad tape(-1.0, 0.1, 2, 3);
  check_error(Errc::empty_input, [&] { (void)trace.via(same).resonate_with_hypergrad(tape); });
  check_error(Errc::out_of_range, [&] { (void)trace.via(same, 3).resonate(); });
}

TEST_CASE("a resonance is drawn") {
  const auto r = trace_of(Tensor(1, 4, {1, -2, 0, 3})).via(Tensor(4, 1, {1, 1, 1, 1}));
  auto trace = r;
  const auto result = trace.compared_with(Tensor(1, 4)).resonate();
  const auto file = std::filesystem::temp_directory_path() / "spiraltorch_resonance.svg";
  const auto drawn = [&](const ResonanceViewOptions& options) {
    result.view(file.string(), options);
    std::ifstream in(file);
    return std::string(std::istreambuf_iterator<char>(in), {});
  };
  const std::string bars = drawn({.names = {"a<b", "b", "c", "d"}});
  CHECK(bars.find(">a&lt;b = 1</text>") != std::string::npos);
  CHECK(bars.find("Why the output is 2.00 and not 0.00") != std::string::npos);
  CHECK(bars.find("d = 3") < bars.find("b = −2"));  // the strongest first
  const std::string image = drawn({.shape = Shape{2, 2}, .title = "Why?"});
  CHECK(image.find(">Why?</text>") != std::string::npos);
  CHECK(image.find("raises +3.00") != std::string::npos);
  check_error(Errc::shape_mismatch, [&] { (void)drawn({.shape = Shape{2, 3}}); });
  check_error(Errc::length_mismatch, [&] { (void)drawn({.names = {"a"}}); });
  check_error(Errc::out_of_range, [&] { (void)drawn({.row = 1}); });
  check_error(Errc::out_of_range, [&] { (void)drawn({.row = -1}); });
  std::filesystem::remove(file);
}
