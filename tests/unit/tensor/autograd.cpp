#include "spiraltorch/tensor/autograd.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/tensor/recording.hpp"

using namespace spiraltorch;

namespace {
Tensor leaf(std::initializer_list<float> values) {
  return {1, static_cast<std::int64_t>(values.size()), values, {.requires_grad = true}};
}
}  // namespace

TEST_CASE("a shared input receives the sum of its gradients") {
  const Tensor x = leaf({2, 3});
  const Tensor y = x * x + x;  // dy/dx = 2x + 1
  y.sum().backward();
  CHECK(x.grad()->data() == std::vector<float>{5, 7});
  const Tensor z = (x * x).sum();
  z.backward();  // accumulates
  CHECK(x.grad()->data() == std::vector<float>{9, 13});
  Tensor(x).zero_grad();
  CHECK(!x.grad());
}

TEST_CASE("diamonds are visited once") {
  const Tensor x = leaf({1.5F});
  Tensor y = x;
  for (int i = 0; i < 20; ++i) y = y + y;  // 2^20 paths
  y.backward();
  CHECK(x.grad()->item() == 1048576.0);
}

TEST_CASE("long chains neither recurse in the pass nor in the release") {
  const Tensor x = leaf({1});
  {
    Tensor y = x;
    for (int i = 0; i < 200000; ++i) y = -y;
    y.backward();
  }
  CHECK(x.grad()->item() == 1.0);
}

TEST_CASE("a graph is freed by its pass unless retained") {
  const Tensor x = leaf({3});
  const Tensor y = x * x;
  CHECK(x.is_kept_by_graph());
  y.backward({}, true);
  y.backward();
  CHECK(x.grad()->item() == 12.0);
  CHECK(!x.is_kept_by_graph());
  check_error(Errc::graph, [&] { y.backward(); });
  CHECK(x.grad()->item() == 12.0);
  const Tensor z = y + x;  // on top of a freed graph
  check_error(Errc::graph, [&] { z.backward(); });
  CHECK(x.grad()->item() == 12.0);
}

TEST_CASE("a gradient by one leaf leaves all others alone, and the graph") {
  const Tensor x = leaf({2, 3}), w = leaf({4, -1}), other = leaf({1, 1});
  const Tensor hidden = x * w;
  const Tensor y = hidden * hidden + w * w;  // dy/dx = 2xw², dy/dw = 2x²w + 2w
  const Tensor twice = Tensor::full(1, 2, 2.0);
  CHECK(gradient_by(x, y, twice)->data() == std::vector<float>{128, 12});
  CHECK(gradient_by(w, y, twice)->data() == std::vector<float>{80, -40});
  CHECK(!gradient_by(other, y, twice));
  CHECK(!gradient_by(x, Tensor(1, 2), twice));
  CHECK(gradient_by(x, x, twice)->data() == twice.data());
  CHECK(!x.grad());
  CHECK(!w.grad());
  check_error(Errc::shape_mismatch, [&] { (void)gradient_by(x, y, Tensor(2, 1)); });
  y.backward(twice);
  CHECK(w.grad()->data() == std::vector<float>{80, -40});
  check_error(Errc::graph, [&] { (void)gradient_by(x, y, twice); });
}

TEST_CASE("a dropped graph keeps nothing") {
  const Tensor x = leaf({3});
  {
    const Tensor y = x * x;
  }
  CHECK(!x.is_kept_by_graph());
}

TEST_CASE("backward's conditions") {
  const Tensor x = leaf({1, 2});
  const Tensor y = x * 2.0;
  check_error(Errc::shape_mismatch, [&] { y.backward(); });
  check_error(Errc::shape_mismatch, [&] { y.backward(Tensor(2, 1)); });
  check_error(Errc::graph, [] { Tensor(1, 1).backward(); });
  check_error(Errc::unsupported, [&] { y.backward(Tensor(1, 2, {.requires_grad = true})); });
  y.backward(Tensor(1, 2, {1, 10}));
  CHECK(x.grad()->data() == std::vector<float>{2, 20});
}

TEST_CASE("nothing is recorded under NoGrad, and only on this thread") {
  const Tensor x = leaf({1});
  {
    const NoGrad guard;
    CHECK(!(x * x).requires_grad());
    CHECK(!grad_enabled());
  }
  CHECK((x * x).requires_grad());
  CHECK(!x.detach().requires_grad());
  CHECK(!(x.detach() * 2.0).requires_grad());
}

