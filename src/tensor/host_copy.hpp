// Lets layers and losses read a batch on the host without downloading what was just uploaded.
#pragma once

#include <cstdint>

#include "base/non_copyable.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// While it lives, this thread knows that `copy` has the elements of `original`, in any shape. It
/// has no effect unless `original` is on the CPU and `copy` is on a GPU.
class HostCopy : NonCopyable {
 public:
  [[nodiscard]] HostCopy(const Tensor& copy, const Tensor& original);
  ~HostCopy();

  /// Returns the original of x if one is known and neither has been changed in place, and else x.
  /// The result has the shape of x, and is not tracked.
  [[nodiscard]] static Tensor or_same(const Tensor& x);

 private:
  Tensor copy_;
  Tensor original_;
  std::uint64_t changes_;
  const HostCopy* outer_;
};

}  // namespace spiraltorch::detail
