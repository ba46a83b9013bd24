// Layers whose results are signed distances from hyperplanes. hyperplane_layers.cpp has the same
// formulas for the CPU, and explains them.
//
// `saved` has a column for each hyperplane, then one for each point, and a last one for the layer.

enum RowMap : i32 { kLinear, kBall, kClipped };
enum PlaneTerm : i32 { kLength, kGrowth, kSinh, kCosh, kSlope };
enum PointTerm : i32 { kNorm, kFactor, kTime, kElasticity, kSize };
enum LayerTerm : i32 { kGain, kGainElasticity, kOffsetUnit };

// The terms that are summed over the hyperplanes for each point, and over the points for each
// hyperplane. With a logit's gradient g and its distance d they are g·d, g·tanh d and g/cosh d.
enum Term : i32 { kWithDistance, kWithTanh, kWithTime };

constexpr double kFarthest = 35.0;  // beyond any clipping radius; sinh² still fits float32

struct Point {
  double factor;      // scales the row to the spatial coordinates s
  double time;        // t
  double elasticity;  // ∂log‖s‖/∂log √κ
};

DEVICE Point point_at(double norm, double radius) {
  const double sine = sinh(at_most(radius, kFarthest)), cosine = sqrt(1 + sine * sine);
  return {sine / norm, cosine, radius > kFarthest ? 0 : radius * cosine / sine};
}

template <class Call>
DEVICE Point point_of(const Call& c, double unit, double norm) {
  if (c.map == kBall) {
    const bool is_clipped = unit * norm > c.limit;
    const double length = is_clipped ? c.limit : unit * norm;
    const double conformal = 2 / ((1 - length) * (1 + length));
    return {conformal * (is_clipped ? length / norm : unit), conformal - 1,
            is_clipped ? 0 : conformal - 1};
  }
  if (c.map == kClipped && norm != 0) return point_at(norm, unit * at_most(norm, c.limit));
  return {unit, sqrt(1 + unit * unit * norm * norm), 1};
}

template <class Call>
DEVICE void describe_layer(const Call& c, double kappa) {
  double gain = c.gain * pow(kappa, c.gain_power), elasticity = 2 * c.gain_power;
  if (c.map == kClipped) {
    // The cosine between a random direction and a clipped point is about 1/√cols.
    const Point clipped = point_at(1, sqrt(kappa) * c.unit * c.limit);
    const double sine = clipped.factor / sqrt(static_cast<double>(c.weight.cols));
    gain /= asinh(sine);
    elasticity -= clipped.elasticity * sine / (asinh(sine) * sqrt(1 + sine * sine));
  }
  c.saved.set(kGain, c.saved.cols - 1, gain);
  c.saved.set(kGainElasticity, c.saved.cols - 1, elasticity);
  c.saved.set(kOffsetUnit, c.saved.cols - 1, sqrt(kappa) * c.offset_unit);
}

// Writes a row of an operand in half precision. Its last columns subtract the term t·sinh a within
// the matrix product, since a rounded product would lose the digits of that difference.
template <class T>
DEVICE void store_operand(Matrix<T> to, i32 i, i32 width, const Row<double>& row, float shift,
                          bool is_point) {
  store(to.part(i, 0, width), row_of<float>([&](i32 k) { return saturated<T>(row[k]); }));
  fill(to.part(i, width, to.cols - width),
       [&](i32 j) { return split_factor<T>(saturated<T>(shift), is_point, j); });
}

