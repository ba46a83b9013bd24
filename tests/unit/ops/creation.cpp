// Ranges, random integers, and rounding to whole numbers.
#include "spiraltorch/ops/creation.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/elementwise.hpp"

namespace spiraltorch {

using Integers = std::vector<std::int64_t>;
using Floats = std::vector<float>;

TEST_CASE("ranges have their ends") {
  CHECK(ops::arange(5, -1, -2).data() == Integers{5, 3, 1});
  CHECK(ops::arange(3, 3).size() == 0);
  CHECK(ops::linspace(-1.0, 1.0, 5).data() == Floats{-1, -0.5, 0, 0.5, 1});
  CHECK_THROWS_AS((void)ops::arange(0, 3, 0), Error);
  CHECK_THROWS_AS((void)ops::linspace(0.0, std::numeric_limits<double>::infinity(), 2), Error);
}

TEST_CASE("random integers follow their seed and stay in their range") {
  const Integers drawn = ops::randint(-2, 3, {10, 20}, 7).data();
  CHECK(drawn == ops::randint(-2, 3, {10, 20}, 7).data());
  CHECK(std::ranges::min(drawn) == -2);
  CHECK(std::ranges::max(drawn) == 2);
  CHECK_THROWS_AS((void)ops::randint(3, 3, {1, 1}), Error);

  const Integers order = ops::randperm(50, 7).data();
  CHECK(std::ranges::is_permutation(order, ops::arange(0, 50).data()));
  CHECK_FALSE(std::ranges::is_sorted(order));
}

TEST_CASE("rounding takes halves to even numbers") {
  const Tensor x(1, 4, {-1.5, -0.25, 0.5, 2.75});
  CHECK(ops::floor(x).data() == Floats{-2, -1, 0, 2});
  CHECK(ops::ceil(x).data() == Floats{-1, 0, 1, 3});
  CHECK(ops::round(x).data() == Floats{-2, 0, 0, 3});
  CHECK(ops::trunc(x).data() == Floats{-1, 0, 0, 2});
}

}  // namespace spiraltorch
