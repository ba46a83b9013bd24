// Batch normalisation, in double. batch_norm-inl.hpp has the same formulas for the CPU, and
// explains them.
//
// `saved` holds the time of the batch's sum, the variance, and the sum's spatial coordinates at
// curvature −1. In evaluation the running mean takes the place of the sum.
//
// A team only multiplies and combines rows: the point x, the batch's sum and the bias. These are
// multiples of s, m and b, and their factors go into the scalars, which one thread computes.

enum Saved : i32 { kTotalTime, kVariance, kTotalSpace };

// The rows of `products`, which has a column for each point: s·s, s·m and s·b.
enum Product : i32 { kSquare, kWithMean, kWithTarget };

// The rows of `slopes`, which has a column for each point. `Slopes` describes them.
enum Slope : i32 { kGradTime, kGradMean, kGradTarget, kFactor, kSquareSlope };

// Sums over the points: the gradients with respect to the stretch, m₀, b₀ and m·b; Σ
// square_slope·t; and Σ (output gradient)·output. The gradients with respect to m and b and Σ
// square_slope·s follow them.
enum Sum : i32 { kStretch, kMeanTime, kTargetTime, kBoth, kSquareSlopeTime, kResult, kSums };

constexpr double kFarthest = 30.0;      // bounds ρ, so that squared norms stay finite in float32
constexpr double kLeastExcess = 1e-30;  // lower bound on cosh r − 1
constexpr double kPrecision = 1.1102230246251565e-16;

using Triple = array<double, 3>;

// The scalars of the centroid (m₀, m) and the target (b₀, b).
struct Batch {
  double root, unit;                            // √κ and its inverse
  double of_total, of_bias;                     // m = of_total·total, and b = of_bias·bias
  double mean_time, mean_excess, mean_to_ball;  // m₀, m₀ − 1 and 1/(1 + m₀)
  double shift, ratio;                          // the target's radius r, and sinh(r)/r
  double target_time, target_to_ball;           // b₀ and 1/(1 + b₀)
  double overlap;                               // m·b
  double variance, stretch;
};
__shared__ Batch batch;

// The rows that all points share.
struct Vectors {
  Row<double> total, bias;
};

template <class Call>
DEVICE Row<double> total_of(const Call& c) {
  return load<double>(c.saved.part(0, kTotalSpace, c.width));
}

// Fills `batch`, and returns its rows. `variance()` may sum over the team.
template <class Call, class Variance>
DEVICE Vectors describe_batch(const Call& c, const Row<double>& total, Variance variance) {
  const Row<double> bias = load<double>(c.bias.row());
  once_per_workgroup([&] {
    const double square = dot(total, total), bias_square = dot(bias, bias);
    const double both = dot(total, bias), spread = variance();
    if (threadIdx.x != 0) return;

    Batch b;
    b.root = sqrt(value_of(c.kappa));
    b.unit = 1 / b.root;
    b.of_total = c.is_training ? normalizing_factor(c.saved.at(kTotalTime), square, kPrecision) : 1;
    const double mean_square = square * b.of_total * b.of_total;
    b.mean_time = sqrt(1 + mean_square);
    b.mean_to_ball = 1 / (1 + b.mean_time);
    b.mean_excess = mean_square * b.mean_to_ball;

    b.shift = b.root * sqrt(bias_square);
    b.ratio = b.shift > 0 ? sinh(b.shift) / b.shift : 1;
    b.of_bias = b.root * b.ratio;
    b.target_time = cosh(b.shift);
    b.target_to_ball = 1 / (1 + b.target_time);
    b.overlap = both * b.of_total * b.of_bias;

    b.variance = spread;
    b.stretch = c.weight.at(0) / sqrt(spread + c.eps);
    batch = b;
  });
  return {total, bias};
}

// Returns the inner products of a point's row with itself and with both vectors.
DEVICE Triple raw_products(const Row<double>& x, const Vectors& vectors) {
  return {dot(x, x), dot(x, vectors.total), dot(x, vectors.bias)};
}

template <class Call>
DEVICE void store_products(const Call& c, i32 i, const Triple& raw) {
  c.products.put(kSquare, i, raw[kSquare] * value_of(c.kappa));
  c.products.put(kWithMean, i, raw[kWithMean] * (batch.root * batch.of_total));
  c.products.put(kWithTarget, i, raw[kWithTarget] * (batch.root * batch.of_bias));
}

// A point relative to the centroid: t, s·m, α, sinh r, cosh r and r.
struct Centred {
  double time, with_mean, alpha, sinh, cosh, radius;

