// What surrounds the product of a hyperbolic convolution: the tangent vectors before it, and after
// it the hyperplanes (Shimizu et al. 2021), a batch norm of the coordinates, a residual and a ReLU.
//
// conv_norm.cuh compiles this text for a GPU, and src/backend/cpu/simd/conv_norm_layers.cpp for the
// CPU. Each first defines these names, and `ConvNormCall` in layer_detail.hpp describes a call.
//
// - `Number` is a value for each pixel that is processed at once, and `Channels` has one for each
//   channel. `EACH_CHANNEL(k)` loops over the channels of this thread.
// - `Team` reads and writes these pixels. `team.total` adds the partial sums of a pixel's threads.
// - `exists`, `element` and `set_element` access a matrix, which may be null.
//
// In the ball, all passes work at curvature −1. Lengths scale with √κ, so the gradient with respect
// to log √κ is Σ length · ∂loss/∂length over the operands, minus that sum over the results. Each
// backward function returns its share of the gradient with respect to log κ.

// The rows of `terms`, which has a column for each channel, and those of `slopes`.
enum Term : int { kAlong, kAcross, kGain, kMean, kScale, kShift, kRate };
enum Slope : int { kOfCentred, kConstant };

constexpr float kLeastSquare = 1e-24F;  // keeps quotients by norms finite
constexpr double kLeastWindow = 1e-6;   // the same for the norm of a window
constexpr double kLeastNormal = 1e-15;  // gives a zero normal the gradient of a short one
constexpr float kLongestDistance = 35;  // beyond any rim; its sinh² still fits float32

struct Geometry {
  bool is_ball;
  double kappa;
  float root_kappa;
  float rim;
  float rim_gap;   // 1 − rim²
  float edge_gap;  // a point with a smaller gap is clipped, as by `ball_edge` in limits.hpp
  float longest;   // the length of the tangent vector that reaches the rim
};

DEVICE Geometry geometry_of(double kappa, double rim) {
  const double loose = rim * (1 + 0x1p-20), edge = loose < (1 + rim) / 2 ? loose : (1 + rim) / 2;
  return {rim > 0,
          kappa,
          static_cast<float>(sqrt(kappa)),
          static_cast<float>(rim),
          static_cast<float>(1 - rim * rim),
          static_cast<float>(1 - edge * edge),
          log1p(static_cast<float>(2 * rim / (1 - rim))) / 2};
}

// Hyperbolic functions of x ≥ 0

struct WithCosh {
  Number value, cosh;
};
struct Tanh {
  Number value, sech;
};

DEVICE WithCosh sinh_of(Number x) {
  const Number grown = exp_minus_1(x), inverse = 1.0F / (grown + 1.0F);
  const Number value = fused(grown, inverse, grown) * 0.5F;
  return {value, value + inverse};
}

DEVICE WithCosh asinh_of(Number x) {
  const Number other = root(fused(x, x, 1.0F));
  return {log_of_1_plus((x + x) * (x + other)) * 0.5F, other};
}

DEVICE Tanh tanh_of(Number x) {
  const Number grown = exp_minus_1(x), twice = grown * (grown + 2.0F);
  const Number inverse = 1.0F / (twice + 2.0F);
  return {twice * inverse, fused(grown, 2.0F, 2.0F) * inverse};
}

DEVICE Number inner(const Team& team, const Channels& a, const Channels& b) {
  Number sum = 0.0F;
  EACH_CHANNEL(k) { sum = fused(a[k], b[k], sum); }
  return team.total(sum);
}

DEVICE Number norm_of(Number square) { return root(at_least(square, kLeastSquare)); }

// Tangent vectors of the ball

// A point that is given, at curvature −1.
struct BallPoint {
  Number norm;
  Number is_inside;  // 1, or 0 if it is clipped
  Number clipping;   // the factor that brings it to the rim
  Number gap;        // 1 − ‖x‖² after clipping
};

