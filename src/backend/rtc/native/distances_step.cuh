// A thread takes one node's damped Gauss-Newton step.
struct Equations {
  double lower[DIM * (DIM + 1) / 2], pull[DIM], weights;

  DEVICE double& at(i32 k, i32 l) { return lower[k * (k + 1) / 2 + l]; }

  DEVICE void add(const Point& way, double excess, double weight) {
    for (i32 k = 0; k < DIM; ++k) {
      pull[k] += weight * excess * way.at[k];
      for (i32 l = 0; l <= k; ++l) at(k, l) += weight * way.at[k] * way.at[l];
    }
    weights += weight;
  }

  // Solves the damped equations by Cholesky decomposition.
  DEVICE Point solution(double damping) {
    Point way;
    for (i32 k = 0; k < DIM; ++k) {
      at(k, k) += damping * weights;
      for (i32 l = 0; l <= k; ++l) {
        double sum = at(k, l);
        for (i32 m = 0; m < l; ++m) sum -= at(k, m) * at(l, m);
        at(k, l) = l == k ? sqrt(sum) : sum / at(l, l);
      }
      double sum = pull[k];
      for (i32 m = 0; m < k; ++m) sum -= at(k, m) * way.at[m];
      way.at[k] = sum / at(k, k);
    }
    for (i32 k = DIM - 1; k >= 0; --k) {
      for (i32 m = k + 1; m < DIM; ++m) way.at[k] -= at(m, k) * way.at[m];
      way.at[k] /= at(k, k);
    }
    return way;
  }
};

// Moves x along `way` by the exponential map, scaled by the learning rate and clipped to the
// longest step.
DEVICE void go(const Epoch& epoch, Point& x, Point way) {
  const double length = sqrt(way.square());
  if (!(length > 0.0)) return;
  const double t = tanh(min(epoch.step * length, epoch.longest_step) / 2), xx = x.square();
  double dot = 0.0;
  for (i32 k = 0; k < DIM; ++k) {
    way.at[k] /= length;
    dot += x.at[k] * way.at[k] * t;
  }
  const double on_x = 1 + 2 * dot + t * t, on_way = (1 - xx) * t, under = 1 + 2 * dot + xx * t * t;
  for (i32 k = 0; k < DIM; ++k) x.at[k] = (on_x * x.at[k] + on_way * way.at[k]) / under;
}

// Returns a bit mask of the sampled nodes that are neither this node nor one of its neighbours.
DEVICE u64 far_places(const Epoch& epoch, i64 node, const Near* near, i32 count) {
  u64 far = 0;
  for (i32 d = 0; d < epoch.drawn; ++d) far |= u64(epoch.drawn_places[d] != node) << d;
  for (i32 n = 0; n < count; ++n) {
    const i32 place = near[n].place;
    for (i32 d = 0; d < epoch.drawn; ++d) far &= ~(u64(epoch.drawn_places[d] == place) << d);
  }
  return far;
}

DEVICE Point stepped(const Epoch& epoch, i64 node, Quotient& distortion) {
  const Quotient best = sum_of(epoch.sums, epoch.drawn);
  const double scale = best.above > 0.0 && best.below > 0.0 ? best.above / best.below : 1.0;
  const Near* near = epoch.entries + epoch.begins[node];
  const i32 count = epoch.begins[node + 1] - epoch.begins[node];
  const u64 far = far_places(epoch, node, near, count);
  const double stands_for =
      double(epoch.nodes - 1 - count) / (__popc(u32(far)) + __popc(u32(far >> 32)));
  Point x = Point::of(epoch.points, node), way;
  Equations equations{};
  for (i32 n = 0; n < count + epoch.drawn; ++n) {
    const i32 d = n - count;
    if (d >= 0 && (far >> d & 1) == 0) continue;
    const Near other =
        d < 0 ? near[n] : Near{epoch.drawn_places[d], f32(epoch.lengths[d * epoch.places + node])};
    const double pairs = d < 0 ? 1.0 : stands_for, counted = max(other.length, epoch.shortest);
    const double distance = towards(x, Point::of(epoch.points, other.place), way);
    if (distance > 0.0)
      equations.add(way, distance - scale * other.length, pairs / (counted * counted));
    if (!(other.length > 0.0)) continue;
    distortion.above += pairs * abs(distance / (scale * other.length) - 1.0);
    distortion.below += pairs;
  }
  if (equations.weights > 0.0) go(epoch, x, equations.solution(epoch.damping));
  x.keep_within(epoch.rim);
  return x;
}

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Epoch epoch(arguments);
  const i64 group = workgroup(), node = group * WG + threadIdx.x;
  if (group * WG >= epoch.nodes) return;
  Quotient distortion{0.0, 0.0};
  if (node < epoch.nodes) {
    Point x = stepped(epoch, node, distortion);
    for (i32 k = 0; WIDE && k < DIM; ++k)
      static_cast<double*>(arguments.bindings[7])[node * DIM + k] = x.at[k];
    x.keep_within(epoch.narrow_rim);
    for (i32 k = 0; k < DIM; ++k)
      static_cast<f32*>(arguments.bindings[6])[node * DIM + k] = f32(x.at[k]);
  }
  put_sum_of_workgroup(distortion, epoch.sums[epoch.drawn + group]);
}