  template <class Call>
  DEVICE Centred(const Call& c, i32 i) {
    const double square = c.products.get(kSquare, i);
    time = sqrt(1 + square);
    with_mean = c.products.get(kWithMean, i);
    alpha = time - with_mean * batch.mean_to_ball;

    // Compute cosh r − 1 from t − 1 and m₀ − 1, to stay accurate for points near the origin.
    const double own_excess = square / (1 + time);
    const double excess =
        at_least(own_excess * batch.mean_time + batch.mean_excess - with_mean, kLeastExcess);
    sinh = sqrt(excess * (excess + 2));
    cosh = excess + 1;
    radius = log1p(excess + sinh);
  }
};

// The result of a point: sinh ρ, cosh ρ, 1/sinh r, f, c·b, β and its time.
struct Moved {
  double sinh, cosh, inverse, f, with_target, beta, time;

  template <class Call>
  DEVICE Moved(const Call& c, i32 i, const Centred& point) {
    const double grown = expm1(at_most(fabs(point.radius * batch.stretch), kFarthest));
    const double both = 1 / ((2 * grown + 2) * point.sinh);  // shares one division
    const double half = grown * point.sinh * both;
    inverse = (2 * grown + 2) * both;
    sinh = half * (grown + 2) * (batch.stretch < 0 ? -1 : 1);
    cosh = half * grown + 1;
    f = sinh * inverse;
    with_target = c.products.get(kWithTarget, i) - point.alpha * batch.overlap;
    beta = f * with_target * batch.target_to_ball + cosh;
    time = cosh * batch.target_time + f * with_target;
  }
};

// The forward pass

template <class Call>
DEVICE void batch_sums(const Call& c) {
  const double kappa = value_of(c.kappa);
  Row<double> total{};
  double time = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    total = total + x;
    time += once_per_row(i, c.rows, array_of(dot(x, x)), [&](i32, const array<double, 1>& square) {
      return array_of(sqrt(fma(square[0], kappa, 1.0)));
    })[0];
  });
  store_sum(c.sums, kTotalTime, time);
  store_sum(c.sums, kVariance, 0);
  store_sums(c.sums, kTotalSpace, c.width, total * sqrt(kappa));
}

// Writes the products, and each workgroup's sum of squared distances from the centroid.
template <class Call>
DEVICE void batch_squares(const Call& c) {
  const Vectors vectors = describe_batch(c, total_of(c), [] { return 1.0; });
  double sum = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    sum += once_per_row(i, c.rows, raw_products(x, vectors), [&](i32 row, const Triple& raw) {
      store_products(c, row, raw);
      const double radius = Centred(c, row).radius;
      return array_of(radius * radius);
    })[0];
  });
  sum = sum_of_teams(sum);
  if (team() == 0) c.squares.set_at(blockIdx.x, sum);
}

// Writes the results. In evaluation no earlier kernel has written the products.
template <bool kIsTraining, class Call>
DEVICE void move_points(const Call& c, const Vectors& vectors) {
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    const Triple given = kIsTraining ? Triple{} : raw_products(x, vectors);
    const Triple factors = once_per_row(i, c.rows, given, [&](i32 row, const Triple& raw) {
      if (!kIsTraining) store_products(c, row, raw);
      const Centred point(c, row);
      const Moved moved(c, row, point);
      c.result.put(row, 0, moved.time * batch.unit);
      return Triple{-point.alpha * batch.of_total * batch.unit, moved.f, moved.beta * batch.ratio};
    });
    const Row<double> centred = fused(vectors.total, factors[0], x);
    store(c.result.last(i, c.width), fused(centred, factors[1], vectors.bias * factors[2]));
  });
  c.saved.set(once(), kVariance, batch.variance);
}

// Moves the running mean to the weighted centroid of itself and the batch's mean.
template <class Call>
DEVICE void update_statistics(const Call& c, const Row<double>& mean) {
  const double share = c.momentum, old_variance = c.running_variance.at(once());
  const Row<double> old = load<double>(c.running_mean.row(once())) * batch.root;
  const double time = (1 - share) * sqrt(1 + dot(old, old)) + share * batch.mean_time;
  const Row<double> total = fused(old, 1 - share, mean * share);
  const double factor = normalizing_factor(time, dot(total, total), kPrecision);
  store(c.running_mean.row(once()), total * (factor / batch.root));
  c.running_variance.set_at(once(), (1 - share) * old_variance + share * batch.variance);
}

template <class Call>
DEVICE void in_training(const Call& c) {
  const Vectors vectors = describe_batch(
      c, total_of(c), [&] { return sum_of(c.squares.row()) / (c.rows * value_of(c.kappa)); });
  move_points<true>(c, vectors);
  if (blockIdx.x == 0) update_statistics(c, vectors.total * batch.of_total);
}

template <class Call>
DEVICE void in_evaluation(const Call& c) {
  const Row<double> mean = load<double>(c.running_mean.row()) * sqrt(value_of(c.kappa));
  move_points<false>(c, describe_batch(c, mean, [&] { return c.running_variance.at(0); }));
  store(c.saved.part(once(), kTotalSpace, c.width), mean);
}

