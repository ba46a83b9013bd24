// The error for a missing file.
#pragma once

#include <string_view>
#include <system_error>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {

/// A file or folder that does not exist. Its code is `io`. Python's class is a `FileNotFoundError`,
/// too.
class SPIRALTORCH_API FileNotFound : public IoError {
 public:
  using IoError::IoError;
};

/// Throws "[op] cannot open 'path': reason", or with another `action`: a FileNotFound if that is
/// the reason, else an IoError.
[[noreturn]] SPIRALTORCH_API void fail_to_open(std::string_view op, std::string_view path,
                                               std::error_code reason,
                                               std::string_view action = "open",
                                               Where where = Where::here());

}  // namespace spiraltorch
