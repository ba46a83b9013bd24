// All distances between two sets of points, from a product in double of their coordinates in the
// ball. With the gaps 1 − ‖p‖² and 1 − ‖q‖² at curvature −1, sinh²(d/2) = ‖p − q‖²/(gap·gap).
//
// `saved` has a column for each point of y, and then one for each point of x.

enum Saved : i32 { kSquare, kInverseGap, kNorm, kSinh };

// The terms that are summed over a point's pairs: the gradients with respect to ‖p − q‖²/2 and to
// log sinh²(d/2), and the product of the distance with its gradient.
enum Term : i32 { kWeights, kGradLogarithm, kWithDistance };

struct InBall {
  double factor;  // scales the row to the point p
  double inverse_gap;
  double sinh;  // of the distance from the origin
  bool is_clipped;
};

// `rim` is 0 for points of the hyperboloid.
DEVICE InBall in_ball(double root, double rim, double norm) {
  constexpr double kFarthest = 1.1769263341851e17;  // sinh 40, at the maximum radius
  const double most = rim > 0 ? rim : kFarthest;
  const bool is_clipped = root * norm > most * (1 + 1e-13);
  const double length = is_clipped ? most : root * norm, unit = is_clipped ? most / norm : root;
  if (rim > 0) {
    const double inverse_gap = 1 / ((1 - length) * (1 + length));
    return {unit, inverse_gap, 2 * length * inverse_gap, is_clipped};
  }
  const double time = sqrt(1 + length * length);
  return {unit / (1 + time), (1 + time) / 2, length, is_clipped};
}

// Writes the coordinates relative to the first point of y, so that a cluster does not cancel.
template <class Call>
DEVICE void describe_points(const Call& c) {
  const double root = sqrt(value_of(c.kappa));
  const Row<double> first = load<double>(c.y.last(0, c.width));
  const double first_norm = sqrt(dot(first, first));
  const Row<double> centre =
      first_norm < 1e300 ? first * in_ball(root, c.rim, first_norm).factor : Row<double>{};

  each_row(c.rows, [&](i32 i) {
    const bool is_x = i >= c.columns;
    const Row<double> x =
        load<double>(is_x ? c.x.last(i - c.columns, c.width) : c.y.last(i, c.width));
    const double norm = sqrt(dot(x, x));
    const InBall point = in_ball(root, c.rim, norm);
    const Row<double> p = x * point.factor - centre;
    const double square = dot(p, p);
    store(c.coordinates.row(i), p);
    if (i == kIdle) return;
    c.saved.set(kSquare, i, square);
    c.saved.set(kInverseGap, i, point.inverse_gap);
    c.saved.set(kNorm, i, norm);
    c.saved.set(kSinh, i, point.sinh);
  });
}

// Returns sinh(d/2) for a pair whose product has cancelled, from the radii and the angle.
LARGE float sine_of_close_pair(Span<float> x, Span<float> y, Matrix<double> saved, i32 i, i32 j) {
  const double of_x = saved.get(kSinh, i), of_y = saved.get(kSinh, j);
  const double radial = sinh((asinh(of_x) - asinh(of_y)) / 2);
  double chord = 0;
  if (of_x != 0 && of_y != 0) {
    const double per_x = 1 / saved.get(kNorm, i), per_y = 1 / saved.get(kNorm, j);
#pragma unroll 8
    for (i32 k = 0; k < x.count; ++k) {
      const double step = x.data[k] * per_x - y.data[k] * per_y;
      chord = fma(step, step, chord);
    }
  }
  return sqrt(radial * radial + of_x * of_y * chord / 4);
}

template <class Call>
DEVICE void distances(const Call& c) {
  // A squared chord above these bounds keeps the digits of float32.
  constexpr double kLeastShare = 1e-8, kLeastSquare = 1e-17;
  const Tile tile(c.width);
  if (tile.band >= c.bands) return;
  const float unit = 2 / sqrt(value_of(c.kappa));
  const Row<double> squares = load<double>(tile.of(c.saved, kSquare, c.width));
  const Row<double> inverse_gaps = load<double>(tile.of(c.saved, kInverseGap, c.width));

  each_row(c.rows, tile.band, c.bands, [&](i32 i) {
    if (i == kIdle) return;
    const Row<double> products = load<double>(tile.of(c.products, i));
    const double own_square = c.saved.get(kSquare, c.width + i);
    const double inverse_gap = c.saved.get(kInverseGap, c.width + i);
    const Row<float> sines = row_of<float>([&](i32 k) {
      const i32 j = tile.first + column_of(k);
      const double terms = own_square + squares[k], square = fma(products[k], -2.0, terms);
      if (j < c.width && square < fma(terms, kLeastShare, kLeastSquare)) {
        return sine_of_close_pair(c.x.last(i, c.dim), c.y.last(j, c.dim), c.saved, c.width + i, j);
      }
      return sqrt(static_cast<float>(square * inverse_gap * inverse_gaps[k]));
    });
    store(tile.of(c.sines, i), sines);
    store(tile.of(c.distances, i), row_of<float>([&](i32 k) { return asinhf(sines[k]) * unit; }));
  });
}

