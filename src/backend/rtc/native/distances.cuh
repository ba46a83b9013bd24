// One epoch of the goal "distances" on a GPU; the CPU version is in
// src/embed/train/distances/training.cpp.
using i64 = long long;
using u64 = unsigned long long;
#if WIDE
using Real = double;
#else
using Real = f32;
#endif

struct Numbers {
  i64 nodes, places, drawn, scale_stride;
  double shortest, rim, narrow_rim, step, damping, longest_step;
};
struct Near {
  i32 place;
  double length;
};
struct Quotient {
  double above, below;
};

// The arguments of both kernels.
struct Epoch : Numbers {
  const i64* begins;
  const Near* entries;
  const i32* drawn_places;
  const Real* points;
  double* lengths;  // shortest path lengths from each sampled node to all nodes
  // Partial sums: first of the scale, one for each sampled node, then of the distortion, one for
  // each workgroup.
  Quotient* sums;

  DEVICE explicit Epoch(const Arguments& arguments)
      : Numbers(*reinterpret_cast<const Numbers*>(arguments.words)),
        begins(static_cast<const i64*>(arguments.bindings[0])),
        entries(static_cast<const Near*>(arguments.bindings[1])),
        drawn_places(static_cast<const i32*>(arguments.bindings[2])),
        points(static_cast<const Real*>(arguments.bindings[3])),
        lengths(static_cast<double*>(arguments.bindings[4])),
        sums(static_cast<Quotient*>(arguments.bindings[5])) {}
};

struct Point {
  double at[DIM];

  DEVICE static Point of(const Real* points, i64 node) {
    Point out;
    for (i32 k = 0; k < DIM; ++k) out.at[k] = points[node * DIM + k];
    return out;
  }
  DEVICE double square() const {
    double sum = 0.0;
    for (i32 k = 0; k < DIM; ++k) sum += at[k] * at[k];
    return sum;
  }
  DEVICE void keep_within(double rim) {
    const double norm = sqrt(square());
    if (norm <= rim) return;
    for (i32 k = 0; k < DIM; ++k) at[k] *= rim / norm;
  }
};

// Returns the distance and sets `way` to the unit vector at x towards y; 0 if there is no
// direction.
DEVICE double towards(const Point& x, const Point& y, Point& way) {
  for (i32 k = 0; k < DIM; ++k) way.at[k] = y.at[k] - x.at[k];
  const double apart = way.square(), gap = 1.0 - x.square(), gaps = gap * (1.0 - y.square());
  if (!(apart > 0.0)) return 0.0;
  const double root = sqrt(apart * (apart + gaps)), by = 1.0 / root;
  for (i32 k = 0; k < DIM; ++k) way.at[k] = (gap * way.at[k] - apart * x.at[k]) * by;
  return log1p(2.0 * (apart + root) / gaps);
}

DEVICE Quotient sum_of(const Quotient* parts, i64 count) {
  Quotient sum{0.0, 0.0};
  for (i64 i = 0; i < count; ++i) sum = {sum.above + parts[i].above, sum.below + parts[i].below};
  return sum;
}

__shared__ Quotient of_threads[WG];

DEVICE void put_sum_of_workgroup(Quotient own, Quotient& to) {
  of_threads[threadIdx.x] = own;
  __syncthreads();
  if (threadIdx.x == 0) to = sum_of(of_threads, WG);
}
