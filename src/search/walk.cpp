#include "search/walk.hpp"

#include <cstring>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "search/tree.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "search/walk.cpp"
#include "hwy/foreach_target.h"
// Highway's header must be included after foreach_target, which sets its target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using search::kGroup;
using search::Walk;

using Floats = hn::CappedTag<float, kGroup>;
using Vector = hn::Vec<Floats>;
constexpr std::int64_t kWidth = hn::MaxLanes(Floats());
constexpr std::int64_t kParts = kGroup / kWidth;

// Pushes a child onto the min-heap. Bounds are non-negative, so comparing their bit patterns
// compares their values.
HWY_INLINE void push(Walk& w, float bound, std::int32_t child) {
  std::uint32_t bits = 0;
  std::memcpy(&bits, &bound, sizeof bits);
  const std::uint64_t item = std::uint64_t{bits} << 32 | static_cast<std::uint32_t>(child);
  std::uint64_t* heap = w.waiting;
  std::int64_t at = w.waiting_count++;
  while (at > 0 && heap[(at - 1) / 2] > item) {
    heap[at] = heap[(at - 1) / 2];
    at = (at - 1) / 2;
  }
  heap[at] = item;
}

HWY_INLINE void pop(Walk& w) {
  std::uint64_t* heap = w.waiting;
  const std::int64_t count = --w.waiting_count;
  const std::uint64_t item = heap[count];
  std::int64_t at = 0, child = 1;
  for (; child + 1 < count; child = 2 * at + 1) {
    child += heap[child + 1] < heap[child] ? 1 : 0;
    if (heap[child] >= item) break;
    heap[at] = heap[child];
    at = child;
  }
  if (child + 1 == count && heap[child] < item) {
    heap[at] = heap[child];
    at = child;
  }
  heap[at] = item;
}

// The distance keys of a group of points or boxes, and which of them are within `Walk::limit`.
struct Orders {
  alignas(64) float values[kGroup];
  std::uint32_t passed;
};

HWY_INLINE void finish(const Walk& w, const Vector (&sums)[kParts], const float* inverses,
                       Orders& out) {
  const Floats d;
  const auto limit = hn::Set(d, w.limit);
  const auto most = hn::Set(d, w.most_inverse);
  out.passed = 0;
  for (std::int64_t v = 0; v < kParts; ++v) {
    const auto inverse = hn::LoadU(d, inverses + v * kWidth);
    const auto order = hn::Mul(hn::Max(sums[v], hn::Zero(d)), inverse);
    const auto passes = hn::And(hn::Le(order, limit), hn::Le(inverse, most));
    hn::StoreU(order, d, out.values + v * kWidth);
    std::uint8_t bits[8] = {};
    hn::StoreMaskBits(d, passes, bits);
    out.passed |= (bits[0] | std::uint32_t{bits[1]} << 8) << (v * kWidth);
  }
}

// These two functions add one coordinate's terms to the squared distances from 16 boxes or from 16
// points.
HWY_INLINE void add_boxes(const float* at, float x, Vector* sums) {
  const Floats d;
  const auto mine = hn::Set(d, x);
  for (std::int64_t v = 0; v < kParts; ++v) {
    const auto below = hn::Sub(hn::LoadU(d, at + v * kWidth), mine);
    const auto above = hn::Sub(mine, hn::LoadU(d, at + kGroup + v * kWidth));
    const auto apart = hn::Max(hn::Max(below, above), hn::Zero(d));
    sums[v] = hn::MulAdd(apart, apart, sums[v]);
  }
}
HWY_INLINE void add_points(const float* at, float x, Vector* sums) {
  const Floats d;
  const auto mine = hn::Set(d, x);
  for (std::int64_t v = 0; v < kParts; ++v) {
    const auto apart = hn::Sub(mine, hn::LoadU(d, at + v * kWidth));
    sums[v] = hn::MulAdd(apart, apart, sums[v]);
  }
}

// Adds up all coordinates in two independent accumulators. Boxes and points are summed in the same
// sequence, so that a box's distance key never exceeds the key of a point in it.
template <std::int64_t kStep, void (*kAdd)(const float*, float, Vector*)>
HWY_INLINE void add_all(const Walk& w, const float* at, Vector* sums) {
  const Floats d;
  Vector others[kParts];
  for (std::int64_t v = 0; v < kParts; ++v) {
    sums[v] = hn::Set(d, w.start);
    others[v] = hn::Zero(d);
  }
  std::int64_t j = 0;
  for (; j + 1 < w.dim; j += 2) {
    kAdd(at + j * kStep, w.point[j], sums);
    kAdd(at + (j + 1) * kStep, w.point[j + 1], others);
  }
  if (j < w.dim) kAdd(at + j * kStep, w.point[j], sums);
  for (std::int64_t v = 0; v < kParts; ++v) sums[v] = hn::Add(sums[v], others[v]);
}

