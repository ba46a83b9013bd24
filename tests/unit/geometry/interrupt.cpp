#include "spiraltorch/base/interrupt.hpp"

#include <doctest/doctest.h>

#include <vector>

#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/runtime/parallel.hpp"

using namespace spiraltorch;

namespace {

// Operations that split their work in all the ways there are.
std::vector<std::vector<float>> results() {
  const PoincareBall ball;
  const Lorentz hyperboloid;
  const Tensor v = Tensor::randn(60000, 7, 1).scale(0.2);
  const Tensor x = ball.expmap0(v), few = x.slice({.start = 0, .stop = 700}, {});
  const Tensor h = hyperboloid.expmap0(hyperboloid.lift(v));
  const Tensor a = Tensor::randn(401, 333, 2), b = Tensor::randn(333, 517, 3);
  std::vector<std::vector<float>> out;
  const auto add = [&](const Tensor& t) { out.push_back(t.data()); };
  add(x);
  add(h);
  add(ball.dist_matrix(few));
  add(ball.frechet_mean(x));
  add(ball.gyromidpoint(x));
  add(a.matmul(b));
  add(a.matmul(b).softmax());
  add(v.exp().sum(Axis::rows));
  add(v.sum());
  add(topk(b, 100).values);
  return out;
}

}  // namespace

TEST_CASE("results are identical with and without an InterruptScope") {
  const auto expected = results();
  for (const int threads : {1, 2, 3}) {
    const ScopedThreadCount count(threads);
    const InterruptScope scope([] {});
    const auto got = results();
    REQUIRE(got.size() == expected.size());
    for (std::size_t i = 0; i < got.size(); ++i) {
      CAPTURE(i);
      CHECK(got[i] == expected[i]);
    }
  }
}
