#include <doctest/doctest.h>

#include <cmath>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

using namespace spiraltorch;

TEST_CASE("a tensor without a shape, or moved from, is an empty one") {
  Tensor undefined;
  Tensor x(2, 2, {1, 2, 3, 4});
  const Tensor moved = std::move(x);
  for (const Tensor& empty : {undefined, x}) {  // NOLINT(bugprone-use-after-move)
    CHECK_FALSE(empty.defined());
    CHECK(empty.shape() == Shape{0, 0});
    CHECK(empty.device().is_cpu());
    CHECK(empty.data().empty());
    CHECK(empty.span().empty());
    CHECK(empty.repr() == "Tensor([])");
    CHECK_FALSE(empty.requires_grad());
    CHECK_THROWS_AS((void)empty.item(), Error);
    CHECK_THROWS_AS((void)empty.at(0, 0), OutOfRange);
  }
  undefined.requires_grad_();
  CHECK_FALSE(Tensor().requires_grad());  // no other one has it
  CHECK_FALSE(x.requires_grad());
  x = moved;
  CHECK(x.defined());
  CHECK(x.at(1, 1) == 4.0);
  std::vector<Tensor> several(3);
  several[1] = moved;
  std::map<std::string, Tensor> named;
  named["a"] = moved;
  CHECK(named["a"].is_same(several[1]));
}

TEST_CASE("an IndexTensor or ComplexTensor without a shape, or moved from, is empty") {
  IndexTensor x = IndexTensor::from_values(1, 2, {5, 6});
  const IndexTensor moved = std::move(x);
  CHECK(x.shape() == Shape{});  // NOLINT(bugprone-use-after-move)
  CHECK(x.data().empty());
  CHECK(x.device().is_cpu());
  CHECK(moved.at(0, 1) == 6);
  CHECK(IndexTensor().repr() == x.repr());
  CHECK(ComplexTensor().shape() == Shape{});
}

TEST_CASE("numbers in braces may be of any type") {
  const double a = 0.1;
  const int b = 2;
  CHECK(Tensor(1, 3, {a, b, 0.5F}).data() == std::vector<float>{0.1F, 2.0F, 0.5F});
  CHECK(Tensor(1, 2, {a, a}).data() == std::vector<float>{0.1F, 0.1F});
  CHECK(Tensor(1, 2, {b, b}).data() == std::vector<float>{2.0F, 2.0F});
  CHECK_THROWS_AS(Tensor(1, 2, {a}), Error);
  CHECK(Tensor::from_rows({{1, 2}, {3, 4}}).at(1, 0) == 3.0);
  const Tensor x(1, 2, {1, 2});
  CHECK(Tensor::cat_rows({x, x}).shape() == Shape{2, 2});
}

TEST_CASE("elements are read and written by their place") {
  Tensor x(2, 2, {1, 2, 3, 4});
  const Tensor& same = x;
  x.set(0, 1, 7);
  x.set(-1, -1, x(-1, -1) + 1);
  x.set(1, 0, x(0, 0));
  CHECK(same(0, 1) == 7.0);
  CHECK(x.data() == std::vector<float>{1, 7, 1, 5});
  CHECK(x[1].data() == std::vector<float>{1, 5});
  CHECK_THROWS_AS(x.set(2, 0, 1.0), OutOfRange);
  CHECK_THROWS_AS((void)same(0, 2), OutOfRange);
  CHECK(x[1][1] == 5.0);
  x.set({1, 2}, {}, 0.0);
  CHECK(x.data() == std::vector<float>{1, 7, 0, 0});
  x.set({0, 1}, {}, {x(0, 1), 2});
  CHECK(x.data() == std::vector<float>{7, 2, 0, 0});
}

TEST_CASE("an element is a number, which does not follow its tensor") {
  Tensor x(1, 2, {0.5, 2});
  const auto pivot = x(0, 0);
  CHECK((x(0, 0) > 0 ? x(0, 0) : 0) == 0.5);
  x.set(0, 0, 5);
  CHECK(pivot == 0.5);
}

TEST_CASE("fill_ and copy_ return their tensor") {
  Tensor x(1, 2);
  CHECK(&x.fill_(3) == &x);
  CHECK(x.copy_(Tensor(1, 2, {1, 2})).sum().item() == 3.0);
}

TEST_CASE("a tensor is changed in place, and what is added to none is kept") {
  Tensor x(2, 2, {1, 7, 0, 0});
  const Tensor same = x;
  x += Tensor(1, 2, {1, 2});
  x *= 2.0;
  x -= 1;
  x /= Tensor(2, 1, {1, 3});
  CHECK(same.data() == std::vector<float>{3, 17, 1.0F / 3, 1});
  CHECK_THROWS_AS(x += Tensor(3, 3), InvalidArgument);
  Tensor total;
  for (int i = 0; i < 3; ++i) total += Tensor(1, 1, {5});
  CHECK(total.item() == 15.0);
  Tensor all;
  for (int i = 0; i < 3; ++i) all = Tensor::cat_rows({all, same});
  CHECK(all.shape() == Shape{6, 2});
  CHECK_THROWS_AS((void)(Tensor() + x), InvalidArgument);
  CHECK_THROWS_AS(Tensor().fill_(1.0), InvalidArgument);
}

