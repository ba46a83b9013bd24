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

// For keys, `totals` has the sum of the gradients of the rows over the tokens after the first.
template <class Call>
DEVICE void attention_rows_gradient(const Call& c) {
  const float offset = 1 / value_of(c.kappa), factor = c.gain ? c.gain.at(0) : 1;
  double rates = 0, grad_gain = 0;
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const bool is_first = c.totals && place.token == place.first_token;
    const Matrix<float> from = is_first ? c.totals : c.grad_output;
    const i32 row = is_first ? place.group(c.heads) : i;
    const float sign = is_first ? -1 : 1, g_time = from.get(row, 0) * sign;
    const Row<float> g = load<float>(from.last(row, c.width)) * sign,
                     x = load<float>(c.space.row(i));

    const float time = sqrt(offset + dot(x, x)), rate = (c.gain ? -factor : 1) * g_time / time;
    store(c.grad_space.row(i), fused(x, rate, g * factor));
    rates += rate;
    grad_gain += dot(g, x) - g_time * time;
  });
  store_sum(c.sums, kGradLogKappa, rates * offset / -2);
  store_sum(c.sums, kGradWeight, grad_gain);
}

// Attention in float16. A row has the spatial coordinates, then columns for the time, then zeros.
//
// A score's product of two times needs more digits than float16 has. So each time is split into a
// high and a low part (see `split_factor`). The keys are relative to a reference key, which the
// softmax ignores. The values are relative to that key's value, which `centres` holds, so what the
// points have in common does not magnify rounding errors. Their next column has ones. Its sum is
// the weight that dropout has left, by which the centre is added back.
//
// cuDNN's backward pass fails if all scores of a query are below −89. The reference key has the
// score 0, but a mask may hide it from some queries. So with a mask, one more column adds a number
// to each query's scores that makes them all positive.

enum Role : i32 { kQuery, kKey, kValue };
enum Measure : i32 { kMeasuredGain = 3, kMeasuredKappa };  // these follow the roles' squared norms

// Only `compute_dtype=torch.float16` lets rows reach these lengths. They keep the results finite.
constexpr float kLongestRow = 1024, kLongestTime = 32768;
constexpr float kLeastWeight = 1.0F / 16384;  // a smaller weight is subnormal, and counts as 0

// A point, which is moved towards the origin if its row times `factor` would be too long.
struct ShortPoint {
  Row<float> space;
  float square, shrink, time;  // `square` is the squared norm before the move

  template <class T>
  DEVICE ShortPoint(Span<T> from, float factor, float offset) : space(load<float>(from)) {
    square = dot(space, space);
    const bool is_long = square * factor * factor > kLongestRow * kLongestRow;
    shrink = is_long ? kLongestRow * rsqrtf(square) / fabsf(factor) : 1;
    space = space * shrink;
    time = sqrt(offset + square * shrink * shrink);
  }
};

// Returns column j of those that follow the spatial coordinates.
template <class T>
DEVICE float last_column(Role role, float time, bool has_mask, i32 j) {
  if (role == kValue) return j == 0 ? time : j == 1 ? 1 : 0;
  if (j == 3 && has_mask) return role == kQuery ? fabsf(time) : 3 * kLongestRow;
  return split_factor<T>(time, role == kQuery, j);
}

