#include "runtime/calls/optim.hpp"

#include <cmath>
#include <cstring>

#include "ball.hpp"
#include "spiraltorch/base/limits.hpp"

using namespace ball_test;
using spiraltorch::ElementType;
using spiraltorch::OpId;

namespace {

// What a rule is, in the order of the kernel's arguments.
struct Rule {
  bool adam = false, nesterov = false, decoupled = false, amsgrad = false, momentum = false;
  double decay = 0.0;
};

constexpr Rule kRules[] = {
    {},
    {.decay = 0.1},
    {.momentum = true},
    {.nesterov = true, .momentum = true, .decay = 0.1},
    {.adam = true},
    {.adam = true, .amsgrad = true, .decay = 0.1},
    {.adam = true, .decoupled = true, .decay = 0.5},
};

In state(std::int64_t rows, std::int64_t cols, unsigned seed, bool positive) {
  In out = normal(rows, cols, seed, 0.3F);
  if (!positive) return out;
  for (auto& word : out.words) word &= 0x7fffffffU;
  return out;
}

// Every third row's gradient is zero.
In gradient(std::int64_t rows, std::int64_t cols, unsigned seed) {
  In out = normal(rows, cols, seed);
  for (std::int64_t i = 0; i < rows; i += 3) {
    for (std::int64_t j = 0; j < cols; ++j) out.words[static_cast<std::size_t>(i * cols + j)] = 0;
  }
  return out;
}

void compare(const Rule& rule, const In& w, double kappa, bool lazy, bool listed,
             double tolerance = 1e-5) {
  CAPTURE(rule.adam);
  CAPTURE(rule.decay);
  CAPTURE(kappa);
  CAPTURE(lazy);
  CAPTURE(listed);
  CAPTURE(w.cols);
  const bool ball = kappa > 0.0;
  const std::int64_t rows = listed ? w.rows / 2 : w.rows;
  std::vector<In> in{gradient(rows, w.cols, 2)};
  if (listed) {
    In list{1, rows, Words(static_cast<std::size_t>(rows)), rows};
    list.type = ElementType::i32;
    for (std::int64_t i = 0; i < rows; ++i) {
      list.words[static_cast<std::size_t>(i)] = static_cast<std::uint32_t>(2 * i + 1);
    }
    in.push_back(list);
  }
  const auto out_of = [](const In& x) { return Out{.shape = {x.rows, x.cols}, .start = x.words}; };
  std::vector<Out> out{out_of(w)};
  if (rule.adam || rule.momentum) out.push_back(out_of(state(w.rows, w.cols, 3, false)));
  for (int k = 0; rule.adam && k < (rule.amsgrad ? 2 : 1); ++k) {
    out.push_back(out_of(state(w.rows, ball ? 1 : w.cols, 4 + static_cast<unsigned>(k), true)));
  }
  std::vector<double> scalars{0.1, rule.decay, 0.9, 0.99, 1e-8, 0.19, 0.02};
  if (ball) scalars.insert(scalars.begin(), kappa);
  const std::vector<std::int64_t> ints{rule.adam, rule.nesterov, rule.decoupled, lazy, listed};
  const OpId op = ball ? OpId::ball_optim_step : OpId::optim_step;
  const auto want = run(kCpu, op, in, out, scalars, ints);
  const auto got = run(kGpu, op, in, out, scalars, ints);
  const double size = ball ? std::max(1.0, 1.0 / std::sqrt(kappa)) : 1.0;
  for (std::size_t k = 0; k < out.size(); ++k) {
    CAPTURE(k);
    check_close(as_floats(got[k]), as_floats(want[k]), tolerance, 0.1 * tolerance * size);
    // Rows that are left alone keep their bits on both.
    for (std::size_t i = 0; i < want[k].size(); ++i) {
      if (want[k][i] == out[k].start[i] && k == 0) CHECK(got[k][i] == want[k][i]);
    }
  }
}

In flat_table(std::int64_t rows, std::int64_t cols) { return normal(rows, cols, 1); }

}  // namespace

TEST_CASE("optim: flat rules, eager and lazy, all rows and some") {
  if (!adapter_here()) return;
  for (const Rule& rule : kRules) {
    for (const std::int64_t cols : {1, 7, 10, 600}) {
      for (const bool lazy : {false, true}) {
        for (const bool listed : {false, true}) {
          compare(rule, flat_table(cols == 600 ? 5 : 301, cols), 0.0, lazy, listed);
        }
      }
    }
  }
}