// The backward pass

// Backpropagates through the translation, the scaling and the centring of one point.
struct Slopes {
  double grad_time, grad_mean,
      grad_target;  // for t, s·m and s·b, without the path through the variance
  double f, square_slope, of_mean, beta;  // `square_slope` is ∂r²/∂cosh r, and `of_mean` is −fα
  double terms[kSums];

  // `raw` has the inner products of the output gradient with the point's row and both vectors.
  template <class Call>
  DEVICE Slopes(const Call& c, i32 i, const Triple& raw) {
    const Centred point(c, i);
    const Moved r(c, i, point);

    // g is the gradient with respect to the result at curvature −1.
    const double g_time = c.grad_output.get(i, 0) * batch.unit;
    const double g_mean = raw[1] * (batch.unit * batch.of_total), g_target = raw[2] * batch.ratio;
    const double g_centred = raw[0] - point.alpha * g_mean;

    const double grad_along = g_target * batch.target_to_ball + g_time;
    const double grad_f = r.with_target * grad_along + g_centred;
    double grad_rho =
        (g_time * batch.target_time + g_target) * r.sinh + grad_f * r.cosh * r.inverse;
    if (fabs(point.radius * batch.stretch) >= kFarthest) grad_rho = 0;
    double grad_cosh =
        (grad_rho * batch.stretch - grad_f * r.f * point.cosh * r.inverse) * r.inverse;
    if (point.sinh * point.sinh <= 4 * kLeastExcess) grad_cosh = 0;  // at the mean
    const double grad_alpha = -r.f * (grad_along * batch.overlap + g_mean);

    grad_time = grad_cosh * batch.mean_time + grad_alpha;
    grad_mean = -(grad_alpha * batch.mean_to_ball + grad_cosh);
    grad_target = r.f * grad_along;
    f = r.f;
    square_slope = 2 * point.radius * r.inverse;
    of_mean = -r.f * point.alpha;
    beta = r.beta;

    const double to_ball = batch.mean_to_ball;
    terms[kStretch] = grad_rho * point.radius;
    terms[kMeanTime] = grad_alpha * point.with_mean * to_ball * to_ball + grad_cosh * point.time;
    terms[kTargetTime] = g_time * r.cosh - g_target * (r.beta - r.cosh) * batch.target_to_ball;
    terms[kBoth] = of_mean * grad_along;
    terms[kSquareSlopeTime] = square_slope * point.time;
    terms[kResult] = r.f * g_centred + r.beta * g_target + r.time * g_time;
  }
};

template <class Call>
DEVICE Vectors describe_saved_batch(const Call& c) {
  return describe_batch(c, total_of(c), [&] { return c.saved.at(kVariance); });
}

// Writes the slopes, and each workgroup's sums.
template <class Call>
DEVICE void batch_slopes(const Call& c) {
  const Vectors vectors = describe_saved_batch(c);
  Row<double> grad_mean{}, grad_target{}, square_slope{};
  double sums[kSums] = {};  // over the points whose scalars this thread computes
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    const Row<double> g = load<double>(c.grad_output.last(i, c.width));
    const Triple given{dot(g, x), dot(g, vectors.total), dot(g, vectors.bias)};
    const auto factors = once_per_row(i, c.rows, given, [&](i32 row, const Triple& raw) {
      const Slopes slopes(c, row, raw);
      c.slopes.put(kGradTime, row, slopes.grad_time);
      c.slopes.put(kGradMean, row, slopes.grad_mean);
      c.slopes.put(kGradTarget, row, slopes.grad_target);
      c.slopes.put(kFactor, row, slopes.f);
      c.slopes.put(kSquareSlope, row, slopes.square_slope);
#pragma unroll
      for (i32 kind = 0; kind < kSums; ++kind) sums[kind] += slopes.terms[kind];
      return array_of(slopes.of_mean * batch.unit, slopes.grad_mean * batch.root,
                      slopes.beta * batch.unit, slopes.grad_target * batch.root,
                      slopes.square_slope * batch.root);
    });
    grad_mean = fused(g, factors[0], fused(x, factors[1], grad_mean));
    grad_target = fused(g, factors[2], fused(x, factors[3], grad_target));
    square_slope = fused(x, factors[4], square_slope);
  });

#pragma unroll
  for (i32 kind = 0; kind < kSums; ++kind) store_sum(c.sums, kind, team_sum(sums[kind]));
  store_sums(c.sums, kSums, c.width, grad_mean);
  store_sums(c.sums, kSums + c.width, c.width, grad_target);
  store_sums(c.sums, kSums + 2 * c.width, c.width, square_slope);
}

