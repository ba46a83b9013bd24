// Kernels that train tables of points, in double: entailment cones, and Adam's step on the
// hyperboloid. embedding_layers.cpp has the same formulas for the CPU, and explains them.

DEVICE double inverse_or_0(double x) { return x <= 0 ? 0 : 1 / x; }

// Entailment cones

constexpr double kLeastNorm = 1e-15;  // a parent with a smaller norm has no direction

// `factor` turns a row into spatial coordinates at curvature −1. `log_slope` is the derivative of
// its logarithm with respect to half the row's squared norm.
struct RowScale {
  double factor, log_slope;
};

DEVICE RowScale scale_of(double kappa, double rim, double square) {
  const double unit = sqrt(kappa), most = rim * rim, q = square * kappa;
  if (rim == 0) return {unit, 0};
  const double factor = 2 * rim * unit / (sqrt(at_least(q, most)) * (1 - at_most(q, most)));
  return {factor, q <= most ? factor * unit : -1 / square};
}

// The child's row is share·x + w, where x is the parent's row and w ⟂ x.
struct Cone {
  Row<double> x, w;
  RowScale of_x, of_y;
  double xx, yy, share;
  double length, along, across;  // the parent's spatial norm, and the child's components
  double x_time, y_time, outward;
  double sine, cosine;  // of the cone's half-angle, times `length`
  double excess;        // a multiple of the energy's sine, which is at most 0 inside the cone

  template <class Call>
  DEVICE Cone(const Call& c, i32 i) : x(load<double>(c.parents.last(i, c.width))) {
    const Row<double> y = load<double>(c.children.last(i, c.width));
    xx = dot(x, x);
    const double xy = dot(x, y);
    share = xx <= 0 ? 0 : xy / xx;
    w = fused(x, -share, y);

    // For a child collinear with its parent, the orthogonal component is only rounding error.
    double ww = dot(w, w);
    if (ww <= share * share * xx * 1e-28) ww = 0;
    yy = share * share * xx + ww;
    of_x = scale_of(value_of(c.kappa), c.rim, xx);
    of_y = scale_of(value_of(c.kappa), c.rim, yy);
    length = of_x.factor * sqrt(xx);
    along = of_y.factor * share * sqrt(xx);
    across = of_y.factor * sqrt(ww);
    x_time = sqrt(length * length + 1);
    y_time = sqrt(along * along + across * across + 1);

    // Use differences from the parent, so that a child equal to its parent gives exactly 0.
    const double rise = along - length;
    const double later = fma(rise, along + length, across * across) / (x_time + y_time);
    outward = x_time * rise - length * later;

    // A parent at the origin entails every point.
    sine = 2 * c.aperture;
    cosine = sqrt(at_least(length * length - sine * sine, kLeastNorm * kLeastNorm));
    excess = (across * cosine - outward * sine) * (length <= kLeastNorm ? 0 : 1);
  }
};

template <class Call>
DEVICE void cone(const Call& c) {
  constexpr double kRightAngle = 1.5707963267948966;
  each_row(c.rows, [&](i32 i) {
    const Cone k(c, i);
    const double cotangent = fma(k.outward, k.cosine, k.across * k.sine) / k.excess;
    c.energies.set_at(i, k.excess <= 0 ? 0 : kRightAngle - atan(cotangent));
  });
}

template <class Call>
DEVICE void cone_gradient(const Call& c) {
  double grad_log_root = 0;
  each_row(c.rows, [&](i32 i) {
    const Cone k(c, i);
    const double g = c.grad_output.at(i);
    const auto outside = [&](double slope) { return k.excess <= 0 ? 0 : slope * g; };

    // The gradients with respect to `across`, `along` and `length`.
    const double rate = 1 / (k.across * k.across + k.outward * k.outward);
    const double length_over_time = k.length / k.y_time;
    const double grad_across = fma(k.across * k.across, length_over_time, k.outward) * rate;
    const double grad_along = (length_over_time * k.along - k.x_time) * k.across * rate;
    const double narrowing = k.length <= k.sine ? 0 : k.sine / (k.length * k.cosine);
    const double grad_length =
        (k.y_time - k.along * k.length / k.x_time) * k.across * rate + narrowing;

    // The gradients with respect to both log norms, and to the angle between the rows.
    const double grad_log_x = grad_length * k.length * fma(k.of_x.log_slope, k.xx, 1.0);
    const double grad_log_y = grad_along * k.along + grad_across * k.across;
    const double grad_angle = grad_across * k.along - grad_along * k.across;
    grad_log_root += outside(grad_log_y * fma(k.of_y.log_slope, k.yy, 1.0) + grad_log_x);

    const double per_x = k.of_x.factor / k.length, per_w = k.of_y.factor * inverse_or_0(k.across);
    const double radial = grad_log_y * k.of_y.log_slope;
    store_gradient(c.grad_parents, i, c.width,
                   fused(k.x, outside(grad_log_x * per_x * per_x),
                         k.w * outside(-grad_angle * per_x * per_w)));
    store_gradient(c.grad_children, i, c.width,
                   fused(k.x, outside(k.of_y.factor * grad_along * per_x + radial * k.share),
                         k.w * outside(k.of_y.factor * grad_across * per_w + radial)));
  });
  store_sum(c.sums, kGradLogKappa, grad_log_root / 2);
}

