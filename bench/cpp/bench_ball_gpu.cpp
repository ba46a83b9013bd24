// Times geometry on a GPU: bench_ball_gpu DEVICE [name...]. Prints one line a figure, with tabs
// between name, milliseconds, GB/s of bytes read and written, and the largest error of a row
// against the CPU's double, relative to the row; 0 and −1 where not taken. Calls are enqueued and
// awaited once. `bench/gpu/bench_ball_gpu.py` runs it beside PyTorch.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/nn/parameter.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/probe.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "timing.hpp"

namespace st = spiraltorch;

namespace {

using st::Tensor;
using Function = std::function<Tensor(const Tensor&, const Tensor&)>;

constexpr std::int64_t kRows = 1000000;
constexpr std::int64_t kDrawn = 50000;  // rows, which are repeated

// Spread evenly over [0, 1) as i grows, for an irrational step.
double fraction(std::int64_t i, double step) {
  return std::fmod(static_cast<double>(i + 1) * step, 1.0);
}

double norm_of_point(std::int64_t i, double step) {
  return 1.0 - std::pow(1e-5, fraction(i, step));
}

Tensor rows_of_norms(std::int64_t rows, std::int64_t cols, unsigned seed,
                     const std::function<double(std::int64_t)>& norm) {
  std::vector<float> out = Tensor::randn(rows, cols, seed).data();
  for (std::int64_t i = 0; i < rows; ++i) {
    const auto row =
        std::span(out).subspan(static_cast<std::size_t>(i * cols), static_cast<std::size_t>(cols));
    double squares = 0.0;
    for (const double entry : row) squares += entry * entry;
    const double scale = norm(i) / std::sqrt(squares);
    for (float& entry : row) entry = static_cast<float>(static_cast<double>(entry) * scale);
  }
  return {rows, cols, out};
}

// Norms up to 1 − 10⁻⁵, as many in each decade of their distance from 1.
Tensor points(std::int64_t rows, std::int64_t cols, unsigned seed) {
  return rows_of_norms(rows, cols, seed,
                       [&](std::int64_t i) { return norm_of_point(i, std::sqrt(seed)); });
}

// Of hyperbolic lengths up to 4 at the points of this seed.
Tensor steps(std::int64_t cols, unsigned seed) {
  return rows_of_norms(kDrawn, cols, seed + 100, [&](std::int64_t i) {
    return 2.0 * fraction(i, std::sqrt(7.0)) *
           (1.0 - std::pow(norm_of_point(i, std::sqrt(seed)), 2));
  });
}

double largest_error(const Tensor& on_gpu, const Tensor& expected) {
  const Tensor got = on_gpu.to(expected.device());
  double worst = 0.0;
  for (std::int64_t i = 0; i < got.rows(); ++i) {
    double apart = 0.0;
    double size = 0.0;
    for (std::int64_t j = 0; j < got.cols(); ++j) {
      const double entry = expected(i, j);
      apart += std::pow(got(i, j) - entry, 2);
      size += entry * entry;
    }
    if (std::isnan(apart)) return HUGE_VAL;
    worst = std::max(worst, std::sqrt(apart / size));
  }
  return worst;
}

// Forward and backward.
std::pair<Tensor, Tensor> gradients(const Function& f, const Tensor& x, const Tensor& y,
                                    const Tensor& g) {
  Tensor first = x.detach();
  Tensor second = y.detach();
  first.requires_grad_();
  second.requires_grad_();
  f(first, second).backward(g);
  return {first.grad().value_or(Tensor()), second.grad().value_or(Tensor())};
}

struct Bench {
  st::DeviceId device;
  std::vector<std::string> wanted;  // beginnings of names
  st::PoincareBall ball{-1.0};

  [[nodiscard]] bool wants(const std::string& name) const {
    return wanted.empty() || std::any_of(wanted.begin(), wanted.end(),
                                         [&](const std::string& w) { return name.starts_with(w); });
  }

  [[nodiscard]] Tensor repeated(const Tensor& drawn) const {
    return Tensor::cat_rows(std::vector<Tensor>(kRows / kDrawn, drawn.to(device)));
  }