// Backpropagates through b = sinh(‖v‖) v/‖v‖ with v = √κ·bias. Returns the gradient with respect to
// log √κ.
template <class Call>
DEVICE double bias_gradient(const Call& c, const Vectors& vectors) {
  Row<double> grad_target = load<double>(c.totals.part(0, kSums + c.width, c.width));
  grad_target = fused(vectors.total, c.totals.at(kBoth) * batch.of_total, grad_target);
  grad_target = fused(vectors.bias, c.totals.at(kTargetTime) / batch.target_time * batch.of_bias,
                      grad_target);

  const Row<double> v = vectors.bias * batch.root;
  const double shift = batch.shift, along = dot(grad_target, v);
  const double ratio_slope =
      shift > 1e-4 ? (batch.target_time - batch.ratio) / (shift * shift) : 1.0 / 3;
  store(c.grad_bias.row(once()),
        fused(v, ratio_slope * along, grad_target * batch.ratio) * batch.root);
  return along * batch.target_time;
}

// What reaches every point through the batch's statistics.
struct Feedback {
  double grad_variance, grad_square;  // `grad_square` is for a point's squared distance
  double of_total, of_bias;  // the multiples of both vectors in the gradient with respect to m
  double along;              // the inner product of that gradient with m
};
__shared__ Feedback feedback;

// Fills `feedback`, and returns the gradient with respect to the centroid m.
template <class Call>
DEVICE Row<double> mean_gradient(const Call& c, const Vectors& vectors) {
  const Row<double> direct = load<double>(c.totals.part(0, kSums, c.width));
  const Row<double> square_slope = load<double>(c.totals.part(0, kSums + 2 * c.width, c.width));
  const auto gradient_of = [&](const Feedback& f) {
    const Row<double> of_points = fused(square_slope, -f.grad_square, direct);
    return fused(vectors.total, f.of_total, fused(vectors.bias, f.of_bias, of_points));
  };

  // The stretch depends on the weight, and in training on the squared distances.
  once_per_workgroup([&] {
    const double grad_stretch = c.totals.at(kStretch), spread = batch.variance + c.eps;
    c.grad_weight.set_at(once(), grad_stretch / sqrt(spread));
    Feedback f;
    f.grad_variance = c.is_training ? -grad_stretch * batch.stretch / (2 * spread) : 0;
    f.grad_square = f.grad_variance / (c.rows * value_of(c.kappa));
    const double grad_mean_time =
        c.totals.at(kMeanTime) + f.grad_square * c.totals.at(kSquareSlopeTime);
    f.of_total = grad_mean_time / batch.mean_time * batch.of_total;
    f.of_bias = c.totals.at(kBoth) * batch.of_bias;
    f.along = dot(gradient_of(f), vectors.total) * batch.of_total;
    if (threadIdx.x == 0) feedback = f;
  });
  return gradient_of(feedback);
}

template <class Call>
DEVICE void batch_norm_gradient(const Call& c) {
  const Vectors vectors = describe_saved_batch(c);
  const Row<double> grad_mean = mean_gradient(c, vectors);

  // Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
  double of_batch = 0, of_lane = 0;
  if (blockIdx.x == 0) {
    of_batch = bias_gradient(c, vectors) - c.totals.at(kResult) -
               2 * feedback.grad_variance * batch.variance + (c.is_training ? 0 : feedback.along);
  }

  // The mean is a normalised sum, to which each point contributes.
  const double inverse = c.is_training ? batch.of_total : 0;
  const Row<double> grad_total =
      fused(vectors.total, feedback.along * batch.of_total, grad_mean) * (inverse * batch.root);
  const double grad_total_time = -feedback.along * batch.mean_time * inverse;

  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    const Row<double> g = load<double>(c.grad_output.last(i, c.width));
    const auto factors = once_per_row(i, c.rows, array_of(0.0), [&](i32 row, array<double, 1>) {
      const double grad_cosh = c.slopes.get(kSquareSlope, row) * feedback.grad_square;
      const double grad_time =
          c.slopes.get(kGradTime, row) + grad_cosh * batch.mean_time + grad_total_time;
      return array_of(grad_time / sqrt(1 + c.products.get(kSquare, row)) * value_of(c.kappa),
                      c.slopes.get(kFactor, row),
                      (c.slopes.get(kGradMean, row) - grad_cosh) * batch.of_total * batch.root,
                      c.slopes.get(kGradTarget, row) * batch.of_bias * batch.root);
    });
    Row<double> grad_x = fused(x, factors[0], fused(g, factors[1], grad_total));
    grad_x = fused(vectors.bias, factors[3], fused(vectors.total, factors[2], grad_x));
    each_item([&](i32 k) { of_lane = fma(grad_x[k], x[k], of_lane); });
    store_gradient(c.grad_points, i, c.width, grad_x);
  });
  store_sum(c.sums, kGradLogKappa, (team_sum(of_lane) + (once() == 0 ? of_batch : 0)) / 2);
}