TEST_CASE("optim: rules on the ball, eager and lazy, all rows and some") {
  if (!adapter_here()) return;
  for (const Rule& rule : kRules) {
    for (const double kappa : by_effort<double>({0.5, 1e-6}, {0.5, 1.0, 2.0, 1e-6})) {
      for (const std::int64_t cols : by_effort<std::int64_t>({10}, {1, 10, 600})) {
        for (const bool lazy : {false, true}) {
          const std::int64_t rows = cols == 600 ? 5 : 129;
          const bool listed = lazy != (cols == 10);
          compare(rule, points(rows, cols, kappa, 1, kInnerNorms), kappa, lazy, listed);
          // At the rim, and beyond it, a unit in the last place of a pair grows by λ².
          compare(rule, points(rows, cols, kappa, 1), kappa, lazy, listed, 1e-3);
        }
      }
    }
  }
}

TEST_CASE("optim: rows are brought inside from the same norm on as on the CPU") {
  if (!adapter_here()) return;
  // λ jumps there. Rounding scatters these rows to both sides.
  for (const double rim : {spiraltorch::kBallMax, spiraltorch::kWidestRim}) {
    const std::vector<In> in{normal(200, 10, 2),
                             rows_of_norms(200, 10, 1.0, {spiraltorch::ball_edge(rim)}, 1)};
    const auto on = [&](spiraltorch::DeviceId device) {
      const Out out{{1, 1}, ElementType::f64};
      return as_doubles(run(device, OpId::optim_squares, in, {out}, {1.0, rim}, {0})[0]);
    };
    check_rows(on(kGpu), on(kCpu), 1, 1e-6);
  }
}

TEST_CASE("optim: a step too long for float32 ends on the rim") {
  if (!adapter_here()) return;
  const In x = points(40, 10, 1.0, 1, kInnerNorms);
  for (const double rate : {1e3, 1e12, 1e30}) {
    CAPTURE(rate);
    const auto on = [&](spiraltorch::DeviceId device) {
      return as_floats(run(device, OpId::ball_optim_step, {normal(40, 10, 2, 1e37F)},
                           {{.shape = {40, 10}, .start = x.words}},
                           {1.0, rate, 0.0, 0.0, 0.0, 1e-8, 1.0, 1.0}, {0, 0, 0, 0, 0})[0]);
    };
    check_rows(on(kGpu), on(kCpu), 10, 1e-6);
  }
}

TEST_CASE("optim: a row on the ball learns again after a long rest") {
  if (!adapter_here()) return;
  // Without gradients the momentum fades far sooner than the second moment.
  for (const std::size_t moments : {1U, 2U}) {
    CAPTURE(moments);
    const auto on = [&](spiraltorch::DeviceId device) {
      std::vector<Out> all{{.shape = {4, 10}, .start = points(4, 10, 1.0, 0, kInnerNorms).words},
                           {.shape = {4, 10}, .start = Words(40)}};
      all.resize(2 + moments, {.shape = {4, 1}, .start = Words(4)});
      for (int step = 0; step <= 50; ++step) {
        const In g = step % 50 == 0 ? normal(4, 10, 2) : floats(4, 10, std::vector<float>(40));
        const auto after = run(device, OpId::ball_optim_step, {g}, all,
                               {1.0, 0.01, 0.0, 0.1, 0.99, 1e-8, 1.0, 1.0}, {1, 0, 0, 0, 0});
        for (std::size_t k = 0; k < all.size(); ++k) all[k].start = after[k];
      }
      return all;
    };
    const std::vector<Out> got = on(kGpu);
    const std::vector<Out> want = on(kCpu);
    for (std::size_t k = 0; k < got.size(); ++k) {
      CAPTURE(k);
      check_rows(as_floats(got[k].start), as_floats(want[k].start), got[k].shape.cols, 1e-3);
    }
  }
}

TEST_CASE("optim: squares of gradients in slots") {
  if (!adapter_here()) return;
  for (const std::int64_t cols : {1, 10, 600}) {
    const In g = gradient(77, cols, 2);
    for (const double kappa : {0.0, 1.0, 0.25}) {
      std::vector<In> in{g};
      if (kappa > 0.0) in.push_back(points(77, cols, kappa, 1));
      const std::vector<Out> out{{{1, 3}, ElementType::f64}};
      const auto want = as_doubles(run(kCpu, OpId::optim_squares, in, out, {kappa}, {1})[0]);
      const auto got = as_doubles(run(kGpu, OpId::optim_squares, in, out, {kappa}, {1})[0]);
      CHECK(got[1] == doctest::Approx(want[1]).epsilon(1e-6));
      CHECK(as_u64(run(kGpu, OpId::optim_squares, in, out, {kappa}, {1})[0])[2] ==
            (static_cast<std::uint64_t>(kSentinel) << 32U | kSentinel));
    }
  }
}

