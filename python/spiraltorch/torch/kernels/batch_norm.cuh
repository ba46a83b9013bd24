// Batch normalisation, in double. batch_norm-inl.hpp has the same formulas for the CPU, and
// explains them. Each kernel recomputes the terms of a point, which is cheaper than storing them.
//
// `notes` holds the time of the batch's sum, the variance, and the sum's spatial coordinates at
// curvature −1. In evaluation the running mean takes the place of the sum.

enum Note : i32 { kTotalTime, kVariance, kTotalSpace };

// Sums over the points: the gradients with respect to the stretch, m₀, b₀ and m·b; Σ pull·t; and
// Σ (output gradient)·output. The gradients with respect to m and b and Σ pull·s follow them.
enum Sum : i32 { kStretch, kMeanTime, kTargetTime, kBoth, kPullTime, kResult, kSums };

constexpr double kFarthest = 30.0;      // bounds ρ, so that squared norms stay finite in float32
constexpr double kLeastExcess = 1e-30;  // lower bound on cosh r − 1
constexpr double kPrecision = 1.1102230246251565e-16;

// The centroid (m₀, m) and the target (b₀, b).
struct Batch {
  Row<double> mean, target;
  double root, inverse_total;
  double mean_time, mean_excess, mean_lean;  // m₀, m₀ − 1 and 1/(1 + m₀)
  double shift, ratio, target_time,
      target_lean;  // the target's radius r, sinh(r)/r, b₀, 1/(1 + b₀)
  double overlap;   // m·b

  template <class Call>
  DEVICE Batch(const Call& c, const Row<double>& total) : root(sqrt(value_of(c.kappa))) {
    const double square = dot(total, total);
    inverse_total = 1;
    if (c.is_training)
      inverse_total = normalizing_factor(c.notes.at(kTotalTime), square, kPrecision);
    mean = total * inverse_total;
    const double mean_square = dot(mean, mean);
    mean_time = sqrt(1 + mean_square);
    mean_lean = 1 / (1 + mean_time);
    mean_excess = mean_square * mean_lean;

    const Row<double> bias = load<double>(c.bias.row());
    shift = root * sqrt(dot(bias, bias));
    ratio = shift > 0 ? sinh(shift) / shift : 1;
    target = bias * (root * ratio);
    target_time = cosh(shift);
    target_lean = 1 / (1 + target_time);
    overlap = dot(mean, target);
  }
};

template <class Call>
DEVICE Row<double> total_of(const Call& c) {
  return load<double>(c.notes.part(0, kTotalSpace, c.width));
}

// A point relative to the centroid: t, s·m, α, sinh r, cosh r and r.
struct Centred {
  double time, with_mean, alpha, sinh, cosh, radius;

  DEVICE Centred(const Batch& batch, const Row<double>& s) {
    const double square = dot(s, s);
    time = sqrt(1 + square);
    with_mean = dot(s, batch.mean);
    alpha = time - with_mean * batch.mean_lean;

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

  DEVICE Moved(const Batch& batch, const Row<double>& s, const Centred& point, double stretch) {
    const double grown = expm1(at_most(fabs(point.radius * stretch), kFarthest));
    const double both = 1 / ((2 * grown + 2) * point.sinh);  // shares one division
    const double half = grown * point.sinh * both;
    inverse = (2 * grown + 2) * both;
    sinh = half * (grown + 2) * (stretch < 0 ? -1 : 1);
    cosh = half * grown + 1;
    f = sinh * inverse;
    with_target = dot(s, batch.target) - point.alpha * batch.overlap;
    beta = f * with_target * batch.target_lean + cosh;
    time = cosh * batch.target_time + f * with_target;
  }
};

template <class Call>
DEVICE void batch_sums(const Call& c) {
  const double root = sqrt(value_of(c.kappa));
  Row<double> total{};
  double time = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> s = load<double>(c.points.last(i, c.width)) * root;
    const double square = dot(s, s);
    total = total + s;
    if (i != kIdle) time += sqrt(1 + square);
  });
  store_sum(c.sums, kTotalTime, time);
  store_sum(c.sums, kVariance, 0);
  store_sums(c.sums, kTotalSpace, c.width, total);
}

// Writes each workgroup's sum of squared distances from the centroid.
template <class Call>
DEVICE void batch_squares(const Call& c) {
  const Batch batch(c, total_of(c));
  double sum = 0;
  each_row(c.rows, [&](i32 i) {
    const Centred point(batch, load<double>(c.points.last(i, c.width)) * batch.root);
    if (i != kIdle) sum += point.radius * point.radius;
  });
  sum = sum_of_teams(sum);
  if (team() == 0) c.squares.set_at(blockIdx.x, sum);
}