  void time(const std::string& name, const std::function<void()>& call, std::int64_t words = 0,
            double error = -1.0) const {
    constexpr int kCalls = 20;
    if (!wants(name)) return;
    const auto round = [&] {
      for (int i = 0; i < kCalls; ++i) call();
      st::synchronize(device);
    };
    const double one = median_seconds(round) / kCalls;
    std::printf("%s\t%.4f\t%.0f\t%.1e\n", name.c_str(), one * 1e3,
                4e-9 * static_cast<double>(words) / one, error);
  }

  void copy() const {
    const auto from = Tensor::zeros(1 << 14, 1 << 14, {.device = device});
    const auto to = Tensor::zeros(1 << 14, 1 << 14, {.device = device});
    const auto bytes = 4 * static_cast<std::size_t>(from.size());
    time(
        "copy", [&] { st::copy_bytes(*from.buffer(), 0, *to.buffer(), 0, bytes); },
        2 * from.size());
  }

  void both_ways(const std::string& name, const Function& f, const Tensor& x,
                 const Tensor& y) const {
    if (!wants(name)) return;
    const Tensor value = f(x, y);
    const Tensor g = Tensor::randn(value.rows(), value.cols(), 9);
    const Tensor all_x = repeated(x);
    const Tensor all_y = repeated(y);
    const Tensor all_g = repeated(g);
    time(
        name, [&] { f(all_x, all_y); }, 2 * all_x.size() + all_g.size(),
        largest_error(f(x.to(device), y.to(device)), value));
    const auto got = gradients(f, x.to(device), y.to(device), g.to(device));
    const auto expected = gradients(f, x, y, g);
    time(
        name + " and backward", [&] { gradients(f, all_x, all_y, all_g); },
        6 * all_x.size() + 2 * all_g.size(),
        std::max(largest_error(got.first, expected.first),
                 largest_error(got.second, expected.second)));
  }

  void row_wise(std::int64_t cols) const {
    const std::string shape = " 1000000x" + std::to_string(cols);
    const Tensor x = points(kDrawn, cols, 2);
    const Tensor y = points(kDrawn, cols, 3);
    both_ways("dist" + shape, [&](auto& a, auto& b) { return ball.dist(a, b); }, x, y);
    both_ways(
        "expmap" + shape, [&](auto& a, auto& v) { return ball.expmap(a, v); }, x, steps(cols, 2));
    both_ways("logmap" + shape, [&](auto& a, auto& b) { return ball.logmap(a, b); }, x, y);
    const st::Lorentz hyperboloid(-1.0);
    both_ways(
        "Lorentz dist" + shape, [&](auto& a, auto& b) { return hyperboloid.dist(a, b); },
        ball.to_lorentz(x), ball.to_lorentz(y));
    const Tensor all = repeated(x);
    time("gyromidpoint" + shape, [&] { static_cast<void>(ball.gyromidpoint(all)); }, all.size());
    st::nn::Parameter table(all, ball);
    table.set_grad(repeated(y));
    st::optim::RiemannianAdam adam(std::vector{table});
    time("RiemannianAdam" + shape, [&] { adam.step_finite(); }, 5 * all.size() + 2 * kRows);
  }

  void all_pairs(std::int64_t cols) const {
    constexpr std::int64_t kPoints = 2048;
    const std::string name = "dist_matrix 2048x2048x" + std::to_string(cols);
    const Function f = [&](auto& a, auto& b) { return ball.dist_matrix(a, b); };
    const Tensor x = points(kPoints, cols, 2).to(device);
    const Tensor y = points(kPoints, cols, 3).to(device);
    const Tensor g = Tensor::randn(kPoints, kPoints, 9).to(device);
    time(name, [&] { f(x, y); });
    time(name + " and backward", [&] { gradients(f, x, y, g); });
  }
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "usage: bench_ball_gpu DEVICE [name...]\n");
    return 2;
  }
  try {
    const Bench bench{st::resolve_device("bench_ball_gpu", argv[1], true), {argv + 2, argv + argc}};
    bench.copy();
    for (const std::int64_t cols : {10, 64}) {
      bench.row_wise(cols);
      bench.all_pairs(cols);
    }
  } catch (const std::exception& e) {
    std::fprintf(stderr, "%s\n", e.what());
    return 1;
  }
  return 0;
}
