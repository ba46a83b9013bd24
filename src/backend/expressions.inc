// Elementwise operations, once for all back ends: each text is C++ over a vector type and WGSL
// over f32 alike. a and b are the operands, p0 and p1 the scalars. select(f, t, c) is t where c
// holds, else f; both(c, d) is where both hold; comparisons with a NaN do not hold. st_* are the
// back end's functions; keep_nan(a, f) is f that a NaN must pass: GPUs turn such a choice into a
// minimum, which drops it.
// Include with SPIRALTORCH_UNARY and SPIRALTORCH_BINARY defined as (name, expression).
SPIRALTORCH_BINARY(add, a + b)
SPIRALTORCH_BINARY(sub, a - b)
SPIRALTORCH_BINARY(mul, a * b)
SPIRALTORCH_BINARY(div, st_div(a, b))
SPIRALTORCH_BINARY(add_scaled, fma(p0, b, a))
SPIRALTORCH_BINARY(abs_grad, select(select(b, -b, a < 0.0), 0.0, a == 0.0))
SPIRALTORCH_BINARY(relu_grad, select(0.0, b, a > 0.0))
SPIRALTORCH_BINARY(tanh_grad, b * fma(-a, a, 1.0))
SPIRALTORCH_BINARY(sigmoid_grad, b * fma(-a, a, a))
SPIRALTORCH_BINARY(clamp_grad, select(0.0, b, both(a >= p0, a <= p1)))
SPIRALTORCH_BINARY(gelu_grad, b * fma(a, st_exp(-0.5 * a * a) * 0.3989422804, st_cdf(a)))
SPIRALTORCH_BINARY(gelu_tanh_grad, b * st_gelu_tanh_slope(a))
SPIRALTORCH_BINARY(maximum, keep_nan(a, keep_nan(b, select(select(a + b, b, a <= b), a, a > b))))
SPIRALTORCH_BINARY(minimum, keep_nan(a, keep_nan(b, select(select(a + b, b, a >= b), a, a < b))))
SPIRALTORCH_BINARY(maximum_slope, select(select(1.0, 0.0, a < b), 0.5, a == b))
SPIRALTORCH_BINARY(atan2, st_atan2(a, b))
SPIRALTORCH_BINARY(atan2_slope, st_atan2_slope(a, b))
// Differences from 1 are factored, so that they are exact near the ends of a domain.
SPIRALTORCH_BINARY(asinh_grad,
                   st_div(b, select(st_sqrt(fma(a, a, 1.0)), st_abs(a), st_abs(a) > 1.0e9)))
SPIRALTORCH_BINARY(acosh_grad, st_div(b, st_sqrt(a - 1.0) * st_sqrt(a + 1.0)))
SPIRALTORCH_BINARY(atanh_grad, st_div(b, (1.0 - a) * (1.0 + a)))
SPIRALTORCH_BINARY(asin_grad, st_div(b, st_sqrt((1.0 - a) * (1.0 + a))))
SPIRALTORCH_BINARY(leaky_relu_grad, select(p0 * b, b, a > 0.0))
SPIRALTORCH_BINARY(silu_grad, b * (1.0 / (1.0 + st_exp(-a))) * fma(a, 1.0 / (1.0 + st_exp(a)), 1.0))
SPIRALTORCH_UNARY(neg, -a)
SPIRALTORCH_UNARY(abs, st_abs(a))
SPIRALTORCH_UNARY(exp, st_exp(a))
SPIRALTORCH_UNARY(log, st_log(a))
SPIRALTORCH_UNARY(tanh, st_tanh(a))
SPIRALTORCH_UNARY(sigmoid, 1.0 / (1.0 + st_exp(-a)))
SPIRALTORCH_UNARY(relu, keep_nan(a, select(a, 0.0, a < 0.0)))
SPIRALTORCH_UNARY(sqrt, st_sqrt(a))
SPIRALTORCH_UNARY(clamp,
                  keep_nan(a, select(select(a, p0, a < p0), p1, select(a, p0, a < p0) > p1)))
SPIRALTORCH_UNARY(gelu, a * st_cdf(a))
SPIRALTORCH_UNARY(gelu_tanh, a * st_gelu_share(a))
SPIRALTORCH_UNARY(silu, a * (1.0 / (1.0 + st_exp(-a))))
SPIRALTORCH_UNARY(sinh, st_sinh(a))
SPIRALTORCH_UNARY(cosh, st_cosh(a))
SPIRALTORCH_UNARY(asinh, st_asinh(a))
SPIRALTORCH_UNARY(acosh, st_acosh(a))
SPIRALTORCH_UNARY(atanh, st_copysign(0.5 * st_log1p(st_div(2.0 * st_abs(a), 1.0 - st_abs(a))), a))
SPIRALTORCH_UNARY(asin, st_atan2(a, st_sqrt((1.0 - a) * (1.0 + a))))
SPIRALTORCH_UNARY(acos, st_atan2(st_sqrt((1.0 - a) * (1.0 + a)), a))
SPIRALTORCH_UNARY(softplus, keep_nan(a, select(0.0, a, a > 0.0) + st_log1p(st_exp(-st_abs(a)))))
SPIRALTORCH_UNARY(log1p, st_log1p(a))
SPIRALTORCH_UNARY(expm1, st_expm1(a))
SPIRALTORCH_UNARY(leaky_relu, keep_nan(a, select(p0 * a, a, a > 0.0)))
SPIRALTORCH_UNARY(floor, st_floor(a))
SPIRALTORCH_UNARY(ceil, -st_floor(-a))
SPIRALTORCH_UNARY(round, st_round(a))
SPIRALTORCH_UNARY(trunc, st_copysign(st_floor(st_abs(a)), a))
#ifndef SPIRALTORCH_OPERATIONS_ONLY  // what follows has no OpId
SPIRALTORCH_UNARY(square, a * a)
SPIRALTORCH_BINARY(square_grad, 2.0 * (a * b))
#endif
#undef SPIRALTORCH_OPERATIONS_ONLY
#undef SPIRALTORCH_UNARY
#undef SPIRALTORCH_BINARY
