// Computes each node's depth-first position in the forest.
extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const i32* preorder = static_cast<const i32*>(arguments.bindings[0]);
  i32* places = static_cast<i32*>(arguments.bindings[1]);
  const u32 place = workgroup() * WG + threadIdx.x;
  if (place < arguments.words[0]) places[preorder[place]] = static_cast<i32>(place);
}
