// In front of a kernel's text: what NVRTC and hipRTC know by themselves, for the host's compiler. A
// workgroup's threads take turns at barriers (threads.cpp), so plain memory does for atomics and for
// what is shared.
R"shim(
struct Three {
  unsigned x, y, z;
};
struct Machine {
  Three thread, block, grid;
  void (*barrier)();
  const unsigned long long* (*exchange)(unsigned long long offer);
  void (*let_others_run)();
};
extern "C" {
extern Machine* machine;
Machine* machine = nullptr;
// The linker's names for the two ends of a workgroup's memory.
extern char __start_workgroup[] __attribute__((weak, visibility("hidden")));
extern char __stop_workgroup[] __attribute__((weak, visibility("hidden")));
extern char* const shared_memory[2];
char* const shared_memory[2] = {__start_workgroup, __stop_workgroup};
}
#define threadIdx machine->thread
#define blockIdx machine->block
#define gridDim machine->grid
#define DEVICE inline
#define LARGE inline
#define __global__
#define __shared__ __attribute__((section("workgroup"))) static
#define __launch_bounds__(...)
#define __syncthreads() machine->barrier()
#define __threadfence_block()
#define __threadfence()
#define memcpy __builtin_memcpy

#define ONE(name, builtin) \
  inline float name(float x) { return builtin(x); }
#define ONE_WIDE(name, builtin) \
  inline double name(double x) { return builtin(x); }
ONE_WIDE(sqrt, __builtin_sqrt)
ONE_WIDE(exp, __builtin_exp)
ONE_WIDE(expm1, __builtin_expm1)
ONE_WIDE(log, __builtin_log)
ONE_WIDE(log1p, __builtin_log1p)
ONE_WIDE(tanh, __builtin_tanh)
ONE_WIDE(ceil, __builtin_ceil)
ONE_WIDE(abs, __builtin_fabs)
ONE_WIDE(sinh, __builtin_sinh)
ONE_WIDE(cosh, __builtin_cosh)
ONE_WIDE(asinh, __builtin_asinh)
ONE_WIDE(atan, __builtin_atan)
ONE_WIDE(fabs, __builtin_fabs)
ONE(sinhf, __builtin_sinhf)
ONE(asinhf, __builtin_asinhf)
ONE(fabsf, __builtin_fabsf)
ONE(__logf, __builtin_logf)
ONE(sqrt, __builtin_sqrtf)
ONE(exp, __builtin_expf)
ONE(log1p, __builtin_log1pf)
ONE(exp2, __builtin_exp2f)
ONE(log, __builtin_logf)
ONE(log2, __builtin_log2f)
ONE(sin, __builtin_sinf)
ONE(cos, __builtin_cosf)
ONE(tanh, __builtin_tanhf)
ONE(floor, __builtin_floorf)
ONE(ceil, __builtin_ceilf)
ONE(trunc, __builtin_truncf)
ONE(abs, __builtin_fabsf)
ONE(rintf, __builtin_rintf)
inline float pow(float a, float b) { return __builtin_powf(a, b); }
inline float ldexp(float a, int b) { return __builtin_ldexpf(a, b); }
inline float fmaf(float a, float b, float c) { return __builtin_fmaf(a, b, c); }
inline float max(float a, float b) { return __builtin_fmaxf(a, b); }
inline float min(float a, float b) { return __builtin_fminf(a, b); }
inline float fma(float a, float b, float c) { return __builtin_fmaf(a, b, c); }
inline double fma(double a, double b, double c) { return __builtin_fma(a, b, c); }
inline float __fdividef(float a, float b) { return a / b; }
inline float rsqrtf(float x) { return 1 / __builtin_sqrtf(x); }
inline double rsqrt(double x) { return 1 / __builtin_sqrt(x); }
inline double pow(double a, double b) { return __builtin_pow(a, b); }
inline double max(double a, double b) { return __builtin_fmax(a, b); }
inline double min(double a, double b) { return __builtin_fmin(a, b); }
inline int abs(int x) { return x < 0 ? -x : x; }
inline int max(int a, int b) { return a > b ? a : b; }
inline int min(int a, int b) { return a < b ? a : b; }
inline unsigned max(unsigned a, unsigned b) { return a > b ? a : b; }
inline unsigned min(unsigned a, unsigned b) { return a < b ? a : b; }
inline int __ffs(int x) { return __builtin_ffs(x); }
inline int __clz(int x) { return x == 0 ? 32 : __builtin_clz(static_cast<unsigned>(x)); }
inline int __popc(unsigned x) { return __builtin_popcount(x); }

