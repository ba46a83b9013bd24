// One batch of an epoch. A workgroup computes the SGD step of one node u against its candidates x
// (ancestors and negatives), reading all rows as they were before the batch. The updates and their
// curvature (stiffness) are accumulated for each row; pool_apply.cuh applies them.
constexpr i32 kKept = 256;  // candidates held in shared memory
constexpr u32 kTeams = 8;   // teams that compute partial sums
constexpr Real kLongest = 2, kLongestOwn = 1, kStiffest = 10;

struct Candidate {
  i32 place;
  Real square, alpha;  // |x − u|², 1 − |x|²
  Real weight;  // number of negatives it represents; 0 for ancestors and excluded nodes
};
// A candidate x moves by on_row·x + on_diff·(x − u), where u is the workgroup's node. The term
// on_own·(x − u) is added to the direction of u's own step.
struct Pull {
  i32 place;
  Real on_row, on_diff, on_own, firm;
};
struct Shared {
  Candidate kept[kKept];
  Pull pulls[kKept];
  Real own[DIM + 1], way[DIM], parts[WG], reduced[8][WG + kTeams];
};

// A sum over the workgroup in a fixed order, returned to every thread. `of` is its scratch memory.
DEVICE Real total(Real* of, Real mine) {
  of[threadIdx.x] = mine;
  __syncthreads();
  if (threadIdx.x < kTeams) {
    Real sum = 0;
    for (u32 i = threadIdx.x; i < WG; i += kTeams) sum += of[i];
    of[WG + threadIdx.x] = sum;
  }
  __syncthreads();
  Real sum = 0;
  for (u32 i = 0; i < kTeams; ++i) sum += of[WG + i];
  return sum;
}

DEVICE Real largest(Real* of, Real mine) {
  of[threadIdx.x] = mine;
  __syncthreads();
  Real most = of[0];
  for (u32 i = 1; i < WG; ++i) most = max(most, of[i]);
  return most;
}

class Step {
 public:
  DEVICE Step(const Batch& batch, const Item& item, const Draws& draws, Shared& shared)
      : batch_(batch),
        item_(item),
        draws_(draws),
        shared_(shared),
        positives_(item.positive_count),
        count_(item.positive_count + draws.count) {}

  DEVICE void run() {
    for (i32 j = threadIdx.x; j <= DIM; j += WG) shared_.own[j] = batch_.row(item_.place)[j];
    for (i32 j = threadIdx.x; j < DIM; j += WG) shared_.way[j] = 0;
    __syncthreads();
    beta_ = shared_.own[DIM];
    for (i32 i = threadIdx.x; i < min(count_, kKept); i += WG) shared_.kept[i] = measured(i);
    if (!weigh()) return;
    for (i32 first = 0; first < count_; first += kKept) {
      const i32 here = min(kKept, count_ - first);
      for (i32 i = threadIdx.x; i < here; i += WG) {
        const Candidate c = candidate(first + i);
        const bool counts = first + i < positives_ || c.weight > 0;
        shared_.pulls[i] = counts ? pull_of(c, first + i) : Pull{-1, 0, 0, 0, 0};
      }
      __syncthreads();
      move_rows(here);
    }
    move_own(total(shared_.reduced[3], turn_));
  }

 private:
  DEVICE Candidate measured(i32 i) const {
    Candidate out{0, 1, 1, 0};
    if (i < positives_) {
      out.place = item_.positives[i];
    } else {
      out.place = draws_.draw(i - positives_, out.weight);
      if (draws_.some_linked && item_.is_linked(out.place)) out.weight = 0;
    }
    const vec4<Real>* row = reinterpret_cast<const vec4<Real>*>(batch_.row(out.place));
    const auto take = [&](i32 j, Real x) {
      if (j == DIM) out.alpha = x;
      if (j >= DIM) return;
      const Real d = x - shared_.own[j];
      out.square = fma(d, d, out.square);
    };
    out.square = 0;
#pragma unroll 4
    for (i32 k = 0; k < kStride / 4; ++k) {
      const vec4<Real> four = row[k];
      take(4 * k, four.x);
      take(4 * k + 1, four.y);
      take(4 * k + 2, four.z);
      take(4 * k + 3, four.w);
    }
    return out;
  }
  DEVICE Candidate candidate(i32 i) const { return i < kKept ? shared_.kept[i] : measured(i); }

  // Sets t = sinh²(d/2) for the distance d, and returns √(t(1+t)), which gives e^{−d}.
  DEVICE Real root_of(const Candidate& c, Real& t) const {
    t = max(c.square * inverse(c.alpha * beta_), kTiny);
    return root(fma(t, t, t));
  }
  // Returns e^{−scale·d}. If the scale is not 1, the result is divided by that of the nearest
  // negative, to avoid underflow for a point far from everything. The exponent is clamped to [−80,
  // 70].
  DEVICE Real decay_of(const Candidate& c) const {
#if SHIFTED
    return exp(max(min(exponent(c) - most_, Real(70)), Real(-80)));
#else
    Real t;
    const Real q = root_of(c, t);
    return inverse(fma(Real(2), t + q, Real(1)));
#endif
  }
  DEVICE Real exponent(const Candidate& c) const {
#if EUCLIDEAN
    return -batch_.scale * c.square;
#else
    Real t;
    const Real q = root_of(c, t);
    return -batch_.scale * log1p(2 * (t + q));
#endif
  }

