#include <doctest/doctest.h>

#include <array>
#include <cstdint>
#include <memory>

#include "check_error.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/tensor.hpp"

using namespace spiraltorch;

TEST_CASE("in-place arithmetic") {
  Tensor x(2, 2, {1, 2, 3, 4});
  x.add_scaled_inplace(x, 1.0);  // an operand may be the target
  CHECK(x.data() == std::vector<float>{2, 4, 6, 8});
  x.add_row_inplace(Tensor(1, 2, {10, 20}));
  CHECK(x.data() == std::vector<float>{12, 24, 16, 28});
  const std::array bias{-10.0, -20.0};
  x.add_row_inplace(bias);
  CHECK(x.data() == std::vector<float>{2, 4, 6, 8});
  x.copy_(Tensor::ones(2, 2));
  CHECK(x.sum().item() == 4);
  Tensor row(1, 2, {1, 2});
  row.add_row_inplace(row);
  CHECK(row.data() == std::vector<float>{2, 4});
}

TEST_CASE("writing parts") {
  Tensor x(3, 3);
  x.assign({.start = 0, .stop = 2}, {.start = 1}, Tensor(1, 2, {1, 2}));
  CHECK(x.data() == std::vector<float>{0, 1, 2, 0, 1, 2, 0, 0, 0});
  x.assign({.step = -1}, {}, x);  // its own storage: read before it is written
  CHECK(x.data() == std::vector<float>{0, 0, 0, 0, 1, 2, 0, 1, 2});
}

TEST_CASE("a refused change leaves the target as it was") {
  Tensor x(2, 2, {1, 2, 3, 4});
  check_error(Errc::shape_mismatch, [&] { x.add_scaled_inplace(Tensor(1, 2), 1.0); });
  check_error(Errc::shape_mismatch, [&] { x.add_row_inplace(Tensor(1, 3)); });
  check_error(Errc::length_mismatch,
              [&] { x.add_row_inplace(std::span<const double>(std::array{1.0})); });
  check_error(Errc::shape_mismatch, [&] { x.copy_(Tensor(2, 1)); });
  check_error(Errc::shape_mismatch, [&] { x.assign({}, {}, Tensor(3, 1)); });
  x.assign({.start = 5}, {}, Tensor(1, 1));  // no row
  CHECK(x.data() == std::vector<float>{1, 2, 3, 4});
}

TEST_CASE("a source in the target's memory is read before it is written") {
  const auto memory =
      std::make_shared<std::array<float, 6>>(std::array<float, 6>{0, 1, 2, 3, 4, 5});
  const auto part = [&](int first, std::int64_t rows) {
    return Tensor::adopt(memory->data() + first, rows, 1, memory);
  };
  part(1, 3).copy_(part(0, 3));
  CHECK(*memory == std::array<float, 6>{0, 0, 1, 2, 4, 5});
  part(1, 4).add_scaled_inplace(part(0, 4), 1.0);  // values as they were: 0, 0, 1, 2
  CHECK(*memory == std::array<float, 6>{0, 0, 1, 3, 6, 5});
  Tensor::adopt(memory->data() + 2, 2, 2, memory)
      .add_row_inplace(Tensor::adopt(memory->data() + 3, 1, 2, memory));
  CHECK(*memory == std::array<float, 6>{0, 0, 4, 9, 9, 11});
}

namespace {
// The gradient of f's sum of squares by w = (2, 3).
template <class F>
std::vector<float> gradient(const F& f) {
  const Tensor w(1, 2, {2, 3}, {.requires_grad = true});
  const Tensor y = f(w);
  (y * y).sum().backward();
  return w.grad()->data();
}
}  // namespace

TEST_CASE("an in-place change is a recorded operation") {
  using V = std::vector<float>;
  // Σ (w + i·w)² by w: 2·(1 + 4)·w
  CHECK(gradient([](const Tensor& w) {
          Tensor out(2, 2);
          for (std::int64_t i = 0; i < 2; ++i)
            out.assign({.start = i, .stop = i + 1}, {}, w * (1.0 + static_cast<double>(i)));
          return out;
        }) == V{20, 30});
  // (w, w) with its last element replaced by a constant
  CHECK(gradient([](const Tensor& w) {
          Tensor out = w * 1.0;
          out.assign({}, {.start = 1}, Tensor(1, 1, {7}));
          return out;
        }) == V{4, 0});
  // a side of length 1 repeats: (2, 2, 2) twice, so 6·2w₀
  CHECK(gradient([](const Tensor& w) {
          Tensor out(2, 3);
          out.assign({}, {}, w.slice({}, {.stop = 1}));
          return out;
        }) == V{24, 0});
  // w + 3w
  CHECK(gradient([](const Tensor& w) {
          Tensor out = w * 1.0;
          out.add_scaled_inplace(w, 3.0);
          return out;
        }) == V{64, 96});
  // two rows w, each (2 + w)
  CHECK(gradient([](const Tensor& w) {
          Tensor out = Tensor::full(2, 2, 2.0);
          out.add_row_inplace(w);
          return out;
        }) == V{16, 20});
  CHECK(gradient([](const Tensor& w) {
          Tensor out = w * 5.0;
          out.copy_(w);
          return out;
        }) == V{4, 6});
  CHECK(gradient([](const Tensor& w) {
          Tensor out = w * 5.0;
          out.fill_(1.0);
          return out + w;
        }) == V{6, 8});
}

