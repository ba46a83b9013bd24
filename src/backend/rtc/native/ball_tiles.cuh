// Row-wise operations of the ball and their gradients. This replaces ball_main.wgsl and calls the
// translated formulas in `Kernel`. A warp copies its rows, of TILED columns each, to shared memory
// with coalesced loads, computes there, and copies the results back. LANES threads share a row, and
// each of them evaluates the row's coefficients, so no warp waits for another.

constexpr u32 kWarp = 32;
constexpr u32 kTileRows = kWarp / LANES;
constexpr u32 kPieceWords = TILED % 4 == 0 ? 4 : TILED % 2 == 0 ? 2 : 1;
constexpr u32 kRowPieces = TILED / kPieceWords;
constexpr u32 kLanePieces = (kRowPieces + LANES - 1) / LANES;
constexpr u32 kPitch = (kLanePieces | 1) * LANES;  // an odd multiple, which avoids bank conflicts
constexpr bool kHasRowsG = HAS_G && !ONLY_NUMBER;

// The unit of one vector load or store.
struct alignas(4 * kPieceWords) Piece {
  u32 words[kPieceWords];
};

// The index of each operand's tile within a warp. An absent operand shares the previous tile.
constexpr u32 kTileA = 0, kTileB = HAS_B, kTileV = kTileB + HAS_V, kTileG = kTileV + kHasRowsG;
using Tile = Piece[kTileRows * kPitch];
__shared__ Tile all_tiles[WG / kWarp][kTileG + 1];

// An asynchronous copy that bypasses the registers, so that all of a warp's loads overlap.
DEVICE void start_copy(Piece& to, const u32* from) {
#if __CUDA_ARCH__ >= 800
  const u32 at = u32(__cvta_generic_to_shared(&to));
  if constexpr (sizeof(Piece) == 16) {
    asm volatile("cp.async.cg.shared.global [%0], [%1], 16;" ::"r"(at), "l"(from));
  } else {
    asm volatile("cp.async.ca.shared.global [%0], [%1], %2;" ::"r"(at), "l"(from), "n"(4 * kPieceWords));
  }
#else
  to = *reinterpret_cast<const Piece*>(from);
#endif
}

DEVICE void await_copies() {
#if __CUDA_ARCH__ >= 800
  asm volatile("cp.async.wait_all;" ::: "memory");
#endif
  __syncwarp();
}

// Calls move(offset in the tile, row, column) for the pieces of `rows` rows, in coalesced order.
template <class Move>
DEVICE void each_piece(u32 rows, Move move) {
#pragma unroll
  for (u32 first = 0; first < kTileRows * kRowPieces; first += kWarp) {
    const u32 at = first + threadIdx.x % kWarp, row = at / kRowPieces, piece = at % kRowPieces;
    if (row < rows) move(row * kPitch + piece, row, piece * kPieceWords);
  }
}

// Calls visit(column) for the thread's columns of a tile's row. With kKeeps, changes are written
// back.
template <bool kKeeps, class Visit>
DEVICE void each_column(Tile* tiles, u32 row, Visit visit) {
#pragma unroll
  for (u32 first = 0; first < kRowPieces; first += LANES) {
    const u32 piece = first + threadIdx.x % LANES, at = row * kPitch + piece;
    if (piece >= kRowPieces) break;
    Piece a = tiles[kTileA][at], b = tiles[kTileB][at], v = tiles[kTileV][at];
    const Piece g = tiles[kTileG][at];
#pragma unroll
    for (u32 k = 0; k < kPieceWords; ++k) {
      Column c{a.words[k], 0, b.words[k], v.words[k], g.words[k]};
      visit(c);
      a.words[k] = c.a;
      b.words[k] = c.b;
      v.words[k] = c.v;
    }
    if (kKeeps) tiles[kTileA][at] = a;
    if (kKeeps && HAS_G && HAS_B) tiles[kTileB][at] = b;
    if (kKeeps && HAS_G && HAS_V) tiles[kTileV][at] = v;
  }
}

