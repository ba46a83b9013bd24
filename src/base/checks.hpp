#pragma once

// Range checks of arguments. They throw `invalid_value`, or `non_finite` for NaN and infinities,
// with the message "NAME: got VALUE, expected RANGE".

#include <cstdint>
#include <initializer_list>
#include <string_view>

#include "spiraltorch/base/shape.hpp"

namespace spiraltorch {

void check_count(std::string_view op, std::string_view name, std::int64_t value,
                 std::int64_t least);
void check_count(std::string_view op, std::string_view name, std::int64_t value, std::int64_t least,
                 std::int64_t most);
/// Checks that the value is in a closed range. Here NaN throws `invalid_value` too.
void check_range(std::string_view op, std::string_view name, double value, double least,
                 double most);
void check_finite(std::string_view op, std::string_view name, double value);
void check_positive(std::string_view op, std::string_view name, double value);
/// Checks that the right factor of a product has `rows` rows, the left factor's column count.
/// Throws `shape_mismatch` otherwise.
void check_row_count(std::string_view op, std::string_view name, Shape shape, std::int64_t rows);

/// The value must be one of the words, which the message lists.
void check_word(std::string_view op, std::string_view name, std::string_view value,
                std::initializer_list<std::string_view> words);

}  // namespace spiraltorch
