// Memory and streams of another library, on emulated GPUs whose work runs as late as it may.
#include "fake_gpu.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/stream.hpp"
#include "spiraltorch/tensor/exchange.hpp"

using namespace spiraltorch;
using namespace fake_gpu;

TEST_CASE("process: memory of another library" * doctest::skip()) {
  const FakeGpu fake;
  setenv("FAKE_GPU_LATE", "1", 1);
  const Tensor x = Tensor(2, 3, {1, 2, 3, 4, 5, 6}).to(gpu_device());
  const Tensor shared = from_dlpack(to_dlpack(x), CopyPolicy::never);
  CHECK(shared.device() == gpu_device());
  CHECK(address_of(*shared.buffer()) == address_of(*x.buffer()));

  auto owner = std::make_shared<int>();
  const std::weak_ptr<int> watched = owner;
  const ArrayView turned(static_cast<float*>(address_of(*x.buffer())), 3, 2, 4, 12);
  const Tensor copy = adopt_array(turned, gpu_device(), std::move(owner));
  CHECK(!watched.expired());  // the conversion has not run
  synchronize(gpu_device());
  CHECK(watched.expired());
  CHECK(copy.data() == std::vector<float>{1, 4, 2, 5, 3, 6});

  const Tensor arena = Tensor::zeros(1, 64).to(gpu_device());
  {
    const StreamScope scope(gpu_device(), nullptr, [&arena](std::size_t bytes) {
      return std::shared_ptr<void>(arena.buffer(),
                                   bytes > 256 ? nullptr : address_of(*arena.buffer()));
    });
    (void)shared.add(shared);
    check_fails(Errc::out_of_memory, {"StreamScope"},
                [] { (void)Tensor::empty(9, 9, gpu_device()); });
  }
  CHECK(arena.sum().item() == 42);
  check_fails(Errc::device, {"CUDA and HIP"}, [] { make_stream_wait({}, nullptr); });
}