TEST_CASE("in-place changes that would falsify a gradient are refused and change nothing") {
  Tensor x = leaf({1, 2});
  check_error(Errc::graph, [&] { x.fill_(0); });
  const Tensor y = x * x;
  {
    const NoGrad guard;
    check_error(Errc::graph, [&] { x.fill_(0); });  // kept by y's graph
    Tensor alias = x.detach();
    check_error(Errc::graph, [&] { alias.fill_(0); });
  }
  CHECK(x.data() == std::vector<float>{1, 2});
  y.sum().backward();
  const NoGrad guard;
  x.fill_(4);
  CHECK(x.data() == std::vector<float>{4, 4});
}

TEST_CASE("gradients can be assigned, shape-checked") {
  Tensor x = leaf({1, 2});
  x.set_grad(Tensor(1, 2, {3, 4}));
  CHECK(x.grad()->data() == std::vector<float>{3, 4});
  check_error(Errc::shape_mismatch, [&] { x.set_grad(Tensor(2, 1)); });
  CHECK(x.grad()->data() == std::vector<float>{3, 4});
  x.set_grad({});
  CHECK(!x.grad());
}

TEST_CASE("requires_grad is a flag of leaves") {
  Tensor x(1, 1, {2});
  x.requires_grad_();
  Tensor y = x * x;
  CHECK(x.is_leaf());
  CHECK(!y.is_leaf());
  check_error(Errc::graph, [&] { y.requires_grad_(false); });
  y.requires_grad_(true);
  x.requires_grad_(false);
  CHECK(!x.requires_grad());
}

TEST_CASE("several threads add to one leaf, and share a graph") {
  const Tensor w(50, 40, {.requires_grad = true});
  const Tensor shared = w * 2.0;
  constexpr int kThreads = 4;
  constexpr int kPasses = 100;
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&] {
      for (int i = 0; i < kPasses; ++i) {
        (w * 1.0).sum().backward();
        shared.sum().backward({}, true);
        (void)w.grad();
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(w.grad()->data() == std::vector<float>(2000, 3.0F * kThreads * kPasses));
}

TEST_CASE("a graph freed by one of several threads is an error for the others") {
  for (int round = 0; round < 50; ++round) {
    const Tensor w(1, 1, {1}, {.requires_grad = true});
    const Tensor y = (w * w).sum();
    std::atomic<int> done{0};
    std::vector<std::thread> threads;
    for (int t = 0; t < 4; ++t) {
      threads.emplace_back([&] {
        try {
          y.backward();
          ++done;
        } catch (const Error& e) {
          if (e.code() != Errc::graph) done = -100;
        }
      });
    }
    for (std::thread& thread : threads) thread.join();
    REQUIRE(done >= 1);
    CHECK(w.grad()->item() == 2.0 * done);
  }
}

TEST_CASE("record: a gradient that does not fit its input is refused, and changes nothing") {
  using Gradients = std::vector<std::optional<Tensor>>;
  const Tensor x = leaf({2, 3});
  const auto returning = [&x](const Gradients& gradients) {
    return record(Tensor(1, 1), "own", {x}, {}, [=](const BackwardContext&) { return gradients; });
  };
  CHECK_THROWS_WITH(returning({}).backward(), doctest::Contains("0 gradients for 1 inputs"));
  CHECK_THROWS_WITH(returning({Tensor(32, 2)}).backward(), doctest::Contains("(32, 2)"));
  CHECK_THROWS_WITH(returning({Tensor(1, 1)}).backward(), doctest::Contains("(1, 1)"));
  CHECK(!x.grad());
}

TEST_CASE("record: a result that is also the input leaves the input's other uses alone") {
  const Tensor x = leaf({1});
  for (const Tensor& input : {x, x * 1.0}) {
    const Tensor reversed = record(input, "reverse", {input}, {}, [](const BackwardContext& at) {
      return std::vector<std::optional<Tensor>>{-at.gradient};
    });
    CHECK(gradient_by(x, reversed + 3 * input, Tensor::ones(1, 1))->item() == 2);
  }
  CHECK(x.is_leaf());
}

TEST_CASE("threads reshape one tensor, and each changes only its own result") {
  const Tensor x = Tensor::ones(64, 128) * Tensor(1, 1, {3}, {.requires_grad = true});
  std::atomic<int> right{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&, t] {
      for (int round = 0; round < 50; ++round) {
        Tensor own = x.reshape(128, 64);
        const NoGrad untracked;
        own.fill_(t);
        right += own.sum().item() == 8192.0 * t && x.sum().item() == 8192.0 * 3 ? 1 : 0;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(right == 4 * 50);
}