// Moves the running mean to the weighted centroid of itself and the batch's mean.
template <class Call>
DEVICE void update_statistics(const Call& c, const Batch& batch, double variance) {
  const double share = c.momentum, old_variance = c.running_variance.at(once());
  const Row<double> old = load<double>(c.running_mean.row(once())) * batch.root;
  const double time = (1 - share) * sqrt(1 + dot(old, old)) + share * batch.mean_time;
  const Row<double> total = fused(old, 1 - share, batch.mean * share);
  const double factor = normalizing_factor(time, dot(total, total), kPrecision);
  store(c.running_mean.row(once()), total * (factor / batch.root));
  c.running_variance.set_at(once(), (1 - share) * old_variance + share * variance);
}

template <class Call>
DEVICE void batch_norm(const Call& c) {
  const double kappa = value_of(c.kappa);
  const Batch batch(c,
                    c.is_training ? total_of(c) : load<double>(c.running_mean.row()) * sqrt(kappa));
  const double variance =
      c.is_training ? sum_of(c.squares.row()) / (c.rows * kappa) : c.running_variance.at(0);
  const double stretch = c.weight.at(0) / sqrt(variance + c.eps), unit = 1 / batch.root;

  each_row(c.rows, [&](i32 i) {
    const Row<double> s = load<double>(c.points.last(i, c.width)) * batch.root;
    const Centred point(batch, s);
    const Moved moved(batch, s, point, stretch);
    const Row<double> centred = fused(batch.mean, -point.alpha, s);
    store(c.result.last(i, c.width),
          fused(centred, moved.f * unit, batch.target * (moved.beta * unit)));
    c.result.set(i, 0, moved.time * unit);
  });

  if (blockIdx.x != 0) return;
  c.notes.set(once(), kVariance, variance);
  if (c.is_training) {
    update_statistics(c, batch, variance);
  } else {
    store(c.notes.part(once(), kTotalSpace, c.width), batch.mean);
  }
}

// Backpropagates through the translation, the scaling and the centring of one point.
struct Slopes {
  double by_time, by_mean, by_target;  // for t, s·m and s·b, without the path through the variance
  double f, pull, of_mean, beta, time;  // `pull` is ∂r²/∂cosh r, and `of_mean` is −fα
  double terms[kSums];

  // `g` and `g_time` are the gradient with respect to the result at curvature −1.
  DEVICE Slopes(const Batch& batch, const Row<double>& s, const Row<double>& g, double g_time,
                double stretch) {
    const Centred point(batch, s);
    const Moved r(batch, s, point, stretch);
    const double g_mean = dot(g, batch.mean), g_target = dot(g, batch.target);
    const double g_centred = dot(g, s) - point.alpha * g_mean;

    const double by_along = g_target * batch.target_lean + g_time;
    const double by_f = r.with_target * by_along + g_centred;
    double by_rho = (g_time * batch.target_time + g_target) * r.sinh + by_f * r.cosh * r.inverse;
    if (fabs(point.radius * stretch) >= kFarthest) by_rho = 0;
    double by_cosh = (by_rho * stretch - by_f * r.f * point.cosh * r.inverse) * r.inverse;
    if (point.sinh * point.sinh <= 4 * kLeastExcess) by_cosh = 0;  // at the mean
    const double by_alpha = -r.f * (by_along * batch.overlap + g_mean);

    by_time = by_cosh * batch.mean_time + by_alpha;
    by_mean = -(by_alpha * batch.mean_lean + by_cosh);
    by_target = r.f * by_along;
    f = r.f;
    pull = 2 * point.radius * r.inverse;
    of_mean = -r.f * point.alpha;
    beta = r.beta;
    time = point.time;

    const double lean = batch.mean_lean;
    terms[kStretch] = by_rho * point.radius;
    terms[kMeanTime] = by_alpha * point.with_mean * lean * lean + by_cosh * time;
    terms[kTargetTime] = g_time * r.cosh - g_target * (r.beta - r.cosh) * batch.target_lean;
    terms[kBoth] = of_mean * by_along;
    terms[kPullTime] = pull * time;
    terms[kResult] = r.f * g_centred + r.beta * g_target + r.time * g_time;
  }
};

// Calls `body(i, s, g, slopes)` for each point.
template <class Call, class Body>
DEVICE void each_slope(const Call& c, const Batch& batch, Body body) {
  const double stretch = c.weight.at(0) / sqrt(c.notes.at(kVariance) + c.eps),
               unit = 1 / batch.root;
  each_row(c.rows, [&](i32 i) {
    const double g_time = c.arriving.get(i, 0) * unit;
    const Row<double> s = load<double>(c.points.last(i, c.width)) * batch.root;
    const Row<double> g = load<double>(c.arriving.last(i, c.width)) * unit;
    const Slopes slopes(batch, s, g, g_time, stretch);
    if (i != kIdle) body(i, s, g, slopes);
  });
}

