// A Pair as one double, for GPUs with fast double precision. Each function here replaces the one of
// the same name in pair.wgsl or pair_math.wgsl.
struct Pair {
  double value;
  Pair() = default;
  DEVICE constexpr explicit Pair(double whole) : value(whole) {}
  DEVICE constexpr Pair(f32 hi, f32 lo) : value(double(hi) + double(lo)) {}
};
DEVICE constexpr Pair operator-(Pair a) { return Pair(-a.value); }
DEVICE constexpr Pair operator*(f32 a, Pair b) { return Pair(a * b.value); }

// Accessors that translated kernels call in place of WGSL's a.x and a.y.
template <class T>
DEVICE constexpr auto& x_of(T&& a) {
  return a.x;
}
template <class T>
DEVICE constexpr auto& y_of(T&& a) {
  return a.y;
}
DEVICE constexpr f32 x_of(Pair a) { return f32(a.value); }
DEVICE constexpr f32 y_of(Pair a) { return f32(a.value - x_of(a)); }

DEVICE Pair p_of(f32 a) { return Pair(a); }
DEVICE Pair two_sum(f32 a, f32 b) { return Pair(a, b); }
DEVICE Pair quick_sum(f32 a, f32 b) { return Pair(a, b); }
DEVICE Pair two_prod(f32 a, f32 b) { return Pair(double(a) * b); }
DEVICE Pair p_add(Pair a, Pair b) { return Pair(a.value + b.value); }
DEVICE Pair p_add_f(Pair a, f32 b) { return Pair(a.value + b); }
DEVICE Pair p_mul(Pair a, Pair b) { return Pair(a.value * b.value); }
DEVICE Pair p_mul_f(Pair a, f32 b) { return Pair(a.value * b); }
DEVICE Pair p_add_product(Pair sum, f32 a, f32 b) { return Pair(fma(double(a), double(b), sum.value)); }
DEVICE Pair p_settled(Pair sum) { return sum; }
DEVICE bool is_one(Pair a) { return a.value == 1; }
DEVICE Pair p_expm1(Pair a) { return Pair(expm1(a.value)); }
DEVICE Pair p_log1p(Pair a) { return Pair(log1p(a.value)); }

// Approximations of 1/a and 1/√a to 20 bits. Pairs stay within float32's range, so division and
// square roots need none of CUDA's branches for extreme exponents.
#ifdef __CUDACC_RTC__
DEVICE double rough_inverse(double a) {
  asm("rcp.approx.ftz.f64 %0, %0;" : "+d"(a));
  return a;
}
DEVICE double rough_inverse_root(double a) {
  asm("rsqrt.approx.ftz.f64 %0, %0;" : "+d"(a));
  return a;
}
#else
DEVICE double rough_inverse(double a) { return (1 + 0x1p-20) / a; }
DEVICE double rough_inverse_root(double a) { return (1 + 0x1p-20) / sqrt(a); }
#endif

// Division and square root each refine a rough estimate by two steps of Newton's method. The second
// step corrects the result itself.
DEVICE Pair p_div(Pair a, Pair b) {
  const double rough = rough_inverse(b.value);
  const double inverse = fma(rough, fma(-b.value, rough, 1.0), rough);
  const double quotient = a.value * inverse;
  return Pair(fma(inverse, fma(-b.value, quotient, a.value), quotient));
}

DEVICE Pair p_sqrt(Pair a) {
  const double rough = rough_inverse_root(a.value);
  double root = a.value * rough;
  for (int step = 0; step < 2; ++step) root = fma(0.5 * rough, fma(-root, root, a.value), root);
  return Pair(a.value > 0x1p-1000 ? root : 0.0);
}
