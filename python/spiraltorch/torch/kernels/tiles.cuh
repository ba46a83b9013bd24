// Points in rows, and tiles of matrices of pairs.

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
