// Checksums of tensors.
#pragma once

#include <cstdint>
#include <span>

#include "base/checksum.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// The checksum of a tensor's elements, on any device.
[[nodiscard]] inline std::uint64_t checksum_of(const Tensor& x) {
  const auto elements = x.host();
  return checksum_of(std::as_bytes(std::span(elements.get(), static_cast<std::size_t>(x.size()))),
                     0);
}

}  // namespace spiraltorch
