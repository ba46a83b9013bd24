// What all kernels share: matrices of any floating-point type, and rows that are held in registers.
//
// A team of kLanes threads processes one row, and each thread holds kItems of its columns. A thread
// has kPack adjacent columns at a time, which it reads with one instruction if they are aligned.
// Columns beyond the row's end hold 0. All threads of a workgroup must take part in every sum, so a
// team without a row gets the index kIdle, for which loads give 0 and stores do nothing.
using i64 = long long;

constexpr i32 kTeams = WG / kLanes;
constexpr i32 kSpan = kLanes * kItems;  // the most columns that a team holds
constexpr i32 kIdle = -1;

DEVICE i32 lane() { return threadIdx.x % kLanes; }
DEVICE i32 team() { return threadIdx.x / kLanes; }
DEVICE i32 column_of(i32 item) { return (item / kPack * kLanes + lane()) * kPack + item % kPack; }

// Unlike `min` and `max`, these functions pass a NaN in x on.
template <class T>
DEVICE T at_least(T x, Plain<T> bound) {
  return x < bound ? bound : x;
}
template <class T>
DEVICE T at_most(T x, Plain<T> bound) {
  return x > bound ? bound : x;
}

// Half precision

struct float16 {
  unsigned short bits;
};
struct bfloat16 {
  unsigned short bits;
};

DEVICE float widened(float x) { return x; }
DEVICE double widened(double x) { return x; }
DEVICE float widened(bfloat16 x) { return bitcast<float>(u32{x.bits} << 16); }
DEVICE float widened(float16 x) {
#ifdef __CUDA_ARCH__
  float value;
  asm("cvt.f32.f16 %0, %1;" : "=f"(value) : "h"(x.bits));
  return value;
#else
  return static_cast<float>(bitcast<_Float16>(x));
#endif
}

DEVICE void round_into(float& to, float x) { to = x; }
DEVICE void round_into(double& to, double x) { to = x; }
DEVICE void round_into(bfloat16& to, float x) {
#if defined(__CUDA_ARCH__) && __CUDA_ARCH__ >= 800
  asm("cvt.rn.bf16.f32 %0, %1;" : "=h"(to.bits) : "f"(x));
#else
  const u32 bits = bitcast<u32>(x);
  to.bits = x != x ? 0x7FFFU : (bits + 0x7FFFU + (bits >> 16 & 1U)) >> 16;
#endif
}
DEVICE void round_into(float16& to, float x) {
#ifdef __CUDA_ARCH__
  asm("cvt.rn.f16.f32 %0, %1;" : "=h"(to.bits) : "f"(x));
#else
  to = bitcast<float16>(static_cast<_Float16>(x));
#endif
}

// The type in which numbers of type T are computed: double for double, and otherwise float.
template <class T>
using Real = decltype(widened(T{}));

// Returns x within the range of T. Only that of float16 is narrower than float's.
template <class T>
DEVICE float saturated(float x) {
  return x;
}
template <>
DEVICE float saturated<float16>(float x) {
  return at_least(at_most(x, 65504.0F), -65504.0F);
}

// Returns column j of a factor that is split into a high and a low part of type T. Three columns of
// a left and a right factor multiply high·high, high·low and low·high, and any further ones are 0.
template <class T>
DEVICE float split_factor(float x, bool is_left, i32 j) {
  T rounded;
  round_into(rounded, x);
  return j > 2 ? 0 : j == (is_left ? 2 : 1) ? x - widened(rounded) : widened(rounded);
}

// Matrices

template <class T>
struct Span {
  T* data;
  i32 count;

  DEVICE bool has_packs() const {
    const bool is_aligned = reinterpret_cast<unsigned long long>(data) % (kPack * sizeof(T)) == 0;
    return kPack > 1 && is_aligned && count % kPack == 0;
  }
};

// A tensor whose last axis holds the columns. None is a null matrix, which behaves like a row of an
// idle team.
template <class T>
struct Matrix {
  using Number = Real<T>;

  T* data;
  i32 stride;
  i32 cols;

  DEVICE explicit operator bool() const { return data != nullptr; }
  DEVICE bool has(i32 i) const { return data != nullptr && i != kIdle; }

  DEVICE Span<T> part(i32 i, i32 first, i32 count) const {
    return has(i) ? Span<T>{data + i64{i} * stride + first, count} : Span<T>{data, 0};
  }
  DEVICE Span<T> row(i32 i = 0) const { return part(i, 0, cols); }
  // The spatial coordinates, whether or not a time coordinate precedes them.
  DEVICE Span<T> last(i32 i, i32 count) const { return part(i, cols - count, count); }

