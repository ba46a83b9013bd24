// Batch normalisation in the Poincaré ball with the gyromidpoint, in double. ball_batch_norm.cpp
// has the same formulas for the CPU, and explains them.

// The rows of `saved`. The first has the time and the spatial coordinates of the points' sum on the
// hyperboloid, or in evaluation the running mean. The second has the sums of r² and of the tangent
// vectors v, and the third the variance and the stretch.
enum Saved : i32 { kTotal, kSpread, kScalars };

// The rows of `products`, which has a column for each point: λ, and cosh − 1 of its distances from
// the mean and from the target.
enum Product : i32 { kFactor, kExcess, kTargetExcess };

// The rows of `slopes`, and the sums over the points, as on the CPU.
enum Slope : i32 { kOfOutput, kGradExcess, kGradTargetExcess, kGradLogFactor };
enum Sum : i32 { kStretch, kShift, kOfMean, kOfTarget, kResult, kSums };

constexpr double kFarthest = 40.0;      // bounds ρ, far beyond any rim
constexpr double kLeastExcess = 1e-20;  // keeps r/sinh r defined at the mean

using Triple = array<double, 3>;

// `ball_edge` of limits.hpp: points up to this norm are not clipped.
DEVICE double edge_of(double rim) { return at_most(rim * (1 + 1.0 / (1 << 20)), (1 + rim) / 2); }

// The exponential map at the origin of a vector with this squared norm. `ratio` is its derivative
// across the vector, and `slope` the one along it.
struct Exponential {
  double square, ratio, slope;
};

DEVICE Exponential exponential(double square, double rim) {
  const double norm = sqrt(square), length = tanh(norm);
  const bool is_clipped = length > edge_of(rim);
  const double ratio = square == 0 ? 1 : (is_clipped ? rim : length) / norm;
  return {square, ratio, is_clipped ? 0 : 1 - length * length};
}

struct Batch {
  double root;  // √κ
  Exponential target, stored;
  double total_norm, of_source;  // the mean is `of_source` times the sum or the running mean
  double mean_factor, target_factor, shift;
  double variance, stretch;
};
__shared__ Batch batch;

struct Vectors {
  Row<double> mean, target;
};

template <class Call>
DEVICE Row<double> saved_source(const Call& c) {
  return load<double>(c.saved.last(kTotal, c.width));
}

// Fills `batch`, and returns the mean and the target. `source` is the sum or the running mean.
template <class Call>
DEVICE Vectors describe_batch(const Call& c, const Row<double>& source, double variance,
                              double stretch) {
  const Row<double> bias = load<double>(c.bias.row());
  once_per_workgroup([&] {
    const double kappa = value_of(c.kappa), square = dot(source, source), count = c.rows;
    Batch b{};
    b.root = sqrt(kappa);
    b.target = exponential(dot(bias, bias) * kappa, c.result_rim);
    if (c.is_training) {
      const double time = c.saved.get(kTotal, 0);
      b.total_norm = sqrt(at_least(time * time - square, count * count));
      b.of_source = 1 / (time + b.total_norm);
    } else {
      b.stored = exponential(square * kappa, c.result_rim);
      b.of_source = b.stored.ratio * b.root;
    }

    const Row<double> chord = source * b.of_source - bias * (b.target.ratio * b.root);
    b.mean_factor = 2 / (1 - square * b.of_source * b.of_source);
    b.target_factor = 2 / (1 - b.target.square * b.target.ratio * b.target.ratio);
    b.shift = dot(chord, chord) * b.mean_factor * b.target_factor / 2;
    b.variance = variance;
    b.stretch = stretch;
    if (threadIdx.x == 0) batch = b;
  });
  return {source * batch.of_source, bias * (batch.target.ratio * batch.root)};
}

// A clipped point at curvature −1, which is `scale` times its row.
struct Point {
  Row<double> x;
  double scale, square;
  bool is_clipped;