TEST_CASE("changes in place are part of the graph") {
  Tensor w(1, 2, {3, 4}, {.requires_grad = true});
  const auto gradient_of = [&](auto&& change) {
    w.zero_grad();
    Tensor y = w * 2.0;
    change(y);
    y.sum().backward();
    return w.grad()->data();
  };
  using Numbers = std::vector<float>;
  CHECK(gradient_of([](Tensor& y) { y.set(0, 0, 5); }) == Numbers{0, 2});
  CHECK(gradient_of([&](Tensor& y) { y += w; }) == Numbers{3, 3});
  CHECK(gradient_of([&](Tensor& y) { y *= w; }) == Numbers{12, 16});  // of 2w²
  CHECK(gradient_of([&](Tensor& y) { y /= w; }) == Numbers{0, 0});    // of 2
  CHECK_THROWS_AS(w.set(0, 0, 1.0), Error);                           // a tracked leaf
  const NoGrad guard;
  w.set(0, 0, 1.0);
  w -= Tensor(1, 2, {0, 1});
  CHECK(w.data() == Numbers{1, 3});
  CHECK(w.requires_grad());
}

TEST_CASE("a span reads in place, another writes") {
  Tensor x(2, 2, {1, 2, 3, 4});
  CHECK(x.span().data() == x.host().get());
  for (float& v : x.writable_span()) v *= 2;
  CHECK(x.to_vector() == std::vector<float>{2, 4, 6, 8});
  // A graph that began before keeps the values it was recorded with.
  Tensor w(2, 2, {1, 1, 1, 1}, {.requires_grad = true});
  const Tensor y = (w * x).sum();
  x.writable_span()[0] = 100.0F;
  y.backward();
  CHECK(w.grad()->data() == std::vector<float>{2, 4, 6, 8});
  CHECK_THROWS_AS((void)w.writable_span(), Error);
}

TEST_CASE("a span of a large tensor reads and writes in place after an earlier span") {
  Tensor x = Tensor::ones(1024, 512);
  const auto span = x.writable_span();
  const Tensor w = Tensor::ones(1, 1, {.requires_grad = true});
  const Tensor y = (w * x).sum();
  span[0] = 1000.0F;
  y.backward();
  CHECK(w.grad()->item() == 524288.0);
}

TEST_CASE("several tensors follow each other in a stream") {
  std::stringstream file;
  file.exceptions(std::ios::failbit | std::ios::badbit);
  Tensor(1, 2, {1, 2}).save(file);
  Tensor(1, 1, {3}).save(file);
  CHECK(Tensor::load(file).cols() == 2);
  CHECK(Tensor::load(file).item() == 3.0);
  CHECK(file.good());
  std::ifstream none("/nowhere/at/all");
  CHECK_THROWS_WITH_AS((void)Tensor::load(none), doctest::Contains("stream"), IoError);
}

TEST_CASE("a tensor keeps its bits in files and streams") {
  std::stringstream file;
  const Tensor x(2, 3, {0.1, -0.0, 1e-40, INFINITY, 3, -7.5});
  x.save(file);
  const Tensor back = Tensor::load(file);
  CHECK(back.shape() == x.shape());
  CHECK(back.data() == x.data());
  CHECK(std::signbit(back.at(0, 1)));
  std::stringstream none;
  Tensor::empty(0, 4).save(none);
  CHECK(Tensor::load(none).shape() == Shape{0, 4});
  std::istringstream bad("no tensor at all");
  CHECK_THROWS_AS((void)Tensor::load(bad), IoError);
}

static constexpr TensorOptions kTracked{.requires_grad = true};

TEST_CASE("options may be constants") { CHECK(Tensor(1, 1, kTracked).requires_grad()); }

TEST_CASE("within a DeviceScope nothing that names its device changes") {
  const DeviceScope scope({DeviceType::cuda, 0});  // is not here: using it throws
  CHECK_THROWS_AS(Tensor(1, 1), Error);
  CHECK(Tensor(1, 1, kOnHost).device().is_cpu());
}

TEST_CASE("an enumerator in braces starts a slice") {
  enum Column { id, price };
  Tensor x = Tensor::ones(2, 3);
  x.set({}, {price}, 0.0);
  CHECK(x.data() == std::vector<float>{1, 0, 0, 1, 0, 0});
  x.set({price}, {}, 2.0);
  CHECK(x.data() == std::vector<float>{1, 0, 0, 2, 2, 2});
  x.set({price}, {price}, 3.0);
  CHECK(x.data() == std::vector<float>{1, 0, 0, 2, 3, 3});
}

TEST_CASE_TEMPLATE("an index of any type starts a slice in braces, and is an element without them",
                   Index, std::int64_t, int, short, unsigned, std::size_t, long long) {
  using Values = std::vector<float>;
  const auto after = [](const auto& change) {
    Tensor x = Tensor::ones(3, 2);
    change(x, Index{1});
    return x.data();
  };
  CHECK(after([](Tensor& x, Index n) { x.set({n}, {n}, 0.0); }) == Values{1, 1, 1, 0, 1, 0});
  CHECK(after([](Tensor& x, Index n) { x.set({n}, {}, 0.0); }) == Values{1, 1, 0, 0, 0, 0});
  CHECK(after([](Tensor& x, Index n) { x.set({n}, {}, 0); }) == Values{1, 1, 0, 0, 0, 0});
  CHECK(after([](Tensor& x, Index n) { x.set({}, {n}, 0.0); }) == Values{1, 0, 1, 0, 1, 0});
  CHECK(after([](Tensor& x, Index n) { x.set({.stop = n}, {}, 0.0); }) == Values{0, 0, 1, 1, 1, 1});
  CHECK(after([](Tensor& x, Index n) { x.set(n, n, 0.0); }) == Values{1, 1, 1, 0, 1, 1});
}
