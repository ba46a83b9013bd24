#include "spiraltorch/base/error.hpp"

#include <doctest/doctest.h>

using namespace spiraltorch;

TEST_CASE("DeviceError keeps the driver's call and status") {
  try {
    fail_device("upload", "device cuda:1 failed",
                {"cuMemcpyHtoDAsync", 700, "CUDA_ERROR_ILLEGAL_ADDRESS", {DeviceType::cuda, 1}});
    FAIL("fail_device did not throw");
  } catch (const Error& e) {
    CHECK(e.code() == Errc::device);
    CHECK(std::string(e.what()) == "[upload] device cuda:1 failed");
    const auto* error = dynamic_cast<const DeviceError*>(&e);
    REQUIRE(error != nullptr);
    const DeviceError copy = *error;
    REQUIRE(copy.driver() != nullptr);
    CHECK(copy.driver()->call == "cuMemcpyHtoDAsync");
    CHECK(copy.driver()->status == 700);
    CHECK(copy.driver()->status_name == "CUDA_ERROR_ILLEGAL_ADDRESS");
    CHECK(copy.driver()->device == DeviceId{DeviceType::cuda, 1});
  }
  CHECK(DeviceError(Errc::device, "no driver was asked").driver() == nullptr);
}
