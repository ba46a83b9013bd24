#include "embed/wide_points.hpp"

#include <mutex>
#include <utility>

#include "base/per_process.hpp"
#include "embed/device_copy.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {

struct WidePoints::Shared {
  std::shared_ptr<Buffer> on_gpu;
  ForkMutex fetching;
  std::vector<double> on_host;

  [[nodiscard]] bool lies_on(DeviceId device) const {
    return on_gpu != nullptr && on_gpu->device() == device;
  }
};

WidePoints::WidePoints(std::vector<double> values) {
  if (values.empty()) return;
  shared_ = std::make_shared<Shared>();
  shared_->on_host = std::move(values);
}

WidePoints::WidePoints(std::shared_ptr<Buffer> on_gpu) : shared_(std::make_shared<Shared>()) {
  shared_->on_gpu = std::move(on_gpu);
}

const std::vector<double>& WidePoints::values() const {
  static const std::vector<double> no_values;
  if (empty()) return no_values;
  if (shared_->on_gpu == nullptr) return shared_->on_host;
  const NoInterrupt locked;
  const std::lock_guard lock(shared_->fetching);
  if (shared_->on_host.empty()) {
    std::vector<double> fetched(shared_->on_gpu->bytes() / sizeof(double));
    download(*shared_->on_gpu, 0, fetched.data(), shared_->on_gpu->bytes());
    shared_->on_host = std::move(fetched);
  }
  return shared_->on_host;
}

std::shared_ptr<Buffer> WidePoints::on(DeviceId device) const {
  if (shared_->lies_on(device)) return shared_->on_gpu;
  if (!device.is_cpu()) return copy_on(device);
  const std::size_t bytes = values().size() * sizeof(double);
  return Buffer::adopt_host(shared_->on_host.data(), bytes, shared_);
}

std::shared_ptr<Buffer> WidePoints::copy_on(DeviceId device) const {
  if (!shared_->lies_on(device)) return to_buffer(device, values());
  auto copy = Buffer::allocate(device, shared_->on_gpu->bytes());
  copy_bytes(*shared_->on_gpu, 0, *copy, 0, copy->bytes());
  return copy;
}

}  // namespace spiraltorch