// Returns the bits of the largest squared norm. It writes the rows only if `to` is given.
template <class Call, class From, class To>
DEVICE u32 write_half_rows(const Call& c, Role role, Matrix<From> from, Matrix<To> to, i32 tokens) {
  const float offset = 1 / value_of(c.kappa), factor = role == kQuery ? c.gain.at(0) : 1;
  const i32 width = from.cols / c.heads;
  u32 largest = 0;
  each_row(c.sequences * tokens * c.heads, [&](i32 i) {
    const HeadOfToken place(i, c.heads, tokens);
    const ShortPoint point(from.part(place.token, place.head * width, width), factor, offset);
    largest = max(largest, bits_of(point.square));
    if (!to) return;

    Row<float> x = point.space;
    float time = point.time;
    if (role == kQuery) {
      time = at_least(at_most(-factor * time, kLongestTime), -kLongestTime);
    } else {
      const i32 token = place.first_token + static_cast<i32>(c.reference.at(place.group(c.heads)));
      const ShortPoint centre(from.part(token, place.head * width, width), 1, offset);
      time -= centre.time;
      x = x - centre.space;
      if (role == kValue && place.token == place.first_token) {
        PointInRow{place.group(c.heads), width}.write(c.centres, centre.time, centre.space);
      }
    }
    store(to.part(i, 0, width), x * factor);
    fill(to.part(i, width, to.cols - width),
         [&](i32 j) { return last_column<To>(role, time, static_cast<bool>(c.reference), j); });
  });
  return largest;
}

// `found` receives the largest squared norms of the three operands, the gain and κ.
template <class Call>
DEVICE void half_rows(const Call& c) {
  store_largest(c.found, kQuery, write_half_rows(c, kQuery, c.q, c.queries, c.query_tokens));
  store_largest(c.found, kKey, write_half_rows(c, kKey, c.k, c.keys, c.key_tokens));
  store_largest(c.found, kValue, write_half_rows(c, kValue, c.v, c.values, c.key_tokens));
  c.found.set(once(), kMeasuredGain, c.gain.at(0));
  c.found.set(once(), kMeasuredKappa, value_of(c.kappa));
}

struct ScalarSums {
  double rates = 0, grad_gain = 0;
};

template <class Call, class From, class GradRows>
DEVICE void write_row_gradients(const Call& c, Role role, Matrix<From> from,
                                Matrix<GradRows> grad_rows, Matrix<From> to, i32 tokens,
                                ScalarSums& sums) {
  const float offset = 1 / value_of(c.kappa), factor = role == kQuery ? c.gain.at(0) : 1;
  each_row(c.sequences * tokens * c.heads, [&](i32 i) {
    const HeadOfToken place(i, c.heads, tokens);
    const float unit = i == kIdle ? 0 : 1 / c.scales.at(place.group(c.heads));
    const auto unscaled = [&](float g) { return saturated<GradRows>(g) * unit; };

    // The gradient reaches the time through the columns that hold its high part.
    const float second = role == kValue ? 0 : grad_rows.get(i, c.width + (role == kQuery ? 1 : 2));
    const float g_time = unscaled(grad_rows.get(i, c.width)) + unscaled(second);
    const Row<float> scaled = load<float>(grad_rows.part(i, 0, c.width));
    const Row<float> g = row_of<float>([&](i32 k) { return unscaled(scaled[k]); });
    const ShortPoint point(from.part(place.token, place.head * c.width, c.width), factor, offset);

    const float rate = (role == kQuery ? -factor : 1) * g_time / point.time;
    store(to.row(i), fused(point.space, rate, g * factor) * point.shrink);
    sums.rates += rate;
    if (role == kQuery) sums.grad_gain += dot(g, point.space) - g_time * point.time;
  });
}

template <class Call>
DEVICE void half_rows_gradient(const Call& c) {
  ScalarSums sums;
  write_row_gradients(c, kQuery, c.q, c.grad_queries, c.grad_q, c.query_tokens, sums);
  write_row_gradients(c, kKey, c.k, c.grad_keys, c.grad_k, c.key_tokens, sums);
  write_row_gradients(c, kValue, c.v, c.grad_values, c.grad_v, c.key_tokens, sums);
  store_sum(c.sums, kGradLogKappa, sums.rates / (-2 * value_of(c.kappa)));
  store_sum(c.sums, kGradWeight, sums.grad_gain);
}

// A weighted sum of values, and the factor that scales it onto the hyperboloid of curvature −1. A
// query that sees no key gives the origin.
struct WeightedSum {
  Row<float> space, centre;
  float centre_time, factor, time;  // `time` is that of the scaled sum