template <class Points>
DEVICE BallPoint ball_point_of(const Team& team, const Geometry& space, const Points& points,
                               const Channels& x) {
  const Number square = inner(team, x, x) * static_cast<float>(space.kappa);
  const Number norm = norm_of(square), gap = team.gap(points, x, square, space.kappa);
  return {norm, where_at_most(gap, space.edge_gap, 0.0F, 1.0F),
          where_at_most(gap, space.edge_gap, space.rim / norm, 1.0F),
          where_at_most(gap, space.edge_gap, space.rim_gap, gap)};
}

// Returns atanh ‖x‖.
DEVICE Number tangent_length(const BallPoint& x) {
  const Number norm = x.norm * x.clipping;
  return log_of_1_plus((norm + norm) * (norm + 1.0F) / x.gap) * 0.5F;
}

// Writes `logmap0` of the points, and returns the squared lengths.
template <class Call>
DEVICE Number write_tangents(Team& team, const Geometry& space, const Call& c) {
  Channels x = team.load(c.points);
  const BallPoint point = ball_point_of(team, space, c.points, x);
  const Number length = tangent_length(point), factor = length / point.norm * space.root_kappa;
  EACH_CHANNEL(k) { x[k] = x[k] * factor; }
  team.store(c.space, x);
  return length * length;
}

// `rate` is twice the gradient with respect to the squared length.
template <class Call>
DEVICE Number write_tangents_gradient(Team& team, const Geometry& space, const Call& c,
                                      Number rate) {
  const Channels x = team.load(c.points);
  Channels g = team.load(c.grad_space);
  const BallPoint point = ball_point_of(team, space, c.points, x);
  const Number length = tangent_length(point), inverse = 1.0F / point.norm;
  const Number along = inner(team, g, x) * inverse * space.root_kappa, ratio = length * inverse;

  const Number grad_norm = fused(rate, length, along) * point.is_inside / point.gap;
  const Number radial = (grad_norm - along * ratio) * inverse * static_cast<float>(space.kappa);
  const Number factor = ratio * space.root_kappa;
  EACH_CHANNEL(k) { g[k] = fused(x[k], radial, g[k] * factor); }
  team.store(c.grad_points, g);
  return grad_norm * point.norm * 0.5F;
}

// From the convolution's products to the coordinates that the batch norm takes
//
// On the hyperboloid a coordinate is product + along + across·time. In the ball, the window is a
// point (t, σ·vectors) of the hyperboloid, whose distance from a hyperplane is h = asinh(along·σ·
// product − across·t). The result has the spatial coordinates y = sinh(gain·h) on the hyperboloid,
// and its coordinates are its tangent vector in the ball.

// The distance of hyperplane j from the origin.
template <class Call>
DEVICE double plane_distance(const Call& c, double kappa, int j) {
  return -2 * sqrt(kappa) * c.bias_unit * element(c.bias, 0, j);
}

template <class Call>
DEVICE void write_plane(const Call& c, double kappa, int j) {
  if (c.rim == 0) {
    set_element(c.terms, kAlong, j, c.bias_unit * element(c.bias, 0, j));
    set_element(c.terms, kAcross, j, c.bias_unit * element(c.time_weight, 0, j));
    return;
  }
  const double given = element(c.lengths, 0, j), length = given == 0 ? kLeastNormal : given;
  const double distance = plane_distance(c, kappa, j);
  set_element(c.terms, kAlong, j, cosh(distance) / length);
  set_element(c.terms, kAcross, j, sinh(distance));
  set_element(c.terms, kGain, j, 2 * length);
}

// The sums are those of `write_coordinates_gradient` over all pixels. In the ball, `grad_planes`
// times the normal is the part of the normal's gradient that its length causes.
template <class Call>
DEVICE double write_plane_gradient(const Call& c, double kappa, int j, double first, double second,
                                   double third) {
  if (c.rim == 0) {
    set_element(c.grad_bias, 0, j, c.bias_unit * first);
    set_element(c.grad_planes, 0, j, c.bias_unit * second);
    return 0;
  }
  const double length = element(c.lengths, 0, j), distance = plane_distance(c, kappa, j);
  const double grad_distance = length == 0 ? 0 : (first * sinh(distance) - second) / cosh(distance);
  const double grad_log_length = third - first - second * sinh(distance);
  set_element(c.grad_bias, 0, j, -2 * sqrt(kappa) * c.bias_unit * grad_distance);
  set_element(c.grad_planes, 0, j, length == 0 ? 0 : grad_log_length / (length * length));
  return distance * grad_distance / 2;
}

