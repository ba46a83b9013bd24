// Each thread turns one Philox block into four normal numbers. Every rounding is that of
// `normals_from_words` in base/philox.cpp, so both must change together.
using u64 = unsigned long long;

DEVICE vec4u philox_block(u64 block, u32 key0, u32 key1) {
  vec4u c(static_cast<u32>(block), static_cast<u32>(block >> 32), 0, 0);
  for (int round = 0; round < 10; ++round) {
    const u64 a = 0xD2511F53ULL * c.x;
    const u64 b = 0xCD9E8D57ULL * c.z;
    c = vec4u(static_cast<u32>(b >> 32) ^ c.y ^ key0, static_cast<u32>(b),
              static_cast<u32>(a >> 32) ^ c.w ^ key1, static_cast<u32>(a));
    key0 += 0x9E3779B9U;
    key1 += 0xBB67AE85U;
  }
  return c;
}

// Returns ln(n·2^-24) for n from 1 to 2^24.
DEVICE double log_of_uniform(u32 n) {
  const u32 zeros = countLeadingZeros(n);
  double m = static_cast<double>(n << zeros) * 0x1p-32;
  int exponent = 8 - static_cast<int>(zeros);
  if (m < 0.70710678118654752) {
    m *= 2.0;
    --exponent;
  }
  const double s = (m - 1.0) / (m + 1.0);
  const double z = s * s;
  double sum = 0.0;
#pragma unroll
  for (int k = 23; k >= 1; k -= 2) sum = sum * z + 1.0 / k;
  return exponent * 0x1.62e42fee00000p-1 + (2.0 * s * sum + exponent * 0x1.a39ef35793c76p-33);
}

// Returns the cosine and the sine of 2π·turns·2^-24.
DEVICE vec2<double> cos_sin(u32 turns) {
  const u32 quadrant = (turns + (1U << 21)) >> 22;
  const i32 rest = static_cast<i32>(turns) - static_cast<i32>(quadrant << 22);
  const double angle = rest * (6.283185307179586477 * 0x1p-24);
  const double z = angle * angle;
  double cosine = 0.0;
  double sine = 0.0;
#pragma unroll
  for (int k = 18; k >= 2; k -= 2) cosine = (1.0 + cosine) * (-z / (k * (k - 1)));
#pragma unroll
  for (int k = 19; k >= 3; k -= 2) sine = (1.0 + sine) * (-z / (k * (k - 1)));
  cosine += 1.0;
  sine = angle * (1.0 + sine);

  const vec2<double> turned = (quadrant & 1U) != 0 ? vec2<double>(-sine, cosine)
                                                   : vec2<double>(cosine, sine);
  return (quadrant & 2U) != 0 ? -turned : turned;
}

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  const u64 count = arguments.words[0];
  const u64 own = static_cast<u64>(workgroup()) * WG + threadIdx.x;
  if (4 * own >= count) return;
  const u64 first = static_cast<u64>(arguments.words[4]) << 32 | arguments.words[3];
  const vec4u words = philox_block(first + own, arguments.words[1], arguments.words[2]);

  f32* out = static_cast<f32*>(arguments.bindings[0]) + 4 * own;
#pragma unroll
  for (u32 j = 0; j < 4; j += 2) {
    const double radius = sqrt(-2.0 * log_of_uniform((words[j] >> 8) + 1));
    const vec2<double> direction = cos_sin(words[j + 1] >> 8);
    if (4 * own + j < count) out[j] = static_cast<f32>(radius * direction.x);
    if (4 * own + j + 1 < count) out[j + 1] = static_cast<f32>(radius * direction.y);
  }
}