// Reduces the first kCount values over a row's threads; every thread gets the identical result.
template <u32 kCount, class Bits, class T, u32 N, class Join>
DEVICE void join_lanes(array<T, N>& values, Join join) {
#pragma unroll
  for (u32 k = 0; k < kCount; ++k) {
#pragma unroll
    for (u32 step = 1; step < LANES; step *= 2) {
      values[k] = join(values[k], bitcast<T>(__shfl_xor_sync(~0U, bitcast<Bits>(values[k]), step)));
    }
  }
}

template <class Formulas>
DEVICE void load_tiles(const Formulas& f, Tile* tiles, u32 first, u32 rows) {
  each_piece(rows, [&](u32 at, u32 row, u32 j) {
    const auto load = [&](u32 tile, const u32* from, u32 stride) {
      start_copy(tiles[tile][at], from + ((first + row) * stride + j));
    };
    load(kTileA, f.rows_a, f.p.a_stride);
    if constexpr (HAS_B) load(kTileB, f.rows_b, f.p.b_stride);
    if constexpr (HAS_V) load(kTileV, f.rows_v, f.p.v_stride);
    if constexpr (kHasRowsG) load(kTileG, f.rows_g, f.p.g_stride);
  });
}

template <class Formulas>
DEVICE void store_tiles(const Formulas& f, const Tile* tiles, u32 first, u32 rows) {
  const auto store = [&](u32 tile, u32* out) {
    Piece* const to = reinterpret_cast<Piece*>(out + first * TILED);
    each_piece(rows, [&](u32 at, u32 row, u32 j) { to[row * kRowPieces + j / kPieceWords] = tiles[tile][at]; });
  };
  if constexpr (HAS_G) {
    if (f.p.wanted & WANTED_A) store(kTileA, f.out_a);
    if (HAS_B && f.p.wanted & WANTED_B) store(kTileB, f.out_b);
    if (HAS_V && f.p.wanted & WANTED_V) store(kTileV, f.out_v);
  } else {
    store(kTileA, f.out);
  }
}

// A template, because the translated kernel has a member `first_tops` only if it reads a gradient.
template <class Formulas>
DEVICE Tops initial_tops(Formulas& f) {
  if constexpr (HAS_G) return f.first_tops();
  return {};
}

DEVICE void native_main(Kernel& f) {
  const u32 group = workgroup();
  const u32 first = group * ROWS + threadIdx.x / kWarp * kTileRows;
  if (group >= f.p.groups || first >= f.p.rows) return;
  Tile* const tiles = all_tiles[threadIdx.x / kWarp];
  const u32 rows = min(kTileRows, f.p.rows - first);
  load_tiles(f, tiles, first, rows);
  // Threads beyond the last row repeat it and store nothing.
  const u32 own = threadIdx.x % kWarp / LANES, row = min(own, rows - 1);
  f.to_row(first + row);
  Tops top = initial_tops(f);
  await_copies();

  each_column<false>(tiles, row, [&](Column c) { top = tops_with(top, c); });
  join_lanes<TOPS, u32>(top, [](u32 a, u32 b) { return max(a, b); });
  f.set_scales(top);

  Sums sum{};
  each_column<false>(tiles, row, [&](Column c) { sum = f.sums_with(sum, c); });
#pragma unroll
  for (u32 k = 0; k < SUMS; ++k) sum[k] = p_settled(sum[k]);
  join_lanes<SUMS, unsigned long long>(sum, [](Pair a, Pair b) { return p_add(a, b); });
  const Finished done = f.finish_products(sum, first + row);
  if (!STORES_ROWS) return;

  __syncwarp();
  if (own < rows) each_column<true>(tiles, row, [&](Column& c) { c = f.result_of(done, c); });
  __syncwarp();
  store_tiles(f, tiles, first, rows);
}