  template <class Call>
  DEVICE Point(const Call& c, i32 i, double root) : x(load<double>(c.points.row(i))) {
    const double raw = dot(x, x), edge = edge_of(c.rim);
    is_clipped = raw * root * root > edge * edge;
    scale = root;
    if (is_clipped) scale = c.rim / sqrt(raw);
    square = raw * scale * scale;
    x = x * scale;
  }

  DEVICE double chord_to(const Row<double>& other) const { return dot(x - other, x - other); }
};

DEVICE double excess_of(double chord, double factor, double other_factor) {
  return at_least(chord * factor * other_factor / 2, kLeastExcess);
}

// The distance r with this cosh r − 1, and 1/sinh r.
struct Distance {
  double radius, inverse_sinh;

  DEVICE explicit Distance(double excess) {
    const double sinh = sqrt(excess * (excess + 2));
    radius = log1p(excess + sinh);
    inverse_sinh = 1 / sinh;
  }
};

// The terms of a point's result, which is `scale` times the spatial part of Y.
struct Moved {
  double factor, excess, target_excess;
  Distance r;
  double sinh, cosh, f, sigma, beta, scale, scale_slope;

  template <class Call>
  DEVICE Moved(const Call& c, i32 i)
      : factor(c.products.get(kFactor, i)),
        excess(c.products.get(kExcess, i)),
        target_excess(c.products.get(kTargetExcess, i)),
        r(excess) {
    const double grown = expm1(at_most(fabs(r.radius * batch.stretch), kFarthest));
    const double half = grown / (2 * grown + 2);
    sinh = half * (grown + 2) * (batch.stretch < 0 ? -1 : 1);
    cosh = half * grown + 1;
    f = sinh * r.inverse_sinh;
    sigma = (excess + target_excess + 2) / (2 + batch.shift);
    beta = f * (excess + 1 - sigma) + cosh;

    // A result beyond the rim is scaled by rim/sinh of its radius.
    const double time =
        f * (factor - 1 - sigma * (batch.mean_factor - 1)) + beta * (batch.target_factor - 1);
    const double edge = edge_of(c.result_rim);
    if (time * (1 - edge * edge) > 1 + edge * edge) {
      scale = c.result_rim / sqrt(time * time - 1);
      scale_slope = time / (time * time - 1);
    } else {
      scale = scale_slope = 1 / (1 + time);
    }
    scale /= batch.root;
  }
};

// The forward pass

// Writes each workgroup's part of the row `kTotal`.
template <class Call>
DEVICE void batch_sums(const Call& c) {
  const double root = sqrt(value_of(c.kappa));
  Row<double> total{};
  double time = 0;
  each_row(c.rows, [&](i32 i) {
    const Point point(c, i, root);
    const auto terms =
        once_per_row(i, c.rows, array_of(point.square), [](i32, const array<double, 1>& square) {
          const double factor = 2 / (1 - square[0]);
          return array_of(factor, factor - 1);
        });
    total = fused(point.x, terms[0], total);
    time += terms[1];
  });
  store_sum(c.sums, 0, time);
  store_sums(c.sums, 1, c.width, total);
}

// Writes each workgroup's part of the row `kSpread`.
template <class Call>
DEVICE void batch_spread(const Call& c) {
  const Vectors vectors = describe_batch(c, saved_source(c), 0, 0);
  Row<double> tangents{};
  double squares = 0;
  each_row(c.rows, [&](i32 i) {
    const Point point(c, i, batch.root);
    const auto given = array_of(point.square, point.chord_to(vectors.mean));
    const Triple terms = once_per_row(i, c.rows, given, [](i32, const array<double, 2>& own) {
      const double factor = 2 / (1 - own[0]), excess = excess_of(own[1], factor, batch.mean_factor);
      const Distance r(excess);
      const double ratio = r.radius * r.inverse_sinh;
      return Triple{ratio * factor, -ratio * (factor + excess), r.radius * r.radius};
    });
    tangents = fused(point.x, terms[0], fused(vectors.mean, terms[1], tangents));
    squares += terms[2];
  });
  store_sum(c.sums, 0, squares);
  store_sums(c.sums, 1, c.width, tangents);
}

