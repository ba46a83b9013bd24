// Finds the chunk maxima of rows that are split into pieces, with one workgroup for each piece. It
// runs before the selection kernel.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Selection s(arguments);
  const u32 row = workgroup() / s.pieces;
  if (row >= s.rows) return;
  u32* maxima = s.maxima + static_cast<u64>(row) * s.pitch;
  find_maxima(s, Row(s, row), workgroup() % s.pieces, s.pieces, maxima);
}
