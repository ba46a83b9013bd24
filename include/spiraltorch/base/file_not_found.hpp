// The error for a missing file.
#pragma once

#include <string_view>
#include <system_error>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {

/// The error for a file or folder that does not exist. Its error code is `io`. In Python it is also
/// a `FileNotFoundError`.
class SPIRALTORCH_API FileNotFound : public IoError {
 public:
  using IoError::IoError;
};

/// Throws `FileNotFound` if `reason` means that the path does not exist, and otherwise `IoError`.
/// The message is "[op] cannot open 'path': reason", with `action` in place of "open".
[[noreturn]] SPIRALTORCH_API void fail_to_open(std::string_view op, std::string_view path,
                                               std::error_code reason,
                                               std::string_view action = "open",
                                               Where where = Where::here());

}  // namespace spiraltorch