  template <class Call>
  DEVICE WeightedSum(const Call& c, i32 i, const HeadOfToken& place) {
    constexpr float kPrecision = 1.0F / 4096;
    const PointInRow of_centre{place.group(c.heads), c.width};
    centre = load<float>(of_centre.space(c.centres));
    centre_time = of_centre.time(c.centres);
    const float weight = c.has_dropout ? c.weighted.get(i, c.width + 1) : 1;
    const float total_time = fma(centre_time, weight, c.weighted.get(i, c.width));
    space = fused(centre, weight, load<float>(c.weighted.part(i, 0, c.width)));
    const float square = dot(space, space);

    // Only rounding can make a sum shorter than its weight times a point.
    const float most = sqrt(static_cast<float>(value_of(c.kappa))) / weight;
    const bool is_empty = c.is_blind.at(i) != 0 || weight < kLeastWeight;
    factor = is_empty ? 0 : at_most(normalizing_factor(total_time, square, kPrecision), most);
    time = sqrt(1 + square * factor * factor);
  }
};

template <class Call>
DEVICE void half_heads(const Call& c) {
  const float unit = 1 / sqrt(value_of(c.kappa));
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const WeightedSum sum(c, i, place);

    // Some of PyTorch's kernels treat a row of NaN scores as masked, so add the NaN back.
    const i32 first_key = i == kIdle ? kIdle : place.sequence * c.key_tokens * c.heads + place.head;
    const float own_unit = unit + 0 * (c.queries.get(i, c.width) + c.keys.get(first_key, c.width));
    const PointInRow point{place.token, c.width, place.head, c.heads};
    point.write(c.points, sum.time * own_unit, sum.space * (sum.factor * own_unit));
  });
}

// Returns the size to which a head's largest gradient is scaled. Up to 8, float16 keeps the digits
// of the small gradients. PyTorch's backward pass then multiplies them by the rows of the values,
// and by those of the keys or the queries. For each key and value, it sums over all queries.
DEVICE float gradient_bound(Matrix<float> found, i32 queries) {
  const float time = sqrt(found.at(kQuery) + 1 / found.at(kMeasuredKappa));
  const float of_q = at_most(fabsf(found.at(kMeasuredGain)) * time, kLongestRow);
  const float of_k = at_most(sqrt(found.at(kKey)), kLongestRow);
  const float of_v = at_most(sqrt(found.at(kValue)), kLongestRow);
  const float growth = of_v * max(of_q * queries / 8, max(of_k, 8.0F));
  return min(8.0F, 16384 / max(growth, static_cast<float>(queries)));
}

// Returns the power of two that brings `largest` to within a factor of 2 of `bound`.
DEVICE float scale_for(float largest, float bound) {
  const i32 exponent =
      static_cast<i32>(bitcast<u32>(bound) >> 23) - static_cast<i32>(bitcast<u32>(largest) >> 23);
  return bitcast<float>(static_cast<u32>(127 + clamp(exponent, -126, 126)) << 23);
}

