#include "spiraltorch/base/error.hpp"

#include <array>
#include <string>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::array<std::string_view, 21> kNames{"invalid_shape",
                                                  "length_mismatch",
                                                  "shape_mismatch",
                                                  "invalid_value",
                                                  "curvature",
                                                  "curvature_mismatch",
                                                  "non_finite",
                                                  "empty_input",
                                                  "degenerate_barycenter",
                                                  "volume_exceeded",
                                                  "depth_exceeded",
                                                  "graph",
                                                  "no_copy",
                                                  "out_of_range",
                                                  "dtype",
                                                  "unsupported",
                                                  "device",
                                                  "out_of_memory",
                                                  "io",
                                                  "not_converged",
                                                  "internal"};
static_assert(kNames.size() == static_cast<std::size_t>(Errc::internal) + 1);

std::string with_op(std::string_view op, std::string_view message) {
  return text("[", op, "] ", message);
}

}  // namespace

std::string_view errc_name(Errc code) noexcept { return kNames[static_cast<std::size_t>(code)]; }

// Messages quote names, paths and files of others, and end up on terminals. Only what a device's
// driver says has lines.
Error::Error(Errc code, const std::string& message, Where where)
    : std::runtime_error(code == Errc::device ? printable_lines(message) : printable(message)),
      code_(code),
      where_(where) {}

DeviceError::DeviceError(const std::string& message, DriverFailure driver, Where where)
    : Error(Errc::device, message, where),
      driver_(std::make_shared<const DriverFailure>(std::move(driver))) {}

void throw_error(Errc code, const std::string& message, Where where) {
  switch (code) {
    case Errc::out_of_range:
      throw OutOfRange(code, message, where);
    case Errc::dtype:
      throw DTypeError(code, message, where);
    case Errc::unsupported:
      throw Unsupported(code, message, where);
    case Errc::device:
      throw DeviceError(code, message, where);
    case Errc::out_of_memory:
      throw OutOfMemory(code, message, where);
    case Errc::io:
      throw IoError(code, message, where);
    case Errc::not_converged:
    case Errc::internal:
      throw Error(code, message, where);
    default:
      throw InvalidArgument(code, message, where);
  }
}

void fail(Errc code, std::string_view op, std::string_view message, Where where) {
  throw_error(code, with_op(op, message), where);
}

void fail_device(std::string_view op, std::string_view message, DriverFailure driver, Where where) {
  throw DeviceError(with_op(op, message), std::move(driver), where);
}

FormatError::FormatError(std::string_view op, const std::string& message, Where where)
    : FormatError(op, message, Errc::io, where) {}

FormatError::FormatError(std::string_view op, const std::string& message, Errc code, Where where)
    : IoError(code, with_op(op, message), where) {}

void fail_to_open(std::string_view op, std::string_view path, std::error_code reason,
                  std::string_view action, Where where) {
  const std::string what = text("cannot ", action, " '", path, "': ");
  if (reason == std::errc::no_such_file_or_directory) {
    const char* missing = action == "open" ? "no such file" : "no such folder";
    throw FileNotFound(Errc::io, text('[', op, "] ", what, missing), where);
  }
  std::string words = reason.message();
  if (!words.empty()) words[0] = small_letter(words[0]);
  fail(Errc::io, op, what + words, where);
}

}  // namespace spiraltorch
