// The passes around the product of a hyperbolic convolution, for a GPU. A team of threads holds one
// pixel. Between two passes over the pixels, a small kernel adds the workgroups' partial sums.
#include "windows.cuh"

using Number = float;
using Channels = Row<float>;
#define EACH_CHANNEL(k) _Pragma("unroll") for (i32 k = 0; k < kItems; ++k)

DEVICE float fused(float a, float b, float c) { return fma(a, b, c); }
DEVICE float root(float x) { return sqrt(x); }
DEVICE float magnitude(float x) { return fabsf(x); }
DEVICE float larger(float a, float b) { return max(a, b); }
DEVICE float with_sign(float size, float sign) { return sign < 0 ? -size : size; }
DEVICE float log_of_1_plus(float x) { return log1p(x); }
DEVICE float exp_minus_1(float x) { return expm1(x); }
DEVICE float where_at_most(float a, float b, float yes, float no) { return a <= b ? yes : no; }

template <class T>
DEVICE bool exists(Matrix<T> m) {
  return static_cast<bool>(m);
}
template <class T>
DEVICE double element(Matrix<T> m, i32 i, i32 j) {
  return m.get(i, j);
}
template <class T>
DEVICE void set_element(Matrix<T> m, i32 i, i32 j, double value) {
  m.put(i, j, value);
}

// Reads and writes pixel i. pixel_tile-inl.hpp describes the methods.
struct Team {
  i32 i, width;

  DEVICE Channels channels() const { return {}; }
  DEVICE float total(float x) const { return team_sum(x); }
  DEVICE float largest(float x) const { return team_largest(x); }
  DEVICE float is_pixel() const { return i != kIdle; }
  DEVICE Channels constants(Matrix<float> m, i32 row) const { return ::load<float>(m.row(row)); }
  DEVICE float number(Matrix<float> m) const { return m.at(i); }
  DEVICE void set_number(Matrix<float> m, float x) const { m.set_at(i, x); }

  template <class T>
  DEVICE Channels load(Matrix<T> m) const {
    return ::load<float>(m.last(i, width));
  }
  template <class T>
  DEVICE void store(Matrix<T> m, const Channels& x) const {
    ::store(m.last(i, width), x);
  }
  template <class T>
  DEVICE Channels kept(Matrix<T> m) const {
    return load(m);
  }
  template <class T>
  DEVICE void keep(Matrix<T> m, const Channels& x) const {
    store(m, x);
  }
  template <class T>
  DEVICE float time(Matrix<T> points) const {
    return points.get(i, 0);
  }
  template <class T>
  DEVICE void set_time(Matrix<T> points, float x) const {
    points.set(i, 0, x);
  }

  template <class T>
  DEVICE float gap(Matrix<T>, const Channels& x, float, double kappa) const {
    const Row<double> wide = row_of<double>([&](i32 k) { return x[k]; });
    return 1 - kappa * dot(wide, wide);
  }
};

#include "conv_norm_formulas.cuh"

// The columns of `shares`, whose sum is the gradient with respect to log κ.
enum Share : i32 { kOfPoints, kOfStatistics, kOfPlanes };

// Calls `body(team, space)` for the pixels of this team.
template <class Call, class Body>
DEVICE void each_pixel(const Call& c, Body body) {
  const Geometry space = geometry_of(value_of(c.kappa), c.rim);
  each_row(c.rows, [&](i32 i) {
    Team team{i, c.width};
    body(team, space);
  });
}

// Adds the workgroups' first kCount vectors of partial sums. One thread for each channel j then
// calls `body(j, totals)`.
template <u32 kCount, class Call, class Body>
DEVICE void each_total(const Call& c, Body body) {
  const i32 j = blockIdx.x * kLanes + lane();
  array<double, kCount> totals{};
#pragma unroll 4
  for (i32 i = team(); c.sums && j < c.width && i < c.rows; i += kTeams) {
#pragma unroll
    for (i32 k = 0; k < kCount; ++k) totals[k] += c.sums.get(i, k * c.width + j);
  }
#pragma unroll
  for (i32 k = 0; k < kCount; ++k) totals[k] = sum_of_teams(totals[k]);
  if (team() == 0 && j < c.width) body(j, totals);
}

