#pragma once

// Which of Highway's targets the kernels are compiled for. Include it before Highway's headers,
// which read these macros when they expand them.
#if defined(SPIRALTORCH_SIMD_ONLY)
// A build for one machine compiles only the widest instruction set of that machine.
#define HWY_BASELINE_TARGETS SPIRALTORCH_SIMD_ONLY
#define HWY_DISABLED_TARGETS (~(SPIRALTORCH_SIMD_ONLY))
#elif defined(__aarch64__)
// Vectors of SVE have no size at compile time, so they can't be members of a class.
#define HWY_DISABLED_TARGETS (HWY_SVE | HWY_SVE2 | HWY_SVE_256 | HWY_SVE2_128)
// That leaves NEON, which every such machine has. With run-time dispatch, Highway would also
// require the AES instructions, which some machines lack, and GCC would reject classes that hold
// vectors. Highway's versions use different names for this setting.
#define TOOLCHAIN_MISS_SYS_AUXV_H
#define HWY_HAVE_AUXV 0
#define HWY_HAVE_RUNTIME_DISPATCH_LINUX 0
#else
// Few machines have only SSSE3, and no kernel benefits from AVX3_DL.
#define HWY_DISABLED_TARGETS (HWY_SSSE3 | HWY_AVX3_DL)
#endif
