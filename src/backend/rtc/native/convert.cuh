// Copies a strided matrix of DLPack's type (CODE, BITS) to contiguous float32.
template <class T>
DEVICE T element(const void* first, long long at) {
  return static_cast<const T*>(first)[at];
}

DEVICE f32 of_half(u32 bits) {
  const u32 size = bits & 0x7FFFU;
  f32 value = bitcast<f32>((size << 13) + (size >= 0x7C00U ? 0x70000000U : 0x38000000U));
  if (size < 0x400U) value = static_cast<f32>(size) / 16777216.0F;  // subnormal
  return bitcast<f32>(bitcast<u32>(value) | (bits & 0x8000U) << 16);
}

template <class Signed, class Unsigned>
DEVICE f32 of_integer(const void* first, long long at) {
  return CODE == 0 ? static_cast<f32>(element<Signed>(first, at))
                   : static_cast<f32>(element<Unsigned>(first, at));
}

DEVICE f32 number(const void* first, long long at) {
  if (CODE == 4) return bitcast<f32>(static_cast<u32>(element<unsigned short>(first, at)) << 16);
  if (CODE == 2 && BITS == 16) return of_half(element<unsigned short>(first, at));
  if (CODE == 2 && BITS == 32) return element<f32>(first, at);
  if (CODE == 2) return static_cast<f32>(element<double>(first, at));
  if (BITS == 8) return of_integer<signed char, unsigned char>(first, at);
  if (BITS == 16) return of_integer<short, unsigned short>(first, at);
  if (BITS == 32) return of_integer<i32, u32>(first, at);
  return of_integer<long long, unsigned long long>(first, at);
}

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const auto stride = [&](u32 word) {
    return static_cast<long long>(static_cast<unsigned long long>(arguments.words[word + 1]) << 32 |
                                  arguments.words[word]);
  };
  const u32 count = arguments.words[0], cols = arguments.words[1];
  const u32 i = workgroup() * WG + threadIdx.x;
  if (i >= count) return;
  static_cast<f32*>(arguments.bindings[1])[i] =
      number(arguments.bindings[0], i / cols * stride(2) + i % cols * stride(4));
}