  // Returns loss^(power−1), multiplied by `part` and the distance scale.
  DEVICE Real steepness(Real loss, Real part) const {
    part *= batch_.scale;
    return batch_.power == 1 ? part : part * pow(max(loss, Real(1e-30F)), batch_.power - 1);
  }
  // Scales a node's own step, which sums over its ancestors and would otherwise grow with their
  // number.
  DEVICE Real own_part() const { return sqrt(Real(9) / static_cast<Real>(item_.branch.links)); }

  // Returns the derivative of a loss term with respect to its positive's distance, and adds the
  // second derivative to `firm`. `rivals` is the sum of the competing candidates' decays.
  DEVICE Real pull_up(Real decay, Real rivals, Real part, Real& firm) const {
    const Real loss = log1p(rivals / decay), side = rivals / (decay + rivals);
    const Real bend = (batch_.power - 1) * side / max(loss, Real(1e-30F)) + (1 - side);
    const Real g = steepness(loss, part) * side;
    firm += batch_.scale * g * bend;
    return g;
  }

#if PARENTS
  DEVICE bool is_parent(i32 positive) const {
    return batch_.direct[item_.positives - batch_.links + positive] != 0;
  }
  // The parent loss: only a node's parents are positives, and its other ancestors count as
  // negatives.
  DEVICE void weigh_parents() {
    Real near = 0, shares = 0;
    for (i32 i = threadIdx.x; i < positives_; i += WG) {
      if (!is_parent(i)) near = fma(batch_.rival, decay_of(candidate(i)), near);
    }
    rivals_ = sum_ + total(shared_.reduced[6], near);
    for (i32 i = threadIdx.x; i < positives_; i += WG) {
      if (!is_parent(i)) continue;
      const Real decay = decay_of(candidate(i));
      shares += steepness(log1p(rivals_ / decay), batch_.parent) / (decay + rivals_);
    }
    rivals_down_ = -total(shared_.reduced[7], shares);
  }
#endif

  // Computes the loss and `sum_`, the negatives' total e^{−d}; false if no negative is valid.
  DEVICE bool weigh() {
#if SHIFTED
    Real most = -1e30F;
    for (i32 i = threadIdx.x; i < count_; i += WG) {
      const Candidate c = candidate(i);
      if (c.weight > 0) most = max(most, exponent(c));
    }
    most_ = largest(shared_.reduced[5], most);
#endif
    Real near = 0, drawn = 0;
    for (i32 i = threadIdx.x; i < count_; i += WG) {
      const Candidate c = candidate(i);
      drawn += c.weight;
      if (c.weight > 0) near = fma(c.weight, decay_of(c), near);
    }
#if WEIGHTED
    each_ = batch_.negatives / max(total(shared_.reduced[4], drawn), Real(1));
#endif
    sum_ = each_ * total(shared_.reduced[0], near);
    if (!(sum_ > 0)) return false;
    Real shares = 0, losses = 0;
    for (i32 i = threadIdx.x; i < positives_; i += WG) {
      const Real decay = decay_of(candidate(i)), loss = log1p(sum_ / decay);
      losses += loss;
      shares += steepness(loss, own_part()) / (decay + sum_);
    }
    down_ = -total(shared_.reduced[1], shares);
    const Real loss = total(shared_.reduced[2], losses);
    if (threadIdx.x == 0) add(batch_.sum(batch_.nodes), static_cast<Sum>(loss * kLossUnit));
#if PARENTS
    weigh_parents();
#endif
    return true;
  }