// Moves the running mean along the geodesic toward the batch's mean.
template <class Call>
DEVICE void update_statistics(const Call& c, const Row<double>& mean) {
  const double share = c.momentum, old_variance = c.running_variance.at(once());
  const Row<double> tangent = load<double>(c.running_mean.row(once())) * batch.root;
  const Row<double> old = tangent * exponential(dot(tangent, tangent), c.result_rim).ratio;
  const double factor = 2 / (1 - dot(old, old));
  const Distance r(excess_of(dot(old - mean, old - mean), factor, batch.mean_factor));
  const Row<double> space =
      fused(old, sinh((1 - share) * r.radius) * r.inverse_sinh * factor,
            mean * (sinh(share * r.radius) * r.inverse_sinh * batch.mean_factor));

  // Store the logarithmic map of that point of the hyperboloid.
  const double norm = sqrt(dot(space, space));
  store(c.running_mean.row(once()),
        space * ((norm == 0 ? 1 : asinh(norm) / norm) / (2 * batch.root)));
  c.running_variance.set_at(once(), (1 - share) * old_variance + share * batch.variance);
}

// Writes the products and the results.
template <class Call>
DEVICE void move_points(const Call& c) {
  const Row<double> source = c.is_training ? saved_source(c) : load<double>(c.running_mean.row());
  const double variance = c.is_training ? c.saved.get(kSpread, 0) / (c.rows * value_of(c.kappa))
                                        : c.running_variance.at(0);
  const double stretch = c.weight.at(0) / sqrt(variance + c.eps);
  const Vectors vectors = describe_batch(c, source, variance, stretch);
  each_row(c.rows, [&](i32 i) {
    const Point point(c, i, batch.root);
    const Triple given{point.square, point.chord_to(vectors.mean), point.chord_to(vectors.target)};
    const Triple factors = once_per_row(i, c.rows, given, [&](i32 row, const Triple& own) {
      const double factor = 2 / (1 - own[0]);
      c.products.put(kFactor, row, factor);
      c.products.put(kExcess, row, excess_of(own[1], factor, batch.mean_factor));
      c.products.put(kTargetExcess, row, excess_of(own[2], factor, batch.target_factor));
      const Moved y(c, row);
      return Triple{y.scale * y.f * factor, -y.scale * y.f * y.sigma * batch.mean_factor,
                    y.scale * y.beta * batch.target_factor};
    });
    const Row<double> centred = fused(point.x, factors[0], vectors.mean * factors[1]);
    store(c.result.row(i), fused(vectors.target, factors[2], centred));
  });

  if (once() == 0) {
    c.saved.set(kScalars, 0, variance);
    c.saved.set(kScalars, 1, stretch);
    if (!c.is_training) store(c.saved.last(kTotal, c.width), source);
  }
  if (c.is_training && blockIdx.x == 0) update_statistics(c, vectors.mean);
}

// The backward pass

template <class Call>
DEVICE Vectors describe_saved_batch(const Call& c) {
  return describe_batch(c, saved_source(c), c.saved.get(kScalars, 0), c.saved.get(kScalars, 1));
}

