// Layers that add points: residual connections, and sums that are scaled onto the hyperboloid.
// pooling_layers.cpp has the same formulas for the CPU, and explains them.

template <class Call>
DEVICE Row<float> combined(const Call& c, const Row<float>& x, const Row<float>& y) {
  return fused(y, c.weight.at(0), x) * static_cast<float>(c.scale);
}

// The residual connection that adds spatial coordinates. y may lack its time.
template <class Call>
DEVICE void residual_sum(const Call& c) {
  const float offset = 1 / value_of(c.kappa);
  each_row(c.rows, [&](i32 i) {
    const Row<float> x = load<float>(c.x.last(i, c.width)), y = load<float>(c.y.last(i, c.width));
    const Row<float> s = combined(c, x, y);
    PointInRow{i, c.width}.write(c.points, sqrt(offset + dot(s, s)), s);
  });
}

template <class Call>
DEVICE void residual_sum_gradient(const Call& c) {
  const float offset = 1 / value_of(c.kappa), weight = c.weight.at(0);
  double rates = 0, grad_weight = 0;
  each_row(c.rows, [&](i32 i) {
    const float g_time = c.grad_output.get(i, 0);
    const Row<float> g = load<float>(c.grad_output.last(i, c.width));
    const Row<float> x = load<float>(c.x.last(i, c.width)), y = load<float>(c.y.last(i, c.width));
    const Row<float> s = combined(c, x, y);
    const float rate = g_time / sqrt(offset + dot(s, s));
    const Row<float> grad_x = fused(s, rate, g) * static_cast<float>(c.scale);
    store_gradient(c.grad_x, i, c.width, grad_x);
    store_gradient(c.grad_y, i, c.width, grad_x * weight);
    rates += rate;
    grad_weight += dot(grad_x, y);
  });
  store_sum(c.sums, kGradLogKappa, rates * offset / -2);
  store_sum(c.sums, kGradWeight, grad_weight);
}

// The residual connection that takes a centroid. The cosh of the distance cancels for close points,
// so it is computed in double.
struct Pair {
  Row<double> x, y;
  double w, xx, xy, yy, x_time, y_time, cosh, factor, time;

  template <class Call>
  DEVICE Pair(const Call& c, i32 i)
      : x(load<double>(c.x.last(i, c.width))), y(load<double>(c.y.last(i, c.width))) {
    const double kappa = value_of(c.kappa);
    w = fabsf(c.weight.at(0));
    xx = dot(x, x);
    xy = dot(x, y);
    yy = dot(y, y);
    x_time = sqrt(xx * kappa + 1);
    y_time = sqrt(yy * kappa + 1);
    cosh = at_least(fma(x_time, y_time, -xy * kappa), 1);
    factor = c.scale / sqrt(1 + w * w + 2 * w * cosh);
    time = sqrt(factor * factor * at_least(xx + 2 * w * xy + w * w * yy, 0) + 1 / kappa);
  }
};

template <class Call>
DEVICE void residual_centroid(const Call& c) {
  each_row(c.rows, [&](i32 i) {
    const Pair p(c, i);
    store(c.points.last(i, c.width), fused(p.y, p.w, p.x) * p.factor);
    c.points.set(i, 0, p.time);
  });
}

template <class Call>
DEVICE void residual_centroid_gradient(const Call& c) {
  const double kappa = value_of(c.kappa);
  double grad_log_kappa = 0, grad_weight = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> g = load<double>(c.grad_output.last(i, c.width));
    const Pair p(c, i);
    const double w = p.w, rate = c.grad_output.get(i, 0) / p.time;
    const double with_x = rate * p.factor * (p.xy * w + p.xx) + dot(g, p.x);
    const double with_y = rate * p.factor * (p.yy * w + p.xy) + dot(g, p.y);

    // The gradient with respect to the radicand, and from it the gradient with respect to κ·C.
    const double cube = p.factor * p.factor * p.factor;
    const double grad_square = (with_y * w + with_x) * cube * -0.5 / (c.scale * c.scale);
    const double grad_coupling = grad_square * 2 * w * kappa, of_sum = rate * p.factor * p.factor;
    const double y_over_x = p.y_time / p.x_time, x_over_y = p.x_time / p.y_time;
    const double mixed = of_sum * w - grad_coupling;
    const Row<double> direct = g * p.factor;
    store_gradient(c.grad_x, i, c.width,
                   fused(p.x, grad_coupling * y_over_x + of_sum, fused(p.y, mixed, direct)));
    store_gradient(
        c.grad_y, i, c.width,
        fused(p.y, grad_coupling * x_over_y + of_sum * w * w, fused(p.x, mixed, direct * w)));

    const double growth = (p.xx * y_over_x + p.yy * x_over_y) / 2 - p.xy;
    grad_log_kappa += grad_coupling * growth - rate / (2 * kappa);
    grad_weight += p.factor * with_y + 2 * grad_square * (p.cosh + w);
  });
  store_sum(c.sums, kGradLogKappa, grad_log_kappa);
  store_sum(c.sums, kGradWeight, c.weight.at(0) < 0 ? -grad_weight : grad_weight);
}

// Weighted sums of points, in float32 or in double.

template <class T>
DEVICE T factor_of_sum(T time, T square) {
  return normalizing_factor(time, square, sizeof(T) == 8 ? 1.1102230246251565e-16 : 5.9604645e-8);
}

template <class Call>
DEVICE void normalize(const Call& c) {
  using T = typename decltype(c.totals)::Number;
  const T unit = 1 / sqrt(value_of(c.kappa));
  each_row(c.rows, [&](i32 i) {
    const T total_time = c.totals.get(i, 0);
    const Row<T> space = load<T>(c.totals.last(i, c.width));
    const auto sums = array_of(total_time, dot(space, space));
    const auto scale = once_per_row(i, c.rows, sums, [&](i32, const array<T, 2>& sum) {
      const T factor = factor_of_sum(sum[0], sum[1]);
      return array_of(factor * unit, sqrt(1 + sum[1] * factor * factor) * unit);
    });
    store(c.points.last(i, c.width), space * scale[0]);
    c.points.set(i, 0, scale[1]);
  });
}

template <class Call>
DEVICE void normalize_gradient(const Call& c) {
  using T = typename decltype(c.totals)::Number;
  const T unit = 1 / sqrt(value_of(c.kappa));
  double grad_log_kappa = 0;
  each_row(c.rows, [&](i32 i) {
    const T total_time = c.totals.get(i, 0), g_time = c.grad_output.get(i, 0);
    const Row<T> space = load<T>(c.totals.last(i, c.width)),
                 g = load<T>(c.grad_output.last(i, c.width));
    const auto sums = array_of(total_time, dot(space, space));
    const T factor = once_per_row(i, c.rows, sums, [](i32, const array<T, 2>& sum) {
      return array_of(factor_of_sum(sum[0], sum[1]));
    })[0];
    const T time = factor == 0 ? 1 : total_time * factor;
    const T along = dot(space, g) * factor + g_time * time;
    grad_log_kappa -= along * unit / 2;
    store(c.grad_totals.last(i, c.width), fused(space, along * factor, g) * (factor * unit));
    c.grad_totals.set(i, 0, (g_time - along * time) * (factor * unit));
  });
  store_sum(c.sums, kGradLogKappa, grad_log_kappa);
}
