// Layers that process each point independently. layer_detail.hpp describes their arguments, and
// row_layers.cpp has the same formulas for the CPU.

template <class Call>
DEVICE Row<float> coordinates(const Call& c, i32 i, const Row<float>& bias, const Row<float>& row) {
  const float column = c.column.at(i);
  Row<float> x = load<float>(c.space.last(i, c.width)) + bias;
  if (c.column) x = only(fused(row, column, x), c.width);
  return c.relu ? row_of<float>([&](i32 k) { return at_least(x[k], 0); }) : x;
}

template <class Call>
DEVICE void lift(const Call& c) {
  const float offset = 1 / value_of(c.kappa);
  const Row<float> bias = load<float>(c.bias.row()), row = load<float>(c.row.row());
  each_row(c.rows, [&](i32 i) {
    const Row<float> x = coordinates(c, i, bias, row);
    PointInRow{i, c.width}.write(c.points, sqrt(offset + dot(x, x)), x);
    store(c.copy.row(i), x);
  });
}

template <class Call>
DEVICE void lift_gradient(const Call& c) {
  const float offset = 1 / value_of(c.kappa);
  const Row<float> bias = load<float>(c.bias.row()), row = load<float>(c.row.row());
  Row<float> grad_bias{}, grad_row{};
  double rates = 0;
  each_row(c.rows, [&](i32 i) {
    const PointInRow point{i, c.width};
    const float g_time = point.time(c.grad_output), column = c.column.at(i);
    const Row<float> g = load<float>(point.space(c.grad_output)), x = coordinates(c, i, bias, row);
    const float rate = g_time / sqrt(offset + dot(x, x));
    const Row<float> grad_x =
        row_of<float>([&](i32 k) { return c.relu && x[k] <= 0 ? 0 : fma(x[k], rate, g[k]); });
    store_gradient(c.grad_space, i, c.width, grad_x);

    rates += rate;
    grad_bias = grad_bias + grad_x;
    if (c.column) {
      grad_row = fused(grad_x, column, grad_row);
      c.grad_column.set_at(i, dot(only(grad_x, c.width), row));
    }
  });
  store_sum(c.sums, kGradLogKappa, rates * offset / -2);
  if (c.bias) store_sums(c.sums, kVectors, c.width, grad_bias);
  if (c.row) store_sums(c.sums, kVectors + c.width, c.width, grad_row);
}

// Layer normalisation

struct Standardized {
  Row<float> row;
  float inverse_deviation;
};

template <class Call>
DEVICE Standardized standardized(const Call& c, i32 i) {
  // Subtracting the first element keeps the mean accurate for a row with a large common offset.
  const float first = c.space.get(i, c.space.cols - c.width);
  const Row<float> x = load<float>(c.space.last(i, c.width));
  const auto minus = [&](float shift) {
    return only(row_of<float>([&](i32 k) { return x[k] - shift; }), c.width);
  };
  const Row<float> centred = minus(first + sum_of(minus(first)) / c.width);
  const float inverse = 1 / sqrt(dot(centred, centred) / c.width + static_cast<float>(c.eps));
  return {centred * inverse, inverse};
}

template <class Call>
DEVICE Row<float> weights_of(const Call& c) {
  return c.weight ? load<float>(c.weight.row())
                  : only(row_of<float>([](i32) { return 1; }), c.width);
}

template <class Call>
DEVICE void layer_norm(const Call& c) {
  const float offset = 1 / value_of(c.kappa);
  const Row<float> weight = weights_of(c), bias = load<float>(c.bias.row());
  each_row(c.rows, [&](i32 i) {
    const Row<float> y = standardized(c, i).row * weight + bias;
    PointInRow{i, c.width}.write(c.points, sqrt(offset + dot(y, y)), y);
  });
}