template <class Call>
DEVICE void batch_slopes(const Call& c) {
  const Batch batch(c, total_of(c));
  Row<double> by_mean{}, by_target{}, pull{};
  double sums[kSums] = {};
  each_slope(c, batch, [&](i32, const Row<double>& s, const Row<double>& g, const Slopes& slopes) {
    by_mean = fused(g, slopes.of_mean, fused(s, slopes.by_mean, by_mean));
    by_target = fused(g, slopes.beta, fused(s, slopes.by_target, by_target));
    pull = fused(s, slopes.pull, pull);
#pragma unroll
    for (i32 kind = 0; kind < kSums; ++kind) sums[kind] += slopes.terms[kind];
  });
#pragma unroll
  for (i32 kind = 0; kind < kSums; ++kind) store_sum(c.sums, kind, sums[kind]);
  store_sums(c.sums, kSums, c.width, by_mean);
  store_sums(c.sums, kSums + c.width, c.width, by_target);
  store_sums(c.sums, kSums + 2 * c.width, c.width, pull);
}

// Backpropagates through b = sinh(‖v‖) v/‖v‖ with v = √κ·bias. Returns the gradient with respect to
// log √κ.
template <class Call>
DEVICE double bias_gradient(const Call& c, const Batch& batch) {
  Row<double> by_target = load<double>(c.totals.part(0, kSums + c.width, c.width));
  by_target = fused(batch.mean, c.totals.at(kBoth), by_target);
  by_target = fused(batch.target, c.totals.at(kTargetTime) / batch.target_time, by_target);

  const Row<double> v = load<double>(c.bias.row()) * batch.root;
  const double shift = batch.shift, along = dot(by_target, v);
  const double bend = shift > 1e-4 ? (batch.target_time - batch.ratio) / (shift * shift) : 1.0 / 3;
  store(c.by_bias.row(once()), fused(v, bend * along, by_target * batch.ratio) * batch.root);
  return along * batch.target_time;
}

template <class Call>
DEVICE void batch_norm_gradient(const Call& c) {
  const Batch batch(c, total_of(c));
  const double variance = c.notes.at(kVariance), spread = variance + c.eps;
  c.by_weight.set_at(once(), c.totals.at(kStretch) / sqrt(spread));

  // The stretch depends on the weight, and in training on the squared distances.
  const double stretch = c.weight.at(0) / sqrt(spread);
  const double by_variance = c.is_training ? -c.totals.at(kStretch) * stretch / (2 * spread) : 0;
  const double by_square = by_variance / (c.rows * value_of(c.kappa));
  const double by_mean_time = c.totals.at(kMeanTime) + by_square * c.totals.at(kPullTime);
  Row<double> by_mean = load<double>(c.totals.part(0, kSums, c.width));
  by_mean =
      fused(load<double>(c.totals.part(0, kSums + 2 * c.width, c.width)), -by_square, by_mean);
  by_mean = fused(batch.target, c.totals.at(kBoth), by_mean);
  by_mean = fused(batch.mean, by_mean_time / batch.mean_time, by_mean);

  // Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
  const double along = dot(by_mean, batch.mean);
  const double of_batch = bias_gradient(c, batch) - c.totals.at(kResult) -
                          2 * by_variance * variance + (c.is_training ? 0 : along);

  // The mean is a normalised sum, to which each point contributes.
  const double inverse = c.is_training ? batch.inverse_total : 0;
  const Row<double> by_total = fused(batch.mean, along, by_mean) * inverse;
  const double by_total_time = -along * batch.mean_time * inverse;

  double of_lane = 0;
  each_slope(c, batch,
             [&](i32 i, const Row<double>& s, const Row<double>& g, const Slopes& slopes) {
               const double by_cosh = slopes.pull * by_square;
               const double by_time = slopes.by_time + by_cosh * batch.mean_time + by_total_time;
               Row<double> by_s = fused(s, by_time / slopes.time, fused(g, slopes.f, by_total));
               by_s = fused(batch.target, slopes.by_target,
                            fused(batch.mean, slopes.by_mean - by_cosh, by_s));
               each_item([&](i32 k) { of_lane = fma(by_s[k], s[k], of_lane); });
               store_gradient(c.by_points, i, c.width, by_s * batch.root);
             });
  store_sum(c.sums, kByLogKappa, (team_sum(of_lane) + (once() == 0 ? of_batch : 0)) / 2);
}