// Writes `saved`, and half-precision operands if the call has them. The hyperplanes' operand is
// padded with rows of zeros. `largest` receives the largest time, the largest cosh a, and bounds of
// at least 1 on the norms of both operands' rows.
template <class Call>
DEVICE void describe(const Call& c) {
  const double kappa = value_of(c.kappa), root = sqrt(kappa);
  const i32 width = c.weight.cols;
  if (once() == 0) describe_layer(c, kappa);

  double largest_time = 1, largest_shift = 1;
  each_row(c.points, [&](i32 i) {
    const Row<double> x = load<double>(c.x.last(i, width));
    const double norm = sqrt(dot(x, x));
    if (i == kIdle) return;
    const Point point = point_of(c, root * c.unit, norm);
    const double shift = point.time / point.factor;  // exceeds the norm
    store_operand(c.half_x, i, width, x, shift, true);
    const double mean = norm * (1 / sqrt(static_cast<double>(width)));
    c.saved.set(kNorm, c.planes + i, norm);
    c.saved.set(kFactor, c.planes + i, point.factor);
    c.saved.set(kTime, c.planes + i, point.time);
    c.saved.set(kElasticity, c.planes + i, point.elasticity);
    c.saved.set(kSize, c.planes + i, c.map == kClipped && mean >= 1 ? mean : 1);
    largest_time = max(largest_time, point.time);
    largest_shift = max(largest_shift, shift);
  });

  double largest_cosh = 1, largest_length = 1;
  each_row(c.padded_planes, [&](i32 padded) {
    const i32 j = padded < c.planes ? padded : kIdle;
    const Row<double> z = load<double>(c.weight.row(j));
    const double length = sqrt(dot(z, z));
    const double position = root * c.offset_unit * c.offset.at(j);
    const double sine = !c.is_bias ? sinh(position) : length == 0 ? 0 : -position / length;
    const double cosine = sqrt(1 + sine * sine);
    store_operand(c.half_weight, padded, width, z, -sine / cosine * length, false);
    if (j == kIdle) return;
    c.saved.set(kLength, j, length);
    c.saved.set(kGrowth, j, c.is_bias ? sine / cosine : position);
    c.saved.set(kSinh, j, sine);
    c.saved.set(kCosh, j, cosine);
    c.saved.set(kSlope, j, length == 0 ? 0 : cosine / length);
    largest_cosh = max(largest_cosh, cosine);
    largest_length = max(largest_length, length);
  });
  store_largest(c.largest, 0, bits_of(largest_time));
  store_largest(c.largest, 1, bits_of(largest_cosh));
  store_largest(c.largest, 2, bits_of(largest_shift));
  store_largest(c.largest, 3, bits_of(largest_length));
}

// A distance d = asinh u, and 1/cosh d. `Product` is the type from which u was computed.
template <class T>
struct Distance {
  T value, inverse_cosh;
};

template <class Product>
DEVICE Distance<double> distance_of(Matrix<Product>, double u) {
  return {asinh(u), rsqrt(fma(u, u, 1.0))};
}
template <class Product>
DEVICE Distance<float> distance_of(Matrix<Product>, float u) {
  const float size = at_most(fabsf(u), 1e18F), square = fma(size, size, 1.0F);
  const float inverse = rsqrtf(square);
  if constexpr (sizeof(Product) == 4) return {asinhf(u), inverse};

  // The fast logarithm has an absolute error of 4e-7, so small distances use the series.
  const float far = __logf(fma(square, inverse, fabsf(u)));
  return {size < 0.05F ? fma(u * u, u * (-1.0F / 6), u) : u < 0 ? -far : far, inverse};
}

// The saved terms of a tile's hyperplanes.
template <class T>
struct Planes {
  Row<T> slope, sinh, scale;
  T gain;

  DEVICE Planes(Matrix<double> saved, const Tile& tile, i32 count)
      : slope(load<T>(tile.of(saved, kSlope, count))),
        sinh(load<T>(tile.of(saved, kSinh, count))),
        gain(saved.get(kGain, saved.cols - 1)) {
    scale = load<T>(tile.of(saved, kLength, count)) * gain;
  }
};

template <class T>
struct PointOfTile {
  T factor = 0, time = 0, size = 0;

  DEVICE PointOfTile(Matrix<double> saved, i32 planes, i32 i) {
    if (i == kIdle) return;
    factor = saved.get(kFactor, planes + i);
    time = saved.get(kTime, planes + i);
    size = saved.get(kSize, planes + i);
  }
  // The sinh of the distance from the tile's k-th hyperplane.
  template <class Product>
  DEVICE T sine(Matrix<Product>, const Planes<T>& planes, const Row<T>& products, i32 k) const {
    if constexpr (sizeof(Product) == 2) {
      return saturated<Product>(products[k]) * factor * planes.slope[k];
    } else {
      return fma(-planes.sinh[k], time, products[k] * factor * planes.slope[k]);
    }
  }
};

template <class Call>
DEVICE void logits(const Call& c) {
  using T = typename decltype(c.products)::Number;
  const Tile tile(c.width);
  if (tile.band >= c.bands) return;
  const Planes<T> planes(c.saved, tile, c.width);
  each_row(c.rows, tile.band, c.bands, [&](i32 i) {
    const PointOfTile<T> point(c.saved, c.width, i);
    const Row<T> products = load<T>(tile.of(c.products, i));
    store(tile.of(c.logits, i), row_of<T>([&](i32 k) {
            const T distance =
                distance_of(c.products, point.sine(c.products, planes, products, k)).value;
            return distance * planes.scale[k] * point.size;
          }));
  });
}