TEST_CASE("what a graph needs is never written") {
  const Tensor w(1, 2, {2, 3}, {.requires_grad = true});
  Tensor y = w.exp();  // whose gradient reads the result
  check_error(Errc::graph, [&] { y.fill_(0.0); });
  Tensor z = w * 3.0;
  Tensor alias = z.detach();
  alias.add_row_inplace(Tensor::ones(1, 2));  // (z·z)' would take the new value for that of w·3
  check_error(Errc::graph, [&] { (void)(z * z); });
  const NoGrad guard;
  check_error(Errc::graph, [&] { z.assign({}, {.stop = 1}, Tensor(1, 1)); });
  z.fill_(2.0);  // nothing is left of what it was
  CHECK(z.is_leaf());
}

TEST_CASE("buffers that are filled again and again") {
  const Tensor w(1, 2, {1, 1}, {.requires_grad = true});
  Tensor buffer(1, 2);
  Tensor rows(2, 2);
  for (int round = 0; round < 2; ++round) {
    Tensor(w).zero_grad();
    buffer.copy_(w * 2.0);
    rows.fill_(0.0);
    rows.assign({.stop = 1}, {}, w * 3.0);
    rows.assign({}, {}, rows * 0.5);
    (buffer.sum() + rows.sum()).backward();
    CHECK(w.grad()->data() == std::vector<float>{3.5, 3.5});
  }
}

TEST_CASE("a freed past is no constant where a gradient would go there") {
  const Tensor w(1, 2, {1, 1}, {.requires_grad = true});
  Tensor y = w * 2.0;
  y.sum().backward();
  y.add_row_inplace(w);
  check_error(Errc::graph, [&] { y.sum().backward(); });
}

TEST_CASE("large memory that others may write is not copied, but guarded") {
  const auto memory = std::make_shared<std::vector<float>>(300'000, 1.0F);
  const auto view = [&] { return Tensor::adopt(memory->data(), 1, 300'000, memory); };
  const Tensor w(1, 1, {1}, {.requires_grad = true});
  const Tensor y = (w * view()).sum();
  check_error(Errc::graph, [&] { view().fill_(2.0); });
  y.backward();
  CHECK(w.grad()->item() == 300'000);
  view().fill_(2.0);
}

TEST_CASE("a result whose memory others write is no operand any more") {
  const auto memory = std::make_shared<std::array<float, 2>>();
  const Tensor w(1, 2, {1, 1}, {.requires_grad = true});
  Tensor u = Tensor::adopt(memory->data(), 1, 2, memory);
  u.assign({}, {}, w * 2.0);
  CHECK(*memory == std::array<float, 2>{2, 2});
  CHECK((u * u).sum().item() == 8);
  (*memory)[0] = 5;
  check_error(Errc::graph, [&] { (void)(u * u); });
  check_error(Errc::graph, [&] { u.add_scaled_inplace(w, 1.0); });
}

TEST_CASE("memory that others may write is copied for the gradient") {
  const auto memory = std::make_shared<std::array<float, 2>>(std::array<float, 2>{5, 7});
  const Tensor w(1, 2, {1, 1}, {.requires_grad = true});
  const Tensor y = (w * Tensor::adopt(memory->data(), 1, 2, memory)).sum();
  (*memory)[0] = 100;
  y.backward();
  CHECK(w.grad()->data() == std::vector<float>{5, 7});
}

TEST_CASE("empty braces in set are a whole axis") {
  const auto after = [](const auto& write) {
    Tensor x(2, 3, {1, 2, 3, 4, 5, 6});
    write(x);
    return x.data();
  };
  using Values = std::vector<float>;
  CHECK(after([](Tensor& x) { x.set({}, {}, 0.0); }) == Values(6, 0));
  CHECK(after([](Tensor& x) { x.set({1}, {}, 0.0); }) == Values{1, 2, 3, 0, 0, 0});
  CHECK(after([](Tensor& x) { x.set({}, {1}, 0.0); }) == Values{1, 0, 0, 4, 0, 0});
  CHECK(after([](Tensor& x) { x.set(1, 0, 0.0); }) == Values{1, 2, 3, 0, 5, 6});
  check_error(Errc::out_of_range, [&] { after([](Tensor& x) { x.set(2, 0, 0.0); }); });
  check_error(Errc::out_of_range, [&] { after([](Tensor& x) { x.set(0, -4, 0.0); }); });
}
