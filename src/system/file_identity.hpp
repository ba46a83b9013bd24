#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace spiraltorch::system {

/// Numbers that change when a file is replaced, even by one of the same size and time of
/// modification. Zeros if it cannot be found.
[[nodiscard]] std::array<std::uint64_t, 2> identity_of(const std::string& path);

}  // namespace spiraltorch::system
