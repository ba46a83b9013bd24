// The command line as a library function.
#pragma once

#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Runs a command line of the program `spiraltorch`, given without the program's name, and returns
/// its exit code: 0, 1 (failed), 2 (wrong usage) or 130 (Ctrl-C). Results go to standard output,
/// and everything else to standard error. With `own_process`, Ctrl-C may end the process; otherwise
/// the call returns.
///
/// @code
///   const int code = spiraltorch::run_command({"view", "taxonomy.csv"});
/// @endcode
[[nodiscard]] SPIRALTORCH_API int run_command(const std::vector<std::string>& arguments,
                                              bool own_process = false);

/// Describes any file that SpiralTorch reads or writes, as the JSON object of `spiraltorch info`.
[[nodiscard]] SPIRALTORCH_API std::string file_info(const std::string& path);

}  // namespace spiraltorch
