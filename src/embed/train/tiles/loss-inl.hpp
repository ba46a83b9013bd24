// The softmax ranking loss of a tile and its derivatives with respect to the pair distances, with
// one node of the tile in each SIMD lane. The include guard is per target, as in Highway's headers.
#if defined(SPIRALTORCH_TILES_LOSS_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_TILES_LOSS_INL
#undef SPIRALTORCH_TILES_LOSS_INL
#else
#define SPIRALTORCH_TILES_LOSS_INL
#endif

#include <algorithm>
#include <cstdint>

#include "embed/train/tiles/kernels.hpp"
#include "embed/train/tiles/pairs-inl.hpp"
#include "hwy/contrib/math/math-inl.h"
#include "hwy/highway.h"
#include "runtime/calls/embed.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::tiles::HWY_NAMESPACE {

// Computes the loss's derivatives from the pair distances, for one SIMD vector of a tile's nodes.
template <class T>
class Loss {
  using D = hn::CappedTag<T, kTile>;
  using V = hn::Vec<D>;
  using Ints = hn::RebindToSigned<D>;
  using Int = hn::TFromD<Ints>;

 public:
  HWY_INLINE Loss(const Pairs<T>& pairs, const Objective& objective, std::int64_t lane)
      : p_(pairs),
        objective_(objective),
        relative_count_(std::ssize(pairs.tile.relatives)),
        lane_(lane) {}

  // Computes the derivatives, and returns the loss summed over the pairs.
  HWY_INLINE double derive() {
    weigh_layers();
    if (objective_.scale != 1 || objective_.euclidean) rescale();
    const V negatives = sum_negatives();
    // A node's gradient sums over its ancestors, so divide it by the square root of their number.
    const V part = hn::Sqrt(hn::Div(all(kUsualLinks), hn::Max(links_, all(1))));
    V losses = all(0), down = all(0);
    for (std::int64_t k = 0; k < relative_count_; ++k) {
      put(all(0), p_.slopes, k);
      losses = hn::Add(losses, derive_positive(k, relative(k).linked, negatives, part, down));
    }
    if (objective_.parent > 0) down = hn::Add(down, weigh_parents(negatives));
    accumulate_pulls(down);
    return static_cast<double>(hn::GetLane(hn::SumOfLanes(D(), losses)));
  }

 private:
  static HWY_INLINE V all(double x) { return hn::Set(D(), static_cast<T>(x)); }
  HWY_INLINE V get(const T* table, std::int64_t row) const {
    return hn::Load(D(), table + row * kTile + lane_);
  }
  HWY_INLINE void put(V x, T* table, std::int64_t row) const {
    hn::Store(x, D(), table + row * kTile + lane_);
  }
  [[nodiscard]] HWY_INLINE const Relative& relative(std::int64_t k) const {
    return p_.tile.relatives.data()[k];
  }
  [[nodiscard]] HWY_INLINE hn::Mask<D> lanes_of(unsigned bits) const {
    alignas(64) static constexpr Int kBits[kTile] = {
        1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 4096, 8192, 16384, 32768};
    return hn::RebindMask(
        D(), hn::TestBit(hn::Set(Ints(), static_cast<Int>(bits)), hn::Load(Ints(), kBits + lane_)));
  }
  // The mask of the tile's nodes that are among `count` positions from `position` on.
  [[nodiscard]] HWY_INLINE unsigned bits_of(std::int64_t position, std::int64_t count) const {
    const std::int64_t from = position - p_.tile.first;
    return (1U << std::clamp<std::int64_t>(from + count, 0, kTile)) -
           (1U << std::clamp<std::int64_t>(from, 0, kTile));
  }
  // The lanes for which candidate k is not a negative.
  [[nodiscard]] HWY_INLINE hn::Mask<D> related_lanes(std::int64_t k) const {
    return lanes_of(relative(k).linked | bits_of(relative(k).position, 1));
  }

  // Computes a negative's weight in each layer (an ancestor's subtree minus the next lower
  // ancestor's): a uniform part, plus an equal share of the local negatives for each layer.
  HWY_INLINE void weigh_layers() {
    auto inner = hn::Zero(Ints());  // the size of the previous layer's subtree
    V layers = all(0);
    for (std::int64_t k = relative_count_ - 1; k >= -1; --k) {
      const auto whole =
          hn::Set(Ints(), static_cast<Int>(k < 0 ? p_.points.count : relative(k).size));
      V size = hn::ConvertTo(D(), hn::Sub(whole, inner));
      if (k >= 0) {
        const auto below = lanes_of(bits_of(relative(k).position, relative(k).size));
        size = hn::IfThenElse(below, hn::Sub(size, hn::IfThenElseZero(related_lanes(k), all(1))),
                              all(-1));
        inner = hn::IfThenElse(hn::RebindMask(Ints(), below), whole, inner);
        links_ = hn::Add(links_, hn::IfThenElseZero(lanes_of(relative(k).linked), all(1)));
      }
      layers = hn::Add(layers, hn::IfThenElseZero(hn::Gt(size, all(0)), all(1)));
      put(size, p_.counts, k + 1);
    }
    const V negatives = hn::Sub(all(static_cast<double>(p_.points.count - 1)), links_);
    const V each =
        hn::Div(all(objective_.negatives - objective_.local), hn::Max(negatives, all(1)));
    const V local = hn::Div(all(objective_.local), hn::Max(layers, all(1)));
    for (std::int64_t k = -1; k < relative_count_; ++k) {
      const V size = get(p_.counts, k + 1);
      const V own = hn::Add(each, hn::Div(local, hn::Max(size, all(1))));
      const V outer = get(p_.counts, k < 0 ? 0 : relative(k).above);
      put(hn::IfThenElse(hn::Lt(size, all(0)), outer, own), p_.counts, k + 1);
    }
  }

