// One row for each version that this build has, the widest first. Define SPIRALTORCH_SIMD_ROW(level,
// space) with the level's name in SimdLevel and Highway's namespace. No include guard on purpose.
#if HWY_TARGETS & HWY_AVX3
SPIRALTORCH_SIMD_ROW(avx512, N_AVX3)
#endif
#if HWY_TARGETS & HWY_AVX2
SPIRALTORCH_SIMD_ROW(avx2, N_AVX2)
#endif
#if HWY_TARGETS & HWY_SSE4
SPIRALTORCH_SIMD_ROW(sse4, N_SSE4)
#endif
#if HWY_TARGETS & HWY_NEON
SPIRALTORCH_SIMD_ROW(neon, N_NEON)
#elif defined(HWY_NEON_WITHOUT_AES)  // this target's name in later versions of Highway
#if HWY_TARGETS & HWY_NEON_WITHOUT_AES
SPIRALTORCH_SIMD_ROW(neon, N_NEON_WITHOUT_AES)
#endif
#endif
#if HWY_TARGETS & HWY_SCALAR
SPIRALTORCH_SIMD_ROW(baseline, N_SCALAR)
#endif
#if HWY_TARGETS & HWY_EMU128
SPIRALTORCH_SIMD_ROW(baseline, N_EMU128)
#endif
#if HWY_TARGETS & HWY_SSE2
SPIRALTORCH_SIMD_ROW(baseline, N_SSE2)
#endif
#undef SPIRALTORCH_SIMD_ROW