#define ATOMIC(name, value)               \
  template <class T, class U>             \
  T name(T* at, U given) {                \
    const T old = *at, b = T(given);      \
    *at = value;                          \
    return old;                           \
  }
ATOMIC(atomicAdd, old + b)
ATOMIC(atomicSub, old - b)
ATOMIC(atomicMax, (old > b ? old : b))
ATOMIC(atomicMin, (old < b ? old : b))
ATOMIC(atomicOr, old | b)
ATOMIC(atomicAnd, old& b)
ATOMIC(atomicXor, old ^ b)
ATOMIC(atomicExch, b)
template <class T>
T atomicCAS(T* at, T expected, T wanted) {
  const T old = *at;
  if (old == expected) *at = wanted;
  return old;
}

struct alignas(8) float2 {
  float x, y;
};
struct alignas(16) float4 {
  float x, y, z, w;
};
struct alignas(16) uint4 {
  unsigned x, y, z, w;
};
// A card refuses an address that is no multiple of what it loads.
template <class T>
T __ldg(const T* at) {
  if (reinterpret_cast<unsigned long long>(at) % sizeof(T) != 0) __builtin_trap();
  return *at;
}
#define __ldcg __ldg
#define __ldcs __ldg
#define __nanosleep(time) machine->let_others_run()

// Warps of 32 threads, all of which take part.
namespace emulated {
inline unsigned lane() { return threadIdx.x % 32; }
template <class T>
struct Offers {
  const unsigned long long* all;
  Offers(unsigned mask, T own) {
    if (mask != ~0U) __builtin_trap();
    unsigned long long bits = 0;
    memcpy(&bits, &own, sizeof own);
    all = machine->exchange(bits);
  }
  T operator[](unsigned from) const {
    T value;
    memcpy(&value, all + from, sizeof value);
    return value;
  }
};
}  // namespace emulated
#define SHUFFLE(name, from)                                         \
  template <class T>                                                \
  T name(unsigned mask, T own, unsigned by, unsigned width = 32) {  \
    const unsigned lane = emulated::lane(), place = lane % width;   \
    return emulated::Offers(mask, own)[from];                       \
  }
SHUFFLE(__shfl_sync, lane - place + by % width)
SHUFFLE(__shfl_xor_sync, (lane ^ by) < lane - place + width ? lane ^ by : lane)
SHUFFLE(__shfl_up_sync, place >= by ? lane - by : lane)
SHUFFLE(__shfl_down_sync, place + by < width ? lane + by : lane)
#define OF_WARP(name, Result, start, next)         \
  template <class T>                               \
  Result name(unsigned mask, T own) {              \
    const emulated::Offers all(mask, own);         \
    Result out = start;                            \
    for (unsigned i = 0; i < 32; ++i) out = next;  \
    return out;                                    \
  }
OF_WARP(__ballot_sync, unsigned, 0, out | unsigned(all[i] != 0) << i)
OF_WARP(__match_any_sync, unsigned, 0, out | unsigned(all[i] == own) << i)
OF_WARP(__any_sync, int, 0, out || all[i])
OF_WARP(__all_sync, int, 1, out && all[i])
OF_WARP(__reduce_add_sync, T, 0, out + all[i])
OF_WARP(__reduce_min_sync, T, own, min(out, all[i]))
OF_WARP(__reduce_max_sync, T, own, max(out, all[i]))
OF_WARP(__reduce_and_sync, T, own, out & all[i])
OF_WARP(__reduce_or_sync, T, own, out | all[i])
inline void __syncwarp(unsigned mask = ~0U) { emulated::Offers(mask, 0); }
)shim"