  // Rescales the terms e^{−scale·d} relative to that of the nearest negative, so that they do not
  // all underflow. Derivatives are unchanged. Exponents are clamped to ±60.
  HWY_INLINE void rescale() const {
    V most = all(-1e12);
    for (std::int64_t c = 0; c < p_.tile.count; ++c) {
      const V log = objective_.euclidean ? get(p_.decays, c) : hn::Log(D(), get(p_.decays, c));
      put(log, p_.decays, c);
      most = hn::Max(most, c < relative_count_ ? hn::IfThenElse(related_lanes(c), most, log) : log);
    }
    for (std::int64_t c = 0; c < p_.tile.count; ++c) {
      const V x = hn::Mul(all(objective_.scale), hn::Sub(get(p_.decays, c), most));
      put(hn::Exp(D(), hn::Clamp(x, all(-60), all(60))), p_.decays, c);
    }
  }

  // Returns the number of negatives that a candidate represents.
  [[nodiscard]] HWY_INLINE V weight(std::int64_t c) const {
    const float* emphasis = objective_.emphasis.data();
    const float drawn = p_.tile.weights[c];
    return hn::Set(D(), emphasis == nullptr ? drawn : drawn * emphasis[p_.tile.positions[c]]);
  }

  // Returns the softmax denominator over the negatives, and stores its terms in `pulls`.
  [[nodiscard]] HWY_INLINE V sum_negatives() const {
    V sum = all(0);
    for (std::int64_t k = 0; k < relative_count_; ++k) {
      const V counts = hn::Mul(weight(k), get(p_.counts, k + 1));
      const V term = hn::IfThenZeroElse(related_lanes(k), hn::Mul(counts, get(p_.decays, k)));
      put(term, p_.pulls, k);
      sum = hn::Add(sum, term);
    }
    for (std::int64_t c = relative_count_; c < p_.padded; ++c) {
      const V counts = hn::Mul(weight(c), get(p_.counts, p_.tile.layers[c]));
      const V term = hn::Mul(counts, get(p_.decays, c));
      put(term, p_.pulls, c);
      sum = hn::Add(sum, term);
    }
    return sum;
  }

  // Returns loss^(power−1), the derivative of loss^power / power.
  [[nodiscard]] HWY_INLINE V loss_weight(V loss) const {
    if (objective_.power == 1) return all(1);
    if (objective_.power == 2.5) return hn::Mul(loss, hn::Sqrt(loss));
    return hn::Exp(D(), hn::Mul(all(objective_.power - 1), hn::Log(D(), loss)));
  }

  // Computes the derivative with respect to relative k's distance, for the nodes that have it as a
  // positive. Subtracts the derivative with respect to the competitors' sum from `down`. Returns
  // the loss of these pairs.
  HWY_INLINE V derive_positive(std::int64_t k, unsigned bits, V competitors, V part,
                               V& down) const {
    const auto counts = hn::And(lanes_of(bits), hn::Gt(competitors, all(0)));
    if (bits == 0 || hn::AllFalse(D(), counts)) return all(0);
    const V decay = get(p_.decays, k);
    const V odds = hn::Clamp(hn::Div(competitors, decay), all(1e-12), all(1e30));
    const V loss = hn::Log1p(D(), odds);
    const V share = hn::IfThenElseZero(
        counts, hn::Div(hn::Mul(loss_weight(loss), part), hn::Add(decay, competitors)));
    down = hn::Sub(down, share);
    put(hn::MulAdd(share, competitors, get(p_.slopes, k)), p_.slopes, k);
    return hn::IfThenElseZero(counts, loss);
  }

  // Handles the loss term for direct parents: only parents are positives, and the other ancestors
  // compete with them.
  [[nodiscard]] HWY_INLINE V weigh_parents(V competitors) const {
    for (std::int64_t k = 0; k < relative_count_; ++k)
      competitors = hn::Add(competitors, competitor_weight(k));
    V down = all(0);
    for (std::int64_t k = 0; k < relative_count_; ++k) {
      derive_positive(k, relative(k).direct, competitors, all(objective_.parent), down);
    }
    for (std::int64_t k = 0; k < relative_count_; ++k) {
      put(hn::MulAdd(competitor_weight(k), down, get(p_.slopes, k)), p_.slopes, k);
    }
    return down;
  }
  [[nodiscard]] HWY_INLINE V competitor_weight(std::int64_t k) const {
    return hn::IfThenElseZero(lanes_of(relative(k).linked ^ relative(k).direct),
                              hn::Mul(all(kParentRival), get(p_.decays, k)));
  }

  // Converts the derivatives with respect to distances into `pulls` and `totals`.
  HWY_INLINE void accumulate_pulls(V down) const {
    V pulls = all(0), turns = all(0);
    for (std::int64_t c = 0; c < p_.padded; ++c) {
      V slope = hn::Mul(down, get(p_.pulls, c));
      if (c < relative_count_) slope = hn::Add(slope, get(p_.slopes, c));
      const V pull = hn::Mul(slope, get(p_.inverses, c));
      pulls = hn::Add(pulls, pull);
      turns = hn::Add(turns, hn::Mul(pull, get(p_.squares, c)));
      put(pull, p_.pulls, c);
    }
    put(hn::Add(pulls, hn::Div(turns, get(p_.own, p_.points.dim))), p_.totals, 0);
  }

  const Pairs<T> p_;  // a copy, so that vector stores cannot alias it
  const Objective objective_;
  const std::int64_t relative_count_, lane_;
  V links_ = all(0);
};

}  // namespace spiraltorch::tiles::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