struct Window {
  Number norm;  // that of its tangent vectors
  Number radius, sinh, cosh;
};

template <class Call>
DEVICE Window window_of(const Team& team, const Geometry& space, const Call& c) {
  const Number norm = at_least(team.number(c.times), static_cast<float>(kLeastWindow));
  const Number radius = at_most(norm * static_cast<float>(2 * c.beta_ratio), 2 * space.longest);
  const WithCosh point = sinh_of(radius);
  return {norm, radius, point.value, point.cosh};
}

// Returns the coordinates. For a backward pass in the ball, it also keeps h and ‖y‖.
template <class Call>
DEVICE Channels coordinates_of(Team& team, const Geometry& space, const Call& c) {
  Channels x = team.load(c.products);
  const auto along = team.constants(c.terms, kAlong), across = team.constants(c.terms, kAcross);
  if (!space.is_ball) {
    const Number time = team.number(c.times);
    EACH_CHANNEL(k) { x[k] = fused(time, across[k], x[k] + along[k]); }
    return x;
  }

  const auto gain = team.constants(c.terms, kGain);
  const Window window = window_of(team, space, c);
  const Number sigma = window.sinh / window.norm, minus_time = -window.cosh;
  Number largest = kLongestDistance;
  EACH_CHANNEL(k) {
    const Number u = fused(x[k] * sigma, along[k], minus_time * across[k]);
    const Number size = asinh_of(magnitude(u)).value;
    largest = larger(size * gain[k], largest);
    x[k] = with_sign(size, u);
  }
  if (exists(c.norms)) {
    team.keep(c.products, x);
  }

  // Past the rim only the direction matters, and shortening all distances equally keeps it.
  const Number excess = team.largest(largest) - kLongestDistance;
  Number square = 0.0F;
  EACH_CHANNEL(k) {
    const Number distance = at_least(magnitude(x[k]) * gain[k] - excess, 0.0F);
    x[k] = with_sign(sinh_of(distance).value, x[k]);
    square = fused(x[k], x[k], square);
  }
  const Number norm = norm_of(team.total(square));
  const Number factor = at_most(asinh_of(norm).value * 0.5F, space.longest) / norm;
  EACH_CHANNEL(k) { x[k] = x[k] * factor; }
  team.set_number(c.norms, norm);
  return x;
}

// Sums over pixels, from which the gradients of the parameters follow.
struct ChannelSums {
  Channels first, second, third;
};

// Turns g from the gradient with respect to the ball's coordinates q into that with respect to the
// products, and returns the gradient with respect to the window's norm.
template <class Call>
DEVICE Number through_hyperplanes(Team& team, const Geometry& space, const Call& c,
                                  const Channels& q, Channels& g, ChannelSums& sums) {
  // Back to the distances.
  const Number norm = norm_of(team.number(c.norms) * team.number(c.norms));
  const WithCosh radius = asinh_of(norm);
  const Number length = at_most(radius.value * 0.5F, space.longest), ratio = length / norm;
  const Number slope = where_at_most(space.longest, length, 0.0F, 0.5F / radius.cosh);
  const Number radial = inner(team, g, q) / (length * length) * (slope - ratio);
  const Number to_sinh = norm / length;
  EACH_CHANNEL(k) {
    const Number y = q[k] * to_sinh;
    g[k] = fused(q[k], radial, g[k] * ratio) * root(fused(y, y, 1.0F));
  }

  // Back to the products, through u = sinh h.
  const auto along = team.constants(c.terms, kAlong), across = team.constants(c.terms, kAcross);
  const auto gain = team.constants(c.terms, kGain);
  const Channels h = team.kept(c.products);
  const Window window = window_of(team, space, c);
  const Number sigma = window.sinh / window.norm;
  Number with_u = 0.0F, with_across = 0.0F;
  EACH_CHANNEL(k) {
    const Tanh of_h = tanh_of(magnitude(h[k]));
    const Number grad_h = g[k] * gain[k], grad_u = grad_h * of_h.sech;
    const Number grad_log_u = grad_h * with_sign(of_h.value, h[k]);
    sums.first[k] = sums.first[k] + grad_log_u;
    sums.second[k] = fused(grad_u, window.cosh, sums.second[k]);
    sums.third[k] = fused(grad_h, h[k], sums.third[k]);
    with_u = with_u + grad_log_u;
    with_across = fused(grad_u, across[k], with_across);
    g[k] = grad_u * sigma * along[k];
  }

  // In this form, the terms cancel neither for short windows nor for long ones.
  const Number tanh_radius = window.sinh / window.cosh, of_across = team.total(with_across);
  const Number elasticity =
      where_at_most(2 * space.longest, window.radius, 0.0F, window.radius / tanh_radius);
  const Number of_factor = team.total(with_u) + of_across / window.cosh;
  return ((elasticity - 1.0F) * of_factor - of_across * window.sinh * tanh_radius) / window.norm;
}

