#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/print.hpp"

namespace spiraltorch {

/// What went wrong, in terms the caller can act on. Python shows the same names as `Error.code`.
enum class Errc : std::uint8_t {
  invalid_shape,
  length_mismatch,
  shape_mismatch,
  invalid_value,
  curvature,
  curvature_mismatch,
  non_finite,
  empty_input,
  degenerate_barycenter,
  volume_exceeded,
  depth_exceeded,
  graph,
  no_copy,
  out_of_range,
  dtype,
  unsupported,
  device,
  out_of_memory,
  io,
  not_converged,
  internal,
};

/// The enumerator's own spelling, e.g. "shape_mismatch".
[[nodiscard]] SPIRALTORCH_API std::string_view errc_name(Errc code) noexcept;
/// The code's name, as `errc_name` gives it.
[[nodiscard]] inline std::string_view to_text(Errc code) noexcept { return errc_name(code); }

/// Source position of a throw. Unlike `std::source_location`, it stores no function's name.
struct Where {
  const char* file;
  int line;
  /// The line that calls it, if the caller leaves out both arguments.
  static constexpr Where here(const char* f = __builtin_FILE(), int l = __builtin_LINE()) {
    return {f, l};
  }
};

/// What this library throws, in one of the classes below where its code has one. `what()` reads
/// "[function] what: got X, expected Y".
class SPIRALTORCH_API Error : public std::runtime_error {
 public:
  Error(Errc code, const std::string& message, Where where = Where::here());
  [[nodiscard]] Errc code() const noexcept { return code_; }
  [[nodiscard]] Where where() const noexcept { return where_; }

 private:
  Errc code_;
  Where where_;
};

/// Classes to catch by, as Python has them. This one is for arguments that do not fit: every code
/// that no other class names, but `not_converged` and `internal`, which are Errors.
class SPIRALTORCH_API InvalidArgument : public Error {
 public:
  using Error::Error;
};
/// `out_of_range`.
class SPIRALTORCH_API OutOfRange : public InvalidArgument {
 public:
  using InvalidArgument::InvalidArgument;
};
/// `dtype`.
class SPIRALTORCH_API DTypeError : public Error {
 public:
  using Error::Error;
};
/// `unsupported`.
class SPIRALTORCH_API Unsupported : public Error {
 public:
  using Error::Error;
};
/// What a device's driver answered to a call that failed.
struct DriverFailure {
  std::string call;           ///< its function, such as "cuMemAlloc"; empty where it is unknown
  std::optional<int> status;  ///< what it returned
  std::string status_name;    ///< the same in the driver's words; empty where it has none
  DeviceId device;
};
/// `device`.
class SPIRALTORCH_API DeviceError : public Error {
 public:
  using Error::Error;
  DeviceError(const std::string& message, DriverFailure driver, Where where = Where::here());
  /// What the driver said; null where none was asked.
  [[nodiscard]] const DriverFailure* driver() const noexcept { return driver_.get(); }

 private:
  std::shared_ptr<const DriverFailure> driver_;
};
/// `out_of_memory`.
class SPIRALTORCH_API OutOfMemory : public Error {
 public:
  using Error::Error;
};
/// `io`.
class SPIRALTORCH_API IoError : public Error {
 public:
  using Error::Error;
};

/// Throws the class of the code, with this message as it stands.
[[noreturn]] SPIRALTORCH_API void throw_error(Errc code, const std::string& message,
                                              Where where = Where::here());
/// The same with the message "[op] message".
[[noreturn]] SPIRALTORCH_API void fail(Errc code, std::string_view op, std::string_view message,
                                       Where where = Where::here());
/// Throws a DeviceError "[op] message" that keeps what the driver said.
[[noreturn]] SPIRALTORCH_API void fail_device(std::string_view op, std::string_view message,
                                              DriverFailure driver, Where where = Where::here());

/// Throws when `ok` is false. For messages that need formatting, test and call `fail` instead, so
/// that nothing is formatted on the good path.
inline void require(bool ok, Errc code, std::string_view op, std::string_view message,
                    Where where = Where::here()) {
  if (!ok) fail(code, op, message, where);
}

}  // namespace spiraltorch
