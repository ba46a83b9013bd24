#include <doctest/doctest.h>

#include <optional>
#include <vector>

#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/recording.hpp"

using namespace spiraltorch;

namespace {

// The identity, whose backward function reports the memory of the gradient that it passes on.
Tensor probed(const Tensor& x, const Buffer*& seen) {
  return record(x.detach().clone(), "probe", {x}, {}, [&seen](const BackwardContext& c) {
    seen = c.gradient.buffer().get();
    return std::vector<std::optional<Tensor>>{c.gradient};
  });
}

}  // namespace

TEST_CASE("parts: slices, rows and elements overlap in one gradient") {
  const Tensor x = Tensor::zeros(4, 3, {.requires_grad = true});
  const Tensor y = x * 2.0;
  const auto rows = IndexTensor::from_values(1, 3, {3, 0, 3}, ElementType::i64);
  const auto cols = IndexTensor::from_values(2, 2, {2, 2, 0, 1}, ElementType::i64);
  const Tensor loss = y.slice({.start = 1, .stop = 3}, {.stop = 2}).sum() +
                      y.slice({.step = -3}, {.step = -2}).sum() * 10.0 +
                      ops::index_select(y, rows).sum() * 100.0 +
                      ops::gather(y, Axis::cols, cols).sum() * 1000.0;
  const Tensor by_y(4, 3, {110, 100, 2110, 1001, 1001, 0, 1, 1, 0, 210, 200, 210});
  CHECK(gradient_by(x, loss, Tensor::ones(1, 1))->data() == (by_y * 2.0).data());
  loss.backward(std::nullopt, true);
  loss.backward();
  CHECK(x.grad()->data() == (by_y * 4.0).data());
}

TEST_CASE("parts: a loop that reads and writes rows passes one buffer back") {
  const Tensor start = Tensor::ones(64, 2, {.requires_grad = true});
  const Buffer *first = nullptr, *last = nullptr;
  Tensor states = probed(start, first);
  for (std::int64_t t = 1; t < 64; ++t) {
    states.assign({.start = t, .stop = t + 1}, {}, states.row(t - 1) * 0.5);
  }
  probed(states, last).sum().backward();
  CHECK(first == last);
  CHECK(start.grad()->at(0, 1) == doctest::Approx(2.0));  // 1 + ½ + ¼ + …
  CHECK(start.grad()->sum().item() == doctest::Approx(4.0));
}

TEST_CASE("parts: a gradient with another handle is not changed") {
  const Tensor x = Tensor::zeros(2, 2, {.requires_grad = true});
  const Tensor other = Tensor::zeros(2, 2, {.requires_grad = true});
  const Tensor given = Tensor::ones(2, 2);
  Tensor y = x.clone();
  y.assign({.stop = 1}, {}, x.row(1));
  (y + other).backward(given);
  CHECK(x.grad()->data() == std::vector<float>{0, 0, 2, 2});
  CHECK(other.grad()->data() == std::vector<float>{1, 1, 1, 1});
  CHECK(given.data() == std::vector<float>{1, 1, 1, 1});
}

TEST_CASE("parts: short slices of a large table stay rows") {
  Tensor table = Tensor::zeros(1 << 18, 4, {.requires_grad = true});
  const auto listed = IndexTensor::from_values(1, 1, {7}, ElementType::i32);
  (table.slice({.start = 9, .stop = 4, .step = -2}, {}).sum() +
   ops::index_select(table, listed).sum())
      .backward();
  const auto rows = detail::row_gradient(table);
  REQUIRE(rows != nullptr);
  CHECK(rows->rows.data() == std::vector<std::int64_t>{5, 7, 9});
  CHECK(rows->values.sum(Axis::cols).data() == std::vector<float>{4, 8, 4});

  for (const Slice cols : {Slice{.stop = 2}, Slice{.step = -1}}) {  // no whole rows in their order
    table.zero_grad();
    table.slice({.stop = 1}, cols).slice({}, {.stop = 1}).sum().backward();
    CHECK(detail::row_gradient(table) == nullptr);
    CHECK(table.grad()->at(0, cols.step > 0 ? 0 : 3) == 1.0);
    CHECK(table.grad()->sum().item() == 1.0);
  }
}
