#include "ops/broadcast.hpp"

#include <limits>
#include <vector>

#include "spiraltorch/ops/reduce.hpp"

namespace spiraltorch::ops {

Broadcast::Broadcast(std::string_view op, std::initializer_list<Sizes> operands) {
  for (const Sizes* x = operands.begin(); x != operands.end(); ++x) {
    for (const Sizes* earlier = operands.begin(); earlier != x; ++earlier) {
      (void)broadcast_sizes(op, *earlier, *x);
    }
    if (x->ndim() > sizes_.ndim())
      sizes_ = x->replaced(x->ndim() - sizes_.ndim(), x->ndim(), sizes_);
    for (int axis = -x->ndim(); axis < 0; ++axis) {
      if (sizes_[axis] == 1) sizes_[axis] = (*x)[axis];
    }
  }
  detail::check_sizes(op, sizes_);

  // Among equal costs the last axis alone is best, because then no gradient is reshaped.
  std::int64_t least = std::numeric_limits<std::int64_t>::max();
  for (int split = std::max(sizes_.ndim() - 1, 0); split >= 0; --split) {
    std::int64_t expanded = 0;
    for (const Sizes& x : operands) expanded += needed_sizes(x, split).numel() - x.numel();
    if (expanded >= least) continue;
    least = expanded;
    split_ = split;
  }
}

// On each side of the split, an operand has either all of the result's positions or one.
Sizes Broadcast::needed_sizes(const Sizes& own, int split) const {
  Sizes out = own;
  while (out.ndim() < sizes_.ndim()) out = out.replaced(0, 0, {1});
  for (const auto& [first, last] : {std::pair(0, split), std::pair(split, sizes_.ndim())}) {
    if (out.product(first, last) == 1) continue;
    for (int axis = first; axis < last; ++axis) out[axis] = sizes_[axis];
  }
  return out;
}

Tensor sum_to_sizes(const Tensor& gradient, const Sizes& sizes) {
  std::vector<std::int64_t> repeated;
  for (int axis = -gradient.ndim(); axis < 0; ++axis) {
    const bool is_single = axis < -sizes.ndim() || sizes[axis] == 1;
    if (is_single && gradient.sizes()[axis] != 1) repeated.push_back(axis);
  }
  return detail::relabelled(repeated.empty() ? gradient : sum(gradient, repeated), sizes);
}

}  // namespace spiraltorch::ops