// Adam's step. The new point and the transported moment are linear combinations of the point's
// spatial coordinates s and the new moment's component w orthogonal to them.

template <class Call>
DEVICE void adam_step(const Call& c) {
  constexpr double kLongestStep = 80.0;             // reaches the maximum radius from any point
  constexpr double kFarthest = 1.1769263341851e17;  // sinh 40, at the maximum radius
  const double kappa = value_of(c.kappa), unit = sqrt(kappa), beta = c.beta1;
  each_row(c.rows, [&](i32 i) {
    // Only the thread that will overwrite the second moments reads them.
    const double old_second = team_sum(lane() == 0 ? c.squares.at(i) : 0);
    const double old_largest = team_sum(lane() == 0 ? c.largest.at(i) : 0);
    const Row<double> s = load<double>(c.points.last(i, c.width));
    const Row<double> g = load<double>(c.gradient.last(i, c.width));
    const Row<double> m = load<double>(c.mean.last(i, c.width));
    const double ss = dot(s, s), sm = dot(s, m), sg = dot(s, g), gg = dot(g, g);
    const double share = (sg * (1 - beta) + sm * beta) * inverse_or_0(ss);
    const Row<double> w = fused(s, -share, fused(g, 1 - beta, m * beta));
    const double ww = dot(w, w), per_s = inverse_or_0(sqrt(ss));

    // The outward parts of the Riemannian gradient, with weight decay, and of the new moment.
    const double sine = sqrt(ss) * unit, cosine = sqrt(ss * kappa + 1), along = sg * per_s;
    const double rising =
        along * cosine + sine * c.gradient.get(i, 0) + asinh(sine) / unit * c.weight_decay;
    const double outward = rising * (1 - beta) + sm * per_s / cosine * beta;
    const double square = rising * rising + at_least(gg - along * along, 0);
    const double second = square * (1 - c.beta2) + old_second * c.beta2;
    const double largest = c.largest ? at_least(second, old_largest) : second;
    c.squares.set_at(i, second);
    c.largest.set_at(i, largest);

    // Move along the geodesic by a distance that is measured at curvature −1.
    const double k = -c.rate / (sqrt(largest) + c.eps), speed = sqrt(outward * outward + ww) * unit;
    const double step_sinh = sinh(at_most(fabs(k) * speed, kLongestStep)) * (k < 0 ? -1 : 1);
    const double step_cosh = sqrt(1 + step_sinh * step_sinh), of_s = outward * cosine * per_s;
    const double y_of_w = step_sinh * inverse_or_0(speed), y_of_s = fma(y_of_w, of_s, step_cosh);
    const double m_of_s = fma(step_cosh, of_s, step_sinh * speed);

    const double new_square = y_of_s * y_of_s * ss + y_of_w * y_of_w * ww;
    const double clip = at_most(kFarthest / unit / sqrt(new_square), 1);
    const double time = sqrt(new_square * clip * clip + 1 / kappa);
    const double product = y_of_s * m_of_s * ss + y_of_w * step_cosh * ww;
    store(c.points.last(i, c.width), fused(s, y_of_s * clip, w * (y_of_w * clip)));
    store(c.mean.last(i, c.width), fused(s, m_of_s * clip, w * (step_cosh * clip)));
    c.points.set(i, 0, time);
    c.mean.set(i, 0, product * clip * clip / time);
  });
}
