#pragma once

#include <exception>
#include <stdexcept>

/// The exit codes of commands, and the exceptions that end them.
namespace spiraltorch::command {

inline constexpr int kDone = 0;
inline constexpr int kFailed = 1;
inline constexpr int kWrongUsage = 2;
inline constexpr int kInterrupted = 130;

/// Invalid usage, exit code 2. `run` adds a pointer to the help.
class Usage : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A command's own failure, as opposed to an error of the library.
class Failure : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The output's pipe was closed, as by `| head -1`.
class ReaderGone : public std::exception {};

}  // namespace spiraltorch::command
