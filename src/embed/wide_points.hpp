#pragma once

// The float64 coordinates of an embedding, which `Tensor` cannot hold. They are stored on the host
// or on a GPU and copied on demand.

#include <memory>
#include <vector>

#include "spiraltorch/base/device.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

/// A table's coordinates in float64, possibly empty. They are immutable, so copies share them.
/// Coordinates trained on a GPU stay there until the host first reads them.
class WidePoints {
 public:
  WidePoints() = default;
  WidePoints(std::vector<double> values);  // NOLINT(google-explicit-constructor)
  explicit WidePoints(std::shared_ptr<Buffer> on_gpu);

  [[nodiscard]] bool empty() const noexcept { return shared_ == nullptr; }
  /// The coordinates on the host, row-major.
  [[nodiscard]] const std::vector<double>& values() const;
  /// A buffer on the device, for kernels that only read it.
  [[nodiscard]] std::shared_ptr<Buffer> on(DeviceId device) const;
  /// A copy on the device, for kernels that modify it.
  [[nodiscard]] std::shared_ptr<Buffer> copy_on(DeviceId device) const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace spiraltorch
