// Applies the updates that a batch has accumulated. Many updates of one row would overshoot, so a
// row whose updates have total curvature k (stiffness) moves by the fraction (1 − e^−k)/k, which is
// the exact gradient flow of a quadratic loss.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  char* work = static_cast<char*>(arguments.bindings[0]);
  const i32* preorder = static_cast<const i32*>(arguments.bindings[1]);
  Real* table = static_cast<Real*>(arguments.bindings[2]);
  double* loss = static_cast<double*>(arguments.bindings[3]);
  const u32 nodes = arguments.words[0], place = workgroup() * WG + threadIdx.x;
  const bool is_last = arguments.words[3] != 0;
  Real* rows = reinterpret_cast<Real*>(work + 256ULL * arguments.words[1]);
  Sum* sums = reinterpret_cast<Sum*>(work + 256ULL * arguments.words[2]);
  if (place == 0 && is_last) {
    *loss = static_cast<double>(sums[static_cast<u64>(nodes) * (DIM + 1)]) / kLossUnit;
  }
  if (place >= nodes) return;
  Real* row = rows + static_cast<u64>(place) * kStride;
  Sum* moved = sums + static_cast<u64>(place) * (DIM + 1);
  const Real firm = static_cast<Real>(moved[DIM]) / kFirmUnit;
  const Real part = (firm > Real(1e-3F) ? (1 - exp(-firm)) / firm : 1 - firm / 2) /
                    bitcast<f32>(arguments.words[5]);
  Real x[DIM + 1];
  for (i32 j = 0; j < DIM; ++j) x[j] = fma(static_cast<Real>(moved[j]), part, row[j]);
  for (i32 j = 0; j <= DIM; ++j) moved[j] = 0;
  settle(x);
  for (i32 j = 0; j <= DIM; ++j) row[j] = x[j];
  if (!is_last) return;
  Real* out = table + static_cast<u64>(preorder[place]) * DIM;
  const Real unit = bitcast<f32>(arguments.words[4]);
  for (i32 j = 0; j < DIM; ++j) out[j] = x[j] / unit;
#if WIDE
  if (arguments.words[6] == 0) return;
  // Also write a float32 copy of the table, with norms clamped to the largest that float32 allows.
  f32* narrow = static_cast<f32*>(arguments.bindings[4]) + (out - table);
  const double rim = bitcast<double>(arguments.words[7] | static_cast<u64>(arguments.words[8]) << 32);
  double square = 0.0;
  for (i32 j = 0; j < DIM; ++j) square += out[j] * out[j];
  const double shrink = square > rim * rim ? rim / sqrt(square) : 1.0;
  for (i32 j = 0; j < DIM; ++j) narrow[j] = static_cast<f32>(out[j] * shrink);
#endif
}
