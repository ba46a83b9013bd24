#pragma once

// Range checks of arguments. They throw `invalid_value`, or `non_finite` for NaN and infinities,
// with the message "NAME: got VALUE, expected RANGE".

#include <cstdint>
#include <string_view>

namespace spiraltorch {

void check_count(std::string_view op, std::string_view name, std::int64_t value,
                 std::int64_t least);
void check_count(std::string_view op, std::string_view name, std::int64_t value, std::int64_t least,
                 std::int64_t most);
/// Both bounds are included. NaN is `invalid_value` too.
void check_range(std::string_view op, std::string_view name, double value, double least,
                 double most);
void check_finite(std::string_view op, std::string_view name, double value);
void check_positive(std::string_view op, std::string_view name, double value);

}  // namespace spiraltorch
