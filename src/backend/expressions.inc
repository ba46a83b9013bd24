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
#ifndef SPIRALTORCH_OPERATIONS_ONLY  // what follows has no OpId
SPIRALTORCH_UNARY(square, a * a)
#endif
#undef SPIRALTORCH_OPERATIONS_ONLY
#undef SPIRALTORCH_UNARY
#undef SPIRALTORCH_BINARY
