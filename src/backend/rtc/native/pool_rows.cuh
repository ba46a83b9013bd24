// Definitions shared by the kernels of embed_pools. Rows are in depth-first order of the spanning
// forest, so that a subtree is a range of positions. A row has DIM coordinates and 1 − |x|².
#if WIDE
using Real = double;
constexpr Real kAlphaLeast = 1e-12, kTiny = 1e-18;
#else
using Real = float;
constexpr Real kAlphaLeast = 2e-6F, kTiny = 1e-10F;
#endif
using u64 = unsigned long long;
constexpr Real kFirmUnit = 4294967296.0F;  // 2^32
constexpr double kLossUnit = 16777216.0;   // 2^24
constexpr i32 kStride = (DIM + 4) / 4 * 4;

using Sum = long long;  // fixed-point, so that sums do not depend on their order

struct alignas(16) Branch {
  i32 above;  // the parent's position, or -1
  i32 end;    // one past the subtree's last position
  i32 first;  // offset of the node's links
  i32 links;
};

DEVICE void add(Sum* to, Sum by) { atomicAdd(reinterpret_cast<u64*>(to), static_cast<u64>(by)); }

// In float32, `inverse` and `root` are accurate to two units in the last place, and many times as
// fast as exact division and square roots.
#if WIDE
DEVICE Real inverse(Real x) { return 1 / x; }
DEVICE Real root(Real x) { return sqrt(x); }
DEVICE Real short_tanh(Real y) { return tanh(y); }
#else
DEVICE Real inverse(Real x) { return __fdividef(1.0F, x); }
DEVICE Real root(Real x) { return x * rsqrtf(x); }
// Approximates tanh for |y| <= 1 by its continued fraction's 5th convergent, to within 3e-8.
DEVICE Real short_tanh(Real y) {
  const Real y2 = y * y, over = fma(y2, y2 + 105, Real(945));
  return y * over * inverse(fma(y2, fma(y2, Real(15), Real(420)), Real(945)));
}
#endif

// Recomputes 1 − |x|², and projects a row that has left the ball back into it.
DEVICE void settle(Real* x) {
#if EUCLIDEAN
  x[DIM] = 1;
#else
  double squared = 0.0;
  for (i32 j = 0; j < DIM; ++j) squared += static_cast<double>(x[j]) * x[j];
  double alpha = 1.0 - squared;
  if (alpha < kAlphaLeast) {
    const double shrink = sqrt((1.0 - kAlphaLeast) / squared);
    for (i32 j = 0; j < DIM; ++j) x[j] = static_cast<Real>(x[j] * shrink);
    alpha = kAlphaLeast;
  }
  x[DIM] = static_cast<Real>(alpha);
#endif
}
