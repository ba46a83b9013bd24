#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <numeric>
#include <set>
#include <string>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/dense.hpp"
#include "classify/words.hpp"
#include "levels.hpp"

using namespace spiraltorch;
using doctest::Approx;

namespace {

// Eighths: half precision holds them, and float their sums of products.
std::vector<float> eighths(std::size_t count, std::uint64_t seed) {
  std::vector<float> out(count);
  for (std::size_t i = 0; i < count; ++i) {
    out[i] = static_cast<float>(classify::hashed(seed, i) % 33) / 8 - 2;
  }
  return out;
}

}  // namespace

TEST_CASE("sums, products and steps of rows follow their formulas") {
  each_level([] {
    constexpr std::size_t kDim = 96, kRows = 37;
    const classify::Kernels& k = classify::kernels();
    const auto rows = eighths(kRows * kDim, 1), x = eighths(kDim, 2);
    std::vector<classify::Half> halves(rows.size());
    k.narrow(rows, halves.data());
    const std::vector<classify::Term> terms{{3, 0.5F}, {36, -2.0F}, {3, 1.0F}};
    std::vector<float> a(kDim), b(kDim), c(kDim);
    k.floats.sum(rows.data(), kDim, terms, a.data());
    k.halves.sum(halves.data(), kDim, terms, b.data());
    CHECK(a == b);
    for (std::size_t i = 0; i < kDim; ++i) {
      CHECK(a[i] == 1.5F * rows[3 * kDim + i] - 2 * rows[36 * kDim + i]);
    }
    k.halves.dots(halves.data(), kDim, x.data(), {a.data(), kRows});
    classify::ClassPanels(rows, kDim).score(x.data(), 1, c.data());
    for (std::size_t i = 0; i < kRows; ++i) {
      CHECK(a[i] == std::inner_product(x.begin(), x.end(), &rows[i * kDim], 0.0F));
      CHECK(c[i] == a[i]);
    }
    std::vector<float> moved = rows, squares(kRows, 1.0F);
    k.descend({moved.data(), squares.data(), kDim, 0.1F}, terms, x.data());
    const double square = std::inner_product(x.begin(), x.end(), x.begin(), 0.0) / kDim;
    const double step = 0.05 / std::sqrt(1 + 0.25 * square) + 0.1 / std::sqrt(1 + 1.25 * square);
    for (std::size_t i = 0; i < kDim; ++i) {
      CHECK(moved[3 * kDim + i] == Approx(rows[3 * kDim + i] - step * x[i]));
    }
  });
}

TEST_CASE("a softmax of any length") {
  each_level([] {
    for (const int count : {1, 7, 16, 33}) {
      const auto scores = eighths(64, 3);
      const auto size = static_cast<std::size_t>(count);
      std::vector<float> shares = scores;
      CHECK(&scores[classify::kernels().softmax(shares.data(), size, 3.0F)] ==
            std::max_element(scores.data(), scores.data() + count));
      double sum = 0.0;
      for (std::size_t i = 0; i < size; ++i) sum += std::exp(scores[i]);
      for (std::size_t i = 0; i < size; ++i)
        CHECK(shares[i] == Approx(3 * std::exp(scores[i]) / sum));
    }
  });
}

TEST_CASE("scores are damped by their lead") {
  each_level([] {
    for (const int count : {1, 7, 16, 33}) {
      const auto scores = eighths(64, 4);
      const auto end = scores.begin() + count;
      const double lead = *std::max_element(scores.begin(), end) -
                          std::accumulate(scores.begin(), end, 0.0) / count;
      const auto size = static_cast<std::size_t>(count);
      std::vector<float> damped = scores;
      classify::kernels().damp(damped.data(), size, 0.5F);
      for (std::size_t i = 0; i < size; ++i) {
        CHECK(damped[i] == Approx(scores[i] / std::sqrt(1 + lead / 2)));
      }
    }
  });
}

TEST_CASE("words of any script") {
  using namespace std::string_literals;
  classify::Words words;
  words.read("Tea-Bag\0ЧАЙ\u00A0緑茶 5g\xFF"s, 0);
  std::string all;
  for (std::size_t i = 0; i < words.size(); ++i) all += words.spelling(i) + '|';
  CHECK(all == "tea|-|bag|чай|緑|茶|5g|\uFFFD|");
  classify::Keys keys;
  words.add_parts(3, keys);
  CHECK(keys.size() == 1 + 3 + 2 + 1);
}

TEST_CASE("a corpus in a file is the one in memory, and equal texts are held out together") {
  using classify::Corpus;
  const auto rows_of = [](std::size_t in_memory, Corpus::Part part) {
    std::int64_t row = 0;
    std::string cell;
    const auto next = [&](classify::Item& item, classify::Facts& facts) {
      cell = (row % 2 == 0 ? "text " : "TEXT  ") + std::to_string(row / 2);
      item = {{cell}, {static_cast<float>(row)}};
      facts = {.row = row, .label = static_cast<classify::Node>(std::min<std::int64_t>(row, 100))};
      return row++ < 10000;
    };
    Corpus corpus("test", next, in_memory);
    corpus.hold_out(0.25, {});
    std::vector<std::int64_t> out;
    const auto visit = [&](std::span<const classify::Record> records) {
      classify::Item item;
      for (const classify::Record& record : records) {
        record.unpack(item);
        out.push_back(static_cast<std::int64_t>(item.features.at(0)));
      }
    };
    corpus.each(part, visit, 7);
    return out;
  };
  const auto learnt = rows_of(1000, Corpus::Part::learnt), held = rows_of(1000, Corpus::Part::held);
  CHECK(learnt == rows_of(10000000, Corpus::Part::learnt));
  CHECK(!std::is_sorted(learnt.begin(), learnt.end()));
  CHECK(learnt.size() + held.size() == 10000);
  const std::set<std::int64_t> out(held.begin(), held.end());
  CHECK(static_cast<double>(out.size()) == Approx(2500).epsilon(0.1));
  CHECK(*out.begin() >= 100);  // each of these is all that its class has
  CHECK(std::all_of(out.begin(), out.end(), [&](auto row) { return out.contains(row ^ 1); }));
}
