// Adds the bias to a product and applies ReLU in one pass. Each thread handles WIDTH numbers.
struct alignas(4 * WIDTH) Piece {
  f32 values[WIDTH];
};

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  auto* out = static_cast<Piece*>(arguments.bindings[0]);
  const auto* biases = static_cast<const Piece*>(arguments.bindings[1]);
  const u32 pieces = arguments.words[0], of_row = arguments.words[1];
  const u32 i = workgroup() * WG + threadIdx.x;
  if (i >= pieces) return;
  Piece piece = out[i];
  const Piece bias = BIAS ? biases[i % of_row] : Piece{};
  for (i32 j = 0; j < WIDTH; ++j) {
    f32& x = piece.values[j];
    if (BIAS) x += bias.values[j];
    if (RELU && x < 0.0F) x = 0.0F;
  }
  out[i] = piece;
}