// Writes the slopes of a point, and adds its terms to `sums`. `with` has the inner products of the
// output gradient with x, m and b. Returns the multiples of that gradient and of x in the gradient
// of m, and then in that of b.
template <class Call>
DEVICE array<double, 4> point_slopes(const Call& c, i32 i, const Triple& with, double* sums) {
  const Moved y(c, i);
  const double mean_factor = batch.mean_factor, target_factor = batch.target_factor;

  // Backpropagate to Y, and take its gradient's inner products with X, M and B.
  const double g_point = with[0] * y.factor * y.scale, g_mean = with[1] * mean_factor * y.scale;
  const double g_target = with[2] * target_factor * y.scale;
  const double g_result = y.f * (g_point - y.sigma * g_mean) + y.beta * g_target;
  const double g_time = -g_result * y.scale_slope;
  const double with_x = g_time * (y.factor - 1) + g_point;
  const double with_m = g_time * (mean_factor - 1) + g_mean;
  const double with_b = g_time * (target_factor - 1) + g_target;

  // Backpropagate through f, σ and β to the three distances.
  const double grad_f = with_x - y.sigma * (with_m + with_b) + (y.excess + 1) * with_b;
  const double grad_rho = grad_f * y.cosh * y.r.inverse_sinh + with_b * y.sinh;
  const double grad_r = grad_rho * batch.stretch - grad_f * y.f * (y.excess + 1) * y.r.inverse_sinh;
  const double grad_target_excess = -y.f * (with_m + with_b) / (2 + batch.shift);
  const double grad_excess = grad_r * y.r.inverse_sinh + y.f * with_b + grad_target_excess;

  c.slopes.put(kOfOutput, i, y.scale * y.f * y.factor);
  c.slopes.put(kGradExcess, i, grad_excess);
  c.slopes.put(kGradTargetExcess, i, grad_target_excess);
  c.slopes.put(kGradLogFactor, i, y.f * (with_x + g_time));
  sums[kStretch] += grad_rho * y.r.radius;
  sums[kShift] -= grad_target_excess * y.sigma;
  sums[kOfMean] += grad_excess * (y.factor + y.excess) - y.f * y.sigma * (with_m + g_time);
  sums[kOfTarget] += grad_target_excess * (y.factor + y.target_excess) + y.beta * (with_b + g_time);
  sums[kResult] += g_result;
  return {-y.scale * y.f * y.sigma * mean_factor, -grad_excess * y.factor * mean_factor,
          y.scale * y.beta * target_factor, -grad_target_excess * y.factor * target_factor};
}

// Writes the slopes, and each workgroup's sums.
template <class Call>
DEVICE void batch_slopes(const Call& c) {
  const Vectors vectors = describe_saved_batch(c);
  Row<double> grad_mean{}, grad_target{};
  double sums[kSums] = {};  // over the points whose scalars this thread computes
  each_row(c.rows, [&](i32 i) {
    const Point point(c, i, batch.root);
    const Row<double> g = load<double>(c.grad_output.row(i));
    const Triple given{dot(g, point.x), dot(g, vectors.mean), dot(g, vectors.target)};
    const auto factors = once_per_row(i, c.rows, given, [&](i32 row, const Triple& with) {
      return point_slopes(c, row, with, sums);
    });
    grad_mean = fused(g, factors[0], fused(point.x, factors[1], grad_mean));
    grad_target = fused(g, factors[2], fused(point.x, factors[3], grad_target));
  });

#pragma unroll
  for (i32 kind = 0; kind < kSums; ++kind) store_sum(c.sums, kind, team_sum(sums[kind]));
  store_sums(c.sums, kSums, c.width, grad_mean);
  store_sums(c.sums, kSums + c.width, c.width, grad_target);
}

// Returns the gradient with respect to the mean or the target, without the path through the
// variance. `other` is the other of the two.
template <class Call>
DEVICE Row<double> vector_gradient(const Call& c, Sum kind, const Row<double>& own,
                                   const Row<double>& other) {
  const bool is_mean = kind == kOfMean;
  const Row<double> sum = load<double>(c.totals.part(0, kSums + (is_mean ? 0 : c.width), c.width));
  const double grad_shift = c.totals.at(kShift),
               radial = c.totals.at(kind) + grad_shift * batch.shift;
  return fused(own - other, grad_shift * batch.mean_factor * batch.target_factor,
               fused(own, radial * (is_mean ? batch.mean_factor : batch.target_factor), sum));
}