// Writes the gradient with respect to ‖p − q‖²/2, and the partial sums.
template <class Call>
DEVICE void distances_gradient(const Call& c) {
  const Tile tile(c.width);
  if (tile.band >= c.bands) return;
  const float unit = 1 / sqrt(value_of(c.kappa));
  const Row<double> inverse_gaps = load<double>(tile.of(c.saved, kInverseGap, c.width));

  Row<double> weights_of_y{}, logarithms_of_y{};
  each_row(c.rows, tile.band, c.bands, [&](i32 i) {
    const Row<float> grad_output = load<float>(tile.of(c.grad_output, i));
    const Row<float> sines = load<float>(tile.of(c.sines, i));
    const double twice_inverse_gap = i == kIdle ? 0 : 2 * c.saved.get(kInverseGap, c.width + i);
    double logarithms = 0, with_distance = 0;
    const Row<double> weights = row_of<double>([&](i32 k) {
      // Equal points, where the distance has a kink, get no gradient.
      const float sine = sines[k], g = grad_output[k] * unit;
      if (sine == 0) return 0.0;
      const float grad_sine = g / sqrt(fma(sine, sine, 1.0F));
      logarithms += grad_sine * sine;
      logarithms_of_y[k] += grad_sine * sine;
      if (c.is_learnable) with_distance += 2 * g * asinhf(sine);
      return double{grad_sine} / sine * twice_inverse_gap * inverse_gaps[k];
    });
    store(tile.of(c.weights, i), weights);
    weights_of_y = weights_of_y + weights;
    tile.store_row_sum(c.of_x, i, kWeights, sum_of(weights));
    tile.store_row_sum(c.of_x, i, kGradLogarithm, team_sum(logarithms));
    tile.store_row_sum(c.of_x, i, kWithDistance, team_sum(with_distance));
  });
  tile.store_column_sums(c.of_y, c.width, c.bands, kWeights, weights_of_y);
  tile.store_column_sums(c.of_y, c.width, c.bands, kGradLogarithm, logarithms_of_y);
}

// Writes the gradient of the point with the number `number` in `saved`, which is row i of x or y.
// Returns the gradient's product with the row.
template <class Call>
DEVICE double point_gradient(const Call& c, Matrix<float> points, Matrix<double> sums,
                             Matrix<double> products, Matrix<float> grad_points, i32 i,
                             i32 number) {
  const double root = sqrt(value_of(c.kappa));
  const Row<double> x = load<double>(points.last(i, c.width));
  const Row<double> grad_p =
      load<double>(c.coordinates.row(number)) * tile_total(sums, i, kWeights) -
      load<double>(products.row(i));
  const double grad_logarithm = tile_total(sums, i, kGradLogarithm);
  const double square = dot(x, x);
  const InBall point = in_ball(root, c.rim, sqrt(square));

  // The gradient is `factor` times the sum of `grad_p` and a multiple of the row.
  const double along = dot(grad_p, x), time = 2 * point.inverse_gap - 1;
  double radial = root * (grad_logarithm - along * point.factor) / time;
  if (c.rim > 0) radial = 2 * grad_logarithm * point.inverse_gap * root;
  if (point.is_clipped) radial = -along / square;
  store_gradient(grad_points, i, c.width, fused(x, radial, grad_p) * point.factor);
  return (along + radial * square) * point.factor;
}

// Lengths scale with √κ, so the gradient with respect to log √κ is Σ length · ∂loss/∂length.
template <class Call>
DEVICE void finish_gradient(const Call& c) {
  double grad_log_root = 0;
  each_row(c.with_y ? c.rows - c.columns : 0, [&](i32 i) {
    const i32 number = i == kIdle ? kIdle : c.columns + i;
    grad_log_root += point_gradient(c, c.x, c.of_x, c.with_y, c.grad_x, i, number);
    grad_log_root -= tile_total(c.of_x, i, kWithDistance);
  });
  each_row(c.with_x ? c.columns : 0, [&](i32 j) {
    grad_log_root += point_gradient(c, c.y, c.of_y, c.with_x, c.grad_y, j, j);
  });
  store_sum(c.sums, kGradLogKappa, grad_log_root / 2);
}