  // Computes candidate i's step, a Möbius translation by tanh(h/2) towards the node u. The step
  // length h is the learning rate times the loss's derivative, clipped to kLongest.
  DEVICE Pull pull_of(const Candidate& c, i32 i) {
    Pull out{c.place, 0, 0, 0, 0};
    const bool is_positive = i < positives_;
    const Real decay = decay_of(c), rate = batch_.rate;
    Real g = each_ * c.weight * decay * (down_ + rivals_down_), firm = 0;
    if (is_positive) g = pull_up(decay, sum_, own_part(), firm);
#if PARENTS
    if (is_positive && is_parent(i)) {
      g += pull_up(decay, rivals_, batch_.parent, firm);
    } else if (is_positive) {
      g += batch_.rival * decay * rivals_down_;
    }
#endif
#if EUCLIDEAN
    const Real cap = min(Real(0.25), kLongest / max(sqrt(c.square), Real(1)));
    out.on_diff = -max(min(2 * rate * g, cap), -cap);
    out.on_own = 2 * g;
    firm = 2 * max(firm, abs(g));
#else
    Real t;
    const Real q = root_of(c, t), ib = inverse(beta_ * q), ia = inverse(c.alpha);
    const Real th = short_tanh(max(min(g * rate / 2, kLongest / 2), -kLongest / 2));
    const Real k = th * ib, tt = th * th, gap = 1 - abs(th);
    const Real twice = k * (2 * c.square * ia - c.square + beta_ - c.alpha);
    const Real r = inverse(max(fma(1 - c.alpha, tt, Real(1)) - twice, gap * gap));
    out.on_row = (tt * c.alpha - k * c.square) * r;
    out.on_diff = -k * c.alpha * r;
    out.on_own = g * ib * ia;
    turn_ = fma(out.on_own, c.square, turn_);
    // |g|·coth d: the curvature of the loss across the direction of the step.
    firm = max(firm, min(abs(g) * fma(Real(2), t, Real(1)) * inverse(2 * q), kStiffest));
#endif
    out.firm = min(rate * firm * (is_positive ? batch_.firm_pull : batch_.firm_push), Real(8));
    return out;
  }

  // Accumulates the candidates' updates, with adjacent threads on adjacent columns.
  DEVICE void move_rows(i32 here) {
    constexpr i32 kAcross = DIM + 1 < WG ? DIM + 1 : WG, kAtOnce = WG / kAcross;
    const i32 thread = static_cast<i32>(threadIdx.x), team = thread / kAcross;
    const i32 lane = thread % kAcross;
    for (i32 from = 0; from <= DIM; from += kAcross) {
      const i32 j = from + lane;
      Real pulled = 0;
      for (i32 i = team; i < here && team < kAtOnce && j <= DIM; i += kAtOnce) {
        const Pull p = shared_.pulls[i];
        if (p.place < 0) continue;
        Sum by = static_cast<Sum>(p.firm * kFirmUnit);
        if (j < DIM) {
          const Real x = batch_.row(p.place)[j], d = x - shared_.own[j];
          pulled = fma(p.on_own, d, pulled);
          by = static_cast<Sum>(fma(p.on_row, x, p.on_diff * d) * batch_.fine);
        }
        add(batch_.sum(p.place) + j, by);
      }
      shared_.parts[thread] = pulled;
      __syncthreads();
      if (team == 0 && j < DIM) {
        for (i32 i = 0; i < kAtOnce; ++i) shared_.way[j] += shared_.parts[i * kAcross + lane];
      }
      __syncthreads();
    }
  }

  // Accumulates the node's own update. It uses double, because the squares can overflow float32
  // when the curvature is near 0.
  DEVICE void move_own(Real turn) const {
    const auto direction = [&](i32 j) {
      const double way = shared_.way[j];
      return EUCLIDEAN ? way : static_cast<double>(beta_) * way - turn * shared_.own[j];
    };
    if (threadIdx.x >= DIM) return;
    double squares = 0.0, dot = 0.0;
    for (i32 j = 0; j < DIM; ++j) {
      const double d = direction(j);
      squares += d * d;
      dot += d * shared_.own[j];
    }
    if (!(squares > 0)) return;
    const double length = sqrt(squares);
    const double step = min(batch_.rate * length, static_cast<double>(kLongestOwn));
    double on_own = 0.0, on_way = step / length;
#if !EUCLIDEAN
    const double th = short_tanh(static_cast<Real>(step / 2)), f = th / length, gap = 1.0 - beta_;
    const double r = beta_ / (1 + 2 * f * dot + gap * th * th);
    on_own = r * th * th;
    on_way = r * f;
#endif
    for (i32 j = threadIdx.x; j < DIM; j += WG) {
      const double by = on_own * shared_.own[j] + on_way * direction(j);
      add(batch_.sum(item_.place) + j, static_cast<Sum>(by * batch_.fine));
    }
  }

  const Batch& batch_;
  const Item& item_;
  const Draws& draws_;
  Shared& shared_;
  i32 positives_, count_;  // count_: all candidates, positives first
  Real beta_ = 1;          // 1 − |u|²
  Real each_ = 1;          // common factor of the negatives' weights
  Real most_ = 0, sum_ = 0, down_ = 0, turn_ = 0;
  Real rivals_ = 0, rivals_down_ = 0;  // sum_ and down_ for the parent loss
};

extern "C" __global__ void __launch_bounds__(WG)
    spiraltorch_kernel(const GRID_CONSTANT Arguments arguments) {
  __shared__ Layers layers;
  __shared__ Shared shared;
  const Batch batch(arguments);
  const u32 number = batch.first + workgroup();
  if (number >= min(batch.items, batch.first + batch.size)) return;
  const Item item(batch, number);
  if (item.branch.links == 0) return;
  Draws draws;
  if (draws.prepare(batch, item, layers)) Step(batch, item, draws, shared).run();
}