// The second backward pass, from the batch norm's result to the products and the windows.
template <class Call>
DEVICE void write_coordinates_gradient(Team& team, const Geometry& space, const Call& c,
                                       ChannelSums& sums) {
  const Channels q = team.kept(c.coordinates);
  Channels g = team.kept(c.grad_normalized);
  const auto mean = team.constants(c.terms, kMean), scale = team.constants(c.terms, kScale);
  const auto slope = team.constants(c.slopes, kOfCentred);
  const auto constant = team.constants(c.slopes, kConstant);
  const Number is_pixel = team.is_pixel();
  EACH_CHANNEL(k) {
    g[k] = fused(g[k], scale[k], fused(q[k] - mean[k], slope[k], constant[k])) * is_pixel;
  }

  if (space.is_ball) {
    team.set_number(c.grad_times, through_hyperplanes(team, space, c, q, g, sums));
  } else {
    const auto across = team.constants(c.terms, kAcross);
    const Number time = team.number(c.times);
    Number grad_time = 0.0F;
    EACH_CHANNEL(k) {
      sums.first[k] = sums.first[k] + g[k];
      sums.second[k] = fused(g[k], time, sums.second[k]);
      grad_time = fused(g[k], across[k], grad_time);
    }
    team.set_number(c.grad_times, team.total(grad_time));
  }
  team.store(c.grad_products, g);
}

// The batch norm. Its parameters and running statistics count at the manifold's own curvature.

// In training, the sums are those of the coordinates and of their squares over `count` pixels. A
// call without a `weight` has no batch norm.
template <class Call>
DEVICE void write_statistics(const Call& c, double kappa, int j, double count, double sum,
                             double squares) {
  if (!exists(c.weight)) {
    set_element(c.terms, kMean, j, 0.0);
    set_element(c.terms, kScale, j, 1.0);
    set_element(c.terms, kShift, j, 0.0);
    return;
  }

  const double unit = c.rim > 0 ? sqrt(kappa) : 1.0;
  double mean = element(c.running_mean, 0, j), variance = element(c.running_variance, 0, j);
  if (c.is_training) {
    const double spread = (squares - sum * sum / count) / (unit * unit);
    const double batch_mean = sum / (count * unit), deviations = spread < 0 ? 0 : spread;
    const double kept = 1 - c.momentum;
    set_element(c.running_mean, 0, j, kept * mean + c.momentum * batch_mean);
    set_element(c.running_variance, 0, j, kept * variance + c.momentum * deviations / (count - 1));
    mean = batch_mean;
    variance = deviations / count;
  }
  const double rate = 1 / sqrt(variance + c.eps);
  set_element(c.terms, kMean, j, mean * unit);
  set_element(c.terms, kRate, j, rate);
  set_element(c.terms, kScale, j, c.unit * element(c.weight, 0, j) * rate);
  set_element(c.terms, kShift, j, c.unit * element(c.shift, 0, j) * unit);
}

