// The key of a device's cache of compiled kernels.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "backend/gpu/device.hpp"

namespace spiraltorch::gpu {

/// Identifies a compiled kernel by the address of its source and the values of its constants.
struct KernelKey {
  const Shader* shader = nullptr;
  std::array<std::int64_t, kMaxConstants> values{};

  KernelKey(const Shader& text, std::span<const Constant> constants) : shader(&text) {
    for (std::size_t i = 0; i < constants.size(); ++i) values[i] = constants[i].value;
  }
  bool operator==(const KernelKey&) const = default;
};

struct KernelKeyHash {
  std::size_t operator()(const KernelKey& key) const noexcept {
    auto hash = reinterpret_cast<std::size_t>(key.shader);
    for (const std::int64_t value : key.values) {
      hash = (hash ^ static_cast<std::size_t>(value)) * 0x9E3779B97F4A7C15ULL;
      hash ^= hash >> 31U;
    }
    return hash;
  }
};

}  // namespace spiraltorch::gpu