// Writes the gradient with respect to the bias, and returns the one with respect to log √κ.
template <class Call>
DEVICE double bias_gradient(const Call& c, const Vectors& vectors) {
  const Row<double> grad_target = vector_gradient(c, kOfTarget, vectors.target, vectors.mean);
  const Row<double> v = load<double>(c.bias.row()) * batch.root;
  const Exponential map = batch.target;
  const double along = dot(grad_target, v);
  const double radial = map.square == 0 ? 0 : (map.slope - map.ratio) / map.square;
  store(c.grad_bias.row(once()), fused(v, radial * along, grad_target * map.ratio) * batch.root);
  return along * map.slope;
}

template <class Call>
DEVICE void batch_norm_gradient(const Call& c) {
  const Vectors vectors = describe_saved_batch(c);
  const double spread = batch.variance + c.eps, grad_stretch = c.totals.at(kStretch);
  const double grad_variance = c.is_training ? -grad_stretch * batch.stretch / (2 * spread) : 0;
  const double grad_square = grad_variance / (c.rows * value_of(c.kappa));

  // In training the mean's gradient reaches the points' sum, whose gradient is (q₀, q).
  Row<double> grad_mean = vector_gradient(c, kOfMean, vectors.mean, vectors.target), q{};
  if (c.is_training) {
    const Row<double> tangents = load<double>(c.saved.last(kSpread, c.width));
    grad_mean = fused(tangents, -2 * grad_square * batch.mean_factor, grad_mean);
  }
  const double along = dot(grad_mean, vectors.mean);
  const double q0 = c.is_training ? -along / batch.total_norm : 0;
  if (c.is_training) q = fused(vectors.mean, -q0, grad_mean * batch.of_source);

  // Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
  double of_batch = 0, of_points = 0;
  if (blockIdx.x == 0) {
    c.grad_weight.set_at(once(), grad_stretch / sqrt(spread));
    of_batch =
        bias_gradient(c, vectors) - c.totals.at(kResult) - 2 * grad_variance * batch.variance;
    if (!c.is_training) of_batch += along * batch.stored.slope / batch.stored.ratio;
  }

  each_row(c.rows, [&](i32 i) {
    const Point point(c, i, batch.root);
    const Row<double> g = load<double>(c.grad_output.row(i));
    const auto factors =
        once_per_row(i, c.rows, array_of(dot(point.x, q)), [&](i32 row, array<double, 1> with_q) {
          const double factor = c.products.get(kFactor, row), excess = c.products.get(kExcess, row);
          const Distance r(excess);
          const double grad_excess =
              c.slopes.get(kGradExcess, row) + 2 * grad_square * r.radius * r.inverse_sinh;
          const double grad_target_excess = c.slopes.get(kGradTargetExcess, row);
          const double grad_log_factor = c.slopes.get(kGradLogFactor, row) + grad_excess * excess +
                                         grad_target_excess * c.products.get(kTargetExcess, row) +
                                         (with_q[0] + q0) * factor;
          return array_of(c.slopes.get(kOfOutput, row), factor, grad_log_factor * factor,
                          grad_excess * factor * batch.mean_factor,
                          grad_target_excess * factor * batch.target_factor);
        });
    Row<double> grad_x = fused(g, factors[0], fused(q, factors[1], point.x * factors[2]));
    grad_x = fused(point.x - vectors.mean, factors[3], grad_x);
    grad_x = fused(point.x - vectors.target, factors[4], grad_x);

    // The gradient of a clipped point has no radial part.
    const double radial = dot(grad_x, point.x);
    if (point.is_clipped) grad_x = fused(point.x, -radial / point.square, grad_x);
    of_points += point.is_clipped ? 0 : radial;
    store(c.grad_points.row(i), grad_x * point.scale);
  });
  store_sum(c.sums, kGradLogKappa, (of_points + (once() == 0 ? of_batch : 0)) / 2);
}