TEST_CASE("optim: squares of gradients that are not finite are not either") {
  if (!adapter_here()) return;
  for (const std::int64_t cols : {1, 10, 600}) {
    for (const std::uint32_t bits : {0x7F800000U, 0xFF800000U, 0x7FC00000U}) {
      CAPTURE(cols);
      CAPTURE(bits);
      In g = gradient(77, cols, 2);
      g.words[static_cast<std::size_t>(5 * cols)] = bits;
      for (const double kappa : {0.0, 1.0}) {
        std::vector<In> in{g};
        if (kappa > 0.0) in.push_back(points(77, cols, kappa, 1));
        for (const auto device : {kCpu, kGpu}) {
          const Out out{{1, 1}, ElementType::f64};
          const auto got = as_doubles(run(device, OpId::optim_squares, in, {out}, {kappa}, {0})[0]);
          CHECK_FALSE(std::isfinite(got[0]));
        }
      }
    }
  }
}

TEST_CASE("optim: sums of a list of tensors") {
  using spiraltorch::ListedSums;
  if (!adapter_here()) return;
  const std::vector<spiraltorch::Shape> shapes{{1, 1}, {77, 1}, {77, 10}, {40, 600}, {3000, 7}};
  std::vector<In> in;
  std::vector<std::int64_t> has_weights;
  for (int round = 0; round < 6; ++round) {  // more tensors than one launch takes
    for (const auto& [rows, cols] : shapes) {
      in.push_back(gradient(rows, cols, static_cast<unsigned>(round)));
      has_weights.push_back(round % 2);
      if (round % 2 == 1) in.push_back(normal(rows, cols, 9));
    }
  }
  in.back().words[3] = 0x7FC00000U;  // a NaN among the weights of a row without a gradient

  for (const auto device : {kCpu, kGpu}) {
    const Words words =
        run(device, OpId::list_sums, in, {{{std::ssize(has_weights), 8}}}, {}, has_weights)[0];
    auto next = in.begin();
    for (std::size_t k = 0; k < has_weights.size(); ++k) {
      CAPTURE(k);
      ListedSums got{};
      std::memcpy(static_cast<void*>(&got), words.data() + 8 * k, sizeof got);
      const In& x = *next++;
      const std::vector<float> values = as_floats(x.words);
      const std::vector<float> weights = as_floats(has_weights[k] != 0 ? (next++)->words : x.words);
      CHECK(std::isnan(got.squares[0]) == (k + 1 == has_weights.size()));
      if (std::isnan(got.squares[0])) continue;

      double squares = 0, weight_squares = 0;
      for (std::size_t i = 0; i < values.size(); ++i) {
        squares += std::pow(double{values[i]}, 2);
        weight_squares +=
            values[i] != 0 && has_weights[k] != 0 ? std::pow(double{weights[i]}, 2) : 0;
      }
      const std::int64_t rows = x.rows - (x.rows + 2) / 3;
      CHECK(got.rows == rows * (has_weights[k] != 0 ? 1 : x.cols));
      CHECK(double{got.squares[0]} + got.squares[1] == doctest::Approx(squares).epsilon(1e-7));
      CHECK(double{got.weight_squares[0]} + got.weight_squares[1] ==
            doctest::Approx(weight_squares).epsilon(1e-7));
    }
  }
}

TEST_CASE("optim: a list of tensors is scaled in place") {
  if (!adapter_here()) return;
  std::vector<Out> out;
  for (unsigned k = 0; k < 30; ++k) {
    const std::int64_t cols = 1 + 70 * std::int64_t{k};
    out.push_back({{3, cols}, ElementType::f32, normal(3, cols, k).words});
  }
  for (const auto device : {kCpu, kGpu}) {
    const auto got = run(device, OpId::list_scale, {}, out, {0.3});
    for (std::size_t k = 0; k < out.size(); ++k) {
      std::vector<float> expected = as_floats(out[k].start);
      for (float& value : expected) value *= 0.3F;
      CHECK(as_floats(got[k]) == expected);
    }
  }
}
