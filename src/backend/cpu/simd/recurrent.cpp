#include "backend/cpu/simd/recurrent.hpp"

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/recurrent.cpp"
#include "hwy/foreach_target.h"
// Highway's header follows foreach_target, which sets its target.
#include "backend/cpu/simd/math-inl.hpp"
#include "backend/cpu/simd/row_loop-inl.hpp"
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

using row_loop::each_vector;
using row_loop::Floats;

HWY_INLINE Floats logistic(Floats x) {
  return Floats(1.0F) / (Floats(safe_exp(row_loop::Tag<float>(), (-x).v)) + 1.0F);
}
HWY_INLINE Floats squashed(Floats x) { return safe_tanh(row_loop::Tag<float>(), x.v); }

// The derivatives of these functions, from their results.
HWY_INLINE Floats logistic_slope(Floats y) { return fused(-y, y, y); }
HWY_INLINE Floats squashed_slope(Floats y) { return fused(-y, y, 1.0F); }

void gru(const CellRows& given) {
  const CellRows r = given;  // a copy: stores of vectors could be to anything else
  const std::int64_t n = r.width;
  each_vector<float>(n, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Floats reset = logistic(at.load(r.of_input) + at.load(r.of_hidden));
    const Floats update = logistic(at.load(r.of_input + n) + at.load(r.of_hidden + n));
    const Floats recalled = at.load(r.of_hidden + 2 * n);
    const Floats fresh = squashed(fused(reset, recalled, at.load(r.of_input + 2 * n)));
    const Floats gap = at.load(r.hidden) - fresh, hidden = fused(update, gap, fresh);
    at.store(hidden, r.hidden);
    at.store(hidden, r.output);
    if (r.saved == nullptr) return;

    at.store(reset, r.saved);
    at.store(update, r.saved + n);
    at.store(fresh, r.saved + 2 * n);
    at.store(recalled, r.saved + 3 * n);
    at.store(gap, r.saved + 4 * n);
  });
}

void gru_grad(const CellGradients& given) {
  const CellGradients g = given;
  const std::int64_t n = g.width;
  each_vector<float>(n, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Floats reset = at.load(g.saved), update = at.load(g.saved + n);
    const Floats by_hidden = at.load(g.hidden) + at.load(g.output);
    const Floats by_fresh =
        fused(-by_hidden, update, by_hidden) * squashed_slope(at.load(g.saved + 2 * n));
    const Floats by_reset = by_fresh * at.load(g.saved + 3 * n) * logistic_slope(reset);
    const Floats by_update = by_hidden * at.load(g.saved + 4 * n) * logistic_slope(update);

    at.store(by_hidden * update, g.hidden);
    at.store(by_reset, g.of_input);
    at.store(by_update, g.of_input + n);
    at.store(by_fresh, g.of_input + 2 * n);
    at.store(by_reset, g.of_hidden);
    at.store(by_update, g.of_hidden + n);
    at.store(by_fresh * reset, g.of_hidden + 2 * n);
  });
}

void lstm(const CellRows& given) {
  const CellRows r = given;
  const std::int64_t n = r.width;
  each_vector<float>(n, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Floats input = logistic(at.load(r.of_input) + at.load(r.of_hidden));
    const Floats forget = logistic(at.load(r.of_input + n) + at.load(r.of_hidden + n));
    const Floats fresh = squashed(at.load(r.of_input + 2 * n) + at.load(r.of_hidden + 2 * n));
    const Floats output = logistic(at.load(r.of_input + 3 * n) + at.load(r.of_hidden + 3 * n));
    const Floats before = at.load(r.cell), cell = fused(forget, before, input * fresh);
    const Floats shown = squashed(cell);
    at.store(cell, r.cell);
    at.store(output * shown, r.hidden);
    at.store(output * shown, r.output);
    if (r.saved == nullptr) return;

    at.store(input, r.saved);
    at.store(forget, r.saved + n);
    at.store(fresh, r.saved + 2 * n);
    at.store(output, r.saved + 3 * n);
    at.store(before, r.saved + 4 * n);
    at.store(shown, r.saved + 5 * n);
  });
}

// Both terms of a gate have the same gradient, so it writes only `of_hidden`.
void lstm_grad(const CellGradients& given) {
  const CellGradients g = given;
  const std::int64_t n = g.width;
  each_vector<float>(n, [&](auto at) SPIRALTORCH_VECTOR_BODY {
    const Floats input = at.load(g.saved), forget = at.load(g.saved + n);
    const Floats fresh = at.load(g.saved + 2 * n), output = at.load(g.saved + 3 * n);
    const Floats before = at.load(g.saved + 4 * n), shown = at.load(g.saved + 5 * n);
    const Floats by_hidden = at.load(g.hidden) + at.load(g.output);
    const Floats by_cell = fused(by_hidden * output, squashed_slope(shown), at.load(g.cell));

    at.store(Floats(0.0F), g.hidden);
    at.store(by_cell * forget, g.cell);
    at.store(by_cell * fresh * logistic_slope(input), g.of_hidden);
    at.store(by_cell * before * logistic_slope(forget), g.of_hidden + n);
    at.store(by_cell * input * squashed_slope(fresh), g.of_hidden + 2 * n);
    at.store(by_hidden * shown * logistic_slope(output), g.of_hidden + 3 * n);
  });
}

}  // namespace
const RecurrentTable kRecurrent{gru, lstm, gru_grad, lstm_grad};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kRecurrent
#define SPIRALTORCH_SIMD_GETTER recurrent_table
#include "backend/cpu/simd/getter.inc"