// Tangent vectors of the ball

template <class Call>
DEVICE void tangents(const Call& c) {
  each_pixel(c, [&](Team& team, const Geometry& space) {
    team.set_number(c.squares, write_tangents(team, space, c));
  });
}

template <class Call>
DEVICE void window_norms(const Call& c) {
  write_window_roots(c, kLeastWindow * kLeastWindow);
}

template <class Call>
DEVICE void tangents_gradient(const Call& c) {
  const Grids grids(c);
  double shares = 0;
  each_pixel(c, [&](Team& team, const Geometry& space) {
    shares += write_tangents_gradient(team, space, c, rate_of_point(c, grids, team.i));
  });
  store_sum(c.sums, kGradLogKappa, shares);
}

// The forward passes

// A team is one thread here, and its row is a channel.
template <class Call>
DEVICE void planes(const Call& c) {
  each_row(c.rows, [&](i32 j) {
    if (j != kIdle) write_plane(c, value_of(c.kappa), j);
  });
}

template <class Call>
DEVICE void coordinates(const Call& c) {
  Row<double> plain{}, squares{};
  each_pixel(c, [&](Team& team, const Geometry& space) {
    const Channels q = coordinates_of(team, space, c);
    team.keep(c.coordinates, q);
    if (!c.sums || team.i == kIdle) return;
    EACH_CHANNEL(k) {
      const double wide = q[k];
      plain[k] += wide;
      squares[k] = fma(wide, wide, squares[k]);
    }
  });
  store_sums(c.sums, 0, c.width, plain);
  store_sums(c.sums, c.width, c.width, squares);
}

template <class Call>
DEVICE void statistics(const Call& c) {
  each_total<2>(c, [&](i32 j, const array<double, 2>& sums) {
    write_statistics(c, value_of(c.kappa), j, c.pixels, sums[0], sums[1]);
  });
}

template <class Call>
DEVICE void points(const Call& c) {
  each_pixel(c, [&](Team& team, const Geometry& space) {
    write_points(team, space, c, team.kept(c.coordinates));
  });
}

// The backward passes

template <class Call>
DEVICE void points_gradient(const Call& c) {
  ChannelSums sums{};
  double shares = 0;
  each_pixel(c, [&](Team& team, const Geometry& space) {
    shares += write_points_gradient(team, space, c, sums);
  });
  store_sum(c.shares, kOfPoints, shares);
  store_sums(c.sums, 0, c.width, sums.first);
  store_sums(c.sums, c.width, c.width, sums.second);
}

template <class Call>
DEVICE void statistics_gradient(const Call& c) {
  each_total<2>(c, [&](i32 j, const array<double, 2>& sums) {
    c.shares.put(j, kOfStatistics,
                 write_statistics_gradient(c, value_of(c.kappa), j, c.pixels, sums[0], sums[1]));
  });
}

template <class Call>
DEVICE void coordinates_gradient(const Call& c) {
  ChannelSums sums{};
  each_pixel(c, [&](Team& team, const Geometry& space) {
    write_coordinates_gradient(team, space, c, sums);
  });
  store_sums(c.sums, 0, c.width, sums.first);
  store_sums(c.sums, c.width, c.width, sums.second);
  store_sums(c.sums, 2 * c.width, c.width, sums.third);
}

template <class Call>
DEVICE void planes_gradient(const Call& c) {
  each_total<3>(c, [&](i32 j, const array<double, 3>& sums) {
    c.shares.put(j, kOfPlanes,
                 write_plane_gradient(c, value_of(c.kappa), j, sums[0], sums[1], sums[2]));
  });
}
