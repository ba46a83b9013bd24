#include "tensor/host_copy.hpp"

#include <utility>

#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::detail {
namespace {

thread_local const HostCopy* innermost_host_copy = nullptr;

std::uint64_t changes_of_both(const Tensor& a, const Tensor& b) {
  return a.impl()->storage->changes + b.impl()->storage->changes;
}

}  // namespace

HostCopy::HostCopy(const Tensor& copy, const Tensor& original)
    : copy_(copy),
      original_(original),
      changes_(changes_of_both(copy, original)),
      outer_(std::exchange(innermost_host_copy, this)) {}

HostCopy::~HostCopy() { innermost_host_copy = outer_; }

Tensor HostCopy::or_same(const Tensor& x) {
  const Storage* storage = x.impl()->storage.get();
  const bool needs_copy = !x.device().is_cpu() && storage->writers == 0;
  for (const HostCopy* known = innermost_host_copy; needs_copy && known != nullptr;
       known = known->outer_) {
    if (known->copy_.impl()->storage.get() == storage && known->original_.device().is_cpu() &&
        changes_of_both(x, known->original_) == known->changes_) {
      Tensor same = known->original_.detach();
      same.impl()->resize(x.sizes());
      return same;
    }
  }
  return x.detach();
}

}  // namespace spiraltorch::detail