// The sums are those of the gradient with respect to the batch norm's result, and of its product
// with the centred coordinates.
template <class Call>
DEVICE double write_statistics_gradient(const Call& c, double kappa, int j, double count,
                                        double plain, double centred) {
  set_element(c.slopes, kOfCentred, j, 0.0);
  set_element(c.slopes, kConstant, j, 0.0);
  if (!exists(c.grad_weight)) {
    return 0;
  }

  const double unit = c.rim > 0 ? sqrt(kappa) : 1.0, rate = element(c.terms, kRate, j);
  const double scale = element(c.terms, kScale, j), shift = element(c.terms, kShift, j);
  set_element(c.grad_weight, 0, j, c.unit * rate * centred);
  set_element(c.grad_shift, 0, j, c.unit * unit * plain);
  if (!c.is_training) {
    return c.rim > 0 ? (shift - scale * element(c.terms, kMean, j)) * plain / 2 : 0;
  }
  const double grad_log_scale = scale * centred;
  set_element(c.slopes, kOfCentred, j, -grad_log_scale * rate * rate / (unit * unit * count));
  set_element(c.slopes, kConstant, j, -scale * plain / count);
  return c.rim > 0 ? (shift * plain + grad_log_scale * (1 - c.eps * rate * rate)) / 2 : 0;
}

template <class Call>
DEVICE Channels normalized(Team& team, const Call& c, const Channels& q) {
  const auto mean = team.constants(c.terms, kMean), scale = team.constants(c.terms, kScale);
  const auto shift = team.constants(c.terms, kShift);
  Channels n = team.channels();
  EACH_CHANNEL(k) { n[k] = fused(q[k] - mean[k], scale[k], shift[k]); }
  return n;
}

// From the batch norm's result n to points

// Turns n into the result's spatial coordinates on the hyperboloid, and returns its time.
template <class Call>
DEVICE Number on_hyperboloid(Team& team, const Geometry& space, const Call& c, Channels& n) {
  if (exists(c.residual)) {
    const Channels x = team.load(c.residual);
    EACH_CHANNEL(k) { n[k] = n[k] + x[k]; }
  }
  const Number floor = static_cast<float>(c.floor);
  Number square = 0.0F;
  EACH_CHANNEL(k) {
    n[k] = at_least(n[k], floor);
    square = fused(n[k], n[k], square);
  }
  return root(team.total(square) + static_cast<float>(1 / space.kappa));
}

// With b = expmap0(n), the Möbius sum is x ⊕ b = ((s + gap(x))·x + gap(x)·b)/D, where s = ‖x + b‖²
// and D = s + gap(x)·gap(b). All terms are positive, so nothing cancels where b is close to −x.
struct MobiusSum {
  BallPoint x;
  Number norm, is_inside;       // of n
  Number to_x, to_b;            // scale the residual to x, and n to b
  Number gap, square, inverse;  // gap(b), s and 1/D
  Number of_x, of_b;
  Number stretch, is_short;  // scales the sum to its tangent vector; 0 if that is clipped
};

// Writes the sum to m.
template <class Call>
DEVICE MobiusSum mobius_sum_of(const Team& team, const Geometry& space, const Call& c,
                               const Channels& residual, const Channels& n, Channels& m) {
  const BallPoint x = ball_point_of(team, space, c.residual, residual);
  const Number norm = norm_of(inner(team, n, n));
  const Tanh b = tanh_of(at_most(norm, space.longest));
  const Number to_x = x.clipping * space.root_kappa, to_b = b.value / norm, gap = b.sech * b.sech;
  EACH_CHANNEL(k) { m[k] = fused(residual[k], to_x, n[k] * to_b); }

  const Number square = at_least(inner(team, m, m), kLeastSquare), gaps = x.gap * gap;
  const Number inverse = 1.0F / (square + gaps), of_b = x.gap * inverse;
  const Number more = square * inverse * to_x;
  EACH_CHANNEL(k) { m[k] = fused(residual[k], more, m[k] * of_b); }

  const Number length = at_most(asinh_of(root(square / gaps)).value, space.longest);
  return {x,
          norm,
          where_at_most(space.longest, norm, 0.0F, 1.0F),
          to_x,
          to_b,
          gap,
          square,
          inverse,
          fused(square, inverse, of_b),
          of_b,
          length / root(square * inverse),
          where_at_most(space.longest, length, 0.0F, 1.0F)};
}