  DEVICE Number get(i32 i, i32 j) const { return has(i) ? widened(data[i64{i} * stride + j]) : 0; }
  // Only the team's first thread writes.
  DEVICE void set(i32 i, i32 j, Number value) const {
    if (lane() == 0) put(i, j, value);
  }
  // The calling thread writes.
  DEVICE void put(i32 i, i32 j, Number value) const {
    if (has(i)) round_into(data[i64{i} * stride + j], value);
  }

  // The same for a contiguous tensor that has a number for each row.
  DEVICE Number at(i32 i) const { return has(i) ? widened(data[i]) : 0; }
  DEVICE void set_at(i32 i, Number value) const {
    if (has(i) && lane() == 0) round_into(data[i], value);
  }
};

// A fixed curvature is passed as a number, and a learnable one by its address.
DEVICE double value_of(double x) { return x; }
DEVICE double value_of(Matrix<double> x) { return x.data[0]; }

// Rows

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

// Points. In float32, each of the points in a row has its time first. In half precision, the row is
// the operand of a matrix product: all spatial coordinates, all times, a 1 for the bias, and zeros.

struct PointInRow {
  i32 row, width, point = 0, points = 1;

  template <class T>
  DEVICE Span<T> space(Matrix<T> m) const {
    return m.part(row, sizeof(T) == 2 ? point * width : point * (width + 1) + 1, width);
  }
  template <class T>
  DEVICE i32 time_column(Matrix<T>) const {
    return sizeof(T) == 2 ? points * width + point : point * (width + 1);
  }
  template <class T>
  DEVICE float time(Matrix<T> m) const {
    return m.get(row, time_column(m));
  }

  template <class T>
  DEVICE void write(Matrix<T> m, float time, const Row<float>& coordinates) const {
    store(space(m), coordinates);
    m.set(row, time_column(m), time);
    const i32 end = points * (width + 1);
    if (sizeof(T) == 2 && point == 0) {
      fill(m.part(row, end, m.cols - end), [](i32 j) { return j == 0 ? 1.0F : 0.0F; });
    }
  }
};

// Returns the factor that scales a sum of points onto the hyperboloid of curvature −1, given its
// time, its squared spatial norm, and the relative precision of both. It is 0 for an empty sum.
template <class T>
DEVICE T normalizing_factor(T time, T square, Plain<T> precision) {
  const T length = sqrt(square), least_time = sizeof(T) == 8 ? 1e-123 : 1e-15;
  return time <= least_time ? 0
                            : 1 / sqrt(at_least(time - length, time * precision) * (time + length));
}

// Tiles of a matrix that has a row for each point and a column for each hyperplane or other point.
// A workgroup has one strip of kSpan columns, and the rows of one of `bands` interleaved bands.

struct Tile {
  i32 strips, strip, band, first;

  DEVICE explicit Tile(i32 cols)
      : strips((cols + kSpan - 1) / kSpan),
        strip(workgroup() % strips),
        band(workgroup() / strips),
        first(strip * kSpan) {}

  template <class T>
  DEVICE Span<T> of(Matrix<T> m, i32 i, i32 cols) const {
    return m.part(i, first, at_most(cols - first, kSpan));
  }
  template <class T>
  DEVICE Span<T> of(Matrix<T> m, i32 i) const {
    return of(m, i, m.cols);
  }

  // Each row and each column has a row in a matrix of partial sums, with one part for each term.
  template <class T>
  DEVICE void store_row_sum(Matrix<T> sums, i32 i, i32 term, Plain<T> sum) const {
    sums.set(i, term * strips + strip, sum);
  }
  template <class T>
  DEVICE void store_column_sums(Matrix<T> sums, i32 cols, i32 bands, i32 term,
                                const Row<T>& of_team) const {
    each_item([&](i32 k) {
      const T sum = sum_of_teams(of_team[k]);
      const i64 column = first + column_of(k);
      if (team() == 0 && column < cols) sums.data[column * sums.stride + term * bands + band] = sum;
    });
  }
};

// Returns one of the three terms that the tiles have summed for a row or a column.
template <class T>
DEVICE double tile_total(Matrix<T> sums, i32 i, i32 term) {
  const i32 parts = sums.cols / 3;
  return sum_of(sums.part(i, term * parts, parts));
}
