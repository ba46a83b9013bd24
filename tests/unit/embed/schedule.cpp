#include "embed/train/schedule.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>

#include "check_error.hpp"

using namespace spiraltorch;
using doctest::Approx;

// Rates and local negatives by hand, from docs/internals/embedding-algorithm.md and
// src/embed/README.md.

TEST_CASE("pools on a GPU: 50 epochs at a fiftieth, then 300 whose last 210 fall to 0") {
  for (const std::int64_t nodes : {10, 5000, 1'000'000}) {
    CAPTURE(nodes);
    const Schedule s({.device = "cuda"}, nodes);
    CHECK(s.total() == 350);
    CHECK(s.rate(0) == Approx(0.001));
    CHECK(s.rate(49) == Approx(0.001));
    CHECK(s.rate(50) == 0.05);
    CHECK(s.rate(139) == 0.05);
    CHECK(s.rate(245) == Approx(0.025));
    CHECK(s.rate(349) == Approx(0.05 / 210));  // one step before 0
    CHECK(Schedule({.dim = 2, .device = "cuda"}, nodes).rate(50) == Approx(0.15));
    CHECK(Schedule({.dim = 2, .manifold = "euclidean", .device = "cuda"}, nodes).rate(50) == 0.05);
  }
}

TEST_CASE("focused: the rate grows with the nodes for each negative, the burn-in's does not") {
  for (const auto& [nodes, times] : {std::pair(10, 1.0), std::pair(200, 1.0), std::pair(2000, 10.0),
                                     std::pair(20480, 102.4), std::pair(1'000'000, 102.4)}) {
    CAPTURE(nodes);
    const Schedule s({.objective = "focused", .device = "cuda"}, nodes);
    CHECK(s.rate(0) == Approx(0.005));
    CHECK(s.rate(50) == Approx(0.0083 * std::pow(times, 0.7)));
    const Schedule plane({.dim = 2, .objective = "focused", .device = "cuda"}, nodes);
    CHECK(plane.rate(50) == Approx(std::min(0.2, 3 * s.rate(50))));
    CHECK(plane.rate(0) == Approx(0.005 * plane.rate(50) / s.rate(50)));
  }
}

TEST_CASE("batches: a constant rate up to 5,000 nodes, then one that falls to 0") {
  const Schedule small({.mode = "batch"}, 5000);
  CHECK(small.total() == 320);
  CHECK(small.rate(0) == Approx(0.005));
  CHECK(small.rate(20) == 0.05);
  CHECK(small.rate(319) == 0.05);
  const Schedule large({.mode = "batch"}, 5001);
  CHECK(large.total() == 450);
  CHECK(large.rate(49) == Approx(0.002));
  CHECK(large.rate(50) == 0.1);
  CHECK(large.rate(250) == Approx(0.05));
}

TEST_CASE("each device has its default training mode") {
  for (const char* device : {"cpu", "cuda", "cuda:1", "hip"}) {
    CHECK(mode_of({.burn_in_factor = 0.1, .device = device}) == TrainingMode::pools);
    check_embedding_options({.objective = "focused", .device = device, .dtype = "float64"});
    CHECK(mode_of({.device = device, .mode = "batch"}) == TrainingMode::batch);
  }
  for (const char* gpu : {"cuda", "cuda:1", "hip"}) {
    CHECK(mode_of({.device = gpu}) == TrainingMode::pools);
  }
  CHECK(mode_of({.device = "wgpu"}) == TrainingMode::batch);
  check_fails(Errc::unsupported, {"tiles", "cuda", "'pools' or 'batch'"},
              [] { check_embedding_options({.device = "cuda", .mode = "tiles"}); });
  check_fails(Errc::unsupported, {"dim", "1025", "cuda", "at most 1024"}, [] {
    check_embedding_options({.dim = 1025, .objective = "focused", .device = "cuda"});
  });
  check_embedding_options({.dim = 1025, .device = "cuda"});  // in batches
  check_embedding_options({.dim = 1024, .device = "cuda", .goal = "parent"});
  check_fails(Errc::unsupported, {"parent", "wgpu", "'pools' on the cpu, cuda or hip"},
              [] { check_embedding_options({.device = "wgpu", .goal = "parent"}); });
  check_fails(Errc::unsupported, {"pools", "wgpu", "expected 'batch'"},
              [] { check_embedding_options({.device = "wgpu", .mode = "pools"}); });
}

TEST_CASE("a schedule's options") {
  const Schedule s(
      {.epochs = 10, .lr = 0.8, .burn_in = 2, .burn_in_factor = 0.25, .device = "cuda"}, 6000);
  const double rates[] = {0.2, 0.2, 0.8, 0.8, 0.8, 0.8, 0.8 * 6 / 7, 0.8 * 5 / 7, 0.8 * 4 / 7};
  CHECK(s.total() == 12);
  for (std::int64_t epoch = 0; epoch < 9; ++epoch) CHECK(s.rate(epoch) == Approx(rates[epoch]));
}

TEST_CASE("focused: one of 200 negatives is local, from the first epoch after burn-in") {
  const Schedule s({.objective = "focused", .mode = "pools"}, 6000);
  CHECK(s.negatives == 200);
  CHECK(s.local(49) == 0);
  for (const std::int64_t epoch : {50, 51, 349}) CHECK(s.local(epoch) == 1);
  CHECK(Schedule({.mode = "pools"}, 6000).local(349) == 0);
  const Schedule later({.local_negatives = 7, .local_from = 0.2, .epochs = 10, .burn_in = 3}, 100);
  CHECK(later.local(4) == 0);
  CHECK(later.local(5) == 7);
}