// The result in the ball is expmap0(stretch·ReLU(m)), which is `factor` times ReLU(m).
struct BallResult {
  Number square, factor, slope;
};

// Applies the ReLU to m.
template <class Call>
DEVICE BallResult ball_result_of(const Team& team, const Call& c, Number stretch, Channels& m) {
  const Number floor = static_cast<float>(c.floor);
  Number sum = 0.0F;
  EACH_CHANNEL(k) {
    m[k] = at_least(m[k], floor);
    sum = fused(m[k], m[k], sum);
  }
  const Number square = at_least(team.total(sum), kLeastSquare), norm = root(square);
  const Tanh point = tanh_of(stretch * norm);
  return {square, point.value / norm, stretch * point.sech * point.sech};
}

// The factor that clips n, as `expmap0` does.
DEVICE Number clipping_of(const Geometry& space, Number square) {
  return at_most(space.longest / norm_of(square), 1.0F);
}

// The second forward pass, from the coordinates q to the points.
template <class Call>
DEVICE void write_points(Team& team, const Geometry& space, const Call& c, const Channels& q) {
  Channels n = normalized(team, c, q);
  if (!space.is_ball) {
    const Number time = on_hyperboloid(team, space, c, n);
    team.store(c.points, n);
    team.set_time(c.points, time);
    return;
  }

  Number stretch = 1.0F;
  if (exists(c.residual)) {
    Channels m = team.channels();
    stretch = mobius_sum_of(team, space, c, team.load(c.residual), n, m).stretch;
    n = m;
  } else {
    stretch = clipping_of(space, inner(team, n, n));
  }
  const Number factor = ball_result_of(team, c, stretch, n).factor * (1 / space.root_kappa);
  EACH_CHANNEL(k) { n[k] = n[k] * factor; }
  team.store(c.points, n);
}

struct ResultGradient {
  Number grad_log_stretch, grad_log_kappa;
};

// Turns g from the gradient with respect to the ball's points into that with respect to m.
template <class Call>
DEVICE ResultGradient through_result(const Team& team, const Geometry& space, const Call& c,
                                     Number stretch, Channels& m, Channels& g) {
  const BallResult result = ball_result_of(team, c, stretch, m);
  const Number along = inner(team, g, m) * (1 / space.root_kappa);
  const Number radial = along * (result.slope - result.factor) / result.square;
  const Number factor = result.factor * (1 / space.root_kappa), floor = static_cast<float>(c.floor);
  EACH_CHANNEL(k) { g[k] = where_at_most(m[k], floor, 0.0F, fused(m[k], radial, g[k] * factor)); }
  return {along * result.slope, along * result.factor * -0.5F};
}

