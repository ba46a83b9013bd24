// Computes the rows for the float32 test, 1 − |v|² for each point v, and the largest |v|².
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const Real* table = static_cast<const Real*>(arguments.bindings[0]);
  f32* rows = static_cast<f32*>(arguments.bindings[1]);
  double* gaps = static_cast<double*>(arguments.bindings[2]);
  u32* most = static_cast<u32*>(arguments.bindings[3]);
  const u32 node = workgroup() * WG + threadIdx.x;
  if (node >= arguments.words[0]) return;
  const Real* from = table + static_cast<u64>(node) * DIM;
  f32* to = rows + static_cast<u64>(node) * kRow;
  const double square = square_of(from);
  for (i32 j = 0; j < DIM; ++j) to[j] = static_cast<f32>(from[j]);
  to[DIM] = static_cast<f32>(square);
  gaps[node] = 1.0 - square;
  // Positive floats compare like their bit patterns.
  atomicMax(most, bitcast<u32>(static_cast<f32>(square)));
}
