// The last lines of a file of kernels: defines the function SPIRALTORCH_SIMD_GETTER, which returns
// the version of SPIRALTORCH_SIMD_TABLE for the current level. No include guard on purpose.
#if HWY_ONCE
namespace spiraltorch::cpu {

decltype(SPIRALTORCH_SIMD_GETTER()) SPIRALTORCH_SIMD_GETTER() {
  using Table = std::remove_cvref_t<decltype(SPIRALTORCH_SIMD_GETTER())>;
  static const SimdVersion<Table> kVersions[] = {
#include "backend/cpu/simd/versions.inc"
  };
  return pick_version<Table>(kVersions);
}

}  // namespace spiraltorch::cpu
#endif
#undef SPIRALTORCH_SIMD_GETTER
#undef SPIRALTORCH_SIMD_TABLE
