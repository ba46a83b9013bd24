#include "conformance.hpp"

// CUDA and HIP have a kernel for every operation. WebGPU has no double, so it leaves neighbours and
// normal numbers to the host, and trains embeddings in batches, not in pools. Sparse operations are
// composed from other kernels on all GPUs.
TEST_CASE("the op table is complete on GPUs") {
  using namespace spiraltorch;
  using conformance::kGpu;
  const BackendInfo* backend = find_backend(kGpu.type);
  REQUIRE(backend != nullptr);
  for (const OpInfo& op : kOps) {
    CAPTURE(std::string(op.name));
    const bool on_host = kGpu.type == DeviceType::wgpu &&
                         (op.id == OpId::embed_nearest || op.id == OpId::embed_pools ||
                          op.id == OpId::philox_normal);
    CHECK(supports(*backend, op.id) == (!on_host && !op.name.starts_with("sparse_")));
  }
}
