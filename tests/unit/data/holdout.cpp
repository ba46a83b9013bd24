#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "base/word_stream.hpp"
#include "check_error.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/sources.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

using Numbers = std::vector<std::int64_t>;

// Sample i has the input i and its class as target.
DataLoader labelled(const std::vector<float>& classes) {
  const std::int64_t count = std::ssize(classes);
  return dataset::from_tensors(
      Tensor::from_fn(count, 1, [](std::int64_t i, std::int64_t) { return double(i); }),
      Tensor(count, 1, std::span<const float>(classes)));
}

Numbers rows_of(const DataLoader& loader, std::int64_t epoch = 0) {
  Numbers out;
  auto batches = loader.at_epoch(epoch);
  while (const auto batch = batches.next()) {
    for (const float value : batch->input.data()) out.push_back(static_cast<std::int64_t>(value));
  }
  return out;
}

std::map<float, std::int64_t> counts_of(const DataLoader& loader) {
  std::map<float, std::int64_t> out;
  for (const Batch& batch : loader.at_epoch(0)) {
    for (const float value : batch.target.data()) ++out[value];
  }
  return out;
}

Numbers sorted(Numbers numbers) {
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

}  // namespace

TEST_CASE("rows held out are disjoint from the rest, complete and the same in every epoch") {
  std::vector<float> targets(101);
  for (std::size_t i = 0; i < targets.size(); ++i) targets[i] = static_cast<float>(i) / 2;
  const DataLoader loader = labelled(targets).batched(7);
  const auto [rest, held] = loader.holdout(0.2, 3);
  CHECK(held.num_samples() == 20);
  CHECK(rest.batch_size() == 7);
  Numbers all = rows_of(rest);
  const Numbers out = rows_of(held);
  CHECK(std::is_sorted(all.begin(), all.end()));
  all.insert(all.end(), out.begin(), out.end());
  Numbers want(101);
  std::iota(want.begin(), want.end(), 0);
  CHECK(sorted(all) == want);
  CHECK(rows_of(loader.holdout(0.2, 3).second) == out);
  CHECK(rows_of(loader.holdout(0.2, 4).second) != out);

  const auto shuffled = loader.shuffle(1).holdout(0.2, 3);
  CHECK(rows_of(shuffled.second) == out);
  // What a part was cut from has one order in the first epoch; the rest of it is shuffled all the
  // same.
  const auto of_part = loader.shuffle(1).take(50).holdout(0.2, 3);
  for (const std::int64_t epoch : {0, 1}) {
    const Numbers order = rows_of(of_part.first, epoch);
    CHECK_FALSE(std::is_sorted(order.begin(), order.end()));
  }
  // Of a part in an order of its own, also where a file is read.
  const TemporaryFolder folder;
  std::string text = "x,y\n";
  for (int i = 0; i < 60; ++i) text += std::to_string(i) + ",0.5\n";
  const std::vector<dataset::Column> x{std::string("x")};
  const std::vector<dataset::Column> y{std::string("y")};
  const DataLoader part = dataset::from_csv(folder.write("a.csv", text), x, y).split(0.5, 1).first;
  const auto both = part.holdout(0.2);
  Numbers joined = rows_of(both.first);
  const Numbers some = rows_of(both.second.prefetch(1));
  CHECK(some.size() == 6);
  joined.insert(joined.end(), some.begin(), some.end());
  CHECK(sorted(joined) == sorted(rows_of(part)));

  const DataLoader later = held.shuffle(8).batched(3).prefetch(1);
  for (std::int64_t epoch = 0; epoch < 3; ++epoch) {
    CHECK(sorted(rows_of(later, epoch)) == out);
    CHECK(sorted(rows_of(shuffled.second, epoch)) == sorted(rows_of(shuffled.second)));
    CHECK(sorted(rows_of(shuffled.first, epoch)) == sorted(rows_of(shuffled.first)));
    if (epoch > 0) CHECK(rows_of(shuffled.first, epoch) != rows_of(shuffled.first));
  }
}

