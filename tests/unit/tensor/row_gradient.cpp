#include "spiraltorch/tensor/row_gradient.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <thread>
#include <utility>

#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"

using namespace spiraltorch;

namespace {

IndexTensor rows(std::vector<std::int64_t> values, ElementType type = ElementType::i32) {
  return IndexTensor::from_values(1, std::ssize(values), values, type);
}

Tensor table(std::int64_t n) { return Tensor::zeros(n, 2, {.requires_grad = true}); }

// The gradient of a sum of looked-up rows times a number: how often each was read, times it.
void check(const Tensor& gradient, const std::vector<std::pair<std::int64_t, double>>& want) {
  Tensor expected(gradient.rows(), 2);
  for (const auto& [row, value] : want) {
    expected.assign({.start = row, .stop = row + 1}, {}, Tensor::full(1, 2, value));
  }
  CHECK(gradient.allclose(expected, 0.0, 0.0));
}

// Does something while a pass is adding to its leaves, once.
class Intruder final : public detail::GradientSink {
 public:
  explicit Intruder(std::function<void()> act) : act_(std::move(act)) {}
  [[nodiscard]] bool takes() const override { return true; }
  [[nodiscard]] Check begin() const override {
    return [this](const detail::FoundGradient&) {
      if (act_) std::exchange(act_, nullptr)();
      return [] {};
    };
  }
  [[nodiscard]] Tensor gradient() const override { return Tensor::zeros(1, 1); }
  void assign(const std::optional<Tensor>&) override {}
  [[nodiscard]] std::shared_ptr<const detail::RowGradient> rows() const override { return nullptr; }
  void assign_rows(const detail::RowGradient&) override {}

 private:
  mutable std::function<void()> act_;
};

}  // namespace

TEST_CASE("few rows of a long table stay rows until somebody reads the gradient") {
  Tensor x = table(100);
  ops::index_select(x, rows({9, 3, 9}, ElementType::i64)).sum().backward();
  const auto found = detail::row_gradient(x);
  REQUIRE(found != nullptr);
  CHECK(found->rows.data() == std::vector<std::int64_t>{3, 9});
  CHECK(found->rows.type() == ElementType::i32);
  CHECK(found->values.data() == std::vector<float>{1, 1, 2, 2});
  check(*x.grad(), {{3, 1}, {9, 2}});
  CHECK(detail::row_gradient(x) == nullptr);
  check(*x.grad(), {{3, 1}, {9, 2}});
}

TEST_CASE("passes add up, whatever they leave") {
  Tensor x = table(100);
  ops::index_select(x, rows({9, 3})).sum().backward();
  ops::index_select(x, rows({5, 9})).sum().scale(2.0).backward();
  CHECK(detail::row_gradient(x) != nullptr);
  check(*x.grad(), {{3, 1}, {5, 2}, {9, 3}});
  ops::index_select(x, rows({5})).sum().backward();  // to a dense one
  CHECK(detail::row_gradient(x) == nullptr);
  check(*x.grad(), {{3, 1}, {5, 3}, {9, 3}});
  x.zero_grad();
  CHECK_FALSE(x.grad());
  ops::index_select(x, rows({5})).sum().backward();
  x.sum().backward();  // a dense one to rows
  CHECK(x.grad()->at(5, 0) == 2.0);
  CHECK(x.grad()->at(6, 0) == 1.0);
}

TEST_CASE("two look-ups and a dense use in one pass") {
  Tensor x = table(50);
  const Tensor a = ops::index_select(x, rows({1, 2})).sum();
  const Tensor b = ops::index_select(x, rows({2, 3})).sum();
  (a + b).backward();
  check(*x.grad(), {{1, 1}, {2, 2}, {3, 1}});
  x.zero_grad();
  (ops::index_select(x, rows({1, 2})).sum() + x.slice({.start = 2, .stop = 3}, {}).sum())
      .backward();
  check(*x.grad(), {{1, 1}, {2, 2}});
}

TEST_CASE("many rows, results of operations and replaced gradients are dense") {
  Tensor x = table(8);
  ops::index_select(x, rows({1, 2, 3})).sum().backward();
  CHECK(detail::row_gradient(x) == nullptr);
  check(*x.grad(), {{1, 1}, {2, 1}, {3, 1}});
  Tensor y = table(100);
  ops::index_select(y.scale(3.0), rows({1})).sum().backward();
  CHECK(detail::row_gradient(y) == nullptr);
  check(*y.grad(), {{1, 3}});
  y.zero_grad();
  ops::index_select(y, rows({1})).sum().backward();
  y.set_grad(Tensor::ones(100, 2));
  CHECK(detail::row_gradient(y) == nullptr);
  CHECK(y.grad()->at(7, 1) == 1.0);
}

TEST_CASE("a look-up without rows has a gradient of zeros and adds nothing to others") {
  for (const std::int64_t length : {2, 100}) {
    Tensor x = table(length);
    ops::index_select(x, rows({})).sum().backward();
    REQUIRE(x.grad());
    check(*x.grad(), {});
    x.zero_grad();
    ops::index_select(x, rows({})).sum().backward();
    ops::index_select(x, rows({1})).sum().backward();
    ops::index_select(x, rows({})).sum().backward();
    check(*x.grad(), {{1, 1}});
  }
}

TEST_CASE("a pass that another one overtakes adds its rows once") {
  Tensor x = table(50);
  Tensor y(1, 1, {.requires_grad = true});
  y.impl()->sink = std::make_shared<Intruder>([&] { x.set_grad(Tensor::zeros(50, 2)); });
  const Tensor dense = x.slice({.start = 2, .stop = 3}, {}).sum();
  (y.scale(1.0) + (ops::index_select(x, rows({1, 2})).sum() + dense)).backward();
  check(*x.grad(), {{1, 1}, {2, 2}});
}

TEST_CASE("a gradient is there for a reader while another thread adds to its rows") {
  Tensor x = table(20000);
  const auto look_up = [&] { ops::index_select(x, rows({1, 2})).sum().backward(); };
  for (int i = 0; i < 200; ++i) {
    x.zero_grad();
    look_up();
    std::thread other(look_up);
    const bool found = x.grad().has_value();
    other.join();
    REQUIRE(found);
    check(*x.grad(), {{1, 2}, {2, 2}});
  }
}
