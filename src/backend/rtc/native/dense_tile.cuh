// A workgroup's SIDE × SIDE tile of a matrix product. The inner dimension is divided among groups
// of threads (slices), whose partial sums are added in a fixed order.
template <i32 SIDE>
struct Tile {
  static constexpr i32 kChunk = SIDE == 64 ? 64 : 128;  // inner indices held in shared memory
  static constexpr i32 kRows = SIDE == 16 ? 4 : 8;  // a thread has kRows × 4 sums
  static constexpr i32 kAcross = SIDE / 4, kDown = SIDE / kRows;
  static constexpr i32 kSlices = WG / (kAcross * kDown);
  // The floats of shared memory that one factor needs.
  static constexpr i32 kFactor = SIDE * (kChunk + 4);
  // The number of four-element result vectors that each thread finishes.
  static constexpr i32 kResults = (SIDE * kAcross + WG - 1) / WG;
};

// A chunk of one factor, laid out as in global memory. With ALONG, its rows run along the inner
// dimension. Each thread handles OWN rows or columns of the tile. The column with index ONES is
// replaced by ones.
template <i32 SIDE, bool ALONG, i32 OWN, i32 ONES = -1>
struct Factor {
  static constexpr i32 kChunk = Tile<SIDE>::kChunk, kThreads = SIDE / OWN;
  static constexpr i32 kStride = ALONG ? kChunk + 4 : SIDE;  // neighbours read different banks
  f32* shared;
  i32 first, thread;
  Fetched<ALONG ? SIDE : kChunk, ALONG ? kChunk : SIDE> fetched;

  DEVICE i32 place(i32 i) const {
    return ALONG ? thread + kThreads * i : 4 * (thread + kThreads * (i / 4)) + i % 4;
  }
  template <class From>
  DEVICE void load(const From& from, i32 k) {
    fetched.load(from, ALONG ? first : k, ALONG ? k : first);
  }
  DEVICE void store() {
    if constexpr (ONES >= 0) {
      fetched.each([&](vec4f& v, i32, i32 col) {
        if (first + col == ONES / 4 * 4) v[ONES % 4] = 1.0F;
      });
    }
    fetched.store(shared, kStride);
  }
  DEVICE void read(i32 k, f32 (&to)[4][OWN]) const {
#pragma unroll
    for (i32 i = 0; i < OWN; ++i) {
      const vec4f v = four_at(
          shared + (ALONG ? place(i) * kStride + k : (k + i % 4) * kStride + place(i / 4 * 4)));
#pragma unroll
      for (i32 j = 0; j < 4; ++j) (ALONG ? to[j][i] : to[i % 4][i / 4 * 4 + j]) = v[j];
    }
  }
};

template <i32 ROWS, class Left, class Right>
DEVICE void add_four_terms(const Left& left, const Right& right, i32 k, vec4f (&sums)[ROWS]) {
  f32 a[4][ROWS], b[4][4];
  left.read(k, a);
  right.read(k, b);
#pragma unroll
  for (i32 n = 0; n < 4; ++n) {
#pragma unroll
    for (i32 i = 0; i < ROWS; ++i) {
#pragma unroll
      for (i32 j = 0; j < 4; ++j) sums[i][j] = fmaf(a[n][i], b[n][j], sums[i][j]);
    }
  }
}

// Computes each slice's partial sums of the tile, and stores them in shared memory.
template <i32 SIDE, bool A_ALONG, bool B_ALONG, i32 ONES, class A, class B>
DEVICE void multiply_slices(f32* shared, const A& a, const B& b, i32 row, i32 col, i32 inner) {
  using T = Tile<SIDE>;
  const i32 slice = threadIdx.x / (T::kAcross * T::kDown);
  Factor<SIDE, A_ALONG, T::kRows, ONES> left{shared, row, i32(threadIdx.x / T::kAcross % T::kDown)};
  Factor<SIDE, B_ALONG, 4> right{shared + T::kFactor, col, i32(threadIdx.x % T::kAcross)};
  vec4f sums[T::kRows] = {};
  left.load(a, 0);
  right.load(b, 0);
#pragma unroll 1
  for (i32 begin = 0; begin < inner; begin += T::kChunk) {
    __syncthreads();
    left.store();
    right.store();
    __syncthreads();
    if (begin + T::kChunk <= inner) {
      left.load(a, begin + T::kChunk);
      right.load(b, begin + T::kChunk);
#pragma unroll
      for (i32 k = 0; k < T::kChunk; k += 4 * T::kSlices)
        add_four_terms(left, right, k + 4 * slice, sums);
    } else {
#pragma unroll 1
      for (i32 k = 4 * slice; begin + k < inner; k += 4 * T::kSlices)
        add_four_terms(left, right, k, sums);
    }
  }
  __syncthreads();
#pragma unroll
  for (i32 i = 0; i < T::kRows; ++i) {
    f32* to = shared + (slice * SIDE + left.place(i)) * SIDE;
    if constexpr (B_ALONG) {
#pragma unroll
      for (i32 j = 0; j < 4; ++j) to[right.place(j)] = sums[i][j];
    } else {
      four_at(to + right.place(0)) = sums[i];
    }
  }
  __syncthreads();
}

struct Product {
  i32 rows, cols, inner;
  i32 first_tile;  // this workgroup's first tile
};

// Computes this workgroup's tiles of a·b. `fetch(row, col)` is called before a tile is multiplied,
// and `finish(row, col, sums, fetched)` then receives four sums and the fetched value. Returns the
// workgroup's next tile index minus the number of tiles.
template <i32 SIDE, bool A_ALONG, bool B_ALONG, i32 ONES = -1, class A, class B, class Fetch,
          class Finish>
DEVICE i32 multiply(f32* shared, const A& a, const B& b, Product product, Fetch fetch,
                    Finish finish) {
  using T = Tile<SIDE>;
  const i32 across = parts_of(product.cols, SIDE), tiles = across * parts_of(product.rows, SIDE);
  i32 tile = product.first_tile;
  for (; tile < tiles; tile += gridDim.x) {
    const i32 first_row = tile / across * SIDE, first_col = tile % across * SIDE;
    const i32 col = first_col + threadIdx.x % T::kAcross * 4;
    const auto row_of = [&](i32 n) { return first_row + i32((n * WG + threadIdx.x) / T::kAcross); };
    decltype(fetch(0, 0)) fetched[T::kResults];
#pragma unroll
    for (i32 n = 0; n < T::kResults; ++n) fetched[n] = fetch(row_of(n), col);
    multiply_slices<SIDE, A_ALONG, B_ALONG, ONES>(shared, a, b, first_row, first_col,
                                                  product.inner);
#pragma unroll
    for (i32 n = 0; n < T::kResults; ++n) {
      if (row_of(n) >= min(product.rows, first_row + SIDE) || col >= product.cols) continue;
      f32* from = shared + 4 * (n * WG + threadIdx.x);
      vec4f sums = four_at(from);
#pragma unroll
      for (i32 s = 1; s < T::kSlices; ++s) sums = sums + four_at(from + s * SIDE * SIDE);
      finish(row_of(n), col, sums, fetched[n]);
    }
  }
  return tile - tiles;
}