// Shares as of Hamilton's method of apportionment: 40, 35 and 25 of 100 rows, 10 held out, have
// 4, 3.5 and 2.5; the tie goes to the class that comes first.
TEST_CASE("classes keep their shares by largest remainder") {
  std::vector<float> classes(100, 7);
  std::fill(classes.begin() + 40, classes.begin() + 75, 2.0F);
  std::fill(classes.begin() + 75, classes.end(), 5.0F);
  const auto [rest, held] = labelled(classes).holdout(0.1);
  CHECK(counts_of(held) == std::map<float, std::int64_t>{{7, 4}, {2, 4}, {5, 2}});
  CHECK(counts_of(rest) == std::map<float, std::int64_t>{{7, 36}, {2, 31}, {5, 23}});
}

TEST_CASE("classes of two rows stand on both sides where the share allows") {
  WordStream words(5, 0, PhiloxDomain::tensors);
  for (int round = 0; round < 300; ++round) {
    std::vector<float> classes;
    std::map<float, std::int64_t> sizes;
    const auto kinds = 1 + words.below(12);
    for (std::uint64_t c = 0; c < kinds; ++c) {
      const auto size = 1 + words.below(c % 3 == 0 ? 60 : 4);
      sizes[static_cast<float>(c)] = static_cast<std::int64_t>(size);
      classes.insert(classes.end(), size, static_cast<float>(c));
    }
    if (classes.size() < 2) continue;
    shuffle_in_place(classes.data(), classes.size(), words);
    const double share = static_cast<double>(1 + words.below(98)) / 100;
    const auto [rest, held] = labelled(classes).holdout(share, words.word(), true);
    auto out = counts_of(held);
    auto left = counts_of(rest);
    const auto all = static_cast<double>(classes.size());
    const std::int64_t pairs =
        std::count_if(sizes.begin(), sizes.end(), [](const auto& s) { return s.second > 1; });
    REQUIRE(held.num_samples() == std::clamp(std::nearbyint(share * all), 1.0, all - 1));
    REQUIRE(*held.num_samples() + *rest.num_samples() == std::ssize(classes));
    for (const auto& [name, size] : sizes) {
      REQUIRE(out[name] + left[name] == size);
      if (size < 2) continue;
      if (*held.num_samples() >= pairs) REQUIRE(out[name] > 0);
      if (*rest.num_samples() >= pairs) REQUIRE(left[name] > 0);
    }
  }
}

TEST_CASE("holdout stratifies only class targets by default") {
  const DataLoader once = labelled({0, 0, 0, 1});
  CHECK(once.holdout(0.5).second.num_samples() == 2);
  CHECK(counts_of(once.holdout(0.5, 0, true).second)[0] >= 1);
  const DataLoader numbers = labelled({0, 1, 0.5, 1});
  CHECK(numbers.holdout(0.5).second.num_samples() == 2);
  CHECK_THROWS_WITH(
      (void)numbers.holdout(0.5, 0, true),
      "[holdout] stratify: got target 0.5 in sample 2, expected a class, one integer");
  const DataLoader uneven =
      dataset::from_vec({{Tensor(1, 1), Tensor(1, 2)}, {Tensor(2, 3), Tensor(2, 1)}});
  CHECK(uneven.holdout(0.5).first.num_samples() == 1);
}

TEST_CASE("classes are those of the mapped targets") {
  const DataLoader loader = labelled(std::vector<float>(40, 3)).map([](Sample s) -> Sample {
    const bool rare = s.input.item() < 10;
    return {s.input, Tensor::full(1, 1, rare ? 1 : 0)};
  });
  CHECK(counts_of(loader.holdout(0.2).second) == std::map<float, std::int64_t>{{1, 2}, {0, 6}});
}

TEST_CASE("holdout refuses invalid fractions") {
  const DataLoader loader = labelled({0, 1, 0, 1});
  for (const double share : {0.0, 1.0, -0.5, 20.0, std::nan("")}) {
    check_error(Errc::invalid_value, [&] { (void)loader.holdout(share); });
  }
  check_error(Errc::invalid_value, [&] { (void)loader.take(1).holdout(0.5); });
}
