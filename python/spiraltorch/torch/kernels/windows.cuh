// Sliding windows over grids of points: their sums, and the time coordinates of their
// concatenations. windows-inl.hpp has the same operations for the CPU.

// The windows along one axis of a grid, as in a convolution.
struct Axis {
  i32 length, size, stride, padding, dilation, count;

  // Returns the k-th position of a window, or kIdle if that is padding.
  DEVICE i32 position(i32 window, i32 k) const {
    const i32 found = window * stride - padding + k * dilation;
    return found >= 0 && found < length ? found : kIdle;
  }

  // Calls `body(window)` for the windows that contain a position.
  template <class Body>
  DEVICE void each_window_of(i32 position, Body body) const {
    const i32 padded = position + padding, reach = dilation * (size - 1);
    for (i32 window = at_most(padded / stride, count - 1); window >= 0; --window) {
      const i32 within = padded - window * stride;
      if (within > reach) break;
      if (dilation == 1 || within % dilation == 0) body(window);
    }
  }
};

struct Grids {
  Axis down, across;

  template <class Call>
  DEVICE explicit Grids(const Call& c)
      : down{c.y_length, c.y_size, c.y_stride, c.y_padding, c.y_dilation, c.y_count},
        across{c.x_length, c.x_size, c.x_stride, c.x_padding, c.x_dilation, c.x_count} {}

  // Calls `body(point)` equally often for every window, with kIdle for padding.
  template <class Body>
  DEVICE void each_point_of(i32 window, Body body) const {
    const i32 line = window / across.count, grid = line / down.count;
    for (i32 a = 0; a < down.size; ++a) {
      const i32 y = window == kIdle ? kIdle : down.position(line % down.count, a);
      for (i32 b = 0; b < across.size; ++b) {
        const i32 x = across.position(window % across.count, b);
        body(y == kIdle || x == kIdle ? kIdle : (grid * down.length + y) * across.length + x);
      }
    }
  }

  // Calls `body(window)` for the windows that contain a point. It must not sum over the team.
  template <class Body>
  DEVICE void each_window_of(i32 point, Body body) const {
    if (point == kIdle) return;
    const i32 line = point / across.length, grid = line / down.length;
    down.each_window_of(line % down.length, [&](i32 y) {
      across.each_window_of(point % across.length,
                            [&](i32 x) { body((grid * down.count + y) * across.count + x); });
    });
  }
};

// Pooling, in double

// Each lane keeps the squared norm of another point, so that a team takes kLanes roots at once.
template <class Call>
DEVICE void window_sums(const Call& c) {
  const Grids grids(c);
  const double offset = 1 / value_of(c.kappa);
  each_row(c.rows, [&](i32 window) {
    Row<double> total{};
    double time = 0, own_square = 0, own_weight = 0;
    i32 kept = 0;
    const auto add_times = [&] {
      if (lane() < kept) time = fma(own_weight, sqrt(offset + own_square), time);
      kept = 0;
    };

    grids.each_point_of(window, [&](i32 i) {
      const double weight = c.weights ? c.weights.at(i) : i != kIdle;
      const Row<double> x = load<double>(c.points.last(i, c.width));
      const double square = dot(x, x);
      total = fused(x, weight, total);
      if (lane() == kept) {
        own_square = square;
        own_weight = weight;
      }
      if (++kept == kLanes) add_times();
    });
    add_times();

    store(c.totals.last(window, c.width), total);
    c.totals.set(window, 0, team_sum(time));
  });
}

template <class Call>
DEVICE void window_sums_gradient(const Call& c) {
  const Grids grids(c);
  const double offset = 1 / value_of(c.kappa);
  double rates = 0;
  each_row(c.rows, [&](i32 i) {
    const Row<double> x = load<double>(c.points.last(i, c.width));
    Row<double> g{};
    double g_time = 0;
    grids.each_window_of(i, [&](i32 window) {
      g_time += c.grad_totals.get(window, 0);
      g = g + load<double>(c.grad_totals.last(window, c.width));
    });

    const auto given = array_of(dot(x, x), g_time);
    const auto found = once_per_row(i, c.rows, given, [&](i32, const array<double, 2>& point) {
      const double time = sqrt(offset + point[0]);
      return array_of(time, point[1] / time);
    });
    const double weight = c.weights ? c.weights.at(i) : 1, time = found[0], rate = found[1];
    store_gradient(c.grad_points, i, c.width, fused(x, rate, g) * weight);
    if (c.grad_weights) c.grad_weights.set_at(i, dot(x, g) + g_time * time);
    rates += rate * weight;
  });
  store_sum(c.sums, kGradLogKappa, rates * offset / -2);
}

// Convolutions

// Copies the spatial coordinates, and writes their squared norms.
template <class Call>
DEVICE void split(const Call& c) {
  each_row(c.rows, [&](i32 i) {
    const Row<float> x = load<float>(c.points.last(i, c.width));
    store(c.space.row(i), x);
    c.squares.set_at(i, dot(x, x));
  });
}

// Writes √(offset + the sum of the squared norms) of each window to `times`.
template <class Call>
DEVICE void write_window_roots(const Call& c, float offset) {
  const Grids grids(c);
  each_row(c.rows, [&](i32 window) {
    float square = 0;
    grids.each_point_of(window, [&](i32 i) { square += c.squares.at(i); });
    c.times.set_at(window, sqrt(square + offset));
  });
}

template <class Call>
DEVICE void window_times(const Call& c) {
  write_window_roots(c, 1 / value_of(c.kappa));
}

// A window's time gradient reaches each of its points in proportion to the point's coordinates.
template <class Call>
DEVICE float rate_of_point(const Call& c, const Grids& grids, i32 i) {
  float rate = 0;
  grids.each_window_of(i, [&](i32 window) { rate += c.grad_times.at(window) / c.times.at(window); });
  return rate;
}

template <class Call>
DEVICE void split_gradient(const Call& c) {
  const Grids grids(c);
  each_row(c.grad_points ? c.rows : 0, [&](i32 i) {
    const Row<float> x = load<float>(c.space.row(i)), g = load<float>(c.grad_space.row(i));
    store_gradient(c.grad_points, i, c.width, fused(x, rate_of_point(c, grids, i), g));
  });
  if (!c.sums) return;

  double rates = 0;
  for (i64 window = i64{blockIdx.x} * WG + threadIdx.x; window < c.windows;
       window += gridDim.x * WG) {
    rates += c.grad_times.at(window) / c.times.at(window);
  }
  store_sum(c.sums, kGradLogKappa, team_sum(rates) / (-2 * value_of(c.kappa)));
}