HWY_INLINE void open(Walk& w, std::int32_t node) {
  const float* at = w.boxes + node * (2 * w.dim + 1) * kGroup;
  Vector sums[kParts];
  add_all<2 * kGroup, add_boxes>(w, at, sums);
  Orders orders;
  finish(w, sums, at + w.dim * 2 * kGroup, orders);
  if (w.waiting_room - w.waiting_count < kGroup) w.grow(w);
  const std::int32_t* children = w.children + node * kGroup;
  for (std::uint32_t left = orders.passed; left != 0; left &= left - 1) {
    const std::size_t i = hwy::Num0BitsBelowLS1Bit_Nonzero32(left);
    push(w, orders.values[i], children[i]);
  }
}

// Inserts an upper bound into `Walk::best`, which keeps the k smallest.
HWY_INLINE void keep(Walk& w, float bound) {
  float* best = w.best;
  if (kParts == 1 && w.k <= kGroup) {  // one SIMD vector: insert without branching
    const Floats d;
    alignas(64) static constexpr std::int32_t kBefore[kGroup] = {0, 0, 1, 2,  3,  4,  5,  6,
                                                                 7, 8, 9, 10, 11, 12, 13, 14};
    const auto now = hn::LoadU(d, best);
    const auto mine = hn::Set(d, bound);
    const auto before = hn::IfThenElse(hn::FirstN(d, 1), mine,
                                       hn::TableLookupLanes(now, hn::SetTableIndices(d, kBefore)));
    hn::StoreU(hn::Min(now, hn::Max(before, mine)), d, best);
    w.limit = HWY_MIN(w.limit, best[w.k - 1] * w.reach + w.least);
    return;
  }
  if (w.k <= Walk::kSorted) {
    std::int64_t at = w.k - 1;
    if (!(bound < best[at])) return;
    for (; at > 0 && best[at - 1] > bound; --at) best[at] = best[at - 1];
    best[at] = bound;
    w.limit = HWY_MIN(w.limit, best[w.k - 1] * w.reach + w.least);
    return;
  }
  if (!(bound < best[0])) return;  // a max-heap
  std::int64_t at = 0;
  for (std::int64_t child = 1; child < w.k; child = 2 * at + 1) {
    child += child + 1 < w.k && best[child + 1] > best[child] ? 1 : 0;
    if (best[child] <= bound) break;
    best[at] = best[child];
    at = child;
  }
  best[at] = bound;
  w.limit = HWY_MIN(w.limit, best[0] * w.reach + w.least);
}

HWY_INLINE void take(Walk& w, float order, float inverse, std::int32_t row, std::int32_t position) {
  if (order > w.limit || row < 0 || row == w.skip) return;
  if (w.allowed != nullptr) {
    const std::int64_t bit = row + w.allowed_from;
    if ((w.allowed[bit / 64] >> (bit % 64) & 1) == 0) return;
  }
  if (inverse >= w.doubtful && !w.admits(w, position)) return;
  w.seen[w.seen_count++] = {order, position};
  if (w.k > 0) keep(w, order * w.up + inverse * w.more);
}

HWY_INLINE void scan(Walk& w, std::int32_t leaf) {
  const std::int32_t first = leaf >> search::kLeafBits;
  const auto groups = static_cast<std::int32_t>(leaf & (search::kMostGroups - 1)) + 1;
  const float* at = w.groups + first * (w.dim + 2) * kGroup;
  for (std::int32_t g = first; g < first + groups; ++g, at += (w.dim + 2) * kGroup) {
    Vector sums[kParts];
    add_all<kGroup, add_points>(w, at, sums);
    const float* inverses = at + w.dim * kGroup;
    Orders orders;
    finish(w, sums, inverses, orders);
    if (orders.passed == 0) continue;
    if (w.seen_room - w.seen_count < kGroup) w.grow(w);
    for (std::uint32_t left = orders.passed; left != 0; left &= left - 1) {
      const std::size_t i = hwy::Num0BitsBelowLS1Bit_Nonzero32(left);
      std::int32_t row = 0;
      std::memcpy(&row, inverses + kGroup + i, sizeof row);
      take(w, orders.values[i], inverses[i], row,
           g * static_cast<std::int32_t>(kGroup) + static_cast<std::int32_t>(i));
    }
  }
}

void walk(Walk& w) {
  w.waiting_count = 0;
  if (w.waiting_room < kGroup) w.grow(w);
  push(w, 0.0F, w.root);
  while (w.waiting_count > 0) {
    const std::uint64_t next = w.waiting[0];
    const auto bits = static_cast<std::uint32_t>(next >> 32);
    float bound = 0;
    std::memcpy(&bound, &bits, sizeof bound);
    if (bound > w.limit) break;
    pop(w);
    const auto child = static_cast<std::int32_t>(static_cast<std::uint32_t>(next));
    child >= 0 ? open(w, child) : scan(w, ~child);
  }
}

}  // namespace
const search::WalkFunction kWalk = walk;
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace spiraltorch::cpu {
namespace {

search::WalkFunction picked() {
  static const SimdVersion<search::WalkFunction> versions[] = {
#define SPIRALTORCH_SIMD_TABLE kWalk
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<search::WalkFunction>(versions);
}

}  // namespace
}  // namespace spiraltorch::cpu

namespace spiraltorch::search {
WalkFunction walk_function() { return cpu::picked(); }
}  // namespace spiraltorch::search
#endif
