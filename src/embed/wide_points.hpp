#pragma once

// The float64 coordinates of an embedding, which `Tensor` cannot hold. They are stored on the host
// or on a GPU and copied on demand.

#include <memory>
#include <vector>

#include "spiraltorch/base/device.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

/// A table's coordinates in float64, or none. They never change, so copies share them. Those that a
/// GPU has trained stay there, and are fetched when the host first asks for them.
class WidePoints {
 public:
  WidePoints() = default;
  WidePoints(std::vector<double> values);  // NOLINT(google-explicit-constructor)
  explicit WidePoints(std::shared_ptr<Buffer> on_gpu);

  [[nodiscard]] bool empty() const noexcept { return shared_ == nullptr; }
  /// On the host, row by row.
  [[nodiscard]] const std::vector<double>& values() const;
  /// For kernels that only read them.
  [[nodiscard]] std::shared_ptr<Buffer> on(DeviceId device) const;
  /// For kernels that change them.
  [[nodiscard]] std::shared_ptr<Buffer> copy_on(DeviceId device) const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace spiraltorch