// Turns g from the gradient with respect to the ball's points into that with respect to n, and
// writes the residual's. The result ignores the scale of the sum, so 1/D counts as a constant in
// it.
template <class Call>
DEVICE Number through_mobius_sum(Team& team, const Geometry& space, const Call& c,
                                 const Channels& n, Channels& g) {
  const Channels x = team.load(c.residual);
  Channels m = team.channels();
  const MobiusSum sum = mobius_sum_of(team, space, c, x, n, m);
  const ResultGradient result = through_result(team, space, c, sum.stretch, m, g);
  Number g_x = 0.0F, g_n = 0.0F, both_x = 0.0F, both_n = 0.0F;
  EACH_CHANNEL(k) {
    m[k] = fused(x[k], sum.to_x, n[k] * sum.to_b);
    g_x = fused(g[k], x[k], g_x);
    g_n = fused(g[k], n[k], g_n);
    both_x = fused(m[k], x[k], both_x);
    both_n = fused(m[k], n[k], both_n);
  }

  // Twice the gradients with respect to s and the two gaps.
  const Number with_x = team.total(g_x) * sum.to_x, with_b = team.total(g_n) * sum.to_b;
  const Number log_stretch = result.grad_log_stretch, of_sum = log_stretch * sum.inverse;
  const Number of_length = log_stretch * sum.is_short / sum.stretch;
  const Number grad_square =
      (with_x + with_x) * sum.inverse + (of_length - log_stretch) / sum.square - of_sum;
  const Number grad_x_gap =
      (with_x + with_b) * (sum.inverse + sum.inverse) - of_length / sum.x.gap - of_sum * sum.gap;
  const Number minus_grad_b_gap = of_length / sum.gap + of_sum * sum.x.gap;

  // The gradients with respect to the logarithms of the two norms, and the radial parts.
  const Number along_x = fused(team.total(both_x) * sum.to_x, grad_square, with_x * sum.of_x);
  const Number along_b = fused(team.total(both_n) * sum.to_b, grad_square, with_b * sum.of_b);
  const Number x_square = sum.x.norm * sum.x.norm, b_norm = sum.to_b * sum.norm;
  const Number log_x = (along_x - grad_x_gap * x_square) * sum.x.is_inside;
  const Number log_n =
      fused(minus_grad_b_gap, b_norm, along_b / b_norm) * sum.gap * sum.norm * sum.is_inside;
  const Number radial_x = (log_x - along_x) / x_square * static_cast<float>(space.kappa);
  const Number radial_n = (log_n - along_b) / (sum.norm * sum.norm);
  EACH_CHANNEL(k) {
    const Number common = m[k] * grad_square;
    m[k] = fused(x[k], radial_x, fused(g[k], sum.of_x, common) * sum.to_x);
    g[k] = fused(n[k], radial_n, fused(g[k], sum.of_b, common) * sum.to_b);
  }
  team.store(c.grad_residual, m);
  return fused(log_x, 0.5F, result.grad_log_kappa);
}

// The same without a residual.
template <class Call>
DEVICE Number through_clipping(Team& team, const Geometry& space, const Call& c, const Channels& n,
                               Channels& g) {
  Channels m = team.channels();
  EACH_CHANNEL(k) { m[k] = n[k]; }
  const Number square = inner(team, n, n), stretch = clipping_of(space, square);
  const ResultGradient result = through_result(team, space, c, stretch, m, g);
  const Number radial = where_at_most(1.0F, stretch, 0.0F, -result.grad_log_stretch / square);
  EACH_CHANNEL(k) { g[k] = fused(n[k], radial, g[k]); }
  return result.grad_log_kappa;
}

// The first backward pass, from the points to the batch norm's result and the residual.
template <class Call>
DEVICE Number write_points_gradient(Team& team, const Geometry& space, const Call& c,
                                    ChannelSums& sums) {
  const Channels q = team.kept(c.coordinates);
  Channels n = normalized(team, c, q), g = team.load(c.grad_output);
  Number grad_log_kappa = 0.0F;
  if (!space.is_ball) {
    const Number rate = team.time(c.grad_output) / on_hyperboloid(team, space, c, n);
    const Number floor = static_cast<float>(c.floor);
    EACH_CHANNEL(k) { g[k] = where_at_most(n[k], floor, 0.0F, fused(n[k], rate, g[k])); }
    team.store(c.grad_residual, g);
    team.set_time(c.grad_residual, 0.0F);
    grad_log_kappa = rate * static_cast<float>(-0.5 / space.kappa);
  } else if (exists(c.residual)) {
    grad_log_kappa = through_mobius_sum(team, space, c, n, g);
  } else {
    grad_log_kappa = through_clipping(team, space, c, n, g);
  }

  const auto mean = team.constants(c.terms, kMean);
  EACH_CHANNEL(k) {
    sums.first[k] = sums.first[k] + g[k];
    sums.second[k] = fused(g[k], q[k] - mean[k], sums.second[k]);
  }
  team.keep(c.grad_normalized, g);
  return grad_log_kappa;
}
