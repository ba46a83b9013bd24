// The operands and the results of attention. Their rows are ordered by sequence, token and head.

// The place of a head's row in a matrix that has a row for each token.
struct HeadOfToken {
  i32 token, head, sequence, first_token;

  DEVICE HeadOfToken(i32 i, i32 heads, i32 tokens)
      : token(i == kIdle ? kIdle : i / heads),
        head(i == kIdle ? 0 : i % heads),
        sequence(i == kIdle ? kIdle : token / tokens),
        first_token(i == kIdle ? kIdle : sequence * tokens) {}

  // The index among all heads of all sequences.
  DEVICE i32 group(i32 heads) const { return token == kIdle ? kIdle : sequence * heads + head; }
};

// Attention in float32. `gain` is given for queries. For keys, the first token's point is
// subtracted.

template <class Call>
DEVICE void attention_rows(const Call& c) {
  const float offset = 1 / value_of(c.kappa), factor = c.gain ? c.gain.at(0) : 1;
  each_row(c.rows, [&](i32 i) {
    Row<float> x = load<float>(c.space.row(i));
    float time = sqrt(offset + dot(x, x));
    if (c.subtracts_first) {
      const HeadOfToken place(i, c.heads, c.tokens);
      const i32 first = i == kIdle ? kIdle : place.first_token * c.heads + place.head;
      const Row<float> of_first = load<float>(c.space.row(first));
      time -= sqrt(offset + dot(of_first, of_first));
      x = x - of_first;
    }
    PointInRow{i, c.width}.write(c.result, c.gain ? -factor * time : time, x * factor);
  });
}

// For keys, `totals` has the sum of the arriving gradients over the tokens after the first.
template <class Call>
DEVICE void attention_rows_gradient(const Call& c) {
  const float offset = 1 / value_of(c.kappa), factor = c.gain ? c.gain.at(0) : 1;
  double rates = 0, by_gain = 0;
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const bool is_first = c.totals && place.token == place.first_token;
    const Matrix<float> from = is_first ? c.totals : c.arriving;
    const i32 row = is_first ? place.group(c.heads) : i;
    const float sign = is_first ? -1 : 1, g_time = from.get(row, 0) * sign;
    const Row<float> g = load<float>(from.last(row, c.width)) * sign,
                     x = load<float>(c.space.row(i));

    const float time = sqrt(offset + dot(x, x)), rate = (c.gain ? -factor : 1) * g_time / time;
    store(c.by_space.row(i), fused(x, rate, g * factor));
    rates += rate;
    by_gain += dot(g, x) - g_time * time;
  });
  store_sum(c.sums, kByLogKappa, rates * offset / -2);
  store_sum(c.sums, kByWeight, by_gain);
}

// Attention in float16. A row has the spatial coordinates, then columns for the time, then zeros.
//
// A score's product of two times needs more digits than float16 has. So each time is split into a
// high and a low part (see `split_factor`). The keys are relative to the first key, which the
// softmax ignores. Without dropout the weights add up to 1, so the values can be relative to the
// first value, which `centres` holds. What the points have in common then does not magnify rounding
// errors.

enum Role : i32 { kQuery, kKey, kValue };

// Returns the bits of the largest squared norm. It writes the rows only if `to` is given.
template <class Call, class From, class To>
DEVICE u32 write_half_rows(const Call& c, Role role, Matrix<From> from, Matrix<To> to, i32 tokens) {
  const float offset = 1 / value_of(c.kappa), factor = role == kQuery ? c.gain.at(0) : 1;
  const bool is_relative = role == kKey || (role == kValue && c.centres);
  const i32 width = from.cols / c.heads;
  u32 largest = 0;
  each_row(c.sequences * tokens * c.heads, [&](i32 i) {
    const HeadOfToken place(i, c.heads, tokens);
    Row<float> x = load<float>(from.part(place.token, place.head * width, width));
    const float square = dot(x, x);
    largest = max(largest, bits_of(square));
    if (!to) return;

    float time = sqrt(offset + square) * (role == kQuery ? -factor : 1);
    if (is_relative) {
      const Row<float> first = load<float>(from.part(place.first_token, place.head * width, width));
      const float centre = sqrt(offset + dot(first, first));
      time -= centre;
      x = x - first;
      if (role == kValue && place.token == place.first_token) {
        PointInRow{place.group(c.heads), width}.write(c.centres, centre, first);
      }
    }
    store(to.part(i, 0, width), x * factor);
    fill(to.part(i, width, to.cols - width), [&](i32 j) {
      return role == kValue ? (j == 0 ? time : 0) : split_factor<To>(time, role == kQuery, j);
    });
  });
  return largest;
}

// `found` receives the largest squared norms of the three operands, the gain and κ.
template <class Call>
DEVICE void half_rows(const Call& c) {
  store_largest(c.found, kQuery, write_half_rows(c, kQuery, c.q, c.queries, c.query_tokens));
  store_largest(c.found, kKey, write_half_rows(c, kKey, c.k, c.keys, c.key_tokens));
  store_largest(c.found, kValue, write_half_rows(c, kValue, c.v, c.values, c.key_tokens));
  c.found.set(once(), 3, c.gain.at(0));
  c.found.set(once(), 4, value_of(c.kappa));
}