// Without `grad_weighted`, it finds each head's largest gradient. With it, it writes them scaled,
// and their `scales`.
template <class Call>
DEVICE void half_heads_gradient(const Call& c) {
  const float unit = 1 / sqrt(value_of(c.kappa)), bound = gradient_bound(c.found, c.tokens);
  double grad_log_kappa = 0;
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const PointInRow point{place.token, c.width, place.head, c.heads};
    const float g_time = point.time(c.grad_output), known = c.largest.at(place.group(c.heads));
    const Row<float> g = load<float>(point.space(c.grad_output));
    const WeightedSum sum(c, i, place);

    const float along = dot(sum.space, g) * sum.factor + g_time * sum.time;
    const float grad_time = (g_time - along * sum.time) * (sum.factor * unit);
    const Row<float> grad_space = fused(sum.space, along * sum.factor, g) * (sum.factor * unit);
    const float grad_weight =
        c.has_dropout ? fma(grad_time, sum.centre_time, dot(grad_space, sum.centre)) : 0;
    grad_log_kappa -= along * unit / 2;

    if (c.grad_weighted) {
      const float scale = scale_for(known, bound);
      store(c.grad_weighted.part(i, 0, c.width), grad_space * scale);
      fill(c.grad_weighted.part(i, c.width, c.grad_weighted.cols - c.width), [&](i32 j) {
        return j == 0 ? grad_time * scale : j == 1 ? grad_weight * scale : 0.0F;
      });
      if (place.token == place.first_token) c.scales.set_at(place.group(c.heads), scale);
      return;
    }
    float largest = max(fabsf(grad_time), fabsf(grad_weight));
    each_item([&](i32 k) { largest = max(largest, fabsf(grad_space[k])); });
    largest = team_largest(largest);
    if (i != kIdle && lane() == 0 && largest > known) {
      atomicMax(reinterpret_cast<u32*>(c.largest.data) + place.group(c.heads), bits_of(largest));
    }
  });
  store_sum(c.sums, kGradLogKappa, grad_log_kappa);
}

// Attention of features (see heights.py). A row of `x` has all heads of a token.

constexpr i32 kMean = 3;  // a further role: a weighted mean of the values' rows

// A head's point, or a mean of points. `time` and `length` are in units of the origin's time.
struct HeadPoint {
  Row<float> space;
  float root, square, time, height;  // `root` is √κ
  float length, factor;  // the squared Minkowski length, and what scales it onto the hyperboloid

  template <class Call>
  DEVICE HeadPoint(const Call& c, i32 token, i32 head) {
    const i32 first = head * (c.x.cols / c.heads);
    const bool is_mean = c.role == kMean;
    root = sqrt((c.curvatures.at(head) + static_cast<float>(c.curvature)) / -c.width);
    space = load<float>(c.x.part(token, first, c.width));
    square = dot(space, space);
    height = is_mean ? c.x.get(token, first + c.width)
                     : root * square / (1 + sqrt(1 + root * root * square));
    time = 1 + root * height;
    length = time * time - root * root * square;
    factor = is_mean ? 1 / sqrt(at_least(length, 1.0F)) : 1;
  }
};

// Writes a head's features, and then `column` and zeros if the row is longer.
template <class T>
DEVICE void store_head(Matrix<T> to, i32 i, i32 width, const Row<float>& features, float column) {
  store(to.part(i, 0, width), features);
  fill(to.part(i, width, to.cols - width), [&](i32 j) { return j == 0 ? column : 0.0F; });
}

template <class Call>
DEVICE void heights(const Call& c) {
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const HeadPoint x(c, place.token, place.head);
    const float first = c.role == kKey ? HeadPoint(c, place.first_token, place.head).height : 0;
    const float column = c.role == kQuery ? -x.height : x.height - first;
    store_head(c.result, i, c.width, x.space * x.factor, column);
  });
}

// `shares` receives each row's share of the gradient with respect to its head's curvature.
template <class Call>
DEVICE void heights_gradient(const Call& c) {
  each_row(c.rows, [&](i32 i) {
    const HeadOfToken place(i, c.heads, c.tokens);
    const HeadPoint x(c, place.token, place.head);
    const Row<float> g = load<float>(c.grad_output.part(i, 0, c.width));
    float rate = 0, grad_root = 0;  // the features' gradient has the term rate·√κ·x
    if (c.role == kMean) {
      const float along = dot(g, x.space) * x.factor * x.factor * x.factor * (x.length >= 1);
      rate = along * x.root;
      grad_root = along * (x.root * x.square - x.time * x.height);
    } else {
      rate = c.grad_output.get(i, c.width) / (c.role == kQuery ? -x.time : x.time);
      grad_root = rate * x.square / (1 + x.time);
    }
    store_head(c.grad_x, i, c.width, fused(x.space, rate * x.root, g * x.factor), -rate * x.time);
    c.shares.set_at(i, grad_root / (-2 * x.root * c.width));
  });
}
