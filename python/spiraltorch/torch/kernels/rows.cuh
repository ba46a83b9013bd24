// Rows that a team of threads holds in its registers, and sums over them.

template <class T>
struct Row {
  T items[kItems];

  DEVICE T& operator[](i32 k) { return items[k]; }
  DEVICE T operator[](i32 k) const { return items[k]; }
};

template <class Body>
DEVICE void each_item(Body body) {
#pragma unroll
  for (i32 k = 0; k < kItems; ++k) body(k);
}

template <class T, class Item>
DEVICE Row<T> row_of(Item item) {
  Row<T> row;
  each_item([&](i32 k) { row[k] = item(k); });
  return row;
}

template <class T>
DEVICE Row<T> operator+(const Row<T>& a, const Row<T>& b) {
  return row_of<T>([&](i32 k) { return a[k] + b[k]; });
}
template <class T>
DEVICE Row<T> operator-(const Row<T>& a, const Row<T>& b) {
  return row_of<T>([&](i32 k) { return a[k] - b[k]; });
}
template <class T>
DEVICE Row<T> operator*(const Row<T>& a, const Row<T>& b) {
  return row_of<T>([&](i32 k) { return a[k] * b[k]; });
}

// Returns the row with 0 from the column `width` on.
template <class T>
DEVICE Row<T> only(const Row<T>& a, i32 width) {
  return row_of<T>([&](i32 k) { return column_of(k) < width ? a[k] : T{0}; });
}

template <class T>
DEVICE Row<T> operator*(const Row<T>& a, Plain<T> factor) {
  return row_of<T>([&](i32 k) { return a[k] * factor; });
}
// a·factor + b.
template <class T>
DEVICE Row<T> fused(const Row<T>& a, Plain<T> factor, const Row<T>& b) {
  return row_of<T>([&](i32 k) { return fma(a[k], factor, b[k]); });
}

template <class T>
struct alignas(kPack * sizeof(T)) Pack {
  T items[kPack];
};

template <class R, class T>
DEVICE Row<R> load(Span<T> from) {
  T items[kItems] = {};
  if (from.has_packs()) {
#pragma unroll
    for (i32 k = 0; k < kItems; k += kPack) {
      if (column_of(k) >= from.count) continue;
      const Pack<T> pack = *reinterpret_cast<const Pack<T>*>(from.data + column_of(k));
#pragma unroll
      for (i32 j = 0; j < kPack; ++j) items[k + j] = pack.items[j];
    }
  } else {
    each_item([&](i32 k) {
      if (column_of(k) < from.count) items[k] = from.data[column_of(k)];
    });
  }
  return row_of<R>([&](i32 k) { return static_cast<R>(widened(items[k])); });
}

template <class T, class R>
DEVICE void store(Span<T> to, const Row<R>& row) {
  if (to.has_packs()) {
#pragma unroll
    for (i32 k = 0; k < kItems; k += kPack) {
      Pack<T> pack;
#pragma unroll
      for (i32 j = 0; j < kPack; ++j) round_into(pack.items[j], static_cast<Real<T>>(row[k + j]));
      if (column_of(k) < to.count) *reinterpret_cast<Pack<T>*>(to.data + column_of(k)) = pack;
    }
  } else {
    each_item([&](i32 k) {
      if (column_of(k) < to.count) round_into(to.data[column_of(k)], static_cast<Real<T>>(row[k]));
    });
  }
}

// Writes `value(j)` to each column j of a short span.
template <class T, class Value>
DEVICE void fill(Span<T> to, Value value) {
  for (i32 j = lane(); j < to.count; j += kLanes) round_into(to.data[j], value(j));
}

// Writes the gradient with respect to spatial coordinates, and 0 for a time coordinate.
template <class T, class R>
DEVICE void store_gradient(Matrix<T> to, i32 i, i32 width, const Row<R>& row) {
  store(to.last(i, width), row);
  if (to.cols > width) to.set(i, 0, 0);
}

// Calls `body(i)` for the rows of one of `groups` workgroups.
template <class Body>
DEVICE void each_row(i32 rows, i32 group, i32 groups, Body body) {
  for (i64 first = i64{group} * kTeams; first < rows; first += i64{groups} * kTeams) {
    body(first + team() < rows ? static_cast<i32>(first + team()) : kIdle);
  }
}
template <class Body>
DEVICE void each_row(i32 rows, Body body) {
  each_row(rows, blockIdx.x, gridDim.x, body);
}

// Returns 0 for the first team of the launch, which writes what all teams compute alike.
DEVICE i32 once() { return blockIdx.x == 0 && team() == 0 ? 0 : kIdle; }

// Sums. Their order depends only on the shapes, so results are reproducible.

__shared__ double exchanged[WG];

template <class T>
DEVICE T of_other_lane(T x, i32 step) {
#ifdef __HIPCC_RTC__
  return __shfl_xor(x, step);
#else
  return __shfl_xor_sync(~0U, x, step);
#endif
}

