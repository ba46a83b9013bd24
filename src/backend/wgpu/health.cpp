#include "backend/wgpu/health.hpp"

#include <span>
#include <utility>

#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::wgpu {
namespace {

template <class Enum>
Answer named(Enum value, std::span<const std::pair<Enum, std::string_view>> names) {
  for (const auto& [known, name] : names) {
    if (known == value) return {static_cast<int>(value), name};
  }
  return {static_cast<int>(value), {}};
}

constexpr std::pair<WGPUErrorType, std::string_view> kErrors[] = {
    {WGPUErrorType_Validation, "WGPUErrorType_Validation"},
    {WGPUErrorType_OutOfMemory, "WGPUErrorType_OutOfMemory"},
    {WGPUErrorType_Internal, "WGPUErrorType_Internal"},
    {WGPUErrorType_Unknown, "WGPUErrorType_Unknown"}};
constexpr std::pair<WGPUDeviceLostReason, std::string_view> kLosses[] = {
    {WGPUDeviceLostReason_Unknown, "WGPUDeviceLostReason_Unknown"},
    {WGPUDeviceLostReason_Destroyed, "WGPUDeviceLostReason_Destroyed"},
    {WGPUDeviceLostReason_CallbackCancelled, "WGPUDeviceLostReason_CallbackCancelled"},
    {WGPUDeviceLostReason_FailedCreation, "WGPUDeviceLostReason_FailedCreation"}};
constexpr std::pair<WGPURequestDeviceStatus, std::string_view> kRequests[] = {
    {WGPURequestDeviceStatus_CallbackCancelled, "WGPURequestDeviceStatus_CallbackCancelled"},
    {WGPURequestDeviceStatus_Error, "WGPURequestDeviceStatus_Error"}};
constexpr std::pair<WGPUMapAsyncStatus, std::string_view> kMaps[] = {
    {WGPUMapAsyncStatus_CallbackCancelled, "WGPUMapAsyncStatus_CallbackCancelled"},
    {WGPUMapAsyncStatus_Error, "WGPUMapAsyncStatus_Error"},
    {WGPUMapAsyncStatus_Aborted, "WGPUMapAsyncStatus_Aborted"}};

}  // namespace

Answer answer(WGPUErrorType type) { return named<WGPUErrorType>(type, kErrors); }
Answer answer(WGPUDeviceLostReason reason) { return named<WGPUDeviceLostReason>(reason, kLosses); }
Answer answer(WGPURequestDeviceStatus status) {
  return named<WGPURequestDeviceStatus>(status, kRequests);
}
Answer answer(WGPUMapAsyncStatus status) { return named<WGPUMapAsyncStatus>(status, kMaps); }

DriverFailure Fault::driver(int index) const {
  return {std::string(call), answer.status, std::string(answer.name), {DeviceType::wgpu, index}};
}

void Health::report(Fault error) {
  const std::lock_guard lock(mutex_);
  if (error_.message.empty()) error_ = std::move(error);
}

void Health::report_loss(Fault loss) {
  const std::lock_guard lock(mutex_);
  if (!loss_.message.empty()) return;
  loss_ = std::move(loss);
  if (loss_.message.empty()) loss_.message = "no reason given";
}

void Health::defer(std::exception_ptr thrown) {
  const std::lock_guard lock(mutex_);
  if (!deferred_) deferred_ = std::move(thrown);
}

Fault Health::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(error_, {});
}

bool Health::lost() {
  const std::lock_guard lock(mutex_);
  return !loss_.message.empty();
}

bool Health::is_good() {
  const std::lock_guard lock(mutex_);
  return loss_.message.empty() && error_.message.empty() && !deferred_;
}

void Health::check(std::string_view op, int index, std::string_view call) {
  Fault found;
  std::string message;
  {
    const std::lock_guard lock(mutex_);
    if (!loss_.message.empty()) {
      found = loss_;
      message = text("is lost (", found.message, "); its tensors are gone, others stay valid");
    } else if (deferred_) {
      std::rethrow_exception(std::exchange(deferred_, nullptr));
    } else if (!error_.message.empty()) {
      found = std::exchange(error_, {});
      message = text("failed: ", found.message);
    }
  }
  if (message.empty()) return;
  if (found.call.empty()) found.call = call;
  fail_device(op, text("device ", to_text(DeviceId{DeviceType::wgpu, index}), ' ', message),
              found.driver(index));
}

}  // namespace spiraltorch::wgpu
