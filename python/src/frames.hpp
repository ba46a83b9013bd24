// Interprets the labels and column types of data frames. Library-specific code is in `_frames.py`.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <variant>

#include "bind.hpp"

/// A column of a table, by its position or by its name.
using NamedOrNumbered = std::variant<std::int64_t, std::string>;

/// Returns a function of `spiraltorch._frames`.
[[nodiscard]] nb::object frames_function(const char* name);

/// Warns of each integer among `columns` that is the position of one column of `table` and the name
/// of another. `what` names the argument.
void warn_of_integer_names(const char* op, const char* what, nb::handle table,
                           std::span<const NamedOrNumbered> columns);
