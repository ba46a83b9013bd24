#include "spiraltorch/runtime/precision.hpp"

#include <atomic>

namespace spiraltorch {
namespace {

constinit std::atomic<bool> tf32_allowed{false};

}  // namespace

void allow_tf32(bool allowed) noexcept { tf32_allowed = allowed; }

bool is_tf32_allowed() noexcept { return tf32_allowed; }

}  // namespace spiraltorch
