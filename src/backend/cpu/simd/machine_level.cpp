// Detects the processor's SIMD level with CPUID.
#include "backend/cpu/simd/level.hpp"

#if defined(__x86_64__)
#include <cpuid.h>

#endif

namespace spiraltorch::cpu {

#if defined(__x86_64__)
namespace {

struct Registers {
  unsigned a = 0, b = 0, c = 0, d = 0;
};

Registers ask(unsigned leaf) {
  Registers out;
  __get_cpuid_count(leaf, 0, &out.a, &out.b, &out.c, &out.d);
  return out;
}

bool has(unsigned bits, unsigned wanted) { return (bits & wanted) == wanted; }

// The mask of the register sets that the operating system saves (XCR0).
unsigned kept_registers() {
  unsigned low = 0, high = 0;
  __asm__("xgetbv" : "=a"(low), "=d"(high) : "c"(0));
  return low;
}

}  // namespace
#endif

// Uses CPUID directly, since the compiler's builtin needs a runtime library that some toolchains
// lack.
SimdLevel machine_level() {
#if defined(__x86_64__)
  constexpr unsigned kAvx = bit_OSXSAVE | bit_AVX | bit_FMA;
  constexpr unsigned kAvx2 = bit_AVX2 | bit_BMI | bit_BMI2;
  constexpr unsigned kAvx512 =
      bit_AVX512F | bit_AVX512VL | bit_AVX512DQ | bit_AVX512BW | bit_AVX512CD;
  constexpr unsigned kYmm = 0x06, kZmm = 0xE6;
  const unsigned first = ask(1).c, seventh = ask(7).b;
  const unsigned retained = has(first, bit_OSXSAVE) ? kept_registers() : 0;
  if (has(first, kAvx) && has(seventh, kAvx2) && has(retained, kYmm)) {
    return has(seventh, kAvx512) && has(retained, kZmm) ? SimdLevel::avx512 : SimdLevel::avx2;
  }
  // The SSE4 versions are compiled with pclmul and aes, as Highway's target asks.
  return has(first, bit_SSE4_2 | bit_PCLMUL) ? SimdLevel::sse4 : SimdLevel::baseline;
#elif defined(__aarch64__)
  return SimdLevel::neon;
#else
  return SimdLevel::baseline;
#endif
}

}  // namespace spiraltorch::cpu
