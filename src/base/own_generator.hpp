// Random numbers that do not depend on what other threads draw meanwhile.
#pragma once

#include <cstdint>

#include "base/non_copyable.hpp"
#include "spiraltorch/base/philox.hpp"

namespace spiraltorch {

/// While it lives, it takes the place of the process-wide generator on this thread.
class OwnGenerator : NonCopyable {
 public:
  [[nodiscard]] explicit OwnGenerator(std::uint64_t seed) noexcept;
  ~OwnGenerator();

 private:
  PhiloxState state_;
  PhiloxState* outer_;
};

}  // namespace spiraltorch
