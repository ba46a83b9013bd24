// Divides a row into chunks of columns, and finds each chunk's maximum (its smallest key) in one
// pass.
constexpr u32 kLoads = ITEMS / 4;  // loads in flight per lane

// A row is read in aligned groups of four elements (quads). The first and the last quad may hold
// elements of other rows. Chunks are counted from the first quad.
struct Row {
  const Quad* quads;
  u32 lead;  // elements of the first quad before the row
  u32 cols;
  u32 last_quad;
  u32 tail;        // elements of the last quad that lie within the matrix
  u32 quad_shift;  // log₂ of the number of quads per chunk

  DEVICE Row(const Selection& s, u32 row) : cols(s.cols), quad_shift(s.chunk_shift - 2) {
    const u64 first = static_cast<u64>(row) * cols;
    quads = reinterpret_cast<const Quad*>(s.x) + first / 4;
    lead = first % 4;
    last_quad = (lead + cols - 1) / 4;
    const u64 left = static_cast<u64>(s.rows) * cols - 4 * (first / 4 + last_quad);
    tail = left < 4 ? static_cast<u32>(left) : 4;
  }

  DEVICE u32 chunks() const { return (last_quad >> quad_shift) + 1; }
  // Columns before the row wrap around, so `< cols` tests both ends.
  DEVICE u32 first_column(u32 quad) const { return 4 * quad - lead; }
  // Guards the last quad, because another library's memory has no padding after the matrix.
  DEVICE float4 load(u32 quad) const {
    if (tail == 4 || quad < last_quad) return ordered_like(__ldg(quads + min(quad, last_quad)));
    const Bits* last = reinterpret_cast<const Bits*>(quads + last_quad);
    return {ordered_like(last[0]), ordered_like(last[min(1U, tail - 1)]),
            ordered_like(last[tail - 1]), ordered_like(last[0])};
  }
};

constexpr u32 kSweep = 32 * kLoads;  // quads that a warp reads in one sweep

// Reads the sweep that begins at quad `first`. Each least[j] becomes the minimum of itself and the
// keys of the lane's j-th quad.
DEVICE void read_sweep(const Selection& s, const Row& row, u32 first, u32 (&least)[kLoads]) {
  if (4 * first >= row.lead && row.first_column(first + kSweep) <= row.cols) {
    const Quad* from = row.quads + first + lane();
    Quad loaded[kLoads];
#pragma unroll
    for (u32 j = 0; j < kLoads; ++j) loaded[j] = __ldg(from + 32 * j);
#pragma unroll
    for (u32 j = 0; j < kLoads; ++j)
      least[j] = min(least[j], s.least_key_of(ordered_like(loaded[j])));
    return;
  }
#pragma unroll
  for (u32 j = 0; j < kLoads; ++j) {
    const u32 quad = first + 32 * j + lane();
    const vec4u keys = s.keys_of(row.load(quad));
#pragma unroll
    for (u32 i = 0; i < 4; ++i) {
      least[j] = min(least[j], row.first_column(quad) + i < row.cols ? keys[i] : kNone);
    }
  }
}

// Reduces the keys within each chunk, so that the chunk's first quad holds the smallest one.
DEVICE void fold_chunks(u32 chunk_quads, u32 (&least)[kLoads]) {
#pragma unroll
  for (u32 step = 1; step < kSweep; step *= 2) {
    if (step >= chunk_quads) return;
#pragma unroll
    for (u32 j = 0; j < kLoads; ++j) {
      const u32 other =
          step < 32 ? __shfl_xor_sync(kAllLanes, least[j], step) : least[j ^ (step / 32)];
      least[j] = min(least[j], other);
    }
  }
}

// Finds the chunk maxima in one piece of a row. Each warp takes `span` quads at a time, a multiple
// of both the sweep size and the chunk size.
DEVICE void find_maxima(const Selection& s, const Row& row, u32 piece, u32 pieces, u32* maxima) {
  const u32 chunk_quads = 1U << row.quad_shift;
  const u32 span = max(kSweep, chunk_quads);
  const u32 piece_quads = (row.last_quad / pieces + span) & ~(span - 1);
  const u64 begin = static_cast<u64>(piece) * piece_quads;
  if (begin > row.last_quad) return;
  const u32 end = min(static_cast<u32>(begin) + piece_quads, row.last_quad + 1);
  for (u32 first = begin + warp() * span; first < end; first += kWarps * span) {
    u32 least[kLoads];
#pragma unroll
    for (u32 j = 0; j < kLoads; ++j) least[j] = kNone;
#pragma unroll 1
    for (u32 at = first; at < min(first + span, end); at += kSweep) read_sweep(s, row, at, least);
    fold_chunks(chunk_quads, least);
#pragma unroll
    for (u32 j = 0; j < kLoads; ++j) {
      const u32 quad = first + 32 * j + lane();
      if ((quad & (chunk_quads - 1)) == 0 && quad < end) maxima[quad >> row.quad_shift] = least[j];
    }
  }
}