// Writes the gradient with respect to the products, which it may overwrite, and the partial sums.
template <class Call>
DEVICE void logits_gradient(const Call& c) {
  using T = typename decltype(c.products)::Number;
  const Tile tile(c.width);
  if (tile.band >= c.bands) return;
  const Planes<T> planes(c.saved, tile, c.width);
  const Row<T> slope = load<T>(tile.of(c.saved, kCosh, c.width)) * planes.gain;

  Row<T> with_distance{}, with_tanh{}, with_time{};
  each_row(c.rows, tile.band, c.bands, [&](i32 i) {
    const Row<T> grad_output = load<T>(tile.of(c.grad_output, i));
    const PointOfTile<T> point(c.saved, c.width, i);
    const Row<T> products = load<T>(tile.of(c.products, i));
    T of_distance = 0, of_tanh = 0, of_time = 0;
    store(
        tile.of(c.weighted, i), row_of<T>([&](i32 k) {
          const T u = point.sine(c.products, planes, products, k), g = grad_output[k] * point.size;
          const Distance<T> d = distance_of(c.products, u);
          const T grad_sine = g * d.inverse_cosh, g_distance = g * d.value, g_tanh = grad_sine * u;
          of_distance = fma(g_distance, planes.scale[k], of_distance);
          of_tanh = fma(g_tanh, planes.scale[k], of_tanh);
          of_time = fma(grad_sine * planes.sinh[k], -planes.scale[k], of_time);
          with_distance[k] += g_distance;
          with_tanh[k] += g_tanh;
          with_time[k] = fma(grad_sine, point.time, with_time[k]);
          return grad_sine * slope[k] * point.factor;
        }));
    tile.store_row_sum(c.of_points, i, kWithDistance, team_sum(of_distance));
    tile.store_row_sum(c.of_points, i, kWithTanh, team_sum(of_tanh));
    tile.store_row_sum(c.of_points, i, kWithTime, team_sum(of_time));
  });
  tile.store_column_sums(c.of_planes, c.width, c.bands, kWithDistance, with_distance);
  tile.store_column_sums(c.of_planes, c.width, c.bands, kWithTanh, with_tanh);
  tile.store_column_sums(c.of_planes, c.width, c.bands, kWithTime, with_time);
}

// Both functions replace the radial component of a matrix product, which would cancel, by one that
// is computed from the sums. They return the gradient with respect to log √κ.
template <class T, class Call>
DEVICE double point_gradient(const Call& c, i32 i) {
  const Row<T> x = load<T>(c.x.last(i, c.width));
  const Row<T> product = load<T>(c.with_normals.part(i, 0, c.width));
  const double with_distance = tile_total(c.of_points, i, kWithDistance);
  const double with_tanh = tile_total(c.of_points, i, kWithTanh);
  const double grad_time = tile_total(c.of_points, i, kWithTime), along = dot(product, x);
  if (i == kIdle) return 0;

  // The gradients with respect to the logarithms of the factor, of ‖s‖ and of ‖x‖.
  const auto term = [&](PointTerm kind) { return c.saved.get(kind, c.planes + i); };
  const double norm = term(kNorm), time = term(kTime), sine = term(kFactor) * norm;
  const double grad_factor = with_tanh - time * grad_time;
  const double through_time = grad_time * sine * (sine / time);
  const double elasticity = c.map == kClipped && norm > c.limit ? 0 : term(kElasticity);
  const bool follows_norm = c.map == kClipped && norm * (1 / sqrt(double(c.width))) >= 1;

  // Near the origin `grad_factor` cancels, and the product gives the same number accurately.
  const double grad_space = (sine < 1 ? along : grad_factor) + through_time;
  const double grad_norm = elasticity * grad_space + (follows_norm ? with_distance : 0);
  store_gradient(c.grad_x, i, c.width,
                 fused(x, norm == 0 ? 0 : (grad_norm - along) / (norm * norm), product));
  return term(kElasticity) * (grad_factor + through_time);
}

template <class T, class Call>
DEVICE double plane_gradient(const Call& c, i32 j) {
  const auto of_layer = [&](LayerTerm kind) { return c.saved.get(kind, c.saved.cols - 1); };
  const Row<T> z = load<T>(c.weight.row(j));
  const Row<T> product = load<T>(c.with_points.part(j, 0, c.width));
  const double with_distance = of_layer(kGain) * tile_total(c.of_planes, j, kWithDistance);
  const double with_tanh = of_layer(kGain) * tile_total(c.of_planes, j, kWithTanh);
  const double with_time = of_layer(kGain) * tile_total(c.of_planes, j, kWithTime);
  const double along = dot(product, z);
  if (j == kIdle) return 0;

  const double length = c.saved.get(kLength, j), sine = c.saved.get(kSinh, j);
  const double cosine = c.saved.get(kCosh, j), growth = c.saved.get(kGrowth, j);
  const double by_length = (with_tanh * sine - with_time) / cosine;
  const double grad_length = with_distance - (c.is_bias ? by_length * growth : 0);
  const double radial = length == 0 ? 0 : (grad_length - along / length) / length;
  const double slope = c.is_bias && length != 0 ? -1 / cosine : length;
  store(c.grad_weight.row(j), fused(z, radial, product));
  c.grad_offset.set_at(j, by_length * slope * of_layer(kOffsetUnit));
  return (by_length * growth + of_layer(kGainElasticity) * with_distance) * length;
}

