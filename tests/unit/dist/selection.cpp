#include <cmath>
#include <random>

#include "world.hpp"

namespace {

// This rank's range of a random division, which may be empty.
st::Slice random_share(std::int64_t count, std::mt19937& random) {
  std::vector<std::int64_t> cuts{0, count};
  for (int r = 1; r < world().world_size(); ++r) {
    cuts.push_back(random() % 4 == 0 ? cuts[random() % cuts.size()]
                                     : static_cast<std::int64_t>(random()) % count);
  }
  std::ranges::sort(cuts);
  return {cuts.begin()[world().rank()], cuts.begin()[world().rank() + 1]};
}

// Rows of distinct numbers, of ties, of special ones, nearly without and without a number.
Tensor hard_rows(std::int64_t cols, std::mt19937& random) {
  const std::vector<double> special{0.0,   -0.0,   HUGE_VAL,     -HUGE_VAL,
                                    1e-45, -1e-45, std::nan(""), -std::nan("")};
  return Tensor::from_fn(5, cols, [&](auto i, auto) {
    if (i < 2) return static_cast<double>(random() % (i == 0 ? 1000003 : 3)) * 0.37 - 9e4;
    if (i == 2) return special[random() % special.size()];
    return i == 3 && random() % 100 == 0 ? 1.0 : std::nan("");
  });
}

}  // namespace

TEST_CASE("dist: a selection over columns has the bytes of one tensor") {
  std::mt19937 random(1);
  using Whole = st::RankResult (*)(const Tensor&, std::int64_t, const st::RankOptions&);
  const std::vector<std::pair<Whole, decltype(&st::distributed::topk)>> kinds{
      {st::topk, st::distributed::topk},
      {st::midk, st::distributed::midk},
      {st::bottomk, st::distributed::bottomk}};
  for (const auto& [cols, k] : {std::pair{1, 1},
                                {9, 0},
                                {9, 9},
                                {300, 7},
                                {5000, 1},
                                {5000, 100},
                                {9000, 4096},
                                {4200, 4200}}) {
    for (const auto& [whole, shared] : kinds) {
      for (const auto nan : {st::NanPolicy::last, st::NanPolicy::largest}) {
        const Tensor x = hard_rows(cols, random);
        const st::Slice own = random_share(cols, random);
        const bool sorted = random() % 2 == 0;
        const auto expected = whole(x, k, {.sorted = sorted, .nan = nan});
        const Tensor local = own.start == own.stop ? Tensor::empty(5, 0) : x.slice({}, own);
        const auto found =
            shared(k == 7 ? local.to(world().device()) : local, k, {.sorted = sorted, .nan = nan});
        CHECK(same_bits(found.values, expected.values));
        CHECK(found.indices.data() == expected.indices.data());
      }
    }
  }
}

TEST_CASE("dist: all ranks refuse a selection alike") {
  const int p = world().world_size();
  Tensor x(3, 4);
  x.set(2, 0, std::nan(""));
  if (world().rank() == p - 1) x.set(1, 3, std::nan(""));
  check_fails(Errc::non_finite, {"row 1, column " + std::to_string(4 * p - 1)},
              [&] { (void)st::distributed::topk(x, 1, {.nan = st::NanPolicy::raise}); });
  check_error(Errc::invalid_value, [&] { (void)st::distributed::midk(x, 4 * p + 1); });
  check_error(Errc::empty_input, [&] { (void)st::distributed::midk({}, 1); });
  CHECK(st::distributed::topk(x, 1, {.shard = "rows"}).indices.data() ==
        std::vector<std::int64_t>{0, 0, 1});
}

#ifndef SPIRALTORCH_NO_TOOLKIT
TEST_CASE("dist: neighbours over shards have the bytes of one index") {
  std::mt19937 random(2);
  const Tensor some = Tensor::randn(300, 3, 1).project_to_poincare(-1),
               all = Tensor::cat_rows({some, some});
  const Tensor requested = Tensor::randn(40, 3, 2).project_to_poincare(-1);
  for (const std::int64_t k : {1, 2, 7, 30, 599, 1000}) {
    const st::Slice own = random_share(all.rows(), random);
    const auto index =
        own.start == own.stop ? nullptr : std::make_unique<st::search::Index>(all.slice(own, {}));
    const auto found = st::distributed::nearest(index.get(), requested, k),
               expected = st::search::Index(all).nearest(requested, k);
    CHECK(found.rows.data() == expected.rows.data());
    CHECK(same_bits(found.distances, expected.distances));
  }
}
#endif
