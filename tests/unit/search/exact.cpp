#include <doctest/doctest.h>

#include "backend/cpu/simd/level.hpp"
#include "search/segmented_tree.hpp"
#include "some_points.hpp"
#include "spiraltorch/runtime/parallel.hpp"

using namespace spiraltorch;
using namespace spiraltorch::search;
using plain::Kind;

// Every answer of the trees against plain loops in double, on every instruction set of this
// machine.
namespace {

struct Asked {
  const plain::Rows& x;
  std::int64_t dim;
  const SegmentedTree& segments;
  const RowSet& some;

  [[nodiscard]] std::int64_t count() const { return std::ssize(x) / dim; }

  void compare(Query query, const std::vector<plain::Near>& all) const {
    std::vector<Hit> hits;
    search_segments(segments, query, hits);
    std::vector<plain::Near> got;
    for (const Hit& hit : hits) got.push_back({hit.order, hit.row});
    std::vector<plain::Near> want = all;
    std::erase_if(want, [&](const plain::Near& near) { return near.order > query.limit; });
    if (query.k > 0 && std::ssize(want) > query.k) want.resize(std::size_t(query.k));
    CHECK(got == want);
  }

  void ask(const double* u, std::int64_t self) const {
    const double own = plain::square(u, dim);
    const auto any = plain::scan(x, dim, u, self, [](std::int64_t) { return true; });
    const auto inner = plain::scan(x, dim, u, self, [&](std::int64_t v) {
      return plain::square(&x[std::size_t(v * dim)], dim) < own;
    });
    const auto chosen = plain::scan(x, dim, u, self, [&](std::int64_t v) {
      return std::binary_search(some.rows.begin(), some.rows.end(), v);
    });
    for (const std::int64_t k : {1, 10, 150}) {
      compare({.point = u, .k = k, .skip = self}, any);
      compare({.point = u, .k = k, .skip = self, .inner = true}, inner);
      compare({.point = u, .k = k, .skip = self, .among = &some}, chosen);
    }
    if (!any.empty()) {
      const double limit = any[any.size() / 40].order;
      compare({.point = u, .limit = limit, .skip = self}, any);
      compare({.point = u, .k = 3, .limit = limit, .skip = self}, any);
    }
  }
};

void check(const plain::Rows& x, std::int64_t dim, const SegmentedTree& segments, unsigned seed) {
  std::mt19937 engine(seed);
  const std::int64_t count = std::ssize(x) / dim;
  for (const unsigned share : {2U, 50U}) {
    std::vector<std::int64_t> rows{0};
    for (std::int64_t i = 0; i < count; ++i) {
      if (engine() % share == 0) rows.push_back(i);
    }
    const RowSet some = row_set("test", rows, count);
    const Asked requested{x, dim, segments, some};
    for (int q = 0; q < 4; ++q) {
      const std::int64_t self = engine() % count;
      requested.ask(&x[std::size_t(self * dim)], self);
      plain::Rows between(static_cast<std::size_t>(dim));  // no row's, and not a float32
      for (std::size_t j = 0; j < between.size(); ++j) {
        between[j] = 0.7 * x[std::size_t(self * dim) + j] + 0.3 * x[j];
      }
      requested.ask(between.data(), -1);
    }
  }
}

}  // namespace

TEST_CASE("answers are those of plain loops in double, on every instruction set") {
  const cpu::SimdLevel before = cpu::simd_level();
  for (const cpu::SimdLevel level : cpu::simd_levels()) {
    cpu::set_simd_level(level);
    CAPTURE(cpu::simd_level_name(level));
    for (const bool wide : {false, true}) {
      for (const Kind kind : plain::kKinds) {
        for (const auto& [count, dim] :
             {std::pair{2, 1}, {700, 3}, {3000, 2}, {3000, 10}, {1500, 40}}) {
          CAPTURE(wide);
          CAPTURE(int(kind));
          CAPTURE(count);
          CAPTURE(dim);
          const plain::Rows x = plain::points(kind, count, dim, wide, unsigned(count + dim));
          check(x, dim, SegmentedTree(tree_of(x, dim, false)), 5);
        }
      }
    }
  }
  cpu::set_simd_level(before);
}

TEST_CASE("points are found out to where float64 ends") {
  std::mt19937 engine(7);
  plain::Rows x;
  for (int i = 0; i < 6000; ++i) {
    const double inside = 1.0 - (engine() % 50 == 0 ? 0x1p-51 : 0x1p-53);
    x.push_back(engine() % 2 == 0 ? inside : -inside);
  }
  check(x, 1, SegmentedTree(tree_of(x, 1, false)), 5);
}

TEST_CASE("points that came in parts are found as if they had come at once") {
  constexpr std::int64_t kDim = 5;
  for (const Kind kind : plain::kKinds) {
    for (const bool wide : {false, true}) {
      const plain::Rows x = plain::points(kind, 6000, kDim, wide, 3);
      std::mt19937 engine(9);
      auto at = x.begin() + 1700 * kDim;
      SegmentedTree segments(tree_of({x.begin(), at}, kDim, false));
      while (at != x.end()) {
        const auto some = std::min<std::int64_t>((x.end() - at) / kDim, 1 + engine() % 700);
        segments = grown(segments, {at, at + some * kDim});
        at += some * kDim;
      }
      CHECK(segments.count == 6000);
      CHECK(segments.parts.size() > 1);
      CHECK(segments.parts.size() < 8);
      check(x, kDim, segments, 6);
      CHECK(joined(segments)->count == 6000);
    }
  }
}

TEST_CASE("a tree is the same for any number of threads, and takes few bytes a point") {
  const plain::Rows x = plain::points(Kind::spread, 20000, 10, false, 4);
  const auto one = [&] {
    const ScopedThreadCount single(1);
    return tree_of(x, 10, false);
  }();
  const ScopedThreadCount several(5);
  const auto five = tree_of(x, 10, false);
  CHECK(std::ranges::equal(one->positions, five->positions));
  CHECK(std::ranges::equal(one->boxes, five->boxes));
  CHECK(std::ranges::equal(one->children, five->children));
  CHECK(one->reaches == five->reaches);
  CHECK(one->bytes() < 70 * 20000);
}
