// Loops that compute in double on arrays of floats. Per-target include guard, as Highway's headers.
#if defined(SPIRALTORCH_ZSPACE_VECTOR_STEPS_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_ZSPACE_VECTOR_STEPS_INL
#undef SPIRALTORCH_ZSPACE_VECTOR_STEPS_INL
#else
#define SPIRALTORCH_ZSPACE_VECTOR_STEPS_INL
#endif

#include <cstddef>

#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {

namespace hn = hwy::HWY_NAMESPACE;

/// A kernel runs on whole vectors first, and then on single lanes for the remaining elements.
using WholeVector = hn::ScalableTag<double>;
using SingleLane = hn::CappedTag<double, 1>;

/// Returns how many of `size` elements fill whole vectors.
HWY_INLINE std::size_t in_whole_vectors(std::size_t size) {
  return size - size % hn::MaxLanes(WholeVector());
}

template <class D>
HWY_INLINE hn::Vec<D> load_floats(D d, const float* from) {
  return hn::PromoteTo(d, hn::LoadU(hn::Rebind<float, D>(), from));
}

template <class D>
HWY_INLINE void store_floats(D, hn::Vec<D> values, float* to) {
  const hn::Rebind<float, D> floats;
  hn::StoreU(hn::DemoteTo(floats, values), floats, to);
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