// Combines the values of a team, and returns the result to each of its threads.
template <class T, class Combine>
DEVICE T across_lanes(T x, Combine combine) {
#pragma unroll
  for (i32 step = (kLanes < 32 ? kLanes : 32) / 2; step > 0; step /= 2) {
    x = combine(x, of_other_lane(x, step));
  }
  if constexpr (kLanes > 32) {
    T* of_warps = reinterpret_cast<T*>(exchanged) + team() * (kLanes / 32);
    __syncthreads();
    if (lane() % 32 == 0) of_warps[lane() / 32] = x;
    __syncthreads();
    x = of_warps[0];
#pragma unroll
    for (i32 warp = 1; warp < kLanes / 32; ++warp) x = combine(x, of_warps[warp]);
  }
  return x;
}
template <class T>
DEVICE T team_sum(T x) {
  return across_lanes(x, [](T a, T b) { return a + b; });
}
DEVICE float team_largest(float x) {
  return across_lanes(x, [](float a, float b) { return max(a, b); });
}

// Columns beyond the end of one of the rows must be finite in the other.
template <class T>
DEVICE T dot(const Row<T>& a, const Row<T>& b) {
  T sum = 0;
  each_item([&](i32 k) { sum = fma(a[k], b[k], sum); });
  return team_sum(sum);
}

template <class T>
DEVICE T sum_of(const Row<T>& a) {
  T sum = 0;
  each_item([&](i32 k) { sum += a[k]; });
  return team_sum(sum);
}

// The sum of a span of any length.
template <class T>
DEVICE double sum_of(Span<T> terms) {
  double sum = 0;
#pragma unroll 4
  for (i32 j = lane(); j < terms.count; j += kLanes) sum += terms.data[j];
  return team_sum(sum);
}

// Combines the values of the same lane in all teams. Only the first team gets the result.
template <class T, class Combine>
DEVICE T across_teams(T x, Combine combine) {
  T* of_threads = reinterpret_cast<T*>(exchanged);
  __syncthreads();
  of_threads[threadIdx.x] = x;
  __syncthreads();
  if (team() == 0) {
#pragma unroll 4
    for (i32 other = 1; other < kTeams; ++other)
      x = combine(x, of_threads[other * kLanes + lane()]);
  }
  return x;
}
template <class T>
DEVICE T sum_of_teams(T x) {
  return across_teams(x, [](T a, T b) { return a + b; });
}

// Scalars in double. Most GPUs compute doubles 64 times as slowly as floats, and a warp takes as
// long for one row's roots and logarithms as for those of 32 rows.

constexpr i32 kMostScalars = 5;
__shared__ double scalars_in[kMostScalars][kTeams], scalars_out[kMostScalars][kTeams];

// Returns `function(i, given)` to the team of row i, or zeros to an idle team. Both the argument
// and the result are arrays. For doubles, the workgroup's first threads evaluate the function, each
// for another team. All threads must call it, within `each_row`.
template <class T, u32 N, class Function>
DEVICE auto once_per_row(i32 i, i32 rows, const array<T, N>& given, Function function) {
  using Result = decltype(function(i, given));
  constexpr i32 kResults = sizeof(Result) / sizeof(T);
  static_assert(N <= kMostScalars && kResults <= kMostScalars);
  Result result{};
  if constexpr (sizeof(T) < sizeof(double) || kLanes == 1) {
    if (i != kIdle) result = function(i, given);
  } else {
#pragma unroll
    for (i32 k = 0; k < N; ++k) {
      if (lane() == 0) scalars_in[k][team()] = given[k];
    }
    __syncthreads();

    const i32 other = threadIdx.x, first = i - team();
    if (i != kIdle && other < kTeams && other < rows - first) {
      array<T, N> of_other;
#pragma unroll
      for (i32 k = 0; k < N; ++k) of_other[k] = scalars_in[k][other];
      const Result found = function(first + other, of_other);
#pragma unroll
      for (i32 k = 0; k < kResults; ++k) scalars_out[k][other] = found[k];
    }
    __syncthreads();

#pragma unroll
    for (i32 k = 0; k < kResults; ++k) result[k] = i == kIdle ? 0 : scalars_out[k][team()];
  }
  return result;
}

// Calls `body()` in as few warps as hold the first team, which may then sum over the team. It
// returns when they are done. All threads must call it.
template <class Body>
DEVICE void once_per_workgroup(Body body) {
  if (kLanes > 32 || threadIdx.x < 32) body();
  __syncthreads();
}

// Each workgroup writes its partial sums to a row of `sums`, and the kernel `totals` adds the rows.
// The first two columns are for the gradients with respect to log κ and a scalar weight.
enum SumColumn : i32 { kGradLogKappa, kGradWeight, kVectors };

template <class T>
DEVICE void store_sum(Matrix<T> sums, i32 column, double of_team) {
  if (!sums) return;
  const double sum = sum_of_teams(of_team);
  if (team() == 0) sums.set(blockIdx.x, column, sum);
}
template <class T, class R>
DEVICE void store_sums(Matrix<T> sums, i32 first, i32 width, const Row<R>& of_team) {
  if (!sums) return;
  const Row<R> row = row_of<R>([&](i32 k) { return sum_of_teams(of_team[k]); });
  if (team() == 0) store(sums.part(blockIdx.x, first, width), row);
}

// Raises a number in `largest`, which starts at 0, to the teams' largest magnitude. The bits of
// magnitudes are ordered like integers, and those of NaN come last.
DEVICE u32 bits_of(float x) { return bitcast<u32>(x) & 0x7FFFFFFFU; }
DEVICE void store_largest(Matrix<float> largest, i32 place, u32 bits_of_team) {
  if (!largest) return;
  const u32 bits = across_teams(bits_of_team, [](u32 a, u32 b) { return a > b ? a : b; });
  if (threadIdx.x == 0) atomicMax(reinterpret_cast<u32*>(largest.data) + place, bits);
}