template <class Call>
DEVICE void layer_norm_gradient(const Call& c) {
  const float offset = 1 / value_of(c.kappa);
  const Row<float> weight = weights_of(c), bias = load<float>(c.bias.row());
  Row<float> grad_weight{}, grad_bias{};
  double rates = 0;
  each_row(c.rows, [&](i32 i) {
    const PointInRow point{i, c.width};
    const float g_time = point.time(c.grad_output);
    const Row<float> g = load<float>(point.space(c.grad_output));
    const Standardized z = standardized(c, i);

    // The gradients with respect to the weight, the bias and the standardised row.
    const Row<float> y = z.row * weight + bias;
    const float rate = g_time / sqrt(offset + dot(y, y));
    const Row<float> grad_y = fused(y, rate, g), grad_z = grad_y * weight;
    rates += rate;
    grad_weight = grad_weight + grad_y * z.row;
    grad_bias = grad_bias + grad_y;

    // Standardising projects out the gradient's components along (1, …, 1) and along the result.
    const float mean = sum_of(grad_z) / c.width, slope = -dot(grad_z, z.row) / c.width;
    store_gradient(c.grad_space, i, c.width, row_of<float>([&](i32 k) {
                     return fma(z.row[k], slope, grad_z[k] - mean) * z.inverse_deviation;
                   }));
  });
  store_sum(c.sums, kGradLogKappa, rates * offset / -2);
  if (c.weight) store_sums(c.sums, kVectors, c.width, grad_weight);
  if (c.bias) store_sums(c.sums, kVectors + c.width, c.width, grad_bias);
}

// The exponential map of clipped features. At curvature −1, a row maps to a point whose spatial
// norm is h(r), where h is sinh or tanh.

struct Ray {
  double square;     // squared norm of the features
  double factor;     // scales the features to the spatial coordinates
  double time;       // time coordinate on the hyperboloid
  double grad_root;  // ∂log h/∂log √κ
  double grad_norm;  // ∂log h/∂log norm
};

template <class Call>
DEVICE Ray ray_of(const Call& c, const Row<double>& x) {
  constexpr double kFarthest = 40.0;  // the library's maximum radius on the hyperboloid
  const double square = dot(x, x), norm = sqrt(square), unit = sqrt(value_of(c.kappa));
  const double radius = unit * at_most(norm, c.max_norm);
  if (radius == 0) return {square, 1, 1 / unit, 1, 1};

  const double sine = sinh(at_most(radius, kFarthest)), cosine = sqrt(1 + sine * sine);
  const bool is_ball = c.rim > 0;
  const bool is_at_end = is_ball ? sine > c.rim * cosine : radius > kFarthest;
  const double factor = (is_ball ? at_most(sine / cosine, c.rim) : sine) / (unit * norm);
  const double grad_root = is_at_end ? 0 : radius / sine * (is_ball ? 1 / cosine : cosine);
  return {square, factor, cosine / unit, grad_root, norm >= c.max_norm ? 0 : grad_root};
}

template <class Call>
DEVICE void expmap(const Call& c) {
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.features.row(i));
    const Ray ray = ray_of(c, x);
    store(c.points.last(i, c.width), x * ray.factor);
    if (c.points.cols > c.width) c.points.set(i, 0, ray.time);
  });
}

template <class Call>
DEVICE void expmap_gradient(const Call& c) {
  const double kappa = value_of(c.kappa);
  double grad_log_kappa = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.features.row(i));
    const Row<double> g = load<double>(c.grad_output.last(i, c.width));
    const Ray ray = ray_of(c, x);

    // The gradient with respect to the logarithm of the spatial norm.
    const double rate = c.grad_output.cols > c.width ? c.grad_output.get(i, 0) / ray.time : 0;
    const double grad_length = ray.factor * (dot(g, x) + rate * ray.factor * ray.square);
    grad_log_kappa += (grad_length * (ray.grad_root - 1) - rate / kappa) / 2;

    const double radial = ray.square == 0 ? 0 : grad_length * (ray.grad_norm - 1) / ray.square;
    store(c.grad_features.row(i),
          fused(x, radial + rate * ray.factor * ray.factor, g * ray.factor));
  });
  store_sum(c.sums, kGradLogKappa, grad_log_kappa);
}