template <class Call>
DEVICE void finish_gradient(const Call& c) {
  using T = typename decltype(c.of_points)::Number;
  double grad_log_root = 0;
  each_row(c.points, [&](i32 i) { grad_log_root += point_gradient<T>(c, i); });
  each_row(c.planes, [&](i32 j) { grad_log_root += plane_gradient<T>(c, j); });
  store_sum(c.sums, kGradLogKappa, grad_log_root / 2);
}

// Outputs in the ball. The vector y = sinh(distances) holds the spatial coordinates of the output
// on the hyperboloid of curvature −1.

struct Projection {
  double factor;     // scales y to the point in the ball
  double log_slope;  // −∂log factor/∂(‖y‖²/2)
};

template <class Call>
DEVICE Projection projection_of(const Call& c, const Row<double>& y) {
  const double kappa = value_of(c.kappa), square = dot(y, y), time = sqrt(1 + square);
  if (square > c.rim * c.rim * (1 + time) * (1 + time)) {
    return {c.rim / sqrt(square * kappa), 1 / square};
  }
  return {1 / ((1 + time) * sqrt(kappa)), 1 / (time * (1 + time))};
}

// Replaces the distances by their sinh.
template <class Call>
DEVICE void ball_point(const Call& c) {
  each_row(c.rows, [&](i32 i) {
    // Past the boundary only the direction matters, and shifting all distances equally keeps it.
    const Row<float> d = load<float>(c.distances.row(i));
    float largest = kFarthest;
    each_item([&](i32 k) { largest = max(largest, fabsf(d[k])); });
    const float excess = team_largest(largest) - static_cast<float>(kFarthest);

    const Row<double> y = row_of<double>([&](i32 k) {
      const float sine = sinhf(at_least(fabsf(d[k]) - excess, 0));
      return d[k] < 0 ? -sine : sine;
    });
    store(c.distances.row(i), y);
    store(c.points.row(i), y * projection_of(c, y).factor);
  });
}

template <class Call>
DEVICE void ball_point_gradient(const Call& c) {
  double grad_log_kappa = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> y = load<double>(c.distances.row(i)), g = load<double>(c.grad_output.row(i));
    const Projection projection = projection_of(c, y);
    const double along = dot(g, y);
    grad_log_kappa -= along * projection.factor / 2;

    // Near the boundary the component along y cancels, so y's gradient is computed in double.
    const Row<double> grad_y = fused(y, -along * projection.log_slope, g) * projection.factor;
    store(c.grad_distances.row(i), row_of<float>([&](i32 k) {
            const float sine = y[k];
            return static_cast<float>(grad_y[k]) * sqrt(fma(sine, sine, 1.0F));
          }));
  });
  store_sum(c.sums, kGradLogKappa, grad_log_kappa);
}

// A head whose hyperplane terms are precomputed. It replaces the products by the logits.
template <class Call>
DEVICE void head(const Call& c) {
  const Tile tile(c.width);
  if (tile.band >= c.bands) return;
  const Row<float> shift = load<float>(tile.of(c.shift, 0)),
                   scale = load<float>(tile.of(c.scale, 0));
  const float unit = c.unit.at(0);
  each_row(c.rows, tile.band, c.bands, [&](i32 i) {
    // Compute the terms that depend on the norm of the features.
    const Row<float> products = load<float>(tile.of(c.products, i));
    double square = 0;
    for (i32 j = lane(); j < c.features.cols; j += kLanes) {
      square = fma(double{c.features.get(i, j)}, double{c.features.get(i, j)}, square);
    }
    const float length = sqrt(team_sum(square));
    float factor = unit, gain = 1;
    if (c.largest_radius && length > 0) {
      factor = sinhf(at_most(length * unit, c.largest_radius.at(0))) / length;
      gain = at_least(length / sqrt(static_cast<float>(c.features.cols)), 1);
    }
    const float time = sqrt(fma(double{length * factor}, double{length * factor}, 1.0));

    store(tile.of(c.products, i), row_of<float>([&](i32 k) {
            return asinhf(fma(shift[k], time, products[k] * factor)) * (scale[k] * gain);
          }));
  });
}
