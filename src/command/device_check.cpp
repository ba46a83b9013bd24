#include "command/device_check.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>

#include "base/number_text.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/rank.hpp"

namespace spiraltorch::command {
namespace {

using Coordinates = std::vector<double>;
constexpr std::int64_t kSide = 170;  // large enough for a product to use the vendor's BLAS

double inner_product(const Coordinates& a, const Coordinates& b) {
  return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
}
double length_of(const Coordinates& a) { return std::sqrt(inner_product(a, a)); }

// An operation on a matrix x, and element (i, j) of its result from the rows a = x[i] and b = x[j].
struct Formula {
  std::string_view name;
  Tensor (*run)(const Tensor& x);
  double (*element)(const Coordinates& a, const Coordinates& b, std::size_t j);
};

constexpr auto kProduct = [](auto& a, auto& b, auto) { return inner_product(a, b); };

const Formula kFormulas[] = {
    {"transpose", [](auto& x) { return x.transpose().transpose(); },
     [](auto& a, auto&, auto j) { return a[j]; }},
    {"elementwise", [](auto& x) { return x.exp().hadamard(x.tanh()); },
     [](auto& a, auto&, auto j) { return std::exp(a[j]) * std::tanh(a[j]); }},
    {"reduction", [](auto& x) { return x.norm(Axis::cols); },
     [](auto& a, auto&, auto) { return length_of(a); }},
    {"small product", [](auto& x) { return ops::matmul(x.slice({.stop = 9}, {}), x, false, true); },
     kProduct},
    {"large product", [](auto& x) { return ops::matmul(x, x, false, true); }, kProduct},
    {"softmax", [](auto& x) { return x.softmax(); },
     [](auto& a, auto&, auto j) {
       double sum = 0;
       for (const double value : a) sum += std::exp(value - a[j]);
       return 1 / sum;
     }},
    {"top-k", [](auto& x) { return topk(x, 5).values; },
     [](auto& a, auto&, auto j) {
       Coordinates sorted = a;
       std::ranges::sort(sorted, std::greater());
       return sorted[j];
     }},
    {"ball distances", [](auto& x) { return PoincareBall().dist_matrix(x, x.neg()); },
     [](auto& a, auto& b, auto) {
       const double aa = inner_product(a, a), bb = inner_product(b, b);
       return std::acosh(1 + 2 * (aa + bb + 2 * inner_product(a, b)) / ((1 - aa) * (1 - bb)));
     }},
    {"ball gradient",
     [](auto& x) {
       Tensor point = x.clone();
       point.requires_grad_();
       PoincareBall().dist(point, x.scale(0)).sum().backward();
       return point.grad().value_or(x);
     },
     [](auto& a, auto&, auto j) { return 2 * a[j] / (length_of(a) * (1 - inner_product(a, a))); }},
    {"hyperboloid", [](auto& x) { return Lorentz().drop(Lorentz().expmap0(Lorentz().lift(x))); },
     [](auto& a, auto&, auto j) { return a[j] * std::sinh(length_of(a)) / length_of(a); }},
};

// The largest error of an element, relative to the largest element; NaN if one is NaN.
double error_of(const Formula& formula, DeviceId device) {
  const Tensor x = Tensor::randn(kSide, kSide, 1).scale(0.04);  // rows with a norm near 0.5
  std::vector<Coordinates> rows;
  for (const auto& row : x.tolist()) rows.emplace_back(row.begin(), row.end());
  const auto found = formula.run(x.to(device)).tolist();
  double error = 0, largest = 0;
  for (std::size_t i = 0; i < found.size(); ++i) {
    for (std::size_t j = 0; j < found[i].size(); ++j) {
      if (std::isnan(found[i][j])) return found[i][j];
      const double expected = formula.element(rows[i], rows[j], j);
      error = std::max(error, std::abs(found[i][j] - expected));
      largest = std::max(largest, std::abs(expected));
    }
  }
  return error / largest;
}

// 1 − MAP of a small tree, trained from a random start.
double embedding_error(DeviceId device) {
  std::vector<std::pair<std::string, std::string>> edges;
  for (int i = 1; i < 15; ++i) edges.emplace_back(text(i), text((i - 1) / 2));
  const Hierarchy tree = Hierarchy::from_edges(edges);
  EmbeddingOptions options{.dim = 5, .epochs = 60, .device = to_text(device)};
  options.init = "uniform";
  options.burn_in = 0;
  options.lr = 0.1;
  HierarchyEmbedding embedding(options);
  embedding.fit(tree);
  return 1 - embedding.evaluate(tree).map;
}

DeviceCheck outcome_of(std::string_view name, double limit, const std::function<double()>& run) {
  try {
    const double error = run();
    const auto digits = [](double x) { return number_text(x, std::chars_format::scientific, 1); };
    return {name, error <= limit, text("error ", digits(error), ", limit ", digits(limit))};
  } catch (const Error& e) {
    return {name, false, e.what()};
  }
}

}  // namespace

std::vector<DeviceCheck> check_device(DeviceId device) {
  std::vector<DeviceCheck> out;
  for (const Formula& formula : kFormulas) {
    out.push_back(outcome_of(formula.name, 1e-5, [&] { return error_of(formula, device); }));
  }
  out.push_back(outcome_of("embedding", 0.2, [&] { return embedding_error(device); }));
  return out;
}

}  // namespace spiraltorch::command
