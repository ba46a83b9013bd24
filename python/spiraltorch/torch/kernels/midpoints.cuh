// The gyromidpoint of weighted points, in double. It is the centroid on the hyperboloid, so points
// of the ball are mapped there, and the result is mapped back.
//
// Points are clipped to the ball of radius `rim` at curvature −1. Points that have a time
// coordinate lie on the hyperboloid. `total` holds the time of the weighted sum, and its spatial
// coordinates.

// `factor` turns a row into spatial coordinates at curvature −1, whose time is `time`. `log_slope`
// is the derivative of its logarithm with respect to half the row's squared norm.
struct Lifted {
  double factor, time, log_slope;

  template <class Call>
  DEVICE Lifted(const Call& c, double square) {
    const double kappa = value_of(c.kappa), q = square * kappa, rim_square = c.rim * c.rim;
    const double farthest = 2 * c.rim / (1 - rim_square);  // the largest spatial norm
    const bool has_time = c.points.cols > c.width;
    if (q > (has_time ? farthest * farthest : rim_square)) {
      factor = farthest / sqrt(square);
      log_slope = -1 / square;
    } else {
      const double conformal = has_time ? 1 : 2 / (1 - q);
      factor = conformal * sqrt(kappa);
      log_slope = has_time ? 0 : conformal * kappa;
    }
    time = sqrt(1 + factor * factor * square);
  }
};

// Writes each workgroup's part of `total`.
template <class Call>
DEVICE void midpoint_sums(const Call& c) {
  Row<double> total{};
  double time = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    const auto term =
        once_per_row(i, c.rows, array_of(dot(x, x)), [&](i32 row, const array<double, 1>& square) {
          const Lifted point(c, square[0]);
          const double weight = c.weights.get(row, 0);
          return array_of(weight * point.time, weight * point.factor);
        });
    time += term[0];
    total = fused(x, term[1], total);
  });
  store_sum(c.sums, 0, time);
  store_sums(c.sums, 1, c.width, total);
}

// The centroid (m₀, m) at curvature −1, which is `scale` times the sum. It is NaN without weight.
struct Centroid {
  Row<double> space;
  double time, scale;

  template <class Call>
  DEVICE explicit Centroid(const Call& c) {
    const Row<double> klein = load<double>(c.total.last(0, c.width)) * (1 / c.total.at(0));
    time = 1 / sqrt(1 - dot(klein, klein));
    scale = time / c.total.at(0);
    space = klein * time;
  }
};

template <class Call>
DEVICE void midpoint(const Call& c) {
  const Centroid mean(c);
  const double unit = 1 / sqrt(value_of(c.kappa));
  const bool has_time = c.result.cols > c.width;
  store(c.result.last(once(), c.width), mean.space * (has_time ? unit : unit / (1 + mean.time)));
  if (has_time) c.result.set(once(), 0, mean.time * unit);
}

// Writes the gradient with respect to `total`. Lengths scale with √κ, so the gradient with respect
// to log √κ is Σ length · ∂loss/∂length, and the result's term of it goes to `of_result`.
template <class Call>
DEVICE void midpoint_gradient(const Call& c) {
  const Centroid mean(c);
  const double unit = 1 / sqrt(value_of(c.kappa)), to_ball = 1 / (1 + mean.time);
  const Row<double> g = load<double>(c.grad_output.last(0, c.width)) * unit;
  const double with_mean = dot(g, mean.space);

  // The result is (m₀, m) on the hyperboloid, and m/(1 + m₀) in the ball.
  const bool has_time = c.grad_output.cols > c.width;
  const double of_space = has_time ? 1 : to_ball;
  const double grad_time =
      has_time ? c.grad_output.get(0, 0) * unit : -with_mean * to_ball * to_ball;
  const double along = with_mean * of_space + grad_time * mean.time;
  store(c.grad_total.last(once(), c.width), fused(mean.space, along, g * of_space) * mean.scale);
  c.grad_total.set(once(), 0, (grad_time - along * mean.time) * mean.scale);
  c.of_result.set_at(once(), has_time ? along : with_mean * to_ball);
}

template <class Call>
DEVICE void midpoint_sums_gradient(const Call& c) {
  const Row<double> g = load<double>(c.grad_total.last(0, c.width));
  const double g_time = c.grad_total.at(0);
  double grad_log_root = once() == 0 ? -c.of_result.at(0) : 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    const auto given = array_of(dot(x, x), dot(g, x));
    const auto factors =
        once_per_row(i, c.rows, given, [&](i32 row, const array<double, 2>& products) {
          const double square = products[0], with_g = products[1];
          const Lifted point(c, square);
          c.grad_weights.put(row, 0, point.factor * with_g + g_time * point.time);

          // The gradient is of_g·g + of_x·x.
          const double of_g = c.weights.get(row, 0) * point.factor;
          const double rate = g_time * point.factor / point.time;
          const double of_x = of_g * (rate + point.log_slope * (with_g + rate * square));
          return array_of(of_g, of_x, of_g * with_g + of_x * square);
        });
    store_gradient(c.grad_points, i, c.width, fused(x, factors[1], g * factors[0]));
    grad_log_root += factors[2];
  });
  store_sum(c.sums, kGradLogKappa, grad_log_root / 2);
}