// Returns the power of two that brings a head's largest gradient into [8, 16). Float16 then keeps
// the digits of small gradients, and the products of large ones stay finite.
DEVICE float scale_for(float largest) {
  const i32 exponent = static_cast<i32>(bitcast<u32>(largest) >> 23) - 127;
  return bitcast<float>(static_cast<u32>(127 + clamp(3 - exponent, -126, 126)) << 23);
}

struct ScalarSums {
  double rates = 0, by_gain = 0;
};

template <class Call, class From, class Arriving>
DEVICE void write_row_gradients(const Call& c, Role role, Matrix<From> from,
                                Matrix<Arriving> arriving, Matrix<From> to, i32 tokens,
                                ScalarSums& sums) {
  const float offset = 1 / value_of(c.kappa), factor = role == kQuery ? c.gain.at(0) : 1;
  each_row(c.sequences * tokens * c.heads, [&](i32 i) {
    const HeadOfToken place(i, c.heads, tokens);
    const float unit = 1 / scale_for(c.largest.at(place.group(c.heads)));

    // The gradient reaches the time through the columns that hold its high part.
    const float second = role == kValue ? 0 : arriving.get(i, c.width + (role == kQuery ? 1 : 2));
    const float g_time = (arriving.get(i, c.width) + second) * unit;
    const Row<float> g = load<float>(arriving.part(i, 0, c.width)) * unit;
    const Row<float> x = load<float>(from.part(place.token, place.head * c.width, c.width));

    const float time = sqrt(offset + dot(x, x));
    const float rate = (role == kQuery ? -factor : 1) * g_time / time;
    store(to.part(place.token, place.head * c.width, c.width), fused(x, rate, g * factor));
    sums.rates += rate;
    if (role == kQuery) sums.by_gain += dot(g, x) - g_time * time;
  });
}

template <class Call>
DEVICE void half_rows_gradient(const Call& c) {
  ScalarSums sums;
  write_row_gradients(c, kQuery, c.q, c.queries, c.by_q, c.query_tokens, sums);
  write_row_gradients(c, kKey, c.k, c.keys, c.by_k, c.key_tokens, sums);
  write_row_gradients(c, kValue, c.v, c.values, c.by_v, c.key_tokens, sums);
  store_sum(c.sums, kByLogKappa, sums.rates / (-2 * value_of(c.kappa)));
  store_sum(c.sums, kByWeight, sums.by_gain);
}

// A weighted sum of values, and the factor that scales it onto the hyperboloid of curvature −1. A
// query that sees no key gives the origin.
struct WeightedSum {
  Row<float> space;
  float factor, time;  // `time` is that of the scaled sum

  template <class Call>
  DEVICE WeightedSum(const Call& c, i32 i, const HeadOfToken& place) {
    constexpr float kPrecision = 1.0F / 4096;
    const PointInRow centre{place.group(c.heads), c.width};
    const float total_time = c.weighted.get(i, c.width) + centre.time(c.centres);
    space = load<float>(centre.space(c.centres)) + load<float>(c.weighted.part(i, 0, c.width));
    const float square = dot(space, space);
    factor = c.is_blind.at(i) != 0 ? 0 : normalizing_factor(total_time, square, kPrecision);

    // If the weights add up to 1, only rounding can make the sum shorter than a point.
    if (c.centres) factor = at_most(factor, sqrt(static_cast<float>(value_of(c.kappa))));
    time = sqrt(1 + square * factor * factor);
  }
};

template <class Call>
DEVICE void half_heads(const Call& c) {
  const float unit = 1 / sqrt(value_of(c.kappa));
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const WeightedSum sum(c, i, place);
    const PointInRow point{place.token, c.width, place.head, c.heads};
    point.write(c.points, sum.time * unit, sum.space * (sum.factor * unit));
  });
}

// Without `by_weighted`, it finds each head's largest gradient. With it, it writes them scaled.
template <class Call>
DEVICE void half_heads_gradient(const Call& c) {
  const float unit = 1 / sqrt(value_of(c.kappa));
  double by_log_kappa = 0;
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const PointInRow point{place.token, c.width, place.head, c.heads};
    const float g_time = point.time(c.arriving), known = c.largest.at(place.group(c.heads));
    const Row<float> g = load<float>(point.space(c.arriving));
    const WeightedSum sum(c, i, place);

    const float along = dot(sum.space, g) * sum.factor + g_time * sum.time;
    const float by_time = (g_time - along * sum.time) * (sum.factor * unit);
    const Row<float> by_space = fused(sum.space, along * sum.factor, g) * (sum.factor * unit);
    by_log_kappa -= along * unit / 2;

    if (c.by_weighted) {
      const float scale = scale_for(known);
      store(c.by_weighted.part(i, 0, c.width), by_space * scale);
      fill(c.by_weighted.part(i, c.width, c.by_weighted.cols - c.width),
           [&](i32 j) { return j == 0 ? by_time * scale : 0.0F; });
      return;
    }
    float largest = fabsf(by_time);
    each_item([&](i32 k) { largest = max(largest, fabsf(by_space[k])); });
    largest = team_largest(largest);
    if (i != kIdle && lane() == 0 && largest > known) {
      atomicMax(reinterpret_cast<u32*>(c.largest.data) + place.group(c.heads), bits_of(largest));
    }
  });
  store_sum(c.sums, kByLogKappa, by_log_kappa);
}
